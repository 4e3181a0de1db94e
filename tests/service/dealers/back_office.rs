//! Back-office reads never block play. They have separate permits, and are cancelled when their callers disconnect.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::fleet::Fleet;
use support::pooler::Pooler;
use support::requests::{TABLE, create, deal, deposit, get_table, leave_seat, player, settings, take_seat, void};
use support::wait::{WithTimeout, eventually};
use tokio::task::JoinSet;
use tonic::Status;

/// The SQL tables that another session locks, and the calls that wait for them. `@` stands for last month.
const CASES: [(&str, &[&str]); 4] = [
    ("report_rake", &["rake"]),
    ("hands_@", &["hands", "reconcile"]),
    ("hand_players_@", &["export"]),
    ("hands_@, report_rake, report_seats", &["hands", "rake", "sessions", "reconcile"]),
];

async fn call_back_office(mut client: Client, call: &str) -> Result<(), Status> {
    let sessions = pb::ListSessionsRequest { player_id: player(1), ..Default::default() };
    let export = pb::ExportHandsRequest { format: pb::ExportFormat::Csv.into(), ..Default::default() };

    match call {
        "rake" => client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await.map(drop),
        "sessions" => client.reports.list_sessions(sessions).await.map(drop),
        "hands" => client.histories.list_hands(pb::ListHandsRequest::default()).await.map(drop),
        "export" => client.histories.export_hands(export).await?.into_inner().message().await.map(drop),
        _ => {
            let mut responses = client.audits.reconcile(pb::ReconcileRequest::default()).await?.into_inner();
            while responses.message().await?.is_some() {}
            Ok(())
        }
    }
}

async fn play_hand(client: &mut Client, number: i32) -> Result<(), Status> {
    client.tables.list_tables(pb::ListTablesRequest::default()).await?;
    client.wallets.get_wallet(pb::GetWalletRequest { player_id: player(1), ..Default::default() }).await?;
    client.tables.take_seat(take_seat(2, 500)).await?;
    let hand = client.dealer.deal(deal(number)).await?.into_inner().hand.expect("a hand");
    client.tables.get_table(get_table(TABLE)).await?;
    client.dealer.void_hand(void(&hand.hand_id, "a test")).await?;
    client.tables.leave_seat(leave_seat(2)).await.map(drop)
}

/// Counts the reads that `holder` is blocking. The job that updates the reports is blocked too, but is not counted,
/// because it writes.
async fn count_blocked_reads(holder: &mut PgConnection) -> i64 {
    let sql = "SELECT count(*) FROM pg_locks \
               WHERE NOT granted AND mode = 'AccessShareLock' AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
    sqlx::query_scalar(sql).fetch_one(holder).await.expect("the locks")
}

async fn play_during_blocked_reads(fleet: &Fleet, url: &str, options: &[&str], cases: &[(&str, &[&'static str])]) {
    // Set a timeout so long that no statement times out during the test.
    let serve = fleet.serve_with(url, &[options, &["--database-timeout-ms", "600000"]].concat());
    let mut client = serve.client().await;
    client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    for number in 1..=2 {
        client.wallets.deposit(deposit(number, 500)).await.expect("a deposit");
    }
    client.tables.take_seat(take_seat(1, 500)).await.expect("a seat");
    play_hand(&mut client, 1).await.expect("a hand");

    for (number, (tables, calls)) in (2..).zip(cases) {
        let mut holder = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
        let month = "SELECT to_char(now() AT TIME ZONE 'UTC' - interval '1 month', 'YYYY_MM')";
        let month: String = sqlx::query_scalar(month).fetch_one(&mut holder).await.expect("a month");
        let lock = format!("BEGIN; LOCK {}", tables.replace('@', &month));
        sqlx::raw_sql(AssertSqlSafe(lock)).execute(&mut holder).await.expect("locked");

        let mut callers = JoinSet::new();
        for caller in [client.clone(), serve.client().await, serve.client().await] {
            for call in calls.repeat(4) {
                callers.spawn(call_back_office(caller.clone(), call));
            }
        }
        eventually("the calls to reach the lock", async || count_blocked_reads(&mut holder).await > 0).await;

        play_hand(&mut client, number).with_timeout(tables).await.expect(tables);
        if *calls == ["rake"] {
            call_back_office(client.clone(), "hands").with_timeout("a list beside the reports").await.expect("a list");
        }

        callers.shutdown().await;
        eventually(&format!("the reads of {tables} to end"), async || count_blocked_reads(&mut holder).await == 0)
            .await;

        holder.close().await.expect("released");
        call_back_office(client.clone(), calls[0]).await.expect("an answer without the lock");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn play_continues_while_back_office_reads_are_blocked() {
    let fleet = Fleet::create().await;
    play_during_blocked_reads(&fleet, &fleet.database.dealer_url(), &[], &CASES).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn abandoned_reads_are_cancelled_behind_a_pooler() {
    let fleet = Fleet::create().await;
    let pooler = Pooler::start();
    let url = pooler.proxied_url(&fleet.database.dealer_url());
    play_during_blocked_reads(&fleet, &url, &["--database-pooler"], &CASES[..1]).await;
}

/// These reads are used to load a table whose last hand is old. They hold a permit that play needs, so they must not
/// wait for the lock.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn reading_old_hand_in_locked_partition_returns_busy() {
    let fleet = Fleet::create().await;
    let store = fleet.database.store().await;
    let mut holder = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK hand_records, hands").execute(&mut holder).await.expect("locked");
    let table = support::test_dealer::TABLE;
    let old = HandId::default();

    let errors =
        [store.hand(old).await.err(), store.deck(old).await.err(), store.position(table, Some(old)).await.err()];
    assert_eq!(errors, [const { Some(StoreError::Busy) }; 3]);

    let catch_up = store.parts().catch_up.expect("Postgres is shared");
    assert_eq!(catch_up.read_progress(table, old, razz_dealer::internal::ledger::Seq(1)).await, Err(StoreError::Busy));
}
