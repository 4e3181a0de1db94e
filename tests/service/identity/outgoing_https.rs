//! Tests certificate verification and proxy settings for outgoing HTTPS.

use std::process::Command;
use std::sync::{Arc, Mutex};

use support::command::{Process, RunOutput, ServeProcess, command};
use support::requests::deposit;
use support::wait::{TIMEOUT, eventually};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::auth_server::signing_key;
use super::provider::{Provider, run_openssl};

const NEW_CERTIFICATE: &str = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";

/// Builds a command that runs in the provider's directory. Its environment contains only `variables`, a space-separated
/// list of `NAME=value` pairs.
fn command_in_provider_dir(provider: &Provider, arguments: &[&str], variables: &str) -> Command {
    let mut command = command(arguments);
    command.current_dir(provider.serve_command().get_current_dir().expect("a folder")).env_clear();
    command.envs(variables.split_whitespace().map(|variable| variable.split_once('=').expect("a variable")));
    command
}

/// Runs a command that downloads the key set. It must fail with an error containing `expected`, or succeed if
/// `expected` is empty.
fn check_key_download(provider: &Provider, variables: &str, expected: &str) {
    provider.publish(&[signing_key(1).public()]);
    let arguments = ["config", "print", "--strict", "--token-keys", &provider.url, "--token-issuer", "tests"];
    let print = command_in_provider_dir(provider, &arguments, variables);
    let RunOutput { code, out, err } = Process::spawn(print).finish(TIMEOUT);
    assert!(
        (code == Some(0)) == expected.is_empty() && err.contains(expected),
        "{variables}: expected {expected:?}: {err}"
    );
    assert!(!out.contains("geheim") && !err.contains("geheim"), "{variables}: {out} {err}");
}

/// The expected results match those of curl 7.88 with OpenSSL.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn server_certificate_verification_matches_curl() {
    let signed = |by: &str| format!("-CA {by}.crt -CAkey {by}.key -addext basicConstraints=CA:FALSE");
    let named = "/CN=x -addext subjectAltName=IP:127.0.0.1";
    let own = "SSL_CERT_FILE=tls.crt";
    let ca = "SSL_CERT_FILE=ca.crt";
    // Each case has the options for the server's certificate, and pairs of an environment and the expected error.
    let cases: [(String, &[(&str, &str)]); 8] = [
        (
            format!("{named} {}", signed("ca")),
            &[
                (ca, ""),
                (own, ""),
                ("CURL_CA_BUNDLE=ca.crt", ""),
                ("SSL_CERT_FILE=marked.crt", ""),
                ("SSL_CERT_FILE=missing", "readable PEM file"),
            ],
        ),
        (named.to_owned(), &[(own, ""), (ca, "TLS failed")]),
        (format!("{named} -addext extendedKeyUsage=clientAuth"), &[(own, "TLS failed")]),
        ("/CN=127.0.0.1".to_owned(), &[(own, "")]),
        ("/CN=other".to_owned(), &[(own, "not valid for name")]),
        ("/CN=127.0.0.1 -addext subjectAltName=DNS:other".to_owned(), &[(own, "not valid for name")]),
        (format!("/CN=127.0.0.1 {}", signed("ca")), &[(ca, ""), ("SSL_CERT_FILE=narrow.crt", "UnknownIssuer")]),
        (format!("/CN=127.0.0.1 {}", signed("narrow")), &[("SSL_CERT_FILE=narrow.crt", "TLS failed")]),
    ];

    for (options, results) in cases {
        let folder = tempfile::tempdir().expect("a folder");
        let narrow = "/CN=narrow -addext nameConstraints=permitted;DNS:corp.test";
        for (name, options) in [("ca", "/CN=ca"), ("narrow", narrow), ("tls", &options)] {
            run_openssl(
                folder.path(),
                &format!("{NEW_CERTIFICATE} -out {name}.crt -keyout {name}.key -subj {options}"),
            );
        }
        let pem = std::fs::read_to_string(folder.path().join("ca.crt")).expect("the authority");
        std::fs::write(folder.path().join("marked.crt"), format!("\u{FEFF}{pem}")).expect("written");

        let provider = Provider::start_in(folder).await;
        for (variables, expected) in results {
            check_key_download(&provider, variables, expected);
        }
    }
}

/// A test cannot sign as a public CA, so this one uses a test CA with the same name. A signature error then shows that
/// the real CA is trusted, and an unknown issuer error shows that it is not.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn private_ca_is_trusted_alongside_public_cas() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = std::fs::read_dir("/etc/ssl/certs").expect("the authorities of the system").flatten();
    let is_pem = |path: &std::path::PathBuf| path.extension().is_some_and(|end| end == "pem" || end == "crt");
    let public = files.map(|file| file.path()).filter(is_pem).min().expect("an authority");
    std::fs::copy(public, folder.path().join("public.crt")).expect("a copy");
    std::fs::create_dir(folder.path().join("own")).expect("a folder");

    run_openssl(folder.path(), &format!("{NEW_CERTIFICATE} -subj /CN=ca -out own/ca.crt -keyout ca.key"));
    run_openssl(folder.path(), "x509 -in public.crt -signkey ca.key -out namesake.crt");
    let sign = "-CA namesake.crt -CAkey ca.key -addext basicConstraints=CA:FALSE";
    run_openssl(folder.path(), &format!("{NEW_CERTIFICATE} -subj /CN=127.0.0.1 {sign} -out tls.crt -keyout tls.key"));
    let provider = Provider::start_in(folder).await;
    let address = provider.url.split("/.well").next().expect("an address");

    for (variables, expected) in [
        ("", "Signature"),
        ("SSL_CERT_FILE=", "Signature"),
        ("SSL_CERT_FILE=own/ca.crt", "Signature"),
        ("SSL_CERT_DIR=own", "Signature"),
        ("SSL_CERT_FILE=own/ca.crt SSL_CERT_DIR=own", "UnknownIssuer"),
    ] {
        check_key_download(&provider, variables, expected);

        // A client command trusts the same CAs, unless RAZZ_CA replaces them.
        let expected = if expected == "Signature" { "signature" } else { "unknown CA" };
        for (more, expected) in [("", expected), ("RAZZ_CA=own/ca.crt", "unknown CA")] {
            let tables =
                command_in_provider_dir(&provider, &["tables", "--connect", address], &format!("{variables} {more}"));
            let ended = Process::spawn(tables).finish(TIMEOUT);
            assert!(ended.err.contains(expected), "{variables} {more}: {}", ended.err);
        }
    }
}

/// Starts a proxy that requires the credentials `geheim:p@ss`. Returns its address and a shared list of the targets of
/// its tunnels.
async fn start_proxy() -> (String, Arc<Mutex<Vec<String>>>) {
    async fn tunnel(socket: TcpStream, targets: Arc<Mutex<Vec<String>>>) -> std::io::Result<()> {
        let mut socket = BufReader::new(socket);
        let mut head = String::new();
        while socket.read_line(&mut head).await? > "\r\n".len() {}
        if !head.starts_with("CONNECT 127.0.0.1:") || !head.contains("Proxy-Authorization: Basic Z2VoZWltOnBAc3M=") {
            return socket.write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n").await;
        }
        let target = head.split(' ').nth(1).expect("a target");
        targets.lock().expect("nobody panics here").push(target.to_owned());
        socket.write_all(b"HTTP/1.0 200 OK\r\n\r\n").await?;
        tokio::io::copy_bidirectional(&mut socket, &mut TcpStream::connect(target).await?).await.map(drop)
    }

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let targets = Arc::default();
    let address = listener.local_addr().expect("an address");
    let shared = Arc::clone(&targets);
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            tokio::spawn(tunnel(socket, Arc::clone(&shared)));
        }
    });
    (address.to_string(), targets)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn proxy_is_used_only_when_explicitly_configured() {
    let provider = Provider::start().await;
    let (address, targets) = start_proxy().await;
    let tunnels = || std::mem::take(&mut *targets.lock().expect("nobody panics here")).len();
    let url = format!("http://geheim:p%40ss@{address}");

    // Each case has the environment, the number of tunnels through the proxy, and a part of the error.
    for (variables, count, expected) in [
        (format!("HTTPS_PROXY={url} RAZZ_HTTPS_PROXY="), 0, ""),
        (format!("https_proxy={url} SSL_CERT_FILE="), 0, "https_proxy is set, but is not used"),
        (format!("RAZZ_HTTPS_PROXY={url} NO_PROXY=*"), 1, ""),
        (format!("RAZZ_HTTPS_PROXY=geheim:p@ss@{address} RAZZ_NO_PROXY=*.corp.test,::1"), 1, ""),
        (format!("RAZZ_HTTPS_PROXY={url} SSL_CERT_FILE="), 1, "TLS failed"),
        (format!("RAZZ_HTTPS_PROXY={url} RAZZ_NO_PROXY=corp.test,127.0.0.0/8"), 0, ""),
        (format!("RAZZ_HTTPS_PROXY=http://geheim@{address} RAZZ_NO_PROXY=*"), 0, ""),
        (format!("RAZZ_HTTPS_PROXY=http://me:geheim@{address}"), 0, "authorization required. The request used"),
        (format!("RAZZ_HTTPS_PROXY=socks5://geheim@{address}"), 0, "--https-proxy: expected"),
        (format!("RAZZ_HTTPS_PROXY={address}:me:geheim"), 0, "--https-proxy: expected"),
        (format!("RAZZ_HTTPS_PROXY={url} RAZZ_NO_PROXY=corp.test:443"), 0, "--no-proxy: expected"),
    ] {
        check_key_download(&provider, &format!("SSL_CERT_FILE=tls.crt {variables}"), expected);
        assert_eq!(tunnels(), count, "{variables}");
    }

    // Reuse the provider as a webhook receiver that closes each connection without responding.
    provider.respond_with(&[String::new()]);
    for (variable, expected) in [("HTTPS_PROXY", "proxy with --https-proxy"), ("RAZZ_HTTPS_PROXY", "request used")] {
        let arguments = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--log", "debug", "--database", variable];
        let mut serve =
            command_in_provider_dir(&provider, &arguments, &format!("SSL_CERT_FILE=tls.crt {variable}={url}"));
        let secrets = serve.get_current_dir().expect("a folder").join("secrets");
        std::fs::write(secrets, format!("whsec_{}", "AQEB".repeat(11))).expect("written");
        serve.args(["--webhook-url", &provider.url, "--webhook-secret-file", "secrets"]);
        let before = provider.request_count();

        let serve = ServeProcess::spawn(serve);
        serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");

        eventually(expected, async || provider.request_count() > before && serve.log().contains(expected)).await;
        assert_eq!(tunnels() > 0, variable == "RAZZ_HTTPS_PROXY");
        // The log has the proxy's user name neither as text nor in Base64.
        assert!(!serve.log().contains("geheim") && !serve.log().contains("Z2VoZWlt"), "{}", serve.log());
    }
}
