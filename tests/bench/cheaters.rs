//! Measures how many simulated cheaters the fraud reports detect, for the rates in `docs/audit/fraud.md`.
//!
//! `cargo bench -p razz-dealer-bench --bench cheaters` prints all tables. Add `-- quick-losses` for only the quick
//! losses. Tune the detectors only on seeds below 1,000, so that this benchmark stays a fair test.

#[path = "../rules/quick_losses/rooms.rs"]
mod newcomers;
#[path = "../rules/suspicion/rooms.rs"]
mod rooms;

use newcomers::{STAYS, count_flagged, examine, newcomer};
use rooms::{CHEATERS, Score, room, score};
use support::room::{Newcomer, NewcomerStrategy, Plan};

/// The number of cheating pairs that each detection rate is based on.
const PAIRS: usize = 30;

fn print_header(first: &str) {
    println!("| {first} | dumping by folding | dumping by calling | soft play | honest pairs flagged |");
    println!("| --- | --- | --- | --- | --- | --- |");
}

fn print_row(first: &str, score: &Score) {
    let found = score.found.map(|found| format!("{found} ({}%)", (100 * found + PAIRS / 2) / PAIRS));
    println!("| {first} | {} | {} |", found.join(" | "), score.honest);
}

fn main() {
    let filter = std::env::args().skip(1).find(|arg| !arg.starts_with('-')).unwrap_or_default();
    let parts: [(&str, fn()); _] = [
        ("pairs", print_pair_detection),
        ("quick-losses/dumps", print_dump_detection),
        ("quick-losses/honest", print_honest_losses),
    ];
    for (_, print) in parts.into_iter().filter(|part| part.0.contains(&filter)) {
        print();
    }
}

fn print_dump_detection() {
    let [two, six, eight] = [2, 6, 8].map(|seats| newcomer(NewcomerStrategy::DumpByFolding, seats));
    let cases = [
        ("heads-up", two),
        ("heads-up, 60 small bets", Newcomer { buy_in_bets: 60, ..two }),
        ("heads-up, 400 small bets", Newcomer { buy_in_bets: 400, ..two }),
        ("heads-up, five buy-ins of 30", Newcomer { buy_ins: 5, buy_in_bets: 30, ..two }),
        ("heads-up, 75 at each of two stakes", Newcomer { tables: &[20, 100], buy_in_bets: 75, ..two }),
        ("heads-up, 25% cover", Newcomer { cheating: 0.75, ..two }),
        ("heads-up, 50% cover", Newcomer { cheating: 0.5, ..two }),
        ("alone with two accomplices", Newcomer { seats: 3, accomplices: 2, ..two }),
        ("alone with three accomplices", Newcomer { seats: 4, accomplices: 3, ..two }),
        ("six seats", six),
        ("eight seats", eight),
        ("eight seats, three accomplices", Newcomer { accomplices: 3, ..eight }),
    ];
    println!("\n| dump | by folding | by calling | by raising |\n| --- | --- | --- | --- |");
    let staying = cases.map(|(name, case)| (name, case, STAYS));
    let moving =
        [("heads-up, a new seat every sixth hand", two, 6), ("six seats, a new seat every sixth hand", six, 6)];
    for ((name, case, hands_per_seat), seed) in staying.into_iter().chain(moving).zip((1000..).step_by(100)) {
        let manners =
            [NewcomerStrategy::DumpByFolding, NewcomerStrategy::DumpByCalling, NewcomerStrategy::DumpByRaising];
        let found = manners.map(|manner| {
            format!("{}%", count_flagged(&Newcomer { manner, ..case }, hands_per_seat, seed..seed + 100))
        });
        println!("| {name} | {} |", found.join(" | "));
    }
}

fn print_honest_losses() {
    for (who, hands_per_seat) in [("stay", STAYS), ("take a new seat every sixth hand", 6)] {
        println!("\nHonest players who {who}:");
        print_false_alarms(hands_per_seat);
    }
}

fn print_false_alarms(hands_per_seat: u64) {
    println!("\n| seats | novices | players who never fold | chasers who need a ten | chasers who need an eight |");
    println!("| --- | --- | --- | --- | --- |");
    for (seats, seed) in [2, 3, 6].into_iter().zip((10_000..).step_by(1000)) {
        let flagged = [
            NewcomerStrategy::Novice,
            NewcomerStrategy::NeverFolds,
            NewcomerStrategy::Chaser(10),
            NewcomerStrategy::Chaser(8),
        ]
        .map(|manner| {
            let player = Newcomer { buy_ins: 3, buy_in_bets: 50, ..newcomer(manner, seats) };
            format!("{} of 300", count_flagged(&player, hands_per_seat, seed..seed + 300))
        });
        println!("| {seats} | {} |", flagged.join(" | "));
    }
    let flags = examine(room(20_000, 300, 0.0).simulate_hands(), hands_per_seat).len();
    println!("\nFlags in an honest room of 200 regulars: {flags}");
}

fn print_pair_detection() {
    let mut seeds = 1000..;
    print_header("shared hands | chances taken");
    for shared in [1000, 300] {
        for cheating in [1.0, 0.3, 0.1] {
            let rooms = seeds.by_ref().take(PAIRS / 10).map(|seed| room(seed, shared, cheating));
            print_row(&format!("{shared} | {:.0}%", 100.0 * cheating), &score(rooms));
        }
    }
    for shared in [1000, 300] {
        let flags: Vec<_> = seeds.by_ref().take(5).map(|seed| score([room(seed, shared, 0.0)]).honest).collect();
        println!("\nFlags in honest rooms whose friends share {shared} hands: {flags:?}\n");
    }
    print_header("club | shared hands");
    for (players, hands, shared_hands) in [(6, 600, 200), (12, 600, 300), (8, 1000, 400), (12, 1500, 500)] {
        let club = |((bond, _), seed)| Plan { seed, players, hands, pairs: vec![bond], shared_hands, cheating: 1.0 };
        let clubs = CHEATERS.repeat(PAIRS).into_iter().zip(&mut seeds).map(club);
        print_row(&format!("{players} players, {hands} hands | {shared_hands}"), &score(clubs));
    }
}
