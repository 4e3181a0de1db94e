//! Tests a rolling restart: two dealers that share a database are stopped with SIGTERM and restarted in turn. No call
//! may fail for callers that retry as the manual advises. `RAZZ_RESTARTS` sets the number of restarts per dealer.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::{Bots, Dice};
use support::command::run;
use support::database::Cluster;
use support::errors::reason;
use support::six_max::{Reply, Request, SixMaxTable, next_request};
use support::test_dealer::HOUR_MS;
use support::wait::TIMEOUT;
use tokio::task::JoinSet;
use tonic::Code;

use super::processes::{Backend, Deployment, count_from_env};

pub const TABLES: u8 = 16;

/// A client that plays at one table, and sends each call to a randomly chosen dealer.
pub struct Caller {
    clients: Vec<Client>,
    dice: Dice,
    calls: u32,
    retries: u32,
}

impl Caller {
    pub fn new(addrs: &[SocketAddr], number: u8) -> Caller {
        let clients = addrs.iter().map(|&addr| Client::lazy(addr)).collect();
        Caller { clients, dice: Dice::new(7, number.into()), calls: 0, retries: 0 }
    }

    pub async fn send(&mut self, request: &Request) -> Reply {
        let mut pause = Duration::from_millis(50);
        self.calls += 1;
        loop {
            let at = usize::try_from(self.dice.below(self.clients.len() as u64)).expect("a dealer");
            match request.send(&mut self.clients[at]).await {
                Ok(done) => return done,
                Err(status) if [Code::Unavailable, Code::DeadlineExceeded].contains(&status.code()) => {}
                // The connection was closed. Other gRPC clients report this as `UNAVAILABLE`, so retry it too.
                Err(status) if reason(&status).is_empty() => {}
                Err(status) => panic!("{request:?}: {status:?}"),
            }
            self.retries += 1;
            assert!(pause < TIMEOUT / 2, "{request:?} is not answered");
            tokio::time::sleep(pause).await;
            pause *= 2;
        }
    }

    pub async fn play(mut self, mut table: SixMaxTable, stop: Arc<AtomicBool>) -> (u32, u32) {
        for request in table.setup_requests() {
            self.send(&request).await;
        }
        let mut bots = Bots::new(3);
        let mut last = self.send(&table.deal(1)).await;
        while !stop.load(Ordering::Relaxed) {
            last = self.send(&next_request(&mut table, &mut bots, &last)).await;
        }
        (self.calls, self.retries)
    }

    /// Waits for the callers, and prints the total numbers of calls and retries.
    pub async fn report(callers: JoinSet<(u32, u32)>) {
        let counts = callers.join_all().await;
        let (calls, retries) = counts.iter().fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
        println!("{calls} calls were answered, {retries} repeats were needed");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_call_fails_during_rolling_restart() {
    let cluster = Cluster::start();
    let backend = Backend::Postgres(cluster.create_database().await, cluster);
    let mut deployment = Deployment::new(backend, tempfile::tempdir().expect("a folder"), 2).await;
    deployment.start();

    let mut callers = JoinSet::new();
    let stop = Arc::new(AtomicBool::new(false));
    for number in 1..=TABLES {
        let table = SixMaxTable::new(number, 100_000, HOUR_MS);
        callers.spawn(Caller::new(deployment.addrs(), number).play(table, Arc::clone(&stop)));
    }

    for _ in 0..count_from_env("RAZZ_RESTARTS", 3) {
        for _ in deployment.addrs().to_vec() {
            tokio::time::sleep(Duration::from_millis(500)).await;
            tokio::task::block_in_place(|| deployment.restart_oldest());
        }
    }
    stop.store(true, Ordering::Relaxed);
    Caller::report(callers).await;

    let reconciled = run(&["reconcile", "--database", &deployment.url()]);
    assert_eq!(reconciled.code, Some(0), "{}{}", reconciled.out, reconciled.err);
}
