//! A fixture for tables whose hands are not settled immediately when play ends.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Event;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::record::HandRecord;
use razz_dealer::internal::store::{Position, Store};
use razz_dealer::pb;
use support::six_max::{Reply, Request, SixMaxTable, next_request, send_ok, set_up_table};
use support::test_dealer::TestDb;

/// A table of six players. Its hands are settled on request, or once `settle_after` has passed.
pub struct BotTable {
    pub six_max: SixMaxTable,
    pub bots: Bots,
    pub last: Option<Reply>,
    /// The ID of the request that settled the latest hand.
    pub settle_request_id: String,
}

impl BotTable {
    pub fn new(number: u8, settle_after_ms: u32) -> BotTable {
        let bots = Bots::new(u64::from(number));
        // Use deep stacks. The decks are random, so a player could otherwise win all the chips and prevent the next
        // deal.
        BotTable {
            six_max: SixMaxTable::new(number, 20_000, settle_after_ms),
            bots,
            last: None,
            settle_request_id: String::new(),
        }
    }

    pub fn id(&self) -> TableId {
        self.six_max.table_id()
    }

    pub async fn seat_players(&mut self, client: &mut Client) {
        set_up_table(client, &mut self.six_max).await;
    }

    /// Plays the open hand until it is played out. Deals a new hand if none is open.
    pub async fn play_out(&mut self, client: &mut Client) {
        let table = self.six_max.get_table(client, "").await.expect("a table");
        if table.hand.is_none_or(|latest| latest.status() != pb::HandStatus::Playing) {
            self.last = Some(send_ok(client, &self.six_max.deal(table.next_hand_number)).await);
        }
        while self.latest_hand().status() != pb::HandStatus::PlayedOut {
            let request = next_request(&mut self.six_max, &mut self.bots, self.last.as_ref().expect("a hand"));
            self.last = Some(send_ok(client, &request).await);
        }
    }

    /// Returns the hand in the last response.
    pub fn latest_hand(&self) -> &pb::Hand {
        self.last.as_ref().and_then(|last| last.hand.as_ref()).expect("a hand")
    }

    /// Builds a request to settle the latest hand.
    pub fn settle_request(&mut self) -> Request {
        let latest = self.latest_hand().clone();
        self.six_max.settle(&latest)
    }

    pub async fn settle(&mut self, client: &mut Client) {
        let request = self.settle_request();
        let done = send_ok(client, &request).await;
        request.id().clone_into(&mut self.settle_request_id);
        self.last = Some(done);
        assert_eq!(self.latest_hand().status(), pb::HandStatus::Settled);
    }

    /// Returns each seated player's chips.
    pub async fn chips(&self, client: &mut Client) -> Vec<i64> {
        let table = self.six_max.get_table(client, "").await.expect("a table");
        table.players.iter().map(|player| player.chips).collect()
    }
}

/// Returns the stored position of a table and its latest hand.
pub async fn position(store: &dyn Store, table: TableId) -> Position {
    let stored = store.table(table).await.expect("read").expect("a table");
    store.position(table, stored.latest.map(|latest| latest.id)).await.expect("read").expect("a table")
}

/// Returns the stored position of each table.
pub async fn positions(db: &TestDb, tables: &[BotTable]) -> Vec<Position> {
    let store = db.store().await;
    let mut positions = Vec::new();
    for table in tables {
        positions.push(position(&*store, table.id()).await);
    }
    store.close().await;
    positions
}

/// Returns the actor and request ID of each settlement at the table.
pub async fn settlements(store: &dyn Store, table: TableId) -> Vec<(String, String)> {
    let hands = store.hands_of(table, 0, u32::MAX).await.expect("the hands");
    let records = hands.iter().flat_map(|hand| &hand.records);
    let records = records.map(|stored| HandRecord::decode(&stored.record.bytes).expect("a record"));
    let settles = |event: &Event| matches!(event, Event::HandSettled { .. });
    let settled = records.filter(|record| record.events.iter().any(settles));
    settled.map(|record| (record.origin.actor, record.origin.request_id)).collect()
}
