//! Tests a rolling upgrade under load from a real build of a release (promises 2 and 5 of docs/guarantees.md).
//! `tests/upgrade/release` builds the release and runs this test.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{Process, RunOutput, ServeProcess, command, command_for, free_address};
use support::database::run;
use support::fleet::{Fleet, stop_unheld};
use support::journal::{self, Records};
use support::requests::{ONE_HOUR, STAKES, TABLE, create, deposit, fresh_id, settings, withdraw};
use support::wait::eventually;
use support::witness::{LogSnapshot, Witness, start_log};
use tokio::task::block_in_place;

use crate::staff::{error_reason, reinstate, revoke, suspend};

type Version = fn(&[&str]) -> Command;

fn release(args: &[&str]) -> Command {
    command_for(&std::env::var("RAZZ_RELEASED_DEALER").expect("the release"), args)
}

fn run_as_owner(fleet: &Fleet, version: Version, args: &[&str]) -> RunOutput {
    let running = Process::spawn(version(&[args, &["--database", &fleet.database.owner_url()]].concat()));
    block_in_place(|| running.finish(Duration::from_mins(5)))
}

fn expect_success(fleet: &Fleet, version: Version, args: &[&str]) {
    let ended = run_as_owner(fleet, version, args);
    assert_eq!(ended.code, Some(0), "{args:?}: {}{}", ended.out, ended.err);
    print!("{}", ended.out);
}

async fn count_hands(fleet: &Fleet) -> i64 {
    let mut conn = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::query_scalar("SELECT count(*) FROM hands").fetch_one(&mut conn).await.expect("the count")
}

/// Returns the oldest schema version whose dealers may serve this database.
async fn oldest_allowed_schema(fleet: &Fleet) -> i64 {
    let mut conn = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::query_scalar("SELECT razz_oldest_dealer()::bigint").fetch_one(&mut conn).await.expect("a number")
}

/// Waits until 24 more hands have been dealt.
async fn wait_for_more_hands(fleet: &Fleet, load: &mut Process) {
    let before = count_hands(fleet).await;
    eventually("24 more hands", async || {
        let are_dealt = count_hands(fleet).await >= before + 24;
        assert!(are_dealt || load.is_running(), "the load has ended before the upgrade");
        are_dealt
    })
    .await;
}

/// Checks that the staff calls which the release supports work on each dealer, and that the other dealer enforces their
/// effects and recognises their retries. Returns the requests that created wallet and table records.
async fn check_staff_calls(dealers: [&ServeProcess; 2]) -> BTreeSet<journal::JournalEntry> {
    let mut requests = BTreeSet::new();
    for index in 0..2 {
        let (mut one, mut other) = (dealers[index].client().await, dealers[1 - index].client().await);
        let credit = deposit(1, 1);
        let debit = withdraw(1, 1);
        requests.extend(
            [&credit.request_id, &debit.request_id].map(|id| (format!("wallet {}", debit.player_id), id.clone())),
        );
        one.wallets.deposit(credit).await.expect("a wallet");

        let freeze = pb::SuspendPlayerRequest { block_withdrawals: true, ..suspend(1) };
        let record = one.staff.suspend_player(freeze.clone()).await.expect("suspended").into_inner().record;
        let end = pb::ReinstatePlayerRequest { case_id: record.expect("a record").case_id, ..reinstate(1) };
        assert_eq!(error_reason(other.wallets.withdraw(withdraw(1, 1)).await), "PLAYER_SUSPENDED");
        other.staff.reinstate_player(end.clone()).await.expect("reinstated");
        one.staff.reinstate_player(end).await.expect("a retry");
        other.staff.suspend_player(freeze).await.expect("a late retry");
        one.wallets.withdraw(debit).await.expect("no longer blocked");
    }

    let mut client = dealers[0].client().await;
    client.staff.revoke_tokens(revoke("ann")).await.expect("revoked");

    let start_time = Some(prost_types::Timestamp { seconds: 1_000_000_000, nanos: 0 });
    let levels = vec![pb::Level { stakes: STAKES, duration: None }];
    let tournament = Some(pb::Tournament { start_time, levels, ..Default::default() });
    let cup = pb::TableSettings {
        currency: "cup".to_owned(),
        time_to_act: ONE_HOUR,
        stakes: None,
        tournament,
        ..settings(pb::RulesPreset::Club)
    };
    let table = pb::CreateTableRequest { request_id: "cup".to_owned(), ..create(TABLE, cup) };
    requests.insert((format!("table {TABLE}"), table.request_id.clone()));
    client.tables.create_table(table).await.expect("a table, or a retry");

    // A pause also writes a table record of format 5.
    let pause = pb::PauseTournamentRequest { table_id: TABLE.into(), reason: "dinner".into(), request_id: fresh_id() };
    client.staff.pause_tournament(pause).await.expect("paused");
    let resume = pb::ResumeTournamentRequest { table_id: TABLE.into(), reason: String::new(), request_id: fresh_id() };
    dealers[1].client().await.staff.resume_tournament(resume).await.expect("resumed");
    requests
}

/// Takes the step that a rollback needs if the new version has rebuilt the reports.
async fn rebuild_reports(dealer: &ServeProcess) {
    let mut reports = dealer.client().await.reports;
    reports.rebuild_reports(pb::RebuildReportsRequest::default()).await.expect("a rebuild");
    let report = async || reports.clone().get_rake_report(pb::GetRakeReportRequest::default()).await;
    eventually("a report with hands", async || report().await.is_ok_and(|it| it.get_ref().hand_count > 0)).await;
}

async fn open_a_case(dealer: &ServeProcess) -> String {
    let request = pb::SuspendPlayerRequest { case_id: "card".to_owned(), allow_no_wallet: true, ..suspend(2) };
    error_reason(dealer.client().await.staff.suspend_player(request).await)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and a build of a release: tests/upgrade/release"]
async fn no_call_fails_during_rolling_upgrade_from_released_version() {
    let fleet = Fleet::create().await;
    let addrs = [free_address(), free_address()];
    let empty = "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC";
    run(&fleet.database.owner_url(), empty).await;
    expect_success(&fleet, release, &["migrate"]);
    let release_schema = oldest_allowed_schema(&fleet).await;

    let serve = |version: Version, number: usize| {
        let addr = addrs[number].to_string();
        let url = fleet.database.dealer_url();
        let key = fleet.key_file();
        let mut serve = version(&["serve", "--listen", &addr, "--database", &url, "--key-file", &key, "--log-json"]);
        serve.envs(Some(("RAZZ_TLOG_KEY_FILE", fleet.path("tlog-key"))).filter(|(_, file)| file.exists()));
        ServeProcess::spawn(serve)
    };
    let replace = |old: ServeProcess, version, number| {
        block_in_place(|| {
            stop_unheld(old);
            serve(version, number)
        })
    };

    let (first, second) = (serve(release, 0), serve(release, 1));
    let both = format!("{},{}", addrs[0], addrs[1]);
    let journal_path = fleet.path("journal").display().to_string();
    let load = ["load", "--connect", &both, "--tables", "8", "--hands", "100", "--rate", "300", "--timed", "--json"];
    let mut load = Process::spawn(release(&[&load[..], &["--journal", &journal_path]].concat()));

    wait_for_more_hands(&fleet, &mut load).await;
    let mut requests = check_staff_calls([&first, &second]).await;

    // Migrate while both dealers still run the release.
    expect_success(&fleet, command, &["migrate"]);
    start_log(fleet.database.store().await, &fleet.path("tlog-key")).await;
    let witness = Witness::start(&addrs);
    wait_for_more_hands(&fleet, &mut load).await;

    // One dealer of each version serves.
    let first = replace(first, command, 0);
    wait_for_more_hands(&fleet, &mut load).await;
    requests.extend(check_staff_calls([&first, &second]).await);
    assert_eq!(open_a_case(&first).await, "");

    // Until the upgrade is finished, a rollback is possible, and the release can audit everything that was written.
    let first = replace(first, release, 0);
    rebuild_reports(&first).await;
    let (first, second) = (replace(first, command, 0), replace(second, command, 1));
    wait_for_more_hands(&fleet, &mut load).await;
    expect_success(&fleet, release, &["reconcile"]);

    // Finishing the upgrade enables the new features.
    expect_success(&fleet, command, &["migrate", "--finish"]);
    wait_for_more_hands(&fleet, &mut load).await;
    requests.extend(check_staff_calls([&first, &second]).await);
    assert_eq!(open_a_case(&first).await, "");

    let ended = block_in_place(|| load.finish(Duration::from_mins(10)));
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    let report: serde_json::Value = serde_json::from_str(&ended.out).expect("a report");
    println!("retries: {}", report["retries"]);
    assert_eq!(report["errors"], serde_json::json!({}), "no call fails");

    stop_unheld(first);
    stop_unheld(second);
    let requests = [journal::read(journal_path.as_ref()), Vec::from_iter(requests)].concat();
    Records::from_postgres(&fleet.database.owner_url()).await.assert_matches(&requests);
    witness.assert_consistent(&LogSnapshot::from_postgres(&fleet.database.owner_url()).await);
    expect_success(&fleet, command, &["reconcile"]);

    // The release must refuse to start, unless it already has the current schema.
    if release_schema < oldest_allowed_schema(&fleet).await {
        let refused =
            run_as_owner(&fleet, release, &["serve", "--listen", "127.0.0.1:0", "--key-file", &fleet.key_file()]);
        assert!(refused.code == Some(2) && refused.err.contains("this version knows"), "{}", refused.err);
    }
}
