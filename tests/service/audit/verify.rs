//! Tests that `verify_table` accepts intact records and identifies a damaged one (promise 5).

use std::path::Path;

use razz_dealer::internal::audit::{IntactTable, VerifyTableError, verify_table};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::database::tamper;
use support::model::Model;

async fn verify_in_file(path: &Path, table: TableId) -> Result<IntactTable, VerifyTableError> {
    let store = SqliteStore::open(path).await.expect("a store");
    let whole = verify_table(&store, table).await;
    store.close().await;
    whole
}

#[tokio::test(flavor = "multi_thread")]
async fn verify_table_passes_until_record_hash_changes() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let store = SqliteStore::open(&path).await.expect("a store");
    let mut model = Model::with_played_hand(&store, 1).await;
    model.commit(&store, model.settle("settle")).await.expect("settled");
    store.close().await;

    let hash = model.hand.expect("a hand").tip.hash;
    let table = model.id;
    let records = model.tip.seq.0 + model.hand.expect("a hand").tip.seq.0;
    let whole = IntactTable { records, hands: 1, hash };
    assert_eq!(verify_in_file(&path, table).await, Ok(whole));

    // The storage time is not hashed, so changing it does not affect the result.
    tamper(&path, "UPDATE hand_records SET stored_at = 0").await;
    assert_eq!(verify_in_file(&path, table).await, Ok(whole));

    tamper(&path, "UPDATE hand_records SET hash = zeroblob(32) WHERE seq = 2").await;
    let Err(VerifyTableError::Found(finding)) = verify_in_file(&path, table).await else { panic!("nothing was found") };
    assert_eq!(finding.seq().map(|seq| seq.0), Some(2), "{finding}");
    assert_eq!(finding.hand(), model.hand.map(|hand| hand.id), "{finding}");
}

#[tokio::test]
async fn verify_table_reports_missing_table() {
    let folder = tempfile::tempdir().expect("a folder");
    let missing = TableId([9; 16]);
    let error = verify_in_file(&folder.path().join("empty.db"), missing).await.expect_err("there is none");
    assert_eq!(error.to_string(), format!("table {missing}: there is no such table"));
}
