//! An in-process instance of the service for crash tests. It is never shut down cleanly: its tasks are dropped in the
//! middle of their work.

use std::path::PathBuf;
use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::grpc;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::internal::world::World;
use support::faults::{Fault, FaultyStore};
use support::wait::{TIMEOUT, eventually};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

/// The database that holds the records across restarts.
#[derive(Clone)]
pub enum Storage {
    Sqlite(PathBuf),
    Postgres(String),
}

pub struct Instance {
    pub runtime: Runtime,
    pub client: Client,
    pub store: Arc<FaultyStore>,
}

impl Instance {
    /// Starts a service whose store injects `fault` at the `nth` commit. If `nth` is 0, no fault is injected.
    pub fn start(storage: &Storage, decks: Decks, fault: Fault, nth: u64) -> Instance {
        let runtime = Runtime::new().expect("a runtime");
        let (store, client) = runtime.block_on(async {
            let store = Arc::new(FaultyStore::new(open_store(storage).await, fault, nth));
            let key = SealingKey::new([6; 32]);
            let dealer = Dealer::new(Arc::clone(&store) as Arc<dyn Store>, World::system(), key, decks);
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
            let addr = listener.local_addr().expect("a port");
            tokio::spawn(grpc::serve(listener, Arc::new(dealer), std::future::pending()));
            (store, Client::connect(addr).await.expect("it listens"))
        });
        Instance { runtime, client, store }
    }

    pub fn crash(self) {
        drop((self.client, self.store));
        self.runtime.shutdown_timeout(TIMEOUT);
    }
}

/// Opens the store. An SQLite file may still be locked, because another thread closes the previous instance's
/// connection.
async fn open_store(storage: &Storage) -> Arc<dyn Store> {
    let path = match storage {
        Storage::Postgres(url) => {
            return Arc::new(PostgresStore::open(PostgresSettings::new(url)).await.expect("a store"));
        }
        Storage::Sqlite(path) => path,
    };
    let opened =
        eventually("the previous instance to release the file", async || match SqliteStore::open(path).await {
            Err(StoreError::Held) => None,
            opened => Some(opened.expect("a store")),
        });
    Arc::new(opened.await)
}
