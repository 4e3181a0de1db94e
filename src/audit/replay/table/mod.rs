//! Checks a table: replays its records, hands and transfers in order, and compares the result with the table's row.

mod baseline;
mod damage;
mod hand;
mod hand_records;
mod record;
mod row;
mod state;

use std::sync::Arc;

use super::job::ReplayJob;
use crate::audit::checks::columns::hands::check_hand_columns;
use crate::audit::checks::conduct::{check_suspect_timeouts, observe_newer_records};
use crate::audit::checks::log::sequence::LeafSequence;
use crate::audit::checks::log::series::LeafSeries;
use crate::audit::context::{PAGE, Rows};
use crate::audit::data::{Finding, FindingLocation};
use crate::evidence::{Leaf, Subject};
use crate::ledger::TableId;
use crate::record::{HandRecord, Hash, Seq, TableRecord};
use crate::reports::count;
use crate::store::{AuditedHand, StoreError, StoredRecord, StoredTable, StoredTransfer, TransferQuery, TransferScope};
use baseline::resume_from_baseline;
use hand::check_hand;
use record::replay_record;
use row::{check_records_newer_than_row, compare_with_row};
use state::{HANDS_PER_PAGE, TableReaders, TableReplay};

/// Checks a table and its hands up to the point at which its row was read, and returns its last hash. If the row is
/// unreadable, everything is still replayed, but the result is not compared.
pub async fn check_table(job: &mut ReplayJob<'_>, id: TableId, row: Option<&StoredTable>) -> Result<Hash, StoreError> {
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
    // In a store that is not shared, reading hands blocks commits, so use smaller pages and do not prefetch.
    let page_size = if store.is_shared() { HANDS_PER_PAGE } else { HANDS_PER_PAGE / 2 };
    let mut readers = TableReaders {
        records: Rows::new(seq, PAGE, record_seq, |after, limit| store.table_records(id, Seq(after), limit))
            .with_all_rows(job.prefetched.records.take()),
        hands: Rows::new(
            number,
            page_size,
            |hand: &AuditedHand| hand.number,
            |after, limit| store.hands_of(id, after, limit),
        )
        .with_all_rows(job.prefetched.hands.take()),
        transfers: Rows::new(seq, PAGE, table_seq, |after, limit| store.transfers(&query, Some(Seq(after)), limit))
            .with_all_rows(job.prefetched.transfers.take()),
    };

    if !store.is_shared() {
        return replay_table(job, replay, &mut readers).await;
    }
    // `prefetch` never completes. It only has to be polled while the replay runs.
    let prefetch = readers.hands.read_ahead();
    tokio::select! {
        biased;
        never = prefetch => never,
        hash = replay_table(job, replay, &mut readers) => hash,
    }
}

async fn replay_table(
    job: &mut ReplayJob<'_>,
    mut replay: TableReplay<'_>,
    readers: &mut TableReaders<'_>,
) -> Result<Hash, StoreError> {
    let TableReplay { id, row, baseline: initial_baseline, .. } = replay;
    let at = FindingLocation::table(id);
    let (last_record_seq, last_hand_number) = row.map_or((u64::MAX, u64::MAX), |row| (row.record.seq.0, row.hands));
    let mut record_leaves = LeafSequence::new(job.inputs, LeafSeries::Table(id), initial_baseline.record.number)
        .with_all_leaves(job.prefetched.record_leaves.take());
    let mut hand_leaves = LeafSequence::new(job.inputs, LeafSeries::Hands(id), initial_baseline.hand.number)
        .with_all_leaves(job.prefetched.hand_leaves.take());

    // Merge the three streams: each table record comes after the hands that began before it, and with its transfers.
    while let Some(record) =
        readers.records.next_row(job.findings, &at, |next| record_seq(next) <= last_record_seq).await?
    {
        let precedes_record = |hand: &AuditedHand| hand.number <= last_hand_number && begins_before(hand, &record);
        while let Some(hand) = readers.hands.next_row(job.findings, &at, precedes_record).await? {
            check_hand(job, &mut replay, &mut hand_leaves, hand).await?;
        }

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
        if let Some(applied) = applied {
            job.shared.reports.add_log_entry(position, |batch, index| {
                count::add_table_record(batch, index, id, record.record.seq, &applied);
            });
        }
        replay.advance_baseline(record_leaves.is_logged(record_seq(&record)));
    }

    // Check the hands that began after the table's last record.
    while let Some(hand) = readers.hands.next_row(job.findings, &at, |hand| hand.number <= last_hand_number).await? {
        check_hand(job, &mut replay, &mut hand_leaves, hand).await?;
    }

    // A time-out in an open hand may be justified by a table record that is newer than the row.
    if let Some(played) = replay.table.as_ref().filter(|_| replay.open.is_some()) {
        observe_newer_records(job.inputs, job.findings, &mut replay.since_deal, id, played.tip.seq).await?;
    }
    check_suspect_timeouts(job.findings, &mut replay.since_deal);
    replay.deals_in_stops.warn_of_deals_in_stops(job.findings);

    replay.baseline.opened_decks +=
        replay.decks.check_decks(job.inputs, job.findings, &mut job.notes.lost_decks, id).await?;
    job.notes.lost_decks.compare_deck_count(job.inputs, id);

    replay.baseline.logged_record = record_leaves.logged;
    replay.baseline.logged_hand = hand_leaves.logged;
    record_leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, None).await?;
    hand_leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, replay.open).await?;

    if let Some(row) = row {
        check_records_newer_than_row(job, &mut replay, row, readers).await?;
        compare_with_row(job, &replay, row).await?;
    }
    let resume_points = [initial_baseline.hand.number, replay.baseline.hand.number];
    let (pins, columns) = (&mut job.notes.pins, job.prefetched.hand_columns.take());
    job.notes.first_end =
        check_hand_columns(job.inputs, job.findings, pins, id, resume_points, &replay.wake_times, columns).await?;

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

/// Whether a hand began before the given table record. If the hand's first record is unusable, falls back to the times
/// at which the hand and the table record were stored.
fn begins_before(hand: &AuditedHand, record: &StoredRecord) -> bool {
    let Some(first) = hand.records.first() else { return true };
    let start = HandRecord::decode(&first.record.bytes).ok().and_then(|record| record.start);
    start.map_or(first.stored_at <= record.stored_at, |start| start.table_tip.seq < record.record.seq)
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
            hash = check_table(job, id, row.as_ref()).await?;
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
