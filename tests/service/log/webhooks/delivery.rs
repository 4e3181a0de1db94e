//! Tests what webhooks post and when, and the metrics and log lines that an operator sees.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::pb::{self, log_entry::Kind};
use support::command::ServeProcess;
use support::database::tamper;
use support::requests::{ONE_HOUR, TABLE, fresh_id, open_deck, player};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::{WithTimeout, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::receiver::{OK, Post, Receiver};
use super::{add_entries, webhook_secret};
use crate::staff::seizures::{fund_and_freeze, imitate_seizure, seize};

const ENTRIES_PER_POST: i64 = 100;

async fn fetch_metrics(serve: &ServeProcess) -> String {
    let log = serve.log();
    let address = log.split_once("/metrics").and_then(|(before, _)| before.rsplit('/').next()).expect("an address");
    let mut socket = tokio::net::TcpStream::connect(address).await.expect("it listens");
    let mut page = String::new();
    socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").await.expect("sent");
    socket.read_to_string(&mut page).with_timeout("the end of the answer").await.expect("a page");
    page
}

/// Waits until the value of `metric` for the webhook `default` satisfies `predicate`.
pub async fn wait_for_metric(serve: &ServeProcess, metric: &str, predicate: fn(u64) -> bool) {
    let is_match = |line: &str| {
        let value = line.rsplit(' ').next().and_then(|value| value.parse().ok());
        line.starts_with(metric) && line.contains(r#"webhook="default""#) && value.is_some_and(predicate)
    };
    eventually(metric, async || fetch_metrics(serve).await.lines().any(is_match)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn new_webhook_receives_every_entry() {
    let db = TestDb::postgres().await;
    let mut receiver = Receiver::start().await;
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let hand = server.deal().await;
    let hand = server.play_out(hand).await;
    for quiet in [false, true] {
        let request = pb::OpenDeckRequest { quiet, ..open_deck(&hand.hand_id) };
        server.client.audits.open_deck(request).await.expect("opened");
    }

    let cut_time = Some(prost_types::Duration { seconds: 1, nanos: 0 });
    let settings = pb::TableSettings { cut_time, time_to_act: ONE_HOUR, seat_count: 7, ..Default::default() };
    server.update_table(settings, &["cut_time", "time_to_act", "seat_count"]).await;
    let table_id = TABLE.to_owned();
    let pledge = vec![7; 32];
    let request = pb::PledgeCutRequest { table_id, player_id: player(1), pledge, request_id: fresh_id() };
    server.client.fairness.pledge_cut(request).await.expect("pledged");

    // Add enough entries for a second post.
    for _ in 0..ENTRIES_PER_POST {
        server.deposit(1, 5).await;
    }
    server.dealer.log().catch_up().await.expect("hashed");
    let size = server.dealer.log().status().size.cast_signed();
    server.stop().await;

    let _serve = receiver.start_dealer(&db, "/", &[]);
    let post = receiver.reply_with(OK).await;

    assert_eq!(post.indexes(), (0..ENTRIES_PER_POST).collect::<Vec<_>>());
    assert_eq!(receiver.reply_with(OK).await.indexes(), (ENTRIES_PER_POST..size).collect::<Vec<_>>());
    assert!(post.body.starts_with(r#"{"entries":[{"index":"0","#), "{}", post.body);
    assert!(post.entries().iter().any(|entry| matches!(entry.kind, Some(Kind::Hand(_)))));
    assert_eq!(post.body.matches("DECK_OPENED").count(), 1, "the quiet opening is hidden");
    assert!(post.body.contains("CUT_PLEDGED") && post.body.contains(r#""cutTime":"1s""#), "{}", post.body);
    assert!(!post.body.contains("openedBy") && !post.body.contains("a complaint"), "{}", post.body);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and Python: tests/run"]
async fn webhook_secret_is_rotated_without_interruption() {
    let db = TestDb::sqlite();
    let mut receiver = Receiver::start().await;
    let serve = receiver.start_dealer(&db, "/", &[]);
    let (old, new) = (webhook_secret(1), webhook_secret(2));

    let both = format!("\u{feff}{old} \r\n\r\n# new\r\n{new}\r\n");
    // The dealer ignores a file with this invalid secret, and keeps signing with both.
    let truncated = &new[..20];
    for text in [old.as_str(), &both, truncated, &new] {
        receiver.set_secrets(text);
        add_entries(&serve, 1).await;
        receiver.reply_with(OK).await;
    }

    assert_eq!(receiver.verify_signatures(&old), [true, true, true, false]);
    assert_eq!(receiver.verify_signatures(&new), [false, true, true, true]);

    eventually("a warning", async || serve.log().contains("the old secrets stay in use")).await;
    assert!(!serve.log().contains(&truncated["whsec_".len()..]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn webhook_retries_until_2xx_without_leaking_credentials() {
    let db = TestDb::sqlite();
    let mut receiver = Receiver::start().await;
    let serve = receiver.start_dealer(&db, "/hidden?token=hidden", &[]);

    add_entries(&serve, 1).await;
    let first = receiver.reply_with("307 Moved\r\nlocation: /elsewhere\r\ncontent-length: 0").await;
    let second = receiver.reply_with("429 Later\r\nretry-after: 3\r\ncontent-length: 0").await;
    add_entries(&serve, 1).await;
    // The receiver never sends the body that this response announces.
    let third = receiver.reply_with("200 OK\r\ncontent-length: 9000000000").await;

    for post in [&first, &second, &third] {
        assert_eq!((post.path.as_str(), post.id(), &post.body), ("/hidden?token=hidden", first.id(), &first.body));
        assert_eq!(post.headers["authorization"], format!("Basic {}", STANDARD.encode("user:hidden@+&=")));
    }
    let time = |post: &Post| post.headers["webhook-timestamp"].parse::<i64>().expect("seconds");
    assert!(time(&third) >= time(&second) + 3, "the dealer obeys Retry-After");
    assert_eq!(receiver.reply_with(OK).await.indexes(), [1]);

    wait_for_metric(&serve, r#"razz_webhook_posts_total{outcome="failed""#, |posts| posts == 2).await;
    eventually("the reason", async || serve.log().contains("HTTP status 429")).await;
    assert!(!fetch_metrics(&serve).await.contains("hidden") && !serve.log().contains("hidden"), "{}", serve.log());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn hanging_webhook_receiver_blocks_no_command() {
    let db = TestDb::postgres().await;
    let mut receiver = Receiver::start().await;
    let holder = receiver.start_dealer(&db, "/old", &[]);
    add_entries(&holder, 1).await;
    let (hanging, _reply) = receiver.next_post().await;

    let other = receiver.start_dealer(&db, "/new", &[]);
    add_entries(&holder, 2).await;

    for serve in [&holder, &other] {
        wait_for_metric(serve, "razz_webhook_backlog", |entries| entries == 1 + 2).await;
        wait_for_metric(serve, "razz_webhook_lag_seconds", |seconds| seconds >= 2).await;
    }
    assert!(receiver.is_idle(), "one dealer posts at a time");

    // The lease outlasts the test's timeout, so the retry arrives only if shutdown releases the lease.
    assert_eq!(holder.terminate(), Some(0));
    let retry = receiver.reply_with(OK).await;
    assert_eq!((retry.path.as_str(), retry.id()), ("/new", hanging.id()));
    assert_eq!(receiver.reply_with(OK).await.indexes(), [1, 2]);
    wait_for_metric(&other, "razz_webhook_backlog", |entries| entries == 0).await;
    wait_for_metric(&other, "razz_webhook_lag_seconds", |seconds| seconds == 0).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn webhook_ids_are_not_reused_after_a_restore() {
    let db = TestDb::sqlite();
    let mut receiver = Receiver::start().await;
    let file = db.url();
    let backup = db.url() + ".backup";
    add_entries(&db.serve(), 2).await;
    assert_eq!(receiver.start_dealer(&db, "/", &["--webhook-from-now"]).terminate(), Some(0));
    std::fs::copy(&file, &backup).expect("copied");

    // Restore the backup twice. Each time, a different entry follows its two entries.
    let mut posts = Vec::new();
    for _ in 0..2 {
        std::fs::copy(&backup, &file).expect("restored");
        std::fs::remove_file(db.url() + ".tlog-key.witness").expect("a witness, which would hold the dealer");
        // `--webhook-from-now` applies only to a new webhook, so this entry is not skipped.
        add_entries(&db.serve(), 1).await;
        let serve = receiver.start_dealer(&db, "/", &["--webhook-from-now"]);
        posts.push(receiver.reply_with(OK).await);
        assert_eq!(serve.terminate(), Some(0));
    }

    assert_eq!([posts[0].indexes(), posts[1].indexes()], [[2], [2]]);
    assert!(posts[0].id() != posts[1].id() && posts[0].entries()[0].leaf != posts[1].entries()[0].leaf);

    // A webhook whose cursor is not in the log stops. One with a new name gets all entries.
    tamper(Path::new(&file), "UPDATE webhooks SET root = zeroblob(32)").await;
    let again = format!("again={}", receiver.url("/again"));
    let serve = receiver.start_dealer(&db, "/", &["--webhook-url", &again, "--webhook-secret-file", "again=secrets"]);

    let post = receiver.reply_with(OK).await;
    assert_eq!((post.path.as_str(), post.indexes()), ("/again", vec![0, 1, 2]));
    wait_for_metric(&serve, "razz_webhook_lag_seconds", |seconds| seconds >= 1).await;
    eventually("advice", async || serve.log().contains("Give the webhook a new name")).await;
    assert!(receiver.is_idle());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn post_marks_a_seizure_but_not_its_imitation() {
    let db = TestDb::sqlite();
    let mut receiver = Receiver::start().await;
    let serve = receiver.start_dealer(&db, "/", &[]);
    let mut client = serve.client().await;

    imitate_seizure(&mut client).await;
    fund_and_freeze(&mut client).await;
    client.staff.seize_chips(seize(70)).await.expect("seized");

    let mut marks = Vec::new();
    while marks.len() < 2 {
        let body: serde_json::Value = serde_json::from_str(&receiver.reply_with(OK).await.body).expect("JSON");
        let transfers = body["entries"].as_array().expect("entries").iter().map(|entry| &entry["transfer"]);
        marks.extend(transfers.filter(|it| it["reference"] == "seizure").map(|it| it["seized"] == true));
    }
    assert_eq!(marks, [false, true]);
}
