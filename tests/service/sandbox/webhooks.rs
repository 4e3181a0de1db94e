//! Tests that the sandbox sends signed webhooks.

use std::collections::BTreeMap;
use std::process::Stdio;

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use support::command::{command, run};
use support::requests::deposit;
use support::wait::WithTimeout;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::TcpListener;

use super::Sandbox;

async fn receive_post(listener: &TcpListener) -> (BTreeMap<String, String>, String) {
    let mut socket = BufReader::new(listener.accept().await.expect("a connection").0);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(socket.read_line(&mut head).await.expect("a line") > 0, "{head}");
    }

    let headers = head.lines().filter_map(|line| line.split_once(": "));
    let headers: BTreeMap<_, _> = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();

    let mut body = vec![0; headers["content-length"].parse().expect("a length")];
    socket.read_exact(&mut body).await.expect("the body");
    (headers, String::from_utf8(body).expect("UTF-8"))
}

#[tokio::test]
async fn webhook_is_signed_with_the_given_or_the_printed_secret() {
    let given = format!("whsec_{}", STANDARD.encode([7; 32]));
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, &given).expect("written");

    for options in [&["--webhook-secret-file", file.path().to_str().expect("a path")][..], &[]] {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}/razz", listener.local_addr().expect("an address"));
        let mut command = command(&["sandbox", "--until-stdin-closes", "--webhook-url", &url]);
        let mut sandbox = Sandbox::spawn(command.args(options).stdin(Stdio::piped()));
        let printed = sandbox.ready["webhook_secret"].as_str().map(str::to_owned);
        assert_eq!(printed.is_some(), options.is_empty());
        sandbox.client.wallets.deposit(deposit(1, 70)).await.expect("a deposit");

        let (headers, body) = receive_post(&listener).with_timeout("a post").await;
        let secret = STANDARD.decode(&printed.as_ref().unwrap_or(&given)["whsec_".len()..]).expect("base64");
        let signed = format!("{}.{}.{body}", headers["webhook-id"], headers["webhook-timestamp"]);
        let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &secret), signed.as_bytes());
        assert_eq!(headers["webhook-signature"], format!("v1,{}", STANDARD.encode(signature)));
        assert_eq!(body.parse::<Value>().expect("JSON")["entries"][0]["transfer"]["amount"], "70", "{body}");
    }
}

#[test]
fn invalid_webhook_options_stop_the_sandbox() {
    for (option, value, advice) in [
        ("--webhook-url", "http://poker.example/", "--webhook-allow-http"),
        ("--webhook-secret-file", "secret", "no --webhook-url"),
    ] {
        let output = run(&["sandbox", "--until-stdin-closes", option, value]);
        assert!(output.code != Some(0) && output.err.contains(advice) && output.out.is_empty(), "{}", output.err);
    }
}
