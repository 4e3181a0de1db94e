//! Tests that a collector that uses TLS receives telemetry only if its certificate is trusted.

use std::path::Path;
use std::process::Command;

use support::collector::Received;
use support::command::{OutputInTime, Serve};
use tonic::transport::{Identity, Server, ServerTlsConfig};

use super::serve;

/// Creates a self-signed certificate for 127.0.0.1.
fn certificate(folder: &Path, name: &str) -> Identity {
    let (certificate, key) = (folder.join(name), folder.join(format!("{name}.key")));
    let mut make = Command::new("openssl");
    make.args(["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"]);
    make.args(["-subj", "/CN=collector", "-addext", "subjectAltName=IP:127.0.0.1"]);
    make.args(["-addext", "basicConstraints=critical,CA:FALSE"]).arg("-out").arg(&certificate).arg("-keyout").arg(&key);
    let ended = make.output_in_time().expect("openssl");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    let read = |path| std::fs::read(path).expect("it was made");
    Identity::from_pem(read(&certificate), read(&key))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn only_a_collector_with_a_good_certificate_is_told() {
    let folder = tempfile::tempdir().expect("a folder");
    let identity = certificate(folder.path(), "good");
    certificate(folder.path(), "other");
    let tls = ServerTlsConfig::new().identity(identity);
    let (received, collector) = Received::over(Server::builder().tls_config(tls).expect("TLS")).await;
    let (system, own) = ("SSL_CERT_FILE", "OTEL_EXPORTER_OTLP_CERTIFICATE");
    for (variable, trusted) in [(system, "other"), (own, "other"), (system, "good"), (own, "good")] {
        received.logs.lock().expect("kept").clear();
        let mut serve = serve(&folder.path().join("x.db"), collector);
        serve.args(["--otlp-endpoint", &format!("https://{collector}")]).env(variable, folder.path().join(trusted));
        assert_eq!(Serve::spawn(serve).terminate(), Some(0));
        assert_eq!(!received.lines().is_empty(), trusted == "good", "{variable}: {trusted}");
    }
}
