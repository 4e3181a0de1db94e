//! Tests the platform's lease on the real stores and clock. The simulation tests what waits for it.

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, LeaseStatus};
use sqlx::{Connection, PgConnection};
use support::command::{ServeProcess, command, run};
use support::database::{self, Database};
use support::requests::{TABLE, deposit, get_table, settings};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::{WithTimeout, eventually};
use tokio::task::{JoinSet, block_in_place};

support::on_both_stores!(nothing_is_dealt_during_a_lapse_until_staff_end_the_lease: slow);

async fn renew(client: &mut Client) {
    client.server.renew_lease(pb::RenewLeaseRequest {}).await.expect("renewed");
}

async fn read_info(client: &mut Client) -> pb::GetServerInfoResponse {
    client.server.get_server_info(pb::GetServerInfoRequest::default()).await.expect("an answer").into_inner()
}

async fn nothing_is_dealt_during_a_lapse_until_staff_end_the_lease(db: &TestDb) {
    let mut server = TestServer::with_system_clock(db.store().await).await;
    assert_eq!(read_info(&mut server.client).await.lease_status(), LeaseStatus::None);
    renew(&mut server.client).await;
    assert!(read_info(&mut server.client).await.lease_renew_time.is_some());
    server.stop().await;

    // Another dealer learns of the lease from the database.
    let mut server = TestServer::with_system_clock(db.store().await).await;
    let jobs = tokio::spawn(std::sync::Arc::clone(&server.dealer).run_jobs());
    eventually("a lapse", async || read_info(&mut server.client).await.lease_status() == LeaseStatus::Lapsed).await;
    server.seat_three(pb::RulesPreset::Club, true).await;
    let (deal_after, time_to_act) = (Some(prost_types::Duration::default()), support::requests::ONE_HOUR);
    let automatic = pb::TableSettings { deal_after, time_to_act, ..settings(pb::RulesPreset::Club) };
    server.update_table(automatic, &["deal_after", "time_to_act"]).await;
    server.dealer.do_due().await;
    assert_eq!(server.table().await.hand, None);
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let mut updates = server.client.watch.watch_table(request).await.expect("a stream").into_inner();
    let mut next_table = async || updates.message().with_timeout("an update").await.expect("read")?.table;
    assert!(next_table().await.expect("a table").lease_lapsed);

    let ended = block_in_place(|| run(&["end-lease", "--connect", &server.address().to_string()]));
    assert_eq!(ended.code, Some(0), "{}", ended.err);
    let info = read_info(&mut server.client).await;
    assert_eq!((info.lease_status(), info.lease_renew_time), (LeaseStatus::None, None));
    while next_table().await.expect("a table").lease_lapsed {}
    drop(updates);
    eventually("a hand", async || server.table().await.hand).await;
    jobs.abort();
    server.stop().await;
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r40_reading_the_lease_makes_the_dealer_follow_a_clock_that_was_set_back() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!() };
    let url = database::url(&Database::server_url(), None, fleet.database.name());
    let define_clock = |offset: &str| {
        format!(
            "CREATE OR REPLACE FUNCTION public.clock_timestamp() RETURNS timestamptz LANGUAGE sql \
             AS $$ SELECT true_clock() - interval '{offset}' $$; \
             GRANT EXECUTE ON FUNCTION public.clock_timestamp() TO PUBLIC"
        )
    };
    database::run(&url, "ALTER FUNCTION pg_catalog.clock_timestamp() RENAME TO true_clock").await;
    database::run(&url, &define_clock("0")).await;
    let store = db.store().await;
    let before = store.now().expect("the database's time");
    database::run(&url, &define_clock("1 hour")).await;

    store.parts().lease.read_lease(before).await.expect("the lease");

    assert!(store.now().expect("the database's time").0 < before.0 - 30 * 60 * 1_000_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn renewals_have_no_rate_limit() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--platform-rate", "1"]);
    serve.current_dir(&folder);
    let dealer = ServeProcess::spawn(serve);
    let mut client = dealer.client().await;

    for _ in 0..100 {
        renew(&mut client).await;
    }
}

/// Only a renewal that begins a lease or ends a lapse reads the staff records, which say whether play is stopped.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn timely_renewal_needs_only_the_row_of_the_lease() {
    let db = TestDb::postgres().await;
    let mut server = TestServer::with_system_clock(db.store().await).await;
    let mut owner = PgConnection::connect(&db.url()).await.expect("the server");
    renew(&mut server.client).await;

    sqlx::raw_sql("BEGIN; LOCK staff_records").execute(&mut owner).await.expect("locked");
    let renewed = server.client.server.renew_lease(pb::RenewLeaseRequest {}).await;

    renewed.expect("the lock holds up nothing");
    owner.close().await.expect("unlocked");
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn flood_of_calls_causes_no_lapse() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!() };
    let dealer = fleet.serve_with(&db.dealer_url(), &["--platform-rate", "0", "--platform-calls", "9999"]);
    let mut gateway = dealer.client().await;
    renew(&mut gateway).await;

    // A table that does not exist is never cached, so each call needs the database.
    let mut flood = JoinSet::new();
    for _ in 0..20 {
        let client = dealer.client().await;
        for number in 0..100 {
            let mut client = client.clone();
            flood.spawn(async move {
                loop {
                    _ = client.tables.get_table(get_table(TABLE)).await;
                    _ = client.wallets.deposit(deposit(number, 1)).await;
                }
            });
        }
    }
    for _ in 0..8 {
        tokio::time::sleep(Duration::from_secs(1)).await;
        renew(&mut gateway).await;
    }
    flood.shutdown().await;

    let mut session = PgConnection::connect(&db.url()).await.expect("the server");
    let lapse_ended = sqlx::query_scalar::<_, Option<i64>>("SELECT unbroken_since FROM platform_lease");
    assert_eq!(lapse_ended.fetch_one(&mut session).await.expect("the lease"), None);
}
