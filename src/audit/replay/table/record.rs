//! Adds the next table record to a table's replay.

use super::damage::rebuild_table_after_bad_record;
use super::state::TableReplay;
use crate::audit::checks::transfers::{check_currency_and_transfer, check_transfer_request_matches};
use crate::audit::data::{Finding, FindingLocation};
use crate::audit::replay::job::ReplayJob;
use crate::ledger::Transfer;
use crate::record::{Stream, TableRecord, Tip};
use crate::replay::PlayedTable;
use crate::store::{StoredRecord, StoredTransfer};

/// Replays the table's next record, and compares it with its transfer. Returns the decoded record if it could be
/// replayed.
pub fn replay_record(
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
