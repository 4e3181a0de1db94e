//! Tests evidence for hands that the house has rigged and then rehashed and signed.

use razz_dealer::internal::engine::{Card, CardSet, Chips, Deck, DeckOrigin, Event, Low, Seat, ShowdownStatus, Viewer};
use razz_dealer::internal::fairness::{DeckSecret, SaltsKey};
use razz_dealer::internal::record::HandRecord;
use support::forger::{self, ForgedHand, HAND, viewer_in_seat};
use support::verifiers::verdict;

/// A function that rigs a hand, or returns `None` if the hand is unsuitable.
type Rig = fn(&mut ForgedHand) -> Option<()>;

/// Returns the index of the first record whose first event matches the predicate.
fn find_record(forged: &ForgedHand, predicate: fn(&Event) -> bool) -> Option<usize> {
    forged.records.iter().position(|record| predicate(&record.events[0]))
}

fn find_event<'a, T>(forged: &'a mut ForgedHand, pick: fn(&'a mut Event) -> Option<T>) -> Option<T> {
    forged.events().find_map(pick)
}

fn insert_time_out_before(forged: &mut ForgedHand, predicate: fn(&Event) -> bool) -> Option<usize> {
    let at = find_record(forged, predicate)?;
    let seat = ForgedHand { records: forged.records[..at].to_vec(), ..forged.clone() }.replay()?.waits_for()?;
    forged.records[at].events.insert(0, Event::TimedOut { seat, away: false });
    Some(at)
}

/// Rule violations that a replay accepts, but that verification must reject.
const ACCEPTED_BY_REPLAY: [(&str, Rig); 4] = [
    ("a raise for a player who is timed out", |it| {
        insert_time_out_before(it, |event| matches!(event, Event::Raised { .. })).map(drop)
    }),
    ("a time-out that no action follows", |it| {
        let at = insert_time_out_before(it, |event| matches!(event, Event::Checked { .. }))?;
        let time_out = it.records[at].events.remove(0);
        it.records.insert(at, forger::record(vec![time_out]));
        Some(())
    }),
    ("two actions in one record", |it| {
        let at = find_record(it, |event| matches!(event, Event::Called { .. }))?;
        let action = it.records.remove(at).events;
        it.records[at - 1].events.extend(action);
        Some(())
    }),
    ("a void before the cards that were due", |it| {
        it.records.truncate(1);
        it.records[0].events.pop_if(|event| matches!(event, Event::CardDealt { .. }))?;
        it.records.push(forger::record(vec![Event::HandVoided { reason: "no".into() }]));
        Some(())
    }),
];

/// Changes to a hand's events, each with the expected verdict. The proofs are generated after the change.
const EVENT_RIGS: [(&str, &str, Rig); 11] = [
    ("two seats swap a down card", "WRONG_DEAL", |it| {
        let mut seats =
            it.events().filter_map(|event| if let Event::CardDealt { seat, .. } = event { Some(seat) } else { None });
        std::mem::swap(seats.next()?, seats.next()?);
        Some(())
    }),
    ("a card from the bottom", "WRONG_DEAL", |it| {
        let is_free = it.events().all(|event| !matches!(event, Event::CardDealt { position: 51, .. }));
        *find_event(it, |event| if let Event::CardDealt { position, .. } = event { Some(position) } else { None })? =
            51;
        is_free.then_some(())
    }),
    ("a hand is shown with a card that nobody got", "WRONG_DEAL", |it| {
        let last = it.secret.dealt().deck.card(51)?;
        let is_free = it.events().all(|event| !matches!(event, Event::CardDealt { position: 51, .. }));
        find_event(it, |event| if let Event::HandShown { cards, .. } = event { Some(cards) } else { None })?[0] =
            (51, last);
        is_free.then_some(())
    }),
    ("the pot goes to another seat", "WRONG_PAYMENT", |it| {
        let winner =
            find_event(
                it,
                |event| if let Event::PotAwarded(award) = event { Some(&mut award.shares[0].0) } else { None },
            )?;
        *winner = Seat::all().find(|seat| seat != winner)?;
        Some(())
    }),
    ("more rake", "WRONG_PAYMENT", |it| {
        let award = find_event(it, |event| if let Event::PotAwarded(award) = event { Some(award) } else { None })?;
        (award.rake, award.shares[0].1) = (award.rake + Chips::ONE, award.shares[0].1.less(Chips::ONE));
        Some(())
    }),
    ("a chip more in a final stack", "WRONG_PAYMENT", |it| {
        find_event(it, |event| if let Event::HandSettled { stacks, .. } = event { Some(stacks) } else { None })?[0]
            .1 += Chips::ONE;
        Some(())
    }),
    ("a call of another amount", "AGAINST_RULES", |it| {
        *find_event(it, |event| if let Event::Called { to, .. } = event { Some(to) } else { None })? += Chips::ONE;
        Some(())
    }),
    ("a player's turn is skipped", "AGAINST_RULES", |it| {
        let at = it.records.iter().position(|record| matches!(record.events[..], [Event::Called { .. }]))?;
        it.records.remove(at);
        matches!(it.records[at].events[0], Event::Called { .. }).then_some(())
    }),
    ("an up card that is not the deck's", "ROOT_MISMATCH", |it| {
        let last = it.secret.dealt().deck.card(51)?;
        *find_event(
            it,
            |event| if let Event::CardDealt { card: Some(card), .. } = event { Some(card) } else { None },
        )? = last;
        Some(())
    }),
    ("no end", "NOT_ENDED", |it| it.records.pop().filter(|_| !it.records.is_empty()).map(drop)),
    ("a scripted deck passes for a random one", "WRONG_DECK_ORIGIN", |it| {
        let was = std::mem::replace(&mut it.opening().bond.origin, DeckOrigin::OsEntropy);
        (was == DeckOrigin::Scripted && it.records.last()?.proof.deck.is_some()).then_some(())
    }),
];

/// Changes to a hand's proofs, each with the expected verdict.
const PROOF_RIGS: [(&str, &str, Rig); 5] = [
    ("a settled hand without a proof", "MISSING_NODES", |it| {
        it.records.iter_mut().for_each(|record| record.proof.nodes.clear());
        find_event(it, |event| matches!(event, Event::PotAwarded(_)).then_some(()))
    }),
    ("a proof before the end", "MISPLACED_PROOF", |it| {
        it.records[0].proof.nodes = vec![[0; 32]];
        (it.records.len() > 2).then_some(())
    }),
    ("a deck that must stay closed", "MISPLACED_PROOF", |it| {
        it.records.last_mut()?.proof.deck = Some(forger::open_deck(&it.secret));
        (!it.opening().settings.open_decks).then_some(())
    }),
    ("a missing salt", "BAD_RECORD", |it| {
        it.records[1..].iter_mut().find_map(|record| record.proof.salts.pop()).map(drop)
    }),
    ("a card twice in a hand that was voided without its key", "REPEATED_CARD", |it| {
        void_without_key(it)?;
        let mut up = it
            .events()
            .filter_map(|event| if let Event::CardDealt { card, .. } = event { card.as_mut() } else { None });
        let first = *up.next()?;
        *up.next()? = first;
        Some(())
    }),
];

/// Voids the hand right after the deal, without adding a proof.
pub(super) fn void_without_key(forged: &mut ForgedHand) -> Option<()> {
    forged.records.truncate(1);
    forged.records.push(forger::record(vec![Event::HandVoided { reason: "the key is lost".into() }]));
    forged.records[0].proof.nodes.is_empty().then_some(())
}

/// Returns eight random hands with `rig` applied.
fn rigged_hands(rig: Rig) -> Vec<ForgedHand> {
    let hands = ForgedHand::random_hands().take(2000).filter_map(|mut forged| rig(&mut forged).map(|()| forged));
    let hands: Vec<ForgedHand> = hands.take(8).collect();
    assert_eq!(hands.len(), 8, "too few hands lend themselves to a rig");
    hands
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn rigged_hand_fails_verification_despite_valid_signature() {
    for (what, rig) in ACCEPTED_BY_REPLAY {
        for mut forged in rigged_hands(rig) {
            forged.write_proofs();
            assert!(forged.replay().is_some(), "{what}");
            assert_eq!(verdict(forged.json(&Viewer::Public)), "AGAINST_RULES", "{what}");
        }
    }

    for (what, name, rig) in EVENT_RIGS {
        for mut forged in rigged_hands(rig) {
            forged.write_proofs();
            assert_eq!(verdict(forged.json(&Viewer::Public)), name, "{what}");
        }
    }

    for (what, name, rig) in PROOF_RIGS {
        for forged in rigged_hands(rig) {
            assert_eq!(verdict(forged.json(&Viewer::Public)), name, "{what}");
        }
    }
}

/// Gives the best hand to a seat that mucked, by substituting a deck with the same visible cards. Returns that seat.
pub(super) fn muck_the_winner(forged: &mut ForgedHand) -> Option<Seat> {
    let hand = forged.replay().filter(|hand| !hand.opening().settings.open_decks)?;
    let (seat, player) = hand.players().find(|(_, player)| player.showing() == ShowdownStatus::Mucked)?;
    let mut order: [Card; 52] = *forged.secret.dealt().deck.order();
    let mut held: CardSet = hand.open_cards(seat);

    for position in player.down().map(usize::from) {
        let is_hidden = |at: &usize| hand.revealed().all(|open| usize::from(open) != *at);
        let is_new = |at: &usize| held.ranks() >> order[*at].rank().index() & 1 == 0;
        let lowest = (0..52).filter(is_hidden).filter(is_new).min_by_key(|&at| order[at])?;
        order.swap(position, lowest);
        held.insert(order[position]);
    }

    forged.secret = DeckSecret::Script { deck: Deck::new(order)?, salts: SaltsKey::new([5; 32]) };
    forged.opening().bond.origin = DeckOrigin::Scripted;
    forged.write_proofs();
    hand.shown().all(|other| hand.shown_low(other) > Some(Low::of(held))).then_some(seat)
}

#[test]
fn mucking_the_winning_hand_fails_verification() {
    let hands = ForgedHand::random_hands().filter_map(|mut forged| Some((muck_the_winner(&mut forged)?, forged)));
    let hands: Vec<_> = hands.take(8).collect();
    assert_eq!(hands.len(), 8, "too few hands have a mucked hand that could win");

    for (seat, forged) in hands {
        let verdicts =
            [Viewer::Public, viewer_in_seat(seat), Viewer::Auditor].map(|viewer| verdict(forged.json(&viewer)));
        assert_eq!(verdicts, ["PROVED", "AGAINST_RULES", "AGAINST_RULES"]);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn illegal_muck_at_showdown_fails_verification() {
    let first_to_show: Rig = |it| {
        let hand = it.replay().filter(|hand| hand.players().all(|(_, player)| !player.is_all_in()))?;
        let seat =
            hand.shown().next().filter(|_| hand.players().any(|(_, it)| it.showing() == ShowdownStatus::Mucked))?;
        let is_shown = |event: &Event| matches!(event, Event::HandShown { .. });
        let at = it.records.iter().position(|record| record.events.iter().any(is_shown))?;
        it.records.truncate(at + 1);
        let events = &mut it.records[at].events;
        events.truncate(events.iter().position(is_shown)?);
        events.push(Event::ShowOffered { seat });
        it.records.push(forger::record(vec![Event::HandVoided { reason: "no".into() }]));
        Some(())
    };

    for mut forged in rigged_hands(first_to_show) {
        forged.write_proofs();
        assert!(forged.replay().is_some());
        assert_eq!(verdict(forged.json(&Viewer::Public)), "AGAINST_RULES");
    }
}

#[test]
fn opened_deck_exposes_false_up_card_in_voided_hand() {
    for mut forged in rigged_hands(void_without_key) {
        let mut order = *forged.secret.dealt().deck.order();
        let honest = verdict(forged.json(&Viewer::Auditor));

        // The house commits to a deck in which the first up card is at the bottom instead.
        let position = forged.records[0].revealed()[0].0;
        order.swap(position.into(), 51);
        forged.secret = DeckSecret::Script { deck: Deck::new(order).expect("a deck"), salts: SaltsKey::new([5; 32]) };
        forged.opening().bond.origin = DeckOrigin::Scripted;
        forged.opening().bond.root = forged.commitment().root().0;

        let verdicts = [Viewer::Public, Viewer::Auditor].map(|viewer| verdict(forged.json(&viewer)));
        assert_eq!((honest, verdicts), ("PROVED", ["PROVED", "CARD_MISMATCH"]));
    }
}

#[test]
fn undecodable_record_gets_the_expected_verdict() {
    let forged = ForgedHand::random_hands().find(|forged| forged.records.len() > 2).expect("a hand");
    // The first case appends an unknown field, and the second overrides `format` with a newer version.
    for (added, name) in [([0x78, 1], "BAD_RECORD"), ([0x08, 99], "UNREADABLE")] {
        let mut records: Vec<Vec<u8>> = forged.records.iter().map(HandRecord::encode).collect();
        records[1].extend(added);
        assert_eq!(verdict(forger::signed_evidence(HAND, records).to_json(forged.commitment().root())), name);
    }
}
