//! Tests that the dealer fails with a clear error if a record or deck was tampered with in the database. The
//! `reconcile` tests cover what an audit finds.

use std::assert_matches;

use razz_dealer::internal::dealer::{DealerError, TableRequest};
use razz_dealer::internal::fairness::{DeckSecret, SealingKeys, Seed};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::store::{ResealedDeck, SealedDeck};
use support::database::tamper;
use support::test_dealer::{TABLE, TestDb, TestDealer, chips, context, player, sealing_key, settings, viewer};
use support::{on_both_stores, wallet_of};

on_both_stores!(tampered_deck_is_reported_as_unreadable);

/// Replaces the encrypted deck in the database with several forgeries, some of them made with the correct key.
async fn tampered_deck_is_reported_as_unreadable(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    dealer.deal().await;
    dealer.close().await;

    let store = db.owner_store().await;
    let decks = store.decks(None, 10).await.expect("decks");
    store.close().await;
    let [earlier, own] = [1, 2].map(|number| decks.iter().find(|deck| deck.number == number).expect("a deck").clone());
    let hand = own.hand;
    let own = own.deck;

    // An encrypted deck begins with one byte for its layout, and 16 for the ID of its key.
    let other_seed = DeckSecret::Seed(Seed::new([7; 32]));
    let sealed_with =
        |byte: u8| razz_dealer::internal::fairness::seal(&sealing_key(byte), [3; 24], hand.0, 2, &other_seed);
    let mut flipped_bit = own.sealed.clone();
    flipped_bit[60] ^= 1;
    let mut other_key_id = own.sealed.clone();
    other_key_id[1..17].copy_from_slice(&sealing_key(2).id().0);
    let mut unknown_layout = own.sealed.clone();
    unknown_layout[0] = 9;
    let cases: Vec<(Vec<u8>, &str)> = vec![
        (flipped_bit, "it was changed"),
        (other_key_id, "it was changed"),
        (unknown_layout, "layout 9"),
        (earlier.deck.sealed, "the deck of another hand"),
        (own.sealed[..100].to_vec(), "it has 100 bytes"),
        (sealed_with(9), "to --key-file"),
        // This deck is encrypted with the correct key for the correct hand, but does not match the deck root.
        (sealed_with(1), "does not match the commitment in the record"),
    ];

    let mut stored = own.clone();
    for (number, (sealed, expected)) in (0..).zip(cases) {
        // The database allows a deck to change only if its key ID changes too.
        let forged = SealedDeck { key_id: vec![number], sealed };
        replace_deck(db, hand, &mut stored, forged).await;

        let dealer = TestDealer::open(db, SealingKeys::new(sealing_key(1), [sealing_key(2)])).await;
        match dealer.dealer.hand(hand, &viewer(1)).await {
            Err(DealerError::DeckUnreadable { hand: 2, why, .. }) => {
                assert!(why.contains(expected), "{expected}: {why}");
            }
            other => panic!("{expected}: {other:?}"),
        }
        dealer.close().await;
    }

    replace_deck(db, hand, &mut stored, own).await;
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    dealer.dealer.hand(hand, &viewer(1)).await.expect("the true one counts again");
    dealer.close().await;
}

/// Replaces a hand's stored deck. Connects as the schema owner, because the dealer's role cannot change a deck.
async fn replace_deck(db: &TestDb, hand: HandId, stored: &mut SealedDeck, other: SealedDeck) {
    let store = db.owner_store().await;
    assert_eq!(store.reseal_decks(&[ResealedDeck { hand, old: stored.clone(), new: other.clone() }]).await, Ok(1));
    store.close().await;
    *stored = other;
}

#[tokio::test(flavor = "multi_thread")]
async fn dealing_fails_with_corruption_error_after_record_is_tampered_with() {
    let changes = [
        "UPDATE table_records SET bytes = x'00' WHERE seq = (SELECT seq FROM tables)",
        "UPDATE hand_records SET bytes = x'00' WHERE seq = 1",
        "UPDATE tables SET player1 = 'thief'",
    ];

    for change in changes {
        let db = TestDb::sqlite();
        let dealer = TestDealer::with_table(&db, settings(), 2).await;
        dealer.deal().await;
        dealer.close().await;
        let TestDb::Sqlite(folder) = &db else { unreachable!("it is a file") };
        tamper(&folder.path().join("x.db"), change).await;

        let dealer = TestDealer::open(&db, sealing_key(1)).await;
        let error = dealer.play(TableRequest::Deal { hand: 2 }).await.expect_err(change);

        assert_matches!(error, DealerError::Corrupt(_), "{change}: {error:?}");
        dealer.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hand_with_a_swapped_number_or_without_its_deck_shows_no_cards() {
    let swap = "UPDATE hands SET number = number + 10 WHERE number < 3; \
                UPDATE hands SET number = 13 - number WHERE number > 10";
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    for _ in 0..2 {
        dealer.play_hand().await;
    }
    let open = dealer.deal().await.id;
    dealer.close().await;

    db.tamper(swap).await;
    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    let opened = dealer.dealer.open_deck(TABLE, 1, "board".into(), "a complaint".into(), &context()).await;
    assert_matches!(&opened, Err(DealerError::Corrupt(why)) if why.contains("its records disagree"));
    dealer.close().await;

    db.tamper("DELETE FROM hands WHERE number = 3").await;
    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    let shown = dealer.dealer.hand(open, &viewer(1)).await;
    assert_matches!(&shown, Err(DealerError::DeckUnreadable { why, .. }) if why == "it is not in the database");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_payment_builds_on_an_impossible_balance() {
    let db = TestDb::sqlite();
    TestDealer::with_table(&db, settings(), 2).await.close().await;
    db.tamper("PRAGMA ignore_check_constraints = ON; UPDATE wallets SET balance = -5").await;

    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    let paid = dealer.dealer.deposit(wallet_of(&player(1)), chips(100), &context()).await;

    assert_matches!(&paid, Err(DealerError::Corrupt(why)) if why.ends_with("holds -5"));
    dealer.close().await;
}
