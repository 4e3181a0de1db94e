//! `razz-dealer load` warns and waits before it writes to a database that has other wallets.

use std::time::Duration;

use razz_dealer::pb;
use razz_dealer::world::World;
use support::command::{Process, ServeProcess, command, lines_with_timeout, run};
use support::requests::deposit;
use support::test_dealer::TestDb;
use support::wait::TIMEOUT;

support::on_both_stores!(load_waits_only_if_the_database_has_other_wallets);

async fn wallet_count(serve: &ServeProcess) -> usize {
    let all = pb::ListWalletsRequest { all_currencies: true, ..Default::default() };
    serve.client().await.wallets.list_wallets(all).await.expect("a list").into_inner().wallets.len()
}

async fn load_waits_only_if_the_database_has_other_wallets(db: &TestDb) {
    let url = db.dealer_url();
    let load = ["load", "--tables", "1", "--hands", "1", "--database", &url];
    for _ in 0..2 {
        let ended = run(&load);
        assert_eq!((ended.code, ended.err.as_str()), (Some(0), ""));
    }

    let serve = db.serve();
    let in_euros = pb::DepositRequest { currency: "eur".to_owned(), ..deposit(1, 5) };
    serve.client().await.wallets.deposit(in_euros).await.expect("a deposit");
    serve.kill();

    let started = World::system().now();
    let ended = run(&load);
    let waited = Duration::from_micros(World::system().now().abs_diff(started));

    assert!(ended.code == Some(0) && ended.err.contains("whose decks no key can open"), "{}", ended.err);
    assert!(waited >= Duration::from_secs(10), "{waited:?}");
    assert_eq!(wallet_count(&db.serve()).await, 3 * 6 + 1, "three runs with six players each, and the euro wallet");
}

/// Starts `load`, and sends Ctrl-C as soon as it has warned.
fn interrupt_load(option: &str, target: &str) {
    let mut child = command(&["load", "--tables", "1", "--seconds", "1", option, target]).spawn().expect("load starts");
    let mut lines = lines_with_timeout(child.stderr.take().expect("piped"));
    let load = Process::from(child);
    assert!(lines.any(|line| line.contains("press Ctrl-C within 10 seconds")), "{option} does not warn");

    load.signal("INT");
    assert_eq!(load.finish(TIMEOUT).code, Some(130));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn interrupted_load_has_written_nothing() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz.db");
    let serve = ServeProcess::start(&path);
    serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");

    interrupt_load("--connect", &serve.addr().to_string());
    assert_eq!(wallet_count(&serve).await, 1);
    assert_eq!(serve.terminate(), Some(0));

    let before = std::fs::read(&path).expect("the database");
    for option in ["--database", "--scratch"] {
        interrupt_load(option, &path.display().to_string());
        assert!(std::fs::read(&path).expect("the database") == before && !path.with_extension("db-wal").exists());
    }
}

#[test]
#[ignore = "needs an idle machine: tests/run"]
fn load_warns_about_a_room_that_has_not_opened_yet() {
    let folder = tempfile::tempdir().expect("a folder");
    assert_eq!(run(&["init", &folder.path().display().to_string()]).code, Some(0));

    interrupt_load("--database", &folder.path().join("razz.db").display().to_string());
}
