//! Tests that server-sent events and Connect streams carry the same messages and errors as gRPC streams.

use futures_util::TryStreamExt;
use futures_util::future::join_all;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::requests::{TABLE, void};

use super::stream_client::{FORMATS, Format, error_reason, frame};
use super::{HttpClient, WATCH_TABLE, watch_request};
use crate::identity::auth_server::{AuthServer, issue_token, signing_key};

const WATCH_HAND: &str = "WatchService/WatchHand";
const EXPORT: &str = "HistoryService/ExportHands";
const WATCH_LOG: &str = "LogService/WatchLog";

fn bearer(role: Role, name: &str, seconds: i64) -> String {
    format!("Bearer {}", issue_token(&signing_key(1), &[role], name, seconds))
}

async fn void_hand(server: &AuthServer, hand: &pb::Hand) {
    // Some readers of event streams take these characters for line breaks.
    let request = void(&hand.hand_id, "data: \"x\"\u{2028}event: end");
    server.client(&[Role::Operator], "olga").await.dealer.void_hand(request).await.expect("voided");
}

#[tokio::test]
async fn every_format_carries_the_messages_of_grpc() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let token = bearer(Role::Player, "ann", 3600);
    let headers = [("authorization", &*token)];
    let mut ann = server.client(&[Role::Player], "ann").await;
    let watch = pb::WatchHandRequest { hand_id: hand.hand_id.clone(), ..Default::default() };
    let grpc = ann.watch.watch_hand(watch.clone()).await.expect("a stream").into_inner();

    let clients = HttpClient::both_versions(server.address());
    let mut streams = Vec::new();
    for http in &clients {
        for format in FORMATS {
            streams.push((http, format, http.open_stream(format, WATCH_HAND, &headers, &watch).await));
        }
    }

    void_hand(&server, &hand).await;

    // A heartbeat repeats the previous message's token, and its timing differs between streams.
    let without_heartbeats = |mut updates: Vec<pb::WatchHandResponse>| {
        updates.dedup_by(|later, earlier| later.resume_token == earlier.resume_token);
        updates
    };
    let expected = without_heartbeats(grpc.try_collect().await.expect("updates"));
    assert!(expected[0].hand.as_ref().expect("a hand").confidential && expected.len() == 2, "{expected:?}");

    let export = pb::ExportHandsRequest { format: pb::ExportFormat::JsonLines.into(), ..Default::default() };
    let parts = ann.histories.export_hands(export.clone()).await.expect("an export").into_inner();
    let parts: Vec<_> = parts.try_collect().await.expect("parts");

    for (http, format, mut stream) in streams {
        let (updates, error) = stream.read_to_end().await;
        assert_eq!((&without_heartbeats(updates), error), (&expected, None), "{format:?}");
        assert_eq!(stream.last_id.as_ref(), (format == Format::Events).then_some(&expected[1].resume_token));
        assert_eq!(stream.headers["x-accel-buffering"], "no");

        // An export has no IDs, and ignores one that the client sends.
        let headers = [headers[0], ("last-event-id", &parts[0].resume_token)];
        let mut stream = http.open_stream(format, EXPORT, &headers, &export).await;
        assert_eq!((stream.read_to_end().await, stream.last_id), ((parts.clone(), None), None), "{format:?}");
    }
}

#[tokio::test]
async fn last_event_id_overrides_the_resume_token() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let http = HttpClient::new(server.address(), false);
    let token = bearer(Role::Platform, "lobby", 3600);
    let headers = |id| [("authorization", &*token), ("last-event-id", id)];

    // Take a resume token from the table's stream and from the feed.
    let before: pb::WatchTableResponse =
        http.open_stream(Format::Events, WATCH_TABLE, &headers(""), &watch_request()).await.expect().await;
    let from_now = pb::WatchLogRequest { from_now: true, ..Default::default() };
    let mut feed = http.open_stream(Format::Events, WATCH_LOG, &headers(""), &from_now).await;
    let start: pb::WatchLogResponse = feed.expect().await;
    assert_eq!(feed.last_id.as_ref(), Some(&start.resume_token));

    void_hand(&server, &hand).await;

    // The header wins over the body, unless it is empty.
    for (id, in_body) in [(&*before.resume_token, "wrong"), ("", &before.resume_token)] {
        let request = pb::WatchTableRequest { resume_token: in_body.to_owned(), ..watch_request() };
        let missed: pb::WatchTableResponse =
            http.open_stream(Format::Events, WATCH_TABLE, &headers(id), &request).await.expect().await;
        assert_eq!(missed.events[0].r#type(), pb::GameEventType::HandVoided, "{missed:?}");
    }

    // It also wins over `from_now`.
    server.dealer.log().catch_up().await.expect("the log");
    let missed: pb::WatchLogResponse =
        http.open_stream(Format::Events, WATCH_LOG, &headers(&start.resume_token), &from_now).await.expect().await;
    assert!(!missed.entries.is_empty(), "{missed:?}");

    // The error for an invalid ID names the header.
    let mut wrong = http.open_stream(Format::Events, WATCH_TABLE, &headers("7"), &watch_request()).await;
    assert_eq!((wrong.status, wrong.headers["razz-reason"].to_str().ok()), (400, Some("RESUME_TOKEN_INVALID")));
    let error = wrong.next::<()>().await.expect_err("an error");
    assert!(error_reason(&error) == "RESUME_TOKEN_INVALID" && error.to_string().contains("Last-Event-ID"), "{error}");
}

#[tokio::test]
async fn malformed_stream_request_gets_advice() {
    let server = AuthServer::start().await;
    let token = bearer(Role::Platform, "lobby", 3600);
    let headers = [("authorization", &*token)];
    let json = format!(r#"{{"tableId": "{TABLE}"}}"#);

    for http in HttpClient::both_versions(server.address()) {
        for (body, advice) in [
            (json.clone().into(), "use Content-Type: application/json"),
            (frame(0, json.as_bytes()).slice(..9), "prefix of 5 bytes"),
            (frame(1, json.as_bytes()), "Connect-Content-Encoding"),
            (frame(0, b"{\"table\": 1}"), "tableId"),
            // This prefix announces 65,537 bytes.
            (vec![0, 0, 1, 0, 1].into(), "longer than 65536 bytes"),
            (frame(0, json.as_bytes()), "there is no table"),
        ] {
            let mut stream = http.open_stream_with_body(Format::ConnectJson, WATCH_TABLE, &headers, body).await;
            let error = stream.next::<()>().await.expect_err(advice);
            assert!(error["message"].as_str().is_some_and(|message| message.contains(advice)), "{error}");
        }

        let [authorization] = headers;
        for format in FORMATS {
            let headers = [("content-type", format.request_type()), authorization, ("origin", "https://thief.example")];
            let response = http.post(WATCH_TABLE, &headers, format.encode_request(WATCH_TABLE, &watch_request())).await;
            response.assert_error(403, "--grpc-web-origin");
            assert!(!response.headers.contains_key("access-control-allow-origin"));
        }
    }
}

#[tokio::test]
async fn revoked_token_ends_streams_in_every_format() {
    let server = AuthServer::start().await;
    server.deal().await;
    let token = bearer(Role::Player, "ann", 3600);
    let mut streams = Vec::new();
    for http in HttpClient::both_versions(server.address()) {
        for format in FORMATS {
            let mut stream =
                http.open_stream(format, WATCH_TABLE, &[("authorization", &token)], &watch_request()).await;
            stream.expect::<pb::WatchTableResponse>().await;
            streams.push(stream);
        }
    }

    let revoke = crate::staff::revoke("ann");
    server.client(&[Role::Operator], "olga").await.staff.revoke_tokens(revoke).await.expect("revoked");

    for mut stream in streams {
        let error = stream.read_to_end::<pb::WatchTableResponse>().await.1.expect("an error");
        assert_eq!(error["details"][0]["debug"]["metadata"]["cause"], "TOKEN_REVOKED", "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn expired_token_ends_streams_in_every_format() {
    let server = AuthServer::start().await;
    server.deal().await;
    let token = bearer(Role::Player, "ann", 3);
    let http = HttpClient::new(server.address(), false);

    join_all(FORMATS.map(async |format| {
        let mut stream = http.open_stream(format, WATCH_TABLE, &[("authorization", &token)], &watch_request()).await;
        let (updates, error) = stream.read_to_end::<pb::WatchTableResponse>().await;
        let error = error.expect("an error");
        assert!(!updates.is_empty() && error["details"][0]["debug"]["metadata"]["cause"] == "TOKEN_EXPIRED", "{error}");
    }))
    .await;
}

/// A health stream has no heartbeat of its own.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn silent_event_stream_sends_comments() {
    let server = AuthServer::start().await;
    let http = HttpClient::new(server.address(), false);
    let mut stream = http.open_stream(Format::Events, "grpc.health.v1.Health/Watch", &[], &()).await;
    for line in [r#"data: {"status":"SERVING"}"#, "", ": keep-alive"] {
        assert_eq!(stream.read_line().await, line);
    }
}
