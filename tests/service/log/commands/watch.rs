//! Tests `tlog watch` against real dealers: outages, a restored database, and the watcher's output folder.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use razz_dealer::internal::evidence::{Checkpoint, Head, Signer};
use support::command::{Process, RunOutput, ServeProcess, command, free_address};
use support::wait::{TIMEOUT, eventually};

use super::{TestDir, add_leaves, assert_contains, latest_checkpoint, run_expecting, stop_dealer, wait_until_signed};

fn checkpoint_file(size: u64) -> String {
    format!("out/{size:020}.checkpoint")
}

fn watch_once(files: &TestDir, serve: &ServeProcess, more: &[&str], code: i32) -> RunOutput {
    let out = files.path_arg("out");
    let address = serve.addr().to_string();
    run_expecting(&[&["tlog", "watch", "--once", "--out", &out, "--connect", &address], more].concat(), code)
}

/// Starts the dealer, adds `more` leaves, and waits until `size` leaves in total are signed.
async fn serve_with_leaves(files: &TestDir, more: usize, size: u64) -> ServeProcess {
    let serve = files.serve();
    add_leaves(&serve, more).await;
    wait_until_signed(&serve, size).await;
    serve
}

#[tokio::test(flavor = "multi_thread")]
async fn checkpoint_that_cannot_be_compared_fails_the_check_and_shows_in_the_metrics() {
    let files = TestDir::new();
    let options = ["--metrics-file", &files.path_arg("watcher.prom")];
    let serve = serve_with_leaves(&files, 1, 1).await;
    watch_once(&files, &serve, &options, 0);
    let own: Checkpoint = files.read(&format!("out/{:020}.checkpoint", 1)).parse().expect("a checkpoint");
    let sign =
        |name| Checkpoint::sign(Head::default(), &[Signer::new(name, &[1; 32]).expect("a key")]).expect("a note");

    // Each case has a file's name and content, and whether that fails the check.
    for (name, content, fails) in [
        ("from-regulator.checkpoint", sign("another.example/razz/1"), true),
        ("from-regulator.checkpoint", "cut off".to_owned(), true),
        ("mail.txt", sign(own.origin()), true),
        ("notes.txt", "Call Bob.".to_owned(), false),
        // The watcher's own checkpoint, whose key was deleted as stolen.
        ("00000000000000000000.checkpoint", sign(own.origin()), false),
    ] {
        let path = files.path(&format!("out/{name}"));
        fs::write(&path, content).expect("written");

        watch_once(&files, &serve, &options, if fails { 2 } else { 0 });

        let metric = format!("\nrazz_log_watcher_incomparable_files {}\n", u8::from(fails));
        assert!(files.read("watcher.prom").contains(&metric), "{name}");
        fs::remove_file(path).expect("removed");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn metrics_file_keeps_an_alarm_and_changes_only_after_a_completed_check() {
    let files = TestDir::new();
    let options = ["--metrics-file", &files.path_arg("watcher.prom"), "--grace", "0"];
    let alarms = || files.read("watcher.prom").lines().last().map(str::to_owned);
    let honest = serve_with_leaves(&files, 1, 1).await;
    let other_files = TestDir::new();
    let other = serve_with_leaves(&other_files, 1, 1).await;

    watch_once(&files, &honest, &options, 0);
    assert_eq!(alarms().as_deref(), Some("razz_log_watcher_alarms 0"));

    watch_once(&files, &other, &options, 1);
    watch_once(&files, &honest, &options, 0);
    assert_eq!(alarms().as_deref(), Some("razz_log_watcher_alarms 1"));

    fs::write(files.path("watcher.prom"), "old").expect("written");
    let (out, closed) = (files.path_arg("out"), "127.0.0.1:1");
    run_expecting(&[&["tlog", "watch", "--once", "--out", &out, "--connect", closed], &options[..]].concat(), 3);
    assert_eq!(files.read("watcher.prom"), "old");
}

#[tokio::test(flavor = "multi_thread")]
async fn log_watcher_tolerates_outage_and_temporarily_older_checkpoint() {
    let files = TestDir::new();
    stop_dealer(serve_with_leaves(&files, 1, 1).await);
    files.copy("x.db", "older.db");
    let address = free_address().to_string();
    let key = files.path_arg("x.db.tlog-key");
    let serve_at = |database| {
        let args = ["serve", "--log-json", "--listen", &address, "--tlog-key-file", &key, "--database"];
        ServeProcess::spawn(command(&[&args[..], &[&files.path_arg(database)]].concat()))
    };
    let serve = serve_at("x.db");
    add_leaves(&serve, 1).await;
    wait_until_signed(&serve, 2).await;

    let out = files.path_arg("out");
    let args = ["tlog", "watch", "--out", &out, "--connect", &address, "--interval", "1", "--grace", "600"];
    let mut watch = command(&args);
    watch.stderr(File::create(files.path("err")).expect("a file"));
    let watcher = Process::spawn(watch);

    // The watcher saves the checkpoint and the key, and locks its folder.
    eventually("the first checkpoint", async || files.path(&checkpoint_file(2)).exists()).await;
    assert_eq!(files.read(&checkpoint_file(2)).parse::<Checkpoint>().ok(), latest_checkpoint(&serve).await);
    assert_eq!(files.read("out/verifier-key"), files.read("x.db.tlog-key.pub"));
    assert_contains(&watch_once(&files, &serve, &[], 3).err, &["another watcher"]);

    // The dealer is down, comes back with an older database, and then with the current one.
    stop_dealer(serve);
    eventually("the outage", async || files.read("err").contains("Trying again")).await;

    // With its witness, the dealer would not serve the older database.
    files.remove("x.db.tlog-key.witness");
    run_expecting(&["recover", "--moved", "--database", &files.path_arg("older.db")], 0);
    let older = serve_at("older.db");
    eventually("the older checkpoint", async || files.read("err").contains("A failover can cause this")).await;
    stop_dealer(older);

    let serve = serve_at("x.db");
    add_leaves(&serve, 1).await;
    eventually("the next checkpoint", async || files.path(&checkpoint_file(3)).exists()).await;

    watcher.signal("TERM");
    let ended = watcher.finish(TIMEOUT);
    assert_eq!(ended.code, Some(0), "{}", files.read("err"));
    assert_contains(&ended.out, &["has only grown, to 3 entries"]);
    assert_contains(
        &files.read("err"),
        &["WARNING: there is no --verifier-key", files.read("out/verifier-key").trim_end()],
    );

    let again = watch_once(&files, &serve, &[], 0);
    assert_eq!((again.out.contains("unchanged, with 3 entries"), again.err.as_str()), (true, ""));

    // With `--once`, an outage is an error.
    stop_dealer(serve);
    run_expecting(&[&args[..], &["--once"]].concat(), 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn log_watcher_raises_an_alarm_after_a_restore() {
    let files = TestDir::new();
    stop_dealer(serve_with_leaves(&files, 1, 1).await);
    files.copy("x.db", "backup.db");
    let serve = serve_with_leaves(&files, 2, 3).await;

    // The watcher saves the checkpoint of three leaves only with the right key.
    let wrong = files.new_key("wrong", latest_checkpoint(&serve).await.expect("a checkpoint").origin());
    assert_contains(&watch_once(&files, &serve, &["--verifier-key", &wrong], 1).err, &["ALARM", "bad signature"]);
    assert!(!files.path("out/verifier-key").exists() && !files.path(&checkpoint_file(3)).exists());

    let right = watch_once(&files, &serve, &["--verifier-key", &files.path_arg("x.db.tlog-key.pub")], 0);
    assert!(!right.err.contains("WARNING") && right.err.contains("alarms from earlier runs"), "{}", right.err);
    stop_dealer(serve);

    // The restored log has one leaf. It is first too short, and then grows differently.
    // The dealer has lost its witness too, so it serves.
    files.copy("backup.db", "x.db");
    files.remove("x.db.tlog-key.witness");
    let serve = files.serve();
    let assert_alarm = async |serve: &ServeProcess, kind: &str, message: &str| {
        assert_contains(&watch_once(&files, serve, &["--grace", "1"], 1).err, &[&format!("ALARM: {message}")]);
        let proof = |file: &str| files.read(&format!("out/alarms/{:020}-{kind}/{file}", 3));
        assert_eq!(proof("kept.note"), files.read(&checkpoint_file(3)));
        assert_eq!(proof("offered.note").parse::<Checkpoint>().ok(), latest_checkpoint(serve).await);
        assert_contains(&proof("finding.txt"), &[message]);
    };

    assert_alarm(&serve, "shrunk", "the log has shrunk").await;

    add_leaves(&serve, 3).await;
    wait_until_signed(&serve, 1 + 3).await;
    assert_alarm(&serve, "fork", "the log has forked").await;
    assert!(!files.path(&checkpoint_file(1 + 3)).exists());

    // An audit reads the fork alarm as the watcher wrote it.
    let [out, key] = ["out", "out/verifier-key"].map(|name| files.path_arg(name));
    let audit = ["reconcile", "--connect", &serve.addr().to_string(), "--checkpoint", &out, "--verifier-key", &key];
    assert_contains(&run_expecting(&audit, 1).out, &["size 3 in a fork alarm", "2 checkpoints from fork alarms"]);
    stop_dealer(serve);

    // Follow the manual's steps for starting a new log.
    files.remove("x.db.tlog-key");
    let key = files.new_key("x.db.tlog-key", "poker.example/razz/2");
    assert_contains(
        &run_expecting(&["tlog", "start", "--database", &files.path_arg("x.db")], 0).out,
        &["tell the watchers"],
    );
    let serve = files.serve();
    assert_alarm(&serve, "origin", "the origin of the log has changed").await;

    fs::rename(files.path("out"), files.path("old")).expect("moved");
    watch_once(&files, &serve, &["--verifier-key", &key], 0);
    assert_eq!(files.read("out/verifier-key"), key + "\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_saved_checkpoint_causes_error_instead_of_alarm() {
    let files = TestDir::new();
    let serve = serve_with_leaves(&files, 1, 1).await;
    watch_once(&files, &serve, &[], 0);

    // Reformatting is not damage.
    let note = files.read(&checkpoint_file(1));
    fs::write(files.path(&checkpoint_file(1)), format!("\u{feff}{}\r\n", note.replace('\n', " \r\n")))
        .expect("as by mail");
    watch_once(&files, &serve, &[], 0);

    let table = [
        (checkpoint_file(2), note.replace("\n1\n", "\n2\n"), "cannot be verified"),
        (checkpoint_file(2), note[..40].to_owned(), "is damaged"),
    ];
    for (file, text, message) in table {
        fs::write(files.path(&file), text).expect("written");
        assert_contains(&watch_once(&files, &serve, &[], 2).err, &[&file, message]);
        files.remove(&file);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn old_checkpoints_are_pruned_to_one_per_hour() {
    let files = TestDir::new();
    let serve = serve_with_leaves(&files, 103, 103).await;
    watch_once(&files, &serve, &[], 0);

    // Create checkpoint files whose modification times are 25 minutes apart.
    for size in 0..103 {
        files.copy(&checkpoint_file(103), &checkpoint_file(size));
        let file = File::open(files.path(&checkpoint_file(size))).expect("a file");
        file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_mins(25 * size)).expect("its time");
    }

    for size in 104..108 {
        add_leaves(&serve, 1).await;
        wait_until_signed(&serve, size).await;
        watch_once(&files, &serve, &[], 0);
    }

    // Each of the four runs looks at the one checkpoint that has just left the newest 100, which gives 4 to 7.
    // Only 6 is at least an hour younger than the last one that was kept.
    let deleted: Vec<u64> = (0..108).filter(|size| !files.path(&checkpoint_file(*size)).exists()).collect();
    assert_eq!(deleted, [4, 5, 7]);
}
