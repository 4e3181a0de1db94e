//! Tests that when an auditor opens a deck, their name, the time and the reason are recorded before the deck is shown.

use std::assert_matches;

use razz_dealer::internal::dealer::{DealerError, OpenedHand, RequestContext, TableRequest};
use razz_dealer::internal::engine::{Rejection, TableEvent};
use razz_dealer::internal::fairness::{DeckSecret, Seed, seal};
use razz_dealer::internal::store::{ResealedDeck, SealedDeck};
use support::on_both_stores;
use support::test_dealer::{TABLE, TestDb, TestDealer, context, context_with_id, sealing_key, settings};

on_both_stores!(opening_deck_requires_finished_hand_and_is_recorded, failed_deck_opening_is_not_recorded);

async fn recorded_openings(dealer: &TestDealer) -> Vec<(u64, String, String)> {
    let opened = dealer.table_records().await.into_iter().filter_map(|record| match record.event {
        TableEvent::DeckOpened { hand, auditor, reason, .. } => Some((hand, auditor.to_string(), reason.to_string())),
        _ => None,
    });
    opened.collect()
}

async fn open_deck(dealer: &TestDealer, hand: u64, context: RequestContext) -> Result<OpenedHand, DealerError> {
    dealer.dealer.open_deck(TABLE, hand, "board".into(), "complaint 17".into(), &context).await
}

async fn expect_open_rejected(dealer: &TestDealer, hand: u64) -> Rejection {
    match open_deck(dealer, hand, context()).await {
        Err(DealerError::Rejected { why, .. }) => why,
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("the deck was opened"),
    }
}

async fn opening_deck_requires_finished_hand_and_is_recorded(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;

    assert_eq!(expect_open_rejected(&dealer, 1).await, Rejection::HandUnknown { hand: 1, latest: 0 });
    let hand = dealer.deal().await;
    assert_eq!(expect_open_rejected(&dealer, 1).await, Rejection::HandOpen { hand: 1 });
    let played = dealer.play_out(hand).await;
    // The hand is played out but not settled. It could still be voided, so its deck cannot be opened yet.
    assert_eq!(expect_open_rejected(&dealer, 1).await, Rejection::HandOpen { hand: 1 });
    dealer.play(TableRequest::Settle { hand: 1 }).await.expect("settled");
    assert_eq!(recorded_openings(&dealer).await, []);

    // Two requests and a retry are recorded as two openings.
    let one = open_deck(&dealer, 1, context_with_id("open-1")).await.expect("opened");
    let again = open_deck(&dealer, 1, context_with_id("open-1")).await.expect("the same request");
    assert_eq!((one.deck.order(), one.bond.root), (again.deck.order(), played.view.deck_root));
    open_deck(&dealer, 1, context()).await.expect("another request");
    let expected = (1, "board".to_owned(), "complaint 17".to_owned());
    assert_eq!(recorded_openings(&dealer).await, [expected.clone(), expected]);
    for seat in &played.view.seats {
        assert!(seat.board.iter().all(|card| one.deck.order().contains(card)));
    }

    dealer.play_hand().await;
    open_deck(&dealer, 1, context()).await.expect("an earlier hand");
    assert_eq!(expect_open_rejected(&dealer, 3).await, Rejection::HandUnknown { hand: 3, latest: 2 });

    razz_dealer::internal::audit::verify_table(&*dealer.store, TABLE).await.expect("whole");
    dealer.close().await;
}

async fn failed_deck_opening_is_not_recorded(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    dealer.close().await;

    // This dealer lacks the deck's key.
    let dealer = TestDealer::open(db, sealing_key(2)).await;
    let refused = dealer.dealer.open_deck(TABLE, 1, "board".into(), "a test".into(), &context()).await;
    assert_matches!(refused, Err(DealerError::DeckUnreadable { hand: 1, .. }));
    assert_eq!(recorded_openings(&dealer).await, []);
    dealer.close().await;

    // Opening also fails if the deck can be decrypted but does not match the hand's commitment.
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    dealer.close().await;
    let other = DeckSecret::Seed(Seed::new([7; 32]));
    let sealed = seal(&sealing_key(1), [3; 24], TABLE.0, 1, &other);
    let store = db.owner_store().await;
    let own = store.decks(None, 1).await.expect("decks").remove(0);
    let other = SealedDeck { key_id: b"another key".to_vec(), sealed };
    assert_eq!(store.reseal_decks(&[ResealedDeck { hand: own.hand, old: own.deck, new: other }]).await, Ok(1));
    store.close().await;

    let dealer = TestDealer::open(db, sealing_key(1)).await;
    let refused = dealer.dealer.open_deck(TABLE, 1, "board".into(), "a test".into(), &context()).await;
    assert_matches!(refused, Err(DealerError::DeckUnreadable { hand: 1, .. }));
    assert_eq!(recorded_openings(&dealer).await, []);
    dealer.close().await;
}
