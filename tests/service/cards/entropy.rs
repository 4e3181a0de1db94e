//! Tests that the dealer does not deal, or fall back to another source, when the operating system provides no
//! randomness.

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, TableRequest};
use razz_dealer::internal::engine::{DeckOrigin, Event, TableCommand, Viewer};
use razz_dealer::internal::record::HandRecord;
use razz_dealer::internal::world::World;
use support::test_dealer::{TABLE, TestDb, chips, context, player, sealing_key, seat, settings};
use support::wallet_of;

#[tokio::test]
async fn deal_fails_until_entropy_is_available() {
    let db = TestDb::sqlite();
    let store = db.store().await;
    let dealer_with = |world| Dealer::new(Arc::clone(&store), world, sealing_key(1), Decks::OsEntropy);
    let dealer = dealer_with(World::without_entropy());
    dealer.create_table(TABLE, settings().into(), &context()).await.expect("a table needs none");
    for number in 1..=2 {
        dealer.deposit(wallet_of(&player(number)), chips(50), &context()).await.expect("a deposit");
        let sit = TableCommand::TakeSeat { seat: Some(seat(number)), player: player(number), chips: chips(50) };
        dealer.change_table(TABLE, sit, &context()).await.expect("a seat");
    }
    let before = dealer.table(TABLE, &Viewer::Public).await.expect("a table").tip;

    let deal = TableRequest::Deal { hand: 1 };
    let deal_context = context();
    let refused = dealer.play(TABLE, &deal_context, &deal, &Viewer::Public).await.expect_err("nothing to shuffle with");

    assert_matches!(refused, DealerError::NoEntropy, "{refused}");
    let table = dealer.table(TABLE, &Viewer::Public).await.expect("a table");
    assert_eq!((table.tip, table.next_hand), (before, 1));

    // The failure was not stored, so the same request succeeds once entropy is available. The record shows where the
    // deck came from.
    let dealer = dealer_with(World::system());
    let hand = dealer.play(TABLE, &deal_context, &deal, &Viewer::Public).await.expect("a deal");
    let records = store.hand(hand.id).await.expect("read").records;
    let first = HandRecord::decode(&records[0].bytes).expect("a record");
    let [Event::HandOpened(opening), ..] = &first.events[..] else { panic!("{first:?} opens no hand") };
    assert_eq!((opening.number, opening.bond.origin), (1, DeckOrigin::OsEntropy));
}
