//! Tests that no dealer shows a commit which is visible on the primary, but which its standby lacks (promise 3).

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::join_all;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{self, ServeProcess};
use support::database::run;
use support::errors::{
    DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, STREAM_CLOSED, assert_error, assert_error_in, describe_error,
};
use support::pooler::Pooler;
use support::relay::Relay;
use support::requests::{card_proofs, deposit, get_hand, get_table, player, stop_play, withdraw};
use support::six_max::{Request, SixMaxTable, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::{WithTimeout, eventually};
use tonic::Status;

use super::{ReplicatedPair, cancel_standby_waits, host_and_port, wait_for_idle_jobs, wait_until, watch_table};

/// A busy machine can need more than the default two seconds to connect.
const PATIENT: [&str; 2] = ["--database-wait-ms", "10000"];
const BALANCE: i64 = 100;

/// A dealt hand and a wallet, both of which the standby has.
struct Room {
    dealer: ServeProcess,
    pair: ReplicatedPair,
    table: SixMaxTable,
    hand: pb::Hand,
}

impl Room {
    async fn start() -> Room {
        let pair = ReplicatedPair::start().await;
        // After a failed assertion, the superuser must be able to clean up without a standby.
        run(pair.first.url(), "ALTER ROLE admin SET synchronous_commit = local").await;
        let dealer = pair.fleet.serve_with(&pair.url_on(&pair.first, "dealer"), &PATIENT);
        let mut client = dealer.client().await;
        let mut table = SixMaxTable::new(1, 1_000, HOUR_MS);
        set_up_table(&mut client, &mut table).await;
        client.wallets.deposit(deposit(1, BALANCE)).await.expect("a deposit");
        let hand = send_ok(&mut client, &table.deal(1)).await.hand.expect("a hand");
        Room { dealer, pair, table, hand }
    }

    fn serve(&self, url: &str, options: &[&str]) -> ServeProcess {
        self.pair.fleet.serve_with(url, &[&PATIENT, options].concat())
    }

    fn primary_url(&self) -> String {
        self.pair.url_on(&self.pair.first, "dealer")
    }

    /// Stops the standby, and sends an action and a withdrawal. Returns when both commits are waiting for the standby.
    async fn commit_without_standby(&mut self) {
        self.pair.second.crash();
        let act = self.table.act(&self.hand, Action::BringIn, "");
        let (mut platform, mut cashier) = (self.dealer.client().await, self.dealer.client().await);
        tokio::spawn(async move { act.send(&mut platform).await });
        tokio::spawn(async move { cashier.wallets.withdraw(withdraw(1, BALANCE)).await });

        let both_wait = "count(DISTINCT relation) = 2 FROM pg_locks JOIN pg_stat_activity USING (pid) \
                         WHERE wait_event = 'SyncRep' AND mode = 'RowExclusiveLock' \
                         AND relation IN ('hand_records'::regclass, 'wallet_records'::regclass)";
        wait_until(&self.primary_url(), both_wait).await;
    }

    /// Waits until plain SQL shows both commits, and checks that each call which would show one fails instead.
    async fn expect_nothing_is_shown(&mut self, dealer: &ServeProcess) {
        let both_are_visible = "EXISTS (SELECT FROM hand_records WHERE seq = 2) \
                                AND EXISTS (SELECT FROM wallets WHERE player = '{}' AND balance = 0)";
        wait_until(&self.primary_url(), &both_are_visible.replace("{}", &player(1))).await;

        let stale_act = self.table.act(&self.hand, Action::BringIn, "");
        let mut calls = Vec::new();
        for name in CALLS {
            let call = call(name, dealer.client().await, &self.hand, &stale_act);
            calls.push(call.map(move |result| (name, result.map_err(|status| describe_error(&status)))));
        }

        let mut shown = join_all(calls).with_timeout("the calls").await;
        shown.retain(|(name, result)| !result.as_ref().is_err_and(|error| allowed_errors(name).contains(&&**error)));
        assert_eq!(shown, []);
    }

    /// Promotes the standby. No dealer's URL names it, so an operator must confirm its address.
    fn promote_standby(&mut self) {
        self.pair.second.promote();
        self.pair.fleet.database.move_to(&self.pair.second);
        let moved = command::run(&["recover", "--database", &self.pair.fleet.database.dealer_url(), "--moved"]);
        assert_eq!(moved.code, Some(0), "{}", moved.err);
    }

    /// Promotes the standby, and checks that it lacks both commits.
    async fn fail_over(mut self) {
        self.pair.first.crash();
        self.pair.second.restart();
        self.promote_standby();

        let dealer = self.pair.fleet.serve();
        let mut client = dealer.client().await;
        assert_eq!(self.table.get_hand(&mut client, "").await.expect("the hand").seq, self.hand.seq);
        assert_eq!(read_balance(&mut client).await.expect("the wallet"), BALANCE);
    }
}

const CALLS: [&str; 14] = [
    "GetHand",
    "GetTable",
    "ListTables",
    "GetHandHistory",
    "GetCardProofs",
    "WatchTable",
    "WatchHand",
    "ExportHands",
    "Reconcile",
    "GetWallet",
    "ListPayments",
    "GetBooks",
    "a stale Act",
    "an overdraft",
];

/// Returns the errors that a call may get. None says `committed`, because none of the calls changes anything.
fn allowed_errors(name: &str) -> &'static [&'static str] {
    match name {
        // The outage can end a stream that has already begun.
        "WatchTable" | "WatchHand" => &[DATABASE_UNAVAILABLE, STREAM_CLOSED],
        // A dealer that has cached the earlier state of the hand tries to commit the action.
        "a stale Act" => &NOT_ACKNOWLEDGED,
        _ => &[DATABASE_UNAVAILABLE],
    }
}

/// Makes a call, and reads the first message of a stream.
async fn call(name: &str, mut client: Client, hand: &pb::Hand, stale_act: &Request) -> Result<(), Status> {
    let hand_id = hand.hand_id.clone();
    match name {
        "GetHand" => client.dealer.get_hand(get_hand(&hand_id, "")).await.map(drop),
        "GetTable" => client.tables.get_table(get_table(&hand.table_id)).await.map(drop),
        "ListTables" => client.tables.list_tables(pb::ListTablesRequest::default()).await.map(drop),
        "GetHandHistory" => {
            let request = pb::GetHandHistoryRequest { hand_id, ..Default::default() };
            client.histories.get_hand_history(request).await.map(drop)
        }
        "GetCardProofs" => client.fairness.get_card_proofs(card_proofs(&hand_id, "")).await.map(drop),
        "WatchTable" => watch_table(&mut client, &hand.table_id).await.map(drop),
        "WatchHand" => {
            let request = pb::WatchHandRequest { hand_id, ..Default::default() };
            client.watch.watch_hand(request).await?.into_inner().message().await.map(drop)
        }
        "ExportHands" => {
            let request = pb::ExportHandsRequest { format: pb::ExportFormat::Csv.into(), ..Default::default() };
            client.histories.export_hands(request).await?.into_inner().message().await.map(drop)
        }
        "Reconcile" => {
            client.audits.reconcile(pb::ReconcileRequest::default()).await?.into_inner().message().await.map(drop)
        }
        "GetWallet" => read_balance(&mut client).await.map(drop),
        "ListPayments" => client.wallets.list_payments(pb::ListPaymentsRequest::default()).await.map(drop),
        "GetBooks" => client.reports.get_books(pb::GetBooksRequest::default()).await.map(drop),
        "a stale Act" => stale_act.send(&mut client).await.map(drop),
        "an overdraft" => client.wallets.withdraw(withdraw(1, 1)).await.map(drop),
        _ => panic!("no such call: {name}"),
    }
}

async fn read_balance(client: &mut Client) -> Result<i64, Status> {
    let request = pb::GetWalletRequest { player_id: player(1), ..Default::default() };
    Ok(client.wallets.get_wallet(request).await?.into_inner().wallet.expect("a wallet").balance)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn commit_whose_wait_was_cancelled_is_not_shown() {
    let mut room = Room::start().await;
    let pooler = Pooler::start_for(room.pair.first.url());
    let others = [
        room.serve(&room.primary_url(), &[]),
        room.serve(&pooler.proxied_url(&room.primary_url()), &["--database-pooler"]),
    ];
    let mut streams = Vec::new();
    for dealer in others.iter().chain([&room.dealer]) {
        streams.push(watch_table(&mut dealer.client().await, &room.table.id).await.expect("a stream"));
    }

    room.commit_without_standby().await;
    let cancelling = tokio::spawn(cancel_standby_waits(room.pair.first.url().to_owned()));

    for dealer in &others {
        room.expect_nothing_is_shown(dealer).await;
    }
    for mut stream in streams {
        let end = loop {
            match stream.message().with_timeout("the end of the stream").await {
                Ok(heartbeat) => assert_eq!(heartbeat.expect("a message").events, []),
                Err(end) => break end,
            }
        };
        assert_error(&end, STREAM_CLOSED);
    }
    cancelling.abort();
    room.fail_over().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn new_dealer_does_not_show_a_commit_that_a_restart_made_visible() {
    let mut room = Room::start().await;
    room.commit_without_standby().await;

    room.pair.first.crash();
    room.pair.first.restart();
    let new_dealer = room.serve(&room.primary_url(), &[]);

    room.expect_nothing_is_shown(&new_dealer).await;
    room.fail_over().await;
}

/// Patroni restarts a cut-off leader as a standby.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_that_has_seen_a_primary_shows_nothing_from_a_standby() {
    let mut room = Room::start().await;
    let dealer = room.serve(&room.primary_url(), &[]);
    room.commit_without_standby().await;

    room.pair.first.crash();
    std::fs::write(room.pair.first.folder().join("data/standby.signal"), "").expect("a signal file");
    room.pair.first.restart();

    room.expect_nothing_is_shown(&dealer).await;
    room.fail_over().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn role_without_the_heartbeats_rights_is_warned_and_still_confirms() {
    let mut room = Room::start().await;
    let revoke = "UPDATE pg_proc SET proacl = '{owner=X/owner}' WHERE proname = 'pg_logical_emit_message'; \
                  REVOKE SELECT ON pg_locks, pg_stat_activity FROM PUBLIC; \
                  GRANT SELECT ON pg_locks, pg_stat_activity TO dealer";
    run(&room.pair.url_on(&room.pair.first, "admin"), revoke).await;
    let restricted = room.serve(&room.pair.url_on(&room.pair.first, "clerk"), &[]);
    assert_eq!(read_balance(&mut restricted.client().await).await.expect("a confirmed read"), BALANCE);

    room.commit_without_standby().await;
    let cancelling = tokio::spawn(cancel_standby_waits(room.pair.first.url().to_owned()));

    room.expect_nothing_is_shown(&restricted).await;
    for right in ["read pg_locks", "read pg_stat_activity", "call pg_logical_emit_message"] {
        assert!(restricted.log().contains(&format!("may not {right}")), "{}", restricted.log());
    }
    cancelling.abort();
    room.fail_over().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn confirmed_table_is_still_shown_but_without_an_unconfirmed_stop() {
    let room = Room::start().await;
    let mut client = room.dealer.client().await;
    // The dealer remembers the room's ID only once the feed has its first entry. Until then, it must read the ID.
    let mut feed = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("the feed").into_inner();
    while feed.message().with_timeout("an entry").await.expect("read").expect("a message").entries.is_empty() {}
    drop(feed);
    client.server.get_server_info(pb::GetServerInfoRequest {}).await.expect("the room's ID");

    room.pair.second.crash();
    let cancelling = tokio::spawn(cancel_standby_waits(room.pair.first.url().to_owned()));
    assert_error_in(&client.staff.stop_play(stop_play()).await.expect_err("no standby has it"), &NOT_ACKNOWLEDGED);
    // That takes three failed checks, in which time the dealer has read the stop.
    room.dealer.wait_for_log("not ready");

    let table = room.table.get_table(&mut client, "").await.expect("the cached table");
    let info = client.server.get_server_info(pb::GetServerInfoRequest {}).await.expect("no read").into_inner();
    assert!(!table.play_stopped && !info.play_stopped);
    cancelling.abort();
    room.fail_over().await;
}

/// The old primary keeps responding on the dealer's open connections, and nobody sends a command.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn idle_dealer_follows_its_address_to_the_new_primary() {
    let mut room = Room::start().await;
    let relay = Relay::start(host_and_port(room.pair.first.url())).await;
    let idle = room.serve(&relay.proxied_url(&room.primary_url()), &[]);
    let mut client = idle.client().await;
    let mut stream = watch_table(&mut client, &room.table.id).await.expect("a stream");

    room.promote_standby();
    relay.redirect(host_and_port(room.pair.second.url()));
    let other = room.pair.fleet.serve();
    let acted = send_ok(&mut other.client().await, &room.table.act(&room.hand, Action::BringIn, "")).await;

    let end = eventually("the end of the stream", async || stream.message().await.err()).await;
    assert_error(&end, STREAM_CLOSED);
    let is_current = async || room.table.get_hand(&mut client, "").await.is_ok_and(|hand| hand.seq == acted.seq);
    eventually("the action on the new primary", is_current).await;
}

/// The old primary keeps responding on the open connections, while a burst of reads opens new ones.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn reads_never_mix_two_servers_after_the_address_has_moved() {
    const BURST: usize = 64;
    let mut room = Room::start().await;
    let relay = Relay::start(host_and_port(room.pair.first.url())).await;
    let urls = vec![relay.proxied_url(&room.primary_url())];
    let store = PostgresStore::open(PostgresSettings { urls, ..room.pair.fleet.database.settings() }).await;
    let store = store.expect("a store");
    let wallet = support::wallet_key(&player(1));
    let read_burst = async || -> Vec<i64> {
        let reads = join_all((0..BURST).map(|_| store.wallet(&wallet))).await;
        reads.into_iter().flatten().map(|(_, wallet)| wallet.balance).collect()
    };
    // This dealer could sign a checkpoint that only the old primary has, which would hold the room.
    room.dealer.signal("KILL");
    // Otherwise the old primary would stall, and the store would look for another server at once.
    run(room.pair.first.url(), "ALTER SYSTEM SET synchronous_standby_names = ''").await;
    run(room.pair.first.url(), "SELECT pg_reload_conf()").await;
    room.promote_standby();
    room.pair.fleet.serve().client().await.wallets.deposit(deposit(1, 1)).await.expect("only on the new primary");
    store.wallet(&wallet).await.expect("a connection to the old primary");

    relay.redirect(host_and_port(room.pair.second.url()));
    eventually("a read from the new primary", async || read_burst().await.contains(&(BALANCE + 1))).await;

    // Slow reads overlap, so that every open connection is used.
    relay.delay(Duration::from_millis(10));
    assert!(!read_burst().await.contains(&BALANCE));
    store.close().await;
}

/// Each empty commit writes one message to the write-ahead log. No other test shares this server.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn only_uncached_reads_of_a_synchronous_primary_cost_an_empty_commit() {
    let mut room = Room::start().await;
    let mut client = room.dealer.client().await;
    let mut admin = PgConnection::connect(room.pair.first.url()).await.expect("the server");
    let start: String =
        sqlx::query_scalar("SELECT pg_current_wal_flush_lsn()::text").fetch_one(&mut admin).await.expect("a position");
    run(room.pair.first.url(), "CREATE EXTENSION pg_walinspect").await;
    let mut counted = 0;
    let mut count_commits = async || {
        let sql = "SELECT count(*) FROM pg_get_wal_records_info($1::pg_lsn, pg_current_wal_flush_lsn()) \
                   WHERE resource_manager = 'LogicalMessage'";
        let total: i64 = sqlx::query_scalar(sql).bind(&start).fetch_one(&mut admin).await.expect("a count");
        total - std::mem::replace(&mut counted, total)
    };
    wait_for_idle_jobs(&room.primary_url()).await;
    let cold = room.serve(&room.primary_url(), &[]);
    count_commits().await;

    send_ok(&mut cold.client().await, &room.table.act(&room.hand, Action::BringIn, "")).await;
    room.table.get_hand(&mut cold.client().await, "").await.expect("the hand");
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(count_commits().await, 0, "an action at an uncached table, a cached read and idle time");

    read_balance(&mut client).await.expect("a wallet");
    assert_eq!(count_commits().await, 1, "an uncached read");

    for (names, commits) in [("", 0), ("*", 1)] {
        run(room.pair.first.url(), &format!("ALTER SYSTEM SET synchronous_standby_names = '{names}'")).await;
        run(room.pair.first.url(), "SELECT pg_reload_conf()").await;
        eventually("the dealer to follow the setting", async || {
            read_balance(&mut client).await.expect("a wallet");
            count_commits().await == commits
        })
        .await;
    }
}
