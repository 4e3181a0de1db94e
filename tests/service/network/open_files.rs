//! Tests how the dealer handles the limit on open files. These tests need Linux, for `/proc` and `prlimit`.

use std::net::SocketAddr;
use std::process::{Command, Stdio};

use razz_dealer::internal::client::Client;
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use support::command::{OutputWithTimeout, ServeProcess, command};
use support::wait::eventually;
use tokio::net::TcpStream;

use super::full_page_request;

/// Whether a call on a new connection succeeds.
async fn is_served(addr: SocketAddr) -> bool {
    let Ok(mut client) = Client::connect(addr).await else { return false };
    client.tables.list_tables(full_page_request()).await.is_ok()
}

/// Builds a `serve` command with the given soft and hard limits on open files.
fn serve_with_file_limits(soft: u32, hard: u32, database: &str) -> Command {
    let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", database];
    let program = command(&args);
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -Sn {soft} && ulimit -Hn {hard} && exec \"$0\" \"$@\"")]);
    shell.arg(program.get_program()).args(program.get_args()).stderr(Stdio::piped());
    shell
}

#[test]
#[ignore = "needs a hard limit of 5000 open files: tests/run"]
fn open_file_limit_is_raised_and_checked_at_startup() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());

    // The dealer raises its soft limit to the hard limit, and warns if that is still too low.
    for (soft, hard, warns) in [(100, 5000, false), (200, 500, true)] {
        let serve = ServeProcess::spawn(serve_with_file_limits(soft, hard, &url));
        let limits = std::fs::read_to_string(format!("/proc/{}/limits", serve.pid())).expect("its limits");
        let files = limits.lines().find(|line| line.starts_with("Max open files")).expect("a limit");
        assert_eq!(files.split_whitespace().nth(3), Some(&*hard.to_string()), "{files}");
        assert_eq!(serve.log().contains("fewer connections"), warns, "{}", serve.log());
        assert_eq!(serve.terminate(), Some(0));
    }

    // A limit that is far too low stops the start.
    let refused = serve_with_file_limits(50, 50, &url).output_with_timeout().expect("an end");
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("the limit of 50 open files"), "{refused:?}");
}

/// Returns the CPU time that the dealer's process has used, in seconds.
fn cpu_seconds(serve: &ServeProcess) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", serve.pid())).expect("the process runs");
    let fields: Vec<&str> = stat.rsplit(')').next().expect("fields").split_whitespace().collect();
    // These fields are the user and the system time, in ticks of 10 ms.
    fields[11..13].iter().map(|ticks| ticks.parse::<f64>().expect("a number")).sum::<f64>() / 100.0
}

#[tokio::test(flavor = "multi_thread")]
async fn accept_backs_off_and_logs_when_out_of_descriptors() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    client.tables.list_tables(full_page_request()).await.expect("served");

    let pid = Pid::from_raw(i32::try_from(serve.pid()).expect("a pid"));
    // The three standard streams use up this limit. Files that are already open keep working.
    let before =
        prlimit(pid, Resource::Nofile, Rlimit { current: Some(3), ..getrlimit(Resource::Nofile) }).expect("limited");
    let newcomer = TcpStream::connect(serve.addr()).await.expect("the system takes it");

    let cpu_before = cpu_seconds(&serve);
    eventually("a line in the log", async || serve.log().contains("connections could not be accepted")).await;
    assert!(cpu_seconds(&serve) - cpu_before < 2.0, "it does nothing but try");
    client.tables.list_tables(full_page_request()).await.expect("who is there is served");

    drop(newcomer);
    prlimit(pid, Resource::Nofile, before).expect("as before");
    eventually("the next newcomer", async || is_served(serve.addr()).await).await;
    assert_eq!(serve.terminate(), Some(0));
}
