//! Tests gzip requests in gRPC, gRPC-Web and Connect.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use hyper::body::Bytes;
use prost::Message;
use razz_dealer::pb;
use support::requests::{TABLE, create, settings};

use super::stream_client::{FORMATS, Format, frame};
use super::{
    DEPOSIT, HttpClient, HttpResponse, JSON, WATCH_TABLE, assert_no_wallets, deposit_request, start_server,
    watch_request,
};
use crate::identity::auth_server::AuthServer;

const GZIP_HEADER_BYTES: usize = 10;
const FRAME_PREFIX_BYTES: usize = 5;
const INVALID_ARGUMENT: &str = "3";
const UNIMPLEMENTED: &str = "12";

const OPTIONS: &[&str] = &["--http-json", "--grpc-web-origin", "https://poker.example"];

pub fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes).expect("written");
    encoder.finish().expect("finished")
}

/// Pads a gzip member to about 60 kB without changing its content. Each repetition is four empty deflate blocks.
fn with_empty_blocks(member: &[u8]) -> Vec<u8> {
    let (header, rest) = member.split_at(GZIP_HEADER_BYTES);
    [header, &[0x02, 0x08, 0x20, 0x80, 0x00].repeat(12_000), rest].concat()
}

/// Sends the compressed protobuf `message` as a deposit, in gRPC, gRPC-Web and Connect.
async fn deposit_in_each_protocol(http: &HttpClient, encoding: &str, message: &[u8]) -> [HttpResponse; 3] {
    let grpc = |kind| [("content-type", kind), ("grpc-encoding", encoding), ("grpc-accept-encoding", "gzip")];
    let connect = [("content-type", "application/proto"), ("content-encoding", encoding), ("accept-encoding", "gzip")];
    [
        http.post(DEPOSIT, &grpc("application/grpc"), frame(1, message)).await,
        http.post(DEPOSIT, &grpc("application/grpc-web+proto"), frame(1, message)).await,
        http.post(DEPOSIT, &connect, message.to_vec()).await,
    ]
}

#[tokio::test]
async fn gzip_request_gets_an_uncompressed_response_in_every_protocol() {
    let (_folder, serve) = start_server(OPTIONS);
    let http = HttpClient::new(serve.addr(), true);

    let responses = deposit_in_each_protocol(&http, "gzip", &gzip(&deposit_request().encode_to_vec())).await;

    let mut client = serve.client().await;
    let expected = client.wallets.deposit(deposit_request()).await.expect("a retry").into_inner().encode_to_vec();
    let [grpc, web, connect] = &responses;
    assert!(
        grpc.body == frame(0, &expected) && web.body.starts_with(&grpc.body) && connect.body == expected,
        "{responses:?}"
    );

    // JSON can be compressed too, and an empty body counts as an empty message.
    let json =
        http.post("WalletService/GetWallet", &[JSON, ("content-encoding", "GZIP")], gzip(br#"{"playerId": "ann"}"#));
    assert_eq!(json.await.json()["wallet"]["balance"], "1000");
    let empty = [("content-type", "application/proto"), ("content-encoding", "gzip")];
    assert_eq!(http.post("ServerService/GetServerInfo", &empty, "").await.status, 200);

    // The request that opens a stream can be compressed in each format.
    client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    for format in FORMATS {
        let plain = format.encode_request(WATCH_TABLE, &watch_request());
        let (header, body): (_, Bytes) = match format {
            Format::Events => ("content-encoding", gzip(&plain).into()),
            _ => ("connect-content-encoding", frame(1, &gzip(&plain[FRAME_PREFIX_BYTES..]))),
        };
        let mut stream = http.open_stream_with_body(format, WATCH_TABLE, &[(header, "gzip")], body).await;
        assert!(stream.expect::<pb::WatchTableResponse>().await.table.is_some());
    }
}

#[tokio::test]
async fn oversized_damaged_or_unknown_compression_is_rejected_in_every_protocol() {
    let (_folder, serve) = start_server(OPTIONS);
    let http = HttpClient::new(serve.addr(), true);
    let valid = gzip(&deposit_request().encode_to_vec());

    // Each case has the encoding, the body, the gRPC status, the HTTP status, and a part of the error.
    for (encoding, body, code, status, advice) in [
        ("gzip", gzip(&vec![0; 65_537]), INVALID_ARGUMENT, 400, "longer than 65536 bytes"),
        // Many members, each of which is within the limit.
        ("gzip", gzip(&vec![0; 60_000]).repeat(100), INVALID_ARGUMENT, 400, "longer than 65536 bytes"),
        ("gzip", with_empty_blocks(&valid), INVALID_ARGUMENT, 400, "more than 512 deflate blocks"),
        ("gzip", [gzip(b"").repeat(3000), valid.clone()].concat(), INVALID_ARGUMENT, 400, "or gzip members"),
        ("gzip", valid[..valid.len() - 4].to_vec(), INVALID_ARGUMENT, 400, "cannot be decompressed"),
        ("gzip", deposit_request().encode_to_vec(), INVALID_ARGUMENT, 400, "cannot be decompressed"),
        ("br", valid, UNIMPLEMENTED, 501, "expected gzip"),
    ] {
        let [grpc, web, connect] = deposit_in_each_protocol(&http, encoding, &body).await;
        connect.assert_error(status, advice);

        for response in [grpc, web] {
            assert_eq!(response.headers["grpc-status"], code, "{response:?}");
            assert_eq!(response.headers["razz-reason"], "REQUEST_UNREADABLE", "{response:?}");
            assert_eq!(response.headers.contains_key("grpc-accept-encoding"), code == UNIMPLEMENTED, "{response:?}");
        }
    }

    assert_no_wallets(&serve).await;
}

#[tokio::test]
async fn body_is_not_inflated_before_the_caller_is_admitted() {
    let server = AuthServer::start().await;
    let http = HttpClient::new(server.address(), false);
    http.post(DEPOSIT, &[JSON, ("content-encoding", "gzip")], "not gzip").await.assert_error(401, "send a token");
}

#[tokio::test]
async fn health_check_without_a_token_accepts_gzip_but_no_padding() {
    let server = AuthServer::start().await;
    let http = HttpClient::new(server.address(), false);
    let check = |body| http.post("grpc.health.v1.Health/Check", &[JSON, ("content-encoding", "gzip")], body);

    assert_eq!(check(gzip(b"{}")).await.json()["status"], "SERVING");
    check(with_empty_blocks(&gzip(b"{}"))).await.assert_error(400, "without flushing");
}
