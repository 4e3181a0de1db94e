//! Tests what `serve` answers while it is starting or held.

mod held;
mod starting;

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::os::unix::net::UnixDatagram;
use std::process::Command;

use support::command::{RunOutput, ServeProcess, command, run};
use support::fleet::Fleet;
use support::wait::{TIMEOUT, WithTimeout};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

fn serve_command(fleet: &Fleet, options: &[&str]) -> Command {
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--key-file", &fleet.key_file()]);
    serve.args(["--database", &fleet.database.dealer_url()]).args(options);
    serve
}

/// Counts the lines of the log that have exactly this message.
fn count_lines(serve: &ServeProcess, message: &str) -> usize {
    serve.log().matches(&format!(r#""message":"{message}""#)).count()
}

/// Returns the status and the body of a page.
async fn get(address: SocketAddr, path: &str) -> (u16, String) {
    let mut socket = TcpStream::connect(address).await.expect("a listener");
    let request = format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n");
    socket.write_all(request.as_bytes()).await.expect("written");

    let mut response = String::new();
    socket.read_to_string(&mut response).with_timeout("a response").await.expect("text");
    let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
    (head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status"), body.to_owned())
}

fn check_health(serve: &ServeProcess, options: &[&str]) -> RunOutput {
    run(&[&["health", "--connect", &serve.addr().to_string()], options].concat())
}

/// Asserts that HTTP and gRPC probes find the dealer live but not ready, for a reason that contains `why`.
async fn assert_live_but_not_ready(serve: &ServeProcess, why: &str) {
    assert_eq!(get(serve.addr(), "/healthz").await, (200, "SERVING\n".to_owned()));
    assert_eq!(check_health(serve, &["--live"]).code, Some(0));

    let (status, body) = get(serve.addr(), "/readyz").await;
    assert!(status == 503 && body.starts_with("NOT_SERVING\n") && body.contains(why), "{status}: {body}");
    let ready = check_health(serve, &[]);
    assert!(ready.code == Some(3) && ready.err.contains(why), "{:?}: {}", ready.code, ready.err);
}

/// The socket on which systemd learns that a service has started.
struct NotifySocket(UnixDatagram);

impl NotifySocket {
    fn attach(fleet: &Fleet, serve: &mut Command) -> NotifySocket {
        serve.env("NOTIFY_SOCKET", fleet.path("notify"));
        NotifySocket(UnixDatagram::bind(fleet.path("notify")).expect("a socket"))
    }

    fn assert_silent(&self) {
        self.0.set_nonblocking(true).expect("a mode");
        assert_eq!(self.0.recv(&mut [0; 64]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
        self.0.set_nonblocking(false).expect("a mode");
    }

    fn wait_for_start(&self) {
        let mut message = [0; 64];
        self.0.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
        let length = self.0.recv(&mut message).expect("a message");
        assert_eq!(&message[..length], b"READY=1\n");
    }
}
