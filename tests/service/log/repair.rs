//! Tests that dealers detect leaves that the database owner has damaged without updating their hashes, and that only
//! starting a new log repairs the damage.

use razz_dealer::internal::evidence::{Leaf, Signer};
use razz_dealer::internal::tlog::{Log, LogError};
use support::database::{run, tamper};
use support::test_dealer::{TestDb, TestDealer, chips, context, player, sealing_key};
use support::witness::{KEY, start_log};
use support::{command, wallet_of};

support::on_both_stores!(log_repair_requires_key_with_new_name);

/// Enough leaves to fill more than one tile of 256.
const LEAVES: u64 = 260;

async fn run_as_owner(db: &TestDb, sql: &str) {
    match db {
        TestDb::Sqlite(_) => tamper(db.url().as_ref(), sql).await,
        TestDb::Postgres(_) => {
            let guards = |switch| format!("ALTER TABLE tlog_leaves {switch} TRIGGER USER");
            run(&db.url(), &[guards("DISABLE"), sql.to_owned(), guards("ENABLE")].join(";")).await;
        }
    }
}

async fn make_deposits(dealer: &TestDealer, count: u64) {
    for _ in 0..count {
        dealer.dealer.deposit(wallet_of(&player(1)), chips(5), &context()).await.expect("play goes on");
    }
}

fn is_forked<T>(result: &Result<T, LogError>) -> bool {
    matches!(result, Err(LogError::Forked(_)))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn running_dealer_reports_fork_until_log_is_restored() {
    let db = TestDb::postgres().await;
    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    let log = Log::new(dealer.store.clone(), vec![KEY.clone()]);
    make_deposits(&dealer, LEAVES).await;
    log.sign_first_checkpoint().await.expect("started");
    let first = Leaf::decode(&log.leaves(0..1).await.expect("a leaf")[0]).expect("a leaf");

    // Advancing the log does not reread old leaves, so the damage goes unnoticed until a reader fails on the damaged
    // leaf.
    let flip = "UPDATE tlog_leaves SET leaf = set_byte(leaf, 20, 255 - get_byte(leaf, 20)) WHERE n = 7";
    run_as_owner(&db, flip).await;
    log.catch_up().await.expect("nothing to do");

    assert!(is_forked(&log.prove_inclusion(&first).await));
    assert!(is_forked(&log.run_once().await));
    assert!(log.status().is_forked);
    assert!(is_forked(&log.checkpoint(LEAVES).await) && log.checkpoint(0).await.is_ok(), "a watcher hears of it");

    // Flipping the byte again restores it.
    run_as_owner(&db, flip).await;
    log.catch_up().await.expect("the true log is back");

    // Delete the last leaf. The fork must still be reported after new leaves have filled the gap.
    run_as_owner(&db, &format!("DELETE FROM tlog_leaves WHERE n = {LEAVES} - 1")).await;
    for count in [0, 1, 2] {
        make_deposits(&dealer, count).await;
        assert!(is_forked(&log.run_once().await), "after {count} more");
    }
    assert_eq!(log.status().signed_size, LEAVES);
    dealer.close().await;
}

async fn log_repair_requires_key_with_new_name(db: &TestDb) {
    let folder = tempfile::tempdir().expect("a folder");
    let [old, new] = ["old", "new"].map(|name| folder.path().join(name).display().to_string());
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    make_deposits(&dealer, LEAVES).await;
    dealer.close().await;
    start_log(db.store().await, old.as_ref()).await;
    run_as_owner(db, "DELETE FROM tlog_leaves WHERE n IN (7, 257)").await;
    assert_eq!(command::run(&["tlog", "new-key", &new, "--name", "next"]).code, Some(0));

    let url = db.url();
    // Each step has the key, more options, the exit code, and a part of the output.
    let steps =
        [(&new, &[][..], 1, "--repair"), (&old, &["--repair"], 2, "new name"), (&new, &["--repair"], 0, "started")];
    for (key, more, code, message) in steps {
        let ended = command::run(&[&["tlog", "start", "--database", &url, "--tlog-key-file", key], more].concat());
        let has_message = ended.out.contains(message) || ended.err.contains(message);
        assert!(ended.code == Some(code) && has_message, "{}", ended.err);
    }

    let dealer = TestDealer::open(db, sealing_key(1)).await;
    let key: Signer = std::fs::read_to_string(&new).expect("a key").trim().parse().expect("a key");
    let log = Log::new(dealer.store.clone(), vec![key]);
    make_deposits(&dealer, 1).await;
    log.catch_up().await.expect("signed");
    assert_eq!(log.status().signed_size, LEAVES - 2 + 1, "two leaves were deleted, and one was added");
    dealer.close().await;

    // The audit still reports the records of the deleted leaves. Leaves count from 0, and records from 1.
    let found = command::run(&["reconcile", "--database", &url]).out;
    assert!(found.contains("wallet of p1, record 8") && found.contains("wallet of p1, record 258"), "{found}");
}
