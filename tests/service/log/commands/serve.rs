//! Tests that `serve` on SQLite creates the log key and starts the log, but only once.

use std::fs;

use razz_dealer::internal::evidence::Verifier;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::database::tamper;

use super::{
    TestDir, add_leaves, assert_contains, latest_checkpoint, run_expecting, stop_dealer, wait_for_log_line,
    wait_until_signed,
};

const KEY_FILE: &str = "x.db.tlog-key";
const PUBLIC_KEYS_FILE: &str = "x.db.tlog-key.pub";
const PERMIT_FILE: &str = "x.db.tlog-key.start";
const ERASE_CHECKPOINT: &str = "UPDATE tlog_head SET checkpoint = NULL";

/// Creates a database with two signed leaves, and stops its dealer.
async fn create_signed_database() -> TestDir {
    let files = TestDir::new();
    let serve = files.serve();
    add_leaves(&serve, 2).await;
    stop_dealer(serve);
    files
}

#[tokio::test(flavor = "multi_thread")]
async fn new_database_has_a_signed_checkpoint_from_the_start() {
    let files = TestDir::new();
    let other = create_signed_database().await;

    let serve = files.serve();

    let key: Verifier = files.read(PUBLIC_KEYS_FILE).trim_end().parse().expect("a verifier key");
    assert!(latest_checkpoint(&serve).await.expect("signed before it serves").verify([&key]).is_ok());
    assert_contains(&serve.log(), &[&key.to_string()]);
    assert!(!other.read(PUBLIC_KEYS_FILE).contains(key.name()), "each house has its own name");

    // The stored checkpoint covers all leaves after a shutdown. Its second line is its size.
    add_leaves(&serve, 3).await;
    assert!(!serve.log().contains("ERROR") && !files.path(PERMIT_FILE).exists(), "{}", serve.log());
    stop_dealer(serve);

    let store = SqliteStore::open(&files.path("x.db")).await.expect("a store");
    let note = store.parts().log.read_log_state().await.expect("its state").checkpoint.expect("a checkpoint");
    assert_eq!(note.lines().nth(1), Some("3"));
    store.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn serve_starts_signed_log_only_with_a_key_that_has_never_signed() {
    type Change = fn(&TestDir);
    let crash_before_key: Change = |files| {
        files.copy(PUBLIC_KEYS_FILE, PERMIT_FILE);
        files.remove(KEY_FILE);
    };
    let crash_after_key: Change = |files| {
        files.copy(PUBLIC_KEYS_FILE, PERMIT_FILE);
        files.remove(PUBLIC_KEYS_FILE);
    };
    // Each case sets up the files next to a database that has no checkpoint, and says whether `serve` starts the log.
    let table: [(&str, Change, bool); 6] = [
        ("no key", |files| files.remove(KEY_FILE), true),
        ("a crash before the key", crash_before_key, true),
        ("a crash after the key", crash_after_key, true),
        ("a key that has signed", |_| {}, false),
        ("that key alone", |files| files.remove(PUBLIC_KEYS_FILE), false),
        (
            "another key's permit",
            |files| fs::write(files.path(PERMIT_FILE), files.new_key("b", "b") + "\n").expect("a"),
            false,
        ),
    ];

    let original = create_signed_database().await;
    tamper(&original.path("x.db"), ERASE_CHECKPOINT).await;

    for (what, change, starts) in table {
        let files = TestDir::new();
        for name in ["x.db", KEY_FILE, PUBLIC_KEYS_FILE] {
            fs::copy(original.path(name), files.path(name)).expect("copied");
        }
        run_expecting(&["recover", "--moved", "--database", &files.path_arg("x.db")], 0);
        change(&files);

        let serve = files.serve();
        add_leaves(&serve, 1).await;

        if starts {
            // The database had two leaves.
            wait_until_signed(&serve, 2 + 1).await;
            assert!(!files.path(PERMIT_FILE).exists(), "{what}");
        } else {
            wait_for_log_line(&serve, "the checkpoint was erased").await;
            assert_eq!(latest_checkpoint(&serve).await, None, "{what}");
        }

        let key = run_expecting(&["tlog", "verifier-key", &files.path_arg(KEY_FILE)], 0).out;
        let old = original.read(PUBLIC_KEYS_FILE);
        assert_eq!(files.read(PUBLIC_KEYS_FILE), if key == old { key } else { key + &old }, "{what}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn play_continues_with_damaged_or_missing_log_key() {
    let files = create_signed_database().await;
    files.copy(KEY_FILE, "backup");
    fs::write(files.path(KEY_FILE), "PRIVATE+KEY+cut").expect("written");

    for (has_key_file, message) in [(true, "restore the key file"), (false, "is missing. Restore the file")] {
        let serve = files.serve();
        assert_contains(&serve.log(), &["does not sign the log", message]);
        add_leaves(&serve, 1).await;
        stop_dealer(serve);
        // `serve` must not create a new key to replace the missing one.
        assert_eq!(fs::remove_file(files.path(KEY_FILE)).is_ok(), has_key_file);
    }

    // The restored key signs the two original leaves and the two that were added since.
    files.copy("backup", KEY_FILE);
    wait_until_signed(&files.serve(), 2 + 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn play_continues_if_log_key_cannot_be_created() {
    let files = TestDir::new();
    // Block the permit file with a directory, because permissions would have no effect if the test runs as root.
    fs::create_dir(files.path(PERMIT_FILE)).expect("a folder");

    let serve = files.serve();
    assert_contains(&serve.log(), &["cannot create a log key", "--tlog-key-file"]);
    add_leaves(&serve, 1).await;
    assert!(!files.path(KEY_FILE).exists(), "a key without its permit could never start the log");
}
