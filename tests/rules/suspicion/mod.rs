//! Tests the detection of suspicious pairs in simulated rooms.

mod rooms;

use prost::Message;
use razz_dealer::internal::engine::{Event, Hand, View, Viewer};
use razz_dealer::internal::lab::strategy::Turn;
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::suspicion::{Kind, Verdict};
use rooms::{CHEATERS, examine, facts, room, score};
use support::room::{Plan, Relationship, player_id};

/// Returns a club that plays 1500 hands. Players 0 and 1 have this relationship, and share 500 of the hands.
fn club_with_pair(bond: Relationship) -> Plan {
    Plan { seed: 100, players: 12, hands: 1500, pairs: vec![bond], shared_hands: 500, cheating: 1.0 }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn detector_finds_most_blatantly_cheating_pairs() {
    let (seed, shared_hands, cheating) = (101, 1000, 1.0);

    let score = score([room(seed, shared_hands, cheating)]);

    // The room has ten pairs for each way to cheat.
    assert!(score.found.iter().all(|&found| found >= 8) && score.honest <= 1, "{score:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn honest_room_has_at_most_one_flagged_pair() {
    let (seed, shared_hands, cheating) = (102, 1000, 0.0);

    let verdict = examine(facts(&room(seed, shared_hands, cheating)));

    assert!(verdict.tested_pairs > 500 && verdict.pairs.len() <= 1, "{verdict:?}");
}

/// Returns the chips that one player lost to another in a hand.
fn chips_moved(hand: &Facts, from: &str, to: &str) -> i64 {
    let ids: Vec<&str> = hand.players().collect();
    hand.chip_flows().filter(|flow| (ids[flow.from], ids[flow.to]) == (from, to)).map(|flow| flow.chips).sum()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn suspicion_includes_statistics_and_example_hands() {
    const EXAMPLES: usize = 5;
    const MIN_DUMPED_BETS: i64 = 6;

    for (bond, kind) in CHEATERS {
        let hands: Vec<Facts> = facts(&club_with_pair(bond)).collect();

        let verdict = examine(hands.clone());

        // The verdict is repeatable, and flags one pair with the club's numbers of hands and the pair's real totals.
        assert_eq!(verdict, examine(hands.clone()));
        let [pair] = &verdict.pairs[..] else { panic!("{verdict:?}") };
        let total = |from, to| hands.iter().map(|hand| chips_moved(hand, from, to)).sum::<i64>();
        assert_eq!((verdict.hands, pair.hands), (1500, 500));
        assert_eq!((pair.lost, pair.won), (total(&pair.player, &pair.other), total(&pair.other, &pair.player)));
        assert!(pair.lost >= pair.won);

        // The suspicion names the right kind of cheating, and its text quotes its figures.
        let suspicion = &pair.suspicions[0];
        let ids = [0, 1].map(player_id);
        assert_eq!((suspicion.kind, suspicion.examples.len()), (kind, EXAMPLES));
        let numbers = format!("of {} heads-up pots ({:.0}%)", suspicion.hands, 100.0 * suspicion.value);
        assert!(suspicion.text.contains(&numbers) && suspicion.value > suspicion.usual, "{suspicion:?}");

        // Both players are in each example, whose ID is the index of its hand.
        for example in &suspicion.examples {
            let hand = &hands[usize::try_from(u128::from_be_bytes(example.0)).expect("an index")];
            assert!(ids.iter().all(|id| hand.players().any(|player| player == id)));
            if kind == Kind::ChipDumping {
                assert!(suspicion.text.starts_with(&ids[0]));
                assert!(chips_moved(hand, &ids[0], &ids[1]) >= MIN_DUMPED_BETS * hand.small_bet);
            }
        }
    }
}

/// Returns the hands that the club plays with this small bet.
fn hands_at_stakes(bond: Relationship, small_bet: i64) -> Vec<Facts> {
    facts(&club_with_pair(bond)).filter(|hand| hand.small_bet == small_bet).collect()
}

/// Returns a copy of `hands` in which two players have swapped IDs.
fn swap_players(hands: &[Facts], one: usize, other: usize) -> Vec<Facts> {
    let [one, other] = [one, other].map(player_id);
    let mut hands = hands.to_vec();

    for hand in &mut hands {
        let ids = hand.players().collect::<Vec<_>>().join(" ");
        let ids = ids.replace(&one, "?").replace(&other, &one).replace('?', &other);
        // Prost encodes a bare string as field 1, which holds the players, so the merge replaces them.
        hand.merge(&ids.encode_to_vec()[..]).expect("facts");
    }
    hands
}

/// Player 0 dumps chips to player 1 at high stakes, and tries to hide that among 10,000 hands at tiny stakes.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tiny_stakes_do_not_hide_chip_dumping() {
    const HIGH_BET: i64 = 1000;
    const TINY_BET: i64 = 20;
    let dump = hands_at_stakes(Relationship::DumpByFolding, HIGH_BET);
    let tiny_dump = hands_at_stakes(Relationship::DumpByFolding, TINY_BET);
    let strangers = 2..12;
    let cases: [(&str, Vec<Facts>); _] = [
        ("honest play", hands_at_stakes(Relationship::Friends, TINY_BET)),
        ("losses to strangers", strangers.flat_map(|stranger| swap_players(&tiny_dump, 1, stranger)).collect()),
        ("a dump in the other direction", swap_players(&tiny_dump, 0, 1)),
    ];
    let expected = examine(dump.clone()).pairs.remove(0).suspicions.remove(0);

    for (name, tiny) in cases {
        let verdict = examine(dump.iter().chain(tiny.iter().cycle().take(10_000)).cloned());

        // The suspicion is that of the dump alone, except that its text names the stakes.
        let pair = verdict.pairs.iter().find(|pair| pair.player == player_id(0) && pair.other == player_id(1));
        let found = &pair.expect(name).suspicions[0];
        assert_eq!(found.text, expected.text.replace("%).", "%) at a small bet of 1000 or more."), "{name}");
        assert_eq!(found.examples, expected.examples, "{name}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn timeouts_do_not_count_as_soft_play() {
    // Turn each check of player 0 into one that the dealer made after a timeout.
    let club = club_with_pair(Relationship::SoftPlay);
    let hands = club.simulate_hands().map(|(hand, events)| {
        let absent = |event| match event {
            Event::Checked { seat } if hand.player_id(seat).is_some_and(|id| id.as_str() == player_id(0)) => {
                vec![Event::TimedOut { seat, away: true }, event]
            }
            _ => vec![event],
        };
        Facts::from_hand(&hand, &events.into_iter().flat_map(absent).collect::<Vec<_>>())
    });

    let verdict = examine(hands);

    assert!(verdict.tested_pairs > 0 && verdict.pairs.is_empty(), "{verdict:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn detector_tolerates_damaged_hand_facts() {
    assert_eq!(examine([Facts::default()]), Verdict::default());

    let mut hands: Vec<Facts> = facts(&club_with_pair(Relationship::SoftPlay)).collect();
    for hand in facts(&club_with_pair(Relationship::Friends)).step_by(300) {
        // Add every copy with one flipped bit that still decodes.
        let bytes = hand.encode_to_vec();
        for bit in 0..8 * bytes.len() {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            hands.extend(Facts::decode(&bytes[..]).ok());
        }

        // Add copies with impossible stakes and meaningless actions.
        for (byte, small_bet) in (0..=u8::MAX).zip([0, -1, i64::MIN, i64::MAX].into_iter().cycle()) {
            let mut hand = hand.clone();
            hand.small_bet = small_bet;
            hand.conduct.extend([byte; 300]);
            hands.push(hand);
        }
    }

    let verdict = examine(hands);

    // Some damaged hands are counted beside the club's 1500, and the detector still flags a pair.
    assert!(verdict.hands > 1500 && !verdict.pairs.is_empty());
    for suspicion in verdict.pairs.iter().flat_map(|pair| &pair.suspicions) {
        assert!([suspicion.value, suspicion.usual, suspicion.chance].iter().all(|share| (0.0..=1.0).contains(share)));
    }
}

#[test]
fn simulator_can_derive_the_turn_from_the_public_view() {
    for (_, events) in club_with_pair(Relationship::Friends).simulate_hands().step_by(30) {
        let mut hand = Hand::default();
        for event in &events {
            hand.apply(event).expect("a real event");
            let cards = hand.legal().seat.map_or_default(|seat| hand.open_cards(seat));
            assert_eq!(Turn::from_view(&View::of(&hand, &Viewer::Public, None)), Turn::from_hand(&hand, cards));
        }
    }
}
