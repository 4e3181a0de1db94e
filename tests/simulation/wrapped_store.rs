//! An embedder's dealer warns if its wrapper of `Store` hides the staff records.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use support::faults::{Fault, FaultyStore};

#[tokio::test]
async fn new_dealer_warns_only_if_a_wrapper_hides_the_parts() {
    for hides_parts in [false, true] {
        let folder = tempfile::tempdir().expect("a folder");
        let store = SqliteStore::open(&folder.path().join("razz.db")).await.expect("a store");
        let mut wrapper = FaultyStore::new(Arc::new(store), Fault::Block, 0);
        wrapper.hides_parts = hides_parts.into();
        let log_path = folder.path().join("log");
        let logger = tracing_subscriber::fmt().with_writer(std::fs::File::create(&log_path).expect("a file")).finish();

        tracing::subscriber::with_default(logger, || {
            Dealer::new(Arc::new(wrapper), World::system(), SealingKey::new([1; 32]), Decks::OsEntropy)
        });

        let log = std::fs::read_to_string(log_path).expect("the log");
        assert_eq!(log.contains("a wrapper of `Store` must forward `parts`"), hides_parts, "{log}");
    }
}
