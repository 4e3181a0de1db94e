//! Tests the Prometheus endpoint: it exposes every documented metric, and counts each call by method and status.

use std::net::SocketAddr;
use std::time::Duration;

use prost::Message;
use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{ServeProcess, command, free_address};
use support::http2::RawClient;
use support::wait::{WithTimeout, eventually, eventually_within};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use tonic_prost::ProstCodec;

use super::{play_out, seat_and_deal};

const METRIC_NAMES: [&str; 19] = [
    "rpc_server_call_duration_seconds_bucket",
    "razz_refusals_total",
    "razz_commit_batch_size_bucket",
    "razz_commit_duration_seconds_bucket",
    "razz_commit_conflicts_total",
    "razz_hands_finished_total",
    "razz_hands_open",
    "razz_players_seated",
    "razz_streams_open",
    "razz_clocks_expired_total",
    "razz_chips_in_play",
    "razz_cache_size_bytes",
    "razz_cache_tables",
    "razz_rake_total",
    "razz_cash_rake_total",
    "razz_cash_in_play",
    "razz_stderr_dropped_lines_total",
    "razz_settlements_failed_total",
    "razz_connections_closed_total",
];

/// Sends an HTTP request to the metrics endpoint, and returns the response's status line and body.
pub async fn http_request(address: SocketAddr, request: &str) -> (String, String) {
    let mut socket = TcpStream::connect(address).await.expect("somebody listens");
    socket.write_all(format!("{request} HTTP/1.1\r\nHost: x\r\n\r\n").as_bytes()).await.expect("written");
    let mut response = String::new();
    socket.read_to_string(&mut response).with_timeout("the end of the answer").await.expect("text");
    let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
    (head.lines().next().unwrap_or_default().to_owned(), body.to_owned())
}

/// Returns the value of the series with the given name and labels. Panics if more than one series matches.
pub fn metric_value(metrics: &str, name: &str, labels: &[(&str, &str)]) -> Option<i64> {
    let label = |(name, value): &(&str, &str)| format!("{name}=\"{value}\"");
    let labels: Vec<String> = labels.iter().map(label).collect();
    let named = |line: &&str| line.strip_prefix(name).is_some_and(|rest| rest.starts_with(['{', ' ']));
    let mut lines = metrics.lines().filter(named).filter(|line| labels.iter().all(|label| line.contains(label)));
    let line = lines.next()?;
    assert!(lines.next().is_none(), "more than one series {name} {labels:?}: {metrics}");
    line.rsplit(' ').next()?.parse().ok()
}

/// Starts `serve` with a Prometheus endpoint, and returns the process and the endpoint's address.
fn serve_with_metrics(database: &std::path::Path) -> (ServeProcess, SocketAddr) {
    let url = format!("sqlite:{}", database.display());
    let metrics = free_address();
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"]);
    serve.env("RAZZ_METRICS_LISTEN", metrics.to_string());
    (ServeProcess::spawn(serve), metrics)
}

#[tokio::test(flavor = "multi_thread")]
async fn prometheus_endpoint_exposes_all_metrics() {
    let folder = tempfile::tempdir().expect("a folder");
    let (serve, address) = serve_with_metrics(&folder.path().join("x.db"));

    let (head, metrics) = http_request(address, "GET /metrics").await;
    assert_eq!(head, "HTTP/1.1 200 OK");
    // These counters start at 0, so that a rate includes their first event.
    for name in ["razz_commit_conflicts_total", "razz_rake_total"] {
        assert_eq!(metric_value(&metrics, name, &[]), Some(0), "{metrics}");
    }
    for outcome in ["settled", "voided"] {
        assert_eq!(metric_value(&metrics, "razz_hands_finished_total", &[("outcome", outcome)]), Some(0), "{metrics}");
    }

    let mut client = serve.client().await;
    let (players, buy_in) = (6, 500);
    let mut table = seat_and_deal(&mut client, buy_in).await;
    play_out(&mut client, &mut table).await;
    let (_, metrics) = http_request(address, "GET /metrics").await;

    for name in METRIC_NAMES {
        assert!(metrics.lines().any(|line| line.starts_with(name)), "{name} is not in: {metrics}");
    }
    assert_eq!(metric_value(&metrics, "razz_hands_finished_total", &[("outcome", "settled")]), Some(1), "{metrics}");
    let hand = table.get_hand(&mut client, "").await.expect("a hand");
    let stacks: i64 = hand.players.iter().map(|player| player.stack).sum();
    assert_eq!(metric_value(&metrics, "razz_rake_total", &[]), Some(players * buy_in - stacks), "{metrics}");

    for (request, expected) in [("GET /", "404 Not Found"), ("POST /metrics", "405 Method Not Allowed")] {
        assert!(http_request(address, request).await.0.ends_with(expected), "{request}");
    }
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn gauges_include_open_hands_right_after_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let (serve, _) = serve_with_metrics(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    let mut table = seat_and_deal(&mut client, 500).await;
    play_out(&mut client, &mut table).await;
    let hand = table.get_hand(&mut client, "").await.expect("a hand");
    let stacks: i64 = hand.players.iter().map(|player| player.stack).sum();
    table.deal(2).send(&mut client).await.expect("dealt");
    assert_eq!(serve.terminate(), Some(0));

    let (serve, address) = serve_with_metrics(&folder.path().join("x.db"));

    // The gauges are refreshed every 15 seconds, so a value within 10 seconds must come from the refresh at start-up.
    let levels = eventually_within(Duration::from_secs(10), "the gauges", async || {
        let (_, metrics) = http_request(address, "GET /metrics").await;
        metric_value(&metrics, "razz_hands_open", &[]).zip(metric_value(&metrics, "razz_chips_in_play", &[]))
    });
    assert_eq!(levels.await, (1, stacks));
    assert_eq!(metric_value(&http_request(address, "GET /metrics").await.1, "razz_players_seated", &[]), Some(6));
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn stream_counts_as_open_until_its_reader_leaves() {
    let folder = tempfile::tempdir().expect("a folder");
    let (serve, address) = serve_with_metrics(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    let count = async || metric_value(&http_request(address, "GET /metrics").await.1, "razz_streams_open", &[]);

    let feed = client.log.watch_log(razz_dealer::pb::WatchLogRequest::default()).await.expect("a stream");
    client.watch.watch_table(razz_dealer::pb::WatchTableRequest::default()).await.expect_err("no table");
    assert_eq!(count().await, Some(1));

    drop(feed);
    support::wait::eventually("the end of the stream", async || count().await == Some(0)).await;
}

/// Sends a request that never ends, and waits for the server to time it out. Uses a raw client, because a normal
/// client's own timer could fire first.
async fn call_until_deadline(address: SocketAddr, method: &str) {
    let mut raw = RawClient::connect(address, crate::network::DEFAULT_WINDOW).await;
    let call = raw.start_call(method, &[("grpc-timeout", "20m")]).await.expect("a call");
    call.response.with_timeout("an answer").await.expect("the service ends the call");
}

/// Opens a health watch stream, and drops it after the first message.
async fn cancel_health_watch(channel: &Channel) {
    let mut health = HealthClient::new(channel.clone());
    let watch = health.watch(HealthCheckRequest::default()).await.expect("an answer");
    watch.into_inner().message().with_timeout("a message").await.expect("a message").expect("it serves");
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_are_counted_by_method_and_status() {
    let folder = tempfile::tempdir().expect("a folder");
    let (serve, address) = serve_with_metrics(&folder.path().join("x.db"));
    let mut client: Client = serve.client().await;
    let channel = Channel::from_shared(format!("http://{}", serve.addr())).expect("a URI").connect().await;
    let channel = channel.expect("connected");

    let deposit = pb::DepositRequest { player_id: "p".into(), amount: 5, request_id: "d".into(), ..Default::default() };
    client.wallets.deposit(deposit.clone()).await.expect("done");
    client.wallets.deposit(pb::DepositRequest { amount: 0, ..deposit }).await.expect_err("refused");
    for number in 0..3 {
        let mut raw = tonic::client::Grpc::new(channel.clone());
        raw.ready().await.expect("ready");
        let path: PathAndQuery = format!("/razz.dealer.v1.WalletService/Steal{number}").parse().expect("a path");
        let codec = ProstCodec::<pb::DepositRequest, pb::DepositResponse>::default();
        raw.unary(tonic::Request::new(pb::DepositRequest::default()), path, codec).await.expect_err("unknown");
    }
    assert_eq!(pb::DepositRequest::default().encoded_len(), 0);
    cancel_health_watch(&channel).await;
    let deposit = "razz.dealer.v1.WalletService/Deposit";
    call_until_deadline(serve.addr(), deposit).await;

    // Each row has the method, the status, the label `error_type`, and the number of calls.
    let rows = [
        (deposit, "OK", None, 1),
        (deposit, "INVALID_ARGUMENT", None, 1),
        ("grpc.health.v1.Health/Watch", "CANCELLED", None, 1),
        (deposit, "DEADLINE_EXCEEDED", Some("DEADLINE_EXCEEDED"), 1),
        ("_OTHER", "UNIMPLEMENTED", Some("UNIMPLEMENTED"), 3),
    ];
    // Poll, because the service takes a moment to notice that a client has cancelled its call.
    let (counted, metrics) = eventually("a count of each call", async || {
        let metrics = http_request(address, "GET /metrics").await.1;
        let count = |(method, status, error, _): &(&str, &str, Option<&str>, i64)| {
            let mut labels = vec![("rpc_method", *method), ("rpc_response_status_code", *status)];
            labels.extend([("rpc_status_code", *status), ("rpc_system_name", "grpc")]);
            labels.extend(error.map(|error| ("error_type", error)));
            metric_value(&metrics, "rpc_server_call_duration_seconds_count", &labels)
        };
        let counted: Vec<_> = rows.iter().map(count).collect();
        if counted.iter().all(Option::is_some) { Ok((counted, metrics)) } else { Err(metrics) }
    })
    .await;

    assert_eq!(counted, rows.map(|(.., count)| Some(count)), "{metrics}");
    assert!(!metrics.contains("Steal"), "nobody can make series: {metrics}");
    let is_error = |line: &&str| line.contains("error_type");
    assert!(metrics.lines().filter(is_error).all(|line| !line.contains("INVALID_ARGUMENT")), "{metrics}");
    let refusal = [("reason", "FIELD_INVALID"), ("rpc_method", deposit)];
    assert_eq!(metric_value(&metrics, "razz_refusals_total", &refusal), Some(1), "{metrics}");
    assert!(!metrics.contains("METHOD_NOT_FOUND"), "an error is no refusal: {metrics}");

    drop((client, channel));
    assert_eq!(serve.terminate(), Some(0));
}
