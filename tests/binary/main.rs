//! Short tests of the real binary that run on every system, including Windows. They cover what depends on the system:
//! paths, permissions, locks, temporary files and a killed process.

mod folder;
mod room;
#[cfg(windows)]
mod windows;

use std::process::Stdio;

use folder::Folder;
use support::command::{Process, lines_with_timeout};
use support::wait::TIMEOUT;

#[test]
fn demo_prints_the_hand_in_the_readme() {
    let folder = Folder::new();
    let readme = include_str!("../../README.md");
    let excerpt = readme.split("```").find_map(|block| block.strip_prefix("text")).expect("an excerpt");

    let printed = folder.expect("demo --seed 14", 0, "");

    for line in excerpt.lines() {
        assert!(printed.contains(line), "{line:?} is missing from:\n{printed}");
    }
    assert_eq!(folder.temporary_files(), 0);
}

#[test]
fn sandboxes_leave_no_files_behind() {
    let folder = Folder::new();
    let start = || {
        let mut command = folder.command("sandbox --listen 127.0.0.1:0 --until-stdin-closes");
        let mut child = command.stdin(Stdio::piped()).spawn().expect("a sandbox");
        let ready = lines_with_timeout(child.stdout.take().expect("piped")).next();
        assert!(ready.is_some_and(|line| line.contains("verifier_key")));
        (child.stdin.take(), Process::from(child))
    };

    let first = start();
    let (_input, killed) = start();
    drop(killed);
    let last = start();
    // Windows keeps the folders of the running sandboxes, and the last one has deleted that of the killed one.
    assert_eq!(folder.temporary_files(), if cfg!(windows) { 2 } else { 0 });

    for (input, sandbox) in [first, last] {
        drop(input);
        assert_eq!(sandbox.finish(TIMEOUT).code, Some(0));
    }
    assert_eq!(folder.temporary_files(), 0);
}

#[test]
fn several_key_files_are_separated_as_in_path() {
    let folder = Folder::new();
    folder.expect("keys new one.key", 0, "");
    folder.expect("keys new two.key", 0, "");
    let list = std::env::join_paths(["one.key", "two.key"].map(|name| folder.path(name))).expect("a list");

    let mut print = folder.command("config print --strict --database sqlite:HERE/razz.db");
    print.env("RAZZ_KEY_FILE", list);
    let ended = Process::spawn(print).finish(TIMEOUT);

    assert_eq!((ended.code, ended.err.as_str()), (Some(0), ""));
}

#[test]
fn backslashes_in_the_configuration_file_get_advice() {
    let folder = Folder::new();
    std::fs::write(folder.path("razz.toml"), "database = \"C:\\Users\\ann\\razz.db\"\r\n").expect("written");

    folder.expect("config print --config razz.toml", 2, "in single quotes");
}
