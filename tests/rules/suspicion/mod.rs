//! Tests the detection of suspicious pairs in simulated rooms.

mod rooms;

use prost::Message;
use razz_dealer::engine::{Event, Hand, View, Viewer};
use razz_dealer::lab::room::{Plan, Relationship, Turn, player_id};
use razz_dealer::reports::facts::Facts;
use razz_dealer::reports::suspicion::{Kind, Verdict};
use rooms::{CHEATERS, examine, facts, room, score};

fn club_with_pair(bond: Relationship) -> Plan {
    Plan { seed: 100, players: 12, hands: 1500, pairs: vec![bond], shared_hands: 500, cheating: 1.0 }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn detector_finds_most_blatantly_cheating_pairs() {
    let score = score([room(101, 1000, 1.0)]);
    assert!(score.found.iter().all(|&found| found >= 8) && score.honest <= 1, "{score:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn honest_room_has_at_most_one_flagged_pair() {
    let verdict = examine(facts(&room(102, 1000, 0.0)));
    assert!(verdict.tested_pairs > 500 && verdict.pairs.len() <= 1, "{verdict:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn suspicion_includes_statistics_and_example_hands() {
    for (bond, kind) in CHEATERS {
        let hands: Vec<Facts> = facts(&club_with_pair(bond)).collect();

        let verdict = examine(hands.clone());

        assert_eq!(verdict, examine(hands.clone()));
        let [pair] = &verdict.pairs[..] else { panic!("{verdict:?}") };
        let moved = |hand: &Facts, from: &str, to: &str| -> i64 {
            let ids: Vec<&str> = hand.players().collect();
            hand.chip_flows().filter(|flow| (ids[flow.from], ids[flow.to]) == (from, to)).map(|flow| flow.chips).sum()
        };
        let total = |from, to| hands.iter().map(|hand| moved(hand, from, to)).sum::<i64>();
        assert_eq!((verdict.hands, pair.hands), (1500, 500));
        assert_eq!((pair.lost, pair.won), (total(&pair.player, &pair.other), total(&pair.other, &pair.player)));
        assert!(pair.lost >= pair.won);

        let suspicion = &pair.suspicions[0];
        let ids = [0, 1].map(player_id);
        assert_eq!((suspicion.kind, suspicion.examples.len()), (kind, 5));
        let numbers = format!("of {} heads-up pots ({:.0}%)", suspicion.hands, 100.0 * suspicion.value);
        assert!(suspicion.text.contains(&numbers) && suspicion.value > suspicion.usual, "{suspicion:?}");

        for example in &suspicion.examples {
            let hand = &hands[usize::try_from(u128::from_be_bytes(example.0)).expect("an index")];
            assert!(ids.iter().all(|id| hand.players().any(|player| player == id)));
            if kind == Kind::ChipDumping {
                assert!(suspicion.text.starts_with(&ids[0]) && moved(hand, &ids[0], &ids[1]) >= 6 * hand.small_bet);
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tiny_stakes_do_not_hide_chip_dumping() {
    let at = |plan: Plan, small_bet| facts(&plan).filter(|hand| hand.small_bet == small_bet).collect::<Vec<_>>();
    let dump = at(club_with_pair(Relationship::DumpByFolding), 1000);
    let honest = at(club_with_pair(Relationship::Friends), 20);
    let cheap = at(club_with_pair(Relationship::DumpByFolding), 20);
    let swapped = |one: usize, other: usize| {
        let [one, other] = [one, other].map(player_id);
        cheap.iter().cloned().map(move |mut hand| {
            let ids = hand.players().collect::<Vec<_>>().join(" ");
            let ids = ids.replace(&one, "?").replace(&other, &one).replace('?', &other);
            // Prost encodes a bare string as field 1, which holds the players, so the merge replaces them.
            hand.merge(&ids.encode_to_vec()[..]).expect("facts");
            hand
        })
    };
    let cases: [(&str, Vec<Facts>); _] = [
        ("honest play", honest),
        ("losses to strangers", (2..12).flat_map(|stranger| swapped(1, stranger)).collect()),
        ("a dump in the other direction", swapped(0, 1).collect()),
    ];
    let expected = examine(dump.clone()).pairs.remove(0).suspicions.remove(0);

    for (name, tiny) in cases {
        let verdict = examine(dump.iter().chain(tiny.iter().cycle().take(10_000)).cloned());

        let pair = verdict.pairs.iter().find(|pair| pair.player == player_id(0) && pair.other == player_id(1));
        let found = &pair.expect(name).suspicions[0];
        assert_eq!(found.text, expected.text.replace("%).", "%) at a small bet of 1000 or more."), "{name}");
        assert_eq!(found.examples, expected.examples, "{name}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn timeouts_do_not_count_as_soft_play() {
    let verdict = examine(club_with_pair(Relationship::SoftPlay).simulate_hands().map(|(hand, events)| {
        let absent = |event| match event {
            Event::Checked { seat } if hand.player_id(seat).is_some_and(|id| id.as_str() == player_id(0)) => {
                vec![Event::TimedOut { seat, away: true }, event]
            }
            _ => vec![event],
        };
        Facts::from_hand(&hand, &events.into_iter().flat_map(absent).collect::<Vec<_>>())
    }));

    assert!(verdict.tested_pairs > 0 && verdict.pairs.is_empty(), "{verdict:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn detector_tolerates_damaged_hand_facts() {
    assert_eq!(examine([Facts::default()]), Verdict::default());

    let mut hands: Vec<Facts> = facts(&club_with_pair(Relationship::SoftPlay)).collect();
    for hand in facts(&club_with_pair(Relationship::Friends)).step_by(300) {
        let bytes = hand.encode_to_vec();
        for bit in 0..8 * bytes.len() {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            hands.extend(Facts::decode(&bytes[..]).ok());
        }
        for (byte, small_bet) in (0..=u8::MAX).zip([0, -1, i64::MIN, i64::MAX].into_iter().cycle()) {
            let mut hand = hand.clone();
            hand.small_bet = small_bet;
            hand.conduct.extend([byte; 300]);
            hands.push(hand);
        }
    }

    let verdict = examine(hands);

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
            let cards = hand.legal().seat.map(|seat| hand.open_cards(seat)).unwrap_or_default();
            assert_eq!(Turn::from_view(&View::of(&hand, &Viewer::Public, None)), Turn::from_hand(&hand, cards));
        }
    }
}
