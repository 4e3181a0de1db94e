//! A test server that requires authentication, and helpers that issue tokens for it.

use std::fs;
use std::net::SocketAddr;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::grpc::{Callers, ConnectionSettings, Incoming};
use razz_dealer::internal::identity::{Caller, Role, SigningKey, TokenRules};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use serde_json::json;
use support::test_server::TestServer;
use tempfile::TempDir;
use zeroize::Zeroizing;

pub use support::requests::TABLE;

/// Returns the audience and issuer that the server requires in a token.
pub fn token_rules() -> TokenRules {
    TokenRules { audience: "razz-dealer".to_owned(), issuer: Some("tests".to_owned()) }
}

/// Returns a deterministic signing key whose seed repeats `byte`.
pub fn signing_key(byte: u8) -> SigningKey {
    SigningKey::new(&Zeroizing::new([byte; 32])).expect("a key")
}

/// Returns the current time in microseconds since the Unix epoch.
pub fn now_micros() -> i64 {
    World::system().now()
}

/// Issues a token for `name` and `roles` that is signed with `signing_key` and expires after `seconds`.
pub fn issue_token(key: &SigningKey, roles: &[Role], name: &str, seconds: i64) -> String {
    let caller = Caller::new(name, roles.to_vec(), Some(Micros(now_micros() + seconds * 1_000_000))).expect("a caller");
    key.issue(&caller, &token_rules(), Micros(now_micros())).expect("a token")
}

/// A test server that requires a token from its callers.
pub struct AuthServer {
    server: TestServer,
    folder: TempDir,
}

impl Deref for AuthServer {
    type Target = TestServer;

    fn deref(&self) -> &TestServer {
        &self.server
    }
}

impl AuthServer {
    /// Starts a server on a new SQLite database. The server accepts tokens signed with key 1.
    pub async fn start() -> AuthServer {
        AuthServer::with_settings(ConnectionSettings::default()).await
    }

    /// Like [`AuthServer::start`], but with these settings for connections.
    pub async fn with_settings(settings: ConnectionSettings) -> AuthServer {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Arc::new(SqliteStore::open(&folder.path().join("x.db")).await.expect("a store"));
        AuthServer::start_in(folder, store, settings).await
    }

    /// Starts a server on `store`. The server accepts tokens signed with key 1.
    pub async fn with_store(store: Arc<dyn Store>) -> AuthServer {
        AuthServer::start_in(tempfile::tempdir().expect("a folder"), store, ConnectionSettings::default()).await
    }

    async fn start_in(folder: TempDir, store: Arc<dyn Store>, settings: ConnectionSettings) -> AuthServer {
        let dealer = Dealer::new(store.clone(), World::system(), SealingKey::new([5; 32]), Decks::OsEntropy);
        let dealer = Arc::new(dealer.with_log_keys(vec![crate::log::evidence::signer()]));
        dealer.log().sign_first_checkpoint().await.expect("the log starts");
        let path = folder.path().join("keys.json");
        fs::write(&path, json!({ "keys": [signing_key(1).public()] }).to_string()).expect("written");
        let callers = Callers::with_tokens(&path, token_rules(), World::system()).expect("keys");
        let incoming = |listener| {
            Incoming::new(listener, settings).expect("valid settings").with_callers(callers).with_http_json(true)
        };
        AuthServer { server: TestServer::serve(store, dealer, incoming).await, folder }
    }

    /// Returns the path of the key set file that the server reads.
    pub fn key_set_path(&self) -> PathBuf {
        self.folder.path().join("keys.json")
    }

    /// Connects a client with a token for `name` and `roles`.
    pub async fn client(&self, roles: &[Role], name: &str) -> Client {
        self.client_with_token(&issue_token(&signing_key(1), roles, name, 3600)).await
    }

    /// Connects a client that authenticates with `token`.
    pub async fn client_with_token(&self, token: &str) -> Client {
        self.client_at(self.address(), token).await
    }

    /// Connects a client with `token` to `address`, which may be that of a proxy.
    pub async fn client_at(&self, address: SocketAddr, token: &str) -> Client {
        let file = tempfile::NamedTempFile::new_in(self.folder.path()).expect("a file");
        let (_, path) = file.keep().expect("it stays");
        fs::write(&path, token).expect("written");
        Client::connect(Address::from(address).with_token(Some(path))).await.expect("a client")
    }

    /// Creates a table, seats ann and bob, deals a hand, and returns its public view.
    pub async fn deal(&self) -> pb::Hand {
        let mut platform = self.client(&[Role::Platform, Role::Cashier], "lobby").await;
        let settings = pb::TableSettings {
            stakes: Some(pb::Stakes { small_bet: 10, ..pb::Stakes::default() }),
            rules: Some(pb::HouseRules { preset: pb::RulesPreset::FullTilt.into(), ..pb::HouseRules::default() }),
            rake: Some(pb::Rake { none: true, ..pb::Rake::default() }),
            ..pb::TableSettings::default()
        };
        let table_id = TABLE.to_owned();
        let request_id = "create".to_owned();
        let create = pb::CreateTableRequest { table_id, settings: Some(settings), request_id };
        platform.tables.create_table(create).await.expect("a table");

        for player in ["ann", "bob"] {
            let player_id = player.to_owned();
            let request_id = player.to_owned();
            let deposit = pb::DepositRequest { player_id, amount: 1000, request_id, ..Default::default() };
            platform.wallets.deposit(deposit).await.expect("chips");
            let player_id = player.to_owned();
            let request_id = player.to_owned();
            let table_id = TABLE.to_owned();
            let seat = pb::TakeSeatRequest {
                table_id,
                player_id,
                buy_in: 500,
                seat: 0,
                request_id,
                ..pb::TakeSeatRequest::default()
            };
            platform.tables.take_seat(seat).await.expect("a seat");
        }

        let deal = pb::DealRequest {
            table_id: TABLE.to_owned(),
            hand_number: 1,
            request_id: "deal".to_owned(),
            during_pause: false,
        };
        platform.dealer.deal(deal).await.expect("a hand").into_inner().hand.expect("a hand")
    }

    /// Stops the server and closes its store.
    pub async fn close(self) {
        self.server.stop().await;
    }

    /// Stops the server and returns its temporary directory. The files remain until the directory is dropped.
    pub async fn stop(self) -> TempDir {
        self.server.stop_server().await;
        self.folder
    }
}
