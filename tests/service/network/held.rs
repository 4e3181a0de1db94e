//! Tests how much memory and how many connections a client can hold, and for how long, both with and without TLS.

use std::time::Duration;

use prost::Message;
use prost::bytes::Bytes;
use razz_dealer::client::Client;
use razz_dealer::grpc::MAX_CONNECTION_BYTES;
use razz_dealer::pb;
use support::command::Serve;
use support::http2::{Call, HELLO, Raw, Way, deaf, framed, silent_after};
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::attacks::ATTACKER;
use super::certificates::Authority;
use super::{GET, LIST, page, resident, thousand_tables};

/// A running service, a well-behaved client, and the connection settings for raw clients.
struct Served {
    serve: Serve,
    client: Client,
    way: Way,
    _folder: TempDir,
}

async fn plain() -> Served {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = Serve::start(&folder.path().join("x.db"));
    Served { client: serve.client().await, way: serve.addr().into(), serve, _folder: folder }
}

async fn with_tls() -> Served {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new(folder.path(), "authority");
    let serve = super::tls::serve(folder.path(), &authority.sign("server", 2), &[]);
    let client = authority.client(serve.addr(), None).await.expect("it listens");
    let way = Way { tls: Some(authority.connector()), ..serve.addr().into() };
    Served { serve, client, way, _folder: folder }
}

/// Starts as many calls on a connection as the server accepts, and waits for the server to react. The server
/// disconnects clients that never read responses, and rejects requests that never end.
async fn greedy(way: Way, path: &str, bytes: Bytes, has_end: bool) {
    let mut raw = Raw::connect(way, 0).await;
    let mut calls: Vec<Call> = Vec::new();
    while calls.len() < 400
        && let Some(mut call) = raw.call(path, bytes.clone()).await
    {
        if has_end {
            call.request.send_data(Bytes::new(), true).expect("sent");
        }
        calls.push(call);
    }
    if has_end {
        return raw.ended.await.expect("the connection ended");
    }
    for call in calls {
        match call.answer.await {
            // Either the request timed out (`DEADLINE_EXCEEDED`), or there are too many requests
            // (`RESOURCE_EXHAUSTED`).
            Ok(answer) => assert!(["4", "8"].contains(&answer.headers()["grpc-status"].to_str().expect("a code"))),
            Err(error) => assert_eq!(error.reason(), Some(h2::Reason::REFUSED_STREAM)),
        }
    }
}

async fn a_connection_holds_little_memory_and_not_for_long(served: Served) {
    let Served { serve, mut client, way, .. } = served;
    // Callers are identified by their address. Use a different one, or our list calls would queue behind the greedy
    // calls.
    let way = Way { from: ATTACKER, ..way };
    thousand_tables(&client).await;
    let answer = client.tables.list_tables(page()).await.expect("a page").into_inner();
    let before = resident(&serve);
    // Test two cases: responses that are never read, and requests that announce 64 KiB but send only 60 KiB.
    let unfinished: Bytes = [vec![0, 0, 0, 0xff, 0xff], vec![0; 60 * 1024]].concat().into();
    for (path, bytes, has_end) in [(LIST, framed(&page()), true), (GET, unfinished, false)] {
        let mut connections = JoinSet::new();
        for _ in 0..10 {
            connections.spawn(greedy(way.clone(), path, bytes.clone(), has_end));
        }
        let mut most = 0;
        let over = timeout(Duration::from_mins(1), async {
            while !connections.is_empty() {
                sleep(Duration::from_millis(100)).await;
                most = most.max(resident(&serve));
                let asked = client.tables.list_tables(pb::ListTablesRequest::default());
                let answer = timeout(Duration::from_secs(5), asked).await.expect("others do not wait");
                answer.expect("others are answered");
                while let Some(ended) = connections.try_join_next() {
                    ended.expect("as it must");
                }
            }
        });
        let over = over.await;
        let held = most.saturating_sub(before);
        println!("10 connections hold {held} bytes; a page has {}", answer.encoded_len());
        assert!(held < 10 * MAX_CONNECTION_BYTES, "{held} bytes are held");
        over.expect("the server does something about it");
    }
    serve.logs("did not read their responses");
    assert_eq!(serve.terminate(), Some(0));
}

async fn a_client_that_says_nothing_more_is_let_go(served: Served) {
    let Served { serve, mut client, way, .. } = served;
    let (nothing, half, no_pong, deaf) = tokio::join!(
        // The server waits 10 seconds for the HTTP/2 preface.
        timeout(Duration::from_secs(15), silent_after(way.clone(), b"")),
        timeout(Duration::from_secs(15), silent_after(way.clone(), &HELLO[..10])),
        // The server sends a ping after 30 seconds, and waits 10 seconds for the reply.
        timeout(Duration::from_secs(45), silent_after(way.clone(), HELLO)),
        timeout(Duration::from_mins(1), deaf(way)),
    );
    for (name, over) in [("silent", nothing), ("half a preface", half), ("no pong", no_pong), ("deaf", deaf)] {
        assert!(over.is_ok(), "{name}: it is still connected");
    }
    // A client that replies to pings may stay idle indefinitely.
    client.tables.list_tables(page()).await.expect("still connected");
    serve.logs("did not speak HTTP/2");
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn memory() {
    a_connection_holds_little_memory_and_not_for_long(plain().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and an idle machine: tests/run"]
async fn memory_over_tls() {
    a_connection_holds_little_memory_and_not_for_long(with_tls().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn connections() {
    a_client_that_says_nothing_more_is_let_go(plain().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and an idle machine: tests/run"]
async fn connections_over_tls() {
    a_client_that_says_nothing_more_is_let_go(with_tls().await).await;
}
