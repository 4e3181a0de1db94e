//! Checks that an interrupted command leaves no partial file and does not destroy an existing file.

use std::fs;
use std::net::SocketAddr;

use support::command::{Process, RunOutput, command_for, program, run};
use support::relay::{Relay, host_and_port};
use support::test_dealer::{TestDb, settings};
use support::wait::{TIMEOUT, eventually, eventually_blocking};
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use super::{dealer_with_key_file, file_names};

async fn play_hands(db: &TestDb, hands: usize) -> String {
    let mut dealer = dealer_with_key_file(db).await;
    dealer.set_up_table(settings(), 2).await;
    let mut id = String::new();
    for _ in 0..hands {
        id = dealer.play_hand().await.id.to_string();
    }
    dealer.close().await;
    id
}

/// Relays one connection, but stalls after `bytes` bytes of the response. Aborting the task cuts the connection.
async fn start_stalling_relay(server: SocketAddr, bytes: usize) -> (String, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let relay = tokio::spawn(async move {
        let (mut from_client, mut to_client) = listener.accept().await.expect("a client").0.into_split();
        let (from_server, mut to_server) = TcpStream::connect(server).await.expect("the service").into_split();
        let mut response = from_server.take(bytes as u64);
        let _ = tokio::join!(copy(&mut from_client, &mut to_server), copy(&mut response, &mut to_client));
    });
    (address, relay)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn interrupted_export_leaves_no_file() {
    let db = TestDb::sqlite();
    // An export of this many hands is sent in two parts.
    play_hands(&db, 22).await;
    let serve = db.serve();
    let whole = run(&["export", "--connect", &serve.addr().to_string(), "--format", "json", "--out", "-"]).out;

    // Without a signal, the connection is cut. After a signal, the exit code is 128 plus its number.
    for (signal, code) in [(None, 3), (Some("INT"), 130), (Some("TERM"), 143)] {
        let folder = tempfile::tempdir().expect("a folder");
        let out = folder.path().join("hands.json");
        // The response is longer than its text, so the relay stalls shortly before the end.
        let (address, relay) = start_stalling_relay(serve.addr(), whole.len()).await;
        let mut export =
            Process::start(&["export", "--connect", &address, "--format", "json", "--out", &out.to_string_lossy()]);
        let has_text = |name: &String| fs::metadata(folder.path().join(name)).is_ok_and(|file| file.len() > 0);
        eventually("the first part", async || file_names(folder.path()).iter().any(has_text) || !export.is_running())
            .await;
        assert!(export.is_running(), "{}", export.finish(TIMEOUT).err);
        assert!(!out.exists(), "not even `kill -9` leaves a partial file under the final name");

        match signal {
            Some(signal) => export.signal(signal),
            None => relay.abort(),
        }
        let ended = export.finish(TIMEOUT);

        assert_eq!((ended.code, file_names(folder.path())), (Some(code), Vec::new()), "{}", ended.err);
        let lost = format!("the connection to the service at {address} was lost\n");
        assert_eq!(ended.err.ends_with(&lost), signal.is_none(), "{}", ended.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn export_exits_with_code_3_when_database_connection_is_lost() {
    let db = TestDb::postgres().await;
    play_hands(&db, 1).await;
    let relay = Relay::start(host_and_port(&db.url())).await;
    relay.drop_response_to(b"JOIN hand_records USING");
    let folder = tempfile::tempdir().expect("a folder");
    let url = relay.proxied_url(&db.url());
    let out = folder.path().join("x.csv").display().to_string();

    let ended = run(&["export", "--database", &url, "--format", "csv", "--out", &out]);

    assert_eq!((ended.code, file_names(folder.path())), (Some(3), Vec::new()), "{}", ended.err);
}

/// Runs a command that can create files, but cannot write a byte to them.
fn run_on_full_disk(args: &[&str]) -> RunOutput {
    let shell = ["-c", "trap '' XFSZ; ulimit -f 0; exec \"$@\"", "sh", &program()];
    Process::spawn(command_for("sh", &[&shell[..], args].concat())).finish(TIMEOUT)
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_on_full_disk_leave_no_files() {
    let db = TestDb::sqlite();
    let hand = play_hands(&db, 1).await;
    let serve = db.serve();
    let address = serve.addr().to_string();
    let folder = tempfile::tempdir().expect("a folder");
    let [new_file, existing_folder] = ["new", ""].map(|name| folder.path().join(name).display().to_string());
    let commands: [&[&str]; 3] = [
        &["export", "--connect", &address, "--format", "csv", "--out", &new_file],
        &["proof", "--connect", &address, "--hand", &hand, "--out", &existing_folder],
        &["cards", "new-key", &new_file],
    ];

    for args in commands {
        let ended = run_on_full_disk(args);
        assert_eq!((ended.code, file_names(folder.path())), (Some(3), Vec::new()), "{args:?}: {}", ended.err);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn killed_rng_report_does_not_overwrite_existing_svg() {
    // After this much CPU time, the command has checked its arguments and is shuffling.
    const STARTUP_TICKS: u64 = 30;
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("old.svg");
    fs::write(&path, "older").expect("written");
    let mut report = Process::start(&["rng-report", "--shuffles", "100000000", "--picture", &path.to_string_lossy()]);
    eventually_blocking(TIMEOUT, "the first shuffles", || !report.is_running() || report.cpu_ticks() >= STARTUP_TICKS);
    assert!(report.is_running(), "{}", report.finish(TIMEOUT).err);

    // Dropping the process kills it.
    drop(report);

    assert_eq!(file_names(folder.path()), ["old.svg"]);
    assert_eq!(fs::read_to_string(&path).expect("the older file"), "older");
}

#[tokio::test(flavor = "multi_thread")]
async fn export_preserves_symlinks_and_writes_to_pipes() {
    let db = TestDb::sqlite();
    let hand = play_hands(&db, 1).await;
    let url = db.url();
    let folder = tempfile::tempdir().expect("a folder");
    let [old, link, nowhere] = ["old", "link", "nowhere"].map(|name| folder.path().join(name).display().to_string());
    fs::write(&old, "older").expect("written");
    std::os::unix::fs::symlink("old", &link).expect("a link");
    std::os::unix::fs::symlink("missing", &nowhere).expect("a link");
    let export = |out: &str| run(&["export", "--database", &url, "--format", "csv", "--out", out]);

    // A file, a link to it and a dangling link are all refused, and stay as they were.
    for taken in [&old, &link, &nowhere] {
        assert_eq!(export(taken).code, Some(2), "{taken}");
    }
    assert_eq!(file_names(folder.path()), ["link", "nowhere", "old"]);
    assert_eq!(fs::read_to_string(&link).expect("the older file"), "older");

    // A link to a pipe is written to.
    let text = export("-").out;
    assert!(text.contains(&hand), "{text}");
    for pipe in ["/dev/stdout", "/dev/fd/1"] {
        let ended = export(pipe);
        assert_eq!((ended.code, &ended.out), (Some(0), &text), "{}", ended.err);
    }
}
