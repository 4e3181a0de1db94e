//! Tests of the back-office commands.

mod books;
mod currencies;
mod explanations;
mod incomplete;
mod lists;
mod mock_server;
mod reports;
mod staff;
mod three_rooms;
mod times;

use std::net::SocketAddr;
use std::process::Command;

use serde_json::Value;
use support::command::{Process, RunOutput, command};
use support::wait::{TIMEOUT, eventually};

/// Runs commands against the dealer at this address, with the local time zone set to Berlin.
struct OfficeCli(SocketAddr);

impl OfficeCli {
    /// Builds a command from `line`. Spaces separate the arguments, and `~` stands for a space within an argument.
    fn command(&self, line: &str) -> Command {
        let mut command = command(&[]);
        command.args(line.split(' ').map(|argument| argument.replace('~', " ")));
        command.args(["--connect", &self.0.to_string()]).env("TZ", "Europe/Berlin");
        command
    }

    fn run(&self, line: &str, code: i32) -> RunOutput {
        run_expecting(self.command(line), code)
    }

    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.run(&format!("{line} --json"), 0).out).expect("JSON")
    }

    async fn wait_for_reports(&self) {
        eventually("complete reports", async || self.json("report rake")["coverage"]["pending_count"] == 0).await;
    }

    /// Runs a list command, and returns the field `key` of each row.
    fn column(&self, line: &str, key: &str) -> Vec<Value> {
        self.json(line)["rows"].as_array().expect("rows").iter().map(|row| row[key].clone()).collect()
    }
}

fn run_expecting(command: Command, code: i32) -> RunOutput {
    let line = format!("{:?}", command.get_args());
    let ended = Process::spawn(command).finish(TIMEOUT);
    assert_eq!(ended.code, Some(code), "{line}\n{}{}", ended.out, ended.err);
    ended
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in: {text}");
    }
}
