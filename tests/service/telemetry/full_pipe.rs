//! Tests a dealer whose standard error is a pipe that nobody reads.

use std::process::ChildStderr;

use razz_dealer::internal::client::Client;
use support::command::{Process, command, free_address, lines_with_timeout};
use support::requests::{UNKNOWN_ID, get_table};
use support::wait::{TIMEOUT, WithTimeout, eventually};

use super::prometheus::{http_request, metric_value};
use super::{play_out, seat_and_deal};

/// Starts a dealer, and calls it until both its pipe and its queue are full.
async fn dealer_with_full_queue(folder: &std::path::Path) -> (Process, ChildStderr, Client) {
    let url = format!("sqlite:{}", folder.join("x.db").display());
    let (address, metrics) = (free_address(), free_address());
    // The lines of `h2` fill the queue within a few hundred calls.
    let mut serve = command(&["serve", "--database", &url, "--log", "info,h2=trace"]);
    serve.args(["--listen", &address.to_string(), "--metrics-listen", &metrics.to_string()]);
    let mut child = serve.spawn().expect("serve starts");
    let pipe = child.stderr.take().expect("piped");
    let process = Process::from(child);
    let mut client = eventually("the dealer", async || Client::connect(address).await.ok()).await;

    let fill = async {
        let mut dropped = 0;
        while dropped == 0 {
            for _ in 0..50 {
                client.tables.get_table(get_table(UNKNOWN_ID)).await.expect_err("no such table");
            }
            let (_, page) = http_request(metrics, "GET /metrics").await;
            dropped = metric_value(&page, "razz_stderr_dropped_lines_total", &[]).expect("the metric");
        }
    };
    fill.with_timeout("a full queue").await;
    (process, pipe, client)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn dealer_plays_and_exits_while_its_log_is_blocked() {
    let folder = tempfile::tempdir().expect("a folder");
    let (process, _pipe, mut client) = dealer_with_full_queue(folder.path()).await;

    let mut table = seat_and_deal(&mut client, 500).with_timeout("a deal").await;
    play_out(&mut client, &mut table).with_timeout("a hand").await;
    process.signal("TERM");

    assert_eq!(process.finish(TIMEOUT).code, Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn log_reports_its_gap_and_is_flushed_once_it_is_read_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let (process, pipe, _client) = dealer_with_full_queue(folder.path()).await;

    let mut lines = lines_with_timeout(pipe);
    let gap = lines.find(|line| line.contains("log lines were dropped")).expect("a line about the gap");
    process.signal("TERM");

    assert!(gap.contains("count="), "{gap}");
    assert!(lines.any(|line| line.ends_with("stopped")));
}
