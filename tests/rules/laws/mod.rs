//! Checks the engine's invariants ("laws") over seeded random hands. `RAZZ_LAW_HANDS` sets the number of hands.
//!
//! Each hand is played at a table, alongside a second implementation of the rules ([`reference`]) that predicts
//! every event. Every hand must satisfy these invariants:
//! - No event creates or loses a chip.
//! - The legal actions are those that the reference offers, and only legal actions are accepted.
//! - The hand ends after a bounded number of decisions.
//! - Pots, rake, awards and winners match the reference.
//! - After every event, a replay of the log gives the same hand and the same decisions.
//! - Hidden cards affect nothing until they are revealed.
//! - Chips move only from and to wallets in the table's currency. A tournament table follows R42 to R45.
//! - A hand opens with its players' pledges, waits for their cuts, and is dealt in the resulting order (R46, R47).
//!
//! Every tenth game gets these additional checks:
//! - Every seat and action is tried at every decision, with several amounts.
//! - A table that adopts the whole hand in one step ends up equal to the table that played it.
//! - Forged events are rejected, as are hands that the table could not have opened.
//! - The hand's history reports the same chips and cards.
//! - The hand plays out the same way with all amounts scaled up to the maximum.
//! - Every view is searched for hidden cards.

mod betting;
mod cuts;
mod game;
mod history;
mod legality;
mod players;
mod reference;
mod replay;
mod scale;
mod showdown;
mod table_commands;
mod tally;
mod tournament;
mod views;

use std::sync::atomic::{AtomicU64, Ordering};

pub use game::{Game, chips_in_play};
use tally::Tally;

/// The number of hands in `tests/run`. With `--long`, it is 100,000.
const FULL_RUN_HANDS: u64 = 16_000;

/// One game in this many gets the thorough checks.
const THOROUGH_INTERVAL: u64 = 10;

const HANDS_PER_GAME: usize = 3;

/// In a full run, each situation must occur once for this many hands, or `ENOUGH_OCCURRENCES` times.
const HANDS_PER_OCCURRENCE: u64 = 400;
const ENOUGH_OCCURRENCES: u64 = 100;

#[test]
fn engine_invariants_hold_over_random_hands() {
    let wanted = support::sample::size("RAZZ_LAW_HANDS", 200, FULL_RUN_HANDS);
    let next_game = AtomicU64::new(0);
    let hands = AtomicU64::new(0);
    let play_games = || {
        let mut tally = Tally::default();
        while hands.load(Ordering::Relaxed) < wanted {
            let index = next_game.fetch_add(1, Ordering::Relaxed);
            let mut game = Game::new(index);
            for _ in 0..HANDS_PER_GAME {
                let Some(hand) = game.play_hand(index.is_multiple_of(THOROUGH_INTERVAL)) else { break };
                hands.fetch_add(1, Ordering::Relaxed);
                tally = tally.merge(hand);
            }
        }
        tally
    };

    let threads = std::thread::available_parallelism().map_or(2, usize::from);
    let tally = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(play_games)).collect();
        workers.into_iter().map(|worker| worker.join().expect("the laws hold")).fold(Tally::default(), Tally::merge)
    });

    println!("{tally:?}");
    assert!(tally.hands >= wanted);
    assert!(
        wanted < FULL_RUN_HANDS || tally.lowest_count() >= ENOUGH_OCCURRENCES.min(wanted / HANDS_PER_OCCURRENCE),
        "something occurred too rarely to prove anything: {tally:?}"
    );
}
