//! Tests for a database that is unreachable, slow, unresponsive or behind a pooler. The caller must get the right error
//! in time, and the service must recover automatically afterwards.

mod login;
pub mod pooler;
mod ready;
mod set_up;
mod silent;
mod stalled;
mod tls;
mod urls;

use std::time::Duration;

use razz_dealer::client::{Client, reason};
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use razz_dealer::store::{LogStore, Store, StoredLog};
use razz_dealer::world::World;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::command::Serve;
use support::fleet::Fleet;
use support::house::AN_HOUR;
use support::http2::{Raw, framed};
use support::relay::{Relay, server_of};
use support::sixes::{Done, Request, Sixes, next, player_id, seated, sent, void};
use support::wait::{InTime, eventually, eventually_within};
use tonic::{Code, Status};

/// Short database timeouts that keep the tests fast. `timeout` limits a statement, and `wait` limits the wait for a
/// connection.
const LIMITS: [&str; 4] = ["--database-timeout-ms", "1000", "--database-wait-ms", "700"];
/// Database timeouts for tests in which no call should time out. On a busy machine, even a healthy database can exceed
/// the short timeouts.
const LONG_LIMITS: [&str; 4] = ["--database-timeout-ms", "30000", "--database-wait-ms", "30000"];
/// The longest that a call may take: both timeouts, the 2 extra seconds that the store gives a silent connection, and a
/// margin for a busy machine.
const AT_MOST_MS: i64 = 2_000 + 1_000 + 700 + 1_500;
/// How long the dealer lets a command wait behind others at its table.
const QUEUE_MS: i64 = 10_000;

/// A service that reaches its database through a relay, and a table with an open hand.
struct Scene {
    fleet: Fleet,
    relay: Relay,
    serve: Serve,
    client: Client,
    table: Sixes,
    bots: Bots,
    last: Done,
}

impl Scene {
    async fn start(more: &[&str]) -> Scene {
        Scene::with_options(&[&LIMITS, more].concat()).await
    }

    async fn with_options(options: &[&str]) -> Scene {
        let fleet = Fleet::fresh().await;
        let relay = Relay::start(server_of(&fleet.database.dealer())).await;
        let serve = fleet.serve_at(&relay.before(&fleet.database.dealer()), options);
        let mut client = serve.client().await;
        let mut table = Sixes::new(1, 20_000, AN_HOUR);
        seated(&mut client, &mut table).await;
        let last = sent(&mut client, &table.deal(1)).await;
        Scene { fleet, relay, serve, client, table, bots: Bots::new(3), last }
    }

    fn next(&mut self) -> Request {
        next(&mut self.table, &mut self.bots, &self.last)
    }

    /// Sends 30 more requests to check that play continues.
    async fn go_on(&mut self) {
        for _ in 0..30 {
            let request = self.next();
            self.last = sent(&mut self.client, &request).await;
        }
    }

    fn deposit(&self, id: &str) -> Request {
        let (player_id, request_id) = (self.table.player(1), id.to_owned());
        Request::Deposit(pb::DepositRequest { player_id, amount: 7, request_id, ..Default::default() })
    }

    /// Returns the record counts of the latest hand, the table and the first player's wallet. Reads the database
    /// directly, bypassing the relay.
    async fn records(&self) -> [i32; 3] {
        let store = self.fleet.database.store().await;
        let stored = store.table(self.table.table()).await.expect("read").expect("a table");
        let hand = store.hand(stored.latest.expect("a hand").id).await.expect("read").records;
        let hand = hand.last().expect("a record").seq;
        let wallet = store.wallet(&player_id(&self.table.player(1))).await.expect("read").1.tip.seq;
        store.close().await;
        [hand, stored.record.seq, wallet].map(|seq| seq.0.try_into().expect("a small number"))
    }

    /// Waits until the signed log has nothing left to commit.
    async fn let_the_log_rest(&self) {
        let store = self.fleet.database.store().await;
        let is_busy = |log: StoredLog| log.has_queued || log.head.size < log.leaves;
        eventually("the signed log to rest", async || !is_busy(store.state().await.expect("the log"))).await;
        store.close().await;
    }

    /// Sends a request, and checks that it fails within `AT_MOST_MS` with the `expected` reason.
    async fn fails(&mut self, request: &Request, expected: &str) {
        let start = World::system().now();
        let status = request.send(&mut self.client).await.expect_err("the database is unreachable");
        let millis = (World::system().now() - start) / 1000;
        assert_eq!((status.code(), reason(&status).as_str()), (Code::Unavailable, expected), "{request:?}: {status:?}");
        assert!(millis <= AT_MOST_MS, "{request:?} took {millis} ms");
    }

    /// Retries a request until it succeeds, as a real caller should. The service must recover automatically.
    async fn repeat(&mut self, request: &Request) -> Done {
        eventually_within(Duration::from_secs(10), "the service to recover", async || {
            let answer = request.send(&mut self.client).await;
            answer.inspect_err(|status| assert_eq!(status.code(), Code::Unavailable, "{request:?}: {status:?}"))
        })
        .await
    }

    /// Sends an action with a deadline far below [`LIMITS`], from a client that does not enforce deadlines itself, and
    /// expects `DEADLINE_EXCEEDED`. Returns the response time in milliseconds.
    async fn misses_its_deadline(&self, act: &pb::ActRequest) -> i64 {
        let mut raw = Raw::connect(self.serve.addr(), 65_535).await;
        let start = World::system().now();
        let mut call =
            raw.begin("razz.dealer.v1.DealerService/Act", &[("grpc-timeout", "200m")]).await.expect("a call");
        call.request.send_data(framed(act), true).expect("sent");
        let answer = call.answer.in_time("an answer").await.expect("an answer");
        let millis = (World::system().now() - start) / 1000;
        let status = Status::from_header_map(answer.headers()).expect("the database is silent");
        assert_eq!(
            (status.code(), reason(&status).as_str()),
            (Code::DeadlineExceeded, "OUTCOME_UNKNOWN"),
            "{status:?}"
        );
        millis
    }

    /// Sends an action, a deposit and a read four times each, all concurrently. Returns how many milliseconds each call
    /// took to fail.
    async fn twelve_calls_fail(&self, act: &Request, deposit: &Request) -> Vec<i64> {
        let start = World::system().now();
        let calls = (0..12).map(|number| {
            let (mut client, table) = (self.client.clone(), self.table.clone());
            let (act, deposit) = (act.clone(), deposit.clone());
            tokio::spawn(async move {
                let answer = match number % 3 {
                    0 => act.send(&mut client).await.map(drop),
                    1 => deposit.send(&mut client).await.map(drop),
                    _ => table.hand(&mut client, "").await.map(drop),
                };
                (answer.expect_err("the database is silent"), (World::system().now() - start) / 1000)
            })
        });
        let mut times = Vec::new();
        for call in calls.collect::<Vec<_>>() {
            let (status, millis) = call.in_time("an answer").await.expect("joined");
            assert_eq!(status.code(), Code::Unavailable, "{status:?}");
            let told = reason(&status);
            assert!(["DATABASE_UNAVAILABLE", "OUTCOME_UNKNOWN", "CONFLICT"].contains(&told.as_str()), "{status:?}");
            times.push(millis);
        }
        times
    }

    async fn look(&mut self) -> Result<pb::Hand, Status> {
        self.table.hand(&mut self.client, "").await
    }

    async fn end(mut self) {
        self.go_on().await;
        assert_eq!(self.serve.terminate(), Some(0));
        self.fleet.reconcile().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn if_the_database_is_unreachable_nothing_is_done() {
    let mut scene = Scene::start(&[]).await;
    let before = scene.records().await;
    scene.relay.cut();
    let (act, deposit) = (scene.next(), scene.deposit("unreachable"));
    // The writer may not have noticed yet that its connection is broken. In that case the outcome is reported as
    // unknown, although nothing was stored.
    let told = reason(&act.send(&mut scene.client).await.expect_err("the database is unreachable"));
    assert!(["DATABASE_UNAVAILABLE", "OUTCOME_UNKNOWN"].contains(&told.as_str()), "{told}");
    for _ in 0..3 {
        scene.fails(&act, "DATABASE_UNAVAILABLE").await;
        scene.fails(&deposit, "DATABASE_UNAVAILABLE").await;
        let add = scene.table.add_chips(2, 5);
        scene.fails(&add, "DATABASE_UNAVAILABLE").await;
        let status = scene.look().await.expect_err("a read asks the database");
        assert_eq!(
            (status.code(), reason(&status).as_str()),
            (Code::Unavailable, "DATABASE_UNAVAILABLE"),
            "{status:?}"
        );
    }
    assert_eq!(scene.records().await, before);
    scene.relay.restore();
    scene.last = sent(&mut scene.client, &act).await;
    assert_eq!(scene.look().await.expect("a hand").seq, scene.last.seq);
    sent(&mut scene.client, &deposit).await;
    assert_eq!(scene.records().await, [before[0] + 1, before[1], before[2] + 1]);
    Box::pin(scene.end()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn a_connection_that_broke_while_it_was_idle_leaves_no_doubt() {
    let mut scene = Scene::start(&[]).await;
    let before = scene.records().await;
    scene.relay.cut();
    tokio::time::sleep(Duration::from_millis(2_500)).await;
    let act = scene.next();
    scene.fails(&act, "DATABASE_UNAVAILABLE").await;
    scene.relay.restore();
    // Cut the connections again, and let the database come back before the next request. That request must not fail.
    tokio::time::sleep(Duration::from_millis(100)).await;
    scene.relay.cut();
    scene.relay.restore();
    tokio::time::sleep(Duration::from_millis(2_500)).await;
    assert_eq!(scene.records().await, before);
    scene.last = sent(&mut scene.client, &act).await;
    Box::pin(scene.end()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn an_answer_lost_on_the_way_leaves_a_doubt_that_a_repeat_removes() {
    let mut scene = Scene::with_options(&LONG_LIMITS).await;
    for kind in 0..3 {
        let before = scene.records().await;
        // An action's batch is a single statement without a `COMMIT`, so the relay matches the request ID in its
        // record.
        let (request, bytes, moved) = match kind {
            0 => (scene.next(), &b""[..], [1, 0, 0]),
            1 => (scene.deposit("lost"), &b"COMMIT"[..], [0, 0, 1]),
            _ => (scene.table.add_chips(1, 5), &b"COMMIT"[..], [0, 1, 1]),
        };
        let bytes = if bytes.is_empty() { request.id().as_bytes() } else { bytes };
        scene.let_the_log_rest().await;
        scene.relay.keep_answer_to(bytes);
        scene.fails(&request, "OUTCOME_UNKNOWN").await;
        scene.relay.restore();
        let after = [before[0] + moved[0], before[1] + moved[1], before[2] + moved[2]];
        assert_eq!(scene.records().await, after, "{request:?} was done");
        let done = sent(&mut scene.client, &request).await;
        assert_eq!(done.seq, [after[0], after[2], after[1]][kind]);
        assert_eq!(scene.records().await, after, "{request:?} was done once");
        if kind == 0 {
            scene.last = done;
        }
    }
    Box::pin(scene.end()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn no_call_hangs_on_a_silent_database() {
    let mut scene = Scene::start(&[]).await;
    // Make both batch writers open their connections. A writer without a connection would know that nothing was stored.
    for _ in 0..2 {
        let act = scene.next();
        scene.last = sent(&mut scene.client, &act).await;
    }
    for connections_go_on in [true, false, true] {
        scene.relay.stall();
        let (act, deposit) = (scene.next(), scene.deposit(&format!("silent-{connections_go_on}")));
        // The service reports a missed deadline with a reason.
        let Request::Act(asked) = &act else { panic!("the hand has just begun: {act:?}") };
        scene.misses_its_deadline(asked).await;
        // A call without a deadline must fail within the configured timeouts, even with many concurrent calls for one
        // table. Actions queue at their table, and each then waits for the database.
        for (number, millis) in scene.twelve_calls_fail(&act, &deposit).await.into_iter().enumerate() {
            let limit = AT_MOST_MS + if number % 3 == 0 { QUEUE_MS } else { AT_MOST_MS };
            assert!(millis <= limit, "call {number} of twelve took {millis} ms");
        }
        if connections_go_on {
            scene.relay.restore();
        } else {
            scene.relay.restore_for_new_connections();
        }
        scene.last = scene.repeat(&act).await;
        scene.repeat(&deposit).await;
        assert_eq!(scene.look().await.expect("a hand").seq, scene.last.seq);
    }
    Box::pin(scene.end()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn calls_to_a_silent_database_end_in_time() {
    let mut scene = Scene::with_options(&["--database-timeout-ms", "400", "--database-wait-ms", "500"]).await;
    scene.relay.stall();
    let (act, deposit) = (scene.next(), scene.deposit("silent"));
    let Request::Act(asked) = &act else { panic!("the hand has just begun") };
    let millis = scene.misses_its_deadline(asked).await;
    assert!((150..700).contains(&millis), "a deadline of 200 ms took {millis} ms");
    // The bound is twice the time that one call may take with these timeouts.
    let times = scene.twelve_calls_fail(&act, &deposit).await;
    assert!(times.iter().all(|millis| *millis <= 8_800), "twelve calls took {times:?} ms");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn more_commands_than_there_may_be_are_refused_at_once() {
    let mut scene = Scene::start(&["--max-commands", "1"]).await;
    scene.relay.stall();
    let (act, mut client) = (scene.next(), scene.client.clone());
    let first = {
        let act = act.clone();
        tokio::spawn(async move { act.send(&mut client).await })
    };
    tokio::time::sleep(Duration::from_millis(200)).await;
    let start = World::system().now();
    let status = scene.deposit("crowded").send(&mut scene.client).await.expect_err("one is under way");
    let millis = (World::system().now() - start) / 1000;
    assert_eq!((status.code(), reason(&status).as_str()), (Code::ResourceExhausted, "OVERLOADED"));
    assert!(millis < 300, "refused after {millis} ms");
    scene.relay.restore();
    scene.last = match first.await.expect("joined") {
        Ok(done) => done,
        Err(_) => sent(&mut scene.client, &act).await,
    };
    Box::pin(scene.end()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn a_statement_that_takes_too_long_does_nothing() {
    let mut scene = Scene::start(&[]).await;
    let leave = pb::LeaveSeatRequest {
        table_id: scene.table.id.clone(),
        player_id: scene.table.player(1),
        request_id: "leave".to_owned(),
        after_hand: false,
        ..pb::LeaveSeatRequest::default()
    };
    void(&mut scene.client, &scene.table).await;
    scene.client.tables.leave_seat(leave).await.expect("left");
    let mut holder = PgConnection::connect(&scene.fleet.database.owner()).await.expect("the server");
    sqlx::raw_sql("BEGIN").execute(&mut holder).await.expect("begun");
    let sql = format!("SELECT FROM wallets WHERE player = '{}' FOR UPDATE", scene.table.player(1));
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut holder).await.expect("held");
    let before = scene.records().await;
    let sit = Request::Sit(pb::TakeSeatRequest {
        table_id: scene.table.id.clone(),
        seat: 1,
        player_id: scene.table.player(1),
        buy_in: 50,
        request_id: "sit".to_owned(),
        ..pb::TakeSeatRequest::default()
    });
    scene.fails(&sit, "DATABASE_UNAVAILABLE").await;
    assert_eq!(scene.records().await, before);
    // The failed request blocks nothing: the table is usable at once, and the wallet as soon as its lock is released.
    scene.last = sent(&mut scene.client, &scene.table.deal(2)).await;
    holder.close().await.expect("released");
    sent(&mut scene.client, &sit).await;
    let after = scene.records().await;
    assert_eq!([after[1], after[2]], [before[1] + 1, before[2] + 1]);
    Box::pin(scene.end()).await;
}
