//! Tests that misbehaving clients cannot deprive others of memory or connections.

mod age;
mod attacks;
pub mod certificates;
mod limits;
#[cfg(target_os = "linux")]
mod open_files;
mod proxy_connections;
mod rejections;
mod resources;
mod saturation;
mod shared_connection;
mod tls;
mod unread;
mod web;

use std::net::Ipv4Addr;
use std::time::Duration;

use prost::bytes::Bytes;
use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{ServeProcess, command, run};
use support::http2::{Call, RawClient, Route, send_then_idle};
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::eventually;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const INVALID_ARGUMENT: &str = "3";
const DEADLINE_EXCEEDED: &str = "4";
/// The default flow-control window of HTTP/2, in bytes.
pub const DEFAULT_WINDOW: u32 = 65_535;

const LIST_TABLES: &str = "razz.dealer.v1.TableService/ListTables";
const GET_TABLE: &str = "razz.dealer.v1.TableService/GetTable";

/// Builds a request for the largest possible page of tables.
fn full_page_request() -> pb::ListTablesRequest {
    pb::ListTablesRequest { page_size: 1000, ..pb::ListTablesRequest::default() }
}

/// Returns the resident memory of the dealer's process, in bytes.
fn resident_bytes(serve: &ServeProcess) -> usize {
    serve.memory_bytes("VmRSS")
}

async fn create_thousand_tables(client: &Client) {
    let mut tasks = JoinSet::new();
    for number in 0..1000 {
        let mut client = client.clone();
        let table_id = format!("0198c0de-0000-7000-8000-{number:012}");
        let settings = Some(SixMaxTable::new(1, 1, NO_DELAY).settings());
        let create = pb::CreateTableRequest { table_id, settings, request_id: "create".to_owned() };
        tasks.spawn(async move { client.tables.create_table(create).await.expect("a table") });
        if tasks.len() >= 64 {
            tasks.join_next().await;
        }
    }
    tasks.join_all().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn oversized_and_unfinished_requests_are_rejected() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut raw = RawClient::connect(serve.addr(), DEFAULT_WINDOW).await;
    let status_of = async |call: Call| {
        let response = timeout(Duration::from_secs(15), call.response).await.expect("in time").expect("an answer");
        let header = |name: &str| response.headers()[name].to_str().expect("text").to_owned();
        (header("grpc-status"), header("grpc-message"))
    };

    // This request stops within the five bytes of a message's prefix.
    let slow = raw.start_padded_call(LIST_TABLES, Bytes::from_static(&[0, 0, 0])).await.expect("a call");
    // Keep sending empty messages until the request exceeds the server's size limit.
    let mut endless = raw.start_padded_call(LIST_TABLES, Bytes::from_static(&[0; 5])).await.expect("a call");
    for _ in 0..100 {
        let _ = endless.request.send_data(Bytes::from_static(&[0; 1000]), false);
        sleep(Duration::from_millis(1)).await;
    }

    assert_eq!(
        status_of(endless).await,
        (INVALID_ARGUMENT.to_owned(), "the%20request%20is%20longer%20than%2065536%20bytes".to_owned())
    );
    let (code, words) = status_of(slow).await;
    assert!(code == DEADLINE_EXCEEDED && words.contains("did%20not%20arrive"), "{code}: {words}");
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn connections_beyond_max_connections_are_closed() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--max-connections", "3", "--database", &url];
    let args = [&args[..], &["--max-connections-per-address", "100"]].concat();
    let serve = ServeProcess::spawn(command(&args));
    let addr = serve.addr();

    // Silent connections must not lock out real clients.
    let silent = [TcpStream::connect(addr).await, TcpStream::connect(addr).await, TcpStream::connect(addr).await];
    let mut clients = [serve.client().await, serve.client().await, serve.client().await];
    for client in &mut clients {
        client.tables.list_tables(full_page_request()).await.expect("served in the place of a silent one");
    }
    drop(silent);

    // The dealer is full. It closes new connections before its usual limit of 10 seconds for the HTTP/2 preface.
    let elsewhere = Route { from: Ipv4Addr::new(127, 0, 0, 2).into(), ..addr.into() };
    let newcomers: JoinSet<_> = (0..40).map(|_| send_then_idle(elsewhere.clone(), b"")).collect();
    timeout(Duration::from_secs(9), newcomers.join_all()).await.expect("closed before the preface is overdue");

    let health = run(&["health", "--live", "--connect", &addr.to_string()]);
    assert_eq!(health.code, Some(0), "a dealer must not be restarted because it is full: {}", health.err);
    for client in &mut clients {
        client.tables.list_tables(full_page_request()).await.expect("who is there is served");
    }
    eventually("a line in the log", async || serve.log().contains("--max-connections")).await;
    // The 40 closed connections do not get a log line each.
    assert!(serve.log().matches("--max-connections").count() <= 2, "{}", serve.log());

    // A new connection stays open once there is room.
    drop(clients);
    let stays = async || timeout(Duration::from_secs(4), send_then_idle(elsewhere.clone(), b"")).await.is_err();
    eventually("a free place", stays).await;
    assert_eq!(serve.terminate(), Some(0));
}
