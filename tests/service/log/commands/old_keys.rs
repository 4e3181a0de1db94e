//! Tests that the house still publishes the verifier keys for older evidence after a key rotation or a restore as
//! described in the manual.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use support::command::{Serve, command};
use support::fleet::Fleet;
use support::wait::PATIENCE;

use super::{Files, add_leaves, ends_with, says, signed, stop};

const NAME: &str = "poker.example/razz/1";
const PUBLIC: &str = "x.db.tlog-key.pub";
const OLD: &str = "x.db.tlog-key.pub.old";

fn serve(files: &Files, key_files: &[&str]) -> Serve {
    let mut serve = command(&["serve", "--log-json", "--listen", "127.0.0.1:0", "--console", "127.0.0.1:0"]);
    serve.args(["--database", &files.arg("x.db")]);
    for file in key_files {
        serve.args(["--tlog-key-file", &files.arg(file)]);
    }
    Serve::spawn(serve)
}

/// Returns the verifier keys in the console's link to the players' page.
fn linked(serve: &Serve) -> Vec<String> {
    let between = |text: &str, start: &str, end: char| {
        text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(start).0.to_owned()
    };
    let address = between(&serve.log(), "\"console\":\"http://", '/');
    let (mut stream, mut page) = (TcpStream::connect(&address).expect("a console"), String::new());
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    write!(stream, "GET / HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").expect("sent");
    stream.read_to_string(&mut page).expect("a page");
    let keys = between(&page, "/verify#key=", '"').replace("%2B", "+").replace("%2F", "/");
    keys.split("&amp;key=").map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn sqlite_publishes_the_current_keys_and_the_older_ones() {
    let files = Files::new();
    let [first, second, _] = &["x.db.tlog-key", "second", "wrong"].map(|file| files.new_key(file, NAME));
    let third = &files.new_key("third", "poker.example/razz/2");
    let start =
        |key| ends_with(&["tlog", "start", "--database", &files.arg("x.db"), "--tlog-key-file", &files.arg(key)], 0);
    let mut size = 0;
    let mut publishes = async |key_files: &[&str], keys: &[&str]| {
        let serve = serve(&files, key_files);
        size += 1;
        add_leaves(&serve, 1).await;
        signed(&serve, size).await;
        assert_eq!(files.read(PUBLIC).lines().collect::<Vec<_>>(), keys);
        assert_eq!(linked(&serve), keys);
        let (out, address) = (files.arg(&size.to_string()), serve.addr().to_string());
        let with = [&out, "--connect", &address, "--verifier-key", &files.arg(PUBLIC)];
        ends_with(&[&["tlog", "watch", "--once", "--out"], &with[..]].concat(), 0);
        ends_with(&[&["reconcile", "--checkpoint"], &with[..]].concat(), 0);
        stop(serve);
    };
    start("x.db.tlog-key");
    publishes(&[], &[first]).await;
    stop(serve(&files, &["wrong"]));
    publishes(&["x.db.tlog-key", "second"], &[first, second]).await;
    publishes(&["second"], &[second, first]).await;
    says(&start("third").out, &["Older evidence needs the verifier key"]);
    publishes(&["third"], &[third, first, second]).await;
    // Version 0.1.0 stores the older keys only in the `.pub.old` file.
    fs::write(files.path(PUBLIC), third).expect("written");
    publishes(&["third"], &[third, first, second]).await;
    // Remove the first key from both files, as an operator would after its theft.
    for file in [PUBLIC, OLD] {
        fs::write(files.path(file), files.read(file).replace(first, "")).expect("written");
    }
    publishes(&["third"], &[third, second]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn with_postgres_an_option_names_the_old_keys() {
    let (fleet, files) = (Fleet::fresh().await, Files::new());
    let keys = ["new", "old", "older"].map(|name| files.new_key(name, name));
    let (file, old) = (files.arg("new"), keys[1..].join(" "));
    for (old, count) in [(&old[..], 3), ("", 1)] {
        let options = ["--console", "127.0.0.1:0", "--tlog-key-file", &file, "--old-verifier-key", old];
        assert_eq!(linked(&fleet.serve_at(&fleet.database.dealer(), &options)), keys[..count]);
    }
}
