//! Tests `backup` and the other commands that read a database file while a dealer writes to it.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use sqlx::Connection;
use sqlx::types::Uuid;
use support::command::{OutputWithTimeout, Process, ServeProcess, program};
use support::journal::{self, Records};
use support::wait::eventually;

use super::upgrade::create_old_database;
use super::{
    assert_exits, assert_matches_model, open_store, path_str, populate, raw_connection, run_sql, schema_version,
    temp_db_path,
};

fn list_files(folder: &Path) -> BTreeSet<PathBuf> {
    fs::read_dir(folder).expect("the folder").map(|file| file.expect("a file").path()).collect()
}

/// Waits until a few hands have ended, and returns the ID of the last one to end.
async fn wait_for_ended_hand(path: &Path) -> String {
    let mut conn = raw_connection(path).await;
    let hand = eventually("some hands to end", async || {
        let last = sqlx::query_scalar::<_, Uuid>("SELECT hand FROM hand_players WHERE ended > 3 ORDER BY ended DESC");
        last.fetch_optional(&mut conn).await.expect("any tool can read")
    });
    hand.await.to_string()
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn backup_under_load_contains_every_acknowledged_command() {
    let (folder, path) = temp_db_path();
    let [copy, written, before] = ["copy.db", "journal", "before"].map(|name| folder.path().join(name));
    let serve = ServeProcess::start(&path);
    let load = ["load", "--tables", "4", "--rate", "150", "--seconds", "600", "--journal", path_str(&written)];
    let mut load = Process::start(&[&load[..], &["--connect", &serve.addr().to_string()]].concat());
    let hand = wait_for_ended_hand(&path).await;

    // Readers work beside the dealer, and writers are refused. Each case has a command, its exit code and a part of its
    // output.
    let commands: [(&[&str], i32, &str); 10] = [
        (&["evidence", &hand, "--out", "-"], 0, &hand),
        (&["export", "--format", "json", "--out", "-"], 0, &hand),
        (&["reconcile", "--check-decks"], 0, "checked: the log"),
        (&["keys", "list"], 0, "current"),
        (&["show", &hand], 0, ""),
        (&["openings"], 0, ""),
        (&["recover", "--dry-run"], 0, ""),
        (&["recover"], 3, "another process is using the database"),
        (&["keys", "rewrap"], 3, "another process is using the database"),
        (&["show", &hand, "--open", "--reason", "a complaint"], 3, "--connect"),
    ];
    for (command, code, expected) in commands {
        assert_exits(&path, command, code, expected);
    }

    // Keep the journal of the commands that were acknowledged before the backup began.
    let lines = fs::read_to_string(&written).expect("the journal");
    fs::write(&before, &lines[..=lines.rfind('\n').expect("a whole line")]).expect("written");
    let backup = ["backup", "--out", path_str(&copy), "--key-file", "typo", "--tlog-key-file", "typo"];
    let output = assert_exits(&path, &backup, 0, "razz.db.key: the key ");
    // Both key files were mistyped.
    assert_eq!(output.matches("typo does not exist: specify the file that `serve` uses").count(), 2, "{output}");
    assert!(output.contains("razz.db.tlog-key: the key of the log"), "{output}");
    assert!(load.is_running(), "no command was refused");
    drop(load);

    assert_eq!(fs::metadata(&copy).expect("the copy").permissions().mode() & 0o777, 0o600);
    Records::from_sqlite(&copy).await.assert_contains(&journal::read(&before));
    assert_exits(&copy, &["reconcile", "--key-file", path_str(&path.with_extension("db.key"))], 0, "");
}

#[tokio::test]
async fn play_can_resume_from_a_backup() {
    let (folder, path) = temp_db_path();
    let model = populate(&path).await;
    let old = folder.path().join("old.db");
    create_old_database(&old, 1, &path).await;

    // Each case has a database, and a part of the output of `backup`.
    for (source, expected) in [(&old, "not checked: the records"), (&path, "hands: 2")] {
        let copy = source.with_extension("it's a copy?");
        let before = fs::read(source).expect("the file");

        let output = assert_exits(source, &["backup", "--out", path_str(&copy)], 0, expected);
        assert!(output.contains("NO FILE FOUND (see --key-file)"), "{output}");
        assert!(before == fs::read(source).expect("the file"), "the source was changed");
        assert_eq!(schema_version(&copy).await, schema_version(source).await);

        let store = open_store(&copy).await;
        let mut model = model.clone();
        model.commit(&store, model.act("act")).await.expect("the hand goes on");
        assert_matches_model(&store, &model).await;
    }
}

#[tokio::test]
async fn inconsistent_backup_is_kept_and_reported() {
    let (folder, path) = temp_db_path();
    populate(&path).await;
    let mut conn = raw_connection(&path).await;
    run_sql(&mut conn, "DROP TRIGGER wallets_are_kept; DELETE FROM wallets").await.expect("damaged");
    conn.close().await.expect("closed");
    let copy = folder.path().join("copy.db");

    assert_exits(&path, &["backup", "--out", path_str(&copy)], 1, "does not reconcile");

    assert_exits(&copy, &["reconcile"], 1, "p1-of-1");
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn failed_backup_leaves_no_files() {
    let (folder, path) = temp_db_path();
    populate(&path).await;
    let file = |name: &str| folder.path().join(name);
    let mut damaged = fs::read(&path).expect("the file");
    // Overwrite everything after the first two pages.
    damaged[2 * 4096..].fill(7);
    for (name, bytes) in [("letter", &b"Dear auditor"[..]), ("used.db-wal", b"changes"), ("damaged.db", &damaged)] {
        fs::write(file(name), bytes).expect("written");
    }
    let before = list_files(folder.path());

    // Each case has the database, the name of the copy, and a part of the error.
    for (source, out, expected) in [
        (&path, "letter", "already exists"),
        (&path, "razz.db", "already exists"),
        (&path, "razz.db-wal", "temporary files"),
        (&path, "used.db", "another database left "),
        (&path, "no/folder.db", "/no does not exist; create it"),
        (&file("missing.db"), "copy.db", "No such file"),
        (&file("letter"), "copy.db", "not a database of this service"),
        (&file("damaged.db"), "copy.db", "the stored data is damaged"),
        (&PathBuf::from(support::database::Database::server_url()), "copy.db", "pg_dump"),
    ] {
        assert_exits(source, &["backup", "--out", path_str(&file(out))], 2, expected);
        assert_eq!(list_files(folder.path()), before, "{expected}");
    }
    assert_eq!(fs::read(file("letter")).expect("the file"), b"Dear auditor");

    // Simulate a full disk with a file size limit.
    let script = r#"ulimit -f 80 && exec "$0" backup --database razz.db --out copy.db"#;
    let full = Command::new("sh")
        .args(["-c", script, &program()])
        .current_dir(&folder)
        .output_with_timeout()
        .expect("a shell");
    assert_eq!((full.status.code(), list_files(folder.path())), (Some(3), before), "{full:?}");
}
