//! `razz-dealer reconcile`: checks the records, chips, decks and log of a database against each other.

mod books;
mod checkpoints;
mod outcome;
mod service;
mod state_file;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use clap::builder::{OsStringValueParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgMatches, FromArgMatches};

use self::books::{BooksArgs, BooksFile};
use self::checkpoints::Checkpoints;
use self::outcome::CheckOutcome;
use self::service::check_via_service;
use self::state_file::StateFile;
use crate::audit::state::{self, CompletedRun, HouseIdentity, ReportedWarnings, State};
use crate::audit::{self, Extent, Pace, Progress, ReplayedBooks, Report, Scope};
use crate::cli::args::access::AccessArgs;
use crate::cli::args::deck_keys::DeckCheckArgs;
use crate::cli::args::{VerifierKeys, database, parse_table};
use crate::cli::progress::ProgressMeter;
use crate::client::Address;
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig, parse_switch};
use crate::history::rfc3339;
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::{Store, StoreError};
use crate::world::World;

/// Options of `reconcile`.
#[derive(Clone, Debug, clap::Args)]
#[command(
    override_usage = "razz-dealer reconcile [OPTIONS] --database <URL>\n       \
                      razz-dealer reconcile [OPTIONS] --connect <HOST:PORT>",
    mut_arg("database", |arg| arg.required(false).default_value("").hide_default_value(true)),
    mut_arg("key_file", |arg| arg.help(KEY_FILE_HELP).long_help(None)),
    mut_args(allow_empty_path),
    after_help = "\
Checks that:
- every record is present, unchanged and allowed by the rules,
- the proofs of all revealed cards are valid,
- the chips at each table and in each wallet match the records,
- every buy-in and cash-out is recorded both at the table and in the wallet,
- no chip was created, lost or moved to another currency,
- every finished hand, table record and transfer is in the log exactly once, and the log contains nothing else,
- with --verifier-key, or the keys of the service, the stored checkpoint has no false signature,
- the reports, and the dealer's answers about books, balances, payments and hands, match the records,
- the suspensions follow from their cases, and no suspended player bought in, sat in or made a forbidden payment,
- no hand was dealt well inside a stop of play, which is only a warning,
- with the deck keys, every deck opens and matches its commitment, and no seed was used twice,
- the schema has the expected tables, columns, keys and conditions, and the rows agree with it,
- with --state, no staff record or stored time has changed, nothing was added to the books of an audited time, and the
  deck keys still open every deck that opened before.
Each finding is printed on one line. The summary lists what was not checked. The database is not modified.
The chip total in the last line covers the default currency, or the only cash currency of a room without it. Each
named cash currency gets a separate line, and all tournaments share one. JSON has every currency.

The owner of the database can rewrite the records and the log together. --checkpoint detects such a rewrite. So does
--state, if the rewritten records are older than the last check.

For incremental checks, run once with --state FILE --full, and then with --state FILE. Repeat --full each month.
If a finding has an explanation but cannot be fixed, run once with --acknowledge ID --reason TEXT.

An SQLite file can be checked while a service is using it.

Exit codes: 0 no findings, 1 findings, 2 wrong usage, a checkpoint, key or state file that cannot be used, a login that
may not read the staff records, or a database or service that is not set up for this check, 3 the database or the
service is unavailable, 4 with --fail-on-warnings, a warning needs a person."
)]
pub(in crate::cli) struct ReconcileArgs {
    // This field must come first, because parsing the other fields removes their values from `ArgMatches`.
    #[command(flatten)]
    typed: ExplicitOptions,
    /// The database to check. The URL has the same format as for `serve`.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: String,
    /// Postgres connection options.
    #[command(flatten)]
    postgres: PostgresConfig,
    /// If Postgres goes down during the check, wait this long for it, and then go on.
    #[arg(long, env = "RAZZ_DATABASE_OUTAGE_SECONDS", default_value = "1800", value_name = "S",
          value_parser = parse_seconds)]
    database_outage_seconds: u32,
    /// Check only this table and its hands.
    #[arg(long, value_name = "TABLE_ID", value_parser = parse_table)]
    table: Option<TableId>,
    /// Print one JSON object per line: one for each finding, and one for the summary.
    #[arg(long)]
    json: bool,
    /// Exit with code 4 if a warning needs a person, such as a withdrawal during a suspension, or a part that could not
    /// be checked. With --state, each warning about a record does that only once.
    #[arg(long, env = "RAZZ_FAIL_ON_WARNINGS", value_parser = parse_switch)]
    fail_on_warnings: bool,
    /// Ask the service at this address to check its database. `RAZZ_DATABASE` is then ignored.
    #[arg(long, value_name = "HOST:PORT")]
    connect: Option<Address>,
    #[command(flatten)]
    access: AccessArgs,
    /// Compare the log with a checkpoint that was saved outside the database, or with the one in a hand's evidence. If
    /// PATH is a folder, such as one written by `tlog watch`, all files in it are read. The checkpoints of its
    /// `fork` alarms can give findings, but confirm nothing. Can be repeated. Requires --verifier-key.
    #[arg(long, value_name = "PATH")]
    checkpoint: Vec<PathBuf>,
    #[command(flatten)]
    verifier_keys: VerifierKeys,
    #[command(flatten)]
    keys: KeysConfig,
    #[command(flatten)]
    decks: DeckCheckArgs,
    /// Check only what is new since the run that wrote this state file, verify that the log has only grown, and update
    /// the file. Keep the file where the house cannot modify it.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["connect", "table"])]
    state: Option<PathBuf>,
    /// With --state, check everything. Only a full check creates the state file, detects changes to old rows, and
    /// clears the findings of earlier runs.
    #[arg(long, requires = "state", conflicts_with_all = ["connect", "table"])]
    full: bool,
    /// With --state, acknowledge the finding with this ID. The finding is still listed and counted, but no longer fails
    /// a run unless its record changes again. Can be repeated. Findings about the signed log, a checkpoint or the
    /// reports cannot be acknowledged.
    #[arg(long, value_name = "ID", value_delimiter = ',', value_parser = state::parse_id)]
    #[arg(requires_all = ["state", "reason"], conflicts_with_all = ["connect", "table"])]
    acknowledge: Vec<String>,
    /// The reason for acknowledging the findings, which is saved in the state file.
    #[arg(long, value_name = "TEXT", value_parser = state::parse_reason)]
    #[arg(requires = "acknowledge", conflicts_with_all = ["connect", "table"])]
    reason: Option<String>,
    #[command(flatten)]
    books: BooksArgs,
}

const KEY_FILE_HELP: &str = "Check the decks with the keys in this file. No card is shown. Can be repeated. The \
                             default is the key file beside an SQLite database. With --connect, the service uses its \
                             own keys";

/// Lets `--key-file` and `--ca` accept an empty path. Their environment variables are shared with other commands, and
/// an empty variable must not fail a check that does not need the file.
fn allow_empty_path(arg: clap::Arg) -> clap::Arg {
    if ["key_file", "ca"].contains(&arg.get_id().as_str()) {
        arg.value_parser(OsStringValueParser::new().map(PathBuf::from))
    } else {
        arg
    }
}

/// Records which options were given on the command line, rather than in the environment or the `--config` file. It
/// defines no options itself.
#[derive(Clone, Copy, Debug)]
struct ExplicitOptions {
    database: bool,
    key_file: bool,
}

impl FromArgMatches for ExplicitOptions {
    fn from_arg_matches(matches: &ArgMatches) -> Result<ExplicitOptions, clap::Error> {
        let is_explicit = |option| matches.value_source(option) == Some(ValueSource::CommandLine);
        Ok(ExplicitOptions { database: is_explicit("database"), key_file: is_explicit("key_file") })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        ExplicitOptions::from_arg_matches(matches).map(|typed| *self = typed)
    }
}

impl clap::Args for ExplicitOptions {
    fn augment_args(command: clap::Command) -> clap::Command {
        command
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        command
    }
}

/// Reconciles, prints the findings, and returns the exit code.
pub(in crate::cli) async fn run(args: ReconcileArgs) -> anyhow::Result<u8> {
    match (&args.connect, args.database.is_empty()) {
        (None, true) => anyhow::bail!(
            "no database was specified: use --database <URL>, or --connect <HOST:PORT> for a running service"
        ),
        (Some(_), _) if args.typed.database => {
            anyhow::bail!("--database conflicts with --connect: use only one of them")
        }
        _ => {}
    }

    args.decks.validate()?;

    let books = args.books.resolve(args.state.is_some() && !args.full)?;
    let extent = if args.full { Extent::Full } else { Extent::New };
    let saved = match &args.state {
        Some(path) => {
            let (file, state) = StateFile::open(path, extent).await?;
            let acknowledge = args.acknowledge.clone();
            let reason = args.reason.clone().unwrap_or_default();
            Some(StateContext { file, state, extent, acknowledge, reason })
        }
        None => None,
    };

    // Read the checkpoints before the audit starts, so that the audited log has every leaf that they cover.
    let saved_checkpoints = Checkpoints::read(&args.checkpoint, &args.verifier_keys)?;
    if let Some(address) = &args.connect {
        return check_via_service(address, &args, &saved_checkpoints).await;
    }
    check_database(&args, &saved_checkpoints, saved, books).await
}

/// The open state file, its contents, and the options that apply only with `--state`.
struct StateContext {
    file: StateFile,
    state: State,
    extent: Extent,
    acknowledge: Vec<String>,
    reason: String,
}

async fn check_database(
    args: &ReconcileArgs,
    external: &Checkpoints,
    saved: Option<StateContext>,
    books_file: Option<BooksFile>,
) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let keys = args.decks.load_keys(&url, &args.keys, args.typed.key_file)?;
    let require_all_decks = keys.is_some() && args.decks.requires_all_decks();
    let scope = Scope {
        only: args.table,
        checkpoints: external.heads(),
        fork_checkpoints: external.fork_heads(),
        verifier_keys: external.keys.clone(),
        keys,
        require_all_decks,
        salt: World::system().random()?,
        shares_store: false,
        pace: Pace::on_all_cores(args.postgres.database_connections),
    };

    let meter = ProgressMeter::new();
    let store = match open_database(&url, args, meter.clone()).await {
        Err(error) if matches!(error.downcast_ref(), Some(StoreError::Held)) => {
            return Err(error.context(
                "cannot open the database to check it. If a running service has locked the database, use --connect \
                 to run the check through that service",
            ));
        }
        opened => opened?,
    };

    let mut outcome = CheckOutcome::default();
    let mut books = None;
    let check = async {
        if let Some(file) = &books_file {
            books = Some(file.begin(&*store).await?);
        }
        let books = books.as_ref().map(|(books, _)| books);
        check_store(Source { store: &*store, url: &url, meter: &meter }, args, &scope, saved, books, &mut outcome).await
    };
    let result = Box::pin(check).await;
    if result.is_err() {
        Box::pin(outcome::add_schema_findings(&*store, &mut outcome)).await;
    } else if outcome.needs_currencies(args) {
        outcome.room = Box::pin(books::read_currencies(&*store)).await.ok().map(|(room, _)| room);
    }
    store.close().await;

    // Print the findings so far, even if the database failed during the check.
    outcome.print_findings(args.json);
    let has_lost_reports = match result {
        Ok(has_lost_reports) => has_lost_reports,
        Err(error) => return outcome::explain_failure(error, &outcome),
    };
    let code = outcome.print_summary(args, external, scope.keys.is_some());

    // If all decks are required, wrong keys give findings instead, which the auditor may have acknowledged.
    if !require_all_decks {
        outcome.ensure_keys_fit(scope.keys.is_some())?;
    }
    let is_false_success = has_lost_reports && outcome.findings.is_empty();
    anyhow::ensure!(
        !is_false_success,
        "this check could not compare the reports with the records, although an earlier check compared the reports. \
         Fix the problem that the warning describes, and run the check again"
    );
    if outcome.findings.is_empty() {
        let cause = "this standby lacks leaves that they cover: check the primary";
        external.ensure_check_can_pass(&outcome.summary, cause)?;
    }

    if let Some((file, (books, currency))) = books_file.zip(books) {
        file.finish(books, &currency, outcome.findings.is_empty())?;
    }
    Ok(outcome.serious_warnings.report(code))
}

fn parse_seconds(text: &str) -> Result<u32, &'static str> {
    text.parse().map_err(|_| "expected a whole number of seconds, such as 1800 for half an hour")
}

async fn open_database(
    url: &DatabaseUrl,
    args: &ReconcileArgs,
    meter: ProgressMeter,
) -> anyhow::Result<Arc<dyn Store>> {
    let seconds = args.database_outage_seconds;
    let notice = format!(
        "the database is unavailable, so the check waits for it for up to {seconds} seconds. \
         --database-outage-seconds changes that time"
    );
    let announce = move || meter.warn(&notice);
    database::open_for_long_read(url, &args.postgres, Duration::from_secs(seconds.into()), announce).await
}

/// The database to check, and the meter that shows how much of it is done.
struct Source<'a> {
    store: &'a dyn Store,
    url: &'a DatabaseUrl,
    meter: &'a ProgressMeter,
}

/// Runs the audit, and updates the state file if there is one. Stores the findings in `outcome`, even if the audit
/// fails partway. Returns the result of [`State::has_lost_reports`].
async fn check_store(
    Source { store, url, meter }: Source<'_>,
    args: &ReconcileArgs,
    scope: &Scope,
    saved: Option<StateContext>,
    books: Option<&ReplayedBooks>,
    outcome: &mut CheckOutcome,
) -> anyhow::Result<bool> {
    let describe_database = || format!("database {url}");
    let mut on_progress = |progress: Progress| meter.set_progress(progress.records, progress.records_total());
    let unfinished_error = |report: Report, source| audit::UnfinishedAudit { so_far: report.into(), source };

    let Some(StateContext { file, mut state, extent, acknowledge, reason }) = saved else {
        let check = audit::check_since(store, scope, None, Extent::Full, books, &mut on_progress);
        let (report, result) = meter.show_during(check).await;
        *outcome = CheckOutcome::from_report(&report);
        result.map_err(|source| unfinished_error(report, source)).with_context(describe_database)?;
        outcome.select_serious_warnings(args, &ReportedWarnings::new());
        // Without a state file, no earlier check is known to have compared the reports.
        return Ok(false);
    };

    // Round down to a whole second.
    let began_at = rfc3339(Micros(World::system().now() / 1_000_000 * 1_000_000));
    let house = HouseIdentity::read(store).await.with_context(describe_database)?;
    state.check_same_house(&house).with_context(|| file.name.clone())?;

    // A full check can take days. The closing of books must be saved with this check's own resume points.
    let lets_others_run = extent == Extent::Full && books.is_none() && state.allows_runs_during_full_check();
    if lets_others_run {
        file.unlock()?;
    }

    let check = audit::check_since(store, scope, Some(&state.baselines), extent, books, &mut on_progress);
    let (report, result) = meter.show_during(check).await;
    *outcome = CheckOutcome::from_report(&report);
    let reworded = report.reworded_findings.clone();
    let baselines = result.map_err(|source| unfinished_error(report, source)).with_context(describe_database)?;

    let mut later_baselines = None;
    if lets_others_run {
        let saved = file.lock_again().await?;
        saved.check_same_house(&house).with_context(|| file.name.clone())?;
        later_baselines = state.take_over_later_runs(saved);
    }

    let run = CompletedRun {
        extent,
        scope,
        began_at,
        house,
        findings: outcome.findings.clone(),
        summary: outcome.summary,
        baselines,
    };
    state.findings.reword(store, &reworded).await.with_context(describe_database)?;
    state.findings.update_from_run(&run);
    state.findings.compute_hashes(store).await.with_context(describe_database)?;

    // `outcome` is printed even after an error, and needs the IDs of the findings. So a failed `--acknowledge` returns
    // only after they are listed, but before the file is saved.
    let acknowledge_result = state.findings.acknowledge(&acknowledge, &reason, &run);
    let has_lost_reports = state.has_lost_reports(&run);
    let (listed, earlier) = state.record_completed_run(run, later_baselines);
    outcome.summary.finding_count = i64::try_from(listed.failing.len()).unwrap_or(i64::MAX);
    (outcome.findings, outcome.acknowledged, outcome.ids) = (listed.failing, listed.acknowledged, listed.ids);
    outcome.earlier = Some(earlier);
    acknowledge_result.with_context(|| format!("{} is unchanged", file.name))?;

    // Findings decide the exit code, so their run does not count as a report of its warnings.
    outcome.select_serious_warnings(args, &state.reported_warnings);
    if outcome.findings.is_empty() {
        outcome.serious_warnings.mark_reported(&mut state.reported_warnings);
    }

    file.save(&state)?;
    Ok(has_lost_reports)
}
