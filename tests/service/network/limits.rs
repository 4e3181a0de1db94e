//! Tests the per-client limits on calls, streams and connections.

use std::net::SocketAddr;
use std::time::Duration;

use prost::bytes::Bytes;
use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{ServeProcess, command, run};
use support::errors::reason;
use support::http2::RawClient;
use support::six_max::SixMaxTable;
use support::test_dealer::HOUR_MS;
use support::wait::eventually;
use tokio::io::AsyncReadExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::timeout;
use tonic::{Code, Status};
use tonic_types::StatusExt;

use super::{DEFAULT_WINDOW, GET_TABLE};

const GREEDY_CONNECTIONS: usize = 20;

fn start_dealer(folder: &tempfile::TempDir, options: &[&str]) -> ServeProcess {
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url];
    ServeProcess::spawn(command(&[&args[..], options].concat()))
}

async fn list_tables(client: &mut Client) -> Result<(), Status> {
    client.tables.list_tables(pb::ListTablesRequest::default()).await.map(drop)
}

/// Checks that `status` is a `RATE_LIMITED` error, and returns its retry delay.
fn expect_rate_limited(status: &Status) -> Duration {
    assert_eq!((status.code(), reason(status).as_str()), (Code::ResourceExhausted, "RATE_LIMITED"), "{status:?}");
    status.get_details_retry_info().and_then(|info| info.retry_delay).expect("a pause")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn rate_limited_caller_succeeds_after_retry_delay() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = start_dealer(&folder, &["--platform-rate", "1"]);
    let mut client = serve.client().await;
    let call_until_refused = async |client: &mut Client| {
        for _ in 0..100 {
            if let Err(status) = list_tables(client).await {
                return status;
            }
        }
        panic!("100 calls at once are within the limit");
    };

    let status = call_until_refused(&mut client).await;
    let address = serve.addr().to_string();
    assert_eq!(run(&["health", "--connect", &address]).code, Some(0), "health checks have no limit");

    tokio::time::sleep(expect_rate_limited(&status)).await;
    list_tables(&mut client).await.expect("after the pause it may call");
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_calls_and_streams_are_limited() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = start_dealer(&folder, &["--platform-calls", "2", "--platform-streams", "1"]);
    let mut client = serve.client().await;
    let mut raw = RawClient::connect(serve.addr(), DEFAULT_WINDOW).await;

    // Add unfinished calls until the limit is reached. Some of them may themselves be rejected while other calls are in
    // progress.
    let mut unfinished = Vec::new();
    let status = eventually("a refusal", async || {
        unfinished.push(raw.start_padded_call(GET_TABLE, Bytes::from_static(&[0, 0, 0])).await.expect("a call"));
        list_tables(&mut client).await.err()
    })
    .await;
    assert!(!expect_rate_limited(&status).is_zero());

    drop((unfinished, raw));
    eventually("room for new calls", async || list_tables(&mut client.clone()).await.is_ok()).await;

    // Streams have a limit of their own.
    let table_id = "0198c0de-0000-7000-8000-000000000000".to_owned();
    let settings = Some(SixMaxTable::new(1, 1, HOUR_MS).settings());
    let create = pb::CreateTableRequest { table_id: table_id.clone(), settings, request_id: "create".to_owned() };
    client.tables.create_table(create).await.expect("a table");
    let watch_table = pb::WatchTableRequest { table_id, ..pb::WatchTableRequest::default() };

    let first = client.watch.watch_table(watch_table.clone()).await.expect("a stream").into_inner();
    let status = client.watch.watch_table(watch_table.clone()).await.expect_err("a second stream");
    expect_rate_limited(&status);

    drop(first);
    eventually("room for a stream", async || client.clone().watch.watch_table(watch_table.clone()).await.is_ok()).await;
    assert_eq!(serve.terminate(), Some(0));
}

/// Opens a connection from the local address `address`.
async fn connect_from(address: &str, to: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(format!("{address}:0").parse().expect("an address")).expect("bound");
    socket.connect(to).await.expect("connected")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn one_address_cannot_take_all_connections() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = start_dealer(&folder, &["--max-connections", "10"]);

    let mut greedy = Vec::new();
    for _ in 0..GREEDY_CONNECTIONS {
        greedy.push(connect_from("127.0.0.2", serve.addr()).await);
    }

    // By default, one address gets half of the 10 connections. Its oldest ones are closed.
    for refused in &mut greedy[..GREEDY_CONNECTIONS - 10 / 2] {
        let mut bytes = Vec::new();
        let ended = timeout(Duration::from_secs(9), refused.read_to_end(&mut bytes)).await;
        // Ignore a read error, because a connection reset also counts as closed.
        _ = ended.expect("closed before the preface is overdue");
    }
    list_tables(&mut serve.client().await).await.expect("others are served");
    eventually("a line in the log", async || serve.log().contains("the per-address limit")).await;
    assert_eq!(serve.terminate(), Some(0));
}
