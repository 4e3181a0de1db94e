//! Writes files for `razz-dealer replay`, and runs it.

use std::fs;
use std::process::Command;

use support::command::OutputWithTimeout;
use tempfile::TempDir;

/// A folder with files to replay.
pub struct Files {
    folder: TempDir,
    names: Vec<String>,
}

impl Files {
    pub fn new() -> Files {
        Files { folder: tempfile::tempdir().expect("a folder"), names: Vec::new() }
    }

    pub fn add(&mut self, name: &str, text: &str) {
        self.add_bytes(name, text.as_bytes());
    }

    pub fn add_bytes(&mut self, name: &str, bytes: &[u8]) {
        fs::write(self.folder.path().join(name), bytes).expect("the file is written");
        self.names.push(name.to_owned());
    }

    /// Adds the name of a file that does not exist.
    pub fn add_missing(&mut self, name: &str) {
        self.names.push(name.to_owned());
    }
}

/// The output lines of a replay, and its exit code.
pub struct ReplayOutput {
    pub lines: Vec<String>,
    pub code: i32,
}

/// Replays all files in the order in which they were added.
pub fn replay(files: &Files, options: &[&str]) -> ReplayOutput {
    let mut command = Command::new(support::command::program());
    let output =
        command.arg("replay").args(options).args(&files.names).current_dir(files.folder.path()).output_with_timeout();
    let output = output.expect("the command runs");
    let stdout = String::from_utf8(output.stdout).expect("text");
    let errors = String::from_utf8_lossy(&output.stderr);
    let code = output.status.code().expect("it ended by itself");
    assert!(!errors.contains("panicked"), "{errors}");
    ReplayOutput { lines: stdout.lines().map(str::to_owned).collect(), code }
}

/// Hands, each with the expected start of its `replay` result. An expected result of "ok" must match exactly.
#[derive(Default)]
pub struct Cases(Vec<(String, String)>);

impl Cases {
    pub fn add(&mut self, hand: &str, expected: &str) {
        self.0.push((hand.to_owned(), expected.to_owned()));
    }

    /// Replays all hands, checks each result, and returns the output lines.
    pub fn check(&self, options: &[&str]) -> Vec<String> {
        let mut files = Files::new();
        for (number, (hand, _)) in self.0.iter().enumerate() {
            files.add(&format!("{number}.phh"), hand);
        }

        let lines = replay(&files, options).lines;

        assert_eq!(lines.len(), self.0.len() + 1, "{lines:#?}");
        let wrong = lines.iter().zip(&self.0).filter_map(|(line, (hand, expected))| {
            let actual = line.split_once(".phh: ").expect("a file").1.trim_start_matches("hand 1: ");
            let agrees = if expected == "ok" { actual == expected } else { actual.starts_with(expected) };
            (!agrees).then(|| format!("{hand}expected {expected}\n    said {line}\n\n"))
        });
        let wrong: String = wrong.collect();
        assert!(wrong.is_empty(), "\n{wrong}");
        lines
    }

    /// Checks the hands with the engine and with the service, whose outputs must be identical.
    pub fn check_engine_and_service(&self) {
        assert_eq!(self.check(&[]), self.check(&["--service"]));
    }
}
