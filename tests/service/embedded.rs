//! Tests a dealer that another program embeds, as `docs/api/embed.md` describes.

use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::grpc::{self, Incoming};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::requests::{deposit, settings, take_seat};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::TestServer;
use support::wait::{WithTimeout, eventually};
use tokio::net::TcpListener;

support::on_both_stores!(server_and_jobs_end_when_the_room_is_held);

async fn server_and_jobs_end_when_the_room_is_held(db: &TestDb) {
    let store = db.store().await;
    let start = async || {
        let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), sealing_key(1), Decks::OsEntropy));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let server = tokio::spawn(grpc::serve(listener, Arc::clone(&dealer), std::future::pending()));
        (address, server, tokio::spawn(dealer.run_jobs()))
    };
    let running = start().await;
    let mut client = Client::connect(running.0).await.expect("a client");
    client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    drop(client);

    store.parts().stamps.mark_lost("a test has said so").await.expect("held");

    for (_, server, jobs) in [running, start().await] {
        let error = server.with_timeout("the server's end").await.expect("no panic").expect_err("a hold");
        assert!(error.to_string().contains("the room is held, because a test has said so"), "{error}");
        jobs.with_timeout("the jobs' end").await.expect("no panic");
    }
}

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
