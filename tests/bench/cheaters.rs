//! How many simulated cheaters are found: the tables of `docs/audit/suspicious-pairs.md`.
//!
//! `cargo bench --bench cheaters`. Tune the detector only on seeds below 1,000, so that these stay a fair test.

#[path = "../rules/suspicion/rooms.rs"]
mod rooms;

use razz_dealer::lab::room::Plan;
use rooms::{CHEATERS, Score, room, score};

/// For each figure.
const PAIRS: usize = 30;

fn header(first: &str) {
    println!("| {first} | dumping by folding | dumping by calling | soft play | honest pairs flagged |");
    println!("| --- | --- | --- | --- | --- | --- |");
}

fn row(first: &str, score: &Score) {
    let found = score.found.map(|found| format!("{found} ({}%)", (100 * found + PAIRS / 2) / PAIRS));
    println!("| {first} | {} | {} |", found.join(" | "), score.honest);
}

fn main() {
    let mut seeds = 1000..;
    header("shared hands | chances taken");
    for shared in [1000, 300] {
        for cheating in [1.0, 0.3, 0.1] {
            let rooms = seeds.by_ref().take(PAIRS / 10).map(|seed| room(seed, shared, cheating));
            row(&format!("{shared} | {:.0}%", 100.0 * cheating), &score(rooms));
        }
    }
    for shared in [1000, 300] {
        let flags: Vec<_> = seeds.by_ref().take(5).map(|seed| score([room(seed, shared, 0.0)]).honest).collect();
        println!("\nFlags in honest rooms whose friends share {shared} hands: {flags:?}\n");
    }
    header("club | shared hands");
    for (players, hands, shared_hands) in [(6, 600, 200), (12, 600, 300), (8, 1000, 400), (12, 1500, 500)] {
        let club = |((bond, _), seed)| Plan { seed, players, hands, pairs: vec![bond], shared_hands, cheating: 1.0 };
        let clubs = CHEATERS.repeat(PAIRS).into_iter().zip(&mut seeds).map(club);
        row(&format!("{players} players, {hands} hands | {shared_hands}"), &score(clubs));
    }
}
