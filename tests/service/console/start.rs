//! Tests the options of `console` and `serve --console`.

use std::fs;
use std::net::SocketAddr;

use razz_dealer::internal::identity::Role;
use support::command::Process;
use support::wait::TIMEOUT;
use tokio::net::TcpStream;
use tonic::codegen::http::Request;

use super::{Page, command_in, folder_with_keys, get_status, serve_with_console, start_console, token};
use crate::network::certificates::Authority;

const TLS: &str = "--tls-certificate server.pem --tls-key server.key";

#[test]
#[ignore = "needs openssl: tests/run"]
fn invalid_console_options_fail_with_hint() {
    let folder = folder_with_keys();
    Authority::new(folder.path(), "ca").sign("server", 2);
    let (dealer, taken) = serve_with_console(&folder, "");
    let console = format!("console --connect {}", dealer.addr());
    let other = "serve --listen 127.0.0.1:0";

    let cases = [
        (format!("{console} --listen 0.0.0.0:0"), 2, "Give the dealer --token-keys"),
        (format!("{console} --listen {taken}"), 3, "console address"),
        (format!("{console} --ca ca.pem"), 3, "does not use TLS"),
        (format!("{console} --time-zone Berlin"), 2, "Europe/Berlin"),
        (format!("{console} --verifier-key nothing"), 2, "--verifier-key"),
        (format!("{console} --tls-key server.key"), 2, "--tls-certificate"),
        (format!("{console} --token-file token"), 2, "unexpected argument"),
        (format!("{other} --console 0.0.0.0:0 --trust-callers"), 2, "Give the dealer --token-keys"),
        (format!("{other} --console 127.0.0.1:0 {TLS} --client-ca ca.pem"), 2, "Add --token-keys"),
        (format!("serve --listen {taken} --console {taken}"), 2, "need different ports"),
    ];

    for (line, code, advice) in cases {
        let ended = Process::spawn(command_in(&folder, &line)).finish(TIMEOUT);
        assert!(ended.code == Some(code) && ended.err.contains(advice), "{line}: {:?}, {}", ended.code, ended.err);
    }
}

#[tokio::test]
async fn serve_passes_verifier_key_to_its_console() {
    let folder = folder_with_keys();
    let (dealer, console) = serve_with_console(&folder, "");
    let log = dealer.log();
    let name = log.split_once("\"verifier_key\":\"razz-dealer/").and_then(|(_, rest)| rest.split('+').next());

    let page = Page::get(console, "/", "").await.read_until("</html>").await;

    assert!(page.contains(&format!("key=razz-dealer%2F{}", name.expect("a key"))), "{page}");
}

#[tokio::test]
#[ignore = "needs openssl: tests/run"]
async fn console_ignores_credentials_and_listen_address_in_environment() {
    let folder = folder_with_keys();
    let auditor = token(Role::Auditor, "ada");
    Authority::new(folder.path(), "ca").sign("server", 2);
    let (dealer, _) = serve_with_console(&folder, &format!("{TLS} --client-ca ca.pem --token-keys keys.json"));
    let address = dealer.addr().to_string();
    let config = format!("listen = '{address}'\ntls-certificate = 'server.pem'\ntls-key = 'server.key'");
    fs::write(folder.path().join("razz.toml"), config).expect("written");
    fs::write(folder.path().join("token"), &auditor).expect("written");
    let mut command = command_in(&folder, &format!("console --connect {address} --ca ca.pem --config razz.toml"));
    command.envs([
        ("RAZZ_LISTEN", address.as_str()),
        ("RAZZ_CONSOLE_LISTEN", "0.0.0.0:0"),
        ("RAZZ_PLAIN_HTTP", "1"),
        ("RAZZ_TOKEN_FILE", "token"),
        ("RAZZ_CERTIFICATE", "server.pem"),
        ("RAZZ_CERTIFICATE_KEY", "server.key"),
    ]);

    let (running, console) = start_console(command).await;

    // A visitor without a valid token is redirected to the sign-in page.
    for (token, expected) in [("", 303), ("wrong", 303), (auditor.as_str(), 200)] {
        assert_eq!(get_status(console, "/audit", token).await, expected, "{token}");
    }

    running.signal("TERM");
    let ended = running.finish(TIMEOUT);
    assert_eq!(ended.code, Some(0), "{}", ended.err);
}

async fn status_over_tls(authority: &Authority, address: SocketAddr, token: &str) -> u16 {
    let socket = TcpStream::connect(address).await.expect("the console listens");
    let socket = authority.connector().connect(address.ip().into(), socket).await.expect("a handshake");
    assert_eq!(socket.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
    let (mut client, connection) = h2::client::handshake(socket).await.expect("HTTP/2");
    tokio::spawn(connection);

    let cookies = format!("other={}; razz_token_{}={token}", "x".repeat(10_000), address.port());
    let request = Request::get(format!("https://{address}/audit")).header("cookie", cookies).body(());
    let (response, _) = client.send_request(request.expect("a request"), true).expect("sent");
    response.await.expect("a response").status().as_u16()
}

#[tokio::test]
#[ignore = "needs openssl: tests/run"]
async fn embedded_and_standalone_consoles_check_tokens_over_tls() {
    let folder = folder_with_keys();
    let authority = Authority::new(folder.path(), "ca");
    authority.sign("server", 2);
    let (dealer, embedded) = serve_with_console(&folder, &format!("{TLS} --client-ca ca.pem --token-keys keys.json"));
    let line = format!("console --connect {} --ca ca.pem --listen 127.0.0.1:0 {TLS}", dealer.addr());
    let (_running, standalone) = start_console(command_in(&folder, &line)).await;

    let cases = [("wrong".to_owned(), 303), (token(Role::Player, "ann"), 403), (token(Role::Auditor, "ada"), 200)];
    for (token, expected) in cases {
        for console in [embedded, standalone] {
            assert_eq!(status_over_tls(&authority, console, &token).await, expected);
        }
    }
}
