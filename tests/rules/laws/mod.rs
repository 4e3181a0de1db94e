//! The laws, over seeded random hands. `RAZZ_LAW_HANDS` sets how many.
//!
//! Each hand is played at a table, next to a second implementation of the rules ([`reference`]), which predicts
//! every event. The laws for every hand:
//! - No event makes or loses a chip.
//! - The legal actions are those that the reference offers, and only legal actions are accepted.
//! - The hand ends after a limited number of decisions.
//! - Pots, rake, awards and winners are those of the reference.
//! - After every event, a replay of the log gives the same hand, which decides the same.
//! - Hidden cards decide nothing.
//! - Chips come from a wallet in the table's currency, and go to one. A tournament table keeps R42 to R45.
//! - A hand opens with the pledges that hold, waits for their cuts, and is dealt in their order (R46, R47).
//!
//! More checks in every tenth world:
//! - Every seat and action is tried at every decision, with several amounts.
//! - A table that takes over the whole hand at once ends as the one that played it.
//! - Forged events are refused, and hands that the table could not have opened.
//! - The story of the hand has the same chips and cards.
//! - The same hand is played at the highest amounts.
//! - Every view is searched for hidden cards.

mod cuts;
mod grid;
mod noise;
mod players;
mod referee;
mod reference;
mod replay;
mod scale;
mod showdown;
mod story;
mod tally;
mod tournament;
mod views;
mod walk;

use std::sync::atomic::{AtomicU64, Ordering};

use tally::Tally;
pub use walk::{Game, chips_in_play};

/// So many hands are enough to meet each rare case a hundred times.
const HANDS: u64 = 40_000;

/// One in this many worlds gets the thorough checks.
const THOROUGH: u64 = 10;

#[test]
fn laws_hold_over_random_hands() {
    let wanted = support::sample::size("RAZZ_LAW_HANDS", 200, HANDS);
    let (world, hands) = (AtomicU64::new(0), AtomicU64::new(0));
    let work = || {
        let mut tally = Tally::default();
        while hands.load(Ordering::Relaxed) < wanted {
            let index = world.fetch_add(1, Ordering::Relaxed);
            let mut game = Game::new(index);
            for _ in 0..3 {
                let Some(hand) = game.hand(index.is_multiple_of(THOROUGH)) else { break };
                hands.fetch_add(1, Ordering::Relaxed);
                tally = tally.and(hand);
            }
        }
        tally
    };
    let threads = std::thread::available_parallelism().map_or(2, usize::from);
    let tally = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        workers.into_iter().map(|worker| worker.join().expect("the laws hold")).fold(Tally::default(), Tally::and)
    });
    println!("{tally:?}");
    assert!(tally.hands >= wanted);
    assert!(wanted < HANDS || tally.rarest() >= 100, "something occurred too rarely to prove anything: {tally:?}");
}
