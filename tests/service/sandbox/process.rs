//! Tests how the sandbox starts and stops, and that it does not touch a real dealer's files or configuration.

use std::ffi::OsStr;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::process::{Command, Stdio};

use clap::CommandFactory;
use razz_dealer::internal::cli::Cli;
use razz_dealer::pb;
use support::command::{Process, ServeProcess, command, run};
use support::requests::{TABLE, create, deposit};
use support::wait::{TIMEOUT, WithTimeout};

use super::{Sandbox, club_settings};

/// Builds a `sandbox` command that uses `folder` as both its working directory and its temporary directory.
fn sandbox_command_in(folder: &Path, args: &[&str]) -> Command {
    let mut sandbox = command(&["sandbox"]);
    sandbox.args(args).current_dir(folder).env("TMPDIR", folder);
    sandbox
}

fn read_files(folder: &Path) -> std::collections::BTreeMap<std::path::PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    paths.map(|path| (path.clone(), std::fs::read(path).unwrap_or_default())).collect()
}

#[tokio::test]
async fn sandbox_stops_despite_open_streams_and_leaves_no_files() {
    let folder = tempfile::tempdir().expect("a folder");
    // Under `nohup`, the sandbox would inherit an ignored SIGHUP. Installing a handler prevents that, because handlers
    // are not inherited.
    let _hangups = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::hangup()).expect("a handler");
    let hangup = cfg!(target_os = "linux").then_some(Some("HUP"));

    // `None` stops the sandbox by closing its standard input.
    for signal in [None, Some("TERM"), Some("INT"), Some("KILL")].into_iter().chain(hangup) {
        let mut sandbox =
            Sandbox::spawn(sandbox_command_in(folder.path(), &["--until-stdin-closes"]).stdin(Stdio::piped()));
        assert!(sandbox.address.ip().is_loopback());
        assert_eq!(
            sandbox.ready.as_object().expect("an object").keys().collect::<Vec<_>>(),
            ["address", "verifier_key"]
        );

        // Open a stream, and keep it open during the stop.
        sandbox.stdin.as_mut().expect("piped").write_all(b"input is ignored\n").expect("written");
        sandbox.client.tables.create_table(create(TABLE, club_settings())).await.expect("a table");
        let mut watches = pb::watch_service_client::WatchServiceClient::new(super::channel(sandbox.address));
        let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
        let mut stream = watches.watch_table(request).await.expect("a stream").into_inner();
        stream.message().with_timeout("the table").await.expect("a message");

        sandbox.stop(signal);

        assert!(read_files(folder.path()).is_empty(), "{signal:?}");
    }
}

#[test]
fn failed_sandbox_start_reports_cause_and_leaves_no_files() {
    let folder = tempfile::tempdir().expect("a folder");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let taken = listener.local_addr().expect("an address").to_string();

    // Each case has the options, the exit code and a part of the error.
    for (args, code, text) in [
        (["--listen", &taken], 3, &*taken),
        (["--console", &taken], 3, "console address"),
        (["--listen", "0.0.0.0:0"], 2, "--trust-callers"),
        (["--console", "0.0.0.0:0"], 2, "no access control"),
        (["--token-keys", "missing.json"], 2, "missing.json"),
        (["--database", "real.db"], 2, "unexpected argument"),
        (["--key-file", "real.key"], 2, "unexpected argument"),
    ] {
        let mut sandbox = sandbox_command_in(folder.path(), &args);
        sandbox.arg("--until-stdin-closes").env("RAZZ_TRUST_CALLERS", "1");

        let ended = Process::spawn(sandbox).finish(TIMEOUT);

        assert_eq!((ended.code, &*ended.out), (Some(code), ""), "{args:?}: {}", ended.err);
        assert!(ended.err.contains(text) && read_files(folder.path()).is_empty(), "{args:?}: {}", ended.err);
    }
}

#[tokio::test]
async fn sandbox_does_not_touch_configured_database_or_collector() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("razz-dealer.db");
    assert_eq!(ServeProcess::start(&database).terminate(), Some(0));
    let before = read_files(folder.path());
    let collector = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", collector.local_addr().expect("an address"));
    let urls = ["RAZZ_WEBHOOK_URL", "OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"];

    let mut sandbox = Sandbox::spawn(
        sandbox_command_in(folder.path(), &[]).env("RAZZ_DATABASE", &database).envs(urls.map(|name| (name, &url))),
    );
    sandbox.client.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    sandbox.stop(Some("TERM"));

    assert!(read_files(folder.path()) == before, "the files have changed");
    collector.set_nonblocking(true).expect("a socket");
    collector.accept().expect_err("nobody has connected");
}

#[tokio::test]
async fn sandbox_ignores_environment_and_config_file() {
    let cli = Cli::command();
    let options = cli.get_subcommands().flat_map(clap::Command::get_arguments);
    let others = ["RAZZ_CONFIG", "RAZZ_KEYS", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "OTEL_SDK_DISABLED"].map(OsStr::new);
    let names: Vec<_> = options.filter_map(clap::Arg::get_env).chain(others).collect();

    // The sandbox works even if every variable of every command is invalid, empty or not UTF-8.
    for value in [&b"not valid"[..], b"", b"\xff"] {
        let mut sandbox =
            Sandbox::spawn(command(&["sandbox"]).envs(names.iter().map(|name| (name, OsStr::from_bytes(value)))));
        sandbox.client.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
        sandbox.stop(Some("TERM"));
    }

    // `--config` only causes a warning, before or after the subcommand.
    for [first, second] in [["--config=missing.toml", "sandbox"], ["sandbox", "--config=missing.toml"]] {
        let ended = run(&[first, second, "--until-stdin-closes"]);
        assert_eq!((ended.code, &*ended.err), (Some(0), "razz-dealer: warning: the sandbox ignores --config\n"));
    }

    // The help mentions neither.
    let help = run(&["sandbox", "--help"]).out;
    assert!(help.contains("--token-keys") && !help.contains("[env:") && !help.contains("--config"), "{help}");
}

/// Sends an HTTP/1.1 request and returns the whole response. `target` is the method and the path.
pub(super) fn send_http(host: &str, target: &str, json: &str) -> String {
    let mut socket = TcpStream::connect(host).expect("connected");
    socket.set_read_timeout(Some(TIMEOUT)).expect("a socket");
    let headers = format!("Host: {host}\r\nConnection: close\r\nContent-Type: application/json");
    let request = format!("{target} HTTP/1.1\r\n{headers}\r\nContent-Length: {}\r\n\r\n{json}", json.len());
    socket.write_all(request.as_bytes()).expect("sent");
    let mut response = String::new();
    socket.read_to_string(&mut response).expect("a response");
    response
}

#[tokio::test]
async fn sandbox_serves_json_api_and_console() {
    let mut sandbox = Sandbox::spawn(&mut command(&["sandbox", "--console", "127.0.0.1:0"]));
    let settings = pb::TableSettings { display_name: "Split pots".to_owned(), ..club_settings() };
    sandbox.client.tables.create_table(create(TABLE, settings)).await.expect("a table");

    let seats = [1, 2].map(|seat| serde_json::json!({ "seat": seat, "cards": ["??", "??", "??"] }));
    let json = serde_json::json!({ "tableId": TABLE, "handNumber": 1, "seats": seats }).to_string();
    let response = send_http(&sandbox.address.to_string(), "POST /razz.dealer.v1.SandboxService/ScriptHand", &json);
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");

    let url = sandbox.ready["console"].as_str().expect("a URL");
    let page = send_http(url.trim_start_matches("http://").trim_end_matches('/'), &format!("GET /tables/{TABLE}"), "");
    assert!(page.contains("Split pots"), "{page}");

    sandbox.stop(Some("TERM"));
}
