//! Tests that a record stored late is only a warning, because a stall can delay a write through no fault of the house.
//! `failures::outage` tests a real stall.

use support::books::{Step, What};
use support::command::{Serve, run};
use support::model::player;

use super::asked::ends;
use super::owner::{Owner, history};

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_late_row_is_a_warning_and_an_early_one_is_a_finding() {
    let mut owner = Owner::of_file().await;
    owner.start.0 = 1_800_000_000_000_000;
    let (books, url) = (owner.books(&history()), owner.url());
    for (table, column, rows) in [
        ("hand_records", "stored_at", "seq = 1"),
        ("table_records", "stored_at", "seq = 2"),
        ("wallet_records", "stored_at", "seq = 1"),
        ("tables", "created_at", "true"),
    ] {
        let late = ["warning: ", "7 s late: its time is 2027-01-15T08:00:00", "stored at 2027-01-15T08:00:07"];
        for (shift, code, words) in
            [("+ 7000000", 0, &late[..]), ("- 7000000", 1, &["its time is 7 s away"]), ("* 1000", 1, &[" s away"])]
        {
            owner.sign(&books).await;
            owner.run(&format!("UPDATE {table} SET {column} = {column} {shift} WHERE {rows}")).await;
            ends(&run(&["reconcile", "--database", &url]), code, words);
            let folder = tempfile::tempdir().expect("a folder");
            let copy = folder.path().join("copy.db").display().to_string();
            let words = if code == 0 { "\nwarnings: " } else { "does not reconcile" };
            ends(&run(&["backup", "--database", &url, "--out", &copy]), code, &[words]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_late_transfer_is_listed() {
    let mut owner = Owner::of_file().await;
    let steps: Vec<Step> = (0..1_100).map(|id| Step { id, what: What::Deposit(player("ann"), 1) }).collect();
    let (books, url) = (owner.books(&steps), owner.url());
    owner.write(&books, &books, &support::books::Books::default()).await;
    owner.run("UPDATE wallet_records SET stored_at = stored_at + 86400000000").await;
    let serve = Serve::start(url.trim_start_matches("sqlite:").as_ref());
    for source in [["--database", &url], ["--connect", &serve.addr().to_string()]] {
        let words =
            ["wallet of ann, record 1100: it was stored 86400 s late", "warnings: 1100, of which 1100 are listed"];
        ends(&run(&["reconcile", source[0], source[1]]), 0, &words);
    }
}
