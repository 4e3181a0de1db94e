//! Connections have a highest age, so that clients spread over the dealers. No call fails because of it, and streams go
//! on over the next connection.

use std::time::Duration;

use razz_dealer::client::{Client, follow, reason};
use razz_dealer::pb;
use razz_dealer::world::Stopwatch;
use support::command::{Serve, command};
use support::house::AN_HOUR;
use support::http2::Raw;
use support::sixes::{Request, Sixes};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep, timeout};

const LONG_ENOUGH: Duration = Duration::from_secs(5);

/// Calls without a pause. Every call must be answered. If the connection closes before a call is sent, this client
/// reports an error without a reason. Others send it over the next connection by themselves.
async fn calls(mut client: Client) -> [u32; 2] {
    let (time, mut answered, mut unsent) = (Stopwatch::start(), 0, 0);
    while time.elapsed() < LONG_ENOUGH {
        match client.tables.list_tables(pb::ListTablesRequest::default()).await {
            Ok(_) => answered += 1,
            Err(status) if reason(&status).is_empty() => unsent += 1,
            Err(status) => panic!("{status:?}"),
        }
    }
    [answered, unsent]
}

/// Sends a change. If the connection closes just then, it is repeated once, as the manual says.
async fn send(client: &mut Client, request: &Request) {
    if let Err(status) = request.send(client).await {
        assert!(reason(&status).is_empty(), "{status:?}");
        request.send(client).await.expect("the next connection works");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_call_fails_because_its_connection_is_old() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--max-connection-age", "1", "--database", &url];
    let serve = Serve::spawn(command(&args));
    let mut client = serve.client().await;
    let mut table = Sixes::new(1, 500, AN_HOUR);
    for request in table.set_up() {
        send(&mut client, &request).await;
    }
    let mut updates = follow(&Client::lazy(serve.addr()), &table.id, "");
    updates.recv().await.expect("a stream").expect("the table as it is");
    let mut callers = JoinSet::new();
    for _ in 0..4 {
        let client = serve.client().await;
        for _ in 0..8 {
            callers.spawn(calls(client.clone()));
        }
    }
    // Each change must reach the watcher once, over however many connections.
    let changes = tokio::spawn(async move {
        let (time, mut changes) = (Stopwatch::start(), 0);
        while time.elapsed() < LONG_ENOUGH {
            send(&mut client, &table.add_chips(1, 1)).await;
            changes += 1;
            sleep(Duration::from_millis(50)).await;
        }
        changes
    });
    let (mut heard, mut breaks) = (0, 0);
    // If one came twice, it would come soon.
    let patience = |changes: &JoinHandle<usize>| Duration::from_secs(if changes.is_finished() { 2 } else { 30 });
    while let Ok(update) = timeout(patience(&changes), updates.recv()).await {
        match update.expect("a stream") {
            Ok(update) => heard += update.events.len(),
            Err(failed) => {
                assert_eq!((failed.reason.as_str(), failed.again), ("STREAM_CLOSED", true), "{failed}");
                breaks += 1;
            }
        }
    }
    assert_eq!(heard, changes.await.expect("joined"), "no event is missing, and none comes twice");
    assert!(breaks >= 3, "the stream went on over {breaks} more connections");
    let counts = callers.join_all().await.into_iter().fold([0, 0], |sum, one| [sum[0] + one[0], sum[1] + one[1]]);
    println!("calls that were answered, and that were not sent at first: {counts:?}");
    let idle = Raw::connect(serve.addr(), 65_535).await;
    timeout(Duration::from_secs(3), idle.ended).await.expect("an idle connection ends too").expect("ended");
    assert_eq!(serve.terminate(), Some(0));
}
