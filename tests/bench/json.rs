//! Compares JSON with gRPC: the dealer's CPU time per action and per watcher, and its memory for a large page. Also
//! times the start of the sandbox. Linux only.
//!
//! Run with `cargo bench -p razz-dealer-bench --bench json -- DEALER URL`, where `URL` is an empty database.

use std::process::Stdio;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper::body::{Bytes, Incoming};
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor};
use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::world::Stopwatch;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::command::{ServeProcess, command_for, lines_with_timeout};
use support::requests::create_large_tables;
use support::six_max::{self, NO_DELAY, Reply, SixMaxTable, send_ok, set_up_table};
use tokio::task::JoinSet;
use tokio::time::sleep;

const TABLES: u8 = 64;
const WATCHERS: u32 = 200;
const WATCHED_COMMANDS: u32 = 150;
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
            url: format!("http://{}/razz.dealer.v1.", serve.addr()),
            response: pool.get_message_by_name("razz.dealer.v1.ActResponse").expect("a message"),
        }
    }

    async fn post(&self, method: &str, body: &Value) -> Incoming {
        let request = Request::post([&self.url, method].concat()).header("content-type", "application/json");
        let response = self.http.request(request.body(body.to_string().into()).expect("a request")).await;
        let response = response.expect("a response");
        assert_eq!(response.status(), 200);
        response.into_body()
    }

    async fn act(&self, act: &pb::ActRequest) -> Reply {
        let body = json!({
            "handId": act.hand_id,
            "playerId": act.player_id,
            "action": act.action().as_str_name(),
            "expectedSeq": act.expected_seq,
            "requestId": act.request_id,
        });
        let text = self.post("DealerService/Act", &body).await.collect().await.expect("a body").to_bytes();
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
    10_000.0 * f64::from(serve.cpu_ticks())
}

/// Plays at `table` while `WATCHERS` spectators watch, each on a connection of its own. Returns the dealer's CPU time
/// per message. `is_http2` selects the transport of server-sent events, or is `None` for gRPC.
async fn measure_watchers(serve: &ServeProcess, table: &mut Table, is_http2: Option<bool>) -> f64 {
    let request = pb::WatchTableRequest { table_id: table.requests.id.clone(), ..Default::default() };
    let mut watchers = JoinSet::new();
    for _ in 0..WATCHERS {
        if let Some(is_http2) = is_http2 {
            let body = json!({ "tableId": request.table_id });
            let mut events = JsonClient::new(serve, is_http2).post("WatchService/WatchTable", &body).await;
            watchers.spawn(async move { while events.frame().await.is_some() {} });
        } else {
            let mut updates =
                serve.client().await.watch.watch_table(request.clone()).await.expect("a stream").into_inner();
            watchers.spawn(async move { while let Ok(Some(_)) = updates.message().await {} });
        }
    }
    let mut grpc = serve.client().await;
    let before = cpu_micros(serve);
    for _ in 0..WATCHED_COMMANDS {
        let request = six_max::next_request(&mut table.requests, &mut table.bots, &table.last);
        table.last = send_ok(&mut grpc, &request).await;
        // Let every watcher catch up, because messages that queue up are cheaper to send.
        sleep(Duration::from_millis(25)).await;
    }
    assert!(watchers.try_join_next().is_none(), "a stream has ended");
    (cpu_micros(serve) - before) / f64::from(WATCHERS * WATCHED_COMMANDS)
}

/// Prints how far one page of large tables raises the memory of a new dealer. An old one would reuse its free memory.
async fn measure_page(start_dealer: impl Fn() -> ServeProcess) {
    let mut rounds = [[0.0; 2]; ROUNDS];
    for costs in &mut rounds {
        for (is_json, cost) in [false, true].into_iter().zip(costs) {
            let serve = start_dealer();
            let mut grpc = serve.client().await;
            let read = async {
                if is_json {
                    let body = json!({ "pageSize": 1000, "allCurrencies": true });
                    let page = JsonClient::new(&serve, false).post("TableService/ListTables", &body).await;
                    page.collect().await.expect("a page");
                } else {
                    let request = pb::ListTablesRequest { page_size: 1000, all_currencies: true, ..Default::default() };
                    grpc.tables.list_tables(request).await.expect("a page");
                }
            };
            *cost = f64::from(u32::try_from(serve.measure_peak_growth(read).await).expect("under 4 GB")) / 1e6;
        }
    }
    for (side, name) in ["gRPC", "JSON"].iter().enumerate() {
        println!("{name}: {} MB for a page of 700 tables", format_median_and_range(rounds.map(|costs| costs[side])));
    }
}

/// Measures each of three sides once per round, in alternating order, and compares them with the first.
async fn compare(names: [&str; 3], unit: &str, mut measure: impl AsyncFnMut(usize) -> f64) {
    let mut rounds = [[0.0; 3]; ROUNDS];
    for (number, costs) in rounds.iter_mut().enumerate() {
        for side in if number % 2 == 0 { [0, 1, 2] } else { [2, 1, 0] } {
            costs[side] = measure(side).await;
        }
    }
    for (side, name) in names.iter().enumerate() {
        let cost = format_median_and_range(rounds.map(|costs| costs[side]));
        let ratio = format_median_and_range(rounds.map(|costs| costs[side] / costs[0]));
        println!("{name}: {cost} µs of CPU per {unit}, ratio {ratio}");
    }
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
    let options =
        ["--listen=127.0.0.1:0", "--http-json", "--log-json", "--migrate", "--database", url, "--key-file", &key];
    let start_dealer = || ServeProcess::spawn(command_for(dealer, &[&["serve"][..], &options].concat()));
    let serve = start_dealer();
    let mut grpc = serve.client().await;
    let mut tables = Vec::new();
    for number in 0..TABLES {
        let mut requests = SixMaxTable::new(number, 1_000_000, NO_DELAY);
        set_up_table(&mut grpc, &mut requests).await;
        let last = send_ok(&mut grpc, &requests.deal(1)).await;
        tables.push(Table { requests, bots: Bots::new(number.into()), last });
    }
    let [http1, http2] = [false, true].map(|is_http2| JsonClient::new(&serve, is_http2));
    compare(["gRPC", "JSON over HTTP/1.1", "JSON over HTTP/2"], "action", async |side| {
        let before = cpu_micros(&serve);
        let games = tables.iter_mut().map(|table| table.play(grpc.clone(), [None, Some(&http1), Some(&http2)][side]));
        let actions: u32 = futures_util::future::join_all(games).await.iter().sum();
        (cpu_micros(&serve) - before) / f64::from(actions)
    })
    .await;
    compare(["gRPC", "SSE over HTTP/1.1", "SSE over HTTP/2"], "message to a watcher", async |side| {
        measure_watchers(&serve, &mut tables[0], [None, Some(false), Some(true)][side]).await
    })
    .await;
    create_large_tables(&grpc).await;
    measure_page(start_dealer).await;
}
