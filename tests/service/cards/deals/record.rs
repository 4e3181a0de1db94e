//! Tests what a hand's records prove without a key: the deck root, which precedes the first card, and every card that
//! was shown. They must reveal nothing else.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::audit::verify_table;
use razz_dealer::dealer::{Decks, HandAnswer, TableRequest};
use razz_dealer::engine::{Event, HouseRules, MuckedHands, PlayerId, Preset, Settings, Showing, TableCommand, Viewer};
use razz_dealer::fairness::{HandRef, OpenedDeck, OpenedFrom, Root, Seed, order};
use razz_dealer::record::{HandRecord, OpenDeck};
use razz_dealer::replay::HandCards;
use support::house::{Ground, House, TABLE, key, settings, viewer, with_mucked};
use support::on_both;

on_both!(
    every_hand_proves_what_it_showed,
    a_hand_ends_without_its_key_and_then_proves_less,
    a_deck_is_opened_to_all_where_the_table_says_so,
    every_viewer_is_given_the_proofs_of_what_they_see: slow,
);

/// Reads the card data from a hand's stored records.
async fn cards(house: &House, hand: u64) -> HandCards {
    let hand = house.store.hand_id(TABLE, hand).await.expect("an answer").expect("the hand");
    HandCards::of(hand, &house.store.hand(hand).await.expect("the records").records).expect("readable")
}

/// Returns the decks that were made public at settlement, each with the record that contains it.
async fn open_decks(house: &House) -> Vec<(HandRecord, OpenDeck)> {
    let mut opened = Vec::new();
    for hand in 1..house.next_hand().await {
        let records = house.hand_records(hand).await.into_iter();
        opened.extend(records.filter_map(|record| record.proof.deck.clone().map(|deck| (record, deck))));
    }
    opened
}

async fn every_hand_proves_what_it_showed(ground: &Ground) {
    let mut house = House::seated(ground, Settings { settle_after_ms: 0, ..settings() }, 5).await;
    for number in 1..=12 {
        let hand = house.deal().await;
        let mid = cards(&house, number).await;
        assert!(mid.proof().is_none(), "no closing proof before the end");
        let over = house.play_out(hand).await;
        let found = cards(&house, number).await;
        let proof = found.proof().expect("a proof");
        assert_eq!(proof.verify(found.of, Root(found.bond.root)), Ok(()));
        assert_eq!(found.bond.root, over.view.deck_root);
        // The proof covers all cards that were revealed, and no others.
        let records = house.hand_records(number).await;
        let mut open: Vec<_> = records.iter().flat_map(HandRecord::revealed).collect();
        open.sort_unstable();
        let proved: Vec<_> = proof.cards.iter().map(|shown| (shown.position, shown.card)).collect();
        assert_eq!(proved, open);
        // The root is in the first record. The proof nodes are stored once, in the record that awards the pot.
        assert!(matches!(records[0].events.first(), Some(Event::HandOpened(_))));
        let with_nodes = records.iter().filter(|record| !record.proof.nodes.is_empty());
        let with_nodes: Vec<&HandRecord> = with_nodes.collect();
        assert_eq!(with_nodes.len(), 1);
        assert!(with_nodes[0].events.iter().any(|event| matches!(event, Event::PotAwarded(_))));
        house.top_up().await;
    }
    verify_table(&*house.store, TABLE).await.expect("whole");
    house.close().await;
}

async fn a_hand_ends_without_its_key_and_then_proves_less(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    // If a hand is voided during play while the key is available, the cards shown so far are proved.
    house.deal().await;
    house.play(TableRequest::Void { hand: 1, reason: "a misdeal".into() }).await.expect("voided");
    let voided = cards(&house, 1).await;
    let proof = voided.proof().expect("a proof");
    assert_eq!((proof.cards.len(), proof.verify(voided.of, Root(voided.bond.root))), (3, Ok(())));
    // If a hand is voided after it was played out, it keeps the proof from the end of play.
    let hand = house.deal().await;
    house.play_out(hand).await;
    let before = cards(&house, 2).await.proof();
    house.play(TableRequest::Void { hand: 2, reason: "a complaint".into() }).await.expect("voided");
    assert!(before.is_some() && cards(&house, 2).await.proof() == before);
    // A hand that was played out with the key keeps its proof when it is settled without the key. A hand that is voided
    // during play without the key has no proof.
    let hand = house.deal().await;
    house.play_out(hand).await;
    house.close().await;
    let house = House::over(ground, key(9)).await;
    house.play(TableRequest::Settle { hand: 3 }).await.expect("no chip hangs on a key");
    assert!(cards(&house, 3).await.proof().is_some());
    house.close().await;
    let house = House::over(ground, key(1)).await;
    house.deal().await;
    house.close().await;
    let house = House::over(ground, key(9)).await;
    house.play(TableRequest::Void { hand: 4, reason: "the key is lost".into() }).await.expect("voided");
    assert!(cards(&house, 4).await.proof().is_none());
    verify_table(&*house.store, TABLE).await.expect("that is no damage");
    house.close().await;
}

async fn a_deck_is_opened_to_all_where_the_table_says_so(ground: &Ground) {
    let mut house = House::seated(ground, Settings { open_decks: true, ..settings() }, 3).await;
    house.whole_hand().await;
    let opened = open_decks(&house).await;
    let [(record, OpenDeck::Seed(seed))] = &opened[..] else { panic!("{opened:?}") };
    assert!(record.events.iter().any(|event| matches!(event, Event::HandSettled { .. })));
    let (cards, seed) = (cards(&house, 1).await, Seed::new(*seed));
    let deck = OpenedDeck { order: order(&seed).order().to_vec(), from: OpenedFrom::Seed(seed) };
    assert_eq!(deck.verify(cards.of, Root(cards.bond.root)), Ok(()));
    verify_table(&*house.store, TABLE).await.expect("whole");
    house.close().await;
    // Without the key, the hand is still settled, but its deck is not opened.
    let mut house = House::over(ground, key(1)).await;
    let hand = house.deal().await;
    house.play_out(hand).await;
    house.close().await;
    let house = House::over(ground, key(9)).await;
    house.play(TableRequest::Settle { hand: 2 }).await.expect("settled");
    assert_eq!(open_decks(&house).await.len(), 1);
    house.close().await;
    // `recover` also opens the deck when it settles an overdue hand, provided that it has the key.
    let mut house = House::over(ground, key(1)).await;
    let due = Settings { settle_after_ms: 1, open_decks: true, ..settings() };
    house.change(TableCommand::ChangeSettings(due.into())).await.expect("changed");
    let hand = house.deal().await;
    house.play_out(hand).await;
    house.close().await;
    tokio::time::sleep(Duration::from_millis(10)).await;
    let folder = tempfile::tempdir().expect("a folder");
    let file = crate::cards::keys::key_file(&folder, "key", &[1]);
    let told = support::command::run(&["recover", "--database", &ground.url(), "--key-file", &file]);
    assert_eq!(told.code, Some(0), "{}{}", told.out, told.err);
    let house = House::over(ground, key(9)).await;
    assert_eq!(open_decks(&house).await.len(), 2);
    let again = TableCommand::ChangeSettings(Settings { open_decks: true, ..settings() }.into());
    house.change(again).await.expect("changed");
    house.close().await;
    let store = ground.store().await;
    let script = Arc::new(|_, hand| Some(razz_dealer::lab::players::deck(1, hand)));
    let mut house = House::with(store, key(1), Decks::Scripted(script));
    house.whole_hand().await;
    assert!(matches!(open_decks(&house).await.last(), Some((_, OpenDeck::Script { .. }))));
    verify_table(&*house.store, TABLE).await.expect("whole");
    house.close().await;
}

/// Checks the proofs during and after each hand, with both values of `mucked_hands` (R32).
async fn every_viewer_is_given_the_proofs_of_what_they_see(ground: &Ground) {
    use MuckedHands::{Owner, PlayersOfTheHand};
    let mut house = House::seated(ground, settings(), 4).await;
    let mut mucked = 0;
    for (number, history) in (1..=14).zip([PlayersOfTheHand, Owner].into_iter().cycle()) {
        let rules = with_mucked(HouseRules { open_all_in_hands: number % 3 == 0, ..Preset::Wsop.rules() }, history);
        let change = TableCommand::ChangeSettings(Settings { rules, ..settings() }.into());
        house.change(change).await.expect("changed");
        let hand = house.deal().await;
        check_all(&house, number).await;
        let over = house.play_out(hand).await;
        mucked += over.view.seats.iter().filter(|seat| seat.showing == Showing::Mucked).count();
        check_all(&house, number).await;
        house.play(TableRequest::Settle { hand: number }).await.expect("settled");
        check_all(&house, number).await;
        house.top_up().await;
    }
    assert!(mucked > 0, "no hand was mucked");
    house.close().await;
}

async fn check_all(house: &House, number: u64) {
    let stranger = Viewer::Player(PlayerId::new("stranger").expect("an id"));
    for viewer in (1..=4).map(viewer).chain([Viewer::Public, stranger]) {
        let HandAnswer { id, view: seen, .. } = house.seen(number, &viewer).await;
        let proofs = house.dealer.card_proofs(id, &viewer).await.expect("proofs");
        let (of, root) = (HandRef(proofs.hand.0), Root(seen.deck_root));
        assert_eq!(proofs.bond.root, seen.deck_root);
        for proof in &proofs.cards {
            assert_eq!(proof.verify(of, root), Ok(()));
        }
        let mut proved: Vec<_> = proofs.cards.iter().map(|proof| proof.revealed.card).collect();
        let shown = seen.seats.iter().flat_map(|seat| seat.board.iter().chain(&seat.down)).copied();
        let mut shown: Vec<_> = shown.chain(seen.common).collect();
        proved.sort_unstable();
        shown.sort_unstable();
        assert_eq!(proved, shown, "before {viewer:?}");
    }
}
