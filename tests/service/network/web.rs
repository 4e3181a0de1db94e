//! gRPC-Web: browsers can call from pages of the allowed origins, and from no others.

use std::io::{Read, Write};
use std::net::TcpStream;

use support::command::{Serve, command};

const PAGE: &str = "https://poker.example";
const WEB: &str = "application/grpc-web+proto";

/// Asks for the wallet of nobody, as a browser does for a page of this origin. Returns the whole answer.
fn ask(serve: &Serve, method: &str, origin: &str, content_type: &str) -> String {
    let mut stream = TcpStream::connect(serve.addr()).expect("serve listens");
    let request = format!(
        "{method} /razz.dealer.v1.WalletService/GetWallet HTTP/1.1\r\nhost: dealer\r\nconnection: close\r\n\
         origin: {origin}\r\naccess-control-request-method: POST\r\ncontent-type: {content_type}\r\n\
         content-length: 5\r\n\r\n\0\0\0\0\0"
    );
    stream.write_all(request.as_bytes()).expect("sent");
    let mut answer = Vec::new();
    // A server that does not speak HTTP/1.1 may reset the connection.
    let _ = stream.read_to_end(&mut answer);
    String::from_utf8_lossy(&answer).into_owned()
}

fn start(more: &[&str]) -> (tempfile::TempDir, Serve) {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let arguments = [&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"], more].concat();
    (folder, Serve::spawn(command(&arguments)))
}

#[test]
fn pages_of_allowed_origins_can_call_and_read_errors() {
    let (_folder, serve) = start(&["--grpc-web-origin", "http://127.0.0.1:5173,https://poker.example"]);
    let permission = ask(&serve, "OPTIONS", PAGE, WEB);
    assert!(permission.starts_with("HTTP/1.1 200"), "{permission}");
    assert!(permission.contains("access-control-allow-origin: https://poker.example"), "{permission}");

    let refusal = ask(&serve, "POST", PAGE, WEB);
    assert!(refusal.contains("access-control-allow-origin: https://poker.example"), "{refusal}");
    assert!(refusal.contains("grpc-status: 3\r\n") && refusal.contains("grpc-status-details-bin: "), "{refusal}");
    let readable = "access-control-expose-headers: grpc-status,grpc-message,grpc-status-details-bin";
    assert!(refusal.contains(readable), "{refusal}");
}

#[test]
fn other_pages_cannot_call() {
    let (_folder, serve) = start(&["--grpc-web-origin", PAGE]);
    let permission = ask(&serve, "OPTIONS", "https://thief.example", WEB);
    assert!(!permission.contains("access-control-allow-origin"), "{permission}");
    let refusal = ask(&serve, "POST", "https://thief.example", WEB);
    assert!(refusal.starts_with("HTTP/1.1 403"), "{refusal}");
    // The budget of a connection would not count these answers.
    let refusal = ask(&serve, "POST", PAGE, "application/grpc-web-text");
    assert!(refusal.starts_with("HTTP/1.1 415"), "{refusal}");
}

#[test]
fn browsers_are_not_served_by_default() {
    let (_folder, serve) = start(&[]);
    let answer = ask(&serve, "POST", PAGE, WEB);
    assert!(!answer.contains("HTTP/1.1"), "{answer}");
}
