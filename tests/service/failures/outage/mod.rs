//! Tests for a database that is unreachable, slow, unresponsive or behind a pooler. The caller must get the right error
//! in time, and the service must recover automatically afterwards.

mod default_sslmode;
mod login;
mod misconfigured;
pub mod pooler;
mod ready;
mod silent;
mod stalled;
mod tls;
mod urls;

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::{LogStore, Store, StoredLog};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::command::ServeProcess;
use support::errors::{
    COMMITTED, CONFLICT, DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, OUTCOME_UNKNOWN, assert_error, assert_error_in,
    describe_error,
};
use support::fleet::Fleet;
use support::http2::{RawClient, grpc_frame};
use support::relay::{Relay, host_and_port};
use support::six_max::{Reply, Request, SixMaxTable, next_request, player_id, send_ok, set_up_table, void_latest_hand};
use support::test_dealer::HOUR_MS;
use support::wait::{WithTimeout, eventually, eventually_within};
use support::wallet_of;
use tonic::Status;

/// Long enough for an idle writer to notice that its connection is broken.
const TIME_TO_NOTICE: Duration = Duration::from_millis(2_500);

/// Short database timeouts that keep the tests fast. `timeout` limits a statement, and `wait` limits the wait for a
/// connection.
const SHORT_TIMEOUTS: [&str; 4] = ["--database-timeout-ms", "1000", "--database-wait-ms", "700"];
/// Database timeouts for tests in which no call should time out. On a busy machine, even a healthy database can exceed
/// the short timeouts.
const LONG_TIMEOUTS: [&str; 4] = ["--database-timeout-ms", "30000", "--database-wait-ms", "30000"];
/// The longest that a call may take: both timeouts, the 2 extra seconds that the store gives a silent connection, and a
/// margin for a busy machine.
const MAX_CALL_MS: i64 = 2_000 + 1_000 + 700 + 1_500;
/// How long the dealer lets a command wait behind others at its table.
const QUEUE_MS: i64 = 10_000;

/// A service that reaches its database through a relay, and a table with an open hand.
struct RelayedServer {
    fleet: Fleet,
    relay: Relay,
    serve: ServeProcess,
    client: Client,
    table: SixMaxTable,
    bots: Bots,
    last: Reply,
}

impl RelayedServer {
    async fn start(more: &[&str]) -> RelayedServer {
        RelayedServer::with_options(&[&SHORT_TIMEOUTS, more].concat()).await
    }

    async fn with_options(options: &[&str]) -> RelayedServer {
        let fleet = Fleet::create().await;
        let relay = Relay::start(host_and_port(&fleet.database.dealer_url())).await;
        let serve = fleet.serve_with(&relay.proxied_url(&fleet.database.dealer_url()), options);
        let mut client = serve.client().await;
        let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
        set_up_table(&mut client, &mut table).await;
        let last = send_ok(&mut client, &table.deal(1)).await;
        RelayedServer { fleet, relay, serve, client, table, bots: Bots::new(3), last }
    }

    fn next_request(&mut self) -> Request {
        next_request(&mut self.table, &mut self.bots, &self.last)
    }

    /// Sends 30 more requests to check that play continues.
    async fn keep_playing(&mut self) {
        for _ in 0..30 {
            let request = self.next_request();
            self.last = send_ok(&mut self.client, &request).await;
        }
    }

    fn deposit(&self, id: &str) -> Request {
        let player_id = self.table.player(1);
        let request_id = id.to_owned();
        Request::Deposit(pb::DepositRequest { player_id, amount: 7, request_id, ..Default::default() })
    }

    /// Returns the record counts of the latest hand, the table and the first player's wallet. Reads the database
    /// directly, bypassing the relay.
    async fn record_counts(&self) -> [i32; 3] {
        let store = self.fleet.database.store().await;
        let stored = store.table(self.table.table_id()).await.expect("read").expect("a table");
        let hand = store.hand(stored.latest.expect("a hand").id).await.expect("read").records;
        let hand = hand.last().expect("a record").seq;
        let wallet = store.wallet(&wallet_of(&player_id(&self.table.player(1)))).await.expect("read").1.tip.seq;
        store.close().await;
        [hand, stored.record.seq, wallet].map(|seq| seq.0.try_into().expect("a small number"))
    }

    /// Waits until the signed log has nothing left to commit.
    async fn wait_for_idle_log(&self) {
        let store = self.fleet.database.store().await;
        let is_busy = |log: StoredLog| log.has_queued || log.head.size < log.leaves;
        eventually("the signed log to rest", async || !is_busy(store.read_log_state().await.expect("the log"))).await;
        store.close().await;
    }

    /// Sends a request, and checks that it fails within `MAX_CALL_MS` with the `expected` error.
    async fn expect_failure(&mut self, request: &Request, expected: &str) {
        let start = World::system().now();
        let status = request.send(&mut self.client).await.expect_err("the database is unreachable");
        let millis = (World::system().now() - start) / 1000;
        assert_eq!(describe_error(&status), expected, "{request:?}: {status:?}");
        assert!(millis <= MAX_CALL_MS, "{request:?} took {millis} ms");
    }

    /// Retries a request until it succeeds, as a real caller should. The service must recover automatically.
    async fn send_with_retries(&mut self, request: &Request) -> Reply {
        eventually_within(Duration::from_secs(10), "the service to recover", async || {
            let response = request.send(&mut self.client).await;
            response.inspect_err(|status| {
                assert_error_in(status, &[DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, COMMITTED, CONFLICT]);
            })
        })
        .await
    }

    /// Sends an action with a deadline far below [`SHORT_TIMEOUTS`], from a client that does not enforce deadlines
    /// itself, and expects `DEADLINE_EXCEEDED`. Returns the response time in milliseconds.
    async fn expect_missed_deadline(&self, act: &pb::ActRequest) -> i64 {
        let mut raw = RawClient::connect(self.serve.addr(), 65_535).await;
        let start = World::system().now();
        let mut call =
            raw.start_call("razz.dealer.v1.DealerService/Act", &[("grpc-timeout", "200m")]).await.expect("a call");
        call.request.send_data(grpc_frame(act), true).expect("sent");
        let response = call.response.with_timeout("an answer").await.expect("an answer");
        let millis = (World::system().now() - start) / 1000;

        let status = Status::from_header_map(response.headers()).expect("the database is silent");
        assert_error(&status, "DeadlineExceeded OUTCOME_UNKNOWN");
        millis
    }

    /// Sends an action, a deposit and a read four times each, all concurrently. Returns how many milliseconds each call
    /// took to fail.
    async fn fail_twelve_calls(&self, act: &Request, deposit: &Request) -> Vec<i64> {
        let start = World::system().now();
        let calls = (0..12).map(|number| {
            let mut client = self.client.clone();
            let table = self.table.clone();
            let act = act.clone();
            let deposit = deposit.clone();
            tokio::spawn(async move {
                let response = match number % 3 {
                    0 => act.send(&mut client).await.map(drop),
                    1 => deposit.send(&mut client).await.map(drop),
                    _ => table.get_hand(&mut client, "").await.map(drop),
                };
                (response.expect_err("the database is silent"), (World::system().now() - start) / 1000)
            })
        });

        let mut times = Vec::new();
        for call in calls.collect::<Vec<_>>() {
            let (status, millis) = call.with_timeout("an answer").await.expect("joined");
            assert_error_in(&status, &[DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, CONFLICT]);
            times.push(millis);
        }
        times
    }

    async fn get_hand(&mut self) -> Result<pb::Hand, Status> {
        self.table.get_hand(&mut self.client, "").await
    }

    async fn finish(mut self) {
        self.keep_playing().await;
        assert_eq!(self.serve.terminate(), Some(0));
        self.fleet.reconcile().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn calls_fail_and_store_nothing_while_database_is_unreachable() {
    let mut server = RelayedServer::start(&[]).await;
    let before = server.record_counts().await;

    server.relay.cut();
    let act = server.next_request();
    let deposit = server.deposit("unreachable");
    // The writer may not have noticed yet that its connection is broken. In that case the outcome is reported as
    // unknown, although nothing was stored.
    assert_error_in(&act.send(&mut server.client).await.expect_err("the database is unreachable"), &NOT_ACKNOWLEDGED);

    for _ in 0..3 {
        server.expect_failure(&act, DATABASE_UNAVAILABLE).await;
        server.expect_failure(&deposit, DATABASE_UNAVAILABLE).await;
        let add = server.table.add_chips(2, 5);
        server.expect_failure(&add, DATABASE_UNAVAILABLE).await;
        let status = server.get_hand().await.expect_err("a read asks the database");
        assert_error(&status, DATABASE_UNAVAILABLE);
    }
    assert_eq!(server.record_counts().await, before);

    server.relay.restore();
    server.last = send_ok(&mut server.client, &act).await;
    assert_eq!(server.get_hand().await.expect("a hand").seq, server.last.seq);
    send_ok(&mut server.client, &deposit).await;
    let [hand_records, table_records, wallet_records] = before;
    assert_eq!(server.record_counts().await, [hand_records + 1, table_records, wallet_records + 1]);

    Box::pin(server.finish()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn broken_idle_connection_never_causes_unknown_outcome() {
    let mut server = RelayedServer::start(&[]).await;
    let before = server.record_counts().await;

    server.relay.cut();
    tokio::time::sleep(TIME_TO_NOTICE).await;
    let act = server.next_request();
    server.expect_failure(&act, DATABASE_UNAVAILABLE).await;
    server.relay.restore();

    // Cut the connections again, and let the database come back before the next request. That request must not fail.
    tokio::time::sleep(Duration::from_millis(100)).await;
    server.relay.cut();
    server.relay.restore();
    tokio::time::sleep(TIME_TO_NOTICE).await;

    assert_eq!(server.record_counts().await, before);
    server.last = send_ok(&mut server.client, &act).await;
    Box::pin(server.finish()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn retry_resolves_unknown_outcome_after_lost_commit_response() {
    let mut server = RelayedServer::with_options(&LONG_TIMEOUTS).await;

    for kind in ["action", "deposit", "rebuy"] {
        let before = server.record_counts().await;
        // An action's batch is a single statement without a `COMMIT`, so the relay matches the request ID in its
        // record. `added` counts the new records of the hand, the table and the wallet.
        let (request, added) = match kind {
            "action" => (server.next_request(), [1, 0, 0]),
            "deposit" => (server.deposit("lost"), [0, 0, 1]),
            _ => (server.table.add_chips(1, 5), [0, 1, 1]),
        };
        let commit_marker = if kind == "action" { request.id() } else { "COMMIT" };

        server.wait_for_idle_log().await;
        server.relay.drop_response_to(commit_marker.as_bytes());
        server.expect_failure(&request, OUTCOME_UNKNOWN).await;
        server.relay.restore();

        let after = [before[0] + added[0], before[1] + added[1], before[2] + added[2]];
        assert_eq!(server.record_counts().await, after, "{request:?} was done");

        let done = send_ok(&mut server.client, &request).await;
        let [hand_seq, table_seq, wallet_seq] = after;
        let expected_seq = match kind {
            "action" => hand_seq,
            "deposit" => wallet_seq,
            _ => table_seq,
        };
        assert_eq!(done.seq, expected_seq);
        assert_eq!(server.record_counts().await, after, "{request:?} was done once");
        if kind == "action" {
            server.last = done;
        }
    }

    Box::pin(server.finish()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn dealer_recovers_from_a_database_stall() {
    let mut server = RelayedServer::start(&[]).await;
    // Make both batch writers open their connections. A writer without a connection would know that nothing was stored.
    for _ in 0..2 {
        let act = server.next_request();
        server.last = send_ok(&mut server.client, &act).await;
    }

    for resume_connections in [true, false, true] {
        server.relay.stall();
        let act = server.next_request();
        let deposit = server.deposit(&format!("silent-{resume_connections}"));

        // The service reports a missed deadline with a reason.
        let Request::Act(act_request) = &act else { panic!("the hand has just begun: {act:?}") };
        server.expect_missed_deadline(act_request).await;

        // A call without a deadline must fail within the configured timeouts, even with many concurrent calls for one
        // table. Actions queue at their table, and each then waits for the database.
        for (number, millis) in server.fail_twelve_calls(&act, &deposit).await.into_iter().enumerate() {
            let is_action = number % 3 == 0;
            let limit = MAX_CALL_MS + if is_action { QUEUE_MS } else { MAX_CALL_MS };
            assert!(millis <= limit, "call {number} of twelve took {millis} ms");
        }

        if resume_connections {
            server.relay.restore();
        } else {
            server.relay.restore_for_new_connections();
        }
        server.last = server.send_with_retries(&act).await;
        server.send_with_retries(&deposit).await;
        assert_eq!(server.get_hand().await.expect("a hand").seq, server.last.seq);
    }

    Box::pin(server.finish()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn calls_time_out_promptly_when_database_stalls() {
    let mut server = RelayedServer::with_options(&["--database-timeout-ms", "400", "--database-wait-ms", "500"]).await;
    server.relay.stall();
    let act = server.next_request();
    let deposit = server.deposit("silent");
    let Request::Act(act_request) = &act else { panic!("the hand has just begun") };

    let millis = server.expect_missed_deadline(act_request).await;
    assert!((150..700).contains(&millis), "a deadline of 200 ms took {millis} ms");

    // The time that one call may take is the sum of `MAX_CALL_MS`, but with this test's timeouts.
    let max_call_ms = 2_000 + 400 + 500 + 1_500;
    let times = server.fail_twelve_calls(&act, &deposit).await;
    assert!(times.iter().all(|millis| *millis <= 2 * max_call_ms), "twelve calls took {times:?} ms");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn overloaded_dealer_rejects_commands_immediately() {
    let mut server = RelayedServer::start(&["--max-commands", "1"]).await;
    // An action that waits for the stalled database holds the only permit.
    server.relay.stall();
    let act = server.next_request();
    let mut client = server.client.clone();
    let first = {
        let act = act.clone();
        tokio::spawn(async move { act.send(&mut client).await })
    };
    tokio::time::sleep(Duration::from_millis(200)).await;

    let start = World::system().now();
    let status = server.deposit("crowded").send(&mut server.client).await.expect_err("one is under way");
    let millis = (World::system().now() - start) / 1000;

    assert_error(&status, "ResourceExhausted OVERLOADED limit=1 RetryInfo");
    assert!(millis < 300, "refused after {millis} ms");

    server.relay.restore();
    server.last = match first.await.expect("joined") {
        Ok(done) => done,
        Err(_) => send_ok(&mut server.client, &act).await,
    };
    Box::pin(server.finish()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn timed_out_statement_stores_nothing() {
    let mut server = RelayedServer::start(&[]).await;
    let leave = pb::LeaveSeatRequest {
        table_id: server.table.id.clone(),
        player_id: server.table.player(1),
        request_id: "leave".to_owned(),
        after_hand: false,
        ..pb::LeaveSeatRequest::default()
    };
    void_latest_hand(&mut server.client, &server.table).await;
    server.client.tables.leave_seat(leave).await.expect("left");

    // Lock the player's wallet, so that their buy-in times out.
    let mut holder = PgConnection::connect(&server.fleet.database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN").execute(&mut holder).await.expect("begun");
    let sql = format!("SELECT FROM wallets WHERE player = '{}' FOR UPDATE", server.table.player(1));
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut holder).await.expect("held");
    let before = server.record_counts().await;

    let sit = Request::Sit(pb::TakeSeatRequest {
        table_id: server.table.id.clone(),
        seat: 1,
        player_id: server.table.player(1),
        buy_in: 50,
        request_id: "sit".to_owned(),
        ..pb::TakeSeatRequest::default()
    });
    server.expect_failure(&sit, DATABASE_UNAVAILABLE).await;
    assert_eq!(server.record_counts().await, before);

    // The failed request blocks nothing: the table is usable at once, and the wallet as soon as its lock is released.
    server.last = send_ok(&mut server.client, &server.table.deal(2)).await;
    holder.close().await.expect("released");
    send_ok(&mut server.client, &sit).await;
    let [_, table_before, wallet_before] = before;
    let [_, table_after, wallet_after] = server.record_counts().await;
    assert_eq!([table_after, wallet_after], [table_before + 1, wallet_before + 1]);

    Box::pin(server.finish()).await;
}
