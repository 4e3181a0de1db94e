//! Rejected reads, requests that cannot be read, and routine events.

use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::json;
use support::requests::{TABLE, get_table};
use support::test_dealer::TestDb;

use super::Room;
use crate::identity::auth_server::{issue_token, signing_key};
use crate::identity::provider::get_server_info;
use crate::json::{HttpClient, watch_request};
use crate::staff::revoke;

#[tokio::test(flavor = "multi_thread")]
async fn rejected_reads_and_watches_get_a_line_unless_a_unary_read_finds_nothing() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let mut lobby = room.client(&[Role::Platform], "lobby").await;

    lobby.tables.get_table(get_table(TABLE)).await.expect_err("no table");
    lobby.tables.get_table(get_table("SECRET")).await.expect_err("no ID");
    lobby.watch.watch_table(watch_request()).await.expect_err("no table");

    room.wait_for_line(json!({ "message": "read rejected", "outcome": "TABLE_NOT_FOUND", "table": TABLE })).await;
    let reads = room.lines(&json!({ "message": "read rejected", "rpc": "razz.dealer.v1.TableService/GetTable" }));
    assert_eq!(reads.iter().map(|line| &line["field"]).collect::<Vec<_>>(), ["table_id"]);
    assert!(!room.serve.log().contains("SECRET"));
}

#[tokio::test(flavor = "multi_thread")]
async fn unreadable_request_is_logged_with_its_cause_but_without_values() {
    const JSON: (&str, &str) = ("content-type", "application/json");
    const METHOD: &str = "TableService/GetTable";
    let room = Room::start(TestDb::sqlite(), &["--http-json", "--grpc-web-origin", "https://poker.example"]);
    let [http1, http2] = HttpClient::both_versions(room.serve.addr());
    let token = format!("Bearer {}", issue_token(&signing_key(1), &[Role::Platform], "lobby", 3600));
    let long = format!("https://{}", "x".repeat(500));

    // Each case has a path, a header, a body, and the fields of its line.
    let cases = [
        (METHOD, JSON, r#"{"tabel": "SECRET"}"#, json!({ "field": "tabel" })),
        (METHOD, JSON, r#"{"tableId": ["SECRET"]}"#, json!({ "field": "table_id" })),
        (METHOD, ("content-type", "text/plain"), "SECRET", json!({ "content_type": "text/plain" })),
        ("api/v1.0/Get?key=SECRET", JSON, "{}", json!({ "path": "/api/v1.0/Get" })),
        (METHOD, ("origin", "https://new.example"), "{}", json!({ "origin": "https://new.example" })),
        (METHOD, ("origin", &long), "{}", json!({ "origin": long[..100] })),
    ];
    for (path, header, body, line) in cases {
        http1.post(path, &[header, ("authorization", &token)], body).await;
        room.wait_for_line(line).await;
    }

    get_server_info(&room.serve, &"SECRET".repeat(1_500)).await.expect_err("too large");
    room.wait_for_line(json!({ "message": "request refused", "peer": "127.0.0.1" })).await;

    assert_eq!(http2.probe("GET", "/readyz").await, 200);
    assert!(!room.serve.log().contains("SECRET"), "{}", room.serve.log());
}

#[tokio::test(flavor = "multi_thread")]
async fn stream_that_outlives_its_token_is_no_warning() {
    let room = Room::start(TestDb::sqlite(), &[]);
    room.deal(None).await;
    let mut staff = room.client(&[Role::Operator], "staff").await;
    let mut ann = room.client(&[Role::Player], "ann").await;
    let mut stream = ann.watch.watch_table(watch_request()).await.expect("a stream").into_inner();
    let first: Option<pb::WatchTableResponse> = stream.message().await.expect("the table");
    assert!(first.is_some());

    staff.staff.revoke_tokens(revoke("ann")).await.expect("revoked");

    let line = room.wait_for_line(json!({ "message": "stream ended by the dealer", "caller": "ann" })).await;
    assert_eq!(line["level"], "INFO");
    // The revocation waits for the next second by design. A busy machine can add more, which is then reported.
    let slow = room.lines(&json!({ "message": "slow call", "caller": "staff" }));
    assert!(slow.iter().all(|line| line["micros"].as_u64() > Some(1_000_000)), "{slow:?}");
}
