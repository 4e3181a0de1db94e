//! `razz-dealer load`: plays many tables at once through the real service, and measures it.

use std::io::{self, BufRead};
use std::mem;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use tokio::task::spawn_blocking;

use crate::cli::args::access::AccessArgs;
use crate::cli::args::live_room::{self, Purpose};
use crate::cli::args::{database, error_hints};
use crate::cli::exit::{CLEAN, FINDING, UNUSABLE, exit_code};
use crate::cli::output::{format_error_chain, warn};
use crate::client::Address;
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::lab::embedded::{Embedded, temporary_store};
use crate::lab::load::{Length, Plan, Players, ServiceThreads, WatchPlan, Watchers};
use crate::os;
use crate::pb::ErrorReason;
use crate::store::postgres::{PostgresSettings, PostgresStore};
use crate::store::{Store, StoreError};
use crate::tlog::hold::Guard;
use crate::world::World;

/// Options of `load`.
#[derive(Clone, Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("length").required(true)))]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of the command")]
pub struct LoadArgs {
    /// The services to call. Each call goes to a randomly chosen one. Without this option, a service is started in this
    /// process.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', conflicts_with = "database")]
    connect: Vec<Address>,

    /// TLS and authentication options for the service.
    #[command(flatten)]
    access: AccessArgs,

    /// The database of the in-process service: `sqlite:PATH` or `postgres://...`. Defaults to a temporary database.
    /// On Postgres, run `migrate` first, and use a role that is a member of `razz_cashier`.
    #[arg(long, value_name = "URL")]
    database: Option<String>,

    /// Postgres connection options.
    #[command(flatten)]
    postgres: PostgresConfig,

    /// Commit each command in a separate Postgres transaction, for comparison with the default batching.
    #[arg(long, requires = "database")]
    one_by_one: bool,

    /// The number of tables. Each table has six players, and one caller that acts for all of them.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    tables: u32,

    /// Give the players 30 seconds to act and a time bank, so that the service runs a clock for each table.
    #[arg(long)]
    timed: bool,

    /// The number of actions per second across all tables. By default, each caller acts as fast as it can.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: Option<u32>,

    /// Instead of playing, connect this many table watchers to the newest tables, and measure the latency of their
    /// updates. Run this while another `load` command is playing, ideally on another machine whose clock agrees with
    /// the database's. This mode uses --connect, --tables, --seconds, --warm-up and --repeat. If there are too few
    /// tables, it waits up to a minute for more.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    #[arg(requires = "connect", conflicts_with_all = ["database", "one_by_one", "hands", "timed", "rate"])]
    #[arg(conflicts_with_all = ["seed", "journal", "echo", "scratch"])]
    watchers: Option<u32>,

    /// Play for this many seconds. The last hands may stay unfinished.
    #[arg(long, value_name = "S", group = "length", value_parser = clap::value_parser!(u32).range(1..=86_400))]
    seconds: Option<u32>,

    /// Play this many complete hands at each table.
    #[arg(long, value_name = "H", group = "length", value_parser = clap::value_parser!(u64).range(1..))]
    hands: Option<u64>,

    /// The seed for the random choices: the players' actions, and the service for each call.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,

    /// Play for this many seconds before the measurement begins. The default is 1 with --seconds, and 0 with --hands.
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(0..=86_400))]
    warm_up: Option<u32>,

    /// Run one measurement for each line of standard input, always at the same tables. Each measurement has its own
    /// warm-up. Play pauses between measurements, but the clocks of --timed keep running. Error and retry counts are
    /// cumulative. With --json, each report also includes a latency histogram, except with --watchers.
    #[arg(long, conflicts_with_all = ["echo", "scratch"])]
    repeat: bool,

    /// Append a line `TABLE HAND PLAYER REQUEST_ID` to this file for each acknowledged command.
    #[arg(long, value_name = "FILE")]
    journal: Option<PathBuf>,

    /// Also measure a baseline service that does no work, with the same number of callers and the same response size.
    #[arg(long, conflicts_with = "hands")]
    echo: bool,

    /// Also measure a baseline service that only commits one record per call to this database. Use an empty database,
    /// because the records are not removed, and connect as the role that owns its schema.
    #[arg(long, value_name = "URL", conflicts_with = "hands")]
    scratch: Option<String>,

    /// Also run if the database, or a service with access control, has other wallets. The tables, players and chips
    /// stay there forever.
    #[arg(long)]
    allow_live_room: bool,

    /// Print the report as a JSON object.
    #[arg(long)]
    json: bool,
}

/// Runs the load test, prints the report, and returns the exit code.
///
/// # Errors
/// If the service cannot be started, or does not answer for a minute.
pub async fn run(args: LoadArgs) -> anyhow::Result<u8> {
    let clock = World::system();
    if let Some(watchers) = args.watchers {
        return run_watchers(&args, watchers, clock).await;
    }

    for (url, purpose) in [(&args.database, Purpose::Play), (&args.scratch, Purpose::Scratch)] {
        if let Some(url) = url
            && !args.allow_live_room
        {
            Box::pin(live_room::check_database(url, &args.postgres, purpose)).await?;
        }
    }

    let threads = ServiceThreads::start()?;
    let service = if args.connect.is_empty() {
        let args = args.clone();
        let clock = clock.clone();
        Some(threads.run(async move { start_embedded_service(&args, clock).await }).await?)
    } else {
        None
    };
    let scratch = match args.scratch.clone() {
        Some(url) => {
            let config = args.postgres.clone();
            Some(threads.run(async move { open_scratch_store(&url, &config).await }).await?)
        }
        None => None,
    };

    let addresses = match &service {
        Some(service) => vec![service.addr().into()],
        None => resolve_addresses(&args).await?,
    };
    if service.is_none() && !args.allow_live_room {
        Box::pin(live_room::check_services(&addresses)).await?;
    }

    let plan = build_plan(&args, addresses, scratch.clone());
    let code = run_players(&args, plan, clock).await;

    let stopped = match service {
        Some(service) => service.shut_down().await,
        None => Ok(()),
    };
    if let Some(scratch) = scratch {
        scratch.close().await;
    }
    // If both the run and the shutdown failed, return the run's error, which is the cause.
    code.and_then(|code| stopped.map(|()| code))
}

fn build_plan(args: &LoadArgs, addresses: Vec<Address>, scratch: Option<Arc<dyn Store>>) -> Plan {
    let length = match (args.seconds, args.hands) {
        (Some(seconds), _) => Length::Seconds(seconds),
        (None, hands) => Length::Hands(hands.unwrap_or_default()),
    };
    Plan {
        addresses,
        tables: args.tables,
        timed: args.timed,
        rate: args.rate,
        length,
        seed: args.seed,
        warm_up: args.warm_up,
        journal: args.journal.clone(),
        echo: args.echo,
        scratch,
    }
}

async fn run_players(args: &LoadArgs, plan: Plan, clock: World) -> anyhow::Result<u8> {
    let mut players = Players::seat(plan, clock).await?;
    let mut rounds = Rounds::new(args.repeat);
    let mut code = CLEAN;

    while rounds.wait_for_next_round().await? {
        let report = players.measure().await?;
        let mut json = report.json();
        if [ErrorReason::NotAuthenticated, ErrorReason::NotAllowed]
            .iter()
            .any(|reason| json["errors"].get(reason.name()).is_some())
        {
            warn("the service needs a valid token in --token-file, with the roles platform and cashier");
        }

        if args.repeat {
            json["latency_histogram_us"] = serde_json::json!(report.histogram());
        }
        say!("{}", if args.json { json.to_string() } else { report.text() });
        code = if report.has_errors() { FINDING } else { code };
    }
    Ok(code)
}

async fn run_watchers(args: &LoadArgs, watchers: u32, clock: World) -> anyhow::Result<u8> {
    let plan = WatchPlan {
        addresses: resolve_addresses(args).await?,
        tables: args.tables as usize,
        watchers: watchers as usize,
        warm_up: Duration::from_secs(args.warm_up.unwrap_or(1).into()),
        length: Duration::from_secs(args.seconds.unwrap_or_default().into()),
    };
    let watchers = Watchers::connect(plan, clock).await?;

    let mut rounds = Rounds::new(args.repeat);
    let mut code = CLEAN;
    while rounds.wait_for_next_round().await? {
        let report = watchers.measure().await?;
        say!("{}", if args.json { report.json().to_string() } else { report.text() });
        code = if report.has_errors() { FINDING } else { code };
    }
    Ok(code)
}

/// Whether to measure once, or once for each line of standard input.
enum Rounds {
    Once,
    Done,
    ForEachLine,
}

impl Rounds {
    fn new(repeat: bool) -> Rounds {
        if !repeat {
            return Rounds::Once;
        }
        eprintln!("Ready. Press Enter to measure, or {} to end.", os::END_OF_INPUT_KEYS);
        Rounds::ForEachLine
    }

    /// Waits until the next measurement should start. Returns false if there are no more.
    async fn wait_for_next_round(&mut self) -> anyhow::Result<bool> {
        if !matches!(self, Rounds::ForEachLine) {
            return Ok(matches!(mem::replace(self, Rounds::Done), Rounds::Once));
        }
        let line = spawn_blocking(|| io::stdin().lock().skip_until(b'\n'));
        Ok(line.await?.context("the standard input cannot be read")? > 0)
    }
}

async fn resolve_addresses(args: &LoadArgs) -> anyhow::Result<Vec<Address>> {
    let targets =
        args.connect.iter().map(|address| args.access.build_target(address)).collect::<Result<Vec<_>, _>>()?;
    match error_hints::check_target_connections(&targets).await {
        // Only warn here, because rejected calls are counted in the load report, and the report determines the exit
        // code.
        Err(error) if args.watchers.is_none() && exit_code(&error) == UNUSABLE => warn(&format_error_chain(&error)),
        checked => checked?,
    }
    Ok(targets.into_iter().map(|target| target.address).collect())
}

/// Starts the service in this process.
async fn start_embedded_service(args: &LoadArgs, clock: World) -> anyhow::Result<Embedded> {
    let store: Arc<dyn Store> = match &args.database {
        Some(url) => open_store(url, args).await?,
        None => Arc::new(temporary_store().await?),
    };
    // A held service closes its port, so the players would only report that nobody answers.
    if let Some(hold) = Guard::new(Arc::clone(&store), None, None).inspect().await? {
        return Err(StoreError::RoomHeld(hold.to_string()).into());
    }
    Embedded::start_with_reports(store, clock).await
}

async fn open_scratch_store(url: &str, config: &PostgresConfig) -> anyhow::Result<Arc<dyn Store>> {
    let url = DatabaseUrl::parse(url)?;
    if let DatabaseUrl::Postgres(_) = url {
        database::migrate_schema(&url).await?;
    }
    database::open(&url, config, database::Mode::Create).await
}

async fn open_store(url: &str, args: &LoadArgs) -> anyhow::Result<Arc<dyn Store>> {
    let url = DatabaseUrl::parse(url)?;
    match &url {
        DatabaseUrl::Postgres(server) if args.one_by_one => {
            let settings = PostgresSettings { batches: false, ..database::postgres_settings(server, &args.postgres) };
            Ok(Arc::new(PostgresStore::open(settings).await.with_context(|| format!("database {url}"))?))
        }
        _ => database::open(&url, &args.postgres, database::Mode::Create).await,
    }
}
