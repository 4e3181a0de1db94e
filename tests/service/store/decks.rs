//! Tests the storage of sealed decks and the rotation of their keys (promise 3 in `docs/guarantees.md`).

use razz_dealer::internal::fairness::{SealingKey, SealingKeys};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::store::{ResealedDeck, SealedDeck, StoreError, StoredDeck};
use support::model::Model;

use super::{SharedStore, assert_rejected, read_all_pages};

pub(super) async fn deck_is_stored_with_its_hand(store: SharedStore) {
    let mut models = Vec::new();
    for number in 1..=3 {
        models.push(Model::with_open_hand(&*store, number).await);
    }
    let second = &mut models[1];
    second.commit(&*store, second.void("void")).await.expect("voided");

    for limit in 1..=4 {
        let decks =
            read_all_pages(limit, |deck: &StoredDeck| deck.hand, async |after, limit| store.decks(after, limit).await)
                .await;

        assert!(decks.is_sorted_by_key(|deck| deck.hand));
        assert_eq!(decks.len(), models.len());
        for (stored, model) in decks.iter().zip(&models) {
            let hand = model.hand.expect("a hand").id;
            assert_eq!((stored.hand, stored.table, stored.number), (hand, model.id, 1));
            assert_eq!(stored.in_use, model.table.hand().is_open());
            assert_eq!(store.deck(hand).await, Ok(Some(stored.deck.clone())));
            let keys = SealingKeys::from(model.key.clone());
            assert!(keys.open(hand.0, 1, &stored.deck.sealed).is_ok(), "it is the deck of this hand");
        }
    }

    // Only the two open hands need the key.
    assert_eq!(store.keys_in_use().await, Ok(vec![(models[0].key.id().to_vec(), 2)]));
}

pub(super) async fn deck_can_be_resealed_with_another_key(store: SharedStore) {
    let hand = Model::with_open_hand(&*store, 1).await.hand.expect("a hand").id;
    let old = store.deck(hand).await.expect("an answer").expect("a deck");
    let new = SealedDeck { key_id: vec![2; 16], sealed: vec![3; 100] };

    assert_eq!(store.reseal_decks(&[resealed(hand, &old, &new)]).await, Ok(1));
    assert_eq!(store.deck(hand).await, Ok(Some(new.clone())));
    assert_eq!(store.keys_in_use().await, Ok(vec![(new.key_id.clone(), 1)]));

    let newer = SealedDeck { key_id: vec![3; 16], ..new.clone() };
    assert_eq!(store.reseal_decks(&[resealed(hand, &old, &newer)]).await, Ok(0), "it was read before");
    assert_eq!(store.deck(hand).await, Ok(Some(new)));
}

pub(super) async fn retired_key_cannot_seal_decks(store: SharedStore) {
    let mut model = Model::with_open_hand(&*store, 1).await;
    let hand = model.hand.expect("a hand").id;
    let old_key = model.key.id().to_vec();
    let old = store.deck(hand).await.expect("an answer").expect("a deck");
    let new_key = SealingKey::new([2; 32]);
    let new = SealedDeck { key_id: new_key.id().to_vec(), sealed: vec![3; 100] };

    assert_eq!(store.retire_key(&old_key).await, Err(StoreError::KeyNeeded));
    assert_eq!(store.retire_key(&new.key_id).await, Err(StoreError::KeyUnknown));
    assert_eq!(store.reseal_decks(&[resealed(hand, &old, &new)]).await, Ok(1));
    assert_eq!(store.old_keys().await, Ok([(old_key.clone(), false)].into()));
    for _ in 0..2 {
        store.retire_key(&old_key).await.expect("retired, and retired already");
        assert_eq!(store.old_keys().await, Ok([(old_key.clone(), true)].into()));
    }
    assert_eq!(store.retire_key(&new.key_id).await, Err(StoreError::KeyNeeded));

    model.commit(&*store, model.void("void")).await.expect("voided");
    assert_eq!(assert_rejected(&*store, &model, model.deal("deal")).await, StoreError::KeyRetired);
    assert_eq!(store.reseal_decks(&[resealed(hand, &new, &old)]).await, Err(StoreError::KeyRetired));
    model.key = new_key;
    model.commit(&*store, model.deal("deal")).await.expect("dealt with the new key");
}

fn resealed(hand: HandId, old: &SealedDeck, new: &SealedDeck) -> ResealedDeck {
    ResealedDeck { hand, old: old.clone(), new: new.clone() }
}
