//! Compares the dealer's CPU time per action over JSON and over gRPC, and times the start of the sandbox. Linux only.
//!
//! Run with `cargo bench -p razz-dealer-bench --bench json -- DEALER URL`, where `URL` is an empty database.

use std::process::Stdio;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper::body::Bytes;
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor};
use razz_dealer::client::Client;
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use razz_dealer::world::Stopwatch;
use serde_json::json;
use support::command::{ServeProcess, command_for, lines_with_timeout};
use support::six_max::{self, NO_DELAY, Reply, SixMaxTable, send_ok, set_up_table};

const TABLES: u8 = 64;
const ROUNDS: usize = 5;
const RUN_TIME: Duration = Duration::from_secs(4);

struct JsonClient {
    http: HttpClient<HttpConnector, Full<Bytes>>,
    url: String,
    response: MessageDescriptor,
}

impl JsonClient {
    fn new(serve: &ServeProcess, is_http2: bool) -> JsonClient {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
        JsonClient {
            http: HttpClient::builder(TokioExecutor::new()).http2_only(is_http2).build(connector),
            url: format!("http://{}/razz.dealer.v1.DealerService/Act", serve.addr()),
            response: pool.get_message_by_name("razz.dealer.v1.ActResponse").expect("a message"),
        }
    }

    async fn act(&self, act: &pb::ActRequest) -> Reply {
        let body = json!({
            "handId": act.hand_id,
            "playerId": act.player_id,
            "action": act.action().as_str_name(),
            "expectedSeq": act.expected_seq,
            "requestId": act.request_id,
        });
        let request = Request::post(&self.url).header("content-type", "application/json").body(body.to_string().into());
        let response = self.http.request(request.expect("a request")).await.expect("a response");
        let text = response.collect().await.expect("a body").to_bytes();
        let message =
            DynamicMessage::deserialize(self.response.clone(), &mut serde_json::Deserializer::from_slice(&text));
        Reply::with_hand(message.expect("no error").transcode_to::<pb::ActResponse>().expect("the same type").hand)
    }
}

struct Table {
    requests: SixMaxTable,
    bots: Bots,
    last: Reply,
}

impl Table {
    /// Plays hands for `RUN_TIME`, and returns the number of actions. Deals always use gRPC.
    async fn play(&mut self, mut grpc: Client, json: Option<&JsonClient>) -> u32 {
        let start = Stopwatch::start();
        let mut actions = 0;
        while start.elapsed() < RUN_TIME {
            let request = six_max::next_request(&mut self.requests, &mut self.bots, &self.last);
            actions += u32::from(matches!(request, six_max::Request::Act(_)));
            self.last = match (&request, json) {
                (six_max::Request::Act(act), Some(json)) => json.act(act).await,
                _ => send_ok(&mut grpc, &request).await,
            };
        }
        actions
    }
}

fn cpu_micros(serve: &ServeProcess) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", serve.pid())).expect("a process");
    let user_and_system = stat.rsplit_once(") ").expect("its name").1.split(' ').skip(11).take(2);
    user_and_system.map(|ticks| 10_000.0 * ticks.parse::<f64>().expect("a number")).sum()
}

fn sandbox_start_millis(dealer: &str) -> f64 {
    let start = Stopwatch::start();
    let mut command = command_for(dealer, &["sandbox", "--until-stdin-closes"]);
    let mut sandbox =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("started");
    lines_with_timeout(sandbox.stdout.take().expect("a pipe")).next().expect("the address");
    let millis = start.elapsed().as_secs_f64() * 1000.0;
    assert!(sandbox.wait().expect("it ends").success());
    millis
}

fn format_median_and_range(mut values: [f64; ROUNDS]) -> String {
    values.sort_by(f64::total_cmp);
    format!("{:.2} ({:.2} to {:.2})", values[ROUNDS / 2], values[0], values[ROUNDS - 1])
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let [dealer, url] = &arguments[..] else { return println!("expected DEALER and the URL of an empty database") };
    println!(
        "start of the sandbox: {} ms",
        format_median_and_range([dealer.as_str(); ROUNDS].map(sandbox_start_millis))
    );
    let folder = tempfile::tempdir().expect("a folder");
    let key = folder.path().join("key").display().to_string();
    assert!(command_for(dealer, &["keys", "new", &key]).output().expect("started").status.success());
    let mut command = command_for(dealer, &["serve", "--listen=127.0.0.1:0", "--http-json", "--log-json", "--migrate"]);
    command.args(["--database", url, "--key-file", &key]);
    let serve = ServeProcess::spawn(command);
    let mut grpc = serve.client().await;
    let mut tables = Vec::new();
    for number in 0..TABLES {
        let mut requests = SixMaxTable::new(number, 1_000_000, NO_DELAY);
        set_up_table(&mut grpc, &mut requests).await;
        let last = send_ok(&mut grpc, &requests.deal(1)).await;
        tables.push(Table { requests, bots: Bots::new(number.into()), last });
    }
    let [http1, http2] = [false, true].map(|is_http2| JsonClient::new(&serve, is_http2));
    let sides = [("gRPC", None), ("JSON over HTTP/1.1", Some(&http1)), ("JSON over HTTP/2", Some(&http2))];
    let mut rounds = [[0.0; 3]; ROUNDS];
    for (number, costs) in rounds.iter_mut().enumerate() {
        for side in if number % 2 == 0 { [0, 1, 2] } else { [2, 1, 0] } {
            let before = cpu_micros(&serve);
            let games = tables.iter_mut().map(|table| table.play(grpc.clone(), sides[side].1));
            let actions: u32 = futures_util::future::join_all(games).await.iter().sum();
            costs[side] = (cpu_micros(&serve) - before) / f64::from(actions);
        }
    }
    for (side, (name, _)) in sides.iter().enumerate() {
        let cost = rounds.map(|costs| costs[side]);
        let ratio = rounds.map(|costs| costs[side] / costs[0]);
        println!(
            "{name}: {} µs of CPU per action, ratio {}",
            format_median_and_range(cost),
            format_median_and_range(ratio)
        );
    }
}
