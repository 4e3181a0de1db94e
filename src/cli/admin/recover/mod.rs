//! `razz-dealer recover`: takes the steps of a restore, or lists open hands and settles those that are due.

mod key_files;
mod list;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use clap::ArgGroup;
use jiff::Timestamp;
use key_files::LogKeyFiles;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::times::Time;
use crate::cli::args::witness::WitnessOptions;
use crate::cli::args::{deck_keys, zone};
use crate::cli::exit::{CLEAN, FINDING, RewordedError, UNAVAILABLE};
use crate::cli::output::{format_error_chain, warn, with_warnings_printed};
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, PostgresConfig, WitnessConfig};
use crate::dealer::{Dealer, Decks};
use crate::fairness::{SealingKey, SealingKeys};
use crate::record::Micros;
use crate::restore::hands::Plan;
use crate::restore::resume::{ForkedLog, Restore};
use crate::restore::{Outcome, Output, hold, lines, stop};
use crate::store::Store;
use crate::store::restore_lock::RestoreLock;
use crate::world::World;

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
    list: list::ListArgs,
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
        Box::pin(list::run(&args.list, &url, postgres, witness.load().as_ref())).await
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
    let now = Timestamp::from_microsecond(now.0)?.to_zoned_datetime(zone::system_zone());
    Ok(Micros(time.resolve(&now)?.as_microsecond()))
}
