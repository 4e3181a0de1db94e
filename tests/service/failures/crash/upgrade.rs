//! Tests a rolling upgrade with two real builds (promises 2 and 5 of docs/guarantees.md). The next version adds a
//! column and a record field. `tests/upgrade/run` builds that version and runs this test.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use razz_dealer::pb;
use support::command::{Process, ServeProcess, command, command_for, free_address};
use support::errors::reason;
use support::fleet::{Fleet, stop_unheld};
use support::six_max::{Request, SixMaxTable, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::TIMEOUT;
use tokio::task::{JoinSet, block_in_place};
use tokio::time::sleep;

use super::restart::{Caller, TABLES};

/// How long the tables play between two steps of the upgrade.
const PLAY_TIME: Duration = Duration::from_secs(2);

/// A display name whose second part the next version stores in its new record field.
const DISPLAY_NAME: &str = "Razz: the next version";

fn next_version(args: &[&str]) -> Command {
    command_for(&std::env::var("RAZZ_NEXT_DEALER").expect("the next version"), args)
}

/// Runs a command of the next version on the database, and returns its output.
fn run_as_owner(fleet: &Fleet, verb: &str) -> String {
    let running = Process::spawn(next_version(&[verb, "--database", &fleet.database.owner_url()]));
    let ended = block_in_place(|| running.finish(TIMEOUT));
    assert_eq!(ended.code, Some(0), "{verb}: {}{}", ended.out, ended.err);
    ended.out
}

fn rename_request(table: &SixMaxTable) -> Request {
    Request::Update(pb::UpdateTableRequest {
        table_id: table.id.clone(),
        sit_players_out: false,
        settings: Some(pb::TableSettings { display_name: DISPLAY_NAME.to_owned(), ..Default::default() }),
        update_mask: Some(prost_types::FieldMask { paths: vec!["display_name".to_owned()] }),
        request_id: "rename".to_owned(),
    })
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and a build of the next version: tests/upgrade/run"]
async fn current_and_next_versions_serve_together_during_rolling_upgrade() {
    let fleet = Fleet::create().await;
    let addrs = [free_address(), free_address()];
    let serve = |version: fn(&[&str]) -> Command, number: usize| {
        let addr = addrs[number].to_string();
        let url = fleet.database.dealer_url();
        let key = fleet.key_file();
        ServeProcess::spawn(version(&[
            "serve",
            "--listen",
            &addr,
            "--database",
            &url,
            "--key-file",
            &key,
            "--log-json",
        ]))
    };
    let upgrade = |old: ServeProcess, number| {
        stop_unheld(old);
        serve(next_version, number)
    };

    let (first, second) = (serve(command, 0), serve(command, 1));
    let mut callers = JoinSet::new();
    let stop = Arc::new(AtomicBool::new(false));
    for number in 1..=TABLES {
        callers.spawn(Caller::new(&addrs, number).play(SixMaxTable::new(number, 100_000, HOUR_MS), Arc::clone(&stop)));
    }
    sleep(PLAY_TIME).await;

    print!("{}", run_as_owner(&fleet, "migrate"));
    sleep(PLAY_TIME).await;
    let first = block_in_place(|| upgrade(first, 0));

    // The old dealer has this table cached, but must still detect the newer record that it cannot read.
    let (mut new, mut old) = (first.client().await, second.client().await);
    let mut table = SixMaxTable::new(TABLES + 1, 100_000, HOUR_MS);
    set_up_table(&mut old, &mut table).await;
    send_ok(&mut new, &rename_request(&table)).await;
    let deal = table.deal(1);
    assert_eq!(reason(&deal.send(&mut old).await.expect_err("an unknown field")), "RECORD_TOO_NEW");
    send_ok(&mut new, &deal).await;

    // Also add the new field to a table that is in play. That table's caller retries until it reaches the new dealer.
    Caller::new(&addrs[..1], 0).send(&rename_request(&SixMaxTable::new(1, 100_000, HOUR_MS))).await;
    sleep(PLAY_TIME).await;

    let second = block_in_place(|| upgrade(second, 1));
    let shown = table.get_table(&mut second.client().await, "").await.expect("the table");
    assert_eq!(shown.settings.expect("settings").display_name, DISPLAY_NAME);
    sleep(PLAY_TIME).await;

    stop.store(true, Ordering::Relaxed);
    Caller::report(callers).await;
    stop_unheld(first);
    stop_unheld(second);
    print!("{}", run_as_owner(&fleet, "reconcile"));
}
