//! Tests how a dealer judges its link to the database, and what that means for its readiness and its streams.

use std::time::Duration;

use razz_dealer::internal::engine::Action;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::internal::world::Stopwatch;
use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::ServeProcess;
use support::database::{Database, run};
use support::errors::reason;
use support::errors::{DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, assert_error, assert_error_in};
use support::fleet::Fleet;
use support::relay::{Relay, host_and_port};
use support::requests::deposit;
use support::six_max::{SixMaxTable, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::{WithTimeout, eventually};
use tokio::time::sleep;
use tonic::{Status, Streaming};

use super::{ReplicatedPair, send_with_retries, wait_for_idle_jobs, wait_until, watch_table};

/// Long enough for three failed checks, and for the two seconds over which streams end.
const TIME_TO_END_STREAMS: Duration = Duration::from_secs(6);

/// A dealer that reaches its database through a relay, and a dealt hand.
struct Room {
    dealer: ServeProcess,
    fleet: Fleet,
    relay: Relay,
    table: SixMaxTable,
    hand: pb::Hand,
}

impl Room {
    async fn start() -> Room {
        Room::start_with(&[]).await
    }

    async fn start_with(options: &[&str]) -> Room {
        let fleet = Fleet::create().await;
        let url = fleet.database.dealer_url();
        let relay = Relay::start(host_and_port(&url)).await;
        let dealer = fleet.serve_with(&relay.proxied_url(&url), options);
        let mut client = dealer.client().await;
        let mut table = SixMaxTable::new(1, 1_000, HOUR_MS);
        set_up_table(&mut client, &mut table).await;
        let hand = send_ok(&mut client, &table.deal(1)).await.hand.expect("a hand");
        Room { dealer, fleet, relay, table, hand }
    }

    async fn is_ready(&self) -> bool {
        crate::json::HttpClient::new(self.dealer.addr(), false).probe("GET", "/readyz").await == 200
    }
}

async fn read_to_error<T>(mut stream: Streaming<T>) -> Status {
    eventually("the end of the stream", async || stream.message().await.err()).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn dealer_without_its_database_ends_all_watch_streams() {
    let room = Room::start().await;
    let mut client = room.dealer.client().await;
    let table = watch_table(&mut client, &room.table.id).await.expect("a stream");
    let request = pb::WatchHandRequest { hand_id: room.hand.hand_id.clone(), ..Default::default() };
    let hand = client.watch.watch_hand(request).await.expect("a stream").into_inner();
    let log = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("a stream").into_inner();
    wait_for_idle_jobs(&room.fleet.database.dealer_url()).await;

    room.relay.stall();

    let ends = [read_to_error(table).await, read_to_error(hand).await, read_to_error(log).await];
    assert_eq!(ends.each_ref().map(reason), ["STREAM_CLOSED"; 3]);
    assert!(!room.is_ready().await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn short_stall_and_locked_table_affect_neither_streams_nor_readiness() {
    let mut room = Room::start().await;
    let mut client = room.dealer.client().await;
    let mut stream = watch_table(&mut client, &room.table.id).await.expect("a stream");
    let mut owner = PgConnection::connect(&room.fleet.database.owner_url()).await.expect("the server");
    let act = room.table.act(&room.hand, Action::BringIn, "");

    room.relay.stall();
    sleep(Duration::from_secs(1)).await;
    room.relay.restore();

    sqlx::raw_sql("BEGIN; LOCK hand_records").execute(&mut owner).await.expect("locked");
    assert_error_in(&act.send(&mut client).await.expect_err("the table is locked"), &NOT_ACKNOWLEDGED);
    sleep(TIME_TO_END_STREAMS).await;
    owner.close().await.expect("unlocked");
    send_with_retries(&mut client, &act).await;

    while stream.message().with_timeout("the action").await.expect("no end").expect("no end").events.is_empty() {}
    assert!(!room.dealer.log().contains("not ready"), "{}", room.dealer.log());
}

/// The dealer's open connections work, but its first action needs a new one.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn dealer_whose_writers_cannot_connect_is_not_ready() {
    let mut room = Room::start().await;
    let mut client = room.dealer.client().await;
    let act = room.table.act(&room.hand, Action::BringIn, "");
    let limit = format!("ALTER DATABASE {} CONNECTION LIMIT", room.fleet.database.name());

    run(&Database::server_url(), &format!("{limit} 1")).await;
    assert_error(&act.send(&mut client).await.expect_err("no connection"), DATABASE_UNAVAILABLE);
    eventually("the dealer to be unready", async || !room.is_ready().await).await;

    run(&Database::server_url(), &format!("{limit} -1")).await;
    eventually("the dealer to be ready", async || room.is_ready().await).await;
    send_ok(&mut client, &act).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn idle_sessions_make_room_for_a_writer() {
    let mut room = Room::start().await;
    let mut client = room.dealer.client().await;
    let database = &room.fleet.database;

    // Blocked reads make the pool open connections, which then stay idle.
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK wallets").execute(&mut owner).await.expect("locked");
    for mut client in vec![client.clone(); 8] {
        let read = pb::GetWalletRequest { player_id: "ann".to_owned(), ..Default::default() };
        tokio::spawn(async move { client.wallets.get_wallet(read).await });
    }
    let are_open = "count(*) >= 8 FROM pg_stat_activity WHERE datname = current_database() AND usename = 'dealer'";
    wait_until(&database.owner_url(), are_open).await;
    owner.close().await.expect("unlocked");
    run(&Database::server_url(), &format!("ALTER DATABASE {} CONNECTION LIMIT 8", database.name())).await;

    send_with_retries(&mut client, &room.table.act(&room.hand, Action::BringIn, "")).await;

    eventually("the dealer to be ready", async || room.is_ready().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn busy_sessions_make_room_for_a_writer() {
    const READS: usize = 32;
    let mut room = Room::start_with(&["--database-wait-ms", "30000", "--database-connections", "8"]).await;
    let mut client = room.dealer.client().await;
    let act = room.table.act(&room.hand, Action::BringIn, "");
    let fleet = &room.fleet;

    // Every reader waits for the lock.
    let mut owner = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK wallets").execute(&mut owner).await.expect("locked");
    for mut client in vec![client.clone(); READS] {
        let read = pb::GetWalletRequest { player_id: "ann".to_owned(), ..Default::default() };
        tokio::spawn(async move { client.wallets.get_wallet(read).await });
    }
    let are_busy = "count(*) >= 4 FROM pg_locks JOIN pg_database ON pg_database.oid = database \
                    WHERE datname = current_database() AND NOT granted";
    wait_until(&fleet.database.owner_url(), are_busy).await;
    run(&Database::server_url(), &format!("ALTER DATABASE {} CONNECTION LIMIT 7", fleet.database.name())).await;

    // The first action needs a new session, whose login is refused while the lock is held.
    let unlock = async {
        sleep(Duration::from_millis(500)).await;
        owner.close().await.expect("unlocked");
    };
    let (acted, ()) = tokio::join!(act.send(&mut client), unlock);

    acted.expect("the first attempt waits for a reader");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn addresses_of_two_databases_on_one_server_are_refused() {
    let live = Database::create().await;
    let copy = live.copy().await;
    let urls = vec![live.dealer_url(), copy.dealer_url()];

    let opened = PostgresStore::open(PostgresSettings { urls, needs_primary: true, ..live.settings() }).await;

    let why = opened.err().expect("no primary").to_string();
    assert!(why.contains("leads to a different database"), "{why}");
}

/// Only root can drop packets, so a constraint checks the settings of the dealer's session instead.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn sessions_ask_postgres_to_detect_a_vanished_dealer_within_a_minute() {
    let fleet = Fleet::create().await;
    let constraint = "ALTER TABLE wallet_records ADD CHECK (60 >= current_setting('tcp_keepalives_idle')::int \
        + current_setting('tcp_keepalives_interval')::int * current_setting('tcp_keepalives_count')::int)";
    run(&fleet.database.owner_url(), constraint).await;
    let dealer = fleet.serve();

    dealer.client().await.wallets.deposit(deposit(1, 100)).await.expect("the constraint holds");
}

/// During a restore, one login can reach the restored database while an earlier one is still being refused.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn failed_login_does_not_hide_a_session_that_may_lead_to_another_database() {
    let database = Database::create().await;
    let store = database.store().await;
    let stamps = store.parts().stamps;
    let name = database.name();
    let end_sessions =
        format!("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = '{name}'");
    let seen = stamps.read_instance().await.expect("an instance");
    let since = Stopwatch::start();

    run(&Database::server_url(), &end_sessions).await;
    eventually("a new session", async || stamps.read_instance().await.ok()).await;
    assert!(stamps.may_have_left(seen, since));

    run(&Database::server_url(), &format!("ALTER DATABASE {name} ALLOW_CONNECTIONS false")).await;
    run(&Database::server_url(), &end_sessions).await;
    let is_refused = |error: StoreError| error.to_string().contains("not currently accepting connections");
    eventually("a refused login", async || stamps.read_instance().await.is_err_and(is_refused)).await;

    assert!(stamps.may_have_left(seen, since));
    assert!(!stamps.may_have_left(seen, Stopwatch::start()));
}

/// No guard polls here, and no session is opened, so only the identity of the server in use can show the change.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn server_in_use_is_compared_with_the_instance_that_has_passed() {
    let pair = ReplicatedPair::start().await;

    for cluster in [&pair.first, &pair.second] {
        let settings = PostgresSettings::new(&pair.url_on(cluster, "dealer"));
        let store = eventually("the database", async || PostgresStore::open(settings.clone()).await.ok()).await;
        let stamps = store.parts().stamps;
        let current = stamps.read_instance().await.expect("an instance");
        let (mut restarted, mut with_other_role) = (current, current);
        restarted.epoch.0 -= 1;
        with_other_role.is_standby ^= true;

        let has_left = [current, restarted, with_other_role].map(|seen| stamps.may_have_left(seen, Stopwatch::start()));

        // A standby is not compared with the witness, so its restart does not matter.
        assert_eq!(has_left, [false, !current.is_standby, true]);
        store.close().await;
    }
}

/// On one thread, both requests are queued before the heartbeat runs, so they share a beat.
#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn confirmation_does_not_displace_the_check_for_locks() {
    let database = Database::create().await;
    let store = database.store().await;
    let heartbeat = store.parts().heartbeat.expect("a heartbeat");
    let epoch = store.parts().stamps.read_instance().await.expect("an instance").epoch;
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("the server");
    let mut reader = PgConnection::connect(&database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK tables").execute(&mut owner).await.expect("locked");
    let unlock = async {
        // After this check, the next regular one, which would hide the fault, is a second away.
        eventually("a blocked read", async || heartbeat.wait_for_beat().await == Err(StoreError::Busy)).await;
        owner.close().await.expect("unlocked");
    };
    tokio::join!(sqlx::raw_sql("TABLE tables").execute(&mut reader), unlock).0.expect("read");

    let (confirmed, checked) = tokio::join!(store.confirm(epoch), heartbeat.wait_for_beat());

    assert_eq!((confirmed, checked), (Ok(()), Ok(())), "the check is new");
}
