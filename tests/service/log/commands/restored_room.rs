//! A room with a configuration file, whose log can be continued under a derived name.

use std::fs;
use std::process::Command;

use razz_dealer::internal::evidence::{Checkpoint, Signer};
use razz_dealer::internal::tlog::{Log, keys_for_store};
use support::command::{Process, RunOutput, ServeProcess, command};
use support::test_dealer::TestDb;
use support::wait::TIMEOUT;

use super::{TestDir, run_expecting};

pub const LOG_NAME: &str = "poker.example/razz/1";

pub struct Room<'a> {
    pub db: &'a TestDb,
    pub files: TestDir,
    /// The verifier key of `tlog.key` when the room was created.
    pub root: String,
}

impl Room<'_> {
    /// Creates the keys and `razz.toml`, and starts the log.
    pub fn new(db: &TestDb) -> Room<'_> {
        let files = TestDir::new();
        let verifier_key = files.new_key("tlog.key", LOG_NAME);
        let [deck_key, log_key] = ["deck.key", "tlog.key"].map(|name| files.path_arg(name));
        run_expecting(&["keys", "new", &deck_key], 0);
        let config =
            format!("database = {:?}\nkey-file = {deck_key:?}\ntlog-key-file = {log_key:?}\n", db.dealer_url());
        fs::write(files.path("razz.toml"), config).expect("written");
        fs::write(files.path("nothing.jsonl"), "\n").expect("written");

        let room = Room { db, files, root: verifier_key };
        room.run("tlog start", 0);
        room
    }

    /// Builds a command from the words of `line`, which runs in the room's folder with its configuration.
    pub fn command(&self, line: &str) -> Command {
        let mut command = command(&line.split(' ').collect::<Vec<_>>());
        command.env("RAZZ_CONFIG", self.files.path("razz.toml")).current_dir(self.files.path(""));
        command
    }

    #[track_caller]
    pub fn run(&self, line: &str, code: i32) -> RunOutput {
        let ended = Process::spawn(self.command(line)).finish(TIMEOUT);
        assert_eq!(ended.code, Some(code), "{line}: {}{}", ended.out, ended.err);
        ended
    }

    pub fn serve(&self) -> ServeProcess {
        ServeProcess::spawn(self.command("serve --log-json --listen 127.0.0.1:0 --console 127.0.0.1:0"))
    }

    /// Holds and releases the room as after a restore, and returns the new verifier key.
    pub fn release(&self) -> String {
        self.run("recover --hold", 0);
        self.run("recover --resume nothing.jsonl", 0);
        self.run("tlog verifier-key", 0).out.trim_end().to_owned()
    }

    /// Returns the keys in a file, or none if it is missing.
    pub fn signers(&self, file: &str) -> Vec<Signer> {
        let text = fs::read_to_string(self.files.path(file)).unwrap_or_default();
        text.lines().map(|line| line.parse().expect("a key")).collect()
    }

    /// Signs the log like a dealer that was restarted with the key file.
    pub async fn sign(&self) {
        let store = self.db.store().await;
        let keys = keys_for_store(&self.signers("tlog.key"), &*store).await.expect("keys");
        Log::new(store.clone(), keys).catch_up().await.expect("signed");
        store.close().await;
    }

    pub async fn checkpoint(&self) -> Checkpoint {
        let store = self.db.store().await;
        let latest = Log::new(store.clone(), Vec::new()).checkpoint(0).await.expect("a checkpoint");
        store.close().await;
        latest.checkpoint
    }

    /// Whether this verifier key has signed the stored checkpoint.
    pub async fn is_signed_by(&self, key: &str) -> bool {
        self.checkpoint().await.verify([&key.parse().expect("a verifier key")]).is_ok()
    }
}
