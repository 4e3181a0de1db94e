//! Tests the `tlog` commands, and how `serve` maintains the signed log.

mod derived_keys;
mod keys;
mod old_keys;
mod replaced_keys;
mod restored_room;
mod rotation;
mod saved_files;
mod serve;
mod verdicts;
mod watch;

use std::path::PathBuf;

use razz_dealer::internal::evidence::Checkpoint;
use razz_dealer::pb;
use support::command::{RunOutput, ServeProcess, run};
use support::requests::deposit;
use support::wait::eventually;
use tempfile::TempDir;

/// A temporary folder for a test's files. The database in it is called `x.db`.
struct TestDir(TempDir);

impl TestDir {
    fn new() -> TestDir {
        TestDir(tempfile::tempdir().expect("a folder"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn path_arg(&self, name: &str) -> String {
        self.path(name).display().to_string()
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    fn copy(&self, from: &str, to: &str) {
        std::fs::copy(self.path(from), self.path(to)).expect("copied");
    }

    fn remove(&self, name: &str) {
        std::fs::remove_file(self.path(name)).expect("removed");
    }

    /// Creates a log key, and returns its verifier key.
    fn new_key(&self, file: &str, name: &str) -> String {
        run_expecting(&["tlog", "new-key", &self.path_arg(file), "--name", name], 0).out.trim_end().to_owned()
    }

    fn serve(&self) -> ServeProcess {
        ServeProcess::start(&self.path("x.db"))
    }
}

fn run_expecting(args: &[&str], code: i32) -> RunOutput {
    let ended = run(args);
    assert_eq!(ended.code, Some(code), "{args:?}: {}{}", ended.out, ended.err);
    ended
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in: {text}");
    }
}

async fn wait_for_log_line(serve: &ServeProcess, part: &str) {
    eventually(part, async || serve.log().contains(part)).await;
}

/// Adds `count` leaves to the log by making deposits.
async fn add_leaves(serve: &ServeProcess, count: usize) {
    let mut client = serve.client().await;
    for _ in 0..count {
        client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    }
}

async fn latest_checkpoint(serve: &ServeProcess) -> Option<Checkpoint> {
    let response = serve.client().await.log.get_checkpoint(pb::GetCheckpointRequest::default()).await.ok()?;
    Some(response.into_inner().checkpoint.parse().expect("a checkpoint"))
}

/// Waits until the latest checkpoint covers exactly `size` leaves.
async fn wait_until_signed(serve: &ServeProcess, size: u64) {
    eventually("a checkpoint", async || {
        latest_checkpoint(serve).await.is_some_and(|latest| latest.head().size == size)
    })
    .await;
}

fn stop_dealer(serve: ServeProcess) {
    assert_eq!(serve.terminate(), Some(0));
}
