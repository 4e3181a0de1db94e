//! Tests the maximum connection age, which spreads clients across dealers. No call may fail because of it, and streams
//! must resume on the next connection.

use std::cell::Cell;
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::client::follow;
use razz_dealer::internal::world::Stopwatch;
use razz_dealer::pb;
use support::command::{ServeProcess, command};
use support::errors::reason;
use support::http2::RawClient;
use support::six_max::{Request, SixMaxTable};
use support::test_dealer::HOUR_MS;
use support::wait::{WithTimeout, eventually};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::DEFAULT_WINDOW;

const CONNECTIONS: usize = 4;
const CALLERS_PER_CONNECTION: usize = 8;

const RUN_TIME: Duration = Duration::from_secs(5);

/// Sends calls back to back, and returns how many succeeded and how many were never sent. If the connection closes
/// before a call is sent, this client reports an error without a reason, whereas other gRPC clients retry
/// automatically.
async fn call_continuously(mut client: Client) -> [u32; 2] {
    let time = Stopwatch::start();
    let mut succeeded = 0;
    let mut unsent = 0;
    while time.elapsed() < RUN_TIME {
        match client.tables.list_tables(pb::ListTablesRequest::default()).await {
            Ok(_) => succeeded += 1,
            Err(status) if reason(&status).is_empty() => unsent += 1,
            Err(status) => panic!("{status:?}"),
        }
    }
    [succeeded, unsent]
}

/// Sends a command. If the connection closes at that moment, retries it once, as the manual advises.
async fn send_with_one_retry(client: &mut Client, request: &Request) {
    if let Err(status) = request.send(client).await {
        assert!(reason(&status).is_empty(), "{status:?}");
        request.send(client).await.expect("the next connection works");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn max_connection_age_loses_no_calls_or_events() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--max-connection-age", "1", "--database", &url];
    let serve = ServeProcess::spawn(command(&args));
    let mut client = serve.client().await;
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);
    for request in table.setup_requests() {
        send_with_one_retry(&mut client, &request).await;
    }

    let mut updates = follow(&Client::lazy(serve.addr()), &table.id, "");
    updates.recv().with_timeout("an update").await.expect("a stream").expect("the table as it is");
    let mut callers = JoinSet::new();
    for _ in 0..CONNECTIONS {
        let client = serve.client().await;
        for _ in 0..CALLERS_PER_CONNECTION {
            callers.spawn(call_continuously(client.clone()));
        }
    }

    // Each change must reach the watcher exactly once, however often it reconnects.
    let changes = tokio::spawn(async move {
        let time = Stopwatch::start();
        let mut changes = 0;
        while time.elapsed() < RUN_TIME {
            send_with_one_retry(&mut client, &table.add_chips(1, 1)).await;
            changes += 1;
            sleep(Duration::from_millis(50)).await;
        }
        changes
    });

    let received = Cell::new(0);
    let reconnects = Cell::new(0);
    let mut read = || {
        while let Ok(update) = updates.try_recv() {
            match update {
                Ok(update) => received.set(received.get() + update.events.len()),
                Err(failed) => {
                    assert_eq!(
                        (failed.reason.stated(), failed.again),
                        (pb::ErrorReason::StreamClosed, true),
                        "{failed}"
                    );
                    reconnects.set(reconnects.get() + 1);
                }
            }
        }
    };

    eventually("the last change", async || {
        read();
        changes.is_finished()
    })
    .await;
    let changes: usize = changes.await.expect("joined");
    eventually("all events, and three more connections", async || {
        read();
        received.get() >= changes && reconnects.get() >= 3
    })
    .await;

    // Leave time for a duplicate event to arrive.
    sleep(Duration::from_secs(2)).await;
    read();
    assert_eq!(received.get(), changes, "no event is missing, and none comes twice");

    let counts = callers.join_all().await.into_iter().fold([0, 0], |sum, one| [sum[0] + one[0], sum[1] + one[1]]);
    println!("calls that were answered, and that were not sent at first: {counts:?}");

    let idle = RawClient::connect(serve.addr(), DEFAULT_WINDOW).await;
    timeout(Duration::from_secs(9), idle.closed).await.expect("an idle connection ends too").expect("ended");
    assert_eq!(serve.terminate(), Some(0));
}
