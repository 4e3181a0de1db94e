//! Tests that a player counts as connected while their own stream is open. A disconnected player gets `reconnect_time`
//! (R38).

use std::time::Duration;

use razz_dealer::client::Client;
use razz_dealer::dealer::RequestContext;
use razz_dealer::engine::{TableCommand, Viewer};
use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::house::{AN_HOUR, context, seat};
use support::relay::Relay;
use support::sixes::{millis, player_id, table_id};
use support::wait::{InTime, eventually};
use tokio::time::timeout;
use tonic::Streaming;

use super::guarded::{Guarded, TABLE, key, token};

type Updates = Streaming<pb::WatchTableResponse>;

/// Opens a stream, and waits for its first message.
async fn watch(client: &mut Client, as_player: &str) -> Updates {
    let (table_id, as_player) = (TABLE.to_owned(), as_player.to_owned());
    let request = pb::WatchTableRequest { table_id, as_player, resume_token: String::new() };
    let mut updates = client.watch.watch_table(request).await.expect("a stream").into_inner();
    updates.message().in_time("a message").await.expect("the table");
    updates
}

/// Checks that the next events on the stream have the `expected` texts.
async fn expect(updates: &mut Updates, expected: &[&str]) {
    let mut texts = Vec::new();
    let read = async {
        while texts.len() < expected.len() {
            let update = updates.message().await.expect("a message").expect("no end");
            texts.extend(update.events.into_iter().map(|event| event.text));
        }
    };
    read.in_time("the events").await;
    assert_eq!(texts, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn r38_a_player_is_connected_while_they_watch() {
    let scene = Guarded::start().await;
    scene.deal().await;
    let mut platform = scene.client(&[Role::Platform], "lobby").await;
    let hour = millis(AN_HOUR);
    let update = pb::UpdateTableRequest {
        table_id: TABLE.to_owned(),
        settings: Some(pb::TableSettings { time_to_act: hour, reconnect_time: hour, ..Default::default() }),
        update_mask: Some(prost_types::FieldMask { paths: vec!["time_to_act".into(), "reconnect_time".into()] }),
        request_id: "clock".to_owned(),
    };
    platform.tables.update_table(update).await.expect("a clock");
    let mut table = watch(&mut platform, "").await;
    let (mut ann, mut bob) = (scene.client(&[Role::Player], "ann").await, scene.client(&[Role::Player], "bob").await);

    // Closing these streams disconnects nobody: the platform's stream does not count for ann, and bob has a second
    // stream.
    drop(watch(&mut platform, "ann").await);
    let of_bob = watch(&mut bob, "").await;
    drop(watch(&mut bob, "").await);
    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "nobody has disconnected");

    drop(watch(&mut ann, "").await);
    expect(&mut table, &["Seat 1 has disconnected"]).await;
    let of_ann = watch(&mut ann, "").await;
    expect(&mut table, &["Seat 1 has reconnected"]).await;

    // Simulate a late disconnect report from ann's previous dealer. Her stream is still open, so she is reconnected.
    let (dealer, id) = (scene.dealer.clone(), table_id(TABLE));
    let of_dealer = RequestContext { actor: "dealer".to_owned(), ..context() };
    let gone = TableCommand::SetConnected { player: player_id("ann"), connected: false };
    dealer.change_table(id, gone, &of_dealer).await.expect("reported");
    expect(&mut table, &["Seat 1 has disconnected", "Seat 1 has reconnected"]).await;

    // The platform may know that an open stream is dead, so after its report only a new stream reconnects bob.
    let (table_id, player_id, request_id) = (TABLE.to_owned(), "bob".to_owned(), "late".to_owned());
    let late = pb::SetConnectedRequest { table_id, player_id, connected: Some(false), request_id };
    platform.tables.set_connected(late).await.expect("reported");
    expect(&mut table, &["Seat 2 has disconnected"]).await;
    assert!(timeout(Duration::from_secs(3), table.message()).await.is_err(), "bob stays disconnected");
    let relay = Relay::start(scene.address().to_string()).await;
    let mut bob = scene.client_at(relay.addr, &token(&key(1), &[Role::Player], "bob", 3600)).await;
    drop(of_bob);
    let of_bob = watch(&mut bob, "").await;
    expect(&mut table, &["Seat 2 has reconnected"]).await;

    // On shutdown, players are expected to move to another dealer. Only bob, whose client does not respond, is reported
    // as disconnected.
    relay.stall();
    let _folder = scene.stop().await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let disconnected = async || {
        let seats = dealer.table(id, &Viewer::Public).await.expect("the table").state.seats;
        [1, 2].map(|number| seats[seat(number)].as_ref().expect("a player").disconnected)
    };
    eventually("the report about bob", async || disconnected().await[1]).await;
    assert_eq!(disconnected().await, [false, true]);
    drop((of_ann, of_bob));
}
