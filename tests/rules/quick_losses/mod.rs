//! Tests the quick-loss rule at each of its thresholds, and with simulated players.

mod rooms;
mod tiny_stakes;

use Step::{Add, Leave, Lose, Sit, Stakes, Table};
use prost::{Message, encoding};
use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::quick_losses::{QuickLoss, QuickLossFinder};
use razz_dealer::internal::store::reports::SeatChange;
use rooms::{STAYS, count_flagged, newcomer};
use support::room::NewcomerStrategy;

/// One step in a scenario for the player Ann.
#[derive(Clone, Copy)]
enum Step {
    Sit(i64),
    Add(i64),
    /// Ann leaves with the given chips.
    Leave(i64),
    /// Selects the table for the following steps. The initial table is 0.
    Table(u8),
    /// Sets the small bet for the following steps. The initial small bet is 10.
    Stakes(i64),
    /// Ann plays the given number of hands, and in each loses the given chips to the named player.
    Lose(usize, i64, &'static str),
}

/// Builds the facts of a hand in which Ann loses `chips` to `other`. Most fields of `Facts` are private, so this
/// encodes them by number: the players, their rake, the flow of chips, the small bet and the gains.
fn heads_up_facts(small_bet: i64, chips: i64, other: &str) -> Facts {
    let mut bytes = Vec::new();
    encoding::string::encode(1, &format!("ann {other}"), &mut bytes);
    encoding::int64::encode_packed(2, &[0, 0], &mut bytes);
    encoding::uint64::encode_packed(3, &[(chips < 0).into(), (chips >= 0).into(), chips.unsigned_abs()], &mut bytes);
    encoding::int64::encode(4, &small_bet, &mut bytes);
    encoding::sint64::encode_packed(6, &[-chips, chips], &mut bytes);
    Facts::decode(&bytes[..]).expect("facts")
}

fn find_losses(steps: &[Step]) -> Vec<QuickLoss> {
    find_losses_numbered((0..).zip(steps.iter().copied()))
}

/// Finds the quick losses in numbered steps. A step's number is used as its timestamp and as every byte of its hand
/// IDs.
fn find_losses_numbered(steps: impl IntoIterator<Item = (u8, Step)>) -> Vec<QuickLoss> {
    let mut finder = QuickLossFinder::default();
    let mut table = TableId([0; 16]);
    let mut small_bet = 10;

    for (index, step) in steps {
        let at = Micros(index.into());
        match step {
            Sit(chips) => finder.add_seat_change(at, table, "ann", SeatChange::Taken, chips),
            Add(chips) => finder.add_seat_change(at, table, "ann", SeatChange::ChipsAdded, chips),
            Leave(chips) => finder.add_seat_change(at, table, "ann", SeatChange::Left, chips),
            Table(number) => table = TableId([number; 16]),
            Stakes(chips) => small_bet = chips,
            Lose(hands, chips, to) => {
                (0..hands).for_each(|_| {
                    finder.add_hand(at, table, HandId([index; 16]), &heads_up_facts(small_bet, chips, to));
                });
            }
        }
    }

    finder.finish().losses
}

/// A loss is flagged if, within 100 hands of sitting down, it reaches 50 small bets and half of the buy-ins, has a
/// steadiness of 3.5, and goes to at most three players by 80% or more. The steadiness of n equal losses is the square
/// root of n. Stakes count together if they differ by a factor of at most 10.
#[test]
fn quick_loss_is_flagged_exactly_at_each_threshold() {
    const DUMP: Step = Lose(20, 25, "b");
    let (b, c, d) = (Lose(7, 50, "b"), Lose(5, 50, "c"), Lose(4, 50, "d"));
    // Each case has a name, Ann's steps, and the finding, if any, as "CHIPS of BUY-INS in HANDS to RECEIVERS".
    let cases: &[(&str, &[Step], &str)] = &[
        ("50 bets, and half", &[Sit(1000), DUMP], "500 of 1000 in 20 to b"),
        ("50 bets in thirds", &[Sit(1), Stakes(3), Lose(75, 2, "b")], "150 of 1 in 75 to b"),
        ("below 50 bets", &[Sit(500), Lose(1, -1, "b"), DUMP], ""),
        ("below half", &[Sit(1001), DUMP], ""),
        ("added chips count", &[Sit(1000), Add(1), DUMP], ""),
        ("later chips and wins do not", &[Sit(500), DUMP, Add(9000), Lose(9, -99, "b")], "500 of 500 in 20 to b"),
        ("no seating", &[Add(500), DUMP], ""),
        ("13 equal hands", &[Sit(900), Lose(13, 50, "b")], "650 of 900 in 13 to b"),
        ("12 equal hands", &[Sit(900), Lose(12, 50, "b")], ""),
        ("steadiness 3.5", &[Sit(900), Lose(1, 100, "b"), Lose(12, 50, "b")], "700 of 900 in 13 to b"),
        ("steadiness below 3.5", &[Sit(900), Lose(1, 101, "b"), Lose(12, 50, "b")], ""),
        ("hand 100", &[Sit(500), Lose(80, 0, "c"), DUMP, DUMP], "500 of 500 in 100 to b"),
        ("hand 101", &[Sit(500), Lose(81, 0, "c"), DUMP], ""),
        ("each seating begins anew", &[Sit(9), Lose(9, -99, "c"), Sit(600), DUMP], "500 of 600 in 20 to b"),
        ("across tables", &[Sit(400), b, Sit(400), c, Sit(400), d], "800 of 1200 in 16 to b c d"),
        ("tables at once", &[Sit(400), Table(1), Sit(400), b, Table(0), b], "700 of 800 in 14 to b"),
        ("seats without play", &[Sit(900), Sit(900), Sit(800), DUMP], "500 of 800 in 20 to b"),
        ("a hand after leaving", &[Sit(400), b, Sit(400), Leave(50), b], "700 of 800 in 14 to b"),
        ("80% to three", &[Sit(1990), Lose(5, 40, "e"), b, c, d], "1000 of 1990 in 21 to b c e"),
        ("below 80%", &[Sit(1990), Lose(5, 40, "e"), Lose(1, 1, "f"), b, c, d], ""),
        ("net", &[Sit(900), Lose(10, 20, "c"), Lose(10, -20, "c"), DUMP, DUMP], "1000 of 900 in 60 to b"),
        ("mixed stakes", &[Sit(400), b, Stakes(100), Sit(4000), Lose(6, 500, "c")], "3350 of 4400 in 13 to c"),
        ("falling stakes", &[Sit(4000), Stakes(100), Lose(6, 500, "c"), Stakes(10), b], "3350 of 4000 in 13 to c"),
        ("rising too far", &[Sit(4000), b, Stakes(101), Lose(6, 505, "c")], ""),
        ("falling too far", &[Sit(4000), Stakes(101), Lose(6, 505, "c"), Stakes(10), b], ""),
        ("lower stakes", &[Sit(500), Stakes(9), Lose(99, -9, "b"), Stakes(10), DUMP], "500 of 500 in 20 to b"),
        ("far higher stakes", &[Sit(900), b, Stakes(999), Lose(1, 200, "c"), Stakes(10), b], "700 of 900 in 14 to b"),
        ("a gain in chips", &[Sit(400), Stakes(100), Lose(1, -1000, "c"), Stakes(10), DUMP, DUMP], ""),
        ("once", &[Sit(500), DUMP, Lose(80, 0, "b"), Sit(700), Lose(20, 30, "c")], "600 of 700 in 20 to c"),
    ];

    assert_losses(cases);
}

#[test]
fn chips_that_come_back_are_no_new_money() {
    // Ann loses 350 of her 1,000 chips, and then 350 more.
    let b = Lose(7, 50, "b");
    let tiny = [Table(1), Sit(650), Stakes(1), Lose(1, 0, "c"), Leave(650), Stakes(10)];
    let cases: &[(&str, &[Step], i64)] = &[
        ("the same table", &[Leave(650), Sit(650)], 1000),
        ("another table", &[Leave(650), Table(1), Sit(650)], 1000),
        ("more than she took", &[Leave(650), Sit(700)], 1050),
        ("less than she took", &[Leave(650), Sit(400)], 1000),
        ("in parts", &[Leave(650), Sit(400), Add(251)], 1001),
        ("only once", &[Leave(650), Table(1), Sit(650), Lose(1, 0, "b"), Table(2), Sit(100)], 1100),
        ("through a seat without play", &[Leave(650), Sit(650), Leave(650), Sit(650)], 1000),
        ("through lower stakes", &[&[Leave(650)][..], &tiny, &[Table(0), Sit(650)]].concat(), 1000),
        ("new chips through a seat without play", &[Leave(650), Sit(9000), Leave(9000), Sit(700)], 1050),
        ("new chips that were never played", &[Add(9000), Leave(9650), Sit(700)], 1050),
        ("a buy-in before the cash-out", &[Table(1), Sit(300), Table(0), Leave(650), Table(1)], 1300),
        ("and a top-up after it", &[Table(1), Sit(300), Table(0), Leave(650), Table(1), Add(650)], 1300),
        ("a last hand sorted after leaving", &[Add(50), Leave(700), Lose(1, 0, "b"), Sit(700)], 1050),
        ("an only hand sorted after leaving", &[Leave(650), Sit(650), Leave(650), Lose(1, 0, "b"), Sit(650)], 1000),
    ];

    for (name, moves, bought_in) in cases {
        let found = find_losses(&[&[Sit(1000), b][..], moves, &[b]].concat());

        let figures: Vec<_> = found.iter().map(|found| (found.loss.chips, found.loss.bought_in)).collect();
        assert_eq!(figures, [(700, i128::from(*bought_in))], "{name}");
    }
}

#[test]
fn new_seats_do_not_change_a_loss() {
    const STACK: i64 = 2000;
    const LOSS_PER_HAND: i64 = 40;

    for hands_per_seat in [1, 2, 3, 6, 12, 48] {
        let mut steps = Vec::new();
        for played in (0..48).step_by(hands_per_seat) {
            let stack = |hands: usize| STACK - LOSS_PER_HAND * i64::try_from(hands).expect("few hands");
            let table = Table(u8::from(played % 4 == 0));
            let lose = Lose(hands_per_seat, LOSS_PER_HAND, "b");
            steps.extend([table, Sit(stack(played)), lose, Leave(stack(played + hands_per_seat))]);
        }

        assert_losses(&[(&format!("{hands_per_seat} hands for each seat"), &steps, "1920 of 2000 in 48 to b")]);
    }
}

fn assert_losses(cases: &[(&str, &[Step], &str)]) {
    for (name, steps, expected) in cases {
        let describe = |QuickLoss { loss, receivers, .. }: &QuickLoss| {
            format!("{} of {} in {} to {}", loss.chips, loss.bought_in, loss.hands, receivers.join(" "))
        };
        assert_eq!(find_losses(steps).iter().map(describe).collect::<Vec<_>>().join(", "), *expected, "{name}");
    }
}

#[test]
fn quick_loss_examples_are_the_costliest_hands() {
    let steps = [Sit(9), Lose(40, 25, "b"), Lose(2, 40, "b"), Sit(9), Stakes(1), Lose(1, 5, "b"), Lose(1, 26, "b")];

    let losses = find_losses(&steps);

    // A hand's ID is the index of its step. The five costliest hands lost 40, 40, 26, 25 and 25 chips.
    assert_eq!(losses[0].loss.examples, [2, 2, 6, 1, 1].map(|step| HandId([step; 16])));
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn most_simulated_chip_dumpers_are_flagged() {
    const SEATS: usize = 2;

    // Each case has a strategy, and how many of 20 such players may be flagged. The last two strategies are honest.
    for (manner, expected) in [
        (NewcomerStrategy::DumpByFolding, 16..=20),
        (NewcomerStrategy::DumpByCalling, 16..=20),
        (NewcomerStrategy::Novice, 0..=1),
        (NewcomerStrategy::Chaser(8), 2..=14),
    ] {
        let count = count_flagged(&newcomer(manner, SEATS), STAYS, 0..20);
        assert!(expected.contains(&count), "{manner:?}: {count}");
    }
}
