//! Finds the cash seats of the restored database whose players left in the old one.
//!
//! It compares the players in the tables' records, and not the cash-outs, because a player without chips has none.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::bail;
use futures_util::TryStreamExt as _;

use super::super::shared::{DEPARTURE_PREFIX, SEAMLESS_REFERENCE};
use super::line::{Call, Line};
use super::tables::{DecodedRecord, OccupiedTable};
use super::{quote, split_wallet_key};
use crate::engine::PlayerId;
use crate::ledger::TableId;
use crate::record::WalletRecord;
use crate::sha256::sha256;
use crate::store::loss::{ReadError, RecordReader, TableRecordRow};

/// The number of bytes whose hexadecimal digits follow the prefix in a departure's request ID.
const REQUEST_ID_BYTES: usize = 16;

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
pub(super) async fn find_lost_departures(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    tables: &[OccupiedTable],
    currencies: &BTreeSet<&str>,
    notes: &mut Vec<String>,
) -> Result<Vec<Line>, ReadError> {
    let mut lines = Vec::new();
    let (mut unnamed, mut tournaments) = (BTreeSet::new(), BTreeSet::new());
    for table in tables {
        let settings = &table.latest.record.state.settings;
        let currency = settings.currency.as_str();
        match (currencies.contains(currency), settings.tournament.is_some()) {
            (true, false) => {
                let histories = read_histories(old, restored, table).await?;
                lines.extend(table_departures(table, histories, notes));
            }
            (true, true) => _ = tournaments.insert(currency),
            (false, false) => _ = unnamed.insert(currency),
            (false, true) => {}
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
    Ok(lines)
}

/// A table's records since the two databases diverged.
struct Histories {
    /// The restored database's records, from the last one that both databases have.
    kept: Vec<TableRecordRow>,
    /// The old database's records after that one.
    lost: Vec<TableRecordRow>,
}

/// Searches backwards for a record with the same hash in both databases. A hash covers all earlier records, whereas the
/// restored database reuses the sequence numbers of lost ones.
async fn read_histories(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    table: &OccupiedTable,
) -> Result<Histories, ReadError> {
    let mut depth = 0;
    loop {
        let first = table.latest.row.seq - depth;
        let (mut lost, mut kept) =
            tokio::try_join!(old.table_records(table.id, first), restored.table_records(table.id, first))?;

        let is_shared = |row: &TableRecordRow| {
            lost.binary_search_by_key(&row.seq, |other| other.seq).is_ok_and(|index| lost[index].hash == row.hash)
        };
        if let Some(shared) = kept.iter().rposition(is_shared) {
            lost.retain(|row| row.seq > kept[shared].seq);
            return Ok(Histories { kept: kept.split_off(shared), lost });
        }
        if first <= 1 {
            return Ok(Histories { kept, lost });
        }
        depth = 2 * depth + 8;
    }
}

fn table_departures(table: &OccupiedTable, histories: Histories, notes: &mut Vec<String>) -> Vec<Line> {
    let [kept, lost] = [histories.kept, histories.lost]
        .map(|rows| rows.into_iter().filter_map(|row| DecodedRecord::decode(table.id, row, notes)).collect::<Vec<_>>());
    let Some(newest) = lost.last() else { return Vec::new() };
    if newest.is_closed() && !table.latest.is_closed() {
        notes.push(format!("table {} was closed in the old database. Close it again before play resumes", table.id));
    }

    // After a failover, players may have sat down in the restored database. They have not left those seats.
    let players = table.latest.occupants().map(|occupant| &occupant.player);
    let mut lines = Vec::new();
    for player in players.filter(|player| kept.iter().all(|record| record.is_seated(player))) {
        let Some(departure) = find_departure(player, &lost) else { continue };
        if newest.is_staying(player) {
            let player = quote(player.as_str());
            notes.push(format!("{player} left table {} and sat down again. Only the departure is listed", table.id));
        }
        lines.push(departure_line(table.id, player, departure));
    }
    lines
}

/// Returns the record that freed the seat, or else that of a request to leave which was not cancelled.
fn find_departure<'a>(player: &PlayerId, lost: &'a [DecodedRecord]) -> Option<&'a DecodedRecord> {
    let freed = lost.iter().find(|record| !record.is_seated(player));
    freed.or_else(|| lost.iter().rev().take_while(|record| !record.is_staying(player)).last())
}

fn departure_line(table: TableId, player: &PlayerId, departure: &DecodedRecord) -> Line {
    // The original ID is unique only for its actor, and one request to close a table unseats several players.
    let digest = sha256(&[&departure.row.hash, player.as_str().as_bytes()]);
    let request_id = format!("{DEPARTURE_PREFIX}{}", hex::encode(&digest[..REQUEST_ID_BYTES]));

    let origin = &departure.record.origin;
    let by = if origin.caller.is_empty() { &origin.actor } else { &origin.caller };
    Line {
        player_id: player.to_string(),
        table_id: table.to_string(),
        ..Line::new(Call::LeaveSeat, request_id, by.clone(), departure.row.stored_at)
    }
}

fn quote_all(currencies: &BTreeSet<&str>) -> String {
    if currencies.is_empty() {
        return "none".to_owned();
    }
    currencies.iter().copied().map(quote).collect::<Vec<_>>().join(", ")
}
