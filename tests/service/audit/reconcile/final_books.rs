//! Tests that a state file protects the books that it has seen, and the options and failures of `reconcile --books`.
//! The simulation checks the figures of the replayed books.

use std::fs;

use razz_dealer::internal::audit::{AuditResult, Baselines, Extent};
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::world::World;
use serde_json::Value;
use support::command::{RunOutput, run};
use support::forged_db::{ForgedDb, Operation, Step};
use support::model::player;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, FIXED_START, history};
use super::played_db::findings_match;
use super::state::AuditedDb;

const MINUTE: i64 = 60_000_000;
const HOUR: i64 = 60 * MINUTE;

const DEPOSIT: fn() -> Operation = || Operation::Deposit(player("dan"), 7_000);
const HAND: fn() -> Operation = || Operation::Hand { table: 2, seed: 9, calls: 1 };

/// Returns the usual history, followed by `more` steps, each at its own time after the start.
fn history_with(start: Micros, more: &[(i64, Operation)]) -> ForgedDb {
    let usual = history().into_iter().map(|step| (Micros(start.0 + 1_000 * i64::from(step.id)), step));
    let added = (100..).zip(more).map(|(id, (at, what))| (Micros(start.0 + at), Step { id, operation: what.clone() }));
    ForgedDb::from_timed_history(usual.chain(added)).expect("a possible history")
}

/// A deposit by a player who has nothing else to do with the tests.
fn other_deposit(at: i64) -> (i64, Operation) {
    (at, Operation::Deposit(player("eve"), 1))
}

async fn findings_since(owner: &DbOwner, earlier: &Baselines, extent: Extent) -> (Vec<String>, Baselines) {
    let (report, baselines) = owner.audit_since(earlier, extent).await;
    let findings = AuditResult::from(report).findings.iter().map(ToString::to_string).collect();
    (findings, baselines.expect("an intact log"))
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn new_entry_in_closed_time_is_a_finding_on_sqlite() {
    check_new_entries(DbOwner::sqlite().await).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn new_entry_in_closed_time_is_a_finding_on_postgres() {
    check_new_entries(DbOwner::postgres().await).await;
}

async fn check_new_entries(mut owner: DbOwner) {
    let start = Micros(World::system().now() - 48 * HOUR);
    let changed = "database: the final books changed for 20*(UTC): after a check had closed that time, they gained";
    let [transfer, hand] = [
        "1 transfer (7000 chips into wallets, 0 out of wallets). Start with wallet of dan, record 1. ",
        "1 hand with * of rake. Start with table ",
    ]
    .map(|it| format!("{changed} {it}"));

    // Each case has the time of the newest audited record, the new entry with its time, and the findings.
    for (newest, new, expected) in [
        (5 * HOUR, (3 * HOUR, DEPOSIT()), &[&*transfer][..]),
        (5 * HOUR, (3 * HOUR, HAND()), &[&*hand]),
        // A stall or a step of the clock of under an hour.
        (5 * HOUR, (4 * HOUR + MINUTE, DEPOSIT()), &[]),
        (5 * HOUR, (4 * HOUR + MINUTE, HAND()), &[]),
        // The first check may have read an old copy or a standby, so the present time closes nothing.
        (5 * HOUR, (6 * HOUR, DEPOSIT()), &[]),
        // The clock was ahead for one record, and is right again.
        (90 * HOUR, (48 * HOUR, DEPOSIT()), &[]),
    ] {
        owner.write_and_sign(&history_with(start, &[other_deposit(newest)])).await;
        let (_, first) = findings_since(&owner, &Baselines::default(), Extent::Full).await;
        owner.write_and_sign(&history_with(start, &[other_deposit(newest), new.clone()])).await;

        for extent in [Extent::New, Extent::Full] {
            let (findings, second) = findings_since(&owner, &first, extent).await;
            assert!(findings_match(&findings, expected), "{new:?}, {extent:?}: {findings:#?}");

            // The entry is no longer new, but no later check clears the finding or counts it twice.
            assert_eq!(findings_since(&owner, &second, Extent::Full).await.0, findings);
        }
    }
}

#[tokio::test]
async fn record_that_was_not_logged_yet_keeps_its_time_open() {
    let mut owner = DbOwner::sqlite().await;
    let logged = history_with(FIXED_START, &[other_deposit(5 * HOUR)]);
    let all = history_with(FIXED_START, &[other_deposit(5 * HOUR), (HOUR, DEPOSIT())]);
    owner.write(&all, &all, &logged).await;
    let (_, first) = findings_since(&owner, &Baselines::default(), Extent::Full).await;

    owner.write_and_sign(&all).await;
    let (findings, _) = findings_since(&owner, &first, Extent::New).await;

    assert_eq!(findings, [""; 0]);
}

impl AuditedDb {
    /// Returns a database whose state file has seen all of it.
    async fn up_to_date() -> AuditedDb {
        let audited = AuditedDb::new().await;
        assert_exit(&audited.check(&[]), 0, &[]);
        audited
    }

    fn acknowledge_all(&self) {
        assert_exit(&self.acknowledge(&self.finding_ids()), 0, &[]);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn changed_unsigned_value_is_a_finding_until_it_is_undone_or_acknowledged() {
    // Each case has a table, a column and its rows, and the finding.
    for (table, column, rows, finding) in [
        ("wallet_records", "stored_at", "player = 'cy'", "wallet of cy: `stored_at` of records 1 to 1 has changed"),
        ("tables", "created_at", "hands = 1", "`created_at` in its row is 20"),
        ("hand_players", "ended", "ended >= 3", "`ended` of hands 1 to 2 has changed"),
    ] {
        let mut audited = AuditedDb::up_to_date().await;
        let shift = |by: i64| format!("UPDATE {table} SET {column} = {column} + {by} WHERE {rows}");

        // A second check does not clear the finding, but undoing the change does.
        audited.owner.run(&shift(1)).await;
        assert_exit(&audited.check(&["--full"]), 1, &[finding, ": 1 finding\n"]);
        assert_exit(&audited.check(&["--full"]), 1, &[finding, ": 1 finding\n"]);
        audited.owner.run(&shift(-1)).await;
        assert_exit(&audited.check(&["--full"]), 0, &[]);

        // An acknowledgement covers only the values that the auditor saw.
        audited.owner.run(&shift(1)).await;
        audited.acknowledge_all();
        audited.assert_both_checks_exit(0, &["acknowledged findings: 1\n"]);
        audited.owner.run(&shift(1)).await;
        assert_exit(&audited.check(&["--full"]), 1, &[finding]);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn changed_final_books_can_be_acknowledged_until_they_change_again() {
    let mut audited = AuditedDb::new().await;
    fs::remove_file(&audited.state).expect("removed");
    let mut steps = vec![other_deposit(5 * HOUR)];
    audited.owner.write_and_sign(&history_with(FIXED_START, &steps)).await;
    let summary: Value = audited.check(&["--full", "--json"]).out.parse().expect("JSON");
    // The newest record is at 13:00.
    assert_eq!(summary["state"]["closed_until"], "2026-01-15T12:00:00Z");

    steps.push((HOUR, DEPOSIT()));
    audited.owner.write_and_sign(&history_with(FIXED_START, &steps)).await;
    audited.assert_both_checks_exit(1, &["the final books changed for 2026-01-15 (UTC)", ": 1 finding\n"]);
    audited.acknowledge_all();
    audited.assert_both_checks_exit(0, &["checked: new entries in the books before 2026-01-15T12:00:00Z\n"]);

    steps.push((2 * HOUR, Operation::Deposit(player("dan"), -20)));
    audited.owner.write_and_sign(&history_with(FIXED_START, &steps)).await;
    audited.assert_both_checks_exit(1, &["they gained 2 transfers (7000 chips into wallets, 20 out of wallets)"]);
}

#[tokio::test]
async fn writing_the_books_closes_their_period_in_an_idle_room() {
    let mut audited = AuditedDb::new().await;
    fs::remove_file(&audited.state).expect("removed");
    audited.owner.write_and_sign(&history_with(FIXED_START, &[])).await;
    let books = audited.folder.path().join("books.csv").display().to_string();
    assert_exit(&audited.check(&["--full", "--books", &books, "--day", "2026-01-15", "--time-zone", "UTC"]), 0, &[]);

    // The room has been idle since 08:00. The deposits are at 23:00, and at 01:00 on the next day.
    audited.owner.write_and_sign(&history_with(FIXED_START, &[(15 * HOUR, DEPOSIT()), (17 * HOUR, DEPOSIT())])).await;

    assert_exit(&audited.check(&[]), 1, &["the final books changed for 2026-01-15 (UTC)", ": 1 finding\n"]);
}

#[tokio::test]
async fn older_state_file_gains_its_pins_with_a_full_check() {
    let mut audited = AuditedDb::new().await;
    audited.save_as_released(4);

    let unpinned = "not checked: changes to old stored times";
    assert_exit(&audited.check(&[]), 0, &[unpinned, "not checked: new entries in the books of past times"]);
    audited.assert_both_checks_exit(0, &[unpinned]);
    assert!(!audited.check(&[]).out.contains(unpinned));

    audited.owner.run("UPDATE wallet_records SET stored_at = stored_at + 1 WHERE player = 'ann' AND seq = 1").await;
    assert_exit(&audited.check(&["--full"]), 1, &["wallet of ann: `stored_at` of records 1 to "]);
}

#[tokio::test]
async fn stored_checkpoint_must_not_go_back() {
    let mut audited = AuditedDb::new().await;
    let older = audited.owner.write_and_sign(&audited.owner.books(&history()[..2])).await;
    audited.owner.write_and_sign(&audited.honest).await;
    assert_exit(&audited.check(&[]), 0, &[]);

    for (checkpoint, finding) in [
        ("NULL".to_owned(), "log: no checkpoint is stored, but an earlier check saw one of size 21"),
        (format!("'{older}'"), "log: the stored checkpoint has the size 2, but an earlier check saw one of size 21"),
    ] {
        audited.owner.run(&format!("UPDATE tlog_head SET checkpoint = {checkpoint}")).await;
        audited.assert_both_checks_exit(1, &[finding]);
    }

    audited.owner.write_and_sign(&audited.honest).await;
    assert_exit(&audited.check(&["--full"]), 0, &[]);
}

#[tokio::test]
async fn books_are_written_only_for_a_final_period_after_a_full_check_that_passes() {
    let mut owner = DbOwner::sqlite().await;
    owner.write_and_sign(&history_with(FIXED_START, &[])).await;
    let folder = tempfile::tempdir().expect("a folder");
    let [books, state] = ["books.csv", "audit.state"].map(|name| folder.path().join(name).display().to_string());
    let url = owner.url();
    let check = |more: &[&str]| -> RunOutput {
        run(&[&["reconcile", "--database", &url, "--books", &books, "--time-zone", "UTC"], more].concat())
    };
    let day = ["--day", "2026-01-15"];

    for (options, error) in [
        (&[][..], "--books needs a period that has ended: add --day or --until"),
        (&["--from", "2026-01-15"], "add --day or --until"),
        (&["--until", "4min"], "are not final yet: choose a period that ended at least 5 minutes ago"),
        (&[day[0], day[1], "--state", &state], "--state checks only the new ones: add --full"),
        (&[day[0], day[1], "--table", "99999999-9999-9999-9999-999999999999"], "cannot be used with"),
    ] {
        assert_exit(&check(options), 2, &[error]);
    }
    assert_exit(&run(&["reconcile", "--database", &url, day[0], day[1]]), 2, &["--books <FILE>"]);
    assert_exit(&run(&["reconcile", "--database", &url, "--books", "-", day[0], day[1]]), 2, &["the name of a file"]);

    owner.run("UPDATE wallets SET balance = balance + 1 WHERE player = 'cy'").await;
    assert_exit(&check(&day), 1, &["was not written, because the check has not passed"]);
    assert!(!fs::exists(&books).expect("a folder"));

    owner.run("UPDATE wallets SET balance = balance - 1 WHERE player = 'cy'").await;
    assert_exit(&check(&[day[0], day[1], "--state", &state, "--full"]), 0, &[": 0 findings\n"]);
    let written = fs::read_to_string(&books).expect("the books");
    // The history has deposits of 1,000, 1,000, 300 and 70, and a withdrawal of 50.
    assert!(written.contains("\r\n,final,,2026-01-15T00:00:00+00:00,2026-01-16T00:00:00+00:00,0,0,0,0,0,2370,50,"));

    // An existing file is never replaced.
    assert_exit(&check(&day), 2, &["cannot be created (choose a new name"]);
    assert_eq!(fs::read_to_string(&books).expect("the books"), written);
}

#[tokio::test]
async fn books_are_provisional_if_an_acknowledged_hand_cannot_be_replayed() {
    let mut audited = AuditedDb::new().await;
    audited.owner.run("UPDATE hand_records SET bytes = zeroblob(9) WHERE seq = 2").await;
    audited.acknowledge_all();
    let books = audited.folder.path().join("books.csv");

    let written = audited.check(&["--full", "--books", books.to_str().expect("a path"), "--until", "1h"]);

    assert_exit(&written, 0, &["the books are provisional. Hands and transfers that are damaged: 3"]);
    assert!(fs::read_to_string(books).expect("the books").contains(",provisional,"));
}
