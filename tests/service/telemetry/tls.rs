//! Tests that a collector that uses TLS receives telemetry only if its certificate is trusted.

use std::path::Path;
use std::process::Command;

use support::collector::Collector;
use support::command::{OutputWithTimeout, ServeProcess};
use tonic::transport::{Identity, Server, ServerTlsConfig};

use super::serve_with_collector;

/// Creates a self-signed certificate for 127.0.0.1.
pub fn self_signed_certificate(folder: &Path, name: &str) -> Identity {
    let certificate = folder.join(name);
    let key = folder.join(format!("{name}.key"));
    let mut make = Command::new("openssl");
    make.args(["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"]);
    make.args(["-subj", "/CN=collector", "-addext", "subjectAltName=IP:127.0.0.1"]);
    make.args(["-addext", "basicConstraints=critical,CA:FALSE"]).arg("-out").arg(&certificate).arg("-keyout").arg(&key);
    let ended = make.output_with_timeout().expect("openssl");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    let read = |path| std::fs::read(path).expect("it was made");
    Identity::from_pem(read(&certificate), read(&key))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn telemetry_is_sent_only_to_trusted_collector() {
    let folder = tempfile::tempdir().expect("a folder");
    let identity = self_signed_certificate(folder.path(), "good");
    self_signed_certificate(folder.path(), "other");
    let tls = ServerTlsConfig::new().identity(identity);
    let (received, collector) = Collector::start_with(Server::builder().tls_config(tls).expect("TLS")).await;

    let system = "SSL_CERT_FILE";
    let own = "OTEL_EXPORTER_OTLP_CERTIFICATE";
    for (variable, trusted) in [(system, "other"), (own, "other"), (system, "good"), (own, "good")] {
        received.logs.lock().expect("kept").clear();
        let mut serve = serve_with_collector(&folder.path().join("x.db"), collector);
        serve.args(["--otlp-endpoint", &format!("https://{collector}")]).env(variable, folder.path().join(trusted));

        assert_eq!(ServeProcess::spawn(serve).terminate(), Some(0));
        assert_eq!(!received.log_records().is_empty(), trusted == "good", "{variable}: {trusted}");
    }
}
