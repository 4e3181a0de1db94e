//! Runs all kinds of hostile clients concurrently, from a separate address. Other clients must still be served, and the
//! memory that the attackers tie up must stay bounded. The test prints the other clients' latency before and during the
//! attack. `RAZZ_ATTACK_SECONDS` sets the duration, and `RAZZ_ATTACK` selects kinds of attack, such as `Flooding,Slow`.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use prost::bytes::Bytes;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::grpc::MAX_CONNECTION_BYTES;
use razz_dealer::internal::world::Stopwatch;
use razz_dealer::pb;
use support::command::{OutputWithTimeout, ServeProcess};
use support::http2::{Call, RawClient, Route, grpc_frame, ping_without_reading, send_then_idle};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{DEFAULT_WINDOW, GET_TABLE, LIST_TABLES, create_thousand_tables, full_page_request, resident_bytes};

/// The address of all attackers.
pub const ATTACKER: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 66));
/// How many connections each kind of attacker keeps open.
const CONNECTIONS: usize = 4;
/// How many calls a flooding attacker has in progress over one connection.
const FLOOD_CONCURRENCY: usize = 64;
/// How many calls the other attackers keep open. The server accepts 128 at a time. Further calls never leave the
/// attacker, and would only use its own memory and CPU.
const HELD_CALLS: usize = 160;

/// An attacker's behaviour on one connection.
#[derive(Clone, Copy, Debug)]
enum Attack {
    /// Connects and sends nothing.
    Silent,
    /// Starts requests and never finishes them.
    Slow,
    /// Requests large responses and never reads them.
    NeverReading,
    /// Sends pings and never reads the replies.
    Pinging,
    /// Cancels each call as soon as it has begun.
    Resetting,
    /// Makes as many calls as it can.
    Flooding,
    /// Sends small compressed messages that would decompress to a huge size.
    Compressed,
}

/// The environment variable that passes the dealer's address to the attackers' process.
const TARGET_VARIABLE: &str = "RAZZ_ATTACK_TARGET";

const ATTACKS: [Attack; 7] = [
    Attack::Silent,
    Attack::Slow,
    Attack::NeverReading,
    Attack::Pinging,
    Attack::Resetting,
    Attack::Flooding,
    Attack::Compressed,
];

/// Returns a gRPC frame that holds 64 MiB of zeros, compressed with gzip.
fn gzip_bomb() -> Bytes {
    let compressed = Command::new("sh")
        .args(["-c", "head -c 67108864 /dev/zero | gzip"])
        .output_with_timeout()
        .expect("gzip")
        .stdout;
    let length = u32::try_from(compressed.len()).expect("a short message");
    [&[1], &length.to_be_bytes()[..], &compressed].concat().into()
}

impl Attack {
    /// Attacks over one connection until the server closes it.
    async fn run(self, transport: Route, bomb: Bytes) {
        let mut calls: Vec<Call> = Vec::new();
        match self {
            Attack::Silent => return send_then_idle(transport, b"").await,
            Attack::Pinging => return ping_without_reading(transport).await,
            _ => {}
        }

        let window = if matches!(self, Attack::NeverReading) { 0 } else { DEFAULT_WINDOW };
        let mut raw = RawClient::connect(transport, window).await;
        for count in 1_u64.. {
            if raw.closed.is_finished() {
                return;
            }

            let begun = match self {
                Attack::Slow => raw.start_padded_call(GET_TABLE, Bytes::from_static(&[0, 0, 0])).await,
                Attack::Compressed => raw.start_call(GET_TABLE, &[("grpc-encoding", "gzip")]).await,
                _ => raw.start_call(LIST_TABLES, &[]).await,
            };
            let Some(mut call) = begun else { continue };

            // The server may have ended the call or the connection already.
            let _ = match self {
                Attack::Slow => Ok(()),
                Attack::Compressed => call.request.send_data(bomb.clone(), true),
                _ => call.request.send_data(grpc_frame(&full_page_request()), true),
            };

            match self {
                // Occasionally wait for a response, or unsent frames would fill the attacker's own memory.
                Attack::Resetting if count.is_multiple_of(50) => drop(call.response.await),
                Attack::Resetting => call.request.send_reset(h2::Reason::CANCEL),
                Attack::Flooding | Attack::Compressed if calls.len() >= FLOOD_CONCURRENCY => {
                    drop(calls.remove(0).response.await);
                    calls.push(call);
                }
                Attack::Slow if calls.len() >= HELD_CALLS => {
                    let oldest = calls.remove(0);
                    drop(oldest.response.await);
                    calls.push(call);
                }
                Attack::NeverReading if calls.len() >= HELD_CALLS => return drop(raw.closed.await),
                _ => calls.push(call),
            }
            tokio::task::yield_now().await;
        }
    }
}

/// The child process that runs the attackers. It has idle priority, because real attackers would use other machines'
/// CPUs.
struct Attackers(Child);

impl Attackers {
    fn start(target: SocketAddr) -> Attackers {
        let mut command = Command::new("chrt");
        command.args(["--idle", "0"]).arg(std::env::current_exe().expect("this test"));
        command.args(["--exact", "network::attacks::attack", "--ignored"]).env(TARGET_VARIABLE, target.to_string());
        Attackers(command.stdout(Stdio::null()).spawn().expect("they start"))
    }
}

impl Drop for Attackers {
    fn drop(&mut self) {
        // This fails only if the process has already exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "helper of clients_are_served_with_bounded_memory_under_attack"]
async fn attack() {
    let target: SocketAddr = std::env::var(TARGET_VARIABLE).expect("a target").parse().expect("an address");
    let only = std::env::var("RAZZ_ATTACK").ok();
    let transport = Route { from: ATTACKER, ..target.into() };
    let bomb = gzip_bomb();

    let mut attackers = JoinSet::new();
    for attack in
        ATTACKS.into_iter().filter(|attack| only.as_ref().is_none_or(|only| only.contains(&format!("{attack:?}"))))
    {
        for _ in 0..CONNECTIONS {
            let transport = transport.clone();
            let bomb = bomb.clone();
            attackers.spawn(async move {
                loop {
                    attack.run(transport.clone(), bomb.clone()).await;
                }
            });
        }
    }
    attackers.join_all().await;
}

/// Sends deposits for the given time, and returns their median and 99th-percentile latency in microseconds.
async fn measure_latency(clients: &[Client], length: Duration) -> [u128; 2] {
    let mut callers = JoinSet::new();
    for (number, client) in clients.iter().enumerate() {
        let mut client = client.clone();
        callers.spawn(async move {
            let begun = Stopwatch::start();
            let mut times = Vec::new();
            while begun.elapsed() < length {
                let time = Stopwatch::start();
                let player_id = format!("player-{number}");
                let request_id = format!("{}-{}", begun.elapsed().as_micros(), times.len());
                let deposit = pb::DepositRequest { player_id, amount: 1, request_id, ..Default::default() };
                let response = timeout(Duration::from_secs(10), client.wallets.deposit(deposit)).await;
                response.expect("others do not wait").expect("others are answered");
                times.push(time.elapsed().as_micros());
                sleep(Duration::from_millis(5)).await;
            }
            times
        });
    }

    let mut times: Vec<u128> = callers.join_all().await.concat();
    times.sort_unstable();
    [times[times.len() / 2], times[times.len() * 99 / 100]]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn clients_are_served_with_bounded_memory_under_attack() {
    let seconds = std::env::var("RAZZ_ATTACK_SECONDS").map_or(3, |text| text.parse().expect("a number"));
    let length = Duration::from_secs(seconds);
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut clients = Vec::new();
    for _ in 0..4 {
        clients.push(serve.client().await);
    }
    create_thousand_tables(&clients[0]).await;

    let calm = measure_latency(&clients, length).await;
    let before = resident_bytes(&serve);
    let mut attackers = Attackers::start(serve.addr());
    let attacked = measure_latency(&clients, length).await;
    let held = resident_bytes(&serve).saturating_sub(before);

    println!("half of the calls and 99 of 100 take {calm:?} us, and {attacked:?} us during the attack");
    println!("the attackers hold {held} bytes");
    assert!(attackers.0.try_wait().expect("a process").is_none(), "the attackers have given up");
    // Only the `Slow` and `NeverReading` attacks can fill the memory budgets of their connections.
    assert!(held < 2 * CONNECTIONS * MAX_CONNECTION_BYTES, "{held} bytes are held");

    drop(attackers);
    assert_eq!(serve.terminate(), Some(0));
}
