//! A dealer with a wrong system clock does no harm, because dealers use the database's clock.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, Decks, IdleHands};
use razz_dealer::internal::engine::{Settings, Status, Viewer};
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::Store;
use support::database::Database;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TestDealer, context, sealing_key, settings};

use super::{create_seated_table, deal, next_action, table_id};

const HOUR_MICROS: i64 = 3_600_000_000;
const HALF_HOUR_MS: u32 = 1_800_000;

/// Plays a hand until only its settlement remains.
async fn play_out(dealer: &Dealer, number: u8, settle_after_ms: u32) {
    create_seated_table(dealer, number, Settings { settle_after_ms, ..settings() }).await;
    let mut hand = deal(dealer, number, 1).await;
    let mut bots = Bots::new(3);
    while let Some(act) = next_action(&mut bots, &hand) {
        hand = dealer.play(table_id(number), &context(), &act, &Viewer::Public).await.expect("a legal action");
    }
}

async fn settle_overdue_hands(dealer: &TestDealer) -> u32 {
    dealer.dealer.settle_overdue(&mut IdleHands::default()).await.expect("looked at").settled
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn wrong_system_clock_does_not_shift_settlement_times() {
    let database = Database::create().await;
    let store = database.store().await as Arc<dyn Store>;
    let faulty = Arc::new(FaultyStore::new(Arc::clone(&store), Fault::Block, 0));
    let wrong = TestDealer::with_store(Arc::clone(&faulty) as Arc<dyn Store>, sealing_key(1), Decks::OsEntropy);
    let right = TestDealer::with_store(store, sealing_key(1), Decks::OsEntropy);

    for (waiting_table, due_table, ahead) in [(1, 2, HOUR_MICROS), (3, 4, -HOUR_MICROS)] {
        faulty.clock_offset.store(ahead, Ordering::Relaxed);
        play_out(&wrong.dealer, waiting_table, HALF_HOUR_MS).await;
        play_out(&wrong.dealer, due_table, 1).await;
        tokio::time::sleep(Duration::from_millis(10)).await;

        assert_eq!(settle_overdue_hands(&right).await, 1, "one hand was due");
        assert_eq!(settle_overdue_hands(&wrong).await, 0, "the other has half an hour left");
        let pending =
            wrong.dealer.table(table_id(waiting_table), &Viewer::Public).await.expect("a table").hand.expect("a hand");
        assert_eq!(pending.view.status, Status::PlayedOut);
    }
}
