//! Tests that a player counts as connected while their own stream is open. A disconnected player gets `reconnect_time`
//! (R38).

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::RequestContext;
use razz_dealer::internal::engine::{TableCommand, Viewer};
use razz_dealer::internal::identity::Role;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::pb;
use support::database::Database;
use support::errors::assert_error;
use support::errors::reason;
use support::relay::{Relay, host_and_port};
use support::six_max::{duration_ms, player_id, table_id};
use support::test_dealer::{HOUR_MS, context, seat};
use support::wait::{WithTimeout, eventually};
use tokio::time::timeout;
use tonic::Streaming;

use super::auth_server::{AuthServer, TABLE, issue_token, signing_key};

type Updates = Streaming<pb::WatchTableResponse>;

/// Opens a stream, and waits for its first message.
async fn open_stream(client: &mut Client, as_player: &str) -> Updates {
    let table_id = TABLE.to_owned();
    let as_player = as_player.to_owned();
    let request = pb::WatchTableRequest { table_id, as_player, resume_token: String::new() };
    let mut updates = client.watch.watch_table(request).await.expect("a stream").into_inner();
    updates.message().with_timeout("a message").await.expect("the table");
    updates
}

/// Checks that the next events on the stream have the `expected` texts.
async fn expect_events(updates: &mut Updates, expected: &[&str]) {
    let mut texts = Vec::new();
    let read = async {
        while texts.len() < expected.len() {
            let update = updates.message().await.expect("a message").expect("no end");
            texts.extend(update.events.into_iter().map(|event| event.text));
        }
    };
    read.with_timeout("the events").await;
    assert_eq!(texts, expected);
}

/// Returns the client of the platform.
async fn deal_with_reconnect_time(server: &AuthServer) -> Client {
    server.deal().await;
    let mut platform = server.client(&[Role::Platform], "lobby").await;
    let hour = duration_ms(HOUR_MS);
    let update = pb::UpdateTableRequest {
        table_id: TABLE.to_owned(),
        sit_players_out: false,
        settings: Some(pb::TableSettings { time_to_act: hour, reconnect_time: hour, ..Default::default() }),
        update_mask: Some(prost_types::FieldMask { paths: vec!["time_to_act".into(), "reconnect_time".into()] }),
        request_id: "clock".to_owned(),
    };
    platform.tables.update_table(update).await.expect("a clock");
    platform
}

async fn report_that_bob_has_disconnected(platform: &mut Client) {
    let table_id = TABLE.to_owned();
    let player_id = "bob".to_owned();
    let request_id = "late".to_owned();
    let late = pb::SetConnectedRequest { table_id, player_id, connected: Some(false), request_id };
    platform.tables.set_connected(late).await.expect("reported");
}

#[tokio::test(flavor = "multi_thread")]
async fn r38_player_is_connected_while_their_stream_is_open() {
    let server = AuthServer::start().await;
    let mut platform = deal_with_reconnect_time(&server).await;
    let mut table = open_stream(&mut platform, "").await;
    let (mut ann, mut bob) = (server.client(&[Role::Player], "ann").await, server.client(&[Role::Player], "bob").await);

    // Closing these streams disconnects nobody: the platform's stream does not count for ann, and bob has a second
    // stream.
    drop(open_stream(&mut platform, "ann").await);
    let bob_stream = open_stream(&mut bob, "").await;
    drop(open_stream(&mut bob, "").await);
    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "nobody has disconnected");

    drop(open_stream(&mut ann, "").await);
    expect_events(&mut table, &["Seat 1 has disconnected"]).await;
    let ann_stream = open_stream(&mut ann, "").await;
    expect_events(&mut table, &["Seat 1 has reconnected"]).await;

    // Simulate a late disconnect report from ann's previous dealer. Her stream is still open, so she is reconnected.
    let dealer = server.dealer.clone();
    let id = table_id(TABLE);
    let dealer_context = RequestContext { actor: "dealer".to_owned(), ..context() };
    let gone = TableCommand::SetConnected { player: player_id("ann"), connected: false };
    dealer.change_table(id, gone, &dealer_context).await.expect("reported");
    expect_events(&mut table, &["Seat 1 has disconnected", "Seat 1 has reconnected"]).await;

    // The platform may know that an open stream is dead, so after its report only a new stream reconnects bob.
    report_that_bob_has_disconnected(&mut platform).await;
    expect_events(&mut table, &["Seat 2 has disconnected"]).await;
    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "bob stays disconnected");

    let relay = Relay::start(server.address().to_string()).await;
    let mut bob = server.client_at(relay.addr, &issue_token(&signing_key(1), &[Role::Player], "bob", 3600)).await;
    drop(bob_stream);
    let bob_stream = open_stream(&mut bob, "").await;
    expect_events(&mut table, &["Seat 2 has reconnected"]).await;

    // On shutdown, players are expected to move to another dealer. Only bob, whose client does not respond, is reported
    // as disconnected.
    relay.stall();
    let _folder = server.stop().await;
    tokio::time::sleep(Duration::from_secs(3)).await;

    let disconnected = async || {
        let seats = dealer.table(id, &Viewer::Public).await.expect("the table").state.seats;
        [1, 2].map(|number| seats[seat(number)].as_ref().expect("a player").disconnected)
    };
    eventually("the report about bob", async || disconnected().await[1]).await;
    assert_eq!(disconnected().await, [false, true]);
    drop((ann_stream, bob_stream));
}

#[tokio::test(flavor = "multi_thread")]
async fn r38_closed_stream_is_no_disconnect_without_reconnect_time() {
    let server = AuthServer::start().await;
    server.deal().await;
    let mut table = open_stream(&mut server.client(&[Role::Platform], "lobby").await, "").await;

    drop(open_stream(&mut server.client(&[Role::Player], "ann").await, "").await);

    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "nothing is stored");
}

#[tokio::test(flavor = "multi_thread")]
async fn r38_closed_stream_does_not_repeat_the_disconnect_that_the_platform_has_reported() {
    let server = AuthServer::start().await;
    let mut platform = deal_with_reconnect_time(&server).await;
    let mut table = open_stream(&mut platform, "").await;
    let stream = open_stream(&mut server.client(&[Role::Player], "bob").await, "").await;
    report_that_bob_has_disconnected(&mut platform).await;
    expect_events(&mut table, &["Seat 2 has disconnected"]).await;

    drop(stream);

    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "nothing more is stored");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn r38_player_has_time_to_renew_an_expired_token() {
    let server = AuthServer::start().await;
    let mut table = open_stream(&mut deal_with_reconnect_time(&server).await, "").await;
    let watch_until_expiry = async |name| {
        let mut client = server.client_with_token(&issue_token(&signing_key(1), &[Role::Player], name, 2)).await;
        let mut stream = open_stream(&mut client, "").await;
        let expired = stream.message().with_timeout("the end").await.expect_err("the token expires");
        assert_error(&expired, "Unauthenticated NOT_AUTHENTICATED cause=TOKEN_EXPIRED");
    };

    // Ann reconnects as late as eventsource-client does by default. Bob does not return.
    tokio::join!(watch_until_expiry("ann"), watch_until_expiry("bob"));
    tokio::time::sleep(Duration::from_secs(2)).await;
    let _renewed = open_stream(&mut server.client(&[Role::Player], "ann").await, "").await;

    expect_events(&mut table, &["Seat 2 has disconnected"]).await;
    assert!(timeout(Duration::from_secs(1), table.message()).await.is_err(), "Ann has stayed connected");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn r38_stream_that_an_outage_ended_is_no_disconnect() {
    let database = Database::create().await;
    let relay = Relay::start(host_and_port(&database.dealer_url())).await;
    let settings = PostgresSettings { urls: vec![relay.proxied_url(&database.dealer_url())], ..database.settings() };
    let server = AuthServer::with_store(Arc::new(PostgresStore::open(settings).await.expect("a store"))).await;
    deal_with_reconnect_time(&server).await;
    let mut stream = open_stream(&mut server.client(&[Role::Player], "ann").await, "").await;

    relay.stall();
    let end = eventually("the end of the stream", async || stream.message().await.err()).await;
    relay.restore();
    // A disconnect would be recorded after one second.
    tokio::time::sleep(Duration::from_secs(3)).await;

    let seats = server.dealer.table(table_id(TABLE), &Viewer::Public).await.expect("the table").state.seats;
    assert_eq!(reason(&end), "STREAM_CLOSED");
    assert!(!seats[seat(1)].as_ref().expect("ann").disconnected);
    server.close().await;
}
