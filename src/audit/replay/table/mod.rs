//! Checks a table: replays its records, hands and transfers in order, and compares the result with the table's row.

mod hand;
mod hand_reader;
mod state;

use std::sync::Arc;

use hand::{check_hand, checked_add_or_zero};
use hand_reader::{HandReader, ReadHand};
use state::{TableReaders, TableReplay, resume_from_baseline};

use super::inbox::Inbox;
use super::job::ReplayJob;
use crate::audit::checks::chips::compare_players_and_chips;
use crate::audit::checks::columns::{HandColumnsCheck, compare_columns, read_columns};
use crate::audit::checks::conduct::{check_suspect_timeouts, observe_newer_records};
use crate::audit::checks::log::leaves::LeafSequence;
use crate::audit::checks::log::series::LeafSeries;
use crate::audit::checks::pins::check_creation_time;
use crate::audit::checks::transfers::{check_currency_and_transfer, check_transfer_request_matches};
use crate::audit::context::{PAGE, Rows};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{Hand, Table};
use crate::evidence::{Leaf, Subject};
use crate::ledger::{HandId, TableId, Transfer};
use crate::record::{ChainedRecord, Hash, Micros, Seq, Stream, TableRecord, Tip};
use crate::replay::PlayedTable;
use crate::reports::count;
use crate::store::reports::Batch;
use crate::store::{StoreError, StoredRecord, StoredTable, StoredTransfer, TransferQuery, TransferScope};

/// How many records, transfers and leaves a replay in a sweep reads at once. Thousands of such replays share the
/// memory.
const ROWS_IN_SWEEP: u32 = 50;

/// Checks a table and its hands up to the point at which its row was read, and returns its last hash. If the row is
/// unreadable, everything is still replayed, but the result is not compared. A sweep delivers hands to `inbox`.
pub async fn check_table(
    job: &mut ReplayJob<'_>,
    id: TableId,
    row: Option<&StoredTable>,
    inbox: Option<&mut Inbox<'_>>,
) -> Result<Hash, StoreError> {
    let mut replay = TableReplay::new(id, row);
    if let Some(baseline) =
        job.inputs.starting_baselines().and_then(|start| start.tables.get(&id)).filter(|saved| saved.record.number > 0)
    {
        // If the table has been idle since the baseline, only its row needs checking.
        if let Some(row) = row
            && replay.restore_idle_table(baseline, row)
        {
            compare_with_row(job, &replay, row).await?;
            return Ok(finish_table(job, replay));
        }
        resume_from_baseline(job, &mut replay, baseline).await?;
    }

    let seq = replay.baseline.record.number;
    let number = replay.baseline.hand.number;
    let store = job.inputs.store;
    let query = TransferQuery::all(TransferScope::Table(id));
    let is_swept = inbox.is_some();
    let part = if is_swept { ROWS_IN_SWEEP } else { PAGE };
    let mut readers = TableReaders {
        records: Rows::new(seq, PAGE, record_seq, |after, limit| store.table_records(id, Seq(after), limit))
            .in_parts_of(part)
            .with_all_rows(job.prefetched.records.take()),
        hands: HandReader::new(job.inputs, id, number, job.prefetched.hands.take(), inbox.zip(row)).await?,
        transfers: Rows::new(seq, PAGE, table_seq, |after, limit| store.transfers(&query, Some(Seq(after)), limit))
            .in_parts_of(part)
            .with_all_rows(job.prefetched.transfers.take()),
    };

    // In a store that is not shared, reading hands blocks commits, so do not prefetch.
    if is_swept || !store.is_shared() {
        return replay_table(job, replay, &mut readers, part).await;
    }
    // `prefetch` never completes. It only has to be polled while the replay runs.
    let prefetch = readers.hands.pages.read_ahead();
    tokio::select! {
        biased;
        never = prefetch => never,
        hash = replay_table(job, replay, &mut readers, part) => hash,
    }
}

async fn replay_table(
    job: &mut ReplayJob<'_>,
    mut replay: TableReplay<'_>,
    readers: &mut TableReaders<'_, '_>,
    rows_per_read: u32,
) -> Result<Hash, StoreError> {
    let TableReplay { id, row, baseline: initial_baseline, .. } = replay;
    let at = FindingLocation::table(id);
    let (last_record_seq, last_hand_number) = row.map_or((u64::MAX, u64::MAX), |row| (row.record.seq.0, row.hands));
    let mut record_leaves = LeafSequence::new(job.inputs, LeafSeries::Table(id), initial_baseline.record.number)
        .in_pages_of(rows_per_read)
        .with_all_leaves(job.prefetched.record_leaves.take());
    let mut hand_leaves = LeafSequence::new(job.inputs, LeafSeries::Hands(id), initial_baseline.hand.number)
        // Most tables have more hands than records.
        .in_pages_of(PAGE.min(3 * rows_per_read))
        .with_all_leaves(job.prefetched.hand_leaves.take());
    let mut columns = HandColumnsCheck::new(job.inputs, id, initial_baseline.hand.number);
    let is_in_row = |hand: &ReadHand| hand.stored.number <= last_hand_number;

    // Merge the three streams: each table record comes after the hands that began before it, and with its transfers.
    while let Some(record) =
        readers.records.next_row(job.findings, &at, |next| record_seq(next) <= last_record_seq).await?
    {
        let precedes_record = |hand: &ReadHand| is_in_row(hand) && hand.begins_before(&record);
        while let Some(hand) = readers.hands.next_hand(job.findings, &at, precedes_record).await? {
            check_hand(job, &mut replay, &mut hand_leaves, &mut columns, hand).await?;
        }

        let findings_before = job.findings.count();
        let mut transfers = Vec::new();
        let belongs_to_record = |next: &StoredTransfer| table_seq(next) <= record_seq(&record);
        while let Some(next) = readers.transfers.next_row(job.findings, &at, belongs_to_record).await? {
            transfers.push(next);
        }
        let applied = replay_record(job, &mut replay, &record, &transfers);

        let subject = Subject::Table { table: id, seq: record.record.seq };
        let position = record_leaves
            .compare_with_leaf(job.inputs, job.findings, &Leaf { subject, hash: record.record.hash })
            .await?;
        let seq = record.record.seq;
        let add = applied.map(|it| move |batch: &mut Batch, index| count::add_table_record(batch, index, id, seq, &it));
        job.add_report_entry(position, findings_before, add);
        replay.advance_baseline(record_leaves.is_logged(record_seq(&record)));
    }

    // Check the hands that began after the table's last record.
    while let Some(hand) = readers.hands.next_hand(job.findings, &at, is_in_row).await? {
        check_hand(job, &mut replay, &mut hand_leaves, &mut columns, hand).await?;
    }

    // A time-out in an open hand may be justified by a table record that is newer than the row.
    if let Some(played) = replay.table.as_ref().filter(|_| replay.open.is_some()) {
        observe_newer_records(job.inputs, job.findings, &mut replay.since_deal, id, played.tip.seq).await?;
    }
    check_suspect_timeouts(job.findings, &mut replay.since_deal);
    replay.deals_in_stops.warn_of_deals_in_stops(job.findings);

    replay.decks.end_batch(job.findings);
    job.notes.lost_decks.compare_deck_count(job.inputs, id);

    replay.baseline.logged_record = record_leaves.logged;
    replay.baseline.logged_hand = hand_leaves.logged;
    record_leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, None).await?;
    hand_leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, replay.open).await?;

    if let Some(row) = row {
        check_records_newer_than_row(job, &mut replay, row, readers).await?;
        compare_with_row(job, &replay, row).await?;
    }
    let (pins, prefetched) = (&mut job.notes.pins, job.prefetched.hand_columns.take());
    job.notes.first_end =
        columns.finish(job.inputs, job.findings, pins, replay.baseline.hand.number, prefetched).await?;

    Ok(finish_table(job, replay))
}

/// Saves the table's resume point for the next audit, and returns the table's last hash.
fn finish_table(job: &mut ReplayJob<'_>, replay: TableReplay<'_>) -> Hash {
    job.unreported.tables += 1;
    if let Some(earlier) = job.inputs.earlier {
        let unchanged = earlier.tables.get(&replay.id).filter(|saved| ***saved == replay.baseline);
        job.notes.tables.insert(replay.id, unchanged.map_or_else(|| Arc::new(replay.baseline), Arc::clone));
    }
    let table = replay.table.map_or(Hash::default(), |table| table.tip.hash);
    replay.latest.map_or(table, |latest| latest.1)
}

fn record_seq(stored: &StoredRecord) -> u64 {
    stored.record.seq.0
}

/// Returns the sequence number of the table record that a transfer belongs to.
fn table_seq(stored: &StoredTransfer) -> u64 {
    stored.transfer.kind.table().map_or(0, |(_, seq)| seq.0)
}

/// Reads a table's row and checks the table, in an audit of only that table. Returns its last hash.
pub async fn check_single_table(job: &mut ReplayJob<'_>, id: TableId) -> Result<Hash, StoreError> {
    let at = FindingLocation::table(id);
    let read_result = job.inputs.store.table(id).await;

    let mut hash = Hash::default();
    match job.findings.report_if_corrupt(&at, read_result)? {
        Some(None) => {
            job.findings.add(Finding::Record { at, what: "there is no such table".to_owned() });
            // The log may still have leaves of the missing table.
            for series in [LeafSeries::Table(id), LeafSeries::Hands(id)] {
                let leaves = LeafSequence::new(job.inputs, series, 0);
                leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, None).await?;
            }
        }
        found_or_corrupt => {
            // A table with a corrupt row is still replayed, without the row.
            let row = found_or_corrupt.flatten();
            add_table_to_totals(job, row.as_ref());
            hash = check_table(job, id, row.as_ref(), None).await?;
        }
    }

    Ok(hash)
}

/// Sets the progress total of a single-table audit, and adds the table's bank to the report's chips.
fn add_table_to_totals(job: &mut ReplayJob<'_>, row: Option<&StoredTable>) {
    // There is one stream for each hand, and one for the table.
    job.unreported.streams = row.map_or(0, |row| row.hands).saturating_add(1);
    if let Some(row) = row {
        let record = TableRecord::decode(&row.record.bytes).ok();
        let currency = record.map_or_default(|record| record.state.settings.currency);
        job.findings.add_chips(currency.as_str(), row.bank.into());
    }
}

/// Replays the table's next record, and compares it with its transfer. Returns the decoded record if it could be
/// replayed.
fn replay_record(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    stored: &StoredRecord,
    transfers: &[StoredTransfer],
) -> Option<TableRecord> {
    let moved: Vec<Transfer> = transfers.iter().map(|row| row.transfer.clone()).collect();
    job.count_record();
    let chained = &stored.record;
    let at = FindingLocation::table(replay.id);
    let replayed = match replay.table.clone() {
        None => PlayedTable::begin(replay.id, chained),
        Some(mut table) => table.take(chained).map(|record| (table, record)),
    };

    let applied = match replayed {
        Ok((table, record)) => {
            let at = at.record(chained.seq);
            job.notes.times.compare_origin(job.inputs, job.findings, &at, &record.origin, stored);

            let currency = replay.currency.get_or_insert_with(|| record.state.settings.currency.clone());
            let due_transfer =
                check_currency_and_transfer(job.findings, &at, replay.id, currency, chained.seq, &record, &moved);

            let times = [record.origin.at, stored.stored_at];
            job.notes.times.check_order(job.findings, &at, &mut replay.timelines, times, |order, time| {
                order.check_table_time(table.table.hand(), &record, time)
            });

            let table_before = replay.table.replace(table).map(|played| played.table);
            let own_transfer = transfers.iter().find(|row| Some(&row.transfer) == due_transfer.as_ref());
            job.notes.exclusions.note_table_record(job.shared.staff, &at, &record, stored.stored_at, own_transfer);

            let conduct_result = replay.since_deal.check_table_record(table_before.as_ref(), &record);
            if let Err(what) = conduct_result.and_then(|()| check_transfer_request_matches(&record, own_transfer)) {
                job.findings.add(Finding::Replay { at, what });
            }
            Some(record)
        }
        Err(invalid) => {
            let previous_tip = replay.table.as_ref().map_or(Tip::default(), |table| table.tip);
            job.findings.report_invalid_record(&at, &Stream::Table(replay.id), previous_tip, chained, invalid);
            replay.table = rebuild_table_after_bad_record(replay.id, replay.table.take(), chained, &moved);
            None
        }
    };

    if let Some(played) = &replay.table {
        replay.since_deal.observe_table(played.table.state());
    }
    applied
}

/// Checks that any records, transfers and hands that `row` does not cover were stored after `row` was read. To do
/// so, reads the table's row again.
async fn check_records_newer_than_row(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    row: &StoredTable,
    readers: &mut TableReaders<'_, '_>,
) -> Result<(), StoreError> {
    let at = FindingLocation::table(replay.id);
    let highest_record = readers.records.highest_number(job.findings, &at).await?;
    let highest_transfer = readers.transfers.highest_number(job.findings, &at).await?;
    let highest_hand = readers.hands.pages.highest_number(job.findings, &at).await?;
    let row_covers_all = highest_record.max(highest_transfer) <= row.record.seq.0 && highest_hand <= row.hands;
    if row_covers_all && !replay.has_ended {
        return Ok(());
    }

    let current = job.inputs.store.table(replay.id).await;
    let Some(Some(current)) = job.findings.report_if_corrupt(&at, current)? else { return Ok(()) };

    let seq = current.record.seq.0;
    for (kind, highest, last) in
        [("record", highest_record, seq), ("transfer", highest_transfer, seq), ("hand", highest_hand, current.hands)]
    {
        if highest > last {
            let what = format!("there is a {kind} {highest}, but the last one should be {last}");
            job.findings.add(Finding::Record { at: at.clone(), what });
        }
    }

    // The old row shows a finished hand as open. If that hand had only just ended, the new row would differ.
    if replay.has_ended && current.latest == row.latest {
        replay.newer_results.clear();
        job.findings.add(Finding::Record { at, what: "the latest hand is open, but it has an end".to_owned() });
    }
    Ok(())
}

/// Compares the replay with the table's row: the last record, the hands, the players and the balances.
async fn compare_with_row(
    job: &mut ReplayJob<'_>,
    replay: &TableReplay<'_>,
    row: &StoredTable,
) -> Result<(), StoreError> {
    let at = FindingLocation::table(replay.id);
    let Some(PlayedTable { table, tip, .. }) = &replay.table else {
        job.findings.add(Finding::Record { at, what: "it has no record that can be read".to_owned() });
        return Ok(());
    };

    job.findings.compare_tip(&at, row.record.tip(), *tip);
    job.findings.compare_stored_value(&at, "the number of hands", &row.hands, &replay.hands);
    let describe = |hand: Option<HandId>| hand.map_or("nothing".to_owned(), |hand| hand.to_string());
    let latest_in_row = row.latest.map(|latest| latest.id);
    let latest_in_replay = replay.latest.map(|(id, _)| id);
    job.findings.compare_stored_value(&at, "the latest hand", &describe(latest_in_row), &describe(latest_in_replay));
    job.findings.compare_stored_value(&at, "the hash of the last hand that is over", &row.last_hand, &replay.last_hand);

    compare_players_and_chips(job.findings, &at, row, table, &replay.newer_results);

    let Some(currency) = &replay.currency else { return Ok(()) };
    let columns = match job.prefetched.columns.take() {
        None => read_columns(job.inputs, job.findings, replay.id).await?,
        prefetched => prefetched,
    };
    let Some(columns) = columns else { return Ok(()) };
    let times = &mut job.notes.times;
    compare_columns(job.inputs, job.findings, times, (replay.id, &columns), currency, tip.seq, table.state());

    if replay.baseline.record.number > 0 {
        check_creation_time(job.inputs, job.findings, &mut job.notes.pins, replay.id, Micros(columns.created_at));
    }
    Ok(())
}

// Resumes a table's replay after a damaged record or hand. The damage has already been reported, so the stored state
// is accepted as it is. This keeps the damage from hiding later problems.

/// Rebuilds a table after an invalid record, from the state in that record and the chips that its transfers moved.
/// Returns `None` if there is no state to continue from.
fn rebuild_table_after_bad_record(
    id: TableId,
    before: Option<PlayedTable>,
    sealed: &ChainedRecord,
    moved: &[Transfer],
) -> Option<PlayedTable> {
    let before = before.map(|before| before.table);
    let record = TableRecord::decode(&sealed.bytes).ok();
    let state = record.map(|record| record.state).or_else(|| Some(before.as_ref()?.state().clone()))?;
    let mut chips = before.as_ref().map_or_else(Default::default, |before| *before.chips());
    for transfer in moved {
        let from = transfer.kind.seat().map_or(&mut chips.rake, |seat| &mut chips.seats[seat]);
        *from = checked_add_or_zero(*from, -transfer.gain());
    }
    let (hands, hand) = before.map_or((0, Hand::default()), |before| (before.next_number() - 1, before.hand().clone()));
    Some(PlayedTable { id, table: Table::restore(state, chips, hands, hand), tip: sealed.tip() })
}
