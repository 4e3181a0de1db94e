//! Tests that `serve` on SQLite creates the log key and starts the log, but only once.

use std::fs;

use razz_dealer::evidence::Verifier;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use support::database::tamper;

use super::{Files, add_leaves, ends_with, latest, logs, says, signed, stop};

const KEY: &str = "x.db.tlog-key";
const PUBLIC: &str = "x.db.tlog-key.pub";
const PERMIT: &str = "x.db.tlog-key.start";
const ERASE: &str = "UPDATE tlog_head SET checkpoint = NULL";

/// Creates a database with two signed leaves, and stops its dealer.
async fn house() -> Files {
    let files = Files::new();
    let serve = files.serve();
    add_leaves(&serve, 2).await;
    stop(serve);
    files
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_house_is_signed_from_its_start_to_its_last_call() {
    let (files, other) = (Files::new(), house().await);
    let serve = files.serve();
    let key: Verifier = files.read(PUBLIC).trim_end().parse().expect("a verifier key");
    assert!(latest(&serve).await.expect("signed before it serves").verify([&key]).is_ok());
    says(&serve.log(), &[&key.to_string()]);
    assert!(!other.read(PUBLIC).contains(key.name()), "each house has its own name");
    add_leaves(&serve, 3).await;
    assert!(!serve.log().contains("ERROR") && !files.path(PERMIT).exists(), "{}", serve.log());
    stop(serve);
    let store = SqliteStore::open(&files.path("x.db")).await.expect("a store");
    let note = store.log().expect("a log").state().await.expect("its state").checkpoint.expect("a checkpoint");
    assert_eq!(note.lines().nth(1), Some("3"));
    store.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn only_a_key_that_has_never_signed_starts_the_log() {
    type Change = fn(&Files);
    // Each case sets up the files next to a database that has no checkpoint, and says whether `serve` starts the log.
    let table: [(&str, Change, bool); 6] = [
        ("no key", |files| files.remove(KEY), true),
        ("a crash before the key", |files| (files.copy(PUBLIC, PERMIT), files.remove(KEY)).1, true),
        ("a crash after the key", |files| (files.copy(PUBLIC, PERMIT), files.remove(PUBLIC)).1, true),
        ("a key that has signed", |_| {}, false),
        ("that key alone", |files| files.remove(PUBLIC), false),
        (
            "another key's permit",
            |files| fs::write(files.path(PERMIT), files.new_key("b", "b") + "\n").expect("a"),
            false,
        ),
    ];
    let original = house().await;
    tamper(&original.path("x.db"), ERASE).await;
    for (what, change, starts) in table {
        let files = Files::new();
        for name in ["x.db", KEY, PUBLIC] {
            fs::copy(original.path(name), files.path(name)).expect("copied");
        }
        change(&files);
        let serve = files.serve();
        add_leaves(&serve, 1).await;
        if starts {
            signed(&serve, 3).await;
            assert!(!files.path(PERMIT).exists(), "{what}");
        } else {
            logs(&serve, "the checkpoint was erased").await;
            assert_eq!(latest(&serve).await, None, "{what}");
        }
        let (key, old) = (ends_with(&["tlog", "verifier-key", &files.arg(KEY)], 0).out, original.read(PUBLIC));
        assert_eq!(files.read(PUBLIC), if key == old { key } else { key + &old }, "{what}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn play_goes_on_without_the_key() {
    let files = house().await;
    files.copy(KEY, "backup");
    fs::write(files.path(KEY), "PRIVATE+KEY+cut").expect("written");
    for message in ["restore the key file", "is missing. Restore it"] {
        let serve = files.serve();
        says(&serve.log(), &["does not sign the log", message]);
        add_leaves(&serve, 1).await;
        stop(serve);
        // `serve` must not create a new key to replace the missing one.
        assert_eq!(fs::remove_file(files.path(KEY)).is_ok(), message.starts_with("restore"));
    }
    files.copy("backup", KEY);
    signed(&files.serve(), 4).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn play_goes_on_if_no_key_can_be_written() {
    let files = Files::new();
    // Block the permit file with a directory, because permissions would have no effect if the test runs as root.
    fs::create_dir(files.path(PERMIT)).expect("a folder");
    let serve = files.serve();
    says(&serve.log(), &["cannot create a log key", "--tlog-key-file"]);
    add_leaves(&serve, 1).await;
    assert!(!files.path(KEY).exists(), "a key without its permit could never start the log");
}
