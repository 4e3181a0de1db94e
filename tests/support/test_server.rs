//! The test server: an in-process dealer that serves gRPC on a local port, with a client and helpers for common calls.

use std::net::SocketAddr;
use std::sync::Arc;

use razz_dealer::internal::client::{Client, view_of};
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::engine::View;
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::grpc::{self, Incoming};
use razz_dealer::internal::lab::players::{Bots, deck};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tonic::transport::Channel;

use crate::requests::{
    ONE_HOUR, TABLE, act, add_chips, create, deal, deposit, get_hand, get_table, player, settings, settle, take_seat,
    update,
};
use crate::test_dealer::TestDb;
use crate::timeouts::tolerate_busy_machine;
use crate::wait::WithTimeout;

/// Returns scripted decks that are derived from `seed`.
pub fn seeded_decks(seed: u64) -> Decks {
    Decks::Scripted(Arc::new(move |_, hand| Some(deck(seed, hand))))
}

pub struct TestServer {
    pub store: Arc<dyn Store>,
    pub dealer: Arc<Dealer>,
    /// A client that sends no token.
    pub client: Client,
    pub bots: Bots,
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    task: JoinHandle<anyhow::Result<()>>,
}

impl TestServer {
    /// Starts a server on an empty SQLite database, with a scripted clock and the decks of seed 11.
    pub async fn start() -> TestServer {
        // The temporary folder is deleted here, but the store can still use its open files.
        let store = TestDb::sqlite().store().await;
        TestServer::with_store(store).await
    }

    /// Starts a server on `store`, with a scripted clock and the decks of seed 11.
    pub async fn with_store(store: Arc<dyn Store>) -> TestServer {
        let world = World::scripted(1_750_000_000_000_000, 1000, 11);
        let key = SealingKey::new(world.random().expect("scripted"));
        let dealer = Dealer::new(Arc::clone(&store), world, key, seeded_decks(11));
        TestServer::serve(store, Arc::new(dealer), Incoming::from).await
    }

    /// Like [`TestServer::with_store`], but with the real time.
    pub async fn with_system_clock(store: Arc<dyn Store>) -> TestServer {
        let dealer = Dealer::new(Arc::clone(&store), World::system(), SealingKey::new([1; 32]), seeded_decks(11));
        TestServer::serve(store, Arc::new(dealer), Incoming::from).await
    }

    /// Serves `dealer` on a free port. `incoming` determines how connections are accepted.
    pub async fn serve(
        store: Arc<dyn Store>,
        dealer: Arc<Dealer>,
        incoming: impl FnOnce(TcpListener) -> Incoming,
    ) -> TestServer {
        tolerate_busy_machine();

        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let (stop, stopped) = oneshot::channel();
        let until = async move { drop(stopped.await) };
        let task = tokio::spawn(grpc::serve(incoming(listener), Arc::clone(&dealer), until));
        let client = Client::connect(address).await.expect("a client");
        TestServer { store, dealer, client, bots: Bots::new(11), address, stop, task }
    }

    /// Starts a server with a table of three players, who each have 200 chips at the table and 300 in their wallet.
    /// Unless `paid_at_once` is set, hands wait for `Settle`.
    pub async fn with_table(rules: pb::RulesPreset, paid_at_once: bool) -> TestServer {
        let mut server = TestServer::start().await;
        server.seat_three(rules, paid_at_once).await;
        server
    }

    /// Creates the table and seats three players, who each deposit 500 chips and buy in for 200.
    pub async fn seat_three(&mut self, rules: pb::RulesPreset, paid_at_once: bool) {
        let settle_after = if paid_at_once { None } else { ONE_HOUR };
        self.create_table(pb::TableSettings { settle_after, ..settings(rules) }).await;
        for seat in 1..=3 {
            self.deposit(seat, 500).await;
            self.client.tables.take_seat(take_seat(seat, 200)).await.expect("a seat");
        }
    }

    /// Creates the table with `settings`.
    pub async fn create_table(&mut self, settings: pb::TableSettings) -> pb::Table {
        let response = self.client.tables.create_table(create(TABLE, settings)).await.expect("a table");
        response.into_inner().table.expect("a table")
    }

    /// Updates the table settings that are listed in `paths`.
    pub async fn update_table(&mut self, settings: pb::TableSettings, paths: &[&str]) -> pb::Table {
        let response = self.client.tables.update_table(update(settings, paths)).await.expect("updated");
        response.into_inner().table.expect("a table")
    }

    /// The address on which the server listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Opens a separate connection, for calls that `Client` does not offer.
    pub async fn channel(&self) -> Channel {
        let channel = Channel::from_shared(format!("http://{}", self.address)).expect("an address");
        channel.connect().await.expect("connected")
    }

    pub async fn deposit(&mut self, number: i32, amount: i64) {
        self.client.wallets.deposit(deposit(number, amount)).await.expect("a deposit");
    }

    /// Deals the next hand.
    pub async fn deal(&mut self) -> pb::Hand {
        let next = self.table().await.next_hand_number;
        let response = self.client.dealer.deal(deal(next)).await.expect("a deal");
        response.into_inner().hand.expect("a hand")
    }

    pub async fn act(&mut self, act: pb::ActRequest) -> pb::Hand {
        self.client.dealer.act(act).await.expect("an act").into_inner().hand.expect("a hand")
    }

    pub async fn settle(&mut self, hand_id: &str) -> pb::Hand {
        let response = self.client.dealer.settle(settle(hand_id)).await.expect("a settlement");
        response.into_inner().hand.expect("a hand")
    }

    /// Fetches a hand as `as_player` sees it. An empty `as_player` gives the public view.
    pub async fn hand(&mut self, hand_id: &str, as_player: &str) -> pb::Hand {
        let response = self.client.dealer.get_hand(get_hand(hand_id, as_player)).await.expect("a hand");
        response.into_inner().hand.expect("a hand")
    }

    /// Fetches the public view of the latest hand.
    pub async fn latest_hand(&mut self) -> pb::Hand {
        self.table().await.hand.expect("a hand")
    }

    /// Lets a bot choose the next action. Returns `None` if no player has to act.
    pub fn choose_action(&mut self, hand: &pb::Hand) -> Option<pb::ActRequest> {
        let (_, action) = self.bots.choose(&view(hand))?;
        Some(pb::ActRequest { player_id: hand.turn.as_ref()?.player_id.clone(), ..act(hand, 0, action) })
    }

    /// Plays the hand with bots until no player has to act.
    pub async fn play_out(&mut self, mut hand: pb::Hand) -> pb::Hand {
        while let Some(act) = self.choose_action(&hand) {
            hand = self.act(act).await;
        }
        hand
    }

    /// Returns the balance of a player's wallet.
    pub async fn balance(&mut self, player_id: &str) -> i64 {
        let get = pb::GetWalletRequest { player_id: player_id.to_owned(), ..Default::default() };
        let response = self.client.wallets.get_wallet(get).await.expect("a wallet");
        response.into_inner().wallet.expect("a wallet").balance
    }

    /// Returns the wallet balances of players 1 to 8, followed by that of the house.
    pub async fn balances(&mut self) -> Vec<i64> {
        let mut balances = Vec::new();
        for player_id in (1..=8).map(player).chain(["house".to_owned()]) {
            balances.push(self.balance(&player_id).await);
        }
        balances
    }

    /// Asserts that an audit of the whole database has no findings, and returns the total chips in wallets and at
    /// tables.
    pub async fn total_chips(&mut self) -> i64 {
        let mut responses = self.client.audits.reconcile(pb::ReconcileRequest::default()).await.expect("it starts");
        loop {
            let response = responses
                .get_mut()
                .message()
                .with_timeout("a message")
                .await
                .expect("no error")
                .expect("a summary at the end");
            assert_eq!(response.findings, []);
            if let Some(summary) = response.summary {
                return summary.total_chips;
            }
        }
    }

    pub async fn snapshot(&mut self) -> StateSnapshot {
        let table = self.client.tables.get_table(get_table(TABLE)).await.ok();
        StateSnapshot { table: table.and_then(|response| response.into_inner().table), balances: self.balances().await }
    }

    pub async fn table(&mut self) -> pb::Table {
        self.client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table.expect("a table")
    }

    /// Tops up every occupied seat to 200 chips.
    pub async fn top_up(&mut self) {
        for seated in self.table().await.players {
            let missing = 200 - seated.chips;
            if missing > 0 {
                self.deposit(seated.seat, missing).await;
                self.client.tables.add_chips(add_chips(seated.seat, missing)).await.expect("chips");
            }
        }
    }

    /// Stops the server, and leaves the store open.
    pub async fn stop_server(self) -> Arc<dyn Store> {
        drop(self.client);
        // Sending fails if the server has already exited. The next line then reports its error.
        let _ = self.stop.send(());
        self.task.with_timeout("the server to stop").await.expect("joined").expect("a clean end");
        self.store
    }

    /// Stops the server and closes the store.
    pub async fn stop(self) {
        self.stop_server().await.close().await;
    }
}

pub fn view(hand: &pb::Hand) -> View {
    view_of(hand).expect("a readable hand")
}

pub fn seat(hand: &pb::Hand, number: i32) -> &pb::HandPlayer {
    hand.players.iter().find(|player| player.seat == number).expect("a seat")
}

/// Returns the down cards of `player`, with `??` for each hidden card.
pub fn down_cards(player: &pb::HandPlayer) -> Vec<String> {
    let down = player.cards.iter().enumerate().filter(|(place, _)| [0, 1, 6].contains(place));
    down.map(|(_, card)| card.clone()).collect()
}

/// A snapshot of everything that a rejected request must leave unchanged. `table` includes the latest hand.
#[derive(Debug, PartialEq)]
pub struct StateSnapshot {
    pub table: Option<pb::Table>,
    pub balances: Vec<i64>,
}
