//! Tests that an audit through a dealer or a console checks the signature of the stored checkpoint.

use std::net::SocketAddr;

use razz_dealer::internal::evidence::Signer;
use support::command::{ServeProcess, run};
use support::database::tamper;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

use super::{Page, command_in, start_console};

async fn run_audit(console: SocketAddr) -> String {
    let mut socket = TcpStream::connect(console).await.expect("the console listens");
    let headers = format!("Host: {console}\r\nOrigin: http://{console}\r\nContent-Length: 0");
    let request = format!("POST /audit/reconcile HTTP/1.1\r\n{headers}\r\n\r\n");
    socket.write_all(request.as_bytes()).await.expect("sent");
    Page { socket, bytes: Vec::new() }.read_until("not_checked,").await
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_is_green_only_if_the_stored_checkpoint_has_a_valid_signature() {
    let folder = tempfile::tempdir().expect("a folder");
    let dealer = ServeProcess::spawn(command_in(&folder, "serve --listen 127.0.0.1:0 --database x.db --log-json"));
    let log = dealer.log();
    let key = log.split_once("\"verifier_key\":\"").and_then(|(_, rest)| rest.split('"').next()).expect("a key");
    let other_key = Signer::new("other.example/log", &[1; 32]).expect("a key").verifier().to_string();
    let address = dealer.addr().to_string();
    let audit_with = async |key: &str| {
        let line = format!("console --listen 127.0.0.1:0 --connect {address} --verifier-key {key}");
        let (_running, console) = start_console(command_in(&folder, &line)).await;
        run_audit(console).await
    };

    let intact = audit_with(key).await;
    let unknown = audit_with(&other_key).await;
    let flip = "UPDATE tlog_head SET checkpoint = substr(checkpoint, 1, length(checkpoint) - 20) \
                || iif(substr(checkpoint, -20, 1) = 'A', 'B', 'A') || substr(checkpoint, -19)";
    tamper(&folder.path().join("x.db"), flip).await;
    let altered = audit_with(key).await;
    let by_command = run(&["reconcile", "--connect", &address]);

    assert!(intact.contains("No findings") && intact.contains("has a valid signature"), "{intact}");
    assert!(intact.contains(r"\npassed,"), "{intact}");
    for outcome in [unknown, altered] {
        assert!(outcome.contains(r"\nfailed,") && !outcome.contains("passed,"), "{outcome}");
        assert!(!outcome.contains("No findings") && outcome.contains("has signed the stored checkpoint"), "{outcome}");
    }
    assert!(by_command.code == Some(1) && by_command.out.contains("has a false signature"), "{}", by_command.out);
}
