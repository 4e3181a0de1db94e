//! Tests that revoking a token or removing its key rejects new calls and ends open calls.

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::http2::RawClient;
use support::requests::{TABLE, sit_out};
use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};
use tonic::Streaming;

use super::{error_reason, records, restore, revoke};
use crate::identity::auth_server::{AuthServer, issue_token, now_micros, signing_key};
use crate::identity::tokens::token_with_claims;

support::on_both_stores!(revocation_rejects_older_and_undated_tokens_even_after_restart);

const HOUR_SECS: i64 = 3600;

async fn is_accepted(server: &AuthServer, token: &str) -> bool {
    let outcome =
        error_reason(server.client_with_token(token).await.server.get_server_info(pb::GetServerInfoRequest {}).await);
    assert!(["", "NOT_AUTHENTICATED"].contains(&&*outcome), "{outcome}");
    outcome.is_empty()
}

async fn accepted_token_names(server: &AuthServer, tokens: &[(&'static str, String)]) -> String {
    let mut names = Vec::new();
    for (name, token) in tokens {
        names.extend(is_accepted(server, token).await.then_some(*name));
    }
    names.join(" ")
}

async fn revocation_rejects_older_and_undated_tokens_even_after_restart(db: &TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    let issued_at = |iat: Value| {
        token_with_claims(&json!({ "sub": "lobby", "iat": iat, "exp": now_micros() / 1_000_000 + HOUR_SECS }))
    };
    // Each token has a label. Names are case-sensitive, so "other" belongs to another caller.
    let mut tokens = vec![
        ("old", issue_token(&signing_key(1), &[Role::Platform], "lobby", HOUR_SECS)),
        ("undated", issued_at(Value::Null)),
        ("milliseconds", issued_at((now_micros() / 1000).into())),
        ("other", issue_token(&signing_key(1), &[Role::Platform], "Lobby", HOUR_SECS)),
    ];
    assert_eq!(accepted_token_names(&server, &tokens).await, "old undated milliseconds other");

    let mut operator = server.client(&[Role::Operator], "desk").await;
    let request = revoke("lobby");
    let record = operator.staff.revoke_tokens(request.clone()).await.expect("revoked").into_inner().record;
    tokens.push(("new", issue_token(&signing_key(1), &[Role::Platform], "lobby", HOUR_SECS)));
    let second = record.and_then(|record| record.time).expect("a time").seconds;
    tokens.push(("same second", issued_at(format!("{second}.999").parse().expect("a number"))));
    assert_eq!(accepted_token_names(&server, &tokens).await, "other new");

    // Restoring the name brings back only the tokens without a usable date.
    operator.staff.restore_tokens(restore("lobby")).await.expect("restored");
    operator.staff.revoke_tokens(request).await.expect("a late retry");
    assert_eq!(accepted_token_names(&server, &tokens).await, "undated milliseconds other new");
    let first = records(&mut operator, "lobby").await.pop().expect("a record");
    assert_eq!((&*first.caller_name, &*first.reason), ("desk", "a lost phone"));

    let restarted = AuthServer::with_store(server.store.clone()).await;
    assert_eq!(accepted_token_names(&restarted, &tokens).await, "undated milliseconds other new");
    drop(operator);
    tokio::join!(server.stop(), restarted.stop());
}

/// Starts watching the table, and returns the stream after its first message.
async fn start_watching(mut client: Client) -> Streaming<pb::WatchTableResponse> {
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let mut stream = client.watch.watch_table(request).await.expect("a stream").into_inner();
    stream.message().with_timeout("the table").await.expect("the table");
    stream
}

async fn wait_for_end_reason(mut stream: Streaming<pb::WatchTableResponse>) -> String {
    loop {
        match stream.message().with_timeout("the end").await {
            Ok(Some(_)) => {}
            end => return error_reason(end),
        }
    }
}

async fn check_stream_continues(mut platform: Client, mut stream: Streaming<pb::WatchTableResponse>) {
    platform.tables.sit_out(pb::SitOutRequest { player_id: "bob".to_owned(), ..sit_out(0) }).await.expect("a change");
    eventually("the change", async || {
        let update = stream.message().await.expect("no error").expect("no end");
        update.table.is_some_and(|table| table.players[1].sitting_out)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn revocation_ends_open_calls_at_every_dealer_within_3_seconds() {
    const UNAVAILABLE: &str = "14";
    const UNAUTHENTICATED: &str = "16";
    let db = TestDb::postgres().await;
    let here = AuthServer::with_store(db.store().await).await;
    let there = AuthServer::with_store(db.store().await).await;
    here.deal().await;
    let lost = issue_token(&signing_key(1), &[Role::Player], "ann", HOUR_SECS);
    let streams = [
        start_watching(here.client_with_token(&lost).await).await,
        start_watching(there.client_with_token(&lost).await).await,
    ];
    let bystander = start_watching(there.client(&[Role::Player], "bob").await).await;

    // Start calls but withhold their request bodies. A command gets `UNAVAILABLE`, because it might already have run.
    let mut raw = RawClient::connect(there.address(), 100_000).await;
    let bearer = format!("Bearer {lost}");
    let mut held = vec![];
    for (method, code) in [("DealerService/GetHand", UNAUTHENTICATED), ("DealerService/Act", UNAVAILABLE)] {
        let call = raw.start_call(&format!("razz.dealer.v1.{method}"), &[("authorization", &bearer)]).await;
        held.push((call.expect("a call"), code));
    }
    assert!(is_accepted(&there, &lost).await);

    let mut operator = here.client(&[Role::Operator], "desk").await;
    let ended = async {
        operator.staff.revoke_tokens(revoke("ann")).await.expect("revoked");
        for stream in streams {
            assert_eq!(wait_for_end_reason(stream).await, "NOT_AUTHENTICATED");
        }
        for (call, code) in held {
            assert_eq!(call.response.await.expect("an answer").headers()["grpc-status"], code);
        }
    };
    tokio::time::timeout(Duration::from_secs(3), ended).await.expect("all have ended");

    assert!(!is_accepted(&there, &lost).await);
    check_stream_continues(here.client(&[Role::Platform], "lobby").await, bystander).await;
    operator.staff.revoke_tokens(revoke("desk")).await.expect("an answer, also for one's own name");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn polling_misses_no_revocations() {
    let db = TestDb::postgres().await;
    let server = AuthServer::with_store(db.store().await).await;

    // First, thousands of revocations arrive at once. Then the last one is replaced, so all must be read again. It
    // keeps its number and time, because a lost record would hold the room.
    let many = "INSERT INTO staff_records \
                SELECT n, now(), 'revoke', 'many' || n, '', '', '', sha256('') FROM generate_series(1, 4001) AS n";
    let replaced = "UPDATE staff_records SET subject = 'replaced' || number WHERE number IN (1, 4001)";
    // A revocation covers only the tokens that were issued before it.
    let issue = |name| issue_token(&signing_key(1), &[Role::Player], name, HOUR_SECS);
    for (last, sql) in [(issue("many4001"), many), (issue("replaced1"), replaced)] {
        db.tamper(sql).await;

        eventually(sql, async || !is_accepted(&server, &last).await).await;
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_stream_ends_when_its_token_key_is_removed() {
    let server = AuthServer::start().await;
    server.deal().await;
    let publish =
        |keys: &[Value]| std::fs::write(server.key_set_path(), json!({ "keys": keys }).to_string()).expect("written");

    let lost = issue_token(&signing_key(2), &[Role::Player], "ann", HOUR_SECS);
    let other_client = server.client(&[Role::Player], "bob").await;
    let bystander = start_watching(other_client).await;
    publish(&[signing_key(1).public(), signing_key(2).public()]);
    eventually("the second key", async || is_accepted(&server, &lost).await).await;
    let stream = start_watching(server.client_with_token(&lost).await).await;

    publish(&[signing_key(1).public()]);

    assert_eq!(wait_for_end_reason(stream).await, "NOT_AUTHENTICATED");
    check_stream_continues(server.client(&[Role::Platform], "lobby").await, bystander).await;
    server.stop().await;
}
