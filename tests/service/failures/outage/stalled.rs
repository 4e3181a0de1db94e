//! Tests for a dealer that stalls in the middle of a transaction while it holds locks. Postgres must end that session
//! soon, so that other dealers are not blocked for long.

use std::time::Duration;

use razz_dealer::store::postgres::PostgresSettings;
use support::fleet::{Fleet, shut_down};
use support::house::AN_HOUR;
use support::pooler::Pooler;
use support::relay::{Relay, server_of};
use support::sixes::{Sixes, seated, sent};
use support::wait::{eventually, eventually_within};

/// The time within which a call to the other dealer must succeed. It is less than the 5-second statement timeout.
const SOON: Duration = Duration::from_secs(4);

async fn a_stalled_session_delays_nobody_for_long(fleet: &Fleet, settings: PostgresSettings) {
    let relay = Relay::start(server_of(&settings.urls[0])).await;
    let urls = vec![relay.before(&settings.urls[0])];
    let stalled = fleet.member_by(PostgresSettings { urls, ..settings.clone() }, 61).await;
    let other = fleet.member_by(settings, 61).await;
    let mut table = Sixes::new(1, 20_000, AN_HOUR);
    seated(&mut stalled.client.clone(), &mut table).await;
    // Catch up the signed log first, or the next `COMMIT` could be the log's.
    stalled.dealer.log().catch_up().await.expect("hashed");
    // Stall at the `COMMIT`, when both the table and the player's wallet are locked.
    relay.stop_at(b"COMMIT\0");
    let rebuy = table.add_chips(1, 5);
    let call = tokio::spawn({
        let (rebuy, mut client) = (rebuy.clone(), stalled.client.clone());
        async move { rebuy.send(&mut client).await }
    });
    eventually("the COMMIT", async || relay.has_stopped()).await;
    let mut client = other.client.clone();
    for request in [table.add_chips(1, 7), table.deal(1), table.add_chips(2, 7)] {
        // Retry, because the lock may be held for longer than a single call waits.
        eventually_within(SOON, &format!("{request:?} to pass the stalled session"), async || {
            let answer = request.send(&mut client).await;
            answer.inspect_err(|status| assert_eq!(status.code(), tonic::Code::Unavailable, "{status:?}"))
        })
        .await;
    }
    relay.restore();
    // The stalled dealer's caller gets an error, and can retry the request on any dealer.
    let status = call.await.expect("joined").expect_err("it was never committed");
    assert_eq!(status.code(), tonic::Code::Unavailable, "{status:?}");
    let before = table.shown(&mut client, "").await.expect("a table").seq;
    assert_eq!(sent(&mut client, &rebuy).await.seq, before + 1);
    shut_down(vec![stalled, other]).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn a_stalled_session_of_the_server_ends_soon() {
    let fleet = Fleet::fresh().await;
    Box::pin(a_stalled_session_delays_nobody_for_long(&fleet, PostgresSettings::new(&fleet.database.dealer()))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, pgbouncer and an idle machine: tests/run"]
async fn a_stalled_session_behind_a_pooler_ends_soon() {
    let (fleet, pooler) = (Fleet::fresh().await, Pooler::start());
    Box::pin(a_stalled_session_delays_nobody_for_long(&fleet, pooler.settings(&fleet.database))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn an_action_that_a_stall_delays_is_only_a_warning() {
    let mut scene = super::Scene::with_options(&super::LONG_LIMITS).await;
    // Play first, so that both batch writers open their connections.
    scene.go_on().await;
    let (act, mut client) = (scene.next(), scene.client.clone());
    scene.relay.stall();
    let stall = async {
        tokio::time::sleep(Duration::from_secs(7)).await;
        scene.relay.restore();
    };
    scene.last = tokio::join!(sent(&mut client, &act), stall).0;
    let audit = support::command::run(&["reconcile", "--database", &scene.fleet.database.dealer()]);
    assert!(audit.code == Some(0) && audit.out.contains(" s late: its time is "), "{}{}", audit.out, audit.err);
    Box::pin(scene.end()).await;
}
