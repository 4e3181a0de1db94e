//! An in-process instance of the service for crash tests. It is never shut down cleanly: its tasks are dropped in the
//! middle of their work.

use std::path::PathBuf;
use std::sync::Arc;

use razz_dealer::client::Client;
use razz_dealer::dealer::{Dealer, Decks};
use razz_dealer::fairness::SealingKey;
use razz_dealer::grpc;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::store::{Store, StoreError};
use razz_dealer::world::World;
use support::faults::{Fault, Faulty};
use support::wait::{PATIENCE, eventually};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

/// The database that holds the records across restarts.
#[derive(Clone)]
pub enum Place {
    File(PathBuf),
    Server(String),
}

pub struct Life {
    pub runtime: Runtime,
    pub client: Client,
    pub store: Arc<Faulty>,
}

impl Life {
    /// Starts a service whose store injects `fault` at the `nth` commit. If `nth` is 0, no fault is injected.
    pub fn begin(place: &Place, decks: Decks, fault: Fault, nth: u64) -> Life {
        let runtime = Runtime::new().expect("a runtime");
        let (store, client) = runtime.block_on(async {
            let store = Arc::new(Faulty::new(open(place).await, fault, nth));
            let key = SealingKey::new([6; 32]);
            let dealer = Dealer::new(Arc::clone(&store) as Arc<dyn Store>, World::system(), key, decks);
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
            let addr = listener.local_addr().expect("a port");
            tokio::spawn(grpc::serve(listener, Arc::new(dealer), std::future::pending()));
            (store, Client::connect(addr).await.expect("it listens"))
        });
        Life { runtime, client, store }
    }

    pub fn end(self) {
        drop((self.client, self.store));
        self.runtime.shutdown_timeout(PATIENCE);
    }
}

/// Opens the store. An SQLite file may still be locked, because another thread closes the previous instance's
/// connection.
async fn open(place: &Place) -> Arc<dyn Store> {
    let path = match place {
        Place::Server(url) => return Arc::new(PostgresStore::open(PostgresSettings::new(url)).await.expect("a store")),
        Place::File(path) => path,
    };
    let opened = eventually("the previous life to release the file", async || match SqliteStore::open(path).await {
        Err(StoreError::Held) => None,
        opened => Some(opened.expect("a store")),
    });
    Arc::new(opened.await)
}
