//! Tests that the store detects duplicate requests, and never mistakes a different request for a duplicate.

use razz_dealer::internal::store::{Commit, RequestKey, StoreError};
use support::model::{Model, request_key};
use support::wallet_of;

use super::{SharedStore, assert_rejected};

/// Changes a commit so that its request comes from a different caller.
fn with_other_caller(mut commit: Commit) -> Commit {
    let request = match &mut commit {
        Commit::Table(change) => &mut change.request,
        Commit::Transfer(transfer) => &mut transfer.request,
        other => panic!("{other:?} has its request in its record"),
    };
    "another".clone_into(&mut request.actor);
    commit
}

pub(super) async fn request_id_is_unique_per_caller_and_stream(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[100, 100]).await;

    model.commit(&*store, model.sit_out(1, "a")).await.expect("a new id");
    assert_eq!(assert_rejected(&*store, &model, model.sit_out(2, "a")).await, StoreError::DuplicateRequest);
    model.commit(&*store, with_other_caller(model.sit_out(2, "a"))).await.expect("another caller may use it");

    model.commit(&*store, model.deposit(1, "a", 10)).await.expect("a wallet has ids of its own");
    for again in [model.deposit(1, "a", 10), model.withdraw(1, "a", 10)] {
        assert_eq!(assert_rejected(&*store, &model, again).await, StoreError::DuplicateRequest);
    }
    model.commit(&*store, with_other_caller(model.deposit(1, "a", 10))).await.expect("another caller may use it");
    model.commit(&*store, model.deposit(2, "a", 10)).await.expect("for another wallet too");

    // Leaving moves chips to the wallet, but the request ID belongs to the table.
    model.commit(&*store, model.leave(1, "b")).await.expect("left");
    assert_eq!(assert_rejected(&*store, &model, model.leave(2, "b")).await, StoreError::DuplicateRequest);
    model.commit(&*store, model.deposit(1, "b", 10)).await.expect("a new id for this wallet");

    let mut other = Model::with_players(&*store, 2, &[100]).await;
    other.commit(&*store, other.sit_out(1, "a")).await.expect("another table has ids of its own");
}

/// Two IDs whose hashes are partly equal. An earlier version compared only that part, and treated them as the same ID.
const COLLIDING_IDS: [&str; 2] = ["192bcbf060880e5f", "117e5e12683a8da2"];

pub(super) async fn request_ids_are_compared_exactly(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[100]).await;
    let player = model.player(1);

    for id in COLLIDING_IDS.into_iter().chain(["A", "a", "a ", "é", "e\u{301}"]) {
        assert_eq!(store.table_request(model.id, &request_key(id)).await, Ok(None), "{id:?}");
        assert_eq!(store.wallet_request(&wallet_of(&player), &request_key(id)).await, Ok(None), "{id:?}");

        model.commit(&*store, model.sit_out(1, id)).await.unwrap_or_else(|error| panic!("{id:?}: {error}"));
        model.commit(&*store, model.deposit(1, id, 1)).await.unwrap_or_else(|error| panic!("{id:?}: {error}"));

        let found = store.table_request(model.id, &request_key(id)).await.expect("an answer").expect("the record");
        assert_eq!(found.tip(), model.tip, "{id:?}");
        let found =
            store.wallet_request(&wallet_of(&player), &request_key(id)).await.expect("an answer").expect("the record");
        assert_eq!(found.tip(), model.wallets[&wallet_of(&player)].tip, "{id:?}");

        let other_caller = RequestKey { actor: "another".to_owned(), id: id.to_owned() };
        assert_eq!(store.table_request(model.id, &other_caller).await, Ok(None), "{id:?}");
        assert_eq!(store.wallet_request(&wallet_of(&player), &other_caller).await, Ok(None), "{id:?}");
    }

    // The initial deposit's request ID belongs only to the wallet, and the buy-in's only to the table.
    assert_eq!(store.table_request(model.id, &request_key("deposit")).await, Ok(None));
    assert_eq!(store.wallet_request(&wallet_of(&player), &request_key("sit 1")).await, Ok(None));
}
