//! Tests of what the process exposes: its listening address and its health, but never a secret.

use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use razz_dealer::internal::config::DatabaseUrl;
use support::command::{Process, ServeProcess, command, run};
use support::wait::TIMEOUT;

use super::{assert_contains, run_expecting, sqlite_url};

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn serve_rejects_a_public_address_without_access_control() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = sqlite_url(&folder.path().join("x.db"));

    for addr in ["0.0.0.0:0", "[::]:0", "[::ffff:0.0.0.0]:0", "192.0.2.1:50051"] {
        let refused = run_expecting(&["serve", "--listen", addr, "--database", &database], 2).err;
        assert_contains(&refused, &["--listen", addr, "access control", "--trust-callers"]);
    }
    assert!(!folder.path().join("x.db").exists(), "what is refused leaves nothing");

    let args = ["serve", "--log-json", "--database", &database, "--listen"];
    let local = ServeProcess::spawn(command(&[&args[..], &["127.0.0.2:0"]].concat()));
    assert!(!local.log().contains("access control"), "{}", local.log());
    assert_eq!(local.terminate(), Some(0));

    let mut trusted = command(&[&args[..], &["0.0.0.0:0"]].concat());
    trusted.env("RAZZ_TRUST_CALLERS", "1");
    let trusted = ServeProcess::spawn(trusted);
    assert_contains(&trusted.log(), &["WARN", "there is no access control"]);
    assert_eq!(trusted.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn health_command_reports_status_through_exit_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let addr = serve.addr().to_string();

    assert_eq!(run_expecting(&["health", "--connect", &addr], 0).out, "SERVING\n");
    let port = serve.addr().port();
    assert_eq!(run_expecting(&["health", "--connect", &format!("localhost:{port}")], 0).out, "SERVING\n");

    // `health` defaults to the address on which `serve` listens, and uses the local address in place of a wildcard.
    for listen in [addr.clone(), format!("0.0.0.0:{port}")] {
        let mut check = command(&["health"]);
        check.env("RAZZ_LISTEN", listen);
        assert_eq!(Process::spawn(check).finish(TIMEOUT).out, "SERVING\n");
    }

    for unclear in ["localhost", "ftp://localhost:1", ":1", "localhost:x"] {
        assert_contains(&run_expecting(&["health", "--connect", unclear], 2).err, &["--connect", "expected HOST:PORT"]);
    }

    assert_eq!(serve.terminate(), Some(0));
    assert_contains(&run_expecting(&["health", "--connect", &addr], 3).err, &[&addr, "refused"]);

    // Check a server that accepts the connection but never responds.
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    let addr = silent.local_addr().expect("an address").to_string();
    let check = Process::start(&["health", "--connect", &addr]).finish(Duration::from_secs(5));
    assert_eq!(check.code, Some(3));
    assert_contains(&check.err, &[&addr, "within 2 seconds"]);

    // Check a server that is running but not ready to serve.
    let (reporter, health) = tonic_health::server::health_reporter();
    reporter.set_service_status("razz.dealer.v1.DealerService", tonic_health::ServingStatus::NotServing).await;
    let incoming = tonic::transport::server::TcpIncoming::bind("127.0.0.1:0".parse().expect("an address"));
    let incoming = incoming.expect("a port");
    let addr = incoming.local_addr().expect("an address").to_string();
    let server = tokio::spawn(tonic::transport::Server::builder().add_service(health).serve_with_incoming(incoming));

    let run_checks = || (run(&["health", "--connect", &addr]), run(&["health", "--live", "--connect", &addr]));
    let (ready, live) = tokio::task::block_in_place(run_checks);
    assert_eq!((ready.code, live.code), (Some(3), Some(0)));
    assert_contains(&ready.err, &["NOT_SERVING"]);
    server.abort();
}

/// The dealer's keys must not leak through a core dump, or to another process of the same user that reads its memory.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn serve_disables_core_dumps() {
    const NOBODY: u32 = 65_534;
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::set_permissions(folder.path(), PermissionsExt::from_mode(0o755)).expect("its mode");
    let program = folder.path().join("razz-dealer");
    let data_dir = folder.path().join("place");
    // Copy with `cp`. If this process wrote the file, another test's child could inherit the open descriptor, and the
    // copy could not be executed.
    assert!(Command::new("cp").arg(support::command::program()).arg(&program).status().expect("cp").success());
    std::fs::create_dir(&data_dir).expect("a folder");

    let mut serve = Command::new(&program);
    let standard_command =
        command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &sqlite_url(&data_dir.join("x.db"))]);
    serve.args(standard_command.get_args()).stderr(std::process::Stdio::piped());

    // The `/proc` files of a process belong to its user, or to root if it is not dumpable. To see the difference, the
    // dealer must not run as root.
    let mut user = std::fs::metadata(&data_dir).expect("the folder").uid();
    if user == 0 {
        user = NOBODY;
        chown(&data_dir, Some(user), Some(user)).expect("given away");
        serve.uid(user).gid(user);
    }

    let serve = ServeProcess::spawn(serve);

    let proc_path = |name: &str| format!("/proc/{}/{name}", serve.pid());
    let limits = std::fs::read_to_string(proc_path("limits")).expect("its limits");
    let core = limits.lines().find(|line| line.starts_with("Max core file size")).expect("a limit");
    // The soft and the hard limit follow the four words of the name.
    assert_eq!(core.split_whitespace().skip(4).take(2).collect::<Vec<_>>(), ["0", "0"], "{core}");
    assert_eq!(std::fs::metadata(proc_path("environ")).expect("its environment").uid(), 0, "not its user's, {user}");
    assert_eq!(serve.terminate(), Some(0));
}

const SECRET: &str = "geheim";

/// Database URLs with passwords, many of them malformed or misplaced, each with the text that may be displayed for it.
const URLS: [(&str, &str); 38] = [
    ("postgres://me:geheim@127.0.0.1:1/razz", "postgres://me@127.0.0.1:1/razz"),
    ("postgres://me@127.0.0.1:1/razz?password=geheim", "postgres://me@127.0.0.1:1/razz"),
    ("postgres://me:geheim@127.0.0.1:1/razz?sslmode=disable", "postgres://me@127.0.0.1:1/razz"),
    ("postgres://me:ge%2Fheim:geheim@127.0.0.1:1/razz", "postgres://me@127.0.0.1:1/razz"),
    ("postgres://me:x@geheim@127.0.0.1:1/razz", "postgres://me@127.0.0.1:1/razz"),
    ("postgres://me:geheim@[::1]:1/razz", "postgres://me@[::1]:1/razz"),
    ("postgres://me:geheim@%2Fnowhere/razz", "postgres://me@%2Fnowhere/razz"),
    ("postgres://a%40b:geheim@127.0.0.1:1/razz", "postgres://..."),
    ("postgres://me:1/geheim@127.0.0.1:1/razz", ""),
    ("postgres://me:geheim/1@127.0.0.1:1/razz", ""),
    ("postgres://me:1?geheim@127.0.0.1:1/razz", ""),
    ("postgres://me:1#geheim@127.0.0.1:1/razz", ""),
    ("postgres://me:1@x/geheim@127.0.0.1:1/razz", ""),
    ("postgres://me:1@geheim?x@127.0.0.1:1/razz", ""),
    ("postgres://me:1@geheim#x@127.0.0.1:1/razz", ""),
    ("postgres://me%3Ageheim@127.0.0.1:1/razz", ""),
    ("postgres://me/geheim@127.0.0.1:1/razz", ""),
    ("postgres://password=geheim@127.0.0.1:1/razz", ""),
    ("postgres://127.0.0.1:1/razz;password=geheim", ""),
    ("postgres://127.0.0.1:1/razz&password%3Dgeheim", ""),
    ("postgres://127.0.0.1:1/razz?passwd=geheim", ""),
    ("postgres://127.0.0.1:1/razz?PASSWORD=geheim", ""),
    ("postgres://127.0.0.1:1/razz?geheim", ""),
    ("postgres://127.0.0.1:1/razz?sslmode=require;password=geheim", ""),
    ("postgres://127.0.0.1:1/razz?sslmode=require password=geheim", ""),
    ("postgres://127.0.0.1:1/razz?password=1&geheim", ""),
    ("postgres:/me:geheim@127.0.0.1:1/razz", ""),
    ("postgres:me:geheim@127.0.0.1:1/razz", ""),
    ("sqlite:postgres://me:geheim@127.0.0.1:1/razz", ""),
    ("sqlite://me:geheim@127.0.0.1:1/razz", ""),
    ("Postgres://me:geheim@127.0.0.1:1/razz", "postgres://me@127.0.0.1:1/razz"),
    ("postgre://me:geheim@127.0.0.1:1/razz", "postgre://me@127.0.0.1:1/razz"),
    ("mysql://me:1/geheim@127.0.0.1:1/razz", ""),
    ("//me:geheim@127.0.0.1:1/razz", ""),
    ("me:geheim@127.0.0.1:1/razz", ""),
    ("host=127.0.0.1 port=1 user=me password=geheim dbname=razz", ""),
    ("host = 127.0.0.1 password = 'geheim'", ""),
    ("Server=127.0.0.1;Port=1;Uid=me;Pwd=geheim;", ""),
];

#[test]
fn database_url_formatting_hides_passwords() {
    for (given, shown) in URLS {
        let text = match DatabaseUrl::parse(given) {
            Ok(url) => {
                assert_eq!(url.to_string(), shown, "{given}");
                format!("{url:?}")
            }
            Err(error) => format!("{error}{error:?}"),
        };
        assert!(text.contains(shown) && !text.contains(SECRET), "{given}: {text}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn command_output_never_contains_passwords() {
    let folder = tempfile::tempdir().expect("a folder");
    let key = folder.path().join("razz.key").display().to_string();
    run_expecting(&["keys", "new", &key], 0);

    let assert_no_secret = |args: &[&str], name: &str, given: &str| {
        let mut process = command(args);
        process.current_dir(&folder).env(name, given);
        let ended = Process::spawn(process).finish(TIMEOUT);
        let text = [ended.out, ended.err].concat();
        assert!(!text.is_empty() && !text.contains(SECRET), "{name}={given} {args:?}: {text}");
    };

    for (given, _) in URLS.iter().filter(|(given, _)| !given.contains("::1")) {
        let serve = ["serve", "--listen", "127.0.0.1:0", "--key-file", &key, "--log", "trace"];
        assert_no_secret(&serve, "RAZZ_DATABASE", given);
    }

    for given in [URLS[0].0, "host=127.0.0.1 password=geheim"] {
        assert_no_secret(&["serve", "--help"], "RAZZ_DATABASE", given);
        assert_no_secret(&["serve"], "RAZZ_OWNER_DATABASE", given);
        assert_no_secret(&["load", "--tables", "1", "--seconds", "1", "--scratch", given], "RAZZ_NOTHING", "");
        // Pass the password to options and variables that do not expect a URL.
        assert_no_secret(&["serve"], "RAZZ_LISTEN", given);
        assert_no_secret(&["serve", given], "RAZZ_NOTHING", "");
        assert_no_secret(&["serve", &format!("--databas={given}")], "RAZZ_NOTHING", "");
        assert_no_secret(&["load", "--tables", given], "RAZZ_NOTHING", "");
        assert_no_secret(&[given], "RAZZ_NOTHING", "");
    }

    let names = std::fs::read_dir(&folder).expect("the folder").map(|entry| entry.expect("an entry").file_name());
    assert_eq!(names.collect::<Vec<_>>(), ["razz.key"], "no file is named like a URL");
}
