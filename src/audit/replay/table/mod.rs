//! Checks a table: replays its records, hands and transfers in order, and compares the result with the table's row.

mod baseline;
mod damage;
mod hand;
mod hand_reader;
mod hand_records;
mod record;
mod row;
mod state;

use std::sync::Arc;

use super::inbox::Inbox;
use super::job::ReplayJob;
use crate::audit::checks::columns::hands::HandColumnsCheck;
use crate::audit::checks::conduct::{check_suspect_timeouts, observe_newer_records};
use crate::audit::checks::log::sequence::LeafSequence;
use crate::audit::checks::log::series::LeafSeries;
use crate::audit::context::{PAGE, Rows};
use crate::audit::data::{Finding, FindingLocation};
use crate::evidence::{Leaf, Subject};
use crate::ledger::TableId;
use crate::record::{Hash, Seq, TableRecord};
use crate::reports::count;
use crate::store::reports::Batch;
use crate::store::{StoreError, StoredRecord, StoredTable, StoredTransfer, TransferQuery, TransferScope};
use baseline::resume_from_baseline;
use hand::check_hand;
use hand_reader::{HandReader, ReadHand};
use record::replay_record;
use row::{check_records_newer_than_row, compare_with_row};
use state::{TableReaders, TableReplay};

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
