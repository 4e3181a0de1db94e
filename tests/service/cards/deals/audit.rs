//! Tests that when an auditor opens a deck, their name, the time and the reason are recorded before the deck is shown.

use razz_dealer::dealer::{DealerError, OpenedHand, RequestContext, TableRequest};
use razz_dealer::engine::{Rejection, TableEvent};
use razz_dealer::fairness::{DeckSecret, Seed, seal};
use razz_dealer::store::SealedDeck;
use support::house::{Ground, House, TABLE, ask_as, context, key, settings};
use support::on_both;

on_both!(a_deck_is_opened_on_the_record, a_deck_that_cannot_be_opened_is_not_recorded_as_opened);

async fn openings(house: &House) -> Vec<(u64, String, String)> {
    let opened = house.table_records().await.into_iter().filter_map(|record| match record.event {
        TableEvent::DeckOpened { hand, auditor, reason, .. } => Some((hand, auditor.to_string(), reason.to_string())),
        _ => None,
    });
    opened.collect()
}

async fn open(house: &House, hand: u64, context: RequestContext) -> Result<OpenedHand, DealerError> {
    house.dealer.open_deck(TABLE, hand, "board".into(), "complaint 17".into(), &context).await
}

async fn refused(house: &House, hand: u64) -> Rejection {
    match open(house, hand, context()).await {
        Err(DealerError::Rejected { why, .. }) => why,
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("the deck was opened"),
    }
}

async fn a_deck_is_opened_on_the_record(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    assert_eq!(refused(&house, 1).await, Rejection::HandUnknown { hand: 1, latest: 0 });
    let hand = house.deal().await;
    assert_eq!(refused(&house, 1).await, Rejection::HandOpen { hand: 1 });
    let played = house.play_out(hand).await;
    // The hand is played out but not settled. It could still be voided, so its deck cannot be opened yet.
    assert_eq!(refused(&house, 1).await, Rejection::HandOpen { hand: 1 });
    house.play(TableRequest::Settle { hand: 1 }).await.expect("settled");
    assert_eq!(openings(&house).await, []);
    let one = open(&house, 1, ask_as("open-1")).await.expect("opened");
    let again = open(&house, 1, ask_as("open-1")).await.expect("the same request");
    assert_eq!((one.deck.order(), one.bond.root), (again.deck.order(), played.view.deck_root));
    open(&house, 1, context()).await.expect("another request");
    let expected = (1, "board".to_owned(), "complaint 17".to_owned());
    assert_eq!(openings(&house).await, [expected.clone(), expected]);
    for seat in &played.view.seats {
        assert!(seat.board.iter().all(|card| one.deck.order().contains(card)));
    }
    house.whole_hand().await;
    open(&house, 1, context()).await.expect("an earlier hand");
    assert_eq!(refused(&house, 3).await, Rejection::HandUnknown { hand: 3, latest: 2 });
    razz_dealer::audit::verify_table(&*house.store, TABLE).await.expect("whole");
    house.close().await;
}

async fn a_deck_that_cannot_be_opened_is_not_recorded_as_opened(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    house.close().await;
    let house = House::over(ground, key(2)).await;
    let refused = house.dealer.open_deck(TABLE, 1, "board".into(), "a test".into(), &context()).await;
    assert!(matches!(refused, Err(DealerError::DeckUnreadable { hand: 1, .. })));
    assert_eq!(openings(&house).await, []);
    house.close().await;
    // Opening also fails if the deck can be decrypted but does not match the hand's commitment.
    let house = House::over(ground, key(1)).await;
    house.close().await;
    let other = DeckSecret::Seed(Seed::new([7; 32]));
    let sealed = seal(&key(1), [3; 24], TABLE.0, 1, &other);
    let store = ground.owner_store().await;
    let own = store.decks(None, 1).await.expect("decks").remove(0);
    let other = SealedDeck { key_id: b"another key".to_vec(), sealed };
    store.reseal_deck(own.hand, &own.deck, &other).await.expect("exchanged");
    store.close().await;
    let house = House::over(ground, key(1)).await;
    let refused = house.dealer.open_deck(TABLE, 1, "board".into(), "a test".into(), &context()).await;
    assert!(matches!(refused, Err(DealerError::DeckUnreadable { hand: 1, .. })));
    assert_eq!(openings(&house).await, []);
    house.close().await;
}
