//! Tests the memory that large unread responses, gzip bombs and abandoned streams take, in gRPC and as JSON.

use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use prost::Message;
use prost::bytes::Bytes;
use razz_dealer::internal::grpc::MAX_CONNECTION_BYTES;
use razz_dealer::pb;
use serde_json::json;
use support::command::{ServeProcess, command, free_address};
use support::errors::reason;
use support::http2::{Call, RawClient, grpc_frame};
use support::requests::{TABLE, create, create_large_tables, settings};
use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};
use tokio::time::sleep;
use tonic::Status;

use super::{DEFAULT_WINDOW, resident_bytes};
use crate::histories::export::long_hands::play_long_hand;
use crate::json::stream_client::{Format, frame};
use crate::json::{HttpClient, JSON, WATCH_TABLE, compression, watch_request};
use crate::telemetry::prometheus::{http_request, metric_value};

const CALLS: usize = 100;

pub const HISTORY: &str = "razz.dealer.v1.HistoryService/GetHandHistory";
pub const WATCH_HAND: &str = "razz.dealer.v1.WatchService/WatchHand";

pub fn serve_json(db: &TestDb, options: &[&str]) -> ServeProcess {
    let mut serve =
        command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--http-json", "--database", &db.url()]);
    // Return freed memory at once, so that the resident size shows what is held. Each thread has a heap of its own.
    serve.args(options).env("MIMALLOC_PURGE_DELAY", "0").env("TOKIO_WORKER_THREADS", "2");
    // With transparent huge pages, Linux makes up to 16 MiB of freed memory resident again every 10 seconds.
    serve.env("MIMALLOC_ALLOW_THP", "0");
    ServeProcess::spawn(serve)
}

async fn wait_until_idle(serve: &ServeProcess) {
    let is_idle = async || {
        let before = serve.cpu_ticks();
        sleep(Duration::from_millis(500)).await;
        serve.cpu_ticks() <= before + 1
    };
    eventually("the dealer waits for the client", is_idle).await;
}

pub async fn start_calls(raw: &mut RawClient, path: &str, content_type: &str, body: &Bytes, count: usize) -> Vec<Call> {
    let mut calls = Vec::new();
    for _ in 0..count {
        let mut call = raw.start_call(path, &[("content-type", content_type)]).await.expect("a call");
        call.request.send_data(body.clone(), true).expect("sent");
        calls.push(call);
    }
    calls
}

/// Returns the length of the response, and its gRPC error, if any.
pub async fn read_response(call: Call) -> (usize, Option<Status>) {
    let mut body = call.response.await.expect("a response").into_body();
    let mut length = 0;
    while let Some(data) = body.data().await {
        let data = data.expect("no reset");
        length += data.len();
        body.flow_control().release_capacity(data.len()).expect("it was received");
    }
    let status = body.trailers().await.expect("an end").and_then(|trailers| Status::from_header_map(&trailers));
    (length, status.filter(|status| status.code() != tonic::Code::Ok))
}

/// Returns a token that resumes the hand's stream from its start.
pub fn token_for_start(hand: &str) -> String {
    use base64::Engine;
    let id = uuid::Uuid::parse_str(hand).expect("an ID");
    base64::engine::general_purpose::URL_SAFE_NO_PAD.encode([&id.as_bytes()[..], &[0; 36]].concat())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn unread_responses_about_a_long_hand_stay_within_the_budget() {
    let db = TestDb::sqlite();
    let hand_id = play_long_hand(&db, 4_000).await;
    let serve = serve_json(&db, &[]);
    let history = pb::GetHandHistoryRequest { hand_id: hand_id.clone(), as_player: String::new() };
    let resume_token = token_for_start(&hand_id);
    let watch =
        pb::WatchHandRequest { hand_id: hand_id.clone(), resume_token: resume_token.clone(), ..Default::default() };
    let size =
        serve.client().await.histories.get_hand_history(history.clone()).await.expect("one").into_inner().encoded_len();
    assert!(CALLS * size > MAX_CONNECTION_BYTES, "{size}");

    for (path, content_type, body) in [
        (HISTORY, "application/grpc", grpc_frame(&history)),
        (HISTORY, JSON.1, json!({"handId": hand_id}).to_string().into()),
        (WATCH_HAND, "application/grpc", grpc_frame(&watch)),
        (WATCH_HAND, JSON.1, json!({"handId": hand_id, "resumeToken": resume_token}).to_string().into()),
    ] {
        wait_until_idle(&serve).await;
        let before = resident_bytes(&serve);
        let mut raw = RawClient::connect(serve.addr(), 0).await;
        let calls = start_calls(&mut raw, path, content_type, &body, CALLS).await;
        wait_until_idle(&serve).await;

        let held = resident_bytes(&serve).saturating_sub(before);
        println!("{path} as {content_type}: {CALLS} responses of {size} bytes hold {held} bytes");
        assert!(held < MAX_CONNECTION_BYTES, "{path} as {content_type}: {held} bytes are held");

        // Now read. Every history is complete, but some of the streams were closed to stay within the budget.
        raw.set_window(1 << 20).await;
        let responses = join_all(calls.into_iter().map(read_response)).with_timeout("the responses").await;
        let complete = responses.iter().filter(|(length, error)| *length > size * 9 / 10 && error.is_none()).count();
        if path == HISTORY {
            assert_eq!(complete, CALLS, "{path}: {responses:?}");
        } else {
            assert!((1..CALLS).contains(&complete), "{path}: {responses:?}");
        }
        assert!(responses.iter().filter_map(|(_, error)| error.as_ref()).all(|error| reason(error) == "STREAM_CLOSED"));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn large_page_as_json_takes_no_more_memory_than_as_protobuf() {
    let db = TestDb::sqlite();
    let serve = serve_json(&db, &[]);
    let mut client = serve.client().await;
    create_large_tables(&client).await;
    let request = pb::ListTablesRequest { page_size: 1000, all_currencies: true, ..Default::default() };

    let mut page = pb::ListTablesResponse::default();
    let read = async { page = client.tables.list_tables(request).await.expect("a page").into_inner() };
    let as_protobuf = serve.measure_peak_growth(read).await;
    assert!(page.encoded_len() > 1_000_000, "{}", page.encoded_len());

    let mut response = None;
    let http = HttpClient::new(serve.addr(), false);
    let body = r#"{"pageSize": 1000, "allCurrencies": true}"#;
    let read = async { response = Some(http.post("TableService/ListTables", &[JSON], body).await) };
    let as_json = serve.measure_peak_growth(read).await;

    println!("a page of {} bytes takes {as_protobuf} bytes as protobuf, and {as_json} as JSON", page.encoded_len());
    assert!(as_json < as_protobuf + MAX_CONNECTION_BYTES, "{as_json} bytes, and {as_protobuf} as protobuf");

    let message =
        response.expect("a response").message(crate::json::method_descriptor("TableService/ListTables").output());
    let tables = message.transcode_to::<pb::ListTablesResponse>().expect("a page").tables;
    assert!(tables.iter().map(|table| &table.settings).eq(page.tables.iter().map(|table| &table.settings)));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn gzip_bombs_and_abandoned_streams_stay_within_the_budget() {
    let db = TestDb::sqlite();
    let metrics = free_address();
    let serve = serve_json(&db, &["--metrics-listen", &metrics.to_string()]);
    serve.client().await.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");

    // Each bomb would inflate to 60 MiB.
    let bomb = Bytes::from(compression::gzip(&vec![0; 1 << 20]).repeat(60));
    let [http1, http2] = HttpClient::both_versions(serve.addr());
    let send_bomb = async |_| {
        let response = http2.post("TableService/GetTable", &[JSON, ("content-encoding", "gzip")], bomb.clone()).await;
        response.assert_error(400, "longer than 65536 bytes");
    };
    let peak = serve.measure_peak_growth(stream::iter(0..128).for_each_concurrent(8, send_bomb)).await;
    assert!(peak < MAX_CONNECTION_BYTES, "bombs took {peak} bytes");

    // Decoded, each of these requests takes 2 MB. It must not be decoded while it is unfinished.
    let tournament = Some(pb::Tournament { levels: vec![pb::Level::default(); 32_000], ..Default::default() });
    let levels = create(TABLE, pb::TableSettings { tournament, ..Default::default() }).encode_to_vec();
    let levels = frame(1, &compression::gzip(&levels));
    let mut raw = RawClient::connect(serve.addr(), DEFAULT_WINDOW).await;
    let leave_unfinished = async {
        let mut calls = Vec::new();
        for _ in 0..120 {
            let path = "razz.dealer.v1.TableService/CreateTable";
            let mut call = raw.start_call(path, &[("grpc-encoding", "gzip")]).await.expect("a call");
            call.request.send_data(levels.clone(), false).expect("sent");
            calls.push(call);
        }
        wait_until_idle(&serve).await;
    };
    let peak = serve.measure_peak_growth(leave_unfinished).await;
    assert!(peak < MAX_CONNECTION_BYTES, "unfinished requests took {peak} bytes");

    // Open 1,000 streams, and drop each one at once. The dealer must count all of them as cancelled.
    let abandon = async |number: usize| {
        let http = [&http1, &http2][number % 2];
        assert_eq!(http.open_stream(Format::Events, WATCH_TABLE, &[], &watch_request()).await.status, 200);
    };
    let peak = serve.measure_peak_growth(stream::iter(0..1_000).for_each_concurrent(16, abandon)).await;
    assert!(peak < MAX_CONNECTION_BYTES, "abandoned streams took {peak} bytes");

    let labels = [("rpc_method", "razz.dealer.v1.WatchService/WatchTable"), ("rpc_response_status_code", "CANCELLED")];
    eventually("the end of every stream", async || {
        let (_, text) = http_request(metrics, "GET /metrics").await;
        metric_value(&text, "rpc_server_call_duration_seconds_count", &labels) == Some(1_000)
    })
    .await;
}
