//! Tests losses that leave no sign in the log: a copy of an SQLite room's whole folder, and lost staff records.

use std::fs;
use std::path::Path;

use razz_dealer::pb;
use serde_json::Value;
use sqlx::{Connection as _, SqliteConnection};
use support::command::{RunOutput, ServeProcess, run};
use support::requests::{deposit, fresh_id};
use support::test_dealer::TestDb;
use support::wait::eventually;

support::on_both_stores!(loss_of_only_a_staff_record_holds_the_room);

async fn pay_and_stop(database: &Path) {
    let dealer = ServeProcess::start(database);
    dealer.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    assert_eq!(dealer.terminate(), Some(0));
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir(to).expect("a folder");
    for file in fs::read_dir(from).expect("a folder").map(|entry| entry.expect("a file")) {
        fs::copy(file.path(), to.join(file.file_name())).expect("copied");
    }
}

async fn run_sql(database: &Path, sql: &'static str) {
    let mut conn = SqliteConnection::connect(&format!("sqlite:{}", database.display())).await.expect("the file");
    sqlx::raw_sql(sql).execute(&mut conn).await.expect("executed");
    conn.close().await.expect("closed");
}

/// Starts a dealer that must refuse to serve.
fn start_held(database: &str) -> RunOutput {
    let ended = run(&["serve", "--listen", "127.0.0.1:0", "--database", database]);
    assert_eq!(ended.code, Some(2), "{}", ended.err);
    ended
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_of_a_whole_folder_is_held_until_the_printed_command_confirms_a_move() {
    let parent = tempfile::tempdir().expect("a folder");
    let [room, archive] = ["room", "archive"].map(|name| parent.path().join(name));
    let database = room.join("razz.db");
    fs::create_dir(&room).expect("a folder");
    pay_and_stop(&database).await;
    copy_folder(&room, &archive);
    pay_and_stop(&database).await;
    fs::remove_dir_all(&room).expect("lost");
    copy_folder(&archive, &room);

    let refusal = start_held(&database.display().to_string()).err;
    let advice = refusal.split('`').nth(1).and_then(|command| command.strip_prefix("razz-dealer ")).expect("a command");
    let moved = run(&advice.split(' ').collect::<Vec<_>>());

    assert!(refusal.contains("this file is a copy"), "{refusal}");
    assert_eq!(moved.code, Some(0), "{}", moved.err);
    pay_and_stop(&database).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rename_and_vacuum_hold_nothing_and_a_file_without_a_stamp_gets_one() {
    let parent = tempfile::tempdir().expect("a folder");
    let [room, renamed, older, copied] = ["room", "renamed", "older", "copied"].map(|name| parent.path().join(name));
    fs::create_dir(&room).expect("a folder");
    pay_and_stop(&room.join("razz.db")).await;

    fs::rename(&room, &renamed).expect("renamed");
    run_sql(&renamed.join("razz.db"), "VACUUM").await;
    pay_and_stop(&renamed.join("razz.db")).await;

    // Release 0.9.0 wrote no stamp.
    copy_folder(&renamed, &older);
    run_sql(&older.join("razz.db"), "PRAGMA user_version = 0").await;
    pay_and_stop(&older.join("razz.db")).await;

    copy_folder(&older, &copied);
    assert!(start_held(&copied.join("razz.db").display().to_string()).err.contains("this file is a copy"));
}

async fn loss_of_only_a_staff_record_holds_the_room(db: &TestDb) {
    let dealer = db.serve();
    let mut client = dealer.client().await;
    client.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    let revocation =
        pb::RevokeTokensRequest { name: "till-3".to_owned(), reason: "Stolen".to_owned(), request_id: fresh_id() };
    client.staff.revoke_tokens(revocation).await.expect("revoked");
    let witness = match db {
        TestDb::Sqlite(_) => db.url() + ".tlog-key.witness",
        TestDb::Postgres(fleet) => fleet.key_file() + ".witness",
    };
    let has_both = |saved: Value| saved["staff_record"]["number"] == 1 && saved["first_leaf"].is_string();
    let read_witness = || serde_json::from_slice(&fs::read(&witness).ok()?).ok();
    eventually("a witness of the revocation", async || read_witness().is_some_and(has_both)).await;
    dealer.kill();

    db.tamper("DELETE FROM staff_records").await;

    if let TestDb::Sqlite(_) = db {
        assert!(start_held(&db.url()).err.contains("its database has gone back"));
    } else {
        db.serve().wait_for_log(r#""cause":"lost""#);
    }
}
