//! The steps of an audit, in their order.

mod jobs;
mod sweep;

use std::mem::take;

use futures_util::FutureExt;
use futures_util::future::try_join;
use jobs::{Job, JobResults, Runner};
use parking_lot::Mutex;
use sweep::{SweepResults, sweep_tables};

use super::checks::answers::DealerAnswers;
use super::checks::books::ReplayedBooks;
use super::checks::decks::contents::SEED_WINDOW;
use super::checks::log::leaves::report_unmatched_leaves;
use super::checks::log::stored_checkpoint::check_stored_checkpoint;
use super::checks::log::tree::read_log_state;
use super::checks::missing::{report_missing_partitions, report_missing_rows};
use super::checks::reports::ExpectedReports;
use super::checks::schema::{SchemaCheck, check_schema};
use super::checks::staff::records::{StaffHistory, check_staff_record_versions, replay_staff_records};
use super::checks::staff::seizures::check_seizures;
use super::checks::staff::stops::{Stop, read_stops};
use super::context::{Findings, Inputs, LogSnapshot, PAGE};
use super::data::{Baselines, FindingLocation, Progress, Report, TableBaseline, WalletBaseline};
use super::replay::job::{Notes, Shared};
use super::replay::table::check_single_table;
use crate::ledger::{HandId, TableId};
use crate::record::Hash;
use crate::store::{StoreError, StoredLog};

#[derive(Default)]
pub struct FinishedAudit {
    /// The last hash of the table, if only one was checked.
    pub table_hash: Hash,
    /// The resume points for the next audit, if this audit saves any and the log's hashes are correct.
    pub baselines: Option<Baselines>,
}

pub async fn run_audit(
    inputs: Inputs<'_>,
    books: Option<&ReplayedBooks>,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<FinishedAudit, StoreError>) {
    let listener = Mutex::new((Progress::default(), on_progress));
    // Notify the listener only when the total grows, or when another page of records is complete.
    let add_progress = |delta: Progress| {
        let (progress, on_progress) = &mut *listener.lock();
        let pages_before = progress.records / u64::from(PAGE);
        progress.add(delta);
        if delta.streams > 0 || progress.records / u64::from(PAGE) > pages_before {
            on_progress(*progress);
        }
    };

    let mut results = JobResults::default();
    let (schema, reports, answers) = match begin_checks(&inputs, &mut results.findings).await {
        Ok(begun) => begun,
        Err(error) => return (results.findings.finish(), Err(error)),
    };
    let (log_state, staff, stops) = match read_log_and_staff(&inputs, &mut results.findings).await {
        Ok(read) => read,
        Err(error) => return (results.findings.finish(), Err(error)),
    };
    let parts = inputs.store.parts();
    let log = log_state.as_ref().map(|state| LogSnapshot { store: parts.log, reads: parts.log_audit, state });

    let shared = Shared {
        staff: staff.as_ref(),
        stops: &stops,
        reports: &reports,
        answers: &answers,
        books,
        add_progress: &add_progress,
    };
    let runner = Runner { inputs: &Inputs { log, ..inputs }, shared: &shared, thread: 0 };
    let result = match inputs.scope.only {
        Some(table) => Box::pin(audit_one_table(&runner, &mut results, table)).await,
        None => audit_database(&runner, &mut results, schema).await,
    };

    let mut report = results.findings.finish();
    let (progress, on_progress) = listener.into_inner();
    on_progress(progress);
    report.records.progress = progress;
    report.coverage.seed_window = if inputs.scope.keys.is_some() { SEED_WINDOW as u64 } else { 0 };
    report.flush_late_record_warnings();
    (report, result)
}

/// Checks the schema, and reads what the replays are compared with.
async fn begin_checks(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
) -> Result<(SchemaCheck, ExpectedReports, DealerAnswers), StoreError> {
    let schema = Box::pin(check_schema(inputs, findings));
    let rest = Box::pin(async { (ExpectedReports::begin(inputs).await, DealerAnswers::read(inputs).await) });

    // Both mostly wait for the database, which can work on them at the same time.
    let (schema, (reports, answers)) =
        if inputs.scope.pace.threads > 1 { try_join(schema, rest.map(Ok)).await? } else { (schema.await?, rest.await) };
    Ok((schema, reports, answers))
}

async fn read_log_and_staff(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
) -> Result<(Option<StoredLog>, Option<StaffHistory>, Vec<Stop>), StoreError> {
    let log = read_log_state(inputs, findings).await?;
    if let Some(log) = &log {
        findings.coverage().leaves = log.leaves;
    }

    let staff = replay_staff_records(inputs, findings).await?;
    let stops = if staff.is_some() { read_stops(inputs).await? } else { Vec::new() };
    Ok((log, staff, stops))
}

async fn audit_database(
    runner: &Runner<'_>,
    results: &mut JobResults,
    schema: SchemaCheck,
) -> Result<FinishedAudit, StoreError> {
    let Runner { inputs, shared, .. } = *runner;
    let checked_before = inputs.starting_baselines().map_or(0, Baselines::hand_count);
    // The count is only for the progress. If the store fails, the audit itself will notice that.
    let streams = inputs.store.parts().log_audit.count_streams().await.unwrap_or(0).saturating_sub(checked_before);
    (shared.add_progress)(Progress { streams, ..Progress::default() });

    // This comes first, because a missing partition causes other findings that look like fraud.
    let has_all_partitions = report_missing_partitions(inputs, &mut results.findings).await?;
    if !has_all_partitions {
        shared.answers.skip_hands();
    }

    // Without a month's hands, one range of a sweep would span all records of that month. Under a false declaration,
    // a sweep could see other rows than the dealer's own queries, which read by table.
    let can_sweep = has_all_partitions && !schema.has_false_declarations;
    // An altered schema can hide a row from a sweep that another query would find.
    let is_schema_intact = results.findings.is_empty();
    let checked = replay_tables(runner, results, can_sweep).await?.filter(|_| is_schema_intact);
    results.notes.lost_decks.report_lost_decks(&mut results.findings);
    runner.replay_all_wallets(results).await?;
    if let Some(start) = inputs.starting_baselines() {
        report_missing_rows(&mut results.findings, &start.tables, &mut results.notes.tables, FindingLocation::table);
        report_missing_rows(&mut results.findings, &start.wallets, &mut results.notes.wallets, FindingLocation::wallet);
    }

    let mut jobs = Vec::new();
    if inputs.reads_all_hands() {
        jobs.extend([Job::DeckEnvelopes(checked), Job::OrphanedRows(checked)]);
        jobs.extend([Job::KeysOutOfRange, Job::TournamentClocks]);
    }
    jobs.extend([Job::EndNumbers, Job::ChipTotals, Job::Tree, Job::QueuedLeaves]);
    if inputs.scope.keys.is_some() {
        jobs.push(Job::Seeds);
    }
    runner.run_jobs(jobs, results).await?;

    let JobResults { findings, notes, tree } = results;
    let staff = check_staff_record_versions(inputs, findings, shared.staff);
    check_seizures(inputs, findings, shared.staff, take(&mut notes.seizures)).await?;
    let clock_steps = take(&mut notes.times).excuse_clock_steps(findings);
    take(&mut notes.exclusions).check_exclusions(inputs, findings, shared.staff, &clock_steps).await?;
    report_unmatched_leaves(inputs, findings, tree.as_ref(), take(&mut notes.leaves)).await?;
    if inputs.reads_all_hands() {
        let has_intact_reports = shared.reports.check_reports(inputs, findings).await?;
        shared.answers.compare_answers(inputs, findings, has_intact_reports).await?;
    }

    // These come after the reports, whose check reads all records again if the log has a finding.
    let signed_size = check_stored_checkpoint(inputs, findings, tree.as_ref()).await?;
    let closed_books = take(&mut notes.closed_books).close_books(inputs, findings, shared.books);

    let baselines = take_baselines(inputs, results).map(|rest| Baselines {
        staff,
        closed_books,
        signed_size,
        has_checked_schema: schema.was_ever_checked,
        ..rest
    });
    Ok(FinishedAudit { baselines, ..FinishedAudit::default() })
}

/// Replays all tables. Returns the ID up to which the rows of hands need no check for orphans or bad envelopes.
async fn replay_tables(
    runner: &Runner<'_>,
    results: &mut JobResults,
    can_sweep: bool,
) -> Result<Option<HandId>, StoreError> {
    let (SweepResults { mut tables, unordered, checked }, mut result) =
        if can_sweep { Box::pin(sweep_tables(runner)).await } else { (SweepResults::default(), Ok(())) };
    results.merge(unordered);

    if result.is_ok() {
        result = runner.replay_all_tables(&mut tables, results).await;
    }
    // Tables are left only after an error, or if the list of tables lacks them. Their findings must not be lost.
    tables.into_values().flatten().for_each(|part| results.merge(*part));
    result.map(|()| checked)
}

async fn audit_one_table(
    runner: &Runner<'_>,
    results: &mut JobResults,
    id: TableId,
) -> Result<FinishedAudit, StoreError> {
    let Runner { inputs, shared, .. } = *runner;
    let mut replay = runner.new_replay(results);
    let replayed = check_single_table(&mut replay, id).await;
    replay.report_progress();
    let table_hash = replayed?;

    let JobResults { findings, notes, .. } = results;
    notes.lost_decks.report_lost_decks(findings);
    let clock_steps = take(&mut notes.times).excuse_clock_steps(findings);
    take(&mut notes.exclusions).check_exclusions(inputs, findings, shared.staff, &clock_steps).await?;

    // Computing the tree's root reads the leaves of all tables, so do it only if there are checkpoints to compare.
    let jobs =
        if inputs.scope.has_checkpoints() { vec![Job::Tree, Job::QueuedLeaves] } else { vec![Job::QueuedLeaves] };
    runner.run_jobs(jobs, results).await?;
    let compared = take(&mut results.notes.leaves);
    report_unmatched_leaves(inputs, &mut results.findings, results.tree.as_ref(), compared).await?;

    Ok(FinishedAudit { table_hash, baselines: None })
}

/// Returns the parts of the next audit's baselines that the jobs have collected.
fn take_baselines(inputs: &Inputs<'_>, results: &mut JobResults) -> Option<Baselines> {
    let Notes { mut tables, mut wallets, lost_decks, pins: new_pins, .. } = take(&mut results.notes);
    let mut opened_decks = inputs.earlier?.opened_decks.clone();
    opened_decks.extend(lost_decks.opened);
    let mut pins = inputs.earlier?.pins.clone();
    pins.extend(new_pins);

    // Drop the tables and wallets that have no leaf under the log's stored head yet, because a failover may still lose
    // them.
    tables.retain(|_, baseline| **baseline != TableBaseline::default());
    wallets.retain(|_, baseline| *baseline != WalletBaseline::default());
    let log = results.tree.take()?.resume_point?;
    Some(Baselines { log, tables, wallets, opened_decks, pins, ..Baselines::default() })
}
