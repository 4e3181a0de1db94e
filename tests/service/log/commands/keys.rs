//! Tests log keys: key files, configuration errors, starting a log, and key rotation.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use razz_dealer::evidence::{Checkpoint, Signer, Verifier};
use support::command::{Running, command};
use support::fleet::Fleet;
use support::wait::{PATIENCE, eventually};

use super::{Files, add_leaves, ends_with, latest, logs, says, signed, stop};

const NAME: &str = "poker.example/razz/1";

#[test]
fn a_new_key_is_private_and_never_replaced() {
    let files = Files::new();
    let (public, path) = (files.new_key("a", NAME), files.arg("a"));
    let secret = files.read("a");
    assert_eq!(secret.trim_end().parse::<Signer>().expect("a key").verifier().to_string(), public);
    assert_eq!(fs::metadata(&path).expect("a file").permissions().mode() & 0o7777, 0o600);
    assert_eq!(ends_with(&["tlog", "verifier-key", &path], 0).out, format!("{public}\n"));
    let again = ends_with(&["tlog", "new-key", &path, "--name", NAME], 2);
    says(&again.err, &["already exists"]);
    assert_eq!((again.out, files.read("a")), (String::new(), secret));
    for name in ["", "two words", "a+b"] {
        says(&ends_with(&["tlog", "new-key", &files.arg("b"), "--name", name], 2).err, &["--name", "without spaces"]);
    }
    assert_eq!(fs::read_dir(files.path("")).expect("a folder").count(), 1);
}

#[test]
fn a_new_log_keeps_the_old_verifier_keys() {
    let files = Files::new();
    let serve = || drop(support::command::Serve::start(&files.path("x.db")));
    serve();
    let mut old = String::new();
    for name in ["second", "third"] {
        old += &ends_with(&["tlog", "verifier-key", &files.arg("x.db.tlog-key")], 0).out;
        fs::remove_file(files.path("x.db.tlog-key")).expect("removed");
        let new = files.new_key("x.db.tlog-key", name);
        ends_with(&["tlog", "start", "--database", &files.arg("x.db")], 0);
        serve();
        assert_eq!(files.read("x.db.tlog-key.pub"), format!("{new}\n{old}"));
        assert_eq!(files.read("x.db.tlog-key.pub.old"), old);
    }
}

#[test]
fn no_mistake_prints_a_secret_key() {
    let files = Files::new();
    fs::write(files.path("public"), files.new_key("a", NAME)).expect("written");
    files.new_key("other", "other.example/1");
    let [key, other, public, deck, open, none] =
        ["a", "other", "public", "deck", "open", "none"].map(|name| files.arg(name));
    ends_with(&["keys", "new", &deck], 0);
    files.copy("a", "open");
    fs::set_permissions(&open, PermissionsExt::from_mode(0o644)).expect("its mode");
    let [secret, deck_secret] = ["a", "deck"].map(|name| files.read(name).trim_end().to_owned());
    let (both, database) = (format!("{key}:{other}"), files.arg("x.db"));
    let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &database];
    let (start, print) = (["tlog", "start", "--database", &database], ["config", "print"]);
    let checkpoint = ["tlog", "checkpoint", "--connect", "127.0.0.1:1"];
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
        let ended = ends_with(&[command, options].concat(), 2);
        let text = ended.out + &ended.err;
        says(&text, &[message]);
        for secret in [&secret, &deck_secret] {
            assert!(!text.contains(&secret[secret.len() - 20..]), "{options:?}: {text}");
        }
    }
    assert!(!files.path("x.db").exists(), "a failed start leaves no database");
}

#[test]
fn the_key_file_can_be_in_the_configuration() {
    let files = Files::new();
    files.new_key("a", NAME);
    let line = format!("tlog-key-file = [{:?}]", files.arg("a"));
    fs::write(files.path("razz.toml"), format!("{line}\ndatabase = {:?}", files.arg("x.db"))).expect("written");
    let config = files.arg("razz.toml");
    says(&ends_with(&["config", "print", "--strict", "--config", &config], 0).out, &[&line]);
    let started = ends_with(&["tlog", "start", "--config", &config], 0);
    says(&(started.out + &started.err), &["is started", "an empty database was created"]);
    let mut unset = command(&["config", "print", "--strict"]);
    unset.env("RAZZ_TLOG_KEY_FILE", "");
    says(&Running::spawn(unset).ended(PATIENCE).out, &["\n# tlog-key-file =\n"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_log_is_started_and_its_key_rotated_beside_running_dealers() {
    let (fleet, files) = (Fleet::fresh().await, Files::new());
    let url = fleet.database.dealer();
    let [old, new] = ["old", "new"].map(|file| files.new_key(file, NAME));
    let start =
        |file: &str, code| ends_with(&["tlog", "start", "--database", &url, "--tlog-key-file", &files.arg(file)], code);
    let keyless = fleet.serve();
    let address = keyless.addr().to_string();
    let checkpoint = ["tlog", "checkpoint", "--connect", &address];
    let first = fleet.serve_at(&url, &["--tlog-key-file", &files.arg("old")]);
    add_leaves(&keyless, 3).await;
    logs(&first, "no checkpoint of this key").await;
    says(&ends_with(&checkpoint, 2).err, &["not signed", "tlog start"]);

    says(&start("old", 0).out, &["is started"]);
    says(&start("old", 0).out, &["already started"]);
    says(&start("new", 2).err, &["another key"]);
    add_leaves(&keyless, 1).await;
    signed(&keyless, 4).await;
    let note = ends_with(&[&checkpoint[..], &["--verifier-key", &old]].concat(), 0).out;
    assert_eq!(note.parse::<Checkpoint>().ok(), latest(&first).await);
    assert_eq!(ends_with(&[&checkpoint[..], &["--verifier-key", &new]].concat(), 1).out, "");

    let both = fleet.serve_at(&url, &["--tlog-key-file", &format!("{}:{}", files.arg("old"), files.arg("new"))]);
    stop(first);
    let key: Verifier = new.parse().expect("a key");
    eventually("the new signature", async || latest(&both).await.is_some_and(|it| it.verify([&key]).is_ok())).await;
    stop(both);
    let last = fleet.serve_at(&url, &["--tlog-key-file", &files.arg("new")]);
    add_leaves(&last, 1).await;
    signed(&keyless, 5).await;
    ends_with(&[&checkpoint[..], &["--verifier-key", &old]].concat(), 1);
    assert_eq!(keyless.log().matches("leaves the log unsigned").count(), 1, "{}", keyless.log());
}
