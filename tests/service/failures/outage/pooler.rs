//! Tests the service behind pgbouncer in transaction mode, where each transaction may run in a different server
//! session.

use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::PostgresStore;
use sqlx::{Connection, PgConnection};
use support::command::Process;
use support::database::{Database, run};
use support::fleet::{Fleet, clients, shut_down};
use support::pooler::Pooler;
use support::six_max::{NO_DELAY, Request, SixMaxTable, next_request, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::TIMEOUT;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn two_dealers_stay_consistent_through_pooler() {
    let fleet = Fleet::create().await;
    let pooler = Pooler::start();
    let settings = pooler.settings(&fleet.database);
    let mut members = Vec::new();
    for _ in 0..2 {
        members.push(fleet.start_member_with(settings.clone(), 41).await);
    }
    let clients = clients(&members);

    // Eight tables play three hands each. Calls alternate between the dealers, and the other dealer reads each result.
    let mut playing = tokio::task::JoinSet::new();
    for number in 1..=8 {
        let mut clients = clients.clone();
        playing.spawn(async move {
            let settle_after = if number % 2 == 0 { NO_DELAY } else { HOUR_MS };
            let mut table = SixMaxTable::new(number, 20_000, settle_after);
            let mut bots = Bots::new(u64::from(number));
            set_up_table(&mut clients[0], &mut table).await;

            let mut hands = 0;
            let mut calls = 0;
            let mut done = send_ok(&mut clients[1], &table.deal(1)).await;
            while hands < 3 {
                let request = next_request(&mut table, &mut bots, &done);
                hands += u32::from(matches!(request, Request::Deal(_)));
                done = send_ok(&mut clients[calls % 2], &request).await;
                let shown = table.get_hand(&mut clients[(calls + 1) % 2], "").await.expect("a hand");
                assert_eq!(shown.seq, done.seq, "the other dealer is behind");
                calls += 1;
            }
            calls
        });
    }

    let total_calls: usize = playing.join_all().await.into_iter().sum();
    assert!(total_calls > 200, "too little was played: {total_calls} calls");
    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn serve_works_with_database_pooler_option() {
    let fleet = Fleet::create().await;
    let pooler = Pooler::start();
    let through = pooler.settings(&fleet.database).urls.remove(0);
    let serve = fleet.serve_with(&through, &["--database-pooler"]);
    let mut client = serve.client().await;
    let mut table = SixMaxTable::new(1, 20_000, NO_DELAY);
    let mut bots = Bots::new(5);
    set_up_table(&mut client, &mut table).await;

    let mut done = send_ok(&mut client, &table.deal(1)).await;
    for _ in 0..60 {
        done = send_ok(&mut client, &next_request(&mut table, &mut bots, &done)).await;
    }

    assert_eq!(serve.terminate(), Some(0));
    let store = PostgresStore::open(pooler.settings(&fleet.database)).await.expect("a store");
    let reconciled = support::audits::reconcile(&store, None).await;
    assert_eq!(reconciled.findings, []);
    razz_dealer::internal::store::Store::close(&store).await;
    fleet.reconcile().await;
}

/// Concurrent migrations wait for each other, and leave no lock or prepared statement in the pooler's sessions.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn repeated_migrations_through_pooler_leave_no_locks() {
    let fleet = Fleet::create().await;
    let pooler = Pooler::start();
    run(&fleet.database.owner_url(), "DROP SCHEMA public CASCADE; CREATE SCHEMA public").await;
    let owner = pooler.proxied_url(&fleet.database.owner_url());
    pooler.open_sessions(&owner).await;

    for migrate in [(); 3].map(|()| Process::start(&["migrate", "--database", &owner])) {
        let ended = migrate.finish(TIMEOUT);
        assert_eq!(ended.code, Some(0), "{}", ended.err);
    }
    for _ in 0..3 {
        assert_eq!(fleet.serve_with(&owner, &["--migrate", "--database-pooler"]).terminate(), Some(0));
    }

    let no_locks = "DO $$ BEGIN ASSERT NOT EXISTS (SELECT FROM pg_locks JOIN pg_database ON oid = database \
                    WHERE locktype = 'advisory' AND datname = current_database()); END $$";
    run(&fleet.database.owner_url(), no_locks).await;
}

/// Periodic maintenance must create the partitions for the coming months through a pooler too.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn maintenance_creates_future_partitions_through_pooler() {
    let database = Database::create().await;
    let pooler = Pooler::start();
    let months = "SELECT relname FROM pg_class WHERE relispartition AND relkind = 'r' ORDER BY relname";
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    let partitions: Vec<String> = sqlx::query_scalar(months).fetch_all(&mut owner).await.expect("the months");
    let newest = partitions.iter().filter(|month| month.starts_with("hand_records_2")).max().expect("a month");
    run(&database.owner_url(), &format!("DROP TABLE {newest}")).await;

    let store = PostgresStore::open(pooler.settings(&database)).await.expect("a store");
    store.maintain().await.expect("maintained");
    store.close().await;

    let again: Vec<String> = sqlx::query_scalar(months).fetch_all(&mut owner).await.expect("the months");
    assert_eq!(again, partitions);
    owner.close().await.expect("closed");
}
