//! Tests that a dealer that has lost its lease cannot change a webhook's stored state.

use std::time::Duration;

use razz_dealer::internal::evidence::{Head, TreeHash};
use razz_dealer::internal::store::webhooks::{LeaseHolder, WebhookStore};
use support::database::Database;

const HOUR: Duration = Duration::from_hours(1);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn stale_lease_holder_cannot_change_webhook_state() {
    let database = Database::create().await;
    let store = database.connect().await;
    let store: &dyn WebhookStore = &store;
    let [old, new] = [1, 2].map(|id| LeaseHolder { webhook: "books".to_owned(), id: [id; 16] });
    let (from, to) = (Head::default(), Head { size: 3, root: TreeHash([3; 32]) });
    let claim = async |holder: &LeaseHolder, from, end, lease| {
        store.claim_delivery(holder, from, end, lease).await.expect("asked")
    };
    store.register_webhook("books", from).await.expect("registered");

    // The old holder's lease for the first three entries expires at once, and the new holder takes over.
    assert!(claim(&old, from, 3, Duration::ZERO).await);
    assert!(!claim(&new, from, 4, HOUR).await, "a retry has the same entries");
    assert!(claim(&new, from, 3, HOUR).await, "the lease has expired");

    // Nothing that the old holder does has an effect.
    store.register_webhook("books", to).await.expect("ignored");
    store.acknowledge_delivery(&old, to, true).await.expect("ignored");
    store.back_off(&old, Duration::ZERO).await.expect("ignored");
    store.release_lease(&old).await.expect("ignored");
    assert!(!claim(&old, from, 3, HOUR).await);
    let stored = store.load_webhook(&old).await.expect("read").expect("a row");
    assert_eq!((stored.cursor, stored.post_end, stored.failures), (from, Some(3), 0));

    // The new holder's calls do.
    store.acknowledge_delivery(&new, to, false).await.expect("stored");
    assert!(store.load_webhook(&old).await.expect("read").expect("a row").behind_for.is_some(), "more entries wait");
    assert!(!claim(&new, from, 5, HOUR).await, "the cursor has moved");
    store.back_off(&new, HOUR).await.expect("stored");
    assert!(!claim(&new, to, 5, HOUR).await && !claim(&old, to, 5, HOUR).await, "a backoff holds for all");
}
