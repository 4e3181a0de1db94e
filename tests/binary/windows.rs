//! Tests of what only Windows does. The service tests cover the permissions of Unix.

use std::fs;
use std::process::Command;

use support::command::{OutputWithTimeout, ServeProcess};

use crate::folder::Folder;

#[test]
fn key_that_everyone_can_read_is_rejected() {
    let folder = Folder::new();
    // Let everyone read new files. Wine ignores this command, but does so by default.
    let mut share = Command::new("icacls");
    share.args([".", "/grant", "*S-1-1-0:(OI)R"]).current_dir(folder.path(""));
    assert!(share.output_with_timeout().expect("icacls").status.success());

    folder.expect("keys new own.key", 0, "");
    fs::write(folder.path("copy.key"), fs::read(folder.path("own.key")).expect("a key")).expect("a copy");

    folder.expect("config print --strict --key-file own.key", 0, "");
    folder.expect("config print --strict --key-file copy.key", 2, "is accessible to other users");
}

#[test]
fn every_form_of_a_path_names_the_same_database() {
    let folder = Folder::new();
    let serve = ServeProcess::spawn(folder.command("serve --listen 127.0.0.1:0 --log-json --database razz.db"));
    serve.wait_for_log("use Linux for production");
    serve.kill();

    for path in [r"HERE\razz.db", r"\\?\HERE\razz.db", r".\RAZZ.DB", "sqlite:HERE/razz.db", "sqlite:///HERE/razz.db"] {
        folder.expect(&format!("export --format csv --out NUL --database {path}"), 0, "");
    }
}

#[test]
fn postgres_url_that_needs_a_unix_socket_is_refused() {
    let folder = Folder::new();
    for query in ["host=/socket", "host=127.0.0.1&channel_binding=require", "host=127.0.0.1&keepalives_idle=5"] {
        folder.expect(&format!("config print --strict --database postgres:///razz?{query}"), 2, "need Linux or macOS");
    }
}

#[test]
fn common_mistakes_in_paths_are_explained() {
    let folder = Folder::new();
    fs::write(folder.path("razz.toml"), r#"database = "C:\temp\razz.db""#).expect("written");

    for (line, advice) in [
        ("config print --config razz.toml", "in single quotes"),
        ("config print --config temporary", "names a folder"),
        ("replay *.phh", "has not expanded"),
        ("init room\"", "Remove the backslash"),
    ] {
        folder.expect(line, 2, advice);
    }
}
