//! Finds the cash seats of the restored database whose players left in the old one.
//!
//! It compares the players in the tables' records, and not the cash-outs, because a player without chips has none.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::bail;
use futures_util::TryStreamExt as _;

use super::line::{Call, Line};
use super::tables::{DecodedRecord, Histories, LiveTable};
use super::{quote, split_wallet_key};
use crate::engine::PlayerId;
use crate::record::WalletRecord;
use crate::restore::SEAMLESS_REFERENCE;
use crate::store::loss::{ReadError, RecordReader};

/// Rejects a currency that no table has, or that evidently has a seamless wallet.
pub(super) async fn check_currencies(old: &mut RecordReader, currencies: &BTreeSet<&str>) -> anyhow::Result<()> {
    let known = old.table_currencies().await?;
    let known: BTreeSet<&str> = known.iter().map(String::as_str).collect();
    if !currencies.is_subset(&known) {
        bail!(
            "no table has the currency {}. Give --departures the currencies of your cash tables, where '' is the \
             default one, or use --no-departures. The old database has: {}",
            quote_all(&(currencies - &known)),
            quote_all(&known)
        );
    }

    let examples = find_seamless_payments(old).await?;
    if let Some((currency, request_id)) = examples.iter().find(|(name, _)| currencies.contains(name.as_str())) {
        bail!(
            "the payment {} shows that the currency {} has a seamless wallet, which would pay the stacks twice. Leave \
             it out of --departures, and see docs/api/wallets.md#after-a-restore",
            quote(request_id),
            quote(currency)
        );
    }
    Ok(())
}

/// Returns one request ID for each currency in which a payment has the reference of the example's seamless wallet, or
/// the protocol's request ID for a cash-out.
async fn find_seamless_payments(old: &mut RecordReader) -> Result<BTreeMap<String, String>, ReadError> {
    let mut examples = BTreeMap::new();
    let mut add = |wallet: &str, request_id| _ = examples.insert(split_wallet_key(wallet).1.to_owned(), request_id);

    let mut candidates = old.payments_containing(SEAMLESS_REFERENCE);
    while let Some(payment) = candidates.try_next().await? {
        let reference = WalletRecord::decode(&payment.bytes).ok().and_then(|record| record.transfer.reference);
        if reference.as_deref() == Some(SEAMLESS_REFERENCE) {
            add(&payment.wallet, payment.request_id);
        }
    }
    drop(candidates);

    let mut withdrawals = old.withdrawals_of_cash_outs();
    while let Some((wallet, request_id)) = withdrawals.try_next().await? {
        add(&wallet, request_id);
    }
    Ok(examples)
}

/// Returns a `LeaveSeat` for each lost departure from the restored database's `tables`, oldest first.
pub(super) fn find_lost_departures(
    tables: &[LiveTable],
    changed: &[Histories<'_>],
    currencies: &BTreeSet<&str>,
    notes: &mut Vec<String>,
) -> Vec<Line> {
    let cash_tables = changed.iter().filter(|histories| pays_stacks(histories.table, currencies));
    let mut lines: Vec<Line> = cash_tables.flat_map(|histories| table_departures(histories, notes)).collect();

    let (mut unnamed, mut tournaments) = (BTreeSet::new(), BTreeSet::new());
    for table in tables.iter().filter(|table| table.is_occupied()) {
        let settings = &table.latest.record.state.settings;
        let currency = settings.currency.as_str();
        match (currencies.contains(currency), settings.tournament.is_some()) {
            (true, true) => _ = tournaments.insert(currency),
            (false, false) => _ = unnamed.insert(currency),
            _ => {}
        }
    }

    if !unnamed.is_empty() {
        let names = quote_all(&unnamed);
        notes.push(format!("the cash seats in these currencies were not checked for departures: {names}"));
    }
    if !tournaments.is_empty() {
        notes.push(format!("the tournament seats in these currencies stay as they are: {}", quote_all(&tournaments)));
    }
    notes.push(format!("lost departures: {}", lines.len()));

    lines.sort_by(|one, other| (one.time, &one.request_id).cmp(&(other.time, &other.request_id)));
    lines
}

/// Whether the operator has allowed the list to return the stacks at this table to their wallets.
pub(super) fn pays_stacks(table: &LiveTable, currencies: &BTreeSet<&str>) -> bool {
    let settings = &table.latest.record.state.settings;
    settings.tournament.is_none() && currencies.contains(settings.currency.as_str())
}

fn table_departures(Histories { table, kept, lost }: &Histories<'_>, notes: &mut Vec<String>) -> Vec<Line> {
    let Some(newest) = lost.last() else { return Vec::new() };

    // After a failover, players may have sat down in the restored database. They have not left those seats.
    let players = table.latest.occupants().map(|occupant| &occupant.player);
    let mut lines = Vec::new();
    for player in players.filter(|player| kept.iter().all(|record| record.is_seated(player))) {
        let Some(departure) = find_departure(player, lost) else { continue };
        if newest.is_staying(player) {
            let player = quote(player.as_str());
            notes.push(format!("{player} left table {} and sat down again. Only the departure is listed", table.id));
        }
        lines.push(Line {
            player_id: player.to_string(),
            table_id: table.id.to_string(),
            ..Line::for_record(Call::LeaveSeat, "departure", player.as_str(), &departure.row, &departure.record.origin)
        });
    }
    lines
}

/// Returns the record that freed the seat, or else that of a request to leave which was not cancelled.
fn find_departure<'a>(player: &PlayerId, lost: &'a [DecodedRecord]) -> Option<&'a DecodedRecord> {
    let freed = lost.iter().find(|record| !record.is_seated(player));
    freed.or_else(|| lost.iter().rev().take_while(|record| !record.is_staying(player)).last())
}

fn quote_all(currencies: &BTreeSet<&str>) -> String {
    if currencies.is_empty() {
        return "none".to_owned();
    }
    currencies.iter().copied().map(quote).collect::<Vec<_>>().join(", ")
}
