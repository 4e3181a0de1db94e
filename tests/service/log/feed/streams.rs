//! Tests the `WatchLog` stream: its starting point, heartbeats, shutdown, and stalled readers.

use razz_dealer::client::reason;
use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use support::house::Ground;
use support::http2::{Raw, framed};
use support::scene::Scene;
use support::wait::InTime;

use super::{Reader, all, append, play, size, tamper, unknown_leaves};

support::on_both!(from_now_leaves_out_the_past, readers_that_do_not_read_hold_nothing);

async fn from_now_leaves_out_the_past(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    scene.deposit(1, 5).await;
    let from_now = |token: &str| pb::WatchLogRequest { resume_token: token.to_owned(), from_now: true };
    let mut reader = Reader::ask(&scene.client, from_now("")).await.expect("a stream");
    let first = reader.message().await.expect("a token at once");
    assert_eq!(first.entries, []);
    scene.deposit(2, 7).await;
    let entries = reader.until(2).await;
    assert!(matches!(&entries[..], [pb::LogEntry { kind: Some(Kind::Transfer(it)), .. }] if it.amount == 7));
    // A platform can always set `from_now`, because a resume token takes precedence.
    let mut resumed = Reader::ask(&scene.client, from_now(&first.resume_token)).await.expect("a stream");
    assert_eq!(resumed.until(2).await, entries);
    drop((reader, resumed));
    scene.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_stream_has_heartbeats_and_ends_with_its_dealer() {
    let scene = Scene::start().await;
    let mut reader = Reader::open(&scene.client, "").await.expect("a stream");
    let first = reader.message().await.expect("a message at once");
    assert!(first.entries.is_empty() && !first.resume_token.is_empty());
    assert_eq!(reader.message().await.expect("a heartbeat"), first);
    Reader::open(&scene.client, &first.resume_token).await.expect("the token of an empty log");
    let ((), (_, end)) = tokio::join!(scene.stop(), reader.end());
    assert_eq!(reason(&end), "STREAM_CLOSED");
}

/// Opens more streams than there are read permits, and stalls each one while it still has pages to read.
async fn readers_that_do_not_read_hold_nothing(ground: &Ground) {
    ground.store().await.close().await;
    tamper(ground, &append(ground, &unknown_leaves(300))).await;
    let mut scene = Scene::over(ground.store().await).await;
    size(&scene).await;
    let mut raw = Raw::connect(scene.address(), 100).await;
    let mut stalled = Vec::new();
    for _ in 0..8 {
        let mut call = raw.begin("razz.dealer.v1.LogService/WatchLog", &[]).await.expect("a call");
        call.request.send_data(framed(&pb::WatchLogRequest::default()), true).expect("sent");
        let mut body = call.answer.in_time("an answer").await.expect("an answer").into_body();
        body.data().in_time("an answer").await.expect("the start of a page").expect("data");
        stalled.push(body);
    }
    play(&mut scene, 1).in_time("play to go on").await;
    assert!(all(&scene).await.iter().any(|entry| matches!(entry.kind, Some(Kind::Hand(_)))));
    drop((stalled, raw));
    scene.stop().await;
}
