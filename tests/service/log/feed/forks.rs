//! Tests that a resume token is valid only in a log that contains all the entries before it.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use razz_dealer::internal::evidence::Frontier;
use razz_dealer::pb;
use support::errors::reason;
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{FeedReader, all_entries, append_leaves_sql, blob_literal, log_size, tamper, unknown_leaves};
use crate::log::signed_db::SignedDb;

/// A tile has 256 leaves.
const LEAVES_OVER_ONE_TILE: u16 = 260;

support::on_both_stores!(
    malformed_or_unknown_resume_tokens_are_rejected,
    after_restore_feed_rejects_resume_tokens_of_lost_entries,
    feed_never_sends_tampered_leaf
);

/// Starts a test server, makes one deposit for each of `players`, and returns the server and all log entries.
async fn start_with_deposits(db: &TestDb, players: &[i32]) -> (TestServer, Vec<pb::LogEntry>) {
    let mut server = TestServer::with_store(db.store().await).await;
    for player in players {
        server.deposit(*player, 5).await;
    }
    let entries = all_entries(&server).await;
    (server, entries)
}

/// Returns SQL that simulates restoring a backup taken just after the first deposit.
fn restore_sql(db: &TestDb, first: &pb::LogEntry) -> String {
    let mut tree = Frontier::default();
    tree.push(&first.leaf);
    format!(
        "DELETE FROM tlog_leaves WHERE n > 0; UPDATE tlog_head SET size = 1, root = {}; \
         DELETE FROM wallet_records WHERE player <> 'player-1'; \
         DELETE FROM wallets WHERE player NOT IN ('player-1', 'house')",
        blob_literal(db, &tree.head().root.0)
    )
}

async fn expect_invalid_token(server: &TestServer, token: &str) -> String {
    let status = FeedReader::open(&server.client, token).await.err().expect("a refusal");
    assert_eq!((status.code(), reason(&status).as_str()), (tonic::Code::InvalidArgument, "RESUME_TOKEN_INVALID"));
    status.message().to_owned()
}

async fn malformed_or_unknown_resume_tokens_are_rejected(db: &TestDb) {
    let (server, entries) = start_with_deposits(db, &[1, 2]).await;
    let (other, foreign) = start_with_deposits(&TestDb::sqlite(), &[3, 4, 5]).await;
    let token = &entries[1].resume_token;
    let changed = |change: fn(&mut Vec<u8>)| {
        let mut bytes = URL_SAFE_NO_PAD.decode(token).expect("base64");
        change(&mut bytes);
        URL_SAFE_NO_PAD.encode(bytes)
    };

    let malformed = "is not from WatchLog";
    let unknown = "Resume with an older token";
    // A token has a version in byte 0, the size of the log in bytes 1 to 8, and the root in bytes 9 to 40.
    for (token, advice) in [
        ("2".to_owned(), malformed),
        (format!("{token} "), malformed),
        (changed(|bytes| bytes[0] ^= 1), malformed),
        (changed(|bytes| bytes.push(0)), malformed),
        (changed(|bytes| bytes.truncate(40)), malformed),
        (changed(|bytes| bytes[40] ^= 1), unknown),
        (changed(|bytes| bytes[8] = 0), unknown),
        (changed(|bytes| bytes[8] = 1), unknown),
        (changed(|bytes| bytes[1..9].fill(u8::MAX)), unknown),
        (foreign[1].resume_token.clone(), unknown),
        (foreign[2].resume_token.clone(), unknown),
    ] {
        let message = expect_invalid_token(&server, &token).await;
        assert!(message.contains(advice), "{token}: {message}");
    }

    other.stop().await;
    server.stop().await;
}

async fn after_restore_feed_rejects_resume_tokens_of_lost_entries(db: &TestDb) {
    let (server, before) = start_with_deposits(db, &[1, 2, 3]).await;
    server.stop().await;

    tamper(db, &restore_sql(db, &before[0])).await;
    // The new entry gets the same index as the first lost entry.
    let (server, after) = start_with_deposits(db, &[4]).await;

    for lost in &before[1..] {
        expect_invalid_token(&server, &lost.resume_token).await;
    }

    let mut reader = FeedReader::open(&server.client, &before[0].resume_token).await.expect("a valid token");
    assert_eq!(reader.read_until(2).await, after[1..]);
    drop(reader);
    server.stop().await;
}

#[tokio::test]
async fn fork_invalidates_the_token_of_a_waiting_reader_only_if_its_entries_are_lost() {
    const LEAVES: u8 = 9;
    let mut db = SignedDb::with_leaves(LEAVES.into()).await;
    let cases = [
        ("UPDATE tlog_head SET root = zeroblob(32)", "LOG_FORKED", "that its head covers"),
        ("DELETE FROM tlog_leaves WHERE n > 0", "RESUME_TOKEN_INVALID", "Resume with an older token"),
    ];

    for (damage, expected_reason, expected_words) in cases {
        db.restore_and_run("").await;
        let server = TestServer::with_store(db.store.clone()).await;
        let mut reader = FeedReader::open(&server.client, "").await.expect("a stream");
        reader.read_until(LEAVES.into()).await;

        db.run(damage).await;
        let (more, end) = reader.read_to_end().await;

        assert_eq!((more, reason(&end).as_str()), (Vec::new(), expected_reason));
        assert!(end.message().contains(expected_words), "{end}");
        server.stop_server().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn fork_ends_open_feed_stream() {
    let db = TestDb::postgres().await;
    let (server, entries) = start_with_deposits(&db, &[1, 2, 3]).await;
    let mut reader = FeedReader::open(&server.client, "").await.expect("a stream");
    reader.read_until(3).await;

    // The stored head still covers these leaves. A whole restore would hold the room instead.
    tamper(&db, "DELETE FROM tlog_leaves WHERE n > 0").await;
    let (more, end) = reader.read_to_end().await;

    assert_eq!((more, reason(&end).as_str()), (Vec::new(), "RESUME_TOKEN_INVALID"));

    // This token is still valid, but the dealer has stopped hashing because of the fork.
    let (more, end) =
        FeedReader::open(&server.client, &entries[0].resume_token).await.expect("a stream").read_to_end().await;
    assert_eq!((more, reason(&end).as_str()), (Vec::new(), "LOG_FORKED"));
    server.stop().await;
}

/// Advancing the log never rereads a full tile, so only the feed's reader can detect the changed leaf.
async fn feed_never_sends_tampered_leaf(db: &TestDb) {
    db.store().await.close().await;
    let leaves = unknown_leaves(LEAVES_OVER_ONE_TILE.into());
    tamper(db, &append_leaves_sql(db, &leaves)).await;
    let server = TestServer::with_store(db.store().await).await;
    assert_eq!(log_size(&server).await, i64::from(LEAVES_OVER_ONE_TILE));
    server.stop().await;

    tamper(db, &format!("UPDATE tlog_leaves SET leaf = {} WHERE n = 2", blob_literal(db, &leaves[0]))).await;
    let server = TestServer::with_store(db.store().await).await;

    let (entries, end) = FeedReader::open(&server.client, "").await.expect("a stream").read_to_end().await;
    assert_eq!((entries, reason(&end).as_str()), (Vec::new(), "LOG_FORKED"));
    server.stop().await;
}
