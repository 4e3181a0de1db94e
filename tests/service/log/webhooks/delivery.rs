//! Tests what webhooks post and when, and the metrics and log lines that an operator sees.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::pb::{self, log_entry::Kind};
use support::command::Serve;
use support::database::tamper;
use support::house::Ground;
use support::requests::{AN_HOUR, TABLE, fresh, open_deck, player};
use support::scene::Scene;
use support::wait::{InTime, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::receiver::{OK, Post, Receiver};
use super::{add_entries, secret};

async fn metrics(serve: &Serve) -> String {
    let log = serve.log();
    let address = log.split_once("/metrics").and_then(|(before, _)| before.rsplit('/').next()).expect("an address");
    let (mut socket, mut page) = (tokio::net::TcpStream::connect(address).await.expect("it listens"), String::new());
    socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").await.expect("sent");
    socket.read_to_string(&mut page).in_time("the end of the answer").await.expect("a page");
    page
}

/// Waits until the value of `metric` for the webhook `default` satisfies `holds`.
pub async fn shows(serve: &Serve, metric: &str, holds: fn(u64) -> bool) {
    let is_it = |line: &str| {
        let value = line.rsplit(' ').next().and_then(|value| value.parse().ok());
        line.starts_with(metric) && line.contains(r#"webhook="default""#) && value.is_some_and(holds)
    };
    eventually(metric, async || metrics(serve).await.lines().any(is_it)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn a_new_webhook_gets_the_history_as_a_platform_sees_it() {
    let (ground, mut receiver) = (Ground::server().await, Receiver::start().await);
    let mut scene = Scene::over(ground.store().await).await;
    scene.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let hand = scene.deal().await;
    let hand = scene.play_out(hand).await;
    for quiet in [false, true] {
        let request = pb::OpenDeckRequest { quiet, ..open_deck(&hand.hand_id) };
        scene.client.audits.open_deck(request).await.expect("opened");
    }
    let cut_time = Some(prost_types::Duration { seconds: 1, nanos: 0 });
    let settings = pb::TableSettings { cut_time, time_to_act: AN_HOUR, seat_count: 7, ..Default::default() };
    scene.update(settings, &["cut_time", "time_to_act", "seat_count"]).await;
    let (table_id, pledge) = (TABLE.to_owned(), vec![7; 32]);
    let request = pb::PledgeCutRequest { table_id, player_id: player(1), pledge, request_id: fresh() };
    scene.client.fairness.pledge_cut(request).await.expect("pledged");
    for _ in 0..100 {
        scene.deposit(1, 5).await;
    }
    scene.dealer.log().catch_up().await.expect("hashed");
    let size = scene.dealer.log().status().size.cast_signed();
    scene.stop().await;
    let _serve = receiver.dealer(&ground, "/", &[]);
    let post = receiver.answer(OK).await;
    assert_eq!(post.indexes(), (0..100).collect::<Vec<_>>());
    assert_eq!(receiver.answer(OK).await.indexes(), (100..size).collect::<Vec<_>>());
    assert!(post.body.starts_with(r#"{"entries":[{"index":"0","#), "{}", post.body);
    assert!(post.entries().iter().any(|entry| matches!(entry.kind, Some(Kind::Hand(_)))));
    assert_eq!(post.body.matches("DECK_OPENED").count(), 1);
    assert!(post.body.contains("CUT_PLEDGED") && post.body.contains(r#""cutTime":"1s""#), "{}", post.body);
    assert!(!post.body.contains("openedBy") && !post.body.contains("a complaint"), "{}", post.body);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and Python: tests/run"]
async fn a_secret_is_changed_without_a_gap() {
    let (ground, mut receiver) = (Ground::file(), Receiver::start().await);
    let serve = receiver.dealer(&ground, "/", &[]);
    let (old, new) = (secret(1), secret(2));
    for text in [old.as_str(), &format!("\u{feff}{old} \r\n\r\n# new\r\n{new}\r\n"), &new[..20], &new] {
        receiver.set_secrets(text);
        add_entries(&serve, 1).await;
        receiver.answer(OK).await;
    }
    assert_eq!(receiver.verified(&old), [true, true, true, false]);
    assert_eq!(receiver.verified(&new), [false, true, true, true]);
    eventually("a warning", async || serve.log().contains("the old secrets stay in use")).await;
    assert!(!serve.log().contains(&new[6..20]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn only_a_2xx_counts_and_credentials_go_only_to_the_receiver() {
    let (ground, mut receiver) = (Ground::file(), Receiver::start().await);
    let serve = receiver.dealer(&ground, "/hidden?token=hidden", &[]);
    add_entries(&serve, 1).await;
    let first = receiver.answer("307 Moved\r\nlocation: /elsewhere\r\ncontent-length: 0").await;
    let second = receiver.answer("429 Later\r\nretry-after: 3\r\ncontent-length: 0").await;
    add_entries(&serve, 1).await;
    // The receiver never sends the body that this response announces.
    let third = receiver.answer("200 OK\r\ncontent-length: 9000000000").await;
    for post in [&first, &second, &third] {
        assert_eq!((post.path.as_str(), post.id(), &post.body), ("/hidden?token=hidden", first.id(), &first.body));
        assert_eq!(post.headers["authorization"], format!("Basic {}", STANDARD.encode("user:hidden@+&=")));
    }
    let time = |post: &Post| post.headers["webhook-timestamp"].parse::<i64>().expect("seconds");
    assert!(time(&third) >= time(&second) + 3);
    assert_eq!(receiver.answer(OK).await.indexes(), [1]);
    shows(&serve, r#"razz_webhook_posts_total{outcome="failed""#, |posts| posts == 2).await;
    eventually("the reason", async || serve.log().contains("HTTP status 429")).await;
    assert!(!metrics(&serve).await.contains("hidden") && !serve.log().contains("hidden"), "{}", serve.log());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn a_hanging_receiver_stops_no_command_and_shows_on_every_dealer() {
    let (ground, mut receiver) = (Ground::server().await, Receiver::start().await);
    let holder = receiver.dealer(&ground, "/old", &[]);
    add_entries(&holder, 1).await;
    let (hanging, _reply) = receiver.next().await;
    let other = receiver.dealer(&ground, "/new", &[]);
    add_entries(&holder, 2).await;
    for serve in [&holder, &other] {
        shows(serve, "razz_webhook_backlog", |entries| entries == 3).await;
        shows(serve, "razz_webhook_lag_seconds", |seconds| seconds >= 2).await;
    }
    assert!(receiver.is_idle(), "one dealer posts at a time");
    // The lease outlasts the test's timeout, so the retry arrives only if shutdown releases the lease.
    assert_eq!(holder.terminate(), Some(0));
    let retry = receiver.answer(OK).await;
    assert_eq!((retry.path.as_str(), retry.id()), ("/new", hanging.id()));
    assert_eq!(receiver.answer(OK).await.indexes(), [1, 2]);
    shows(&other, "razz_webhook_backlog", |entries| entries == 0).await;
    shows(&other, "razz_webhook_lag_seconds", |seconds| seconds == 0).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn a_restore_goes_on_with_new_ids_and_a_lost_cursor_stops_only_its_webhook() {
    let (ground, mut receiver) = (Ground::file(), Receiver::start().await);
    let (file, backup) = (ground.url(), ground.url() + ".backup");
    add_entries(&ground.serve(), 2).await;
    assert_eq!(receiver.dealer(&ground, "/", &["--webhook-from-now"]).terminate(), Some(0));
    std::fs::copy(&file, &backup).expect("copied");
    let mut posts = Vec::new();
    for _ in 0..2 {
        std::fs::copy(&backup, &file).expect("restored");
        // `--webhook-from-now` applies only to a new webhook, so this entry is not skipped.
        add_entries(&ground.serve(), 1).await;
        let serve = receiver.dealer(&ground, "/", &["--webhook-from-now"]);
        posts.push(receiver.answer(OK).await);
        assert_eq!(serve.terminate(), Some(0));
    }
    assert_eq!([posts[0].indexes(), posts[1].indexes()], [[2], [2]]);
    assert!(posts[0].id() != posts[1].id() && posts[0].entries()[0].leaf != posts[1].entries()[0].leaf);

    tamper(Path::new(&file), "UPDATE webhooks SET root = zeroblob(32)").await;
    let again = format!("again={}", receiver.url("/again"));
    let serve = receiver.dealer(&ground, "/", &["--webhook-url", &again, "--webhook-secret-file", "again=secrets"]);
    let post = receiver.answer(OK).await;
    assert_eq!((post.path.as_str(), post.indexes()), ("/again", vec![0, 1, 2]));
    shows(&serve, "razz_webhook_lag_seconds", |seconds| seconds >= 1).await;
    eventually("advice", async || serve.log().contains("Give the webhook a new name")).await;
    assert!(receiver.is_idle());
}
