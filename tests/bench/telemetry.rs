//! Measures the cost of telemetry by running the same load against `serve` with and without a collector. The dealer
//! inherits environment variables such as `OTEL_TRACES_SAMPLER`.
//!
//! `cargo bench -p razz-dealer-bench --bench telemetry [-- PAIRS]`

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::process::{Command, Stdio};

use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde_json::Value;
use support::command::program;
use tokio::net::TcpListener;

/// The result of one run.
struct Measurement {
    acts_per_second: f64,
    /// The CPU time of the dealer process, in microseconds per action.
    cpu: f64,
}

fn main() {
    let pairs = std::env::args().filter_map(|arg| arg.parse().ok()).next_back().unwrap_or(6);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let collector = runtime.block_on(start_collector());
    let endpoint = format!("http://{collector}");
    let mut ratios = Vec::new();
    for pair in 0..pairs {
        // Alternate which configuration runs first.
        let (without, with) = if pair % 2 == 0 {
            let without = measure_load(None);
            (without, measure_load(Some(&endpoint)))
        } else {
            let with = measure_load(Some(&endpoint));
            (measure_load(None), with)
        };
        ratios.push(with.acts_per_second / without.acts_per_second);
        println!(
            "without {:.0} acts/s, {:.1} us of CPU an act; with {:.0} acts/s, {:.1} us: ratio {:.3}",
            without.acts_per_second,
            without.cpu,
            with.acts_per_second,
            with.cpu,
            ratios[ratios.len() - 1]
        );
    }
    ratios.sort_by(f64::total_cmp);
    let middle = ratios.len() / 2;
    let median = if ratios.len() % 2 == 0 { f64::midpoint(ratios[middle - 1], ratios[middle]) } else { ratios[middle] };
    println!("median ratio {median:.3}");
}

/// Starts a collector that discards every export without decoding it, so that it uses as little CPU as possible.
async fn start_collector() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let connection = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
            tokio::spawn(connection.serve_connection(TokioIo::new(stream), hyper::service::service_fn(discard_export)));
        }
    });
    address
}

async fn discard_export(
    request: Request<Incoming>,
) -> Result<Response<impl hyper::body::Body<Data = Bytes, Error = !>>, hyper::Error> {
    let mut body = request.into_body();
    while let Some(frame) = body.frame().await {
        frame?;
    }
    let mut status = HeaderMap::new();
    status.insert("grpc-status", hyper::header::HeaderValue::from_static("0"));
    // Five zero bytes are the gRPC frame of an empty message.
    let message = Full::new(Bytes::from_static(&[0; 5])).with_trailers(std::future::ready(Some(Ok(status))));
    let mut response = Response::new(message);
    response.headers_mut().insert("content-type", hyper::header::HeaderValue::from_static("application/grpc"));
    Ok(response)
}

/// Starts a dealer on a new database, and plays at 64 tables for eight seconds.
fn measure_load(collector: Option<&str>) -> Measurement {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let mut serve = Command::new(program());
    serve.args(["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"]);
    serve.args(collector.iter().flat_map(|endpoint| ["--otlp-endpoint", endpoint]));
    let mut serve = serve.stderr(Stdio::piped()).spawn().expect("it starts");
    let mut log = BufReader::new(serve.stderr.take().expect("piped")).lines();
    let address = loop {
        let line: Value = serde_json::from_str(&log.next().expect("a line").expect("text")).expect("JSON");
        if let Some(address) = line["fields"]["address"].as_str() {
            break address.to_owned();
        }
    };
    std::thread::spawn(move || log.for_each(drop));
    let mut load = Command::new(program());
    load.args(["load", "--connect", &address, "--tables", "64", "--seconds", "8", "--json"]);
    let output = load.output().expect("it ends");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let acts_per_second = report["acts_per_second"].as_f64().expect("a number");
    // The CPU time includes one second of warm-up, so count the actions of nine seconds.
    let acts = acts_per_second * 9.0;
    let cpu = process_cpu_micros(serve.id()) / acts;
    let stopped = Command::new("sh").args(["-c", &format!("kill -TERM {}", serve.id())]).status();
    assert!(stopped.expect("a shell").success());
    assert!(serve.wait().expect("gone").success());
    Measurement { acts_per_second, cpu }
}

/// Returns the CPU time of a process so far, in microseconds. Linux counts it in hundredths of a second.
fn process_cpu_micros(process: u32) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).expect("the process");
    let (_, fields) = stat.rsplit_once(')').expect("a name in parentheses");
    let used = fields.split_whitespace().skip(11).take(2);
    used.map(|ticks| ticks.parse::<f64>().expect("a number") * 10_000.0).sum()
}
