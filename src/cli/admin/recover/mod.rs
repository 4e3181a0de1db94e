//! `razz-dealer recover`: takes the steps of a restore, or lists open hands and settles those that are due.

mod advice;
mod hands;
mod hold;
mod level;
mod lines;
mod list;
mod release;
mod repeat;
mod resume;
mod shared;
mod stop;

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context;
use clap::ArgGroup;
use jiff::Timestamp;
use stop::StopArgs;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::times::Time;
use crate::cli::args::witness::WitnessOptions;
use crate::cli::args::{deck_keys, zone};
use crate::cli::output::with_warnings_printed;
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, PostgresConfig, WitnessConfig};
use crate::dealer::{Dealer, Decks};
use crate::fairness::{SealingKey, SealingKeys};
use crate::record::Micros;
use crate::store::Store;
use crate::tlog::hold::Witness;
use crate::world::World;

/// The caller in the records that this command writes.
const CALLER: &str = crate::record::RECOVER;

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
unavailable.")]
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
    /// log key.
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

impl RecoverArgs {
    fn load_witness(&self, url: &DatabaseUrl) -> Option<Witness> {
        WitnessOptions { url, keys: &self.keys, log_keys: &self.log_keys, witness: &self.witness }.load()
    }
}

/// Runs a step of a restore, or else lists the open hands and settles those that are due.
pub(in crate::cli) async fn run(args: &RecoverArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let postgres = &args.postgres;

    if args.hold {
        Box::pin(with_store(&url, postgres, Mode::Write, hold::hold_room)).await
    } else if args.list.old.is_some() {
        list::run(&args.list, &url, postgres, args.load_witness(&url).as_ref()).await
    } else if args.moved {
        // An unreadable witness is only logged, and the operator must learn that the move was checked without it.
        let witness = with_warnings_printed(async { args.load_witness(&url) }).await;
        Box::pin(with_store(&url, postgres, Mode::Write, |store| hold::accept_move(store, witness))).await
    } else if let Some(file) = &args.resume {
        let restore = resume::Restore::read_inputs(args, &url, file)?;
        Box::pin(with_store(&url, postgres, Mode::Write, |store| restore.run(store))).await
    } else {
        Box::pin(run_on_hands(args)).await
    }
}

/// Opens the database for `work`, and closes it whatever the result.
async fn with_store<F: Future<Output = anyhow::Result<u8>>>(
    url: &DatabaseUrl,
    postgres: &PostgresConfig,
    mode: Mode,
    work: impl FnOnce(Arc<dyn Store>) -> F,
) -> anyhow::Result<u8> {
    let store = database::open(url, postgres, mode).await?;
    let outcome = work(Arc::clone(&store)).await;
    store.close().await;
    outcome.with_context(|| format!("database {url}"))
}

fn load_deck_keys(url: &DatabaseUrl, config: &KeysConfig) -> anyhow::Result<SealingKeys> {
    Ok(match deck_keys::available_keys(url, config)? {
        Some(keys) => keys,
        // Use a throwaway key: this command encrypts nothing, and most hands can be settled without their deck's key.
        None => SealingKey::new(World::system().random()?).into(),
    })
}

async fn run_on_hands(args: &RecoverArgs) -> anyhow::Result<u8> {
    let stop = args.stop.to_request()?;
    let url = DatabaseUrl::parse(&args.database)?;
    let keys = load_deck_keys(&url, &args.keys)?;

    let mode = if args.dry_run { Mode::Read } else { Mode::Write };
    with_store(&url, &args.postgres, mode, |store| async move {
        let dealer = Dealer::new(store, World::system(), keys, Decks::OsEntropy);
        // `now` is read from the dealer's clock, which stamped the deals. This machine's clock may differ.
        let void_before = args.void_dealt_before.map(|time| resolve_time(time, dealer.time())).transpose();
        let void_before = void_before.context("--void-dealt-before")?;

        match &stop {
            Some(_) if args.dry_run => say!("no stop of play was recorded (dry run)"),
            Some(request) => stop::stop_play(&dealer, request).await?,
            None => {}
        }
        Ok(hands::recover_hands(&dealer, args.dry_run, void_before).await?)
    })
    .await
}

fn resolve_time(time: Time, now: Micros) -> anyhow::Result<Micros> {
    let now = Timestamp::from_microsecond(now.0)?.to_zoned_datetime(zone::system_zone());
    Ok(Micros(time.resolve(&now)?.as_microsecond()))
}
