//! Tests the export of all three signals as `http/protobuf`.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use prost::Message;
use razz_dealer::internal::trust::crypto_provider;
use support::collector::Collector;
use support::command::{ServeProcess, free_address};
use support::http2::Stream;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig};

use super::tls::self_signed_certificate;
use super::variables::{received_signals, run_once, serve_with};

#[derive(Clone, Default)]
struct HttpCollector {
    received: Collector,
    /// The target of each request, followed by the values of its header `key`.
    requests: Arc<Mutex<BTreeSet<String>>>,
}

impl HttpCollector {
    async fn start(tls: Option<TlsAcceptor>) -> (HttpCollector, SocketAddr) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let collector = HttpCollector::default();

        let shared = collector.clone();
        let service = service_fn(move |request| shared.clone().receive(request));
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let socket: Box<dyn Stream> = if let Some(tls) = &tls {
                    let Ok(socket) = tls.accept(socket).await else { continue };
                    Box::new(socket)
                } else {
                    Box::new(socket)
                };
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service.clone()));
            }
        });
        (collector, address)
    }

    async fn receive(self, request: Request<Incoming>) -> Result<Response<String>, !> {
        let (head, body) = request.into_parts();
        assert!(head.method == "POST" && head.headers["content-type"] == "application/x-protobuf", "{head:?}");
        let body = body.collect().await.expect("a body").to_bytes();

        let Collector { traces, metrics, logs } = &self.received;
        match head.uri.path().rsplit('/').next() {
            Some("traces") => traces.lock().expect("kept").push(Message::decode(body).expect("traces")),
            Some("metrics") => metrics.lock().expect("kept").push(Message::decode(body).expect("metrics")),
            _ => logs.lock().expect("kept").push(Message::decode(body).expect("logs")),
        }

        let keys: String = head.headers.get_all("key").iter().map(|key| key.to_str().expect("text")).collect();
        self.requests.lock().expect("kept").insert(format!("{}{keys}", head.uri));
        Ok(Response::default())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn signals_are_posted_to_their_paths() {
    // Each row has the variables, the requests over HTTP, and the signals that arrive over HTTP and over gRPC.
    for (variables, requests, signals) in [
        ("*_ENDPOINT=@H *_PROTOCOL=http/protobuf", "/v1/logs /v1/metrics /v1/traces", ["tml", ""]),
        (
            "*_ENDPOINT=@H/a/?b *_PROTOCOL=HTTP/Protobuf *_LOGS_ENDPOINT=@H *_COMPRESSION=gzip *_TIMEOUT=0 \
             *_HEADERS=key=%2Ball *_METRICS_HEADERS= *_TRACES_HEADERS=key=+own",
            "/+all /a/v1/metrics?b+all /a/v1/traces?b+own",
            ["tml", ""],
        ),
        ("*_ENDPOINT=@G *_TRACES_ENDPOINT=@H/traces *_TRACES_PROTOCOL=http/protobuf", "/traces", ["t", "ml"]),
    ] {
        let (http, http_address) = HttpCollector::start(None).await;
        let (grpc, grpc_address) = Collector::start().await;
        let given = variables.replace("@H", &format!("http://{http_address}"));
        let (_folder, serve) = serve_with(&given.replace("@G", &format!("http://{grpc_address}")));

        run_once(serve).await;

        assert_eq!([&http.received, &grpc].map(received_signals), signals, "{variables}");
        assert_eq!(Vec::from_iter(http.requests.lock().expect("kept").clone()).join(" "), requests);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn https_uses_the_given_authority_and_client_certificate() {
    let folder = tempfile::tempdir().expect("a folder");
    let [server, client] = ["server", "client"].map(|name| {
        self_signed_certificate(folder.path(), name);
        CertificateDer::from_pem_file(folder.path().join(name)).expect("a certificate")
    });
    let mut clients = RootCertStore::empty();
    clients.add(client).expect("a root");
    let verifier =
        WebPkiClientVerifier::builder_with_provider(clients.into(), crypto_provider()).build().expect("a verifier");
    let key = PrivateKeyDer::from_pem_file(folder.path().join("server.key")).expect("a key");
    let tls =
        ServerConfig::builder_with_provider(crypto_provider()).with_safe_default_protocol_versions().expect("TLS");
    let tls = tls.with_client_cert_verifier(verifier).with_single_cert(vec![server], key);
    let tls = TlsAcceptor::from(Arc::new(tls.expect("TLS")));

    for (trusted, expected) in [("server", "tml"), ("client", "")] {
        let (http, address) = HttpCollector::start(Some(tls.clone())).await;
        let (_folder, mut serve) = serve_with(&format!("*_ENDPOINT=https://{address} *_PROTOCOL=http/protobuf"));
        for (name, file) in [("CERTIFICATE", trusted), ("CLIENT_CERTIFICATE", "client"), ("CLIENT_KEY", "client.key")] {
            serve.env(format!("OTEL_EXPORTER_OTLP_{name}"), folder.path().join(file));
        }

        run_once(serve).await;

        assert_eq!(received_signals(&http.received), expected);
    }
}

#[test]
fn unreachable_collector_is_logged_without_secrets() {
    let variables =
        format!("*_ENDPOINT=http://me:SECRET@{}/?SECRET *_PROTOCOL=http/protobuf *_HEADERS=a=SECRET", free_address());
    let (_folder, serve) = serve_with(&variables);

    let serve = ServeProcess::spawn(serve);

    serve.wait_for_log("the password in the collector's URL is ignored");
    serve.wait_for_log("the server cannot be reached");
    assert!(!serve.log().contains("SECRET"), "{}", serve.log());
}
