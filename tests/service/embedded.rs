//! Tests a dealer that another program embeds, as `docs/api/embed.md` describes.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::requests::{settings, take_seat};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::TestServer;
use support::wait::eventually;

#[tokio::test(flavor = "multi_thread")]
async fn jobs_take_over_a_table_after_a_restart_and_leave_the_log_to_the_server() {
    let db = TestDb::sqlite();
    let mut earlier = TestServer::with_system_clock(db.store().await).await;
    let deal_after = Some(prost_types::Duration { seconds: 1, nanos: 0 });
    earlier.create_table(pb::TableSettings { deal_after, ..settings(pb::RulesPreset::Pokerstars) }).await;
    for number in 1..=2 {
        earlier.deposit(number, 1000).await;
        earlier.client.tables.take_seat(take_seat(number, 1000)).await.expect("a seat");
    }
    let store = earlier.stop_server().await;

    // The new dealer has no timer for the table, so it must find the table first.
    let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), sealing_key(1), Decks::OsEntropy));
    let jobs = tokio::spawn(Arc::clone(&dealer).run_jobs());
    let mut server = TestServer::serve(store, Arc::clone(&dealer), Incoming::from).await;
    eventually("an automatic deal", async || server.table().await.hand.is_some()).await;

    // Both the jobs and the server can advance the log. Without the jobs, the server does.
    jobs.abort();
    assert!(jobs.await.is_err_and(|error| error.is_cancelled()));
    dealer.log().catch_up().await.expect("the log is complete");
    let size = dealer.log().status().size;
    server.deposit(3, 1000).await;
    eventually("the deposit to reach the log", async || dealer.log().status().size > size).await;
    server.stop().await;
}
