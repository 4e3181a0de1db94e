//! Tests that a resume token is valid only in a log that contains all the entries before it.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use razz_dealer::client::reason;
use razz_dealer::evidence::Frontier;
use razz_dealer::pb;
use support::house::Ground;
use support::scene::Scene;

use super::{Reader, all, append, blob, size, tamper, unknown_leaves};

support::on_both!(wrong_tokens_are_refused, a_reader_goes_back_after_a_restore, a_changed_leaf_is_never_sent);

/// Starts a test server, makes one deposit for each of `players`, and returns the server and all log entries.
async fn with_deposits(ground: &Ground, players: &[i32]) -> (Scene, Vec<pb::LogEntry>) {
    let mut scene = Scene::over(ground.store().await).await;
    for player in players {
        scene.deposit(*player, 5).await;
    }
    let entries = all(&scene).await;
    (scene, entries)
}

/// Returns SQL that simulates restoring a backup taken just after the first deposit.
fn restore(ground: &Ground, first: &pb::LogEntry) -> String {
    let mut tree = Frontier::default();
    tree.push(&first.leaf);
    format!(
        "DELETE FROM tlog_leaves WHERE n > 0; UPDATE tlog_head SET size = 1, root = {}; \
         DELETE FROM wallet_records WHERE player <> 'player-1'; \
         DELETE FROM wallets WHERE player NOT IN ('player-1', 'house')",
        blob(ground, &tree.head().root.0)
    )
}

async fn refusal(scene: &Scene, token: &str) -> String {
    let status = Reader::open(&scene.client, token).await.err().expect("a refusal");
    assert_eq!((status.code(), reason(&status).as_str()), (tonic::Code::InvalidArgument, "RESUME_TOKEN_INVALID"));
    status.message().to_owned()
}

async fn wrong_tokens_are_refused(ground: &Ground) {
    let (scene, entries) = with_deposits(ground, &[1, 2]).await;
    let (other, foreign) = with_deposits(&Ground::file(), &[3, 4, 5]).await;
    let token = &entries[1].resume_token;
    let changed = |change: fn(&mut Vec<u8>)| {
        let mut bytes = URL_SAFE_NO_PAD.decode(token).expect("base64");
        change(&mut bytes);
        URL_SAFE_NO_PAD.encode(bytes)
    };
    let (malformed, unknown) = ("is not from WatchLog", "Resume with an older token");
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
        let message = refusal(&scene, &token).await;
        assert!(message.contains(advice), "{token}: {message}");
    }
    other.stop().await;
    scene.stop().await;
}

async fn a_reader_goes_back_after_a_restore(ground: &Ground) {
    let (scene, before) = with_deposits(ground, &[1, 2, 3]).await;
    scene.stop().await;
    tamper(ground, &restore(ground, &before[0])).await;
    // The new entry gets the same index as the first lost entry.
    let (scene, after) = with_deposits(ground, &[4]).await;
    for lost in &before[1..] {
        refusal(&scene, &lost.resume_token).await;
    }
    let mut reader = Reader::open(&scene.client, &before[0].resume_token).await.expect("a valid token");
    assert_eq!(reader.until(2).await, after[1..]);
    drop(reader);
    scene.stop().await;
}

/// Runs only on Postgres, because an SQLite file cannot be modified while its dealer is running.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_fork_ends_an_open_stream() {
    let ground = Ground::server().await;
    let (scene, entries) = with_deposits(&ground, &[1, 2, 3]).await;
    let mut reader = Reader::open(&scene.client, "").await.expect("a stream");
    reader.until(3).await;
    tamper(&ground, &restore(&ground, &entries[0])).await;
    let (more, end) = reader.end().await;
    assert_eq!((more, reason(&end).as_str()), (Vec::new(), "RESUME_TOKEN_INVALID"));
    // This token is still valid, but the dealer has stopped hashing because of the fork.
    let (more, end) = Reader::open(&scene.client, &entries[0].resume_token).await.expect("a stream").end().await;
    assert_eq!((more, reason(&end).as_str()), (Vec::new(), "LOG_FORKED"));
    scene.stop().await;
}

/// Advancing the log never rereads a full tile, so only the feed's reader can detect the changed leaf.
async fn a_changed_leaf_is_never_sent(ground: &Ground) {
    ground.store().await.close().await;
    let leaves = unknown_leaves(260);
    tamper(ground, &append(ground, &leaves)).await;
    let scene = Scene::over(ground.store().await).await;
    assert_eq!(size(&scene).await, 260);
    scene.stop().await;
    tamper(ground, &format!("UPDATE tlog_leaves SET leaf = {} WHERE n = 2", blob(ground, &leaves[0]))).await;
    let scene = Scene::over(ground.store().await).await;
    let (entries, end) = Reader::open(&scene.client, "").await.expect("a stream").end().await;
    assert_eq!((entries, reason(&end).as_str()), (Vec::new(), "LOG_FORKED"));
    scene.stop().await;
}
