//! Tests what a hand's records prove without a key: the deck root, which precedes the first card, and every card that
//! was shown. They must reveal nothing else.

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::audit::verify_table;
use razz_dealer::internal::dealer::{Decks, HandResponse, TableRequest};
use razz_dealer::internal::engine::{
    Event, HouseRules, MuckedHands, PlayerId, Preset, Settings, ShowdownStatus, Stakes, TableCommand, Viewer,
};
use razz_dealer::internal::fairness::{HandRef, OpenedDeck, OpenedFrom, Root, Seed, order};
use razz_dealer::internal::record::{HandRecord, OpenDeck};
use razz_dealer::internal::replay::HandCards;
use support::on_both_stores;
use support::test_dealer::{TABLE, TestDb, TestDealer, chips, sealing_key, settings, viewer, with_mucked};

on_both_stores!(
    closing_proof_covers_exactly_the_revealed_cards,
    hand_can_end_without_its_deck_key,
    open_decks_setting_publishes_deck_at_settlement,
    card_proofs_match_each_viewers_visible_cards: slow,
);

/// Reads the card data from a hand's stored records.
async fn recorded_cards(dealer: &TestDealer, hand: u64) -> HandCards {
    let hand = dealer.store.hand_id(TABLE, hand).await.expect("an answer").expect("the hand");
    HandCards::of(hand, &dealer.store.hand(hand).await.expect("the records").records).expect("readable")
}

/// Returns the decks that were made public at settlement, each with the record that contains it.
async fn published_decks(dealer: &TestDealer) -> Vec<(HandRecord, OpenDeck)> {
    let mut opened = Vec::new();
    for hand in 1..dealer.next_hand().await {
        let records = dealer.hand_records(hand).await.into_iter();
        opened.extend(records.filter_map(|record| record.proof.deck.clone().map(|deck| (record, deck))));
    }
    opened
}

async fn closing_proof_covers_exactly_the_revealed_cards(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, Settings { settle_after_ms: 0, ..settings() }, 5).await;

    for number in 1..=12 {
        let hand = dealer.deal().await;
        let mid = recorded_cards(&dealer, number).await;
        assert!(mid.proof().is_none(), "no closing proof before the end");

        let finished = dealer.play_out(hand).await;
        let found = recorded_cards(&dealer, number).await;
        let proof = found.proof().expect("a proof");
        assert_eq!(proof.verify(found.of, Root(found.bond.root)), Ok(()));
        assert_eq!(found.bond.root, finished.view.deck_root);

        // The proof covers all cards that were revealed, and no others.
        let records = dealer.hand_records(number).await;
        let mut open: Vec<_> = records.iter().flat_map(HandRecord::revealed).collect();
        open.sort_unstable();
        let proved: Vec<_> = proof.cards.iter().map(|shown| (shown.position, shown.card)).collect();
        assert_eq!(proved, open);

        // The root is in the first record. The proof nodes are stored once, in the record that awards the pot.
        assert_matches!(records[0].events.first(), Some(Event::HandOpened(_)));
        let with_nodes = records.iter().filter(|record| !record.proof.nodes.is_empty());
        let with_nodes: Vec<&HandRecord> = with_nodes.collect();
        assert_eq!(with_nodes.len(), 1);
        assert!(with_nodes[0].events.iter().any(|event| matches!(event, Event::PotAwarded(_))));
        dealer.top_up().await;
    }

    verify_table(&*dealer.store, TABLE).await.expect("whole");
    dealer.close().await;
}

async fn hand_can_end_without_its_deck_key(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;

    // If a hand is voided during play while the key is available, the cards shown so far are proved.
    dealer.deal().await;
    dealer.play(TableRequest::Void { hand: 1, reason: "a misdeal".into() }).await.expect("voided");
    let voided = recorded_cards(&dealer, 1).await;
    let proof = voided.proof().expect("a proof");
    assert_eq!((proof.cards.len(), proof.verify(voided.of, Root(voided.bond.root))), (3, Ok(())), "three door cards");

    // If a hand is voided after it was played out, it keeps the proof from the end of play.
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    let before = recorded_cards(&dealer, 2).await.proof();
    dealer.play(TableRequest::Void { hand: 2, reason: "a complaint".into() }).await.expect("voided");
    assert!(before.is_some() && recorded_cards(&dealer, 2).await.proof() == before);

    // A hand that was played out with the key keeps its proof when it is settled without the key. A hand that is voided
    // during play without the key has no proof.
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    dealer.close().await;
    let dealer = TestDealer::open(db, sealing_key(9)).await;
    dealer.play(TableRequest::Settle { hand: 3 }).await.expect("no chip hangs on a key");
    assert!(recorded_cards(&dealer, 3).await.proof().is_some());
    dealer.close().await;

    let dealer = TestDealer::open(db, sealing_key(1)).await;
    dealer.deal().await;
    dealer.close().await;
    let dealer = TestDealer::open(db, sealing_key(9)).await;
    dealer.play(TableRequest::Void { hand: 4, reason: "the key is lost".into() }).await.expect("voided");
    assert!(recorded_cards(&dealer, 4).await.proof().is_none());

    verify_table(&*dealer.store, TABLE).await.expect("that is no damage");
    dealer.close().await;
}

async fn open_decks_setting_publishes_deck_at_settlement(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, Settings { open_decks: true, ..settings() }, 3).await;

    dealer.play_hand().await;

    let opened = published_decks(&dealer).await;
    let [(record, OpenDeck::Seed(seed))] = &opened[..] else { panic!("{opened:?}") };
    assert!(record.events.iter().any(|event| matches!(event, Event::HandSettled { .. })));
    let cards = recorded_cards(&dealer, 1).await;
    let seed = Seed::new(*seed);
    let deck = OpenedDeck { order: order(&seed).order().to_vec(), from: OpenedFrom::Seed(seed) };
    assert_eq!(deck.verify(cards.of, Root(cards.bond.root)), Ok(()));
    verify_table(&*dealer.store, TABLE).await.expect("whole");
    dealer.close().await;

    // Without the key, the hand is still settled, but its deck is not opened.
    let mut dealer = TestDealer::open(db, sealing_key(1)).await;
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    dealer.close().await;
    let dealer = TestDealer::open(db, sealing_key(9)).await;
    dealer.play(TableRequest::Settle { hand: 2 }).await.expect("settled");
    assert_eq!(published_decks(&dealer).await.len(), 1);
    dealer.close().await;

    // `recover` also opens the deck when it settles an overdue hand, provided that it has the key.
    let mut dealer = TestDealer::open(db, sealing_key(1)).await;
    let due = Settings { settle_after_ms: 1, open_decks: true, ..settings() };
    dealer.change(TableCommand::ChangeSettings(due.into())).await.expect("changed");
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    dealer.close().await;
    tokio::time::sleep(Duration::from_millis(10)).await;

    let folder = tempfile::tempdir().expect("a folder");
    let file = crate::cards::keys::write_key_file(&folder, "key", &[1]);
    let ended = support::command::run(&["recover", "--database", &db.url(), "--key-file", &file]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    let dealer = TestDealer::open(db, sealing_key(9)).await;
    assert_eq!(published_decks(&dealer).await.len(), 2);
    let again = TableCommand::ChangeSettings(Settings { open_decks: true, ..settings() }.into());
    dealer.change(again).await.expect("changed");
    dealer.close().await;

    // A scripted deck has no seed, so its script is published.
    let store = db.store().await;
    let script = Arc::new(|_, hand| Some(razz_dealer::internal::lab::players::deck(1, hand)));
    let mut dealer = TestDealer::with_store(store, sealing_key(1), Decks::Scripted(script));
    dealer.play_hand().await;
    assert_matches!(published_decks(&dealer).await.last(), Some((_, OpenDeck::Script { .. })));
    verify_table(&*dealer.store, TABLE).await.expect("whole");
    dealer.close().await;
}

/// Checks the proofs during and after each hand, with both values of `mucked_hands` (R32).
async fn card_proofs_match_each_viewers_visible_cards(db: &TestDb) {
    use MuckedHands::{Owner, PlayersOfTheHand};
    let mut dealer = TestDealer::with_table(db, settings(), 4).await;
    let mut mucked = 0;

    for (number, history) in (1..=14).zip([PlayersOfTheHand, Owner].into_iter().cycle()) {
        let rules = with_mucked(HouseRules { open_all_in_hands: number % 3 == 0, ..Preset::Wsop.rules() }, history);
        let change = TableCommand::ChangeSettings(Settings { rules, ..settings() }.into());
        dealer.change(change).await.expect("changed");

        let hand = dealer.deal().await;
        check_proofs_for_all_viewers(&dealer, number).await;
        let finished = dealer.play_out(hand).await;
        mucked += finished.view.seats.iter().filter(|seat| seat.showing == ShowdownStatus::Mucked).count();
        check_proofs_for_all_viewers(&dealer, number).await;
        dealer.play(TableRequest::Settle { hand: number }).await.expect("settled");
        check_proofs_for_all_viewers(&dealer, number).await;
        dealer.top_up().await;
    }

    assert!(mucked > 0, "no hand was mucked");
    dealer.close().await;
}

async fn check_proofs_for_all_viewers(dealer: &TestDealer, number: u64) {
    let stranger = Viewer::Player(PlayerId::new("stranger").expect("an id"));
    for viewer in (1..=4).map(viewer).chain([Viewer::Public, stranger]) {
        let HandResponse { id, view: seen, .. } = dealer.hand_as(number, &viewer).await;
        let proofs = dealer.dealer.card_proofs(id, &viewer).await.expect("proofs");

        let of = HandRef(proofs.hand.0);
        let root = Root(seen.deck_root);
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

#[tokio::test(flavor = "multi_thread")]
async fn open_deck_is_published_if_the_hand_is_settled_by_its_deal() {
    let db = TestDb::sqlite();
    let stakes = Stakes::new(chips(500), chips(600), chips(2_000)).expect("stakes");
    let rules = HouseRules { open_all_in_hands: true, ..settings().rules };
    let all_in_by_ante = Settings { open_decks: true, settle_after_ms: 0, ..Settings::new(stakes, rules) };
    let dealer = TestDealer::with_table(&db, all_in_by_ante, 2).await;

    dealer.deal().await;

    let records = dealer.hand_records(1).await;
    assert!(records.iter().map(|record| record.proof.deck.is_some()).eq([false, true]), "{records:#?}");
    dealer.close().await;
    db.reconcile().await;
}
