//! Tests of retiring a deck key while hands are being dealt.

use std::process::Stdio;
use std::sync::Arc;

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::store::StoreError;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::command::{command, lines_with_timeout, wait};
use support::database::{Database, run};
use support::test_dealer::{TestDb, TestDealer, sealing_key, settings};
use support::wait::{TIMEOUT, WithTimeout, eventually};

/// The search for decks that still need the key can take an hour. This test stalls it by locking last month's decks in
/// another session, and checks that hands are still dealt and ended.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn retiring_a_key_does_not_delay_deals() {
    let db = TestDb::postgres().await;
    let owner = db.owner_store().await;
    let dealer = TestDealer::with_table(&db, settings(), 3).await;
    let unused_key = sealing_key(2).id().to_vec();
    let current = sealing_key(1).id().to_vec();
    // Register a key that was once in use, but that no deck is sealed with any more.
    let known = format!("INSERT INTO deck_keys VALUES (decode('{}', 'hex'), false)", sealing_key(2).id());
    run(&db.url(), &known).await;

    let mut holder = PgConnection::connect(&db.url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; SET LOCAL timezone = 'UTC'").execute(&mut holder).await.expect("begun");
    let month = "SELECT to_char(now() - interval '1 month', '\"hands_\"YYYY_MM')";
    let month: String = sqlx::query_scalar(month).fetch_one(&mut holder).await.expect("a month");
    let lock = format!("LOCK TABLE {month} IN ACCESS EXCLUSIVE MODE");
    sqlx::raw_sql(AssertSqlSafe(lock)).execute(&mut holder).await.expect("locked");

    let retiring = tokio::spawn({
        let owner = Arc::clone(&owner);
        async move { owner.retire_key(&unused_key).await }
    });
    let waiting = "SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
    eventually("the search to reach the lock", async || {
        sqlx::query(waiting).fetch_optional(&mut holder).await.expect("the locks")
    })
    .await;

    // Hands are dealt and ended while the search waits.
    for hand in 1..=10 {
        let play = async {
            dealer.deal().await;
            dealer.play(TableRequest::Void { hand, reason: "a test".into() }).await.expect("voided");
        };
        play.with_timeout("a deal beside the search").await;
    }
    assert!(!retiring.is_finished(), "the search is still waiting");

    holder.close().await.expect("released");
    assert_eq!(retiring.await.expect("joined"), Ok(()));
    assert_eq!(owner.retire_key(&current).await, Err(StoreError::KeyNeeded), "it finds the new decks");

    dealer.deal().await;
    dealer.close().await;
    owner.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn key_retirement_waits_only_for_deck_writers() {
    let db = TestDb::postgres().await;
    let old = sealing_key(2).id().to_string();
    run(&db.url(), &format!("INSERT INTO deck_keys VALUES (decode('{old}', 'hex'), false)")).await;
    // Open three transactions: one in another database, one that touches no deck, and one that writes decks.
    let mut sessions = Vec::new();
    for url in [Database::server_url(), db.url(), db.url()] {
        let mut session = PgConnection::connect(&url).await.expect("the server");
        sqlx::raw_sql("BEGIN; SELECT pg_current_xact_id()").execute(&mut session).await.expect("a transaction");
        sessions.push(session);
    }
    let mut writer = sessions.pop().expect("a session");
    sqlx::raw_sql("LOCK hands IN ROW EXCLUSIVE MODE").execute(&mut writer).await.expect("as an insert does");
    let pid: i32 = sqlx::query_scalar("SELECT pg_backend_pid()").fetch_one(&mut writer).await.expect("its pid");

    let mut retire = command(&["keys", "retire", &old, "--database", &db.url()]);
    let mut retire = retire.stderr(Stdio::piped()).spawn().expect("the command");
    let mut warnings = lines_with_timeout(retire.stderr.take().expect("a pipe"));

    assert!(warnings.any(|line| line.starts_with("razz-dealer: warning: ") && line.contains(&format!("pid {pid} "))));

    writer.close().await.expect("released");
    assert!(wait(&mut retire, TIMEOUT).success());
}
