//! Runs `razz-dealer verify` on files in a temporary folder.

use std::fs;

use support::command::{Process, RunOutput, command};
use support::forger;
use support::wait::TIMEOUT;
use tempfile::TempDir;

/// The exit codes of `verify`.
pub(super) const VALID: i32 = 0;
pub(super) const FALSE: i32 = 1;
pub(super) const UNUSABLE: i32 = 2;

/// A temporary working directory for the command, with the verifier key in the file `key`.
pub(super) struct WorkDir(TempDir);

impl WorkDir {
    pub(super) fn new() -> WorkDir {
        let dir = WorkDir(tempfile::tempdir().expect("a folder"));
        dir.write("key", format!("{}\n", forger::signer().verifier()));
        dir
    }

    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, content)).expect("written");
    }

    /// Runs `razz-dealer`, checks its exit code and that its output contains every string in `expected`, and returns
    /// the output.
    #[track_caller]
    pub(super) fn run(&self, args: &str, code: i32, expected: &[&str]) -> String {
        let mut program = command(&[]);
        program.args(args.split(' ')).current_dir(self.0.path());
        let RunOutput { code: found, out, err } = Process::spawn(program).finish(TIMEOUT);

        let output = out + &err;
        assert!(expected.iter().all(|part| output.contains(part)), "{args}: {expected:?} in {output}");
        assert_eq!(found, Some(code), "{args}: {output}");
        output
    }

    #[track_caller]
    pub(super) fn verify(&self, args: &str, code: i32, expected: &[&str]) -> String {
        self.run(&format!("verify {args}"), code, expected)
    }
}

/// Verifies all files in one process, and checks that the line about each file contains its message. The file's name is
/// removed from the line first, so that a message can begin with the verdict.
#[track_caller]
pub(super) fn assert_messages(cases: &[(impl AsRef<[u8]>, &str)], code: i32) {
    let dir = WorkDir::new();
    for (number, (file, _)) in cases.iter().enumerate() {
        dir.write(&format!("cases/{number}.json"), file);
    }

    let output = dir.verify("cases --verifier-key key", code, &[]);

    for (number, (_, message)) in cases.iter().enumerate() {
        let name = format!(" cases/{number}.json");
        let line = output.lines().find(|line| line.contains(&name)).expect("a line about each file");
        assert!(line.replace(&format!("{name}:"), "").contains(message), "expected {message:?} in {line}");
    }
}
