//! Tests a proxy that needs a connection for each call in progress and reuses idle ones, as nginx does.

use h2::RecvStream;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::errors::reason;
use support::http2::RawClient;
use support::requests::{TABLE, close_after_hand, create, deposit, player, settings, take_seat};
use support::wait::{WithTimeout, eventually};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tonic::Status;

use super::GET_TABLE;
use super::saturation::{PLATFORM, SmallDealer};
use super::shared_connection::{WATCH_TABLE, expect_event};
use crate::json::{HttpClient, start_server, watch_request};

const ANN: (Role, &str) = (Role::Player, "ann");

/// Calls `TableService` as the platform, and closes the connection.
async fn manage_table(dealer: &SmallDealer, method: &str, request: &impl prost::Message) {
    let mut raw = dealer.connect(2).await;
    let path = format!("razz.dealer.v1.TableService/{method}");
    drop(dealer.call(&mut raw, PLATFORM, &path, request).await.expect(method));
}

async fn start_with_table() -> SmallDealer {
    let dealer = SmallDealer::start(true);
    manage_table(&dealer, "CreateTable", &create(TABLE, settings(pb::RulesPreset::Club))).await;
    dealer
}

async fn watch(dealer: &SmallDealer, raw: &mut RawClient, player: &str) -> Result<RecvStream, Status> {
    dealer.call(raw, (Role::Player, player), WATCH_TABLE, &watch_request()).await
}

async fn assert_streams_continue(dealer: &SmallDealer, streams: &mut [RecvStream]) {
    manage_table(dealer, "CloseTable", &close_after_hand()).await;
    for stream in streams {
        expect_event(stream).await;
    }
}

async fn send_over_http1(dealer: &SmallDealer, player: &str, path: &str) -> BufReader<TcpStream> {
    let body = format!(r#"{{"tableId": "{TABLE}"}}"#);
    let request = format!(
        "POST /{path} HTTP/1.1\r\nauthorization: {}\r\ncontent-type: application/json\r\n\
         content-length: {}\r\n\r\n{body}",
        dealer.bearer((Role::Player, player)),
        body.len()
    );

    let mut socket = TcpStream::connect(dealer.serve.addr()).with_timeout("a connection").await.expect("connected");
    socket.write_all(request.as_bytes()).await.expect("sent");
    BufReader::new(socket)
}

async fn read_head(socket: &mut BufReader<TcpStream>) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(socket.read_line(&mut head).with_timeout("a response").await.expect("a response") > 0, "{head}");
    }
    head
}

/// Opens as many streams as the address can have. Two of them are Ann's.
async fn fill_with_streams(dealer: &SmallDealer) -> Vec<RecvStream> {
    let mut streams = Vec::new();
    for player in ["ann", "ann", "bob", "cy", "di"] {
        streams.push(watch(dealer, &mut dealer.connect(1).await, player).await.expect("a stream"));
    }
    streams
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn spectators_leave_room_for_calls() {
    let dealer = start_with_table().await;
    let mut streams = fill_with_streams(&dealer).await;

    let refused = watch(&dealer, &mut dealer.connect(1).await, "ed").await.expect_err("one stream too many");
    assert!(reason(&refused) == "OVERLOADED" && refused.message().contains("(the limit is 5)"), "{refused}");
    assert!(read_head(&mut send_over_http1(&dealer, "ed", WATCH_TABLE).await).await.starts_with("HTTP/1.1 429"));

    // Calls are served even while an idle connection holds the last slot.
    let mut idle = dealer.connect(1).await;
    dealer.list(&mut idle, (Role::Player, "ed")).await.expect("served");
    for player in ["ann", "bob", "flo"] {
        let head = read_head(&mut send_over_http1(&dealer, player, GET_TABLE).await).await;
        assert!(head.starts_with("HTTP/1.1 200") && head.contains("connection: close"), "{head}");
        dealer.list(&mut dealer.connect(1).await, (Role::Player, player)).await.expect("served");
    }

    drop(streams.pop());
    streams.push(eventually("room for a stream", async || watch(&dealer, &mut idle, "ed").await.ok()).await);
    assert_streams_continue(&dealer, &mut streams).await;
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn spectators_leave_room_for_the_stream_of_a_seated_player() {
    let dealer = start_with_table().await;
    let mut cashier = dealer.connect(2).await;
    let path = "razz.dealer.v1.WalletService/Deposit";
    drop(dealer.call(&mut cashier, (Role::Cashier, "bank"), path, &deposit(1, 200)).await.expect("a deposit"));
    let mut streams = fill_with_streams(&dealer).await;

    let mut raw = dealer.connect(1).await;
    assert_eq!(reason(&watch(&dealer, &mut raw, &player(1)).await.expect_err("still a spectator")), "OVERLOADED");
    manage_table(&dealer, "TakeSeat", &take_seat(1, 200)).await;
    for stream in &mut streams {
        expect_event(stream).await;
    }
    streams.push(watch(&dealer, &mut raw, &player(1)).await.expect("a seated player's stream"));

    dealer.list(&mut dealer.connect(1).await, (Role::Player, &player(1))).await.expect("room for a call");
    assert_streams_continue(&dealer, &mut streams).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn burst_of_spectators_does_not_displace_calls() {
    let dealer = start_with_table().await;
    let mut streams = fill_with_streams(&dealer).await;

    dealer.serve.signal("STOP");
    let mut burst = Vec::new();
    // Every tenth request is a call, and the others are streams. All arrive while the dealer is paused.
    for number in 0..200 {
        let (path, status) = if number % 10 == 0 { (GET_TABLE, 200) } else { (WATCH_TABLE, 429) };
        burst.push((send_over_http1(&dealer, &format!("player-{number}"), path).await, status));
    }
    dealer.serve.signal("CONT");

    for (mut socket, status) in burst {
        let head = read_head(&mut socket).await;
        assert!(head.starts_with(&format!("HTTP/1.1 {status}")), "{head}");
    }
    assert_streams_continue(&dealer, &mut streams).await;
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
async fn limit_of_a_first_caller_does_not_end_the_streams_of_later_ones() {
    let dealer = start_with_table().await;

    let mut streams = Vec::new();
    for player in ["bob", "cy", "di", "ed", "flo"] {
        let mut reused = dealer.connect(1).await;
        dealer.list(&mut reused, ANN).await.expect("served");
        streams.push(watch(&dealer, &mut reused, player).await.expect("a stream"));
    }

    assert_streams_continue(&dealer, &mut streams).await;
}

#[tokio::test]
async fn grpc_web_stream_tells_the_proxy_not_to_buffer() {
    let (_folder, serve) = start_server(&["--grpc-web-origin", "https://poker.example"]);

    for (content_type, body) in
        [("application/grpc-web+proto", "\0\0\0\0\0"), ("application/grpc-web-text", "AAAAAAA=")]
    {
        let request = format!(
            "POST /grpc.health.v1.Health/Watch HTTP/1.0\r\ncontent-type: {content_type}\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut socket = BufReader::new(TcpStream::connect(serve.addr()).await.expect("connected"));
        socket.write_all(request.as_bytes()).await.expect("sent");

        let head = read_head(&mut socket).await;
        assert!(head.contains("x-accel-buffering: no") && head.contains("no-transform"), "{head}");
        assert_ne!(socket.fill_buf().with_timeout("a message").await.expect("a message"), b"");
    }
}

/// `failures::storage` tests the probes of a dealer that is not ready.
#[tokio::test]
async fn probes_need_neither_a_token_nor_json() {
    let with_tokens = SmallDealer::start(true);
    let (_folder, only_grpc) = start_server(&[]);

    for http in [with_tokens.serve.addr(), only_grpc.addr()].into_iter().flat_map(HttpClient::both_versions) {
        for (verb, path) in [("GET", "/readyz"), ("GET", "/healthz?a=1"), ("HEAD", "/readyz"), ("OPTIONS", "/readyz")] {
            assert_eq!(http.probe(verb, path).await, 200, "{verb} {path}");
        }
        assert!(http.probe("GET", "/ready").await >= 400);
    }
}
