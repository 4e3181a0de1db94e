//! Tests that a record stored late is only a warning, because a stall can delay a write through no fault of the house.
//! `failures::outage` tests a real stall.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::world::World;
use support::command::{ServeProcess, run};
use support::forged_db::{Operation, Step};
use support::model::player;
use support::test_dealer::{TestDb, chips, context, sealing_key};
use support::wallet_of;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, FIXED_START, history};
use super::warning_codes::summary_of;

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn row_stored_late_is_only_a_warning() {
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    let books = owner.books(&history());
    let url = owner.url();

    for (table, column, rows) in [
        ("hand_records", "stored_at", "seq = 1"),
        ("table_records", "stored_at", "seq = 2"),
        ("wallet_records", "stored_at", "seq = 1"),
        ("tables", "created_at", "true"),
    ] {
        let late = ["warning: ", "7 s late: its time is 2026-01-15T08:00:00", "stored at 2026-01-15T08:00:07"];
        // Each case has the change to the time in microseconds, the exit code, and parts of the output.
        for (shift, code, words) in [
            ("+ 7000000", 0, &late[..]),
            ("- 7000000", 1, &["its time is 7 s away"]),
            ("* 1000", 1, &[" s away"]),
            // No stall explains a time that has not come yet.
            ("+ 2300000000000000", 1, &["its time is 2300000000 s away"]),
        ] {
            owner.write_and_sign(&books).await;
            owner.run(&format!("UPDATE {table} SET {column} = {column} {shift} WHERE {rows}")).await;

            assert_exit(&run(&["reconcile", "--database", &url]), code, words);

            let folder = tempfile::tempdir().expect("a folder");
            let copy = folder.path().join("copy.db").display().to_string();
            let words = if code == 0 { "\nwarnings: " } else { "does not reconcile" };
            assert_exit(&run(&["backup", "--database", &url, "--out", &copy]), code, &[words]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_late_transfer_is_listed_as_a_warning() {
    const DAY_US: i64 = 86_400_000_000;
    let mut owner = DbOwner::sqlite().await;
    owner.start.0 -= 2 * DAY_US;
    let steps: Vec<Step> = (0..1_100).map(|id| Step { id, operation: Operation::Deposit(player("ann"), 1) }).collect();
    let books = owner.books(&steps);
    let url = owner.url();
    owner.write(&books, &books, &support::forged_db::ForgedDb::default()).await;
    owner.run(&format!("UPDATE wallet_records SET stored_at = stored_at + {DAY_US}")).await;
    let serve = ServeProcess::start(url.trim_start_matches("sqlite:").as_ref());

    for source in [["--database", &url], ["--connect", &serve.addr().to_string()]] {
        let words =
            ["wallet of ann, record 1100: it was stored 86400 s late", "warnings: 1100, of which 1100 are listed"];
        assert_exit(&run(&["reconcile", source[0], source[1]]), 0, &words);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn row_stored_early_is_only_a_warning_if_other_records_show_the_clock_step() {
    const HOUR: i64 = 3_600_000_000;
    let start = World::system().now() - 3 * HOUR;
    let finding = "wallet of p1, record 1: its time is 3600 s away";

    // The second deposit of p2 is signed at the first of these times, and stored at the second.
    for (times, code, words) in [
        ([0, 0], 0, "Other records show that the clock was set back"),
        ([HOUR * 9 / 10; 2], 1, finding),
        // A dealer alone can sign any time.
        ([0, HOUR], 1, finding),
    ] {
        let db = TestDb::sqlite();
        // The deposit of p1 is stored an hour before it is signed.
        for (name, [signed_at, stored_at]) in [("p1", [HOUR + 1_000, 0]), ("p2", [HOUR, HOUR]), ("p2", times)] {
            let store = db.store().await;
            let world = World::scripted(start + signed_at, 1, 1);
            let dealer = Dealer::new(Arc::clone(&store), world, sealing_key(1), Decks::OsEntropy);
            dealer.deposit(wallet_of(&player(name)), chips(1), &context()).await.expect("a deposit");
            store.close().await;
            let newest = format!("stored_at > {}", start + 2 * HOUR);
            db.tamper(&format!("UPDATE wallet_records SET stored_at = {} WHERE {newest}", start + stored_at)).await;
        }

        assert_exit(&run(&["reconcile", "--database", &db.url()]), code, &[words]);
        let summary = summary_of(&run(&["reconcile", "--database", &db.url(), "--json"]));
        assert_eq!(summary["warning_counts"]["transfer_misdated"] != 0, code == 0, "{summary}");
    }
}
