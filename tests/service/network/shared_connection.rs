//! Tests one HTTP/2 connection that carries the calls of many people, as behind Caddy or Traefik.
//!
//! These tests use a single thread, so that calls which start together also reach the dealer together.

use std::assert_matches;
use std::future::poll_fn;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join_all, select};
use h2::{Reason, RecvStream};
use prost::Message;
use prost::bytes::Buf;
use razz_dealer::pb;
use serde_json::json;
use support::command::ServeProcess;
use support::errors::reason;
use support::http2::{Call, RawClient, grpc_frame};
use support::requests::{TABLE, create, deposit, get_table, settings, take_seat};
use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};
use tokio::time::sleep;
use tonic::Status;

use super::unread::{HISTORY, WATCH_HAND, read_response, serve_json, start_calls, token_for_start};
use super::{DEFAULT_WINDOW, GET_TABLE};
use crate::histories::export::long_hands::play_long_hand;
use crate::json::{JSON, watch_request};

const FRAME_PREFIX_BYTES: usize = 5;
/// The number of concurrent streams that the dealer advertises for a connection.
const MAX_STREAMS: usize = 128;

const GRPC: &str = "application/grpc";
const EXPORT: &str = "razz.dealer.v1.HistoryService/ExportHands";
pub const WATCH_TABLE: &str = "razz.dealer.v1.WatchService/WatchTable";

/// Creates a table, and returns a connection that has learnt the dealer's settings.
pub async fn connect(serve: &ServeProcess, window: u32) -> RawClient {
    serve.client().await.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    let mut raw = RawClient::connect(serve.addr(), window).await;
    assert_serves_calls(&mut raw).await;
    raw
}

async fn assert_serves_calls(raw: &mut RawClient) {
    let call = start_calls(raw, GET_TABLE, GRPC, &grpc_frame(&get_table(TABLE)), 1).await.remove(0);
    assert_matches!(read_response(call).with_timeout("the table").await, (1.., None));
}

async fn expect_accepted(call: Call) -> RecvStream {
    let response = call.response.with_timeout("a response").await.expect("a response");
    assert_eq!(response.headers().get("grpc-message"), None);
    response.into_body()
}

pub async fn open_watches(raw: &mut RawClient, count: usize) -> Vec<RecvStream> {
    let calls = start_calls(raw, WATCH_TABLE, GRPC, &grpc_frame(&watch_request()), count).await;
    join_all(calls.into_iter().map(expect_accepted)).await
}

async fn read_data(stream: &mut RecvStream) -> Option<Vec<u8>> {
    let data = stream.data().with_timeout("data").await?.expect("no reset");
    stream.flow_control().release_capacity(data.len()).expect("it was received");
    Some(data.to_vec())
}

/// Reads a stream of a table until it has delivered an event.
pub async fn expect_event(stream: &mut RecvStream) {
    let mut bytes = Vec::new();
    loop {
        while bytes.len() < FRAME_PREFIX_BYTES || bytes.len() < FRAME_PREFIX_BYTES + (&bytes[1..]).get_u32() as usize {
            bytes.extend(read_data(stream).await.expect("the stream continues"));
        }
        let frame: Vec<u8> = bytes.drain(..FRAME_PREFIX_BYTES + (&bytes[1..]).get_u32() as usize).collect();
        if !pb::WatchTableResponse::decode(&frame[FRAME_PREFIX_BYTES..]).expect("an update").events.is_empty() {
            return;
        }
    }
}

pub async fn assert_streams_continue(serve: &ServeProcess, streams: &mut [RecvStream]) {
    let mut client = serve.client().await;
    client.wallets.deposit(deposit(1, 200)).await.expect("a deposit");
    client.tables.take_seat(take_seat(1, 200)).await.expect("a seat");
    join_all(streams.iter_mut().map(expect_event)).await;
}

async fn read_status(stream: &mut RecvStream) -> Status {
    while read_data(stream).await.is_some() {}
    Status::from_header_map(&stream.trailers().await.expect("an end").expect("trailers")).expect("a status")
}

async fn expect_goaway(raw: &mut RawClient) {
    eventually("a GOAWAY", async || raw.start_call(GET_TABLE, &[]).await.is_none()).await;
}

async fn check_full_connection(options: &[&str], close: impl FnOnce(&ServeProcess)) {
    let db = TestDb::sqlite();
    let serve = serve_json(&db, options);
    let mut raw = connect(&serve, DEFAULT_WINDOW).await;

    let mut streams = open_watches(&mut raw, 100).await;
    assert_serves_calls(&mut raw).await;
    let room = MAX_STREAMS - streams.len();
    streams.extend(open_watches(&mut raw, room).await);
    expect_goaway(&mut raw).await;
    assert_streams_continue(&serve, &mut streams).await;

    close(&serve);
    for status in join_all(streams.iter_mut().map(read_status)).with_timeout("the ends").await {
        assert_eq!(reason(&status), "STREAM_CLOSED");
    }
    raw.closed.with_timeout("the end of the connection").await.expect("no panic");
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn full_connection_gets_goaway_and_keeps_its_streams_until_shutdown() {
    check_full_connection(&[], |serve| serve.signal("TERM")).await;
}

#[tokio::test]
#[ignore = "needs an idle machine: tests/run"]
async fn full_connection_obeys_the_maximum_age() {
    check_full_connection(&["--max-connection-age", "5"], |_| {}).await;
}

/// Caddy loses calls if a GOAWAY arrives while it still has room on the connection.
#[tokio::test]
async fn proxy_can_use_all_advertised_streams_before_the_goaway() {
    let db = TestDb::sqlite();
    let serve = serve_json(&db, &["--trust-callers"]);
    let mut raw = connect(&serve, DEFAULT_WINDOW).await;

    let mut streams = Vec::new();
    for _ in 0..MAX_STREAMS {
        let mut call = raw.start_call(WATCH_TABLE, &[("x-forwarded-for", "192.0.2.1")]).await.expect("room");
        call.request.send_data(grpc_frame(&watch_request()), true).expect("sent");
        streams.push(expect_accepted(call).await);
        if streams.len() == MAX_STREAMS - 1 {
            sleep(Duration::from_millis(300)).await;
            assert_serves_calls(&mut raw).await;
        }
    }

    expect_goaway(&mut raw).await;
    assert_streams_continue(&serve, &mut streams).await;
}

fn export_request() -> prost::bytes::Bytes {
    grpc_frame(&pb::ExportHandsRequest { format: pb::ExportFormat::JsonLines.into(), ..Default::default() })
}

#[tokio::test]
async fn fifth_export_gets_goaway_and_none_is_rejected() {
    let db = TestDb::sqlite();
    play_long_hand(&db, 100).await;
    let serve = serve_json(&db, &[]);
    // An export is longer than this flow-control window, so it stays open until it is read.
    let mut raw = connect(&serve, 1_000).await;

    let first = start_calls(&mut raw, EXPORT, GRPC, &export_request(), 4).await;
    let mut unread = join_all(first.into_iter().map(expect_accepted)).await;
    assert_serves_calls(&mut raw).await;
    let more = start_calls(&mut raw, EXPORT, GRPC, &export_request(), 10).await;
    expect_goaway(&mut raw).await;

    for response in join_all(more.into_iter().map(read_response)).with_timeout("the exports").await {
        assert_matches!(response, (1_000.., None));
    }
    for stream in &mut unread {
        assert_eq!(read_status(stream).await.code(), tonic::Code::Ok);
    }
}

#[tokio::test]
#[ignore = "needs half a minute: tests/run"]
async fn stalled_readers_lose_only_their_own_calls() {
    let db = TestDb::sqlite();
    let hand_id = play_long_hand(&db, 4_000).await;
    let serve = serve_json(&db, &[]);
    let mut raw = connect(&serve, 4_000).await;
    let mut watches = open_watches(&mut raw, 1).await;

    let history = grpc_frame(&pb::GetHandHistoryRequest { hand_id: hand_id.clone(), as_player: String::new() });
    let watch = json!({"handId": hand_id, "resumeToken": token_for_start(&hand_id)}).to_string().into();
    let mut stalled = start_calls(&mut raw, HISTORY, GRPC, &history, 4).await;
    stalled.extend(start_calls(&mut raw, HISTORY, "application/proto", &history.slice(FRAME_PREFIX_BYTES..), 1).await);
    stalled.extend(start_calls(&mut raw, WATCH_HAND, JSON.1, &watch, 1).await);
    stalled.extend(start_calls(&mut raw, EXPORT, GRPC, &export_request(), 1).await);

    // Another history does not wait for the stalled ones.
    drop(expect_accepted(start_calls(&mut raw, HISTORY, GRPC, &history, 1).await.remove(0)).await);
    assert!(poll_fn(|cx| stalled[0].request.poll_reset(cx)).now_or_never().is_none());

    // A slow reader needs far more than half a minute for its one message.
    let mut slow = expect_accepted(start_calls(&mut raw, EXPORT, GRPC, &export_request(), 1).await.remove(0)).await;
    let read_slowly = async {
        loop {
            read_data(&mut slow).await.expect("more of the export");
            sleep(Duration::from_millis(700)).await;
        }
    };
    let expect_resets = async {
        for call in &mut stalled {
            assert_eq!(poll_fn(|cx| call.request.poll_reset(cx)).await.expect("a reset"), Reason::CANCEL);
        }
        // The dealer would close the connection in this time if the responses were still in memory.
        sleep(Duration::from_secs(8)).await;
    };
    select(Box::pin(read_slowly), Box::pin(expect_resets)).with_timeout("the resets").await;

    assert_eq!(read_status(&mut slow).await.code(), tonic::Code::Ok);
    assert_streams_continue(&serve, &mut watches).await;
    assert_serves_calls(&mut raw).await;
    serve.wait_for_log("calls were cancelled");
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn calls_that_are_cancelled_together_do_not_end_other_streams() {
    let db = TestDb::sqlite();
    let serve = serve_json(&db, &[]);
    let mut raw = connect(&serve, DEFAULT_WINDOW).await;
    let mut watches = open_watches(&mut raw, 1).await;

    // The dealer is too busy to see these calls before their callers give up.
    serve.signal("STOP");
    let calls = start_calls(&mut raw, GET_TABLE, GRPC, &grpc_frame(&get_table(TABLE)), 100).await;
    sleep(Duration::from_millis(100)).await;
    drop(calls);
    sleep(Duration::from_millis(100)).await;
    serve.signal("CONT");

    assert_serves_calls(&mut raw).await;
    assert_streams_continue(&serve, &mut watches).await;
}
