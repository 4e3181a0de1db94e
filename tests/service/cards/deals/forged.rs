//! Tests that the dealer fails with a clear error if a record or deck was tampered with in the database. The
//! `reconcile` tests cover what an audit finds.

use razz_dealer::dealer::{DealerError, TableRequest};
use razz_dealer::fairness::{DeckSecret, SealingKeys, Seed};
use razz_dealer::ledger::HandId;
use razz_dealer::store::SealedDeck;
use support::database::tamper;
use support::house::{Ground, House, key, settings, viewer};
use support::on_both;

on_both!(a_deck_that_was_exchanged_is_never_a_wrong_card);

/// Replaces the encrypted deck in the database with several forgeries, some of them made with the correct key.
async fn a_deck_that_was_exchanged_is_never_a_wrong_card(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    house.deal().await;
    house.close().await;
    let store = ground.owner_store().await;
    let decks = store.decks(None, 10).await.expect("decks");
    store.close().await;
    let [earlier, own] = [1, 2].map(|number| decks.iter().find(|deck| deck.number == number).expect("a deck").clone());
    let (hand, own) = (own.hand, own.deck);
    let other_seed = DeckSecret::Seed(Seed::new([7; 32]));
    let under = |byte: u8| razz_dealer::fairness::seal(&key(byte), [3; 24], hand.0, 2, &other_seed);
    let mut bit = own.sealed.clone();
    bit[60] ^= 1;
    let mut id = own.sealed.clone();
    id[1..17].copy_from_slice(&key(2).id().0);
    let mut version = own.sealed.clone();
    version[0] = 9;
    let cases: Vec<(Vec<u8>, &str)> = vec![
        (bit, "it was changed"),
        (id, "it was changed"),
        (version, "layout 9"),
        (earlier.deck.sealed, "the deck of another hand"),
        (own.sealed[..100].to_vec(), "it has 100 bytes"),
        (under(9), "to --key-file"),
        // This deck is encrypted with the correct key for the correct hand, but does not match the deck root.
        (under(1), "does not match the commitment in the record"),
    ];
    let mut stored = own.clone();
    for (number, (sealed, expected)) in (0..).zip(cases) {
        // The database allows a deck to change only if its key ID changes too.
        let forged = SealedDeck { key_id: vec![number], sealed };
        exchange(ground, hand, &mut stored, forged).await;
        let house = House::over(ground, SealingKeys::new(key(1), [key(2)])).await;
        match house.dealer.hand(hand, &viewer(1)).await {
            Err(DealerError::DeckUnreadable { hand: 2, why }) => assert!(why.contains(expected), "{expected}: {why}"),
            other => panic!("{expected}: {other:?}"),
        }
        house.close().await;
    }
    exchange(ground, hand, &mut stored, own).await;
    let house = House::over(ground, key(1)).await;
    house.dealer.hand(hand, &viewer(1)).await.expect("the true one counts again");
    house.close().await;
}

/// Replaces a hand's stored deck. Connects as the schema owner, because the dealer's role cannot change a deck.
async fn exchange(ground: &Ground, hand: HandId, stored: &mut SealedDeck, other: SealedDeck) {
    let store = ground.owner_store().await;
    store.reseal_deck(hand, stored, &other).await.expect("exchanged");
    store.close().await;
    *stored = other;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_dealer_does_not_go_on_from_a_changed_record() {
    let changes = [
        "UPDATE table_records SET bytes = x'00' WHERE seq = (SELECT seq FROM tables)",
        "UPDATE hand_records SET bytes = x'00' WHERE seq = 1",
    ];
    for change in changes {
        let ground = Ground::file();
        let house = House::seated(&ground, settings(), 2).await;
        house.deal().await;
        house.close().await;
        let Ground::File(folder) = &ground else { unreachable!("it is a file") };
        tamper(&folder.path().join("x.db"), change).await;
        let house = House::over(&ground, key(1)).await;
        let error = house.play(TableRequest::Deal { hand: 2 }).await.expect_err(change);
        assert!(matches!(error, DealerError::Corrupt(_)), "{change}: {error:?}");
        house.close().await;
    }
}
