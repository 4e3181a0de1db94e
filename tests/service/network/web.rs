//! Tests gRPC-Web: browsers can call the API only from pages of the allowed origins.

use std::io::{Read, Write};
use std::net::TcpStream;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use prost::Message;
use prost::bytes::Bytes;
use razz_dealer::pb;
use support::command::{ServeProcess, command, run};
use support::errors::assert_error;
use support::http2::grpc_frame;
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::{TIMEOUT, WithTimeout};
use tonic::Status;
use tonic::codegen::http::{HeaderMap, Request};

/// Enough tables for a list that is sent in several pieces.
const TABLES: usize = 150;

const ORIGIN: &str = "https://poker.example";
const WEB: &str = "application/grpc-web+proto";
const TEXT: &str = "application/grpc-web-text";

/// Sends an empty `GetWallet` request, as a browser would from a page of `origin`. Returns the raw HTTP response.
fn browser_request(serve: &ServeProcess, method: &str, origin: &str, content_type: &str) -> String {
    let mut stream = TcpStream::connect(serve.addr()).expect("serve listens");
    let request = format!(
        "{method} /razz.dealer.v1.WalletService/GetWallet HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\
         origin: {origin}\r\naccess-control-request-method: POST\r\ncontent-type: {content_type}\r\n\
         content-length: 5\r\n\r\n\0\0\0\0\0"
    );
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket");
    stream.write_all(request.as_bytes()).expect("sent");

    let mut response = Vec::new();
    let error = stream.read_to_end(&mut response).err().map(|error| error.kind());
    assert_ne!(error, Some(std::io::ErrorKind::WouldBlock), "the answer has no end");
    String::from_utf8_lossy_owned(response)
}

fn start_dealer(more: &[&str]) -> (tempfile::TempDir, ServeProcess) {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let arguments = [&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"], more].concat();
    (folder, ServeProcess::spawn(command(&arguments)))
}

#[test]
fn allowed_origin_can_call_and_read_errors() {
    let (_folder, serve) = start_dealer(&["--grpc-web-origin", "http://127.0.0.1:5173,https://poker.example"]);
    let preflight = browser_request(&serve, "OPTIONS", ORIGIN, WEB);
    assert!(preflight.starts_with("HTTP/1.1 200"), "{preflight}");
    assert!(preflight.contains("access-control-allow-origin: https://poker.example"), "{preflight}");

    let refusal = browser_request(&serve, "POST", ORIGIN, WEB);
    assert!(refusal.contains("access-control-allow-origin: https://poker.example"), "{refusal}");
    assert!(refusal.contains("grpc-status: 3\r\n") && refusal.contains("grpc-status-details-bin: "), "{refusal}");
    let readable = "access-control-expose-headers: grpc-status,grpc-message,grpc-status-details-bin";
    assert!(refusal.contains(readable), "{refusal}");
}

#[test]
fn grpc_web_call_from_other_origin_is_rejected() {
    let (_folder, serve) = start_dealer(&["--grpc-web-origin", ORIGIN]);
    let preflight = browser_request(&serve, "OPTIONS", "https://thief.example", WEB);
    assert!(!preflight.contains("access-control-allow-origin"), "{preflight}");
    let refusal = browser_request(&serve, "POST", "https://thief.example", WEB);
    assert!(refusal.starts_with("HTTP/1.1 403"), "{refusal}");
    let refusal = browser_request(&serve, "POST", "https://thief.example", TEXT);
    assert!(refusal.starts_with("HTTP/1.1 403"), "{refusal}");
}

#[test]
fn grpc_web_is_disabled_by_default() {
    let (_folder, serve) = start_dealer(&[]);
    let response = browser_request(&serve, "POST", ORIGIN, WEB);
    assert!(response.starts_with("HTTP/1.1 415") && response.contains("--grpc-web-origin"), "{response}");
}

/// Makes a call over HTTP/2, sending each chunk in a separate frame. Returns the response's headers and body.
async fn call_over_http2(
    serve: &ServeProcess,
    method: &str,
    headers: &[(&str, &str)],
    chunks: &[&[u8]],
) -> (HeaderMap, Vec<u8>) {
    let socket = tokio::net::TcpStream::connect(serve.addr()).await.expect("serve listens");
    // Use a flow-control window that is smaller than a large response.
    let (calls, connection) = h2::client::Builder::new().initial_window_size(5000).handshake(socket).await.expect("h2");
    tokio::spawn(connection);

    let request = Request::post(format!("http://localhost/razz.dealer.v1.{method}")).header("origin", ORIGIN);
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let mut calls = calls.ready().await.expect("a connection");
    let (response, mut body) = calls.send_request(request.body(()).expect("a request"), false).expect("sent");
    for (number, chunk) in (1..).zip(chunks) {
        // Ignore a send error, because the service may already have rejected the call.
        let _ = body.send_data(Bytes::copy_from_slice(chunk), number == chunks.len());
    }

    let (head, mut body) = response.await.expect("an answer").into_parts();
    assert_eq!(head.headers["access-control-allow-origin"], ORIGIN);
    let mut bytes = Vec::new();
    while let Some(Ok(data)) = body.data().with_timeout("data").await {
        body.flow_control().release_capacity(data.len()).expect("released");
        bytes.extend(data);
    }
    (head.headers, bytes)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn grpc_web_text_returns_same_responses_in_base64() {
    const LIST: &str = "TableService/ListTables";
    let (_folder, serve) = start_dealer(&["--grpc-web-origin", ORIGIN]);
    let mut client = serve.client().await;
    for number in 0..TABLES {
        let table_id = format!("0198c0de-0000-7000-8000-{number:012}");
        let request_id = "create".to_owned();
        let settings = Some(SixMaxTable::new(1, 1, NO_DELAY).settings());
        client.tables.create_table(pb::CreateTableRequest { table_id, settings, request_id }).await.expect("a table");
    }

    // The binary response is the reference: a prefix of five bytes, the message, and a frame with the trailers.
    let request = grpc_frame(&super::full_page_request());
    let (_, binary) = call_over_http2(&serve, LIST, &[("content-type", WEB)], &[&request]).await;
    let message = binary.strip_suffix(b"\x80\0\0\0\x0fgrpc-status:0\r\n").expect("trailers");
    assert_eq!(pb::ListTablesResponse::decode(&message[5..]).expect("a list").tables.len(), TABLES);
    assert!(message.len() > 12 * 1024, "the answer has several pieces: {}", message.len());

    let text = STANDARD.encode(&request);
    let unpadded = STANDARD_NO_PAD.encode(&request);
    let each_padded: String = request.iter().map(|byte| STANDARD.encode([*byte])).collect();
    let whole = vec![text.as_bytes()];

    // Each case has the content type, the accepted type, the request's chunks, and whether the response is text.
    for (kind, accept, chunks, is_text) in [
        (TEXT, TEXT, whole.clone(), true),
        ("application/grpc-web-text+proto", "*/*", whole.clone(), true),
        ("Application/grpc-web-text; charset=UTF-8", "application/grpc-web, application/grpc-web-text", whole, true),
        (TEXT, TEXT, vec![unpadded.as_bytes()], true),
        (TEXT, TEXT, vec![each_padded.as_bytes()], true),
        (TEXT, TEXT, each_padded.as_bytes().chunks(3).collect(), true),
        (TEXT, WEB, vec![text.as_bytes()], false),
        (WEB, TEXT, vec![&request[..]], true),
    ] {
        let (headers, mut body) =
            call_over_http2(&serve, LIST, &[("content-type", kind), ("accept", accept)], &chunks).await;

        assert_eq!(headers["content-type"], if is_text { "application/grpc-web-text+proto" } else { WEB });
        if is_text {
            body = body.chunks(4).flat_map(|group| STANDARD.decode(group).expect("base64")).collect();
        }
        assert!(body == binary, "{kind}, {accept}, {chunks:?}: {headers:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_web_text_has_same_errors_and_limits() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    assert_eq!(run(&["tokens", "new-key", &path("key.pem"), "--jwks", &path("keys.json")]).code, Some(0));
    let token = run(&["tokens", "issue", "--key", &path("key.pem"), "--role", "platform", "--name", "lobby"]).out;
    let bearer = format!("Bearer {}", token.trim());
    let (_folder, serve) = start_dealer(&["--grpc-web-origin", ORIGIN, "--token-keys", &path("keys.json")]);
    let wallet_of = |length| {
        STANDARD.encode(grpc_frame(&pb::GetWalletRequest { player_id: "a".repeat(length), ..Default::default() }))
    };

    for (authorization, text, error, words) in [
        ("Bearer none", wallet_of(1), "Unauthenticated NOT_AUTHENTICATED cause=TOKEN_UNREADABLE", "not a JWT"),
        (&bearer, "AAAA*AAA".to_owned(), "InvalidArgument REQUEST_UNREADABLE", "not valid base64"),
        (&bearer, "AAAAAAA=A".to_owned(), "InvalidArgument REQUEST_UNREADABLE", "not valid base64"),
        (&bearer, "====".to_owned(), "InvalidArgument REQUEST_UNREADABLE", "not valid base64"),
        // The size limit applies to the decoded message, not to its base64 text.
        (&bearer, wallet_of(65_000), "InvalidArgument FIELD_INVALID", "player_id"),
        (&bearer, wallet_of(66_000), "InvalidArgument REQUEST_UNREADABLE limit=65536", "longer than 65536 bytes"),
    ] {
        let headers = [("content-type", TEXT), ("authorization", authorization)];
        let (headers, _) = call_over_http2(&serve, "WalletService/GetWallet", &headers, &[text.as_bytes()]).await;

        let status = Status::from_header_map(&headers).expect(words);
        assert_error(&status, error);
        assert!(status.message().contains(words), "{words}: {status}");
    }
}
