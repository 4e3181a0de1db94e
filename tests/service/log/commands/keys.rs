//! Tests log keys: key files, configuration errors, starting a log, and key rotation.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use razz_dealer::internal::evidence::{Checkpoint, Signer, Verifier};
use support::command::{Process, command};
use support::fleet::Fleet;
use support::wait::{TIMEOUT, eventually};

use super::{
    TestDir, add_leaves, assert_contains, latest_checkpoint, run_expecting, stop_dealer, wait_for_log_line,
    wait_until_signed,
};

const LOG_NAME: &str = "poker.example/razz/1";

#[test]
fn new_log_key_is_private_and_never_overwritten() {
    let files = TestDir::new();

    let public = files.new_key("a", LOG_NAME);

    let path = files.path_arg("a");
    let secret = files.read("a");
    assert_eq!(secret.trim_end().parse::<Signer>().expect("a key").verifier().to_string(), public);
    assert_eq!(fs::metadata(&path).expect("a file").permissions().mode() & 0o7777, 0o600);
    assert_eq!(run_expecting(&["tlog", "verifier-key", &path], 0).out, format!("{public}\n"));

    let again = run_expecting(&["tlog", "new-key", &path, "--name", LOG_NAME], 2);
    assert_contains(&again.err, &["already exists"]);
    assert_eq!((again.out, files.read("a")), (String::new(), secret));

    // An invalid name creates no second file.
    for name in ["", "two words", "a+b"] {
        assert_contains(
            &run_expecting(&["tlog", "new-key", &files.path_arg("b"), "--name", name], 2).err,
            &["--name", "without spaces"],
        );
    }
    assert_eq!(fs::read_dir(files.path("")).expect("a folder").count(), 1);
}

#[test]
fn starting_new_log_preserves_old_verifier_keys() {
    let files = TestDir::new();
    let serve = || drop(support::command::ServeProcess::start(&files.path("x.db")));
    serve();

    let mut old = String::new();
    for name in ["second", "third"] {
        old += &run_expecting(&["tlog", "verifier-key", &files.path_arg("x.db.tlog-key")], 0).out;
        fs::remove_file(files.path("x.db.tlog-key")).expect("removed");
        let new = files.new_key("x.db.tlog-key", name);
        run_expecting(&["tlog", "start", "--database", &files.path_arg("x.db")], 0);
        serve();

        assert_eq!(files.read("x.db.tlog-key.pub"), format!("{new}\n{old}"));
        assert_eq!(files.read("x.db.tlog-key.pub.old"), old);
    }
}

#[test]
fn key_option_errors_never_print_secret_keys() {
    let files = TestDir::new();
    fs::write(files.path("public"), files.new_key("a", LOG_NAME)).expect("written");
    files.new_key("other", "other.example/1");

    let [key, other, public, deck, open, none] =
        ["a", "other", "public", "deck", "open", "none"].map(|name| files.path_arg(name));
    run_expecting(&["keys", "new", &deck], 0);
    files.copy("a", "open");
    fs::set_permissions(&open, PermissionsExt::from_mode(0o644)).expect("its mode");
    let [secret, deck_secret] = ["a", "deck"].map(|name| files.read(name).trim_end().to_owned());
    let both = format!("{key}:{other}");
    let database = files.path_arg("x.db");
    let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &database];
    let start = ["tlog", "start", "--database", &database];
    let print = ["config", "print"];
    let checkpoint = ["tlog", "checkpoint", "--connect", "127.0.0.1:1"];

    // Each case has a command, its options, and a part of the error.
    let table: [(&[&str], &[&str], &str); 18] = [
        (&serve, &["--tlog-key-file", &secret], "not the key"),
        (&serve, &["--key-file", &secret], "not the key"),
        (&print, &["--tlog-key-file", &deck_secret], "not the key"),
        (&serve, &["--tlog-key-file", &deck], "belongs in --key-file"),
        (&serve, &["--key-file", &key], "belongs in --tlog-key-file"),
        (&serve, &["--tlog-key-file", &public], "cannot sign"),
        (&serve, &["--tlog-key-file", &open], "chmod 600"),
        (&serve, &["--tlog-key-file", &none], "tlog new-key"),
        (&serve, &["--tlog-key-file", &both], "the same name"),
        (&start, &["--tlog-key-file", &key, "--tlog-key-file", &other], "the same name"),
        (&print, &["--old-verifier-key", &secret], "not the secret key"),
        (&serve, &["--old-verifier-key", &key], "this is the secret key"),
        (&start, &[], "no key to sign with"),
        (&checkpoint, &["--verifier-key", &secret], "this is the secret key"),
        (&checkpoint, &["--verifier-key", &key], "this is the secret key"),
        (&checkpoint, &["--verifier-key", &deck], "a verifier key"),
        (&checkpoint, &[&secret], "unexpected argument"),
        (&["tlog", "verifier-key"], &[&secret], "not the key"),
    ];

    for (command, options, message) in table {
        let ended = run_expecting(&[command, options].concat(), 2);
        let text = ended.out + &ended.err;
        assert_contains(&text, &[message]);
        for secret in [&secret, &deck_secret] {
            let end_of_secret = &secret[secret.len() - 20..];
            assert!(!text.contains(end_of_secret), "{options:?}: {text}");
        }
    }

    assert!(!files.path("x.db").exists(), "a failed start leaves no database");
}

#[test]
fn log_key_file_can_be_set_in_config_file() {
    let files = TestDir::new();
    files.new_key("a", LOG_NAME);
    let line = format!("tlog-key-file = [{:?}]", files.path_arg("a"));
    fs::write(files.path("razz.toml"), format!("{line}\ndatabase = {:?}", files.path_arg("x.db"))).expect("written");
    let config = files.path_arg("razz.toml");

    assert_contains(&run_expecting(&["config", "print", "--strict", "--config", &config], 0).out, &[&line]);

    let started = run_expecting(&["tlog", "start", "--config", &config], 0);
    assert_contains(&(started.out + &started.err), &["is started", "an empty database was created"]);
}

#[test]
fn empty_log_key_variable_counts_as_unset() {
    let mut unset = command(&["config", "print", "--strict"]);
    unset.env("RAZZ_TLOG_KEY_FILE", "");
    assert_contains(&Process::spawn(unset).finish(TIMEOUT).out, &["\n# tlog-key-file =\n"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn log_keys_can_be_managed_while_dealers_run() {
    let fleet = Fleet::create().await;
    let files = TestDir::new();
    let url = fleet.database.dealer_url();
    let [old, new] = ["old", "new"].map(|file| files.new_key(file, LOG_NAME));
    let start = |file: &str, code| {
        run_expecting(&["tlog", "start", "--database", &url, "--tlog-key-file", &files.path_arg(file)], code)
    };

    let keyless = fleet.serve();
    let address = keyless.addr().to_string();
    let checkpoint = ["tlog", "checkpoint", "--connect", &address];
    let first = fleet.serve_with(&url, &["--tlog-key-file", &files.path_arg("old")]);

    // Nothing is signed until the log is started.
    add_leaves(&keyless, 3).await;
    wait_for_log_line(&first, "no checkpoint of this key").await;
    assert_contains(&run_expecting(&checkpoint, 2).err, &["not signed", "tlog start"]);

    // After the start, the dealer with the key also signs what the other one writes.
    assert_contains(&start("old", 0).out, &["is started"]);
    assert_contains(&start("old", 0).out, &["already started"]);
    assert_contains(&start("new", 2).err, &["another key"]);
    add_leaves(&keyless, 1).await;
    wait_until_signed(&keyless, 3 + 1).await;
    let note = run_expecting(&[&checkpoint[..], &["--verifier-key", &old]].concat(), 0).out;
    assert_eq!(note.parse::<Checkpoint>().ok(), latest_checkpoint(&first).await);
    assert_eq!(run_expecting(&[&checkpoint[..], &["--verifier-key", &new]].concat(), 1).out, "");

    // Rotate the key: first sign with both, and then with the new one alone.
    let both =
        fleet.serve_with(&url, &["--tlog-key-file", &format!("{}:{}", files.path_arg("old"), files.path_arg("new"))]);
    stop_dealer(first);
    let key: Verifier = new.parse().expect("a key");
    eventually("the new signature", async || {
        latest_checkpoint(&both).await.is_some_and(|it| it.verify([&key]).is_ok())
    })
    .await;

    stop_dealer(both);
    let last = fleet.serve_with(&url, &["--tlog-key-file", &files.path_arg("new")]);
    add_leaves(&last, 1).await;
    wait_until_signed(&keyless, 3 + 1 + 1).await;
    run_expecting(&[&checkpoint[..], &["--verifier-key", &old]].concat(), 1);
    assert_eq!(keyless.log().matches("leaves the log unsigned").count(), 1, "{}", keyless.log());
}
