//! Promise 5: the record of a table is whole, or what is wrong is named.

use std::path::Path;

use razz_dealer::audit::{NotWhole, Whole, verify_table};
use razz_dealer::ledger::TableId;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use sqlx::{AssertSqlSafe, Connection, Executor, SqliteConnection};

use crate::store_contract::scene::Scene;

/// Changes a file in plain SQL. Its owner can first take away all that would refuse the change.
pub async fn tamper(path: &Path, changes: &str) {
    let options = sqlx::sqlite::SqliteConnectOptions::new().filename(path).foreign_keys(false);
    let options = options.synchronous(sqlx::sqlite::SqliteSynchronous::Off);
    let mut connection = SqliteConnection::connect_with(&options).await.expect("the file");
    let guards: Vec<(String, String)> = sqlx::query_as("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'")
        .fetch_all(&mut connection)
        .await
        .expect("names");
    for (guard, _) in &guards {
        connection.execute(AssertSqlSafe(format!("DROP TRIGGER {guard}"))).await.expect("no guard");
    }
    let changes = format!("PRAGMA ignore_check_constraints = ON; {changes}");
    connection.execute(AssertSqlSafe(changes)).await.expect("the change");
    for (_, guard) in guards {
        connection.execute(AssertSqlSafe(guard)).await.expect("the guard again");
    }
    connection.close().await.expect("closed");
}

async fn verified(path: &Path, table: TableId) -> Result<Whole, NotWhole> {
    let store = SqliteStore::open(path).await.expect("a store");
    let whole = verify_table(&store, table).await;
    store.close().await;
    whole
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_is_whole_until_something_is_changed() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let store = SqliteStore::open(&path).await.expect("a store");
    let mut scene = Scene::played(&store, 1).await;
    scene.commit(&store, scene.settle("settle")).await.expect("settled");
    store.close().await;
    let (hash, table) = (scene.hand.expect("a hand").tip.hash, scene.id);
    let records = scene.tip.seq.0 + scene.hand.expect("a hand").tip.seq.0;
    let whole = Whole { records, hands: 1, hash };
    assert_eq!(verified(&path, table).await, Ok(whole));

    // Another clock changes nothing.
    tamper(&path, "UPDATE hand_records SET stored_at = 0").await;
    assert_eq!(verified(&path, table).await, Ok(whole));

    tamper(&path, "UPDATE hand_records SET hash = zeroblob(32) WHERE seq = 2").await;
    let Err(NotWhole::Found(finding)) = verified(&path, table).await else { panic!("nothing was found") };
    assert_eq!(finding.seq().map(|seq| seq.0), Some(2), "{finding}");
    assert_eq!(finding.hand(), scene.hand.map(|hand| hand.id), "{finding}");
}

#[tokio::test]
async fn a_table_that_is_not_there_is_named() {
    let folder = tempfile::tempdir().expect("a folder");
    let missing = TableId([9; 16]);
    let error = verified(&folder.path().join("empty.db"), missing).await.expect_err("there is none");
    assert_eq!(error.to_string(), format!("table {missing}: there is no such table"));
}
