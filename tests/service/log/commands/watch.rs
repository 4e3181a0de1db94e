//! Tests `tlog watch` against real dealers: outages, a restored database, and the watcher's output folder.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use razz_dealer::evidence::Checkpoint;
use support::command::{Ended, Running, Serve, command};
use support::wait::{PATIENCE, eventually};

use super::{Files, add_leaves, ends_with, latest, says, signed, stop};

fn name(size: u64) -> String {
    format!("out/{size:020}.checkpoint")
}

fn once(files: &Files, serve: &Serve, more: &[&str], code: i32) -> Ended {
    let (out, address) = (files.arg("out"), serve.addr().to_string());
    ends_with(&[&["tlog", "watch", "--once", "--out", &out, "--connect", &address], more].concat(), code)
}

/// Starts the dealer, adds `more` leaves, and waits until `size` leaves in total are signed.
async fn grown(files: &Files, more: usize, size: u64) -> Serve {
    let serve = files.serve();
    add_leaves(&serve, more).await;
    signed(&serve, size).await;
    serve
}

#[tokio::test(flavor = "multi_thread")]
async fn it_waits_out_an_outage_and_an_older_checkpoint() {
    let files = Files::new();
    stop(grown(&files, 1, 1).await);
    files.copy("x.db", "older.db");
    let serve = grown(&files, 1, 2).await;
    let (out, address) = (files.arg("out"), serve.addr().to_string());
    let args = ["tlog", "watch", "--out", &out, "--connect", &address, "--interval", "1", "--grace", "600"];
    let mut watch = command(&args);
    watch.stderr(File::create(files.path("err")).expect("a file"));
    let watcher = Running::spawn(watch);
    eventually("the first checkpoint", async || files.path(&name(2)).exists()).await;
    assert_eq!(files.read(&name(2)).parse::<Checkpoint>().ok(), latest(&serve).await);
    assert_eq!(files.read("out/verifier-key"), files.read("x.db.tlog-key.pub"));
    says(&once(&files, &serve, &[], 3).err, &["another watcher"]);

    stop(serve);
    eventually("the outage", async || files.read("err").contains("Trying again")).await;
    let key = files.arg("x.db.tlog-key");
    let serve_at = |database| {
        let args = ["serve", "--log-json", "--listen", &address, "--tlog-key-file", &key, "--database"];
        Serve::spawn(command(&[&args[..], &[&files.arg(database)]].concat()))
    };
    let older = serve_at("older.db");
    eventually("the older checkpoint", async || files.read("err").contains("A failover can cause this")).await;
    stop(older);
    let serve = serve_at("x.db");
    add_leaves(&serve, 1).await;
    eventually("the next checkpoint", async || files.path(&name(3)).exists()).await;
    watcher.signal("TERM");
    let ended = watcher.ended(PATIENCE);
    assert_eq!(ended.code, Some(0), "{}", files.read("err"));
    says(&ended.out, &["has only grown, to 3 entries"]);
    says(&files.read("err"), &["WARNING: there is no --verifier-key", files.read("out/verifier-key").trim_end()]);
    let again = once(&files, &serve, &[], 0);
    assert_eq!((again.out.contains("unchanged, with 3 entries"), again.err.as_str()), (true, ""));
    stop(serve);
    ends_with(&[&args[..], &["--once"]].concat(), 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn a_restore_is_an_alarm_until_the_log_is_started_anew() {
    let files = Files::new();
    stop(grown(&files, 1, 1).await);
    files.copy("x.db", "backup.db");
    let serve = grown(&files, 2, 3).await;
    let wrong = files.new_key("wrong", latest(&serve).await.expect("a checkpoint").origin());
    says(&once(&files, &serve, &["--verifier-key", &wrong], 1).err, &["ALARM", "bad signature"]);
    assert!(!files.path("out/verifier-key").exists() && !files.path(&name(3)).exists());
    let right = once(&files, &serve, &["--verifier-key", &files.arg("x.db.tlog-key.pub")], 0);
    assert!(!right.err.contains("WARNING") && right.err.contains("alarms from earlier runs"), "{}", right.err);
    stop(serve);

    files.copy("backup.db", "x.db");
    let serve = files.serve();
    let raises = async |serve: &Serve, kind: &str, message: &str| {
        says(&once(&files, serve, &["--grace", "1"], 1).err, &[&format!("ALARM: {message}")]);
        let proof = |file: &str| files.read(&format!("out/alarms/{:020}-{kind}/{file}", 3));
        assert_eq!(proof("kept.note"), files.read(&name(3)));
        assert_eq!(proof("offered.note").parse::<Checkpoint>().ok(), latest(serve).await);
        says(&proof("finding.txt"), &[message]);
    };
    raises(&serve, "shrunk", "the log has shrunk").await;
    add_leaves(&serve, 3).await;
    signed(&serve, 4).await;
    raises(&serve, "fork", "the log has forked").await;
    assert!(!files.path(&name(4)).exists());
    stop(serve);

    // Follow the manual's steps for starting a new log after a restore.
    files.remove("x.db.tlog-key");
    let key = files.new_key("x.db.tlog-key", "poker.example/razz/2");
    says(&ends_with(&["tlog", "start", "--database", &files.arg("x.db")], 0).out, &["tell the watchers"]);
    let serve = files.serve();
    raises(&serve, "origin", "the origin of the log has changed").await;
    fs::rename(files.path("out"), files.path("old")).expect("moved");
    once(&files, &serve, &["--verifier-key", &key], 0);
    assert_eq!(files.read("out/verifier-key"), key + "\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_folder_is_no_alarm() {
    let files = Files::new();
    let serve = grown(&files, 1, 1).await;
    once(&files, &serve, &[], 0);
    let note = files.read(&name(1));
    fs::write(files.path(&name(1)), format!("\u{feff}{}\r\n", note.replace('\n', " \r\n"))).expect("as by mail");
    once(&files, &serve, &[], 0);
    let table = [
        (name(2), note.replace("\n1\n", "\n2\n"), "cannot be verified"),
        (name(2), note[..40].to_owned(), "is damaged"),
    ];
    for (file, text, message) in table {
        fs::write(files.path(&file), text).expect("written");
        says(&once(&files, &serve, &[], 2).err, &[&file, message]);
        files.remove(&file);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn of_old_checkpoints_one_in_an_hour_stays() {
    let files = Files::new();
    let serve = grown(&files, 103, 103).await;
    once(&files, &serve, &[], 0);
    // Create empty checkpoint files whose modification times are 25 minutes apart.
    for size in 0..103 {
        let file = File::create(files.path(&name(size))).expect("a file");
        file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_mins(25 * size)).expect("its time");
    }
    for size in 104..108 {
        add_leaves(&serve, 1).await;
        signed(&serve, size).await;
        once(&files, &serve, &[], 0);
    }
    let deleted: Vec<u64> = (0..108).filter(|size| !files.path(&name(*size)).exists()).collect();
    assert_eq!(deleted, [4, 5, 7]);
}
