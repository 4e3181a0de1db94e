//! Finds what the tables have lost: departures, voids, card keys, removals from guest lists, closes and levels. A
//! damaged record is skipped, with a note.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::bail;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use futures_util::TryStreamExt as _;
use serde_json::json;

use super::line::{Call, Line};
use super::{quote, split_wallet_key};
use crate::engine::{CardKey, Event, Occupant, PlayerId, Tournament};
use crate::ledger::{HandId, TableId};
use crate::record::{HandRecord, Micros, TableRecord, WalletRecord};
use crate::restore::SEAMLESS_REFERENCE;
use crate::store::loss::{LatestRecord, ReadError, RecordReader, RecordRow};

/// A table's record, with the row that it was decoded from.
pub(super) struct DecodedRecord {
    pub row: RecordRow,
    pub record: TableRecord,
}

impl DecodedRecord {
    pub fn decode(table: TableId, row: RecordRow, notes: &mut Vec<String>) -> Option<DecodedRecord> {
        let Ok(record) = TableRecord::decode(&row.bytes) else {
            notes.push(format!(
                "record {} of table {table} is damaged. Check who has left that table, and what else has changed there",
                row.seq
            ));
            return None;
        };
        Some(DecodedRecord { row, record })
    }

    pub fn occupants(&self) -> impl Iterator<Item = &Occupant> {
        self.record.state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref())
    }

    pub fn is_seated(&self, player: &PlayerId) -> bool {
        self.occupants().any(|occupant| occupant.player == *player)
    }

    /// Whether the player keeps the seat after the current hand.
    fn is_staying(&self, player: &PlayerId) -> bool {
        !self.record.state.closing && self.occupants().any(|occupant| occupant.player == *player && !occupant.leaving)
    }

    pub const fn is_closed(&self) -> bool {
        self.record.state.closed || self.record.state.closing
    }
}

/// A table of the restored database that can still change. A closed table counts while its seats hold chips.
pub(super) struct LiveTable {
    pub id: TableId,
    pub latest_hand: Option<HandId>,
    pub is_hand_open: bool,
    pub latest: DecodedRecord,
}

impl LiveTable {
    fn is_occupied(&self) -> bool {
        self.latest.occupants().next().is_some()
    }
}

/// Returns the tables ordered by ID.
pub(super) async fn read_live_tables(
    database: &mut RecordReader,
    notes: &mut Vec<String>,
) -> Result<Vec<LiveTable>, ReadError> {
    let mut tables = Vec::new();
    let mut rows = database.latest_table_records();
    while let Some(LatestRecord { table, hand, is_hand_open, row }) = rows.try_next().await? {
        let latest = DecodedRecord::decode(table, row, notes);
        let table = latest.map(|latest| LiveTable { id: table, latest_hand: hand, is_hand_open, latest });
        tables.extend(table.filter(|table| table.is_occupied() || !table.latest.record.state.closed));
    }

    tables.sort_by_key(|table| table.id);
    Ok(tables)
}

/// A table's records since the two databases diverged.
pub(super) struct Histories<'a> {
    pub table: &'a LiveTable,
    /// The restored database's records, from the last one that both databases have.
    pub kept: Vec<DecodedRecord>,
    /// The old database's records after that one.
    pub lost: Vec<DecodedRecord>,
}

/// Returns the histories of those `tables` whose latest record differs in the old database.
pub(super) async fn read_changed_tables<'a>(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    tables: &'a [LiveTable],
    notes: &mut Vec<String>,
) -> Result<Vec<Histories<'a>>, ReadError> {
    let mut changed: BTreeMap<TableId, &LiveTable> = tables.iter().map(|table| (table.id, table)).collect();
    let mut rows = old.latest_table_records();
    while let Some(LatestRecord { table, row, .. }) = rows.try_next().await? {
        if changed.get(&table).is_some_and(|live| live.latest.row.hash == row.hash) {
            changed.remove(&table);
        }
    }
    drop(rows);

    let mut histories = Vec::new();
    for table in changed.into_values() {
        let [kept, lost] = read_diverged_rows(old, restored, table)
            .await?
            .map(|rows| rows.into_iter().filter_map(|row| DecodedRecord::decode(table.id, row, notes)).collect());
        histories.push(Histories { table, kept, lost });
    }
    Ok(histories)
}

/// Returns the kept and the lost rows. This searches backwards for a record with the same hash in both databases. A
/// hash covers all earlier records, whereas the restored database reuses the sequence numbers of lost ones.
async fn read_diverged_rows(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    table: &LiveTable,
) -> Result<[Vec<RecordRow>; 2], ReadError> {
    let mut depth = 0;
    loop {
        let first = table.latest.row.seq - depth;
        let (mut lost, mut kept) =
            tokio::try_join!(old.table_records(table.id, first), restored.table_records(table.id, first))?;

        let is_shared = |row: &RecordRow| {
            lost.binary_search_by_key(&row.seq, |other| other.seq).is_ok_and(|index| lost[index].hash == row.hash)
        };
        if let Some(shared) = kept.iter().rposition(is_shared) {
            lost.retain(|row| row.seq > kept[shared].seq);
            return Ok([kept.split_off(shared), lost]);
        }
        if first <= 1 {
            return Ok([kept, lost]);
        }
        depth = 2 * depth + 8;
    }
}

// Finds the cash seats of the restored database whose players left in the old one.
//
// It compares the players in the tables' records, and not the cash-outs, because a player without chips has none.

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
             it out of --departures, and see docs/api/seamless-wallets.md#after-a-restore",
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
fn pays_stacks(table: &LiveTable, currencies: &BTreeSet<&str>) -> bool {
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

// Finds the lost voids, card keys, removals from guest lists and closes. Without them, a restore would pay a hand that
// staff have voided, or show cards and tables that were hidden.
//
// A line only ever hides more, so a lost change that made a table more public is not listed.

/// Returns a `VoidHand` for each hand that is open in the restored database, and voided in the old one.
pub(super) async fn find_lost_voids(
    old: &mut RecordReader,
    tables: &[LiveTable],
    notes: &mut Vec<String>,
) -> Result<Vec<Line>, ReadError> {
    let mut lines = Vec::new();
    for hand in tables.iter().filter(|table| table.is_hand_open).filter_map(|table| table.latest_hand) {
        let Some(row) = old.last_hand_record(hand).await? else { continue };
        let Ok(record) = HandRecord::decode(&row.bytes) else {
            notes.push(format!("record {} of hand {hand} is damaged. Check whether staff have voided it", row.seq));
            continue;
        };

        for event in &record.events {
            if let Event::HandVoided { reason } = event {
                let line = Line::for_record(Call::VoidHand, "void", "", &row, &record.origin);
                lines.push(Line { hand_id: hand.to_string(), reason: reason.to_string(), ..line });
            }
        }
    }
    Ok(lines)
}

/// Returns a `SetCardKey` for each player who sits at the restored table, and has set another key in the old one.
pub(super) fn find_lost_card_keys(Histories { table, kept, lost }: &Histories<'_>) -> Vec<Line> {
    let mut lines = Vec::new();
    for occupant in table.latest.occupants() {
        let player = &occupant.player;
        // After a failover, the player may have set a newer key in the restored database.
        if kept.iter().any(|record| card_key_of(record, player) != occupant.card_key.as_ref()) {
            continue;
        }

        let last_seated = lost.iter().rfind(|record| record.is_seated(player));
        let Some(key) = last_seated.and_then(|record| card_key_of(record, player)) else { continue };
        // A record has the table's whole state, so the one that set the key is the first that has it.
        let first = lost.iter().find(|record| card_key_of(record, player) == Some(key));
        if let Some(DecodedRecord { row, record }) = first
            && occupant.card_key.as_ref() != Some(key)
        {
            lines.push(Line {
                player_id: player.to_string(),
                table_id: table.id.to_string(),
                card_key: BASE64_STANDARD.encode(key.bytes()),
                ..Line::for_record(Call::SetCardKey, "card-key", player.as_str(), row, &record.origin)
            });
        }
    }
    lines
}

fn card_key_of<'a>(record: &'a DecodedRecord, player: &PlayerId) -> Option<&'a CardKey> {
    record.occupants().find(|occupant| occupant.player == *player)?.card_key.as_ref()
}

/// Returns an `UpdateTable` if the old table has lost guests, or has become private.
pub(super) fn find_lost_guest_list(Histories { table, kept, lost }: &Histories<'_>) -> Option<Line> {
    let newest = guests_of(lost.last()?)?;
    // After a failover, the restored table may have new guests, whom the old one never knew.
    if kept.first().is_some_and(|shared| guests_of(shared) == Some(newest)) || table.latest.record.state.closed {
        return None;
    }

    let present = guests_of(&table.latest);
    let remaining: Vec<&str> =
        present.unwrap_or(newest).iter().filter(|guest| newest.contains(guest)).map(PlayerId::as_str).collect();
    if present.is_some_and(|present| present.len() == remaining.len()) {
        return None;
    }

    let DecodedRecord { row, record } = lost.iter().rev().take_while(|it| guests_of(it) == Some(newest)).last()?;
    Some(Line {
        table_id: table.id.to_string(),
        settings: Some(Box::new(json!({"guests": {"playerIds": remaining}}))),
        // Unlike the path `guests`, this one cannot make the table public if a reviewer edits the line.
        update_mask: "guests.playerIds",
        ..Line::for_record(Call::UpdateTable, "guests", "", row, &record.origin)
    })
}

fn guests_of(record: &DecodedRecord) -> Option<&[PlayerId]> {
    record.record.state.settings.guests.as_deref()
}

/// Returns a `CloseTable` if the old table was closed. A close pays out the backup's stacks, so any table whose
/// departures are not listed gets only a note.
pub(super) fn find_lost_close(
    Histories { table, lost, .. }: &Histories<'_>,
    currencies: &BTreeSet<&str>,
    notes: &mut Vec<String>,
) -> Option<Line> {
    let DecodedRecord { row, record } = lost.iter().find(|it| it.is_closed()).filter(|_| !table.latest.is_closed())?;
    if !pays_stacks(table, currencies) {
        notes.push(format!(
            "table {} was closed in the old database, but stays open, because it is not a cash table in a currency of \
             --departures. If it must be closed, do that before play resumes",
            table.id
        ));
        return None;
    }

    let line = Line::for_record(Call::CloseTable, "close", "", row, &record.origin);
    Some(Line { table_id: table.id.to_string(), after_hand: true, ..line })
}

const MINUTE: u64 = 60_000_000;

/// Returns a note with a `SetLevel` line for each tournament whose clock is neither paused nor stopped by an outage.
pub(super) fn describe_running_levels(tables: &[LiveTable], now: Micros) -> Vec<String> {
    // The time of the backup is not stored, so use that of each tournament's latest deal or change to a table.
    let mut latest = BTreeMap::new();
    for table in tables.iter().filter(|table| table.is_occupied() && !table.latest.is_closed()) {
        let record = &table.latest.record;
        let Some(tournament) = record.state.settings.tournament.as_deref() else { continue };

        let at = table.latest_hand.map_or(record.origin.at, |hand| hand.began_at().max(record.origin.at));
        let key = (record.state.settings.currency.as_str(), tournament.start());
        if latest.get(&key).is_none_or(|&(_, other)| other < at) {
            latest.insert(key, (tournament, at));
        }
    }

    latest.into_iter().filter_map(|((currency, _), (tournament, at))| describe(currency, tournament, at, now)).collect()
}

fn describe(currency: &str, tournament: &Tournament, last_seen: Micros, now: Micros) -> Option<String> {
    let current = tournament.level_at(now).number;
    if tournament.stops_in_outage() || current == 0 {
        return None;
    }

    // If the backup is older than the start, return to the start. A paused level and the last level have no end.
    let seen = tournament.level_at(last_seen);
    let at = if seen.number == 0 { seen.ends_at? } else { last_seen };
    let level = tournament.level_at(at);
    let minutes = level.ends_at?.0.abs_diff(at.0).div_ceil(MINUTE);

    Some(format!(
        "the levels of the tournament in {} have run on since the backup, and it is now in level {current}. To return \
         to its latest deal or change in the backup, add this line: {{\"call\": \"SetLevel\", \"currency\": \
         \"{currency}\", \"level\": {}, \"minutesLeft\": {minutes}}}",
        quote(currency),
        level.number
    ))
}
