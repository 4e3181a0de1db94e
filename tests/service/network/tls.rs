//! Tests TLS for the API: certificates are renewed without a restart, and only clients with a valid certificate are
//! served.

use std::path::Path;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio_rustls::rustls::NamedGroup;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{ServeProcess, command, run};
use support::http2::send_then_idle;
use support::wait::{WithTimeout, eventually};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::certificates::{Authority, CertificatePair};

const VALID_DAYS: i32 = 2;
const EXPIRED_YESTERDAY: i32 = -1;

pub fn serve_with_tls(folder: &Path, pair: &CertificatePair, more: &[&str]) -> ServeProcess {
    let url = format!("sqlite:{}", folder.join("x.db").display());
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url]);
    serve.args(pair.serve_options()).args(more);
    ServeProcess::spawn(serve)
}

/// Whether the client has connected and can make a successful call.
async fn is_served(client: anyhow::Result<Client>) -> bool {
    let Ok(mut client) = client else { return false };
    let call = client.tables.list_tables(pb::ListTablesRequest::default());
    call.with_timeout("an answer or an error").await.is_ok()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn renewed_certificate_is_loaded_without_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let (old, new) = (Authority::new(folder.path(), "old"), Authority::new(folder.path(), "new"));
    let pair = old.sign("server", VALID_DAYS);
    let serve = serve_with_tls(folder.path(), &pair, &[]);

    let early = old.client(serve.addr(), None).await;
    assert!(is_served(old.client(serve.addr(), None).await).await);
    assert!(!is_served(new.client(serve.addr(), None).await).await, "clients check the authority");

    // Install the new certificate without its key.
    let renewed = new.sign("renewed", VALID_DAYS);
    std::fs::copy(&renewed.certificate, &pair.certificate).expect("copied");
    eventually("an error in the log", async || serve.log().contains("the old ones stay in use")).await;
    assert!(is_served(old.client(serve.addr(), None).await).await, "the old certificate is still in use");

    renewed.copy_to(&pair);
    eventually("the new certificate", async || is_served(new.client(serve.addr(), None).await).await).await;
    assert!(!is_served(old.client(serve.addr(), None).await).await);
    assert!(is_served(early).await, "a connection outlives the certificate with which it began");
    assert!(!serve.log().contains("expire"), "{}", serve.log());

    new.sign("expired", EXPIRED_YESTERDAY).copy_to(&pair);
    eventually("a warning", async || serve.log().contains("the TLS certificate has expired")).await;
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and spare CPU time: tests/run"]
async fn only_valid_client_certificates_are_accepted() {
    let folder = tempfile::tempdir().expect("a folder");
    let own = Authority::new(folder.path(), "own");
    let other = Authority::new(folder.path(), "other");
    let serve = serve_with_tls(folder.path(), &own.sign("server", VALID_DAYS), &["--client-ca", &own.certificate()]);
    let known = own.sign("known", VALID_DAYS);
    let unknown = other.sign("unknown", VALID_DAYS);
    let expired = own.sign("expired", EXPIRED_YESTERDAY);

    for (client, is_accepted) in [(Some(&known), true), (Some(&unknown), false), (Some(&expired), false), (None, false)]
    {
        let path = client.map(|client| client.certificate.display().to_string());
        assert_eq!(is_served(own.client(serve.addr(), client).await).await, is_accepted, "{path:?}");
    }
    for cause in ["UnknownIssuer", "Expired", "no certificates"] {
        let parts = ["the TLS handshake failed", cause, r#""peer":"127.0.0.1""#];
        let is_logged = |log: &str| log.lines().any(|line| parts.iter().all(|part| line.contains(part)));
        eventually(cause, async || is_logged(&serve.log()).ok_or_else(|| serve.log())).await;
    }

    // Commands need a certificate too.
    let address = serve.addr().to_string();
    let certificate = known.certificate.display().to_string();
    let key = known.key.display().to_string();
    let health = ["health", "--tls", "--connect", &address];
    assert_eq!(run(&health).code, Some(3), "without a certificate");
    let with_certificate = ["--certificate", &certificate, "--certificate-key", &key];
    assert_eq!(run(&[&health[..], &with_certificate].concat()).code, Some(0));
    let show = ["show", "01981234-0000-7000-8000-000000000000", "--ca", &own.certificate(), "--connect", &address];
    assert!(run(&[&show[..], &with_certificate].concat()).err.contains("there is no hand"), "commands can use TLS");

    // Revoking the caller's tokens also applies to a connection that is already open.
    let mut desk = own.client(serve.addr(), Some(&own.sign("desk", VALID_DAYS))).await.expect("a client");
    let open = own.client(serve.addr(), Some(&known)).await.expect("a client");
    desk.staff.revoke_tokens(crate::staff::revoke("known")).await.expect("revoked");
    assert!(!is_served(Ok(open.clone())).await, "a revoked certificate");
    desk.staff.restore_tokens(crate::staff::restore("known")).await.expect("restored");
    assert!(is_served(Ok(open)).await, "a restored certificate");
    drop(desk);
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl and spare CPU time: tests/run"]
async fn stalled_or_plaintext_handshakes_do_not_delay_others() {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new(folder.path(), "authority");
    let serve = serve_with_tls(folder.path(), &authority.sign("server", VALID_DAYS), &[]);
    let addr = serve.addr();

    let mut silent = JoinSet::new();
    for _ in 0..200 {
        silent.spawn(send_then_idle(addr, b""));
    }
    // Send the start of a `ClientHello`, and never finish it.
    silent.spawn(send_then_idle(addr, &[0x16, 0x03, 0x01, 0x02, 0x00, 0x01]));

    let plain = timeout(Duration::from_secs(8), Client::connect(addr)).await.expect("before a handshake is overdue");
    assert!(!is_served(plain.map_err(Into::into)).await, "a client without TLS");
    for number in 0..20 {
        let served = timeout(Duration::from_secs(8), is_served(authority.client(addr, None).await));
        assert!(served.await.expect("nobody waits for others"));
        if number == 0 {
            assert_eq!(silent.try_join_next().map(drop), None, "a handshake may take some seconds");
        }
    }

    timeout(Duration::from_secs(15), silent.join_all()).await.expect("it may not take longer");
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn key_exchange_is_post_quantum_if_the_client_offers_that() {
    let folder = tempfile::tempdir().expect("a folder");
    let authority = Authority::new(folder.path(), "ca");
    let serve = serve_with_tls(folder.path(), &authority.sign("server", VALID_DAYS), &[]);
    let socket = TcpStream::connect(serve.addr()).await.expect("a connection");

    let stream = authority.connector().connect(serve.addr().ip().into(), socket).await.expect("a handshake");

    let group = stream.get_ref().1.negotiated_key_exchange_group().expect("a group");
    assert_eq!(group.name(), NamedGroup::X25519MLKEM768);
}
