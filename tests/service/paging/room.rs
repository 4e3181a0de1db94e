//! A room whose every list changes in each round.

use std::sync::Arc;

use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::engine::Action::{self, BringIn, Call, Check, Complete, Fold, Raise};
use razz_dealer::internal::fairness::SealingKeys;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::requests::{self as ask, fresh_id, player};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::{TestServer, seeded_decks, view};

use super::MIN_PAGES;
use super::past::Past;
use crate::log::feed::{append_leaves_sql, unknown_leaves};
use crate::reports::compare::wait_for_reports;

const FIRST_KEY_COUNT: u8 = 4;
/// Small enough that the new hands of player 1 still add to their quick loss.
const BUY_IN: i64 = 200;

pub struct Room {
    pub server: TestServer,
    pub opened_at: i64,
    /// The ID of the first hand that ended.
    pub first_hand_id: String,
    /// The oldest hand, which stays open at a table of its own.
    pub open_hand: pb::Hand,
    round: u8,
}

/// Returns the ID of the table that is created in `round`. It sorts after the ID of the main table.
fn table_id(round: u8) -> String {
    format!("0198c0de-0000-7000-8000-0000000001{round:02}")
}

fn settings() -> pb::TableSettings {
    let rake = Some(pb::Rake { amount: 1, step: 10, ..Default::default() });
    pb::TableSettings { rake, ..ask::settings(pb::RulesPreset::Pokerstars) }
}

/// Starts a dealer with the keys 1 to `newest_key`. It has the real time, because the database dates the transfers.
async fn start_dealer(store: Arc<dyn Store>, newest_key: u8) -> TestServer {
    let keys = SealingKeys::new(sealing_key(newest_key), (1..newest_key).rev().map(sealing_key));
    let dealer = Dealer::new(Arc::clone(&store), World::system(), keys, seeded_decks(11));
    TestServer::serve(store, Arc::new(dealer), Incoming::from).await
}

/// Starts a dealer whose reports hold the invented past. Placeholders stand for its entries in the signed log.
async fn start_with_past(db: &TestDb, now: i64) -> TestServer {
    let past = Past::invent(now);
    db.store().await.close().await;
    db.tamper(&append_leaves_sql(db, &unknown_leaves(past.entries))).await;
    let server = start_dealer(db.store().await, FIRST_KEY_COUNT).await;

    server.dealer.log().catch_up().await.expect("hashed");
    let head = server.dealer.log().subscribe().borrow().head;
    let reports = server.store.parts().reports;
    let cursor = reports.report_cursor().await.expect("a cursor");
    assert_eq!(reports.add_batch(&cursor, head, &past.batch).await, Ok(true));
    server
}

/// Takes the first legal one of `choices` for the player whose turn it is.
async fn act(server: &mut TestServer, hand: &pb::Hand, choices: [Action; 3]) -> pb::Hand {
    let legal = view(hand).legal;
    let action = choices.into_iter().find(|action| legal.offer(*action).is_some()).expect("an action");
    server.act(ask::act(hand, hand.turn.as_ref().expect("a turn").seat, action)).await
}

impl Room {
    /// Opens the room, and changes it until every list has enough rows.
    pub async fn open(db: &TestDb) -> Room {
        let opened_at = World::system().now();
        let mut server = start_with_past(db, opened_at).await;

        server.create_table(settings()).await;
        server.client.tables.create_table(ask::create(&table_id(0), settings())).await.expect("a table");
        for number in [1, 2] {
            server.deposit(number, 10_000).await;
            for table_id in [table_id(0), ask::TABLE.to_owned()] {
                let seat = pb::TakeSeatRequest { table_id, ..ask::take_seat(number, BUY_IN) };
                server.client.tables.take_seat(seat).await.expect("a seat");
            }
        }
        let dealt = server.client.dealer.deal(pb::DealRequest { table_id: table_id(0), ..ask::deal(1) }).await;
        let open_hand = dealt.expect("a deal").into_inner().hand.expect("a hand");

        let mut room = Room { server, opened_at, first_hand_id: String::new(), open_hand, round: 0 };
        for _ in 0..MIN_PAGES {
            room.change().await;
        }
        room
    }

    /// Replaces the dealer with one that has no cached reports, and that lists a new key first.
    pub async fn restart_with_new_key(self) -> Room {
        let store = self.server.stop_server().await;
        Room { server: start_dealer(store, FIRST_KEY_COUNT + 1).await, ..self }
    }

    /// Adds rows to the lists and changes their old rows, and waits until the reports include all of that.
    pub async fn change(&mut self) {
        self.round += 1;

        self.change_tables().await;
        self.change_wallets().await;
        self.change_seats().await;
        self.play().await;
        self.suspend_players().await;

        wait_for_reports(&mut self.server.client).await;
    }

    async fn change_tables(&mut self) {
        let tables = &mut self.server.client.tables;
        tables.create_table(ask::create(&table_id(self.round), settings())).await.expect("a table");

        // Close the table with which the first page ended, and then one that is not listed yet.
        let table_id = match self.round {
            4 => table_id(3),
            5 => table_id(1),
            _ => return,
        };
        tables.close_table(pb::CloseTableRequest { table_id, ..ask::close_table() }).await.expect("closed");
    }

    /// Creates wallets that sort before and after all others, and pays into an old one.
    async fn change_wallets(&mut self) {
        let first = format!("a{}", 9 - self.round);
        let last = format!("z{}", self.round);

        for (player_id, currency) in [(&first, ""), (&last, ""), (&player(1), first.as_str()), (&player(1), "")] {
            let deposit =
                pb::DepositRequest { player_id: player_id.clone(), currency: currency.into(), ..ask::deposit(1, 7) };
            self.server.client.wallets.deposit(deposit).await.expect("a deposit");
        }
    }

    /// Player 1 ends their newest session, begins another one, and adds chips to an old one.
    async fn change_seats(&mut self) {
        let tables = &mut self.server.client.tables;
        tables.leave_seat(ask::leave_seat(1)).await.expect("left");
        tables.take_seat(ask::take_seat(1, BUY_IN)).await.expect("a seat");
        tables.add_chips(pb::AddChipsRequest { table_id: table_id(0), ..ask::add_chips(1, 5) }).await.expect("chips");
    }

    /// Continues the open hand, lets player 1 lose a new hand to player 2, and opens two decks.
    async fn play(&mut self) {
        self.open_hand = act(&mut self.server, &self.open_hand, [BringIn, Check, Call]).await;

        let mut hand = self.server.deal().await;
        while let Some(turn) = &hand.turn {
            let choices = if turn.seat == 1 { [Complete, Raise, Fold] } else { [BringIn, Raise, Call] };
            hand = act(&mut self.server, &hand, choices).await;
        }
        if self.round == 1 {
            self.first_hand_id.clone_from(&hand.hand_id);
        }

        for hand_id in [&self.first_hand_id, &hand.hand_id] {
            self.server.client.audits.open_deck(ask::open_deck(hand_id)).await.expect("opened");
        }
    }

    async fn suspend_players(&mut self) {
        for player_id in ["suspect", "other"] {
            let suspend = pb::SuspendPlayerRequest {
                player_id: player_id.to_owned(),
                reason: "a check".to_owned(),
                case_id: format!("case-{}", self.round),
                allow_no_wallet: true,
                request_id: fresh_id(),
                ..Default::default()
            };
            self.server.client.staff.suspend_player(suspend).await.expect("suspended");
        }
    }
}
