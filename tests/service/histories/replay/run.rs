//! Writes files for `razz-dealer replay`, and runs it.

use std::fs;
use std::process::Command;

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
        fs::write(self.folder.path().join(name), text).expect("the file is written");
        self.names.push(name.to_owned());
    }

    /// Names a file that does not exist.
    pub fn add_missing(&mut self, name: &str) {
        self.names.push(name.to_owned());
    }
}

/// The output lines of a replay, and its exit code.
pub struct Run {
    pub lines: Vec<String>,
    pub code: i32,
}

/// Replays all files in the order in which they were added.
pub fn replay(files: &Files, options: &[&str]) -> Run {
    let mut command = Command::new(support::command::program());
    let output = command.arg("replay").args(options).args(&files.names).current_dir(files.folder.path()).output();
    let output = output.expect("the command runs");
    let said = String::from_utf8(output.stdout).expect("text");
    let errors = String::from_utf8_lossy(&output.stderr);
    let code = output.status.code().expect("it ended by itself");
    assert!(!errors.contains("panicked"), "{errors}");
    Run { lines: said.lines().map(str::to_owned).collect(), code }
}
