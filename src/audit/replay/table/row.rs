//! Compares a table's row with the result of its replay.

use super::state::{TableReaders, TableReplay};
use crate::audit::checks::chips::compare_players_and_chips;
use crate::audit::checks::columns::table::{compare_columns, read_columns};
use crate::audit::checks::pins::check_creation_time;
use crate::audit::data::{Finding, FindingLocation};
use crate::audit::replay::job::ReplayJob;
use crate::ledger::HandId;
use crate::record::Micros;
use crate::replay::PlayedTable;
use crate::store::{StoreError, StoredTable};

/// Checks that any records, transfers and hands that `row` does not cover were stored after `row` was read. To do
/// so, reads the table's row again.
pub async fn check_records_newer_than_row(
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
pub async fn compare_with_row(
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
