//! `razz-dealer recover`: lists open hands, and settles those that are due for settlement.

use anyhow::Context;
use uuid::Uuid;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::deck_keys;
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE};
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::{Dealer, Decks, Waits};
use crate::fairness::SealingKey;
use crate::record::Micros;
use crate::text::escape_for_terminal;
use crate::world::World;

/// Options of `recover`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Lists each open hand with its ID and what it is waiting for, and then settles the hands that are due. A hand is due once
play has ended and its table's `settle_after` time has passed. With --dry-run, nothing is settled. A running service
settles due hands automatically, and no hand is ever settled twice. A table with damaged records is reported, and hands
at the other tables are still settled.

Exit codes: 0 success, 1 a table cannot be read or settled, 2 wrong usage or the database is not set up for this
command, 3 the database is unavailable.")]
pub struct RecoverArgs {
    /// The database, in the same format as for `serve`.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    pub database: String,
    /// The Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The deck keys, which are needed only for tables with `open_decks`.
    #[command(flatten)]
    pub keys: KeysConfig,
    /// List the open hands without settling any.
    #[arg(long)]
    pub dry_run: bool,
}

/// Lists open hands, and settles those that are due.
///
/// # Errors
/// If the database cannot be opened, or fails.
pub async fn run(args: &RecoverArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let world = World::system();
    let keys = match deck_keys::available_keys(&url, &args.keys)? {
        Some(keys) => keys,
        // Use a throwaway key: this command encrypts nothing, and most hands can be settled without their deck's key.
        None => SealingKey::new(world.random()?).into(),
    };
    let store = database::open(&url, &args.postgres, if args.dry_run { Mode::Read } else { Mode::Write }).await?;
    let dealer = Dealer::new(std::sync::Arc::clone(&store), world.clone(), keys, Decks::OsEntropy);
    // Use the database's clock if it has one, as the dealer does. This machine's clock may differ.
    let clock = || store.now().unwrap_or_else(|| Micros(world.now()));
    let outcome = recover_hands(&dealer, args.dry_run, clock).await;
    store.close().await;
    outcome.with_context(|| format!("database {url}"))
}

async fn recover_hands(dealer: &Dealer, dry_run: bool, clock: impl Fn() -> Micros) -> anyhow::Result<u8> {
    let mut after = None;
    let mut due_hands = Vec::new();
    let mut counts = [0_u64; 3];
    let mut damaged = 0_u64;
    let mut locked = 0_u64;
    loop {
        let (open, next) = dealer.open_hands(after).await?;
        for hand in &open {
            let text = match &hand.waits {
                Ok(waits) => {
                    let (kind, text) = describe_wait(*waits, clock());
                    counts[kind] += 1;
                    match (kind, hand.needs_key) {
                        (DUE_INDEX, true) => {
                            locked += 1;
                            format!("{text}, but the key of its deck is missing")
                        }
                        (DUE_INDEX, false) => {
                            due_hands.push((hand.table, hand.hand));
                            text
                        }
                        _ => text,
                    }
                }
                Err(error) => {
                    damaged += 1;
                    format!("cannot be read: {error}")
                }
            };
            say!("{}  table {} hand {}: {}", hand.id, hand.table, hand.hand, escape_for_terminal(&text));
        }
        after = next;
        if after.is_none() {
            break;
        }
    }
    let [playing, played_out, due] = counts;
    say!("{playing} wait for a player, {played_out} are played out and wait for Settle, {due} are due");
    if damaged > 0 {
        say!("{damaged} cannot be read: run `razz-dealer reconcile` for details");
    }
    if locked > 0 {
        say!("{locked} must open their decks: name the key with --key-file. Without it, only `serve` settles them");
    }
    let is_clean = damaged == 0 && locked == 0;
    if dry_run {
        say!("0 settled (dry run)");
        return Ok(if is_clean { CLEAN } else { FINDING });
    }
    let round = dealer.settle_due(&due_hands).await?;
    for (table, hand, error) in &round.failed {
        say!(
            "table {} hand {hand}: cannot be settled: {}",
            Uuid::from_bytes(table.0),
            escape_for_terminal(&error.to_string())
        );
    }
    say!("{} settled", round.settled);
    if round.busy > 0 {
        say!("{} could not be settled, because their tables were busy: run this command again", round.busy);
        return Ok(UNAVAILABLE);
    }
    Ok(if is_clean && round.failed.is_empty() { CLEAN } else { FINDING })
}

/// The category of hands that are due for settlement, as an index into the `counts` array of `recover_hands`.
const DUE_INDEX: usize = 2;

/// Describes what a hand is waiting for. Also returns the hand's category: 0 if it waits for a player, 1 if it is not
/// due for settlement yet, or `DUE_INDEX`.
fn describe_wait(waits: Waits, now: Micros) -> (usize, String) {
    match waits {
        Waits::Player(seat) => (0, format!("waits for seat {seat}")),
        Waits::Cuts(seats) => (0, format!("waits for a cut from {}", seats.format_seat_list().unwrap_or_default())),
        Waits::Settle(due) if due > now => {
            let seconds = (due.0 - now.0) / 1_000_000;
            (1, format!("played out: due for settlement in {seconds} s"))
        }
        Waits::Settle(_) => (DUE_INDEX, "played out: due for settlement".to_owned()),
    }
}
