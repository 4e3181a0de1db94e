//! Tests the commands and calls that read from a hot standby.

use std::assert_matches;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use sqlx::{Connection as _, PgConnection};
use support::command::run;
use support::requests::deposit;
use support::six_max::{SixMaxTable, send_ok, set_up_table, void_latest_hand};
use support::test_dealer::HOUR_MS;
use support::wait::{WithTimeout, eventually};

use super::{ReplicatedPair, wait_for_idle_jobs, wait_until};

/// Makes the end of a hand wait for advisory locks. Table 1 waits for lock 1 before it takes its end number, and table
/// 2 waits for lock 2 after that.
const HOLD_ENDS: &str = "
    CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        PERFORM pg_advisory_xact_lock(TG_ARGV[0]::int)
        FROM tables WHERE hand = NEW.hand AND right(id::text, 1) = TG_ARGV[0];
        RETURN NEW;
    END $$;
    CREATE TRIGGER hold BEFORE INSERT ON hand_records FOR EACH ROW EXECUTE FUNCTION hold(1);
    CREATE TRIGGER hold BEFORE INSERT ON hand_players FOR EACH ROW EXECUTE FUNCTION hold(2);
    SELECT pg_advisory_lock(1), pg_advisory_lock(2)";

const PATIENT: [&str; 4] = ["--database-timeout-ms", "60000", "--database-wait-ms", "30000"];

async fn table_with_open_hand(client: &mut Client, number: u8) -> SixMaxTable {
    let mut table = SixMaxTable::new(number, 1_000, HOUR_MS);
    set_up_table(client, &mut table).await;
    send_ok(client, &table.deal(1)).await;
    table
}

/// Returns the number of exported hands, and the token to resume with. An export that gives up waiting has no hands.
async fn export(mut client: Client, mut token: String) -> (i32, String) {
    let format = pb::ExportFormat::Csv.into();
    let request = pb::ExportHandsRequest { format, resume_token: token.clone(), ..Default::default() };
    let mut stream = client.histories.export_hands(request).await.expect("an export").into_inner();
    let mut count = 0;
    while let Ok(Some(part)) = stream.message().with_timeout("a part").await {
        count += part.hand_count;
        token = part.resume_token;
    }
    (count, token)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_on_a_standby_is_not_ready_at_its_first_probe() {
    let pair = ReplicatedPair::start().await;

    for (server, status) in [(&pair.first, 200), (&pair.second, 503)] {
        let serve = pair.fleet.serve_with(&pair.url_on(server, "dealer"), &PATIENT);
        assert_eq!(crate::json::HttpClient::new(serve.addr(), false).probe("GET", "/readyz").await, status);
    }
}

/// The late hand has the lower end number but the newer transaction, so the standby's snapshot does not show it.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn resumed_export_includes_a_hand_that_commits_late() {
    let pair = ReplicatedPair::start().await;
    let [primary, standby] = [&pair.first, &pair.second].map(|server| pair.url_on(server, "dealer"));
    let dealers = [&primary, &primary, &standby].map(|url| pair.fleet.serve_with(url, &PATIENT));
    let reader = &dealers[2];
    let mut tables = Vec::new();
    for (number, dealer) in (1..=2).zip(&dealers) {
        let mut client = dealer.client().await;
        tables.push((table_with_open_hand(&mut client, number).await, client));
    }

    // A long transaction that ends no hand must not hold up an export.
    let mut owner = PgConnection::connect(&pair.fleet.database.owner_url()).await.expect("the primary");
    sqlx::raw_sql(HOLD_ENDS).execute(&mut owner).await.expect("triggers");
    sqlx::raw_sql("BEGIN; CREATE TABLE unrelated ()").execute(&mut owner).await.expect("a transaction");
    // Both hands begin to end and wait for their locks. Table 1 is then allowed to commit.
    for (number, (table, mut client)) in (1..).zip(tables) {
        tokio::spawn(async move { void_latest_hand(&mut client, &table).await });
        wait_until(&primary, &format!("EXISTS (SELECT FROM pg_locks WHERE objid = {number} AND NOT granted)")).await;
    }
    sqlx::raw_sql("SELECT pg_advisory_unlock(1)").execute(&mut owner).await.expect("the first commit");
    wait_until(&standby, "EXISTS (SELECT FROM hand_players WHERE ended = 2)").await;

    // Table 2 commits while an export is running.
    let first = tokio::spawn(export(reader.client().await, String::new()));
    eventually("the export", async || first.is_finished() || reader.log().contains("backend_xid")).await;
    sqlx::raw_sql("SELECT pg_advisory_unlock(2)").execute(&mut owner).await.expect("the late commit");
    let (before, token) = first.await.expect("an export");
    wait_until(&standby, "EXISTS (SELECT FROM hand_players WHERE ended = 1)").await;
    let (after, _) = export(reader.client().await, token).await;

    assert_eq!(before + after, 2, "each of the two hands is exported once");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn back_office_reads_from_a_standby_without_reporting_damage() {
    let pair = ReplicatedPair::start().await;
    let [primary, standby] = [&pair.first, &pair.second].map(|server| pair.url_on(server, "dealer"));
    let (log_key, _) = pair.fleet.start_log();
    let options = [&PATIENT[..], &["--tlog-key-file", &log_key]].concat();
    let dealer = pair.fleet.serve_with(&primary, &options);
    let mut client = dealer.client().await;
    let table = table_with_open_hand(&mut client, 1).await;
    let hand = void_latest_hand(&mut client, &table).await.hand_id;
    // The leaves are those of the table, the hand, and each player's deposit, buy-in and seat.
    wait_until(&standby, "size = 20 FROM report_cursor").await;
    dealer.kill();

    // The standby of a busy room often has leaves that are not hashed yet.
    let store = pair.fleet.database.store().await;
    support::model::Model::with_players(&*store, 2, &[100]).await;
    support::database::run(&primary, "SELECT razz_tlog_append(100)").await;
    wait_until(&standby, "count(*) > 20 FROM tlog_leaves").await;
    let reader = pair.fleet.serve_with(&standby, &options);

    let (address, key) = (reader.addr().to_string(), pair.fleet.key_file());
    let direct = [&PATIENT[..], &["--database", &standby, "--key-file", &key]].concat();
    let served = vec!["--connect", &address];
    // Each case has a command, the options that select its source, and a part of its output.
    let commands: [(&[&str], _, &str); 5] = [
        (&["reconcile"], &direct, "0 findings"),
        (&["export", "--format", "csv", "--out", "-"], &direct, &hand),
        (&["export", "--format", "csv", "--out", "-"], &served, &hand),
        (&["evidence", &hand, "--out", "-"], &direct, "test.example/razz/1"),
        (&["evidence", &hand, "--out", "-"], &served, "test.example/razz/1"),
    ];
    for (command, source, expected) in commands {
        let ended = run(&[command, source.as_slice()].concat());
        assert!(ended.code == Some(0) && ended.out.contains(expected), "{command:?}: {}{}", ended.out, ended.err);
    }
    // No dealer on the primary counts the newest leaves, so a report is incomplete.
    let report = run(&["report", "sessions", &table.player(1), "--csv", "--connect", &address]);
    let is_pending = report.code == Some(3) && report.err.contains("not counted yet");
    assert!(is_pending && report.out.contains(&table.id), "{}{}", report.out, report.err);
    assert!(!reader.log().contains("damaged"), "{}", reader.log());

    // A store that is opened on the standby cannot confirm commits.
    let settings = PostgresSettings { urls: vec![standby.clone()], ..pair.fleet.database.settings() };
    let store = PostgresStore::open(settings).await.expect("a store");
    let (epoch, _) = store.wallet(&support::wallet_key("ann")).await.expect("a wallet");
    let error = store.confirm(epoch).await;
    assert_matches!(&error, Err(StoreError::Unusable(why)) if why.contains("standby"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn report_from_a_standby_waits_for_the_dealers_of_the_primary() {
    let pair = ReplicatedPair::start().await;
    let [primary, standby] = [&pair.first, &pair.second].map(|server| pair.url_on(server, "dealer"));
    let [writer, reader] = [&primary, &standby].map(|url| pair.fleet.serve_with(url, &PATIENT));

    // After the first round, each deposit comes just after an update of the reports.
    for count in 1..=2 {
        writer.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
        wait_until(&standby, &format!("count(*) = {count} FROM wallet_records")).await;

        let report = reader.client().await.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;

        let coverage = report.expect("a report").into_inner().coverage.expect("its coverage");
        assert_eq!((coverage.entry_count, coverage.pending_count), (count, 0));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn books_from_a_standby_are_final_only_if_it_has_replayed_their_period() {
    const FIVE_MINUTES: i64 = 300_000_000;
    let pair = ReplicatedPair::start().await;
    let [primary, standby] = [&pair.first, &pair.second].map(|server| pair.url_on(server, "dealer"));
    let [writer, reader] = [&primary, &standby].map(|url| pair.fleet.serve_with(url, &PATIENT));
    wait_for_idle_jobs(&standby).await;
    support::database::run(pair.second.url(), "SELECT pg_wal_replay_pause()").await;
    wait_until(pair.second.url(), "pg_get_wal_replay_pause_state() = 'paused'").await;

    // By the clock, the period becomes final now, which is after the standby's last commit.
    let end = crate::reports::compare::timestamp(World::system().now() - FIVE_MINUTES);
    writer.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    wait_for_idle_jobs(&primary).await;
    let check_reports = |address: std::net::SocketAddr, is_behind: bool| {
        for report in ["books --until", "statement ann --until", "balances --at"] {
            let line = format!("report {report} {end} --connect {address}");
            let ended = run(&line.split(' ').collect::<Vec<_>>());
            let found = (ended.code, ended.out.contains("(provisional)"), ended.err.contains("a standby database"));
            assert_eq!(found, (Some(0), is_behind, is_behind), "{line}: {}{}", ended.out, ended.err);
        }
    };
    check_reports(writer.addr(), false);
    check_reports(reader.addr(), true);

    support::database::run(pair.second.url(), "SELECT pg_wal_replay_resume()").await;
    wait_until(&standby, "size = 1 FROM report_cursor").await;
    check_reports(reader.addr(), false);
}

/// Makes the function fail as on Aurora. Postgres ignores a new body for a built-in function, so that one is renamed.
const REFUSE_REPLAY_TIME: &str = "
    ALTER FUNCTION pg_catalog.pg_last_xact_replay_timestamp() RENAME TO original_replay_timestamp;
    CREATE FUNCTION pg_catalog.pg_last_xact_replay_timestamp() RETURNS timestamptz LANGUAGE plpgsql AS $$ BEGIN
        RAISE feature_not_supported USING MESSAGE = 'this function is currently not supported for Aurora';
    END $$";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn books_are_provisional_on_a_standby_that_refuses_to_tell_its_replay_time() {
    let pair = ReplicatedPair::start().await;
    let admin = support::database::url(pair.first.url(), None, pair.fleet.database.name());
    support::database::run(&admin, REFUSE_REPLAY_TIME).await;
    let [primary, standby] = [&pair.first, &pair.second].map(|server| pair.url_on(server, "dealer"));
    let [writer, reader] = [&primary, &standby].map(|url| pair.fleet.serve_with(url, &PATIENT));
    writer.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    wait_until(&standby, "size = 1 FROM report_cursor").await;

    for (address, is_standby) in [(writer.addr(), false), (reader.addr(), true)] {
        for report in ["books --until", "statement ann --until", "balances --at"] {
            let line = format!("report {report} 2025-01-01 --connect {address}");
            let ended = run(&line.split(' ').collect::<Vec<_>>());

            let found = (ended.code, ended.out.contains("(provisional)"));
            assert_eq!(found, (Some(0), is_standby), "{line}: {}{}", ended.out, ended.err);
        }
    }
}
