//! Tests how much memory and how many connections a client can hold, and for how long, both with and without TLS.

use std::sync::Arc;
use std::time::Duration;

use prost::Message;
use prost::bytes::Bytes;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::grpc::MAX_CONNECTION_BYTES;
use razz_dealer::pb;
use support::command::ServeProcess;
use support::http2::{Call, PREFACE, RawClient, Route, grpc_frame, ping_without_reading, send_then_idle};
use tempfile::TempDir;
use tokio::sync::Barrier;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::attacks::ATTACKER;
use super::certificates::Authority;
use super::unread::start_calls;
use super::{GET_TABLE, LIST_TABLES, create_thousand_tables, full_page_request, resident_bytes};

const GREEDY_CONNECTIONS: usize = 10;

/// A running service, a well-behaved client, and the connection settings for raw clients.
struct RunningDealer {
    serve: ServeProcess,
    client: Client,
    transport: Route,
    _folder: TempDir,
}

async fn start_plaintext() -> RunningDealer {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    RunningDealer { client: serve.client().await, transport: serve.addr().into(), serve, _folder: folder }
}

async fn start_with_tls() -> RunningDealer {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new(folder.path(), "authority");
    let serve = super::tls::serve_with_tls(folder.path(), &authority.sign("server", 2), &[]);
    let client = authority.client(serve.addr(), None).await.expect("it listens");
    let transport = Route { tls: Some(authority.connector()), ..serve.addr().into() };
    RunningDealer { serve, client, transport, _folder: folder }
}

/// Starts as many calls on a connection as the server accepts, and waits for the server to react. The server
/// disconnects clients that never read responses, and rejects requests that never end.
async fn run_greedy_client(transport: Route, path: &str, bytes: Bytes, has_end: bool, all_ready: Arc<Barrier>) {
    let mut raw = RawClient::connect(transport, 0).await;
    // One caller's lists run in order. So every connection first gets an unread response, which starts its timeout.
    let _unread = if has_end {
        let first = start_calls(&mut raw, path, "application/grpc", &bytes, 1).await.remove(0);
        Some(first.response.await.expect("a response"))
    } else {
        None
    };
    all_ready.wait().await;

    let mut calls: Vec<Call> = Vec::new();
    while calls.len() < 400
        && let Some(mut call) = raw.start_padded_call(path, bytes.clone()).await
    {
        if has_end {
            call.request.send_data(Bytes::new(), true).expect("sent");
        }
        calls.push(call);
    }

    if has_end {
        return raw.closed.await.expect("the connection ended");
    }
    for call in calls {
        match call.response.await {
            // Either the request timed out (`DEADLINE_EXCEEDED`), or there are too many requests
            // (`RESOURCE_EXHAUSTED`).
            Ok(response) => assert!(["4", "8"].contains(&response.headers()["grpc-status"].to_str().expect("a code"))),
            // After many resets, the server tells the client to use another connection for its remaining calls.
            Err(error) if error.is_go_away() => assert_eq!(error.reason(), Some(h2::Reason::NO_ERROR)),
            Err(error) => assert_eq!(error.reason(), Some(h2::Reason::REFUSED_STREAM)),
        }
    }
}

async fn check_memory_is_bounded(dealer: RunningDealer) {
    let RunningDealer { serve, mut client, transport, .. } = dealer;
    // Callers are identified by their address. Use a different one, or our list calls would queue behind the greedy
    // calls.
    let transport = Route { from: ATTACKER, ..transport };
    create_thousand_tables(&client).await;
    let response = client.tables.list_tables(full_page_request()).await.expect("a page").into_inner();
    let before = resident_bytes(&serve);

    // Test two cases: responses that are never read, and requests that announce 64 KiB but send only 60 KiB.
    let unfinished: Bytes = [vec![0, 0, 0, 0xff, 0xff], vec![0; 60 * 1024]].concat().into();
    for (path, bytes, has_end) in
        [(LIST_TABLES, grpc_frame(&full_page_request()), true), (GET_TABLE, unfinished, false)]
    {
        let mut connections = JoinSet::new();
        let all_ready = Arc::new(Barrier::new(GREEDY_CONNECTIONS));
        for _ in 0..GREEDY_CONNECTIONS {
            connections.spawn(run_greedy_client(
                transport.clone(),
                path,
                bytes.clone(),
                has_end,
                Arc::clone(&all_ready),
            ));
        }

        let mut peak = 0;
        let finished = timeout(Duration::from_mins(1), async {
            while !connections.is_empty() {
                sleep(Duration::from_millis(100)).await;
                peak = peak.max(resident_bytes(&serve));
                let list_call = client.tables.list_tables(pb::ListTablesRequest::default());
                let response = timeout(Duration::from_secs(5), list_call).await.expect("others do not wait");
                response.expect("others are answered");
                while let Some(ended) = connections.try_join_next() {
                    ended.expect("as it must");
                }
            }
        });
        let finished = finished.await;

        let held = peak.saturating_sub(before);
        println!("{GREEDY_CONNECTIONS} connections hold {held} bytes; a page has {}", response.encoded_len());
        assert!(held < GREEDY_CONNECTIONS * MAX_CONNECTION_BYTES, "{held} bytes are held");
        finished.expect("the server does something about it");
    }

    serve.wait_for_log("did not read their responses");
    assert_eq!(serve.terminate(), Some(0));
}

async fn check_silent_clients_are_disconnected(dealer: RunningDealer) {
    let RunningDealer { serve, mut client, transport, .. } = dealer;

    let (nothing, half, no_pong, deaf) = tokio::join!(
        // The server waits 10 seconds for the HTTP/2 preface.
        timeout(Duration::from_secs(15), send_then_idle(transport.clone(), b"")),
        timeout(Duration::from_secs(15), send_then_idle(transport.clone(), &PREFACE[..10])),
        // The server sends a ping after 30 seconds, and waits 10 seconds for the reply.
        timeout(Duration::from_secs(45), send_then_idle(transport.clone(), PREFACE)),
        timeout(Duration::from_mins(1), ping_without_reading(transport)),
    );

    for (name, finished) in [("silent", nothing), ("half a preface", half), ("no pong", no_pong), ("deaf", deaf)] {
        assert!(finished.is_ok(), "{name}: it is still connected");
    }

    // A client that replies to pings may stay idle indefinitely.
    client.tables.list_tables(full_page_request()).await.expect("still connected");
    serve.wait_for_log("did not speak HTTP/2");
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn memory_per_connection_is_bounded() {
    check_memory_is_bounded(start_plaintext().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and spare CPU time: tests/run"]
async fn memory_per_connection_is_bounded_over_tls() {
    check_memory_is_bounded(start_with_tls().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn silent_clients_are_disconnected() {
    check_silent_clients_are_disconnected(start_plaintext().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and spare CPU time: tests/run"]
async fn silent_clients_are_disconnected_over_tls() {
    check_silent_clients_are_disconnected(start_with_tls().await).await;
}
