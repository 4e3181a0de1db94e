//! Tests the `WatchLog` stream: its starting point, heartbeats, shutdown, and stalled readers.

use std::assert_matches;

use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use support::errors::reason;
use support::http2::{RawClient, grpc_frame};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::WithTimeout;

use super::{FeedReader, all_entries, append_leaves_sql, log_size, play_raked_hands, tamper, unknown_leaves};

const LEAVES_FOR_SEVERAL_PAGES: u64 = 300;
const SMALL_WINDOW_BYTES: u32 = 100;
const STALLED_READERS: usize = 8;

support::on_both_stores!(
    feed_opened_with_from_now_skips_existing_entries,
    stalled_feed_readers_do_not_block_play_or_reads
);

async fn feed_opened_with_from_now_skips_existing_entries(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.deposit(1, 5).await;
    let from_now = |token: &str| pb::WatchLogRequest { resume_token: token.to_owned(), from_now: true };

    let mut reader = FeedReader::open_with(&server.client, from_now("")).await.expect("a stream");
    let first = reader.next_message().await.expect("a token at once");
    assert_eq!(first.entries, []);

    server.deposit(2, 7).await;
    let entries = reader.next_message().await.expect("the new entry, before any heartbeat").entries;
    assert_matches!(&entries[..], [pb::LogEntry { kind: Some(Kind::Transfer(it)), .. }] if it.amount == 7);

    // A platform can always set `from_now`, because a resume token takes precedence.
    let mut resumed = FeedReader::open_with(&server.client, from_now(&first.resume_token)).await.expect("a stream");
    assert_eq!(resumed.read_until(2).await, entries);

    drop((reader, resumed));
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_feed_sends_heartbeats_and_closes_on_shutdown() {
    let server = TestServer::start().await;
    let mut reader = FeedReader::open(&server.client, "").await.expect("a stream");
    let first = reader.next_message().await.expect("a message at once");

    assert!(first.entries.is_empty() && !first.resume_token.is_empty());
    assert_eq!(reader.next_message().await.expect("a heartbeat"), first);
    FeedReader::open(&server.client, &first.resume_token).await.expect("the token of an empty log");

    let ((), (_, end)) = tokio::join!(server.stop(), reader.read_to_end());
    assert_eq!(reason(&end), "STREAM_CLOSED");
}

/// Opens more streams than there are read permits, and stalls each one while it still has pages to read.
async fn stalled_feed_readers_do_not_block_play_or_reads(db: &TestDb) {
    db.store().await.close().await;
    tamper(db, &append_leaves_sql(db, &unknown_leaves(LEAVES_FOR_SEVERAL_PAGES))).await;
    let mut server = TestServer::with_store(db.store().await).await;
    log_size(&server).await;

    let mut raw = RawClient::connect(server.address(), SMALL_WINDOW_BYTES).await;
    let mut stalled = Vec::new();
    for _ in 0..STALLED_READERS {
        let mut call = raw.start_call("razz.dealer.v1.LogService/WatchLog", &[]).await.expect("a call");
        call.request.send_data(grpc_frame(&pb::WatchLogRequest::default()), true).expect("sent");
        let mut body = call.response.with_timeout("an answer").await.expect("an answer").into_body();
        body.data().with_timeout("an answer").await.expect("the start of a page").expect("data");
        stalled.push(body);
    }

    play_raked_hands(&mut server, 1).with_timeout("play to go on").await;
    assert!(all_entries(&server).await.iter().any(|entry| matches!(entry.kind, Some(Kind::Hand(_)))));

    drop((stalled, raw));
    server.stop().await;
}
