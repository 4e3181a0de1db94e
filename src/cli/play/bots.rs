//! `razz-dealer bots`: fills a table on a running service with simple bots.

use std::time::Duration;

use tokio::sync::oneshot;

use crate::cli::args::access::AccessArgs;
use crate::cli::args::{live_room, parse_chips};
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::cli::signals::stop_signal;
use crate::client::{Address, Client};
use crate::engine::Cut;
use crate::lab::bots::{Plan, TableBots, room_for};
use crate::pb;
use crate::world::World;

/// The conventional exit code after Ctrl-C.
const EXIT_INTERRUPTED: i32 = 130;

/// Options of `bots`.
#[derive(Clone, Debug, clap::Args)]
pub struct BotsArgs {
    /// The ID of the table to join. If omitted, a new table is created.
    #[arg(value_name = "TABLE")]
    table: Option<String>,
    /// The total number of bots, including any still seated from an earlier run. New bots take free seats.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..=8))]
    players: u8,
    /// The buy-in of each bot. If a bot's wallet has too few chips, it gets a deposit first. The default is 50 big
    /// bets.
    #[arg(long, value_name = "CHIPS", value_parser = parse_chips)]
    buy_in: Option<i64>,
    /// How long a bot thinks before acting, in seconds. Use 0 to play as fast as possible.
    #[arg(long, value_name = "SECONDS", default_value = "1.5", value_parser = parse_seconds)]
    pace: Duration,
    /// Let players cut the deck at the new table, and wait up to this long for their cuts (0.1 to 10 seconds). Such a
    /// table has seven seats. The bots cut at any table that allows it.
    #[arg(long, value_name = "SECONDS", value_parser = parse_cut_time, conflicts_with = "table")]
    cut_time: Option<prost_types::Duration>,
    /// Also play if the service has access control and other wallets. The bots and their chips stay there forever.
    #[arg(long)]
    allow_live_room: bool,
    /// The address of the service, such as `localhost:50051`.
    #[arg(long, env = "RAZZ_LISTEN", default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,
    /// The TLS and authentication options.
    #[command(flatten)]
    access: AccessArgs,
}

fn parse_seconds(text: &str) -> Result<Duration, String> {
    let pace = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    pace.filter(|pace| pace.as_secs() <= 3600).ok_or_else(|| "expected seconds, such as 0.5".to_owned())
}

fn parse_cut_time(text: &str) -> Result<prost_types::Duration, &'static str> {
    let millis = parse_seconds(text).ok().and_then(|time| u32::try_from(time.as_millis()).ok());
    let time = millis.filter(|millis| Cut::WAIT_MS.contains(millis)).map(|millis| Duration::from_millis(millis.into()));
    time.and_then(|time| time.try_into().ok()).ok_or("expected 0.1 to 10 seconds")
}

/// Runs the bots until a signal stops the command or the table is closed.
///
/// # Errors
/// If the service is unreachable at startup, or rejects a request.
pub(in crate::cli) async fn run(args: BotsArgs) -> anyhow::Result<u8> {
    let world = World::system();
    let mut client = args.access.connect(&args.connect).await?;
    if !args.allow_live_room {
        Box::pin(live_room::check_service(client.clone(), &args.connect)).await?;
    }

    let wanted = usize::from(args.players);
    let at_new_table = if args.cut_time.is_some() { wanted.min(Cut::MAX_SEATS.into()) } else { wanted };
    let (table_id, players) = match args.table {
        Some(table_id) => {
            let get = pb::GetTableRequest { table_id: table_id.clone(), as_player: String::new() };
            let table = client.tables.get_table(get).await?.into_inner().table.unwrap_or_default();
            (table_id, room_for(&table, wanted).map_err(anyhow::Error::msg)?)
        }
        None => (create_bot_table(&mut client, &world, args.cut_time).await?, at_new_table),
    };
    let is_stopped = client.server.get_server_info(pb::GetServerInfoRequest {}).await?.into_inner().play_stopped;

    if players < wanted {
        say!("There is no seat for more than {players} of the {wanted} bots.");
    }
    let bots = if players == 1 { "1 bot plays".to_owned() } else { format!("{players} bots play") };
    let options = args.access.format_connection_options(&args.connect);
    say!("{bots} at table {table_id}. To watch: razz-dealer watch {table_id} {options}");
    say!("Press Ctrl-C to make them leave with their chips.");
    if is_stopped {
        say!("Play is stopped, so they wait until it resumes.");
    }

    let plan = Plan { table_id, players, buy_in: args.buy_in, pace: args.pace };
    let bots = TableBots::new(client, plan, u64::from_be_bytes(world.random()?));

    let first = stop_signal()?;
    let stop = oneshot::channel();
    tokio::spawn(async move {
        first.await;
        say!("The bots are leaving. Those in a hand fold, and get their chips when it is over.");
        // Sending fails only if the bots have already stopped.
        let _ = stop.0.send(());
        // Exit immediately on a second signal, so that the user need not wait for an unresponsive service.
        if let Ok(second) = stop_signal() {
            second.await;
            std::process::exit(EXIT_INTERRUPTED);
        }
    });

    let stop = async { stop.1.await.unwrap_or_default() };
    bots.play(stop, |lost| warn(&format!("no connection, trying again: {}", lost.message))).await?;
    Ok(CLEAN)
}

async fn create_bot_table(
    client: &mut Client,
    world: &World,
    cut_time: Option<prost_types::Duration>,
) -> anyhow::Result<String> {
    let settings = pb::TableSettings {
        display_name: "Bots".to_owned(),
        time_to_act: Some(prost_types::Duration { seconds: 30, nanos: 0 }),
        stakes: Some(pb::Stakes { small_bet: 20, ..pb::Stakes::default() }),
        rules: Some(pb::HouseRules { preset: pb::RulesPreset::FullTilt.into(), ..pb::HouseRules::default() }),
        rake: Some(pb::Rake { none: true, ..pb::Rake::default() }),
        cut_time,
        ..pb::TableSettings::default()
    };

    let table_id = uuid::Uuid::from_bytes(world.uuid_v7(world.now())?).to_string();
    let create = pb::CreateTableRequest {
        table_id: table_id.clone(),
        settings: Some(settings),
        request_id: "create".to_owned(),
    };
    client.tables.create_table(create).await?;
    Ok(table_id)
}
