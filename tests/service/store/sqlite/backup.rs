//! Tests `backup` and the other commands that read a database file while a dealer writes to it.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use sqlx::Connection;
use sqlx::types::Uuid;
use support::command::{OutputInTime, Running, Serve, program};
use support::journal::{self, Records};
use support::wait::eventually;

use super::upgrade::write_old;
use super::{ends, filled, open, place, plain, run, schema, stands, text};

fn names(folder: &Path) -> BTreeSet<PathBuf> {
    fs::read_dir(folder).expect("the folder").map(|file| file.expect("a file").path()).collect()
}

/// Waits until a few hands have ended, and returns the ID of the last one to end.
async fn ended_hand(path: &Path) -> String {
    let mut conn = plain(path).await;
    let hand = eventually("some hands to end", async || {
        let last = sqlx::query_scalar::<_, Uuid>("SELECT hand FROM hand_players WHERE ended > 3 ORDER BY ended DESC");
        last.fetch_optional(&mut conn).await.expect("any tool can read")
    });
    hand.await.to_string()
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn under_load_readers_work_and_a_backup_has_every_acknowledged_command() {
    let (folder, path) = place();
    let [copy, written, before] = ["copy.db", "journal", "before"].map(|name| folder.path().join(name));
    let serve = Serve::start(&path);
    let load = ["load", "--tables", "4", "--rate", "150", "--seconds", "600", "--journal", text(&written)];
    let mut load = Running::start(&[&load[..], &["--connect", &serve.addr().to_string()]].concat());
    let hand = ended_hand(&path).await;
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
    for (command, code, words) in commands {
        ends(&path, command, code, words);
    }

    let lines = fs::read_to_string(&written).expect("the journal");
    fs::write(&before, &lines[..=lines.rfind('\n').expect("a whole line")]).expect("written");
    let backup = ["backup", "--out", text(&copy), "--key-file", "typo", "--tlog-key-file", "typo"];
    let said = ends(&path, &backup, 0, "razz.db.key: the key ");
    assert_eq!(said.matches("typo does not exist: specify the file that `serve` uses").count(), 2, "{said}");
    assert!(said.contains("razz.db.tlog-key: the key of the log"), "{said}");
    assert!(load.is_running(), "no command was refused");
    drop(load);
    assert_eq!(fs::metadata(&copy).expect("the copy").permissions().mode() & 0o777, 0o600);
    Records::in_file(&copy).await.bear_out(&journal::read(&before));
    ends(&copy, &["reconcile", "--key-file", text(&path.with_extension("db.key"))], 0, "");
}

#[tokio::test]
async fn a_copy_keeps_its_schema_and_play_goes_on_in_it() {
    let (folder, path) = place();
    let model = filled(&path).await;
    let old = folder.path().join("old.db");
    write_old(&old, 1, &path).await;
    for (source, words) in [(&old, "not checked: the records"), (&path, "hands: 2")] {
        let (copy, before) = (source.with_extension("it's a copy?"), fs::read(source).expect("the file"));
        let said = ends(source, &["backup", "--out", text(&copy)], 0, words);
        assert!(said.contains("NO FILE FOUND (see --key-file)"), "{said}");
        assert!(before == fs::read(source).expect("the file"), "the source was changed");
        assert_eq!(schema(&copy).await, schema(source).await);
        let (store, mut model) = (open(&copy).await, model.clone());
        model.commit(&store, model.act("act")).await.expect("the hand goes on");
        stands(&store, &model).await;
    }
}

#[tokio::test]
async fn a_copy_that_does_not_reconcile_is_kept_and_reported() {
    let (folder, path) = place();
    filled(&path).await;
    let mut conn = plain(&path).await;
    run(&mut conn, "DROP TRIGGER wallets_are_kept; DELETE FROM wallets").await.expect("damaged");
    conn.close().await.expect("closed");
    let copy = folder.path().join("copy.db");
    ends(&path, &["backup", "--out", text(&copy)], 1, "does not reconcile");
    ends(&copy, &["reconcile"], 1, "p1-of-1");
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn a_backup_that_fails_leaves_nothing() {
    let (folder, path) = place();
    filled(&path).await;
    let file = |name: &str| folder.path().join(name);
    let mut damaged = fs::read(&path).expect("the file");
    damaged[8192..].fill(7);
    for (name, bytes) in [("letter", &b"Dear auditor"[..]), ("used.db-wal", b"changes"), ("damaged.db", &damaged)] {
        fs::write(file(name), bytes).expect("written");
    }
    let before = names(folder.path());
    for (source, out, words) in [
        (&path, "letter", "already exists"),
        (&path, "razz.db", "already exists"),
        (&path, "razz.db-wal", "temporary files"),
        (&path, "used.db", "belongs to another database"),
        (&path, "no/folder.db", "/no does not exist; create it"),
        (&file("missing.db"), "copy.db", "No such file"),
        (&file("letter"), "copy.db", "not a database of this service"),
        (&file("damaged.db"), "copy.db", "the stored data is damaged"),
        (&PathBuf::from(support::database::Database::server()), "copy.db", "pg_dump"),
    ] {
        ends(source, &["backup", "--out", text(&file(out))], 2, words);
        assert_eq!(names(folder.path()), before, "{words}");
    }
    assert_eq!(fs::read(file("letter")).expect("the file"), b"Dear auditor");

    // Simulate a full disk with a file size limit.
    let script = r#"ulimit -f 80 && exec "$0" backup --database razz.db --out copy.db"#;
    let full =
        Command::new("sh").args(["-c", script, &program()]).current_dir(&folder).output_in_time().expect("a shell");
    assert_eq!((full.status.code(), names(folder.path())), (Some(3), before), "{full:?}");
}
