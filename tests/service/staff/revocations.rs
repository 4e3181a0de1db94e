//! Tests that revoking a token or removing its key rejects new calls and ends open calls.

use std::time::Duration;

use razz_dealer::client::Client;
use razz_dealer::identity::Role;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::house::Ground;
use support::http2::Raw;
use support::requests::{TABLE, sit_out};
use support::wait::{InTime, eventually};
use tonic::Streaming;

use super::{outcome, records, restore, revoke};
use crate::identity::guarded::{Guarded, key, now, token};
use crate::identity::tokens::with_all;

support::on_both!(a_revocation_covers_older_and_undated_tokens_also_after_a_restart);
async fn is_accepted(scene: &Guarded, token: &str) -> bool {
    let outcome = outcome(scene.client_with(token).await.server.get_server_info(pb::GetServerInfoRequest {}).await);
    assert!(["", "NOT_AUTHENTICATED"].contains(&&*outcome), "{outcome}");
    outcome.is_empty()
}

async fn accepted(scene: &Guarded, tokens: &[(&'static str, String)]) -> String {
    let mut names = Vec::new();
    for (name, token) in tokens {
        names.extend(is_accepted(scene, token).await.then_some(*name));
    }
    names.join(" ")
}

async fn a_revocation_covers_older_and_undated_tokens_also_after_a_restart(ground: &Ground) {
    let scene = Guarded::over(ground.store().await).await;
    let issued = |iat: Value| with_all(&json!({ "sub": "lobby", "iat": iat, "exp": now() / 1_000_000 + 3600 }));
    let mut tokens = vec![
        ("old", token(&key(1), &[Role::Platform], "lobby", 3600)),
        ("undated", issued(Value::Null)),
        ("milliseconds", issued((now() / 1000).into())),
        ("other", token(&key(1), &[Role::Platform], "Lobby", 3600)),
    ];
    assert_eq!(accepted(&scene, &tokens).await, "old undated milliseconds other");
    let (mut operator, request) = (scene.client(&[Role::Operator], "desk").await, revoke("lobby"));
    let record = operator.staff.revoke_tokens(request.clone()).await.expect("revoked").into_inner().record;
    tokens.push(("new", token(&key(1), &[Role::Platform], "lobby", 3600)));
    let second = record.and_then(|record| record.time).expect("a time").seconds;
    tokens.push(("same second", issued(format!("{second}.999").parse().expect("a number"))));
    assert_eq!(accepted(&scene, &tokens).await, "other new");
    operator.staff.restore_tokens(restore("lobby")).await.expect("restored");
    operator.staff.revoke_tokens(request).await.expect("a late retry");
    assert_eq!(accepted(&scene, &tokens).await, "undated milliseconds other new");
    let first = records(&mut operator, "lobby").await.pop().expect("a record");
    assert_eq!((&*first.caller_name, &*first.reason), ("desk", "a lost phone"));

    let restarted = Guarded::over(scene.store.clone()).await;
    assert_eq!(accepted(&restarted, &tokens).await, "undated milliseconds other new");
    drop(operator);
    tokio::join!(scene.stop(), restarted.stop());
}

/// Starts watching the table, and returns the stream after its first message.
async fn watch(mut client: Client) -> Streaming<pb::WatchTableResponse> {
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let mut stream = client.watch.watch_table(request).await.expect("a stream").into_inner();
    stream.message().in_time("the table").await.expect("the table");
    stream
}

async fn end_of(mut stream: Streaming<pb::WatchTableResponse>) -> String {
    loop {
        match stream.message().in_time("the end").await {
            Ok(Some(_)) => {}
            end => return outcome(end),
        }
    }
}

async fn check_goes_on(mut platform: Client, mut stream: Streaming<pb::WatchTableResponse>) {
    platform.tables.sit_out(pb::SitOutRequest { player_id: "bob".to_owned(), ..sit_out(0) }).await.expect("a change");
    eventually("the change", async || {
        let update = stream.message().await.expect("no error").expect("no end");
        update.table.is_some_and(|table| table.players[1].sitting_out)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn open_calls_end_at_every_dealer_within_3_seconds() {
    let ground = Ground::server().await;
    let (here, there) = (Guarded::over(ground.store().await).await, Guarded::over(ground.store().await).await);
    here.deal().await;
    let lost = token(&key(1), &[Role::Player], "ann", 3600);
    let streams = [watch(here.client_with(&lost).await).await, watch(there.client_with(&lost).await).await];
    let bystander = watch(there.client(&[Role::Player], "bob").await).await;
    // Start calls but withhold their request bodies. A command gets `UNAVAILABLE`, because it might already have run.
    let (mut raw, bearer, mut held) = (Raw::connect(there.address(), 100_000).await, format!("Bearer {lost}"), vec![]);
    for (method, code) in [("DealerService/GetHand", "16"), ("DealerService/Act", "14")] {
        let call = raw.begin(&format!("razz.dealer.v1.{method}"), &[("authorization", &bearer)]).await;
        held.push((call.expect("a call"), code));
    }
    assert!(is_accepted(&there, &lost).await);
    let mut operator = here.client(&[Role::Operator], "desk").await;
    let ended = async {
        operator.staff.revoke_tokens(revoke("ann")).await.expect("revoked");
        for stream in streams {
            assert_eq!(end_of(stream).await, "NOT_AUTHENTICATED");
        }
        for (call, code) in held {
            assert_eq!(call.answer.await.expect("an answer").headers()["grpc-status"], code);
        }
    };
    tokio::time::timeout(Duration::from_secs(3), ended).await.expect("all have ended");
    assert!(!is_accepted(&there, &lost).await);
    check_goes_on(here.client(&[Role::Platform], "lobby").await, bystander).await;
    operator.staff.revoke_tokens(revoke("desk")).await.expect("an answer, also for one's own name");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_poll_reads_all_pages_and_notices_a_number_that_is_used_again() {
    let ground = Ground::server().await;
    let scene = Guarded::over(ground.store().await).await;
    for (prefix, count) in [("many", 4001), ("restored", 1)] {
        let last = token(&key(1), &[Role::Player], &format!("{prefix}{count}"), 3600);
        let sql = format!(
            "DELETE FROM staff_records; INSERT INTO staff_records \
             SELECT n, now(), 'revoke', '{prefix}' || n, '', '', '', sha256('') FROM generate_series(1, {count}) AS n"
        );
        ground.damage(&sql).await;
        eventually(prefix, async || !is_accepted(&scene, &last).await).await;
    }
    scene.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_stream_ends_when_its_key_is_withdrawn() {
    let scene = Guarded::start().await;
    scene.deal().await;
    let publish = |keys: &[Value]| std::fs::write(scene.keys(), json!({ "keys": keys }).to_string()).expect("written");
    let (lost, kept) = (token(&key(2), &[Role::Player], "ann", 3600), scene.client(&[Role::Player], "bob").await);
    let bystander = watch(kept).await;
    publish(&[key(1).public(), key(2).public()]);
    eventually("the second key", async || is_accepted(&scene, &lost).await).await;
    let stream = watch(scene.client_with(&lost).await).await;
    publish(&[key(1).public()]);
    assert_eq!(end_of(stream).await, "NOT_AUTHENTICATED");
    check_goes_on(scene.client(&[Role::Platform], "lobby").await, bystander).await;
    scene.stop().await;
}
