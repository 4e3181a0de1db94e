//! A dealer with a wrong system clock does no harm, because dealers use the database's clock.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::dealer::{Dealer, Decks, IdleHands};
use razz_dealer::engine::{Settings, Status, Viewer};
use razz_dealer::lab::players::Bots;
use razz_dealer::store::Store;
use support::database::Database;
use support::faults::{Fault, Faulty};
use support::house::{House, context, key, settings};

use super::{deal, next, seated, table};

const HOUR: i64 = 3_600_000_000;

/// Plays a hand until only its settlement remains.
async fn play_out(dealer: &Dealer, number: u8, settle_after_ms: u32) {
    seated(dealer, number, Settings { settle_after_ms, ..settings() }).await;
    let (mut hand, mut bots) = (deal(dealer, number, 1).await, Bots::new(3));
    while let Some(act) = next(&mut bots, &hand) {
        hand = dealer.play(table(number), &context(), &act, &Viewer::Public).await.expect("a legal action");
    }
}

async fn settled_by(house: &House) -> u32 {
    house.dealer.settle_overdue(&mut IdleHands::default()).await.expect("looked at").settled
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_wrong_clock_settles_no_hand_early_and_delays_none() {
    let database = Database::fresh().await;
    let store = database.store().await as Arc<dyn Store>;
    let faulty = Arc::new(Faulty::new(Arc::clone(&store), Fault::Waits, 0));
    let wrong = House::with(Arc::clone(&faulty) as Arc<dyn Store>, key(1), Decks::OsEntropy);
    let right = House::with(store, key(1), Decks::OsEntropy);
    for (first, ahead) in [(1, HOUR), (3, -HOUR)] {
        faulty.ahead.store(ahead, Ordering::Relaxed);
        play_out(&wrong.dealer, first, 1_800_000).await;
        play_out(&wrong.dealer, first + 1, 1).await;
        tokio::time::sleep(Duration::from_millis(10)).await;
        assert_eq!(settled_by(&right).await, 1, "one hand was due");
        assert_eq!(settled_by(&wrong).await, 0, "the other has half an hour left");
        let waits = wrong.dealer.table(table(first), &Viewer::Public).await.expect("a table").hand.expect("a hand");
        assert_eq!(waits.view.status, Status::PlayedOut);
    }
}
