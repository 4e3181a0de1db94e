//! `razz-dealer recover`: takes the steps of a restore, or lists open hands and settles those that are due.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, ensure};
use clap::ArgGroup;
use jiff::Timestamp;

use crate::audit::{Progress, Report, Scope};
use crate::cli::args::database::{self, Mode, check_readable, postgres_settings, warn_about_url};
use crate::cli::args::log_keys::DefaultKeyFiles;
use crate::cli::args::times::Time;
use crate::cli::args::witness::WitnessOptions;
use crate::cli::args::{deck_keys, log_keys, times};
use crate::cli::exit::{CLEAN, FINDING, RewordedError, UNAVAILABLE};
use crate::cli::output::{format_error_chain, warn, with_warnings_printed};
use crate::cli::progress::ProgressMeter;
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, PostgresConfig, WitnessConfig};
use crate::dealer::{Dealer, Decks};
use crate::engine::Currency;
use crate::evidence::Signer;
use crate::fairness::{SealingKey, SealingKeys};
use crate::grpc::audit_findings;
use crate::record::Micros;
use crate::restore::hands::Plan;
use crate::restore::list::{Choices, Losses, SAME_DATABASE};
use crate::restore::resume::{ForkedLog, LogKeys, Restore};
use crate::restore::{Outcome, Output, hold, lines, stop};
use crate::store::Store;
use crate::store::loss::RecordReader;
use crate::store::restore_lock::RestoreLock;
use crate::text::escape_for_terminal;
use crate::tlog::hold::{Guard, Witness};
use crate::world::World;
use crate::{audit, os};

/// All options of `recover`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
To restore a backup, stop the dealers, and keep the old database, with the -wal file of SQLite. Load the backup, and on
Postgres run `razz-dealer migrate --finish`. Then run this command three times: with --hold, with --old to list what was
lost, and with --resume to repeat the reviewed list. Play stays stopped until `razz-dealer resume-play`. Each run is
safe to interrupt and to repeat. See docs/operate/restore.md.

Without these options or --moved, it lists each open hand with its ID and what it is waiting for, and then settles the
hands that are due. A hand is due once play has ended and its table's `settle_after` time has passed. A running service
settles due hands automatically, and no hand is ever settled twice. A table with damaged records is reported, and hands
at the other tables are still handled.

Exit codes: 0 success, 1 the list is incomplete, one of its lines was rejected, the log has forked, or a hand cannot be
read, voided or settled, 2 wrong usage or input, or the database is not set up for this command, 3 the database is
unavailable, or another --resume is running.")]
#[command(group = ArgGroup::new("step").args(["hold", "old", "resume", "moved"])
    .conflicts_with_all(["dry_run", "void_dealt_before", "stop_play", "reason", "request_id"]))]
pub(in crate::cli) struct RecoverArgs {
    /// Hold the room, so that no dealer serves this database until --resume. Running dealers stop. This cannot be
    /// undone: --resume voids the open hands and starts a new log, even if nothing was lost.
    #[arg(long, conflicts_with = "departure_choice")]
    hold: bool,
    #[command(flatten)]
    list: ListArgs,
    /// Repeat the requests in this file, or with `-` those on standard input, and end the hold. First stops play and
    /// voids the unfinished hands. If every request succeeds, it starts a new signed log. Needs the deck keys and the
    /// log key. A list that is cut, or was written for another room or restore, is refused.
    #[arg(long, value_name = "FILE", conflicts_with = "departure_choice")]
    resume: Option<PathBuf>,
    /// End the hold after a planned move of the database. Use this only if the move has lost nothing, because all
    /// dealers were stopped before the copy was made.
    #[arg(long, conflicts_with = "departure_choice")]
    moved: bool,
    /// The database, in the same format as for `serve`.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: String,
    /// The Postgres connection options.
    #[command(flatten)]
    postgres: PostgresConfig,
    /// The deck keys, which are needed only to void a hand, and for tables with `open_decks`.
    #[command(flatten)]
    keys: KeysConfig,
    /// List the open hands without changing any.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    log_keys: LogKeysConfig,
    #[command(flatten)]
    witness: WitnessConfig,
    /// Void the unfinished hands that were dealt before this time, such as `now` or 2027-01-31T18:00:00Z. This needs
    /// the deck keys. A time without an offset is in this machine's time zone.
    #[arg(long, value_name = "TIME")]
    void_dealt_before: Option<Time>,
    #[command(flatten)]
    stop: StopArgs,
}

#[derive(Clone, Debug, Default, clap::Args)]
struct StopArgs {
    /// First stop play at all tables, until staff run `razz-dealer resume-play`.
    #[arg(long)]
    stop_play: bool,
    /// The reason for --stop-play, up to 200 characters. The default says that the database was restored.
    #[arg(long, value_name = "TEXT", requires = "stop_play")]
    reason: Option<String>,
    /// The idempotency key for --stop-play. A later run with the same key does not stop play again.
    #[arg(long, value_name = "ID", requires = "stop_play")]
    request_id: Option<String>,
}

impl RecoverArgs {
    const fn witness_options<'a>(&'a self, url: &'a DatabaseUrl) -> WitnessOptions<'a> {
        WitnessOptions { url, keys: &self.keys, log_keys: &self.log_keys, witness: &self.witness }
    }
}

/// Prints results on standard output, and warnings on standard error.
struct Terminal;

impl Output for Terminal {
    fn say(&self, line: &str) {
        say!("{line}");
    }

    fn warn(&self, line: &str) {
        warn(line);
    }
}

/// Runs a step of a restore, or else lists the open hands and settles those that are due.
pub(in crate::cli) async fn run(args: &RecoverArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let postgres = &args.postgres;
    let witness = args.witness_options(&url);

    let outcome = if args.hold {
        Box::pin(with_store(&url, postgres, Mode::Write, |store| async move {
            hold::hold_room(&*store, &Terminal).await?;
            Ok(Outcome::Done)
        }))
        .await
    } else if args.list.old.is_some() {
        Box::pin(list_losses(&args.list, &url, postgres, witness.load().as_ref())).await
    } else if args.moved {
        Box::pin(with_store(&url, postgres, Mode::Write, |store| async move {
            // An unreadable witness is only logged, and the operator must learn that the move was checked without it.
            let guard = with_warnings_printed(async { witness.build_guard(&store) }).await;
            hold::accept_move(&*store, &guard, &Terminal).await?;
            Ok(Outcome::Done)
        }))
        .await
    } else if let Some(file) = &args.resume {
        Box::pin(resume(args, &url, file)).await
    } else {
        Box::pin(run_on_hands(args, &url)).await
    };

    Ok(match outcome? {
        Outcome::Done => CLEAN,
        Outcome::Unfinished => FINDING,
        Outcome::Busy => UNAVAILABLE,
    })
}

/// Opens the database for `work`, and closes it whatever the result.
async fn with_store<F: Future<Output = anyhow::Result<Outcome>>>(
    url: &DatabaseUrl,
    postgres: &PostgresConfig,
    mode: Mode,
    work: impl FnOnce(Arc<dyn Store>) -> F,
) -> anyhow::Result<Outcome> {
    let store = database::open(url, postgres, mode).await?;
    let outcome = work(Arc::clone(&store)).await;
    store.close().await;
    outcome.with_context(|| format!("database {url}"))
}

async fn resume(args: &RecoverArgs, url: &DatabaseUrl, file: &Path) -> anyhow::Result<Outcome> {
    let list = lines::read_list(file)?;
    let deck_keys = load_deck_keys(url, &args.keys)?;
    let log_keys = LogKeyFiles::load(url, &args.log_keys)?;
    let restore = Restore { list, deck_keys, log_keys: &log_keys, witness: args.witness_options(url).load() };

    let outcome = with_store(url, &args.postgres, Mode::Write, |store| async move {
        let mut lock = match url {
            DatabaseUrl::Postgres(url) => {
                RestoreLock::acquire(&database::postgres_settings(url, &args.postgres)).await?
            }
            DatabaseUrl::Sqlite(_) => RestoreLock::default(),
        };
        Box::pin(restore.run(store, &mut lock, &Terminal)).await
    });
    outcome.await.map_err(|error| {
        if error.is::<ForkedLog>() {
            RewordedError { message: format_error_chain(&error), code: FINDING }.into()
        } else {
            error
        }
    })
}

fn load_deck_keys(url: &DatabaseUrl, config: &KeysConfig) -> anyhow::Result<SealingKeys> {
    Ok(match deck_keys::available_keys(url, config)? {
        Some(keys) => keys,
        // Use a throwaway key: this command encrypts nothing, and most hands can be settled without their deck's key.
        None => SealingKey::new(World::system().random()?).into(),
    })
}

async fn run_on_hands(args: &RecoverArgs, url: &DatabaseUrl) -> anyhow::Result<Outcome> {
    let StopArgs { stop_play, reason, request_id } = &args.stop;
    let stop = stop_play.then(|| stop::build_request(reason.as_deref(), request_id.as_deref())).transpose()?;
    let keys = load_deck_keys(url, &args.keys)?;

    let mode = if args.dry_run { Mode::Read } else { Mode::Write };
    with_store(url, &args.postgres, mode, |store| async move {
        let dealer = Dealer::new(store, World::system(), keys, Decks::OsEntropy);
        // `now` is read from the dealer's clock, which stamped the deals. This machine's clock may differ.
        let void_before = args.void_dealt_before.map(|time| resolve_time(time, dealer.time())).transpose();
        let void_before = void_before.context("--void-dealt-before")?;

        match &stop {
            Some(_) if args.dry_run => say!("no stop of play was recorded (dry run)"),
            Some(request) => stop::stop_play(&dealer, request, &Terminal).await?,
            None => {}
        }

        let plan = Plan::list(&dealer, void_before, &Terminal).await?;
        Ok(if args.dry_run { plan.finish_dry_run(&Terminal) } else { plan.carry_out(&dealer, &Terminal).await? })
    })
    .await
}

fn resolve_time(time: Time, now: Micros) -> anyhow::Result<Micros> {
    let now = Timestamp::from_microsecond(now.0)?.to_zoned_datetime(times::system_zone());
    Ok(Micros(time.resolve(&now)?.as_microsecond()))
}

/// The keys in the log's key files, and where their verifier keys are published.
struct LogKeyFiles {
    roots: Vec<Signer>,
    /// The roots that no rotation has replaced. A replaced key may have been stolen, so it only verifies the backup.
    current: Vec<Signer>,
    configured: Vec<PathBuf>,
    default: Option<DefaultKeyFiles>,
}

impl LogKeyFiles {
    pub fn load(url: &DatabaseUrl, config: &LogKeysConfig) -> anyhow::Result<LogKeyFiles> {
        let roots = log_keys::load_keys(url, config)?;
        let configured: Vec<PathBuf> = config.files().map(Path::to_owned).collect();
        let default = DefaultKeyFiles::for_database(url);

        let current = log_keys::select_signing_keys(&roots, &log_keys::list_key_files(Some(url), config))?;
        Ok(LogKeyFiles { roots, current, configured, default })
    }
}

impl LogKeys for LogKeyFiles {
    fn roots(&self) -> &[Signer] {
        &self.roots
    }

    fn current(&self) -> &[Signer] {
        &self.current
    }

    fn publish(&self, keys: &[Signer]) -> anyhow::Result<()> {
        // The roots' own verifier keys may be missing from the file, and older evidence needs them.
        let verifiers: Vec<_> = self.current.iter().chain(keys).map(|key| key.verifier().clone()).collect();
        let append = |file: &PathBuf| log_keys::append_verifier_keys(file, &verifiers).map(drop);
        let mut results: Vec<_> = self.configured.iter().map(append).collect();
        if let Some(default) = &self.default {
            // A permit that was left behind would let `serve` start the old log again.
            default.mark_log_started()?;
            results.push(default.publish_verifier_keys(keys));
        }

        // The folder of a key may be read-only, and the caller also prints the keys.
        for error in results.into_iter().filter_map(Result::err) {
            warn(&format!("warning: the new verifier key is only printed, not saved: {}", format_error_chain(&error)));
        }
        Ok(())
    }
}

const MAX_PRINTED_FINDINGS: usize = 5;

#[derive(Clone, Debug, Default, clap::Args)]
struct ListArgs {
    /// Print a JSON request for each payment, staff record, void, card key and removal of a guest that this database
    /// has, but the restored one lacks. Then audit the restored one. Neither is changed. The format and the password's
    /// sources are those of --database.
    #[arg(long, value_name = "URL", requires = "departure_choice")]
    pub old: Option<String>,
    /// With --old, also list the departures from cash tables in these currencies, and their closes. '' is the default
    /// currency. Never name the currency of a seamless wallet, which would pay the stacks twice.
    #[arg(long, value_name = "CURRENCY", num_args = 1.., group = "departure_choice", requires = "old")]
    departures: Vec<String>,
    /// With --old, list no departures, so that every player keeps the seat of the backup.
    #[arg(long, group = "departure_choice", requires = "old")]
    no_departures: bool,
    /// With --old, leave out the payments and seizures in these currencies, such as that of a seamless wallet or a
    /// mixed game.
    #[arg(long, value_name = "CURRENCY", num_args = 1.., requires = "old")]
    omit_payments: Vec<String>,
}

/// Prints the list on standard output, and what its reviewer must know on standard error. No line is printed until both
/// databases have been read.
async fn list_losses(
    args: &ListArgs,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
    witness: Option<&Witness>,
) -> anyhow::Result<Outcome> {
    let old = DatabaseUrl::parse(args.old.as_deref().unwrap_or_default()).context("--old")?;
    let departures = parse_currencies("--departures", &args.departures)?;
    let choices = Choices::new(departures, parse_currencies("--omit-payments", &args.omit_payments)?)?;

    let read = async {
        let readers = open_both(&old, restored, postgres).await?;
        Losses::read(readers.0, readers.1, &choices, witness, Box::pin(is_held(restored, postgres, witness))).await
    };
    let losses = Box::pin(read).await.context("nothing was listed")?;

    losses.print(&Terminal)?;
    audit_and_summarise(restored, postgres).await;
    Ok(losses.report_gaps(&Terminal))
}

/// The error does not quote the value, which may be a misplaced URL with a password.
fn parse_currencies<'a>(option: &str, names: &'a [String]) -> anyhow::Result<BTreeSet<&'a str>> {
    let are_valid = names.iter().all(|name| Currency::new(name).is_some());
    ensure!(are_valid, "{option}: expected currencies separated by spaces, each of {}", Currency::EXPECTED);
    Ok(names.iter().map(String::as_str).collect())
}

/// Opens the old and the restored database, and fails if they are one file under any two names.
async fn open_both(
    old: &DatabaseUrl,
    restored: &DatabaseUrl,
    postgres: &PostgresConfig,
) -> anyhow::Result<(RecordReader, RecordReader)> {
    if let (DatabaseUrl::Sqlite(old), DatabaseUrl::Sqlite(restored)) = (old, restored) {
        ensure!(os::path_id(old).is_none_or(|id| Some(id) != os::path_id(restored)), SAME_DATABASE);
    }

    warn_about_url(old);
    Ok((open("old", old, postgres).await?, open("restored", restored, postgres).await?))
}

async fn open(role: &str, url: &DatabaseUrl, postgres: &PostgresConfig) -> anyhow::Result<RecordReader> {
    let name = format!("the {role} database {url}");
    Ok(match url {
        DatabaseUrl::Postgres(url) => RecordReader::open_postgres(name, &postgres_settings(url, postgres)).await?,
        DatabaseUrl::Sqlite(path) => {
            check_readable(path).context(name.clone())?;
            RecordReader::open_sqlite(name, path).await?
        }
    })
}

/// Whether no dealer could serve the database now.
async fn is_held(url: &DatabaseUrl, postgres: &PostgresConfig, witness: Option<&Witness>) -> bool {
    let Ok(store) = database::open(url, postgres, Mode::Read).await else { return true };
    let hold = Guard::new(store.clone(), witness.cloned(), None).inspect().await;
    store.close().await;
    hold != Ok(None)
}

/// Neither a finding nor a failed audit is an error, because honest rooms have old findings, and the list is printed.
async fn audit_and_summarise(url: &DatabaseUrl, postgres: &PostgresConfig) {
    let mut report = Report::default();
    let result = Box::pin(run_audit(url, postgres, &mut report)).await;

    let findings = audit_findings(&report);
    for finding in findings.iter().take(MAX_PRINTED_FINDINGS) {
        warn(&format!("finding: {}", escape_for_terminal(&finding.text)));
    }
    if !findings.is_empty() {
        warn(&format!(
            "findings in the restored database: {}. `razz-dealer reconcile` lists all of them. If they are new, try an \
             older backup",
            findings.len()
        ));
    }

    match result {
        Ok(()) if findings.is_empty() => warn("the audit of the restored database has no findings. It opened no decks"),
        Ok(()) => {}
        Err(error) => warn(&format!(
            "the list is printed, but the audit of the restored database is not complete: {}. Run `razz-dealer \
             reconcile` before you continue",
            format_error_chain(&error)
        )),
    }
}

/// Stores the findings in `report`, even if the audit fails partway.
async fn run_audit(url: &DatabaseUrl, postgres: &PostgresConfig, report: &mut Report) -> anyhow::Result<()> {
    let scope = Scope { salt: World::system().random()?, ..Scope::default() };
    let store = database::open(url, postgres, Mode::Read).await?;

    let meter = ProgressMeter::new();
    let mut on_progress = |progress: Progress| meter.set_progress(progress.records, progress.records_total());
    let result;
    (*report, result) = meter.show_during(audit::check(&*store, &scope, &mut on_progress)).await;

    store.close().await;
    Ok(result.map(drop)?)
}
