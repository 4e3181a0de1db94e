//! A working directory for commands. Its path has a space and an umlaut, and on Windows a drive letter.

use std::path::PathBuf;
use std::process::Command;

use support::command::{Process, RunOutput, command_for};
use support::wait::TIMEOUT;
use tempfile::TempDir;

pub struct Folder(TempDir);

impl Folder {
    pub fn new() -> Folder {
        let folder = Folder(tempfile::Builder::new().prefix("Jörg's 100% #1 ").tempdir().expect("a folder"));
        std::fs::create_dir(folder.path("temporary")).expect("a folder");
        folder
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Counts the files and folders that commands have in the system's temporary folder.
    pub fn temporary_files(&self) -> usize {
        self.path("temporary").read_dir().expect("the folder").count()
    }

    /// Builds a command from `line`, in which `HERE` stands for this folder's absolute path.
    pub fn command(&self, line: &str) -> Command {
        let here = self.0.path().to_str().expect("UTF-8");
        let mut command = command_for(env!("CARGO_BIN_EXE_razz-dealer"), &[]);
        command.args(line.split(' ').map(|word| word.replace("HERE", here))).current_dir(here);
        command.env(if cfg!(windows) { "TMP" } else { "TMPDIR" }, self.path("temporary"));
        command
    }

    /// Runs a command, and checks its exit code and that it prints `words`. Returns its standard output.
    #[track_caller]
    pub fn expect(&self, line: &str, expected: i32, words: &str) -> String {
        let RunOutput { code, out, err } = Process::spawn(self.command(line)).finish(TIMEOUT);
        assert!(code == Some(expected) && (out.contains(words) || err.contains(words)), "{line}: {code:?}\n{out}{err}");
        out
    }
}
