//! Checks that every PHH export can be replayed, regardless of its viewer.

use razz_dealer::internal::engine::{Preset, Viewer};
use razz_dealer::internal::history::{EndedHand, KnownCards, phh};
use support::engine_hands::{FinishedHand, SEED, export_sample_size, hand_with_departure, play_recorded, random_hands};
use support::phh::recorded_hand;

use super::run::{Cases, Files, replay};

fn export_phhs(played: &[FinishedHand], viewer: impl Fn(usize, &FinishedHand) -> Viewer) -> String {
    let table = |(index, played)| phh::write_table(&FinishedHand::seen_by(played, &viewer(index, played)), None);
    played.iter().enumerate().map(|hand| table(hand).expect("it was settled")).collect()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn public_and_player_exports_replay_successfully() {
    let count = export_sample_size(1_000);
    // The indexes of the hands with a departure are far above those of the others, so that no hand comes twice.
    let departures = (1_000_000..).filter_map(|index| hand_with_departure(SEED, index)).take(count / 10);
    let played: Vec<FinishedHand> = random_hands(SEED, false, count).chain(departures).collect();
    let public = export_phhs(&played, |_, _| Viewer::Public);
    let own = export_phhs(&played, |index, played| {
        let (_, id) = played.ended.players().cycle().nth(index % 8).expect("a player");
        Viewer::Player(id.clone())
    });

    // The sample must have a muck, a timeout, an absent player, a common card and a rake.
    for kind in [" sm',", " # time is up", " # away", "d db ", "_rake = 1"] {
        assert!(public.contains(kind), "no hand has {kind:?}");
    }

    let mut files = Files::new();
    files.add("public.phhs", &public);
    files.add("own.phhs", &own);
    let run = replay(&files, &[]);

    let failures_and_summary: Vec<&String> = run.lines.iter().filter(|line| !line.ends_with(": ok")).collect();
    assert_eq!(failures_and_summary, [&format!("{0} hands: {0} ok", 2 * played.len())]);

    // The service evaluates every player's cards, so it needs a deck in which the mucked hands lose.
    let mucks = public.split_inclusive("\n\n").filter(|hand| hand.contains(" sm',")).take(5);
    let mut files = Files::new();
    files.add("mucks.phhs", &mucks.collect::<String>());
    assert_eq!(replay(&files, &["--service"]).lines[5..], ["5 hands: 5 ok"]);
}

/// The first player is all-in and wins the main pot. The third folds, which leaves the side pot to the second.
const SIDE_POT: &str = "\
variant = 'FR'
antes = [1, 1, 1]
bring_in = 2
small_bet = 10
big_bet = 20
starting_stacks = [3, 100, 100]
actions = [
  'd dh p1 Ac2c3c', 'd dh p2 9h9sKd', 'd dh p3 6h7h8h', 'p2 cbr 10', 'p3 cc', 'p1 cc',
  'd dh p1 4c', 'd dh p2 Qd', 'd dh p3 Ks', 'p2 cbr 10', 'p3 f',
  'd dh p1 5d', 'd dh p2 Jd', 'd dh p1 Tc', 'd dh p2 Td', 'd dh p1 Js', 'd dh p2 8d', 'p1 sm -', 'p2 sm' ]
";

/// In PHH, `sm` without cards forfeits every pot, so it must not be written for a player who wins a side pot.
#[test]
fn export_never_says_that_a_side_pot_winner_mucked() {
    let played = play_recorded(&recorded_hand(SIDE_POT), Preset::Pokerstars);
    // The table opens its decks, so build the public view without the deck to keep the down cards hidden.
    let public = EndedHand { known: KnownCards::of(&played.ended.hand, &Viewer::Public, None), ..played.ended.clone() };

    let mut cases = Cases::default();
    for (ended, cards) in [(&played.ended, "9h9sKdQdJdTd8d"), (&public, "????KdQdJdTd??")] {
        let text = phh::write(ended, None).expect("it was settled");
        assert!(text.contains(&format!("'p2 sm {cards} # not shown'")), "{text}");
        // The main pot is 3 x 3. The others put in 11 each, which leaves 2 x 8 for the side pot.
        assert!(text.contains("[9, 105, 89]"), "{text}");
        cases.add(&text, "ok");
    }

    cases.check_engine_and_service();
}
