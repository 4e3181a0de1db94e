//! `demo`, `load` and `replay` use a temporary database, and leave none of its files behind however they exit.

use std::fs::{self, File};
use std::path::Path;

use support::command::{Process, command};
use support::phh::ANTE_STEAL;
use support::wait::{TIMEOUT, eventually_blocking};
use tempfile::TempDir;

/// Each signal with its expected exit code. SIGKILL cannot be handled, so it has no exit code.
const SIGNALS: &[(&str, Option<i32>)] = &[("INT", Some(130)), ("TERM", Some(143)), ("KILL", None)];

/// The point at which the signal is sent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum SignalTime {
    /// While the database is being created.
    Start,
    /// While the first hand is being played.
    Play,
}

/// One folder for the command's temporary files, and one for the test's input and output.
struct Folders {
    temporary: TempDir,
    working: TempDir,
}

impl Folders {
    fn new() -> Folders {
        let folder = || tempfile::tempdir().expect("a folder");
        let folders = Folders { temporary: folder(), working: folder() };
        let hands = (1..=5_000).map(|number| format!("[{number}]\n{ANTE_STEAL}\n")).collect::<Vec<_>>().concat();
        fs::write(folders.working.path().join("long.phhs"), hands).expect("the file is written");
        folders
    }

    fn temporary_files(&self) -> Vec<String> {
        let entries = fs::read_dir(self.temporary.path()).expect("the folder can be listed");
        entries.map(|entry| entry.expect("an entry").file_name().to_string_lossy().into_owned()).collect()
    }

    /// Starts a command, sends it `signal` at the given moment, and returns its exit code.
    fn interrupt(&self, args: &[&str], signal: &str, moment: SignalTime) -> Option<i32> {
        // This file receives the command's stdout, or the journal of `load`.
        let output = self.working.path().join("output");
        let mut command = command(args);
        command.current_dir(self.working.path()).env("TMPDIR", self.temporary.path());
        command.stdout(File::create(&output).expect("an output file"));

        let mut running = Process::spawn(command);
        let has_output = |output: &Path| fs::metadata(output).expect("the output file").len() > 0;
        eventually_blocking(TIMEOUT, "the moment for the signal", || {
            !running.is_running()
                || has_output(&output)
                || (moment != SignalTime::Play && !self.temporary_files().is_empty())
        });

        running.signal(signal);
        running.finish(TIMEOUT).code
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn temporary_database_is_removed_after_any_signal() {
    let folders = Folders::new();
    let load = ["load", "--tables", "2", "--seconds", "600", "--journal", "output"];

    for (signal, code) in SIGNALS {
        for args in [&load[..], &["replay", "--service", "long.phhs"]] {
            assert_eq!(folders.interrupt(args, signal, SignalTime::Play), *code, "{args:?} after SIG{signal}");
            assert_eq!(folders.temporary_files(), [""; 0], "{args:?} after SIG{signal}");
        }

        // The demo plays only one hand, so it may have finished before the signal arrived.
        let ended = folders.interrupt(&["demo"], signal, SignalTime::Play);
        assert!(ended == *code || ended == Some(0), "the demo after SIG{signal}: {ended:?}");
        assert_eq!(folders.temporary_files(), [""; 0], "the demo after SIG{signal}");
    }

    for (signal, code) in &SIGNALS[..2] {
        assert_eq!(folders.interrupt(&load, signal, SignalTime::Start), *code, "SIG{signal} at the start");
        assert_eq!(folders.temporary_files(), [""; 0], "SIG{signal} at the start");
    }
}
