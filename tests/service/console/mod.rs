//! Tests how the console starts, connects and stops. `tests/console` tests its pages in a browser.

mod audit;
mod connections;
mod home;
mod slow_reports;
mod start;

use std::assert_matches;
use std::fs::{self, File};
use std::net::SocketAddr;
use std::process::Command;

use razz_dealer::internal::identity::Role;
use support::command::{Process, ServeProcess, command};
use support::wait::{TIMEOUT, eventually};
use tempfile::{NamedTempFile, TempDir};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::identity::auth_server;

fn token(role: Role, name: &str) -> String {
    auth_server::issue_token(&auth_server::signing_key(1), &[role], name, 3600)
}

/// Creates a temporary folder with a `keys.json` that verifies the tokens from [`token`].
fn folder_with_keys() -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let keys = serde_json::json!({ "keys": [auth_server::signing_key(1).public()] });
    fs::write(folder.path().join("keys.json"), keys.to_string()).expect("written");
    folder
}

fn command_in(folder: &TempDir, line: &str) -> Command {
    let mut command = command(&line.split_whitespace().collect::<Vec<_>>());
    command.current_dir(folder.path());
    command
}

/// Starts `serve --console`, and returns the process and the console's address.
fn serve_with_console(folder: &TempDir, options: &str) -> (ServeProcess, SocketAddr) {
    let line = format!("serve --listen 127.0.0.1:0 --console 127.0.0.1:0 --log-json {options}");
    let serve = ServeProcess::spawn(command_in(folder, &line));
    let address = serve.log().split_once("\"console\":").and_then(|(_, rest)| parse_url_address(rest));
    (serve, address.expect("the URL in the log"))
}

/// Starts `console`, and waits until it prints its URL.
async fn start_console(mut command: Command) -> (Process, SocketAddr) {
    let output = NamedTempFile::new().expect("a file");
    command.stdout(File::create(output.path()).expect("a file"));
    let mut running = Process::spawn(command);
    let address = || parse_url_address(&fs::read_to_string(output.path()).expect("text"));
    eventually("the URL of the console", async || address().is_some() || !running.is_running()).await;
    assert!(running.is_running(), "{}", running.finish(TIMEOUT).err);
    (running, address().expect("a URL"))
}

fn parse_url_address(text: &str) -> Option<SocketAddr> {
    text.split_once("://")?.1.split_once('/')?.0.parse().ok()
}

/// An HTTP/1.1 connection, and the part of the response that has been read so far.
struct Page {
    socket: TcpStream,
    bytes: Vec<u8>,
}

impl Page {
    async fn get(address: SocketAddr, path: &str, token: &str) -> Page {
        let mut socket = TcpStream::connect(address).await.expect("the console listens");
        let cookie = format!("razz_token_{}={token}", address.port());
        let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nCookie: {cookie}\r\n\r\n");
        socket.write_all(request.as_bytes()).await.expect("sent");
        Page { socket, bytes: Vec::new() }
    }

    async fn read_until(&mut self, wanted: &str) -> String {
        let since = razz_dealer::internal::world::Stopwatch::start();
        loop {
            let text = String::from_utf8_lossy(&self.bytes).into_owned();
            if text.contains(wanted) {
                return text;
            }
            let read = timeout(TIMEOUT.saturating_sub(since.elapsed()), self.socket.read_buf(&mut self.bytes)).await;
            assert_matches!(read, Ok(Ok(1..)), "{read:?} before {wanted:?} in {text}");
        }
    }

    async fn get_status(&mut self) -> u16 {
        self.read_until("\r\n").await.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status")
    }
}

async fn get_status(address: SocketAddr, path: &str, token: &str) -> u16 {
    Page::get(address, path, token).await.get_status().await
}
