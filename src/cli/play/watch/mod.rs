//! `razz-dealer watch`: shows a live view of a table on a running service.

mod descriptions;
pub mod draw;
pub mod screen;

use std::io::{ErrorKind, Write};
use std::time::Duration;

use anyhow::Context;
use draw::{Scene, draw};
use screen::{Line, Screen, Style};
use tokio::sync::mpsc::Receiver;

use crate::cli::args::access::AccessArgs;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::client::{Address, Client, FailedCall, follow};
use crate::os::{Signal, SignalListener};
use crate::pb;
use crate::record::Micros;
use crate::text::escape_for_terminal;
use crate::world::{Stopwatch, World};

/// How often the screen is redrawn between updates, to keep the clock ticking.
const REDRAW_INTERVAL: Duration = Duration::from_millis(200);
/// The number of recent events to keep for display.
const MAX_EVENTS: usize = 200;

/// Options of `watch`.
#[derive(Clone, Debug, clap::Args)]
pub struct WatchArgs {
    /// The ID of the table to watch. The default is the newest open table, preferring those in the default currency.
    #[arg(value_name = "TABLE")]
    table: Option<String>,
    /// Also show the hole cards that this player may see.
    #[arg(long, value_name = "PLAYER", default_value = "", hide_default_value = true)]
    as_player: String,
    /// The address of the service, such as `localhost:50051`.
    #[arg(long, env = "RAZZ_LISTEN", default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,
    /// The TLS and authentication options.
    #[command(flatten)]
    access: AccessArgs,
}

type Updates = Receiver<Result<pb::WatchTableResponse, FailedCall>>;

/// Shows the table until a signal stops the command.
///
/// # Errors
/// If the service is unreachable at startup, or the table does not exist.
pub(in crate::cli) async fn run(args: WatchArgs) -> anyhow::Result<u8> {
    let mut client = args.access.connect_and_check_options(&args.connect).await?;
    let table = match args.table {
        Some(table) => table,
        None => find_newest_table(&mut client, &args.as_player).await?,
    };
    let updates = follow(&client, &table, &args.as_player);
    match Screen::open()? {
        Some(screen) => draw_updates(updates, screen).await,
        None => print_updates(updates).await,
    }
}

/// Returns the ID of the newest open table in the default currency, or in any currency if there is no such table.
async fn find_newest_table(client: &mut Client, as_player: &str) -> anyhow::Result<String> {
    for all_currencies in [false, true] {
        let as_player = as_player.to_owned();
        let newest =
            pb::ListTablesRequest { page_size: 1, all_currencies, as_player, ..pb::ListTablesRequest::default() };
        if let Some(table) = client.tables.list_tables(newest).await?.into_inner().tables.pop() {
            return Ok(table.table_id);
        }
    }
    anyhow::bail!("there is no open table: run `razz-dealer bots` to create one")
}

/// Draws the table on the screen, and redraws it after each change.
async fn draw_updates(mut updates: Updates, mut screen: Screen) -> anyhow::Result<u8> {
    let mut resized = SignalListener::new(Signal::Resize)?;
    let mut suspended = SignalListener::new(Signal::Suspend)?;
    let world = World::system();
    let mut frames = tokio::time::interval(REDRAW_INTERVAL);

    let mut latest = None;
    let mut events = Vec::new();
    let mut trouble = String::new();

    loop {
        tokio::select! {
            received_update = updates.recv() => match received_update {
                Some(Ok(update)) => {
                    trouble.clear();
                    events.extend(update.events.iter().map(descriptions::describe_event));
                    events.drain(..events.len().saturating_sub(MAX_EVENTS));
                    latest = update.table.map(|table| (table, Stopwatch::start()));
                }
                Some(Err(lost)) if lost.again => trouble = format!("No connection, trying again: {}", lost.message),
                Some(Err(refused)) => return Err(refused.into()),
                None => return Ok(CLEAN),
            },
            _ = frames.tick() => {}
            () = resized.receive() => {}
            () = suspended.receive() => screen.suspend()?,
        }

        let (width, height) = Screen::size();
        let lines = match &mut latest {
            Some((table, received)) => {
                descriptions::advance_level(table, Micros(world.now()));
                draw(&Scene { table, age: received.elapsed(), events: &events, trouble: &trouble }, width, height)
            }
            None if trouble.is_empty() => vec![Line::new(Style::Faint, "Waiting for the table.")],
            None => vec![Line::new(Style::Warning, &trouble)],
        };
        screen.show(&lines)?;
    }
}

/// Prints one line per event, and prints the currency, level and seats whenever they change. Returns when the reader
/// closes the pipe, as with `| head`.
async fn print_updates(mut updates: Updates) -> anyhow::Result<u8> {
    let mut printed = PrintedStatus::default();
    let mut output = std::io::stdout();

    while let Some(received) = updates.recv().await {
        match received {
            Ok(update) => {
                let text = describe_update(&update, &mut printed);
                match output.write_all(text.as_bytes()) {
                    Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(CLEAN),
                    written => written.context("the output cannot be written")?,
                }
            }
            Err(lost) if lost.again => warn(&format!("no connection, trying again: {}", lost.message)),
            Err(refused) => return Err(refused.into()),
        }
    }
    Ok(CLEAN)
}

/// The table's status as of the last printed update.
#[derive(Default)]
struct PrintedStatus {
    facts: Vec<String>,
    is_stopped: bool,
}

/// Returns a line for each change from `printed` and for each event, and brings `printed` up to date.
fn describe_update(update: &pb::WatchTableResponse, printed: &mut PrintedStatus) -> String {
    let facts = update.table.as_ref().map_or_default(descriptions::describe_table);
    let new_facts = facts.iter().filter(|fact| !printed.facts.contains(*fact));
    let mut status_lines: Vec<String> = new_facts.map(|fact| format!("{}\n", escape_for_terminal(fact))).collect();
    printed.facts = facts;

    let is_stopped = update.table.as_ref().is_some_and(|table| table.play_stopped);
    if is_stopped != printed.is_stopped {
        status_lines.push(format!("{}\n", descriptions::describe_play(is_stopped)));
    }
    printed.is_stopped = is_stopped;

    let event_lines = update.events.iter().map(|event| {
        let description = descriptions::describe_event(event);
        format!("{} {}\n", event.time.unwrap_or_default(), escape_for_terminal(&description))
    });
    status_lines.into_iter().chain(event_lines).collect()
}
