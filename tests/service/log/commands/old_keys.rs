//! Tests that the house still publishes the verifier keys for older evidence after a key rotation or a restore as
//! described in the manual.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use support::command::{ServeProcess, command};
use support::fleet::Fleet;
use support::wait::TIMEOUT;

use super::{TestDir, add_leaves, assert_contains, run_expecting, stop_dealer, wait_until_signed};

const LOG_NAME: &str = "poker.example/razz/1";
const PUBLIC_KEYS_FILE: &str = "x.db.tlog-key.pub";
const OLD_KEYS_FILE: &str = "x.db.tlog-key.pub.old";

fn serve_with_keys(files: &TestDir, key_files: &[&str]) -> ServeProcess {
    let mut serve = command(&["serve", "--log-json", "--listen", "127.0.0.1:0", "--console", "127.0.0.1:0"]);
    serve.args(["--database", &files.path_arg("x.db")]);
    for file in key_files {
        serve.args(["--tlog-key-file", &files.path_arg(file)]);
    }
    ServeProcess::spawn(serve)
}

/// Returns the verifier keys in the console's link to the players' page.
pub fn keys_in_console_link(serve: &ServeProcess) -> Vec<String> {
    let between = |text: &str, start: &str, end: char| {
        text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(start).0.to_owned()
    };

    let address = between(&serve.log(), "\"console\":\"http://", '/');
    let mut stream = TcpStream::connect(&address).expect("a console");
    let mut page = String::new();
    stream.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
    write!(stream, "GET / HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").expect("sent");
    stream.read_to_string(&mut page).expect("a page");

    let keys = between(&page, "/verify#key=", '"').replace("%2B", "+").replace("%2F", "/").replace("%3A", ":");
    keys.split("&amp;key=").map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn sqlite_dealer_publishes_current_and_old_verifier_keys() {
    let files = TestDir::new();
    let [first, second, _] = &["x.db.tlog-key", "second", "wrong"].map(|file| files.new_key(file, LOG_NAME));
    let third = &files.new_key("third", "poker.example/razz/2");
    let start = |key| {
        run_expecting(
            &["tlog", "start", "--database", &files.path_arg("x.db"), "--tlog-key-file", &files.path_arg(key)],
            0,
        )
    };

    let mut size = 0;
    let mut assert_publishes = async |key_files: &[&str], keys: &[&str]| {
        let serve = serve_with_keys(&files, key_files);
        size += 1;
        add_leaves(&serve, 1).await;
        wait_until_signed(&serve, size).await;
        assert_eq!(files.read(PUBLIC_KEYS_FILE).lines().collect::<Vec<_>>(), keys);
        assert_eq!(keys_in_console_link(&serve), keys);

        let out = files.path_arg(&size.to_string());
        let address = serve.addr().to_string();
        let with = [&out, "--connect", &address, "--verifier-key", &files.path_arg(PUBLIC_KEYS_FILE)];
        run_expecting(&[&["tlog", "watch", "--once", "--out"], &with[..]].concat(), 0);
        run_expecting(&[&["reconcile", "--checkpoint"], &with[..]].concat(), 0);
        stop_dealer(serve);
    };

    // A key that has never signed is not published. A rotation keeps the old key.
    start("x.db.tlog-key");
    assert_publishes(&[], &[first]).await;
    stop_dealer(serve_with_keys(&files, &["wrong"]));
    assert_publishes(&["x.db.tlog-key", "second"], &[first, second]).await;
    assert_publishes(&["second"], &[second, first]).await;

    // A new log keeps the keys of the old one.
    assert_contains(&start("third").out, &["Older evidence needs the verifier key"]);
    assert_publishes(&["third"], &[third, first, second]).await;

    // Version 0.1.0 stores the older keys only in the `.pub.old` file.
    fs::write(files.path(PUBLIC_KEYS_FILE), third).expect("written");
    assert_publishes(&["third"], &[third, first, second]).await;

    // Remove the first key from both files, as an operator would after its theft.
    for file in [PUBLIC_KEYS_FILE, OLD_KEYS_FILE] {
        fs::write(files.path(file), files.read(file).replace(first, "")).expect("written");
    }
    assert_publishes(&["third"], &[third, second]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn postgres_dealer_publishes_old_verifier_keys_from_option() {
    let fleet = Fleet::create().await;
    let files = TestDir::new();
    let keys = ["new", "old", "older"].map(|name| files.new_key(name, name));
    let file = files.path_arg("new");
    let old = keys[1..].join(" ");

    for (old, count) in [(&old[..], 3), ("", 1)] {
        let options = ["--console", "127.0.0.1:0", "--tlog-key-file", &file, "--old-verifier-key", old];
        assert_eq!(keys_in_console_link(&fleet.serve_with(&fleet.database.dealer_url(), &options)), keys[..count]);
    }
}
