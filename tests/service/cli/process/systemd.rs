//! Tests the conventions for a service of systemd. `tests/system/server` runs the units under the real one.

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::Command;

use support::command::{Process, ServeProcess, command};
use support::wait::{TIMEOUT, eventually_blocking};
use tokio::signal::unix::{SignalKind, signal};

fn serve(folder: &Path, options: &[&str]) -> Command {
    let mut serve = command(&[&["serve", "--listen", "127.0.0.1:0"], options].concat());
    serve.current_dir(folder);
    serve
}

fn stream_id(path: &Path) -> String {
    let found = fs::metadata(path).expect("a file");
    format!("{}:{}", found.dev(), found.ino())
}

#[tokio::test(flavor = "multi_thread")]
async fn service_reports_its_start_and_survives_a_hangup() {
    let folder = tempfile::tempdir().expect("a folder");
    let socket = folder.path().join("notify");
    let systemd = UnixDatagram::bind(&socket).expect("a socket");
    systemd.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
    let mut command = serve(folder.path(), &["--log-json"]);
    command.env("NOTIFY_SOCKET", &socket);
    // Under `nohup`, the dealer would inherit an ignored SIGHUP. A handler is not inherited.
    let _hangups = signal(SignalKind::hangup()).expect("a handler");

    let dealer = ServeProcess::spawn(command);
    let mut message = [0; 64];
    let length = systemd.recv(&mut message).expect("a message");
    dealer.signal("HUP");

    assert_eq!(&message[..length], b"READY=1\n");
    dealer.wait_for_log("SIGHUP is ignored");
    assert_eq!(dealer.terminate(), Some(0));
}

#[test]
fn lines_have_a_priority_only_if_they_go_to_the_journal() {
    let folder = tempfile::tempdir().expect("a folder");
    let log = folder.path().join("log");
    // Each case has options, a part of a line, and its prefix.
    let cases: [(&[&str], _, _); _] = [
        (&[], "serving", "<6>"),
        (&["--log-json"], "serving", "<6>"),
        (&["--key-file", "missing"], "missing", "<3>"),
        (&["--cache-mib", "much"], "much", "<3>"),
    ];

    for (options, text, prefix) in cases {
        for is_journal in [true, false] {
            let mut command = serve(folder.path(), options);
            command.stderr(File::create(&log).expect("a file"));
            command.env("JOURNAL_STREAM", stream_id(if is_journal { &log } else { folder.path() }));

            let dealer = Process::spawn(command);
            let line = eventually_blocking(TIMEOUT, text, || {
                fs::read_to_string(&log).expect("the log").lines().find(|it| it.contains(text)).map(str::to_owned)
            });
            drop(dealer);

            assert_eq!(line.starts_with(prefix), is_journal, "{line}");
        }
    }
}
