//! Compares revision 2 of the rules with revision 1. Old hands must replay under the revision they were played with.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Action, Chips, Clock, Command, DealtIn, Deck, DeckOrigin, Due, Event, Hand, HouseRules, LosingHands, Opening,
    Preset, Rake, RecordedDeck, Seat, Settings, Stakes, decide,
};
use razz_dealer::internal::lab::players::deck;
use razz_dealer::internal::record::HandRecord;
use razz_dealer::pb::record as pb;
use support::random_tables::{chips, player};

/// Returns settings with a rake of one chip for each full 20.
fn raked_settings() -> Settings {
    let rake = Some(Rake::new(chips(1), chips(20), [None; 7], false).expect("a rake"));
    let rules = HouseRules { rake, losing_hands: LosingHands::MayMuck, ..Preset::Pokerstars.rules() };
    let clock = Clock { time_to_act_ms: 1000, ..Clock::default() };
    Settings { clock, ..Settings::new(Stakes::new(chips(4), chips(5), chips(10)).expect("stakes"), rules) }
}

fn opening(rules_revision: u32, number: u64, stacks: &[(u8, u64)]) -> Arc<Opening> {
    let dealt_in = |&(seat, stack): &(u8, u64)| {
        let seat = Seat::new(seat).expect("a seat");
        DealtIn { seat, player: player(seat), stack: chips(stack), card_key: None, cut_pledge: None, name: None }
    };
    let dealt_in = stacks.iter().map(dealt_in).collect();
    let bond = RecordedDeck { origin: DeckOrigin::OsEntropy, root: [0; 32] };
    Arc::new(Opening {
        number,
        rules_revision,
        settings: raked_settings(),
        dealt_in,
        time_used: Vec::new(),
        bond,
        currency: razz_dealer::internal::engine::Currency::default(),
        level: None,
        cut_time_ms: 0,
    })
}

fn apply_command(hand: &mut Hand, deck: &Deck, command: &Command) {
    for event in decide(hand, deck, command).expect("a legal command") {
        hand.apply(&event).expect("what was decided");
    }
}

/// Plays a hand to its end, and returns it with the seats that were asked to show or muck. All players check or call,
/// except that seat 1 folds when it can if `first_folds` is set. Every choice to show or muck times out.
fn play_hand(opening: Arc<Opening>, first_folds: bool) -> (Hand, Vec<Seat>) {
    let mut hand = Hand::default();
    let deck = deck(3, opening.number);
    let mut asked = Vec::new();
    apply_command(&mut hand, &deck, &Command::Deal(opening));

    while let Some(seat) = hand.waits_for() {
        let folds = (first_folds && seat.number() == 1).then_some(Action::Fold);
        let mut wanted = folds.into_iter().chain([Action::Check, Action::Call, Action::BringIn]);
        let action = wanted.find(|&action| hand.legal().offer(action).is_some());
        asked.extend((hand.due() == Due::Choice(seat)).then_some(seat));
        apply_command(
            &mut hand,
            &deck,
            &action.map_or(Command::TimeOut, |action| Command::Act { seat, action, to: None }),
        );
    }
    (hand, asked)
}

/// Every player puts 9 chips into every pot, so a hand's rake is 1 with three players, and 2 with five or six. The
/// table shows each seat's total rake.
#[test]
fn r37_revision_2_spreads_rake_evenly_over_time() {
    #[rustfmt::skip]
    let cases = [
        // seats                 hands  revision 1                revision 2
        (vec![1, 2, 3, 4, 5, 6], 24,    vec![24, 24, 0, 0, 0, 0], vec![8; 6]),
        (vec![1, 2, 8],          24,    vec![24, 0, 0],           vec![8; 3]),
        (vec![2, 3, 5, 6, 7],    20,    vec![20, 20, 0, 0, 0],    vec![8; 5]),
    ];

    for (seats, hands, old, new) in cases {
        let stacks: Vec<_> = seats.iter().map(|&seat| (seat, 100)).collect();
        for (revision, expected) in [(1, old), (2, new)] {
            let play = |number| play_hand(opening(revision, number, &stacks), false).0;
            let rake_by_hand: Vec<_> = (1..=hands).map(|number| play(number).rake_parts()).collect();

            let total_rake = |&number: &u8| -> i64 {
                let seat = Seat::new(number).expect("a seat");
                rake_by_hand.iter().map(|parts| parts[seat].units()).sum()
            };
            let paid: Vec<_> = seats.iter().map(total_rake).collect();
            assert_eq!(paid, expected, "revision {revision}, seats {seats:?}");
        }
    }
}

/// Whenever seat 1 can fold, it contributes least to the pot, and so has the smallest remainder.
#[test]
fn r37_revision_2_rounds_rake_by_largest_remainder() {
    let stacks = [(1, 100), (2, 100), (3, 100)];
    let hands = |revision| (1..=30).map(move |number| play_hand(opening(revision, number, &stacks), true).0);
    // Three antes, the bring-in and one call make a pot whose rake is one chip.
    let pot_after_fold = chips(3 * 4 + 2 * 5);
    let first = Seat::new(1).expect("a seat");

    for (revision, rake_of_first) in [(1, Chips::ONE), (2, Chips::ZERO)] {
        let folded: Vec<_> = hands(revision).filter(|hand| hand.total_pot() == pot_after_fold).collect();

        assert!(folded.len() > 5, "seat 1 folds too rarely to prove anything");
        for hand in folded {
            let parts = hand.rake_parts();
            assert_eq!(parts[first], rake_of_first);
            assert_eq!(parts.iter().map(|(_, &part)| part).sum::<Chips>(), hand.rake_taken());
        }
    }
}

#[test]
fn r38_timeout_at_showdown_counts_as_missed_turn_only_in_revision_1() {
    let stacks = [1, 2, 3, 4, 5].map(|seat| (seat, 100));

    for (revision, missed_turns) in [(1, 1), (2, 0)] {
        let (hand, timed_out) = play_hand(opening(revision, 1, &stacks), false);

        assert_ne!(timed_out, []);
        assert!(timed_out.iter().all(|&seat| hand.time_used(seat).missed_turns == missed_turns));
    }
}

/// The format must change with the revision, because a dealer that only knows format 1 ignores the revision.
#[test]
fn revision_2_hand_requires_record_format_2() {
    use prost::Message;
    let record = |revision| HandRecord {
        events: vec![Event::HandOpened(opening(revision, 1, &[(1, 100), (2, 100)]))],
        ..crate::record::golden::opening()
    };

    for (revision, format, is_valid) in [(1, 1, true), (2, 2, true), (2, 1, false), (1, 2, false), (3, 2, false)] {
        let written = pb::HandRecord::decode(&record(revision).encode()[..]).expect("a record");
        assert_eq!(written.format, revision.min(2));

        // Relabel the record with the format of this case.
        let read = HandRecord::decode(&pb::HandRecord { format, ..written }.encode_to_vec());
        assert_eq!(read.ok(), is_valid.then(|| record(revision)), "revision {revision} in format {format}");
    }
}
