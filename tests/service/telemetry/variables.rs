//! Tests that the standard OpenTelemetry environment variables control where each signal is exported.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::{Arc, Mutex};

use support::collector::{Collector, attribute_text};
use support::command::{Process, ServeProcess, command, free_address};
use support::wait::{TIMEOUT, WithTimeout};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::Request;
use tonic::service::InterceptorLayer;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;

/// Builds a `serve` command with variables such as `SDK_DISABLED=true`. Each name is prefixed with `OTEL_`, and `*`
/// stands for `EXPORTER_OTLP`.
pub fn serve_with(variables: &str) -> (TempDir, Command) {
    let folder = tempfile::tempdir().expect("a folder");
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", "sqlite:x.db", "--log-json"]);
    serve.current_dir(folder.path()).env("OTEL_TRACES_SAMPLER", "Always_On");
    for (name, value) in variables.split(' ').filter_map(|pair| pair.split_once('=')) {
        serve.env(format!("OTEL_{}", name.replace('*', "EXPORTER_OTLP")), value);
    }
    (folder, serve)
}

/// Starts the service, makes one call, and stops it. Returns the log output from before the shutdown.
pub async fn run_once(serve: Command) -> String {
    let serve = ServeProcess::spawn(serve);
    let request = razz_dealer::pb::GetServerInfoRequest {};
    serve.client().await.server.get_server_info(request).await.expect("an answer");
    let log = serve.log();
    assert_eq!(tokio::task::spawn_blocking(|| serve.terminate()).await.expect("it ends"), Some(0), "{log}");
    log
}

/// Returns the initials of the signals received: `t` for traces, `m` for metrics and `l` for logs.
pub fn received_signals(received: &Collector) -> String {
    let all =
        [("t", received.spans().len()), ("m", received.last_metrics().len()), ("l", received.log_records().len())];
    all.iter().filter(|(_, count)| *count > 0).map(|(initial, _)| *initial).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn otel_variables_select_where_traces_metrics_and_logs_are_sent() {
    // Each row holds the variables, the signals expected at collectors A and B, and the expected warning.
    for (variables, at_a, at_b, warning) in [
        ("*_ENDPOINT=@A SDK_DISABLED=TRUE *_LOGS_ENDPOINT=@B *_PROTOCOL=http/protobuf", "", "", ""),
        ("*_ENDPOINT=@A SDK_DISABLED=1", "tml", "", "OTEL_SDK_DISABLED"),
        ("*_ENDPOINT=@A SDK_DISABLED= LOGS_EXPORTER= *_TRACES_ENDPOINT= *_PROTOCOL=", "tml", "", ""),
        ("*_ENDPOINT=@A TRACES_EXPORTER=None *_TRACES_PROTOCOL=http/json LOGS_EXPORTER=OTLP", "ml", "", ""),
        ("*_ENDPOINT=@A METRICS_EXPORTER=none LOGS_EXPORTER=none", "t", "", ""),
        ("*_ENDPOINT=@A METRICS_EXPORTER=prometheus LOGS_EXPORTER=console,otlp", "tl", "", "--metrics-listen"),
        ("*_ENDPOINT=@A *_METRICS_ENDPOINT=@B *_PROTOCOL=udp", "tl", "m", "OTEL_EXPORTER_OTLP_PROTOCOL"),
        ("*_TRACES_ENDPOINT=@A *_PROTOCOL=http/protobuf *_TRACES_PROTOCOL=GRPC", "t", "", ""),
        ("*_METRICS_ENDPOINT=@A *_LOGS_ENDPOINT=@B", "m", "l", ""),
        ("*_ENDPOINT=@A TRACES_SAMPLER=ALWAYS_OFF", "ml", "", ""),
        ("*_PROTOCOL=http/protobuf TRACES_EXPORTER=otlp", "", "", ""),
        ("*_ENDPOINT=@A *_TIMEOUT=0 PROPAGATORS=TraceContext,baggage", "tml", "", ""),
        ("*_ENDPOINT=@A *_TIMEOUT=10s", "tml", "", "OTEL_EXPORTER_OTLP_TIMEOUT"),
        ("*_ENDPOINT=@A BSP_MAX_QUEUE_SIZE=0", "tml", "", "OTEL_BSP_MAX_QUEUE_SIZE"),
        ("*_ENDPOINT=@A METRIC_EXPORT_INTERVAL=1s", "tml", "", "OTEL_METRIC_EXPORT_INTERVAL"),
        ("*_ENDPOINT=@A PROPAGATORS=b3", "tml", "", "OTEL_PROPAGATORS"),
        ("*_ENDPOINT=@A ATTRIBUTE_COUNT_LIMIT=5", "tml", "", "OTEL_ATTRIBUTE_COUNT_LIMIT"),
    ] {
        let (a, address_a) = Collector::start().await;
        let (b, address_b) = Collector::start().await;
        let given = variables.replace("@A", &format!("http://{address_a}"));
        let (_folder, serve) = serve_with(&given.replace("@B", &format!("http://{address_b}")));

        let log = run_once(serve).await;

        assert_eq!((&received_signals(&a)[..], &received_signals(&b)[..]), (at_a, at_b), "{variables}");
        assert!(log.contains(warning), "{variables}: {log}");
        assert_eq!(log.contains("not supported"), !warning.is_empty(), "{variables}: {log}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn resource_is_percent_decoded_and_json_call_is_reported_as_connect() {
    let (received, collector) = Collector::start().await;
    let attributes = "RESOURCE_ATTRIBUTES=team=a%2Cb%20c+d,broken,k%3D=1,service.name=";
    let (_folder, mut serve) = serve_with(&format!("*_ENDPOINT=http://{collector} PROPAGATORS=none {attributes}"));
    serve.arg("--http-json");
    let serve = ServeProcess::spawn(serve);

    let request = format!(
        "POST /razz.dealer.v1.TableService/GetTable HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\n\
         traceparent: 00-{}-{}-01\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{{}}",
        serve.addr(),
        "1".repeat(32),
        "1".repeat(16)
    );

    let mut socket = TcpStream::connect(serve.addr()).await.expect("serve listens");
    socket.write_all(request.as_bytes()).await.expect("sent");
    socket.read_to_end(&mut Vec::new()).with_timeout("the response").await.expect("read");
    serve.wait_for_log("member 2 of OTEL_RESOURCE_ATTRIBUTES is ignored");
    assert_eq!(tokio::task::spawn_blocking(|| serve.terminate()).await.expect("it ends"), Some(0));

    let resource = received.traces.lock().expect("no panic")[0].resource_spans[0].resource.clone().expect("a resource");
    let values = ["team", "k=", "service.name"].map(|name| attribute_text(&resource.attributes, name));
    assert_eq!(values, ["a,b c+d", "1", "razz-dealer"]);

    let span = received.spans().pop().expect("a span");
    let names = ["rpc.system.name", "rpc.status_code", "rpc.response.status_code"];
    let values = names.map(|name| attribute_text(&span.attributes, name));
    assert_eq!(values, ["connectrpc", "invalid_argument", "INVALID_ARGUMENT"]);
    assert!(span.parent_span_id.is_empty(), "no propagator reads the header: {span:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn prometheus_endpoint_ignores_otel_variables() {
    let address = free_address();
    let (_folder, mut serve) = serve_with("SDK_DISABLED=true METRICS_EXPORTER=none");
    serve.args(["--metrics-listen", &address.to_string()]);
    let _serve = ServeProcess::spawn(serve);
    assert!(super::prometheus::http_request(address, "GET /metrics").await.1.contains("razz_rake_total"));
}

#[test]
fn invalid_otel_setting_is_rejected_with_variable_name() {
    // The last `@` in each case stands for an address.
    for (variables, words) in [
        ("*_ENDPOINT=http://@ *_PROTOCOL=http/json", "OTLP_PROTOCOL: http/json is not supported"),
        ("*_LOGS_ENDPOINT=http://@ *_LOGS_PROTOCOL=HTTP/JSON", "LOGS_PROTOCOL: http/json is not supported"),
        ("*_TRACES_ENDPOINT=tcp://me:SECRET@@", "TRACES_ENDPOINT: expected http://HOST:PORT"),
        ("*_ENDPOINT=https://@ *_CERTIFICATE=missing.pem", "OTLP_CERTIFICATE: missing.pem"),
        ("*_ENDPOINT=https://@ *_CLIENT_KEY=key.pem", "CLIENT_CERTIFICATE too"),
    ] {
        let (before, after) = variables.rsplit_once('@').expect("an address");
        let (_folder, serve) = serve_with(&format!("{before}{}{after}", free_address()));
        let ended = Process::spawn(serve).finish(TIMEOUT);
        assert_eq!((ended.code, ended.err.matches(words).count()), (Some(2), 1), "{}", ended.err);
        assert!(!ended.err.contains("SECRET"), "{}", ended.err);
    }
}

/// Starts a collector that only records the values of the `key` header in each call.
fn start_header_collector() -> (Arc<Mutex<Vec<String>>>, SocketAddr) {
    let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).expect("a port");
    let seen = Arc::<Mutex<Vec<String>>>::default();
    let address = incoming.local_addr().expect("an address");
    let noted = Arc::clone(&seen);
    let note = InterceptorLayer::new(move |request: Request<()>| {
        let values = request.metadata().get_all("key").iter().map(|value| value.to_str().expect("text"));
        noted.lock().expect("nobody panics here").push(values.collect::<Vec<_>>().join("|"));
        Ok(request)
    });
    tokio::spawn(
        Server::builder().layer(note).add_routes(tonic::service::Routes::default()).serve_with_incoming(incoming),
    );
    (seen, address)
}

#[tokio::test(flavor = "multi_thread")]
async fn per_signal_headers_override_common_headers() {
    let (seen, address) = start_header_collector();
    let headers = "*_HEADERS=other=1,key=a+b%20c&= *_METRICS_HEADERS= *_TRACES_HEADERS=key=traces LOGS_EXPORTER=none";
    let (_folder, serve) = serve_with(&format!("*_ENDPOINT=http://{address} {headers}"));

    run_once(serve).await;

    let mut seen = seen.lock().expect("nobody panics here").clone();
    seen.sort();
    seen.dedup();
    assert_eq!(seen, ["a+b c&=", "traces"]);
}
