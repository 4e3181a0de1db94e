//! A fixture for tables whose hands are not settled immediately when play ends.

use razz_dealer::client::Client;
use razz_dealer::engine::Event;
use razz_dealer::lab::players::Bots;
use razz_dealer::ledger::TableId;
use razz_dealer::pb;
use razz_dealer::record::HandRecord;
use razz_dealer::store::{Position, Store};
use support::house::Ground;
use support::sixes::{Done, Request, Sixes, next, seated, sent};

/// A table of six players. Its hands are settled on request, or once `settle_after` has passed.
pub struct Table {
    pub sixes: Sixes,
    pub bots: Bots,
    pub last: Option<Done>,
    /// The ID of the request that settled the latest hand.
    pub settled: String,
}

impl Table {
    pub fn new(number: u8, settle_after_ms: u32) -> Table {
        let bots = Bots::new(u64::from(number));
        // Use deep stacks. The decks are random, so a player could otherwise win all the chips and prevent the next
        // deal.
        Table { sixes: Sixes::new(number, 20_000, settle_after_ms), bots, last: None, settled: String::new() }
    }

    pub fn id(&self) -> TableId {
        self.sixes.table()
    }

    pub async fn seat(&mut self, client: &mut Client) {
        seated(client, &mut self.sixes).await;
    }

    /// Plays the open hand until it is played out. Deals a new hand if none is open.
    pub async fn play_out(&mut self, client: &mut Client) {
        let table = self.sixes.shown(client, "").await.expect("a table");
        if table.hand.is_none_or(|latest| latest.status() != pb::HandStatus::Playing) {
            self.last = Some(sent(client, &self.sixes.deal(table.next_hand_number)).await);
        }
        while self.latest().status() != pb::HandStatus::PlayedOut {
            let request = next(&mut self.sixes, &mut self.bots, self.last.as_ref().expect("a hand"));
            self.last = Some(sent(client, &request).await);
        }
    }

    /// Returns the hand in the last response.
    pub fn latest(&self) -> &pb::Hand {
        self.last.as_ref().and_then(|last| last.hand.as_ref()).expect("a hand")
    }

    /// Builds a request to settle the latest hand.
    pub fn settlement(&mut self) -> Request {
        let latest = self.latest().clone();
        self.sixes.settle(&latest)
    }

    pub async fn settle(&mut self, client: &mut Client) {
        let request = self.settlement();
        let done = sent(client, &request).await;
        request.id().clone_into(&mut self.settled);
        self.last = Some(done);
        assert_eq!(self.latest().status(), pb::HandStatus::Settled);
    }

    /// Returns each seated player's chips.
    pub async fn chips(&self, client: &mut Client) -> Vec<i64> {
        let table = self.sixes.shown(client, "").await.expect("a table");
        table.players.iter().map(|player| player.chips).collect()
    }
}

/// Returns the stored position of a table and its latest hand.
pub async fn position(store: &dyn Store, table: TableId) -> Position {
    let stored = store.table(table).await.expect("read").expect("a table");
    store.position(table, stored.latest.map(|latest| latest.id)).await.expect("read").expect("a table")
}

/// Returns the stored position of each table.
pub async fn positions(ground: &Ground, tables: &[Table]) -> Vec<Position> {
    let store = ground.store().await;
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
