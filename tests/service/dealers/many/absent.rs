//! Tests R42 with two dealers and the real clock. `tests/simulation/clock/elsewhere.rs` covers the other cases.

use std::sync::Arc;

use razz_dealer::dealer::Decks;
use razz_dealer::engine::{Action, Event, TableCommand};
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::house::{Ground, House, act, key, player};
use support::wait::eventually;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r42_a_player_who_sits_out_at_another_dealer_delays_nobody() {
    // Behind a pooler, the dealers receive no notifications.
    for pooler in [false, true] {
        let ground = Ground::server().await;
        let open = async || {
            let settings = PostgresSettings { pooler, ..PostgresSettings::new(&ground.dealer_url()) };
            House::with(Arc::new(PostgresStore::open(settings).await.expect("a store")), key(1), Decks::OsEntropy)
        };
        let (one, other) = (open().await, open().await);
        one.sit_at_tournament("", 3).await;
        let clocks = [&one, &other].map(|house| tokio::spawn(Arc::clone(&house.dealer).run_clock()));
        let hand = one.deal().await;
        let first = hand.view.legal.seat.expect("a turn");
        let sit_out = TableCommand::SetSittingOut { player: player(first.number() % 3 + 1), sitting_out: true };
        other.change(sit_out).await.expect("sat out");
        one.play(act(&hand, first, Action::BringIn)).await.expect("brought in");
        let events = eventually("the fold", async || one.hand_records(1).await.into_iter().nth(2)).await.events;
        assert!(matches!(events[..], [Event::TimedOut { away: true, .. }, Event::Folded { .. }]), "{events:?}");
        for clock in clocks {
            clock.abort();
        }
        ground.reconcile().await;
    }
}
