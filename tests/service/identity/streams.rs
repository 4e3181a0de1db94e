//! Tests that a stream ends when its caller's token expires.

use std::time::Duration;

use prost::Message;
use prost::bytes::{Buf, Bytes, BytesMut};
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::errors::assert_error;
use support::errors::reason;
use support::http2::{RawClient, grpc_frame};
use support::wait::WithTimeout;
use tonic::{Code, Status};

use super::auth_server::{AuthServer, TABLE, issue_token, signing_key};

const TOKEN_SECONDS: i64 = 3;

const WATCH: &str = "razz.dealer.v1.WatchService/WatchTable";

/// Also checks that a caller with a new token can resume the stream where it ended.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn stream_ends_when_its_token_expires() {
    let server = AuthServer::start().await;
    server.deal().await;
    let mut request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let mut client =
        server.client_with_token(&issue_token(&signing_key(1), &[Role::Player], "ann", TOKEN_SECONDS)).await;
    let mut updates = client.watch.watch_table(request.clone()).await.expect("a stream").into_inner();

    let ended = async {
        loop {
            match updates.message().await {
                Ok(update) => request.resume_token = update.expect("no end without an error").resume_token,
                Err(status) => return status,
            }
        }
    };
    let status = tokio::time::timeout(Duration::from_secs(6), ended).await.expect("it ends in time");

    assert_eq!(reason(&status), "NOT_AUTHENTICATED", "{status}");
    let refused = client.watch.watch_table(request.clone()).await.expect_err("the token has expired");
    assert_eq!(reason(&refused), "NOT_AUTHENTICATED", "{refused}");

    assert_ne!(request.resume_token, "", "there was a message");
    let mut client = server.client(&[Role::Player], "ann").await;
    let mut updates = client.watch.watch_table(request.clone()).await.expect("a stream").into_inner();
    let first = updates.message().with_timeout("a message").await.expect("a message").expect("a table");
    assert_eq!(first.events, [], "nothing has happened meanwhile");
    let has_down_cards =
        |table: Option<pb::Table>| table.and_then(|table| table.hand).is_some_and(|hand| hand.confidential);
    assert!(has_down_cards(first.table), "ann sees her own cards");

    // A resume token grants no access, so an auditor who uses ann's sees no hidden cards.
    let mut auditor = server.client(&[Role::Auditor], "board").await;
    let mut updates = auditor.watch.watch_table(request).await.expect("a stream").into_inner();
    let first = updates.message().with_timeout("a message").await.expect("a message").expect("a table");
    assert!(!has_down_cards(first.table), "an auditor sees only what everybody sees");
    drop((updates, client, auditor));
    server.stop().await;
}

/// Reading slowly must not extend a stream: events that happen after the token expires are never sent.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn unread_stream_ends_when_its_token_expires() {
    let server = AuthServer::start().await;
    server.deal().await;

    // The flow-control window has room for none of the first message, or only for its start.
    for window in [0, 20] {
        let mut raw = RawClient::connect(server.address(), window).await;
        let bearer = format!("Bearer {}", issue_token(&signing_key(1), &[Role::Player], "ann", TOKEN_SECONDS));
        let mut call = raw.start_call(WATCH, &[("authorization", &bearer)]).await.expect("a call");
        let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
        call.request.send_data(grpc_frame(&request), true).expect("sent");
        let mut body = call.response.with_timeout("an answer").await.expect("an answer").into_body();

        // Change the table after the token has expired.
        tokio::time::sleep(Duration::from_millis(3_500)).await;
        let mut platform = server.client(&[Role::Platform], "lobby").await;
        let table_id = TABLE.to_owned();
        let player_id = "bob".to_owned();
        let change = pb::SitOutRequest { table_id, player_id, request_id: format!("late {window}") };
        platform.tables.sit_out(change).await.expect("bob sits out");

        // Only now read the stream.
        raw.set_window(100_000).await;
        let mut bytes = BytesMut::new();
        let wait = async {
            while let Some(data) = body.data().await {
                let data: Bytes = data.expect("it is sent");
                bytes.extend_from_slice(&data);
                body.flow_control().release_capacity(data.len()).expect("it was received");
            }
        };
        wait.with_timeout("the end of the stream").await;

        let mut messages = 0;
        while bytes.remaining() > 0 {
            assert_eq!(bytes.get_u8(), 0, "it is not compressed");
            let length = usize::try_from(bytes.get_u32()).expect("a length");
            let message = pb::WatchTableResponse::decode(bytes.split_to(length)).expect("a message");
            assert_eq!(message.events, [], "this has happened later");
            messages += 1;
        }

        assert_eq!(messages, 1, "the first one had begun in time");
        let end = body.trailers().await.expect("an end").expect("trailers");
        let status = Status::from_header_map(&end).expect("a status");
        assert_eq!((status.code(), reason(&status).as_str()), (Code::Unauthenticated, "NOT_AUTHENTICATED"), "{status}");
    }
    server.stop().await;
}

/// Sending the request slowly does not extend the life of a token.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn slow_request_does_not_extend_token_lifetime() {
    let server = AuthServer::start().await;
    server.deal().await;
    let mut raw = RawClient::connect(server.address(), 100_000).await;

    // The token's expiry is rounded down to a whole second, so 3 to 4 seconds remain when the request is complete.
    let bearer = format!("Bearer {}", issue_token(&signing_key(1), &[Role::Player], "ann", 9));
    let mut call = raw.start_call(WATCH, &[("authorization", &bearer)]).await.expect("a call");
    tokio::time::sleep(Duration::from_secs(5)).await;
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    call.request.send_data(grpc_frame(&request), true).expect("sent");

    let ended = async {
        let mut body = call.response.await.expect("an answer").into_body();
        let mut received = 0;
        while let Some(data) = body.data().await {
            received += data.expect("no reset").len();
        }
        assert!(received > 0, "the token was still valid when the request was complete");
        body.trailers().await.expect("an end").expect("trailers")
    };
    let trailers = tokio::time::timeout(Duration::from_secs(7), ended).await.expect("it ends with the token");

    let status = Status::from_header_map(&trailers).expect("a status");
    assert_error(&status, "Unauthenticated NOT_AUTHENTICATED cause=TOKEN_EXPIRED");
    server.stop().await;
}
