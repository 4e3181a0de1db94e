//! Tests R42 with two dealers and the real clock. `tests/simulation/clock/elsewhere.rs` covers the other cases.

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::{Action, Event, TableCommand};
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::test_dealer::{TestDb, TestDealer, act, player, sealing_key};
use support::wait::eventually;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r42_player_who_sits_out_via_another_dealer_is_folded_promptly() {
    // Behind a pooler, the dealers receive no notifications.
    for pooler in [false, true] {
        let db = TestDb::postgres().await;
        let open = async || {
            let settings = PostgresSettings { pooler, ..PostgresSettings::new(&db.dealer_url()) };
            TestDealer::with_store(
                Arc::new(PostgresStore::open(settings).await.expect("a store")),
                sealing_key(1),
                Decks::OsEntropy,
            )
        };
        let (one, other) = (open().await, open().await);
        one.set_up_tournament("", 3).await;
        let clocks = [&one, &other].map(|dealer| tokio::spawn(Arc::clone(&dealer.dealer).run_clock()));

        let hand = one.deal().await;
        let first = hand.view.legal.seat.expect("a turn");
        let next_player = player(first.number() % 3 + 1);
        let sit_out = TableCommand::SetSittingOut { player: next_player, sitting_out: true };
        other.change(sit_out).await.expect("sat out");
        one.play(act(&hand, first, Action::BringIn)).await.expect("brought in");

        // The fold follows the records of the deal and the bring-in.
        let events = eventually("the fold", async || one.hand_records(1).await.into_iter().nth(2)).await.events;
        assert_matches!(events[..], [Event::TimedOut { away: true, .. }, Event::Folded { .. }], "{events:?}");

        for clock in clocks {
            clock.abort();
        }
        db.reconcile().await;
    }
}
