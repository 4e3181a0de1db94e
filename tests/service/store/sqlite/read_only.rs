//! Tests that read-only commands work on write-protected files and leave the directory unchanged.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use sqlx::Connection;
use support::command::{Process, ServeProcess, command_for, program};
use support::model::Model;
use support::six_max::{NO_DELAY, SixMaxTable, send_ok, set_up_table, void_latest_hand};
use support::wait::TIMEOUT;
use tempfile::TempDir;

use super::upgrade::create_old_database;
use super::{assert_exits, assert_matches_model, open_store, path_str, populate, raw_connection, temp_db_path};

const NOBODY_UID: u32 = 65_534;

/// Pairs of permission modes for a directory and for its files.
const MODES: [(u32, u32); 4] = [(0o500, 0o400), (0o500, 0o600), (0o700, 0o400), (0o700, 0o600)];

/// A user other than root, so that file permissions apply.
struct UnprivilegedUser {
    home: TempDir,
    user: Option<u32>,
}

/// Returns the modification time and contents of each file. The directory's own time is included, to detect files that
/// were created and then deleted.
fn snapshot_folder(folder: &Path) -> BTreeMap<PathBuf, (SystemTime, Option<Vec<u8>>)> {
    let files = fs::read_dir(folder).expect("the folder").map(|file| file.expect("a file").path());
    let read = |path: &Path| (path.metadata().and_then(|it| it.modified()).expect("a time"), fs::read(path).ok());
    files.chain([folder.to_owned()]).map(|path| (path.clone(), read(&path))).collect()
}

impl UnprivilegedUser {
    fn new() -> UnprivilegedUser {
        let home = tempfile::tempdir().expect("a folder");
        let user = (home.path().metadata().expect("its owner").uid() == 0).then_some(NOBODY_UID);
        chown(&home, user, user).expect("given away");
        // Link or copy the binary, because the unprivileged user may not have access to the original path.
        let own = home.path().join("program");
        if fs::hard_link(program(), &own).is_err() {
            assert!(command_for("cp", &[&program(), path_str(&own)]).status().expect("cp").success());
        }
        UnprivilegedUser { home, user }
    }

    /// For each of `modes`, copies the database files that have the given `suffixes` and runs `commands` on the copy.
    /// Checks that the copy does not change.
    fn run_on_copy(&self, source: &Path, suffixes: &[&str], modes: &[(u32, u32)], commands: &[(&[&str], i32, &str)]) {
        let home = self.home.path();
        let folder = self.home.path().join("copy #1 %41");
        let set_access = |path: &Path, mode| {
            chown(path, self.user, self.user).expect("given away");
            fs::set_permissions(path, Permissions::from_mode(mode)).expect("set");
        };

        for &(folder_mode, file_mode) in modes {
            fs::create_dir(&folder).expect("a folder");
            for suffix in suffixes {
                let copy = folder.join(format!("razz.db{suffix}"));
                fs::copy(format!("{}{suffix}", path_str(source)), &copy).expect("copied");
                set_access(&copy, file_mode);
            }
            set_access(&folder, folder_mode);
            let before = snapshot_folder(&folder);

            for (args, code, expected) in commands {
                let mut command = command_for(path_str(&home.join("program")), args);
                command.arg("--database").arg(folder.join("razz.db")).current_dir(home).env("TMPDIR", home);
                if let Some(user) = self.user {
                    command.uid(user).gid(user);
                }
                let ended = Process::spawn(command).finish(TIMEOUT);
                let output = ended.out + &ended.err;
                let case = format!("{args:?} {suffixes:?} {folder_mode:o} {file_mode:o}");
                assert!(ended.code == Some(*code) && output.contains(expected), "{case}: {:?} {output}", ended.code);
                assert!(snapshot_folder(&folder) == before, "{case}: the folder was changed");
            }

            set_access(&folder, 0o700);
            fs::remove_dir_all(&folder).expect("deleted");
            let _ = fs::remove_file(home.join("backup.db"));
            assert_eq!(fs::read_dir(home).expect("the folder").count(), 1, "no temporary copy stays");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn write_protected_database_allows_readers_and_rejects_writers() {
    let (_folder, path) = temp_db_path();
    let auditor = UnprivilegedUser::new();
    // Create and close the database first, so that the main file is valid even without its write-ahead log.
    open_store(&path).await.close().await;

    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    let mut table = SixMaxTable::new(1, 1000, NO_DELAY);
    set_up_table(&mut client, &mut table).await;
    send_ok(&mut client, &table.deal(1)).await;
    let hand = void_latest_hand(&mut client, &table).await.hand_id;
    assert_exits(&path, &["evidence", &hand, "--out", "-"], 0, &hand);
    serve.kill();

    // Each command comes with its exit code and a part of its output.
    let readers: [(&[&str], i32, &str); 8] = [
        (&["reconcile", "--check-decks"], 0, "1 table, 1 hand,"),
        (&["backup", "--out", "backup.db"], 0, "hands: 1"),
        (&["export", "--format", "json", "--out", "-"], 0, &hand),
        (&["evidence", &hand, "--out", "-"], 0, &hand),
        (&["show", &hand], 0, "VOIDED"),
        (&["openings"], 0, ""),
        (&["keys", "list"], 0, "current"),
        (&["recover", "--dry-run"], 0, ""),
    ];
    let writers: [&[&str]; 3] =
        [&["recover"], &["serve", "--listen", "127.0.0.1:0"], &["show", &hand, "--open", "--reason", "a complaint"]];
    let writers = writers.map(|args| (args, 3, "is read-only, but this command writes"));

    // The copy has all of the files that the crash left, only the write-ahead log, or none after a clean close.
    for leftovers in [&["-wal", "-shm", "-lock"][..], &["-wal"], &[]] {
        if leftovers.is_empty() {
            open_store(&path).await.close().await;
        }
        let files = [&["", ".key", ".tlog-key", ".tlog-key.pub"], leftovers].concat();
        auditor.run_on_copy(&path, &files, &MODES, &readers);
        // The last pair of modes allows writing.
        auditor.run_on_copy(&path, &files, &MODES[..3], &writers);
    }
}

#[tokio::test]
async fn older_schema_is_read_without_changing_the_file() {
    let (folder, path) = temp_db_path();
    let auditor = UnprivilegedUser::new();
    populate(&path).await;
    let old = folder.path().join("old.db");
    create_old_database(&old, 1, &path).await;

    // Each command comes with its exit code and a part of its output.
    let readers: [(&[&str], i32, &str); 2] =
        [(&["reconcile"], 0, "1 table, 2 hands,"), (&["backup", "--out", "backup.db"], 0, "older version")];
    auditor.run_on_copy(&old, &[""], &MODES, &readers);
}

#[tokio::test]
async fn evidence_command_does_not_sign_log_in_write_protected_database() {
    let (_folder, path) = temp_db_path();
    // The dealer starts the signed log, and stops before the hand is stored.
    assert_eq!(ServeProcess::start(&path).terminate(), Some(0));
    populate(&path).await;
    let mut conn = raw_connection(&path).await;
    let hand = sqlx::query_scalar::<_, sqlx::types::Uuid>("SELECT hand FROM hand_players").fetch_one(&mut conn).await;
    conn.close().await.expect("closed");
    fs::set_permissions(&path, Permissions::from_mode(0o400)).expect("set");

    let output =
        assert_exits(&path, &["evidence", &hand.expect("a hand").to_string(), "--out", "-"], 3, "use a writable copy");

    assert!(output.contains("not in the signed log yet"), "{output}");
}

#[tokio::test]
async fn reader_sees_commits_of_writer_that_already_closed() {
    let (_folder, path) = temp_db_path();
    let model = populate(&path).await;
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    assert_matches_model(&reader, &model).await;

    let store = open_store(&path).await;
    let model = Model::with_open_hand(&store, 2).await;
    store.close().await;

    assert_matches_model(&reader, &model).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reader_sees_new_commits_after_a_dealer_crash() {
    let (_folder, path) = temp_db_path();
    ServeProcess::start(&path).kill();
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    let serve = ServeProcess::start(&path);
    let mut table = SixMaxTable::new(1, 1000, NO_DELAY);
    assert!(reader.table(table.table_id()).await.expect("read").is_none());

    set_up_table(&mut serve.client().await, &mut table).await;

    assert!(reader.table(table.table_id()).await.expect("read").is_some());
}
