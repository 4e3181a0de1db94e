//! Tests how HTTP/1.1 connections age and close, and that streams leave some for other calls.

use std::time::Duration;

use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::command::ServeProcess;
use support::http2::Route;
use support::requests::{TABLE, create, settings};
use support::wait::{WithTimeout, eventually};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::sleep;

use super::stream_client::{Format, error_reason};
use super::{HttpClient, WATCH_TABLE, start_server, watch_request};

/// Makes a call on an open connection, and returns the head of the response, or `None` if the connection is closed.
async fn call(socket: &mut BufReader<impl AsyncRead + AsyncWrite + Unpin>) -> Option<String> {
    let request = "POST /razz.dealer.v1.TableService/ListTables HTTP/1.1\r\ncontent-type: application/json\r\n\
                   content-length: 2\r\n\r\n{}";
    socket.write_all(request.as_bytes()).await.ok()?;

    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        socket.read_line(&mut head).with_timeout("a response").await.ok().filter(|length| *length > 0)?;
    }

    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).expect("a length");
    socket.read_exact(&mut vec![0; length.parse().expect("a number")]).await.expect("the body");
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");
    Some(head)
}

async fn connect(serve: &ServeProcess) -> BufReader<TcpStream> {
    let mut socket = BufReader::new(TcpStream::connect(serve.addr()).await.expect("connected"));
    call(&mut socket).await.expect("a first call");
    socket
}

async fn create_table(serve: &ServeProcess) {
    serve.client().await.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
}

#[tokio::test]
#[ignore = "needs an idle machine: tests/run"]
async fn connection_announces_its_end_at_the_maximum_age_and_at_shutdown() {
    let (_folder, serve) = start_server(&["--http-json", "--max-connection-age", "2"]);
    create_table(&serve).await;
    let mut old = connect(&serve).await;
    let http = HttpClient::new(serve.addr(), false);

    // A stream ends when its connection reaches the maximum age.
    let mut stream = http.open_stream(Format::Events, WATCH_TABLE, &[], &watch_request()).await;
    let error = stream.read_to_end::<pb::WatchTableResponse>().await.1.expect("an error");
    assert_eq!(error_reason(&error), "STREAM_CLOSED");

    // The first connection is now too old as well, and says so in its next response.
    sleep(Duration::from_secs(1)).await;
    let head = call(&mut old).await.expect("an old connection stays open while it is idle");
    assert!(head.contains("connection: close") && call(&mut old).await.is_none(), "{head}");

    // A shutdown is announced in the same way.
    let mut busy = connect(&serve).await;
    serve.signal("TERM");
    while !call(&mut busy).await.expect("no call is lost").contains("connection: close") {
        sleep(Duration::from_millis(20)).await;
    }
    assert_eq!(serve.wait_for_exit(), Some(0));
}

#[tokio::test]
#[ignore = "needs a long run: tests/run --long"]
async fn idle_connection_outlives_the_timeout_of_a_load_balancer() {
    let (_folder, serve) = start_server(&["--http-json"]);
    let mut socket = connect(&serve).await;
    // Load balancers commonly close an idle connection after 60 seconds.
    sleep(Duration::from_secs(62)).await;
    call(&mut socket).await.expect("it is still open");
}

#[tokio::test]
async fn streams_leave_connections_for_other_calls() {
    let (_folder, serve) =
        start_server(&["--http-json", "--max-connections", "100", "--max-connections-per-address", "10"]);
    create_table(&serve).await;
    // Use another address than 127.0.0.1, which gets extra connections.
    let route = Route { from: [127, 0, 0, 2].into(), ..serve.addr().into() };
    let route = if cfg!(target_os = "linux") { route } else { serve.addr().into() };
    let http = HttpClient::with_route(&route, false);
    let open = async || http.open_stream(Format::Events, WATCH_TABLE, &[], &watch_request()).await;

    // Streams may use 9 of the address's 10 connections.
    let mut streams = Vec::new();
    for _ in 0..9 {
        streams.push(open().await);
    }

    assert_eq!(streams.iter().map(|stream| stream.status).collect::<Vec<_>>(), [200; 9]);
    let error = open().await.next::<()>().await.expect_err("one too many");
    assert!(error["message"].as_str().is_some_and(|text| text.contains("the limit is 9")), "{error}");
    call(&mut BufReader::new(route.open().await)).await.expect("there is room for a call");

    drop(streams.pop());
    eventually("a reader that has gone frees its stream", async || open().await.status == 200).await;
}

#[tokio::test]
#[ignore = "needs an idle machine: tests/run"]
async fn body_in_tiny_chunks_is_accepted_but_read_slowly() {
    let (_folder, serve) = start_server(&["--http-json"]);
    let mut socket = connect(&serve).await;
    let head = "POST /grpc.health.v1.Health/Check HTTP/1.1\r\ncontent-type: application/json\r\n\
                transfer-encoding: chunked\r\n\r\n";
    let request = [head, &"1\r\n \r\n".repeat(64_000), "2\r\n{}\r\n0\r\n\r\n"].concat();

    let started = World::system().now();
    let mut status = String::new();
    socket.write_all(request.as_bytes()).await.expect("sent");
    socket.read_line(&mut status).with_timeout("a response").await.expect("a response");
    let micros = World::system().now() - started;

    // The chunks count as 4 seconds of data. Those in the last two buffers would delay only the next request.
    assert!(status.starts_with("HTTP/1.1 200") && micros > 2_000_000, "{status} after {micros} microseconds");
}
