//! Tests that rejected calls do not end the other calls on their connection.

use futures_util::future::join_all;
use prost::bytes::Bytes;
use razz_dealer::internal::identity::Role;
use support::http2::{RawClient, grpc_frame};
use support::requests::{TABLE, get_table};
use support::test_dealer::TestDb;
use support::wait::WithTimeout;

use super::saturation::SmallDealer;
use super::shared_connection::{WATCH_TABLE, assert_streams_continue, connect, open_watches};
use super::unread::{read_response, serve_json};
use super::{DEFAULT_WINDOW, GET_TABLE};

/// Sends a call's body only after another call has finished, by when the dealer has seen the headers.
async fn assert_late_body_is_read(raw: &mut RawClient, path: &str, headers: &[(&str, &str)]) {
    let mut rejected = raw.start_call(path, headers).await.expect("a call");
    let mut other = raw.start_call("grpc.health.v1.Health/Check", &[]).await.expect("a call");
    other.request.send_data(grpc_frame(&()), true).expect("sent");
    read_response(other).with_timeout("the health").await;

    let sent = rejected.request.send_data(grpc_frame(&get_table(TABLE)), true);

    assert!(sent.is_ok(), "{path} with {headers:?} was reset");
    read_response(rejected).with_timeout("the rejection").await;
}

#[tokio::test]
async fn call_without_access_is_not_reset() {
    let dealer = SmallDealer::start(true);
    let mut raw = dealer.connect(1).await;
    let wrong_role = dealer.bearer((Role::Cashier, "bank"));

    for headers in [&[][..], &[("authorization", "Bearer forged")], &[("authorization", &wrong_role)]] {
        assert_late_body_is_read(&mut raw, GET_TABLE, headers).await;
    }
}

#[tokio::test]
async fn rejected_call_is_not_reset_in_any_protocol() {
    let db = TestDb::sqlite();
    let serve = serve_json(&db, &["--grpc-web-origin", "https://poker.example", "--platform-streams", "1"]);
    let mut raw = connect(&serve, DEFAULT_WINDOW).await;
    let mut only_allowed_stream = open_watches(&mut raw, 1).await;

    for protocol in ["grpc", "grpc-web", "grpc-web-text", "connect+proto", "json", "unknown"] {
        let content_type = ("content-type", &*format!("application/{protocol}"));
        for (path, headers) in [
            (WATCH_TABLE, &[content_type][..]),
            ("razz.dealer.v1.TableService/Unknown", &[content_type]),
            (GET_TABLE, &[content_type, ("grpc-timeout", "1n")]),
            (GET_TABLE, &[content_type, ("origin", "https://other.example")]),
        ] {
            assert_late_body_is_read(&mut raw, path, headers).await;
        }
    }

    assert_streams_continue(&serve, &mut only_allowed_stream).await;
}

/// `h2` resets these calls itself, so the dealer cannot drain them.
#[tokio::test]
async fn connection_with_many_resets_gets_goaway_and_keeps_its_streams() {
    const DEFAULT_LIMIT_OF_H2: usize = 1_024;
    const BATCH: usize = 50;
    let long_cookie = "x".repeat(9 * 1024);
    for bad_header in [("content-length", "1"), ("cookie", &long_cookie)] {
        let db = TestDb::sqlite();
        let serve = serve_json(&db, &["--trust-callers"]);
        let mut raw = connect(&serve, DEFAULT_WINDOW).await;
        let mut watches = open_watches(&mut raw, 1).await;

        let mut calls = Vec::new();
        while let Some(mut call) = raw.start_call(GET_TABLE, &[bad_header, ("via", "2 proxy")]).await {
            // The reset may have arrived already.
            _ = call.request.send_data(Bytes::from_static(b"body"), false);
            calls.push(call);
            assert!(calls.len() < DEFAULT_LIMIT_OF_H2, "no GOAWAY for {}", bad_header.0);
            if calls.len().is_multiple_of(BATCH) {
                let batch = calls.iter_mut().rev().take(BATCH);
                join_all(batch.map(|call| &mut call.response)).with_timeout("the resets").await;
            }
        }

        assert_streams_continue(&serve, &mut watches).await;
    }
}
