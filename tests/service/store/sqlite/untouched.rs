//! Tests that read-only commands work on write-protected files and leave the directory unchanged.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use sqlx::Connection;
use support::command::{Running, Serve, command_of, program};
use support::model::Model;
use support::sixes::{AT_ONCE, Sixes, seated, sent, void};
use support::wait::PATIENCE;
use tempfile::TempDir;

use super::upgrade::write_old;
use super::{ends, filled, open, place, plain, stands, text};

const NOBODY: u32 = 65_534;

/// Pairs of permission modes for a directory and for its files.
const MODES: [(u32, u32); 4] = [(0o500, 0o400), (0o500, 0o600), (0o700, 0o400), (0o700, 0o600)];

/// A user other than root, so that file permissions apply.
struct Auditor {
    home: TempDir,
    user: Option<u32>,
}

/// Returns the modification time and contents of each file. The directory's own time is included, to detect files that
/// were created and then deleted.
fn contents(folder: &Path) -> BTreeMap<PathBuf, (SystemTime, Option<Vec<u8>>)> {
    let files = fs::read_dir(folder).expect("the folder").map(|file| file.expect("a file").path());
    let read = |path: &Path| (path.metadata().and_then(|it| it.modified()).expect("a time"), fs::read(path).ok());
    files.chain([folder.to_owned()]).map(|path| (path.clone(), read(&path))).collect()
}

impl Auditor {
    fn new() -> Auditor {
        let home = tempfile::tempdir().expect("a folder");
        let user = (home.path().metadata().expect("its owner").uid() == 0).then_some(NOBODY);
        chown(&home, user, user).expect("given away");
        // Link or copy the binary, because the unprivileged user may not have access to the original path.
        let own = home.path().join("program");
        if fs::hard_link(program(), &own).is_err() {
            assert!(command_of("cp", &[&program(), text(&own)]).status().expect("cp").success());
        }
        Auditor { home, user }
    }

    /// For each of `modes`, copies the database files that have the given `suffixes` and runs `commands` on the copy.
    /// Checks that the copy does not change.
    fn runs(&self, source: &Path, suffixes: &[&str], modes: &[(u32, u32)], commands: &[(&[&str], i32, &str)]) {
        let (home, folder) = (self.home.path(), self.home.path().join("copy #1 %41"));
        let give = |path: &Path, mode| {
            chown(path, self.user, self.user).expect("given away");
            fs::set_permissions(path, Permissions::from_mode(mode)).expect("set");
        };
        for &(folder_mode, file_mode) in modes {
            fs::create_dir(&folder).expect("a folder");
            for suffix in suffixes {
                let copy = folder.join(format!("razz.db{suffix}"));
                fs::copy(format!("{}{suffix}", text(source)), &copy).expect("copied");
                give(&copy, file_mode);
            }
            give(&folder, folder_mode);
            let before = contents(&folder);
            for (args, code, words) in commands {
                let mut command = command_of(text(&home.join("program")), args);
                command.arg("--database").arg(folder.join("razz.db")).current_dir(home).env("TMPDIR", home);
                if let Some(user) = self.user {
                    command.uid(user).gid(user);
                }
                let ended = Running::spawn(command).ended(PATIENCE);
                let (said, case) =
                    (ended.out + &ended.err, format!("{args:?} {suffixes:?} {folder_mode:o} {file_mode:o}"));
                assert!(ended.code == Some(*code) && said.contains(words), "{case}: {:?} {said}", ended.code);
                assert!(contents(&folder) == before, "{case}: the folder was changed");
            }
            give(&folder, 0o700);
            fs::remove_dir_all(&folder).expect("deleted");
            let _ = fs::remove_file(home.join("backup.db"));
            assert_eq!(fs::read_dir(home).expect("the folder").count(), 1, "no temporary copy stays");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn readers_find_every_hand_and_writers_are_refused() {
    let ((_folder, path), auditor) = (place(), Auditor::new());
    // Create and close the database first, so that the main file is valid even without its write-ahead log.
    open(&path).await.close().await;
    let serve = Serve::start(&path);
    let (mut client, mut table) = (serve.client().await, Sixes::new(1, 1000, AT_ONCE));
    seated(&mut client, &mut table).await;
    sent(&mut client, &table.deal(1)).await;
    let hand = void(&mut client, &table).await.hand_id;
    ends(&path, &["evidence", &hand, "--out", "-"], 0, &hand);
    serve.kill();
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
    for left in [&["-wal", "-shm", "-lock"][..], &["-wal"], &[]] {
        if left.is_empty() {
            open(&path).await.close().await;
        }
        let files = [&["", ".key", ".tlog-key", ".tlog-key.pub"], left].concat();
        auditor.runs(&path, &files, &MODES, &readers);
        auditor.runs(&path, &files, &MODES[..3], &writers);
    }
}

#[tokio::test]
async fn an_older_schema_is_read_and_stays() {
    let ((folder, path), auditor) = (place(), Auditor::new());
    filled(&path).await;
    let old = folder.path().join("old.db");
    write_old(&old, 1, &path).await;
    let readers: [(&[&str], i32, &str); 2] =
        [(&["reconcile"], 0, "1 table, 2 hands,"), (&["backup", "--out", "backup.db"], 0, "older version")];
    auditor.runs(&old, &[""], &MODES, &readers);
}

#[tokio::test]
async fn evidence_does_not_sign_a_write_protected_log() {
    let (_folder, path) = place();
    assert_eq!(Serve::start(&path).terminate(), Some(0));
    filled(&path).await;
    let mut conn = plain(&path).await;
    let hand = sqlx::query_scalar::<_, sqlx::types::Uuid>("SELECT hand FROM hand_players").fetch_one(&mut conn).await;
    conn.close().await.expect("closed");
    fs::set_permissions(&path, Permissions::from_mode(0o400)).expect("set");
    let said = ends(&path, &["evidence", &hand.expect("a hand").to_string(), "--out", "-"], 3, "use a writable copy");
    assert!(said.contains("not in the signed log yet"), "{said}");
}

#[tokio::test]
async fn a_reader_notices_a_dealer_that_came_and_went_between_two_reads() {
    let (_folder, path) = place();
    let model = filled(&path).await;
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    stands(&reader, &model).await;
    let store = open(&path).await;
    let model = Model::dealt(&store, 2).await;
    store.close().await;
    stands(&reader, &model).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_of_a_killed_house_follows_the_next_dealer() {
    let (_folder, path) = place();
    Serve::start(&path).kill();
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    let (serve, mut table) = (Serve::start(&path), Sixes::new(1, 1000, AT_ONCE));
    assert!(reader.table(table.table()).await.expect("read").is_none());
    seated(&mut serve.client().await, &mut table).await;
    assert!(reader.table(table.table()).await.expect("read").is_some());
}
