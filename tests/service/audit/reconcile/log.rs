//! Damages the signed log in one place, or erases a whole stream that it covers. The audit must report that damage and
//! nothing else.

mod tree;

use razz_dealer::internal::audit::{Report, Scope, check};
use razz_dealer::internal::engine::TableCommand;
use support::forged_db::{Operation, Step, table_id};
use support::model::{chips, player, seat};

use super::owner::{DbOwner, history};
use super::played_db::findings_match;
use crate::log::signed_db::SignedDb;

/// An SQL statement, and the prefix of each expected finding about the log.
type Case = (&'static str, &'static [&'static str]);

/// Cases for the log of [`history`], which has 21 leaves. Ann's wallet has leaves 0, 4, 13, 15 and 20, and Cy's has
/// only leaf 9.
const SHORT_LOG_CASES: &[Case] = &[
    ("SELECT 1", &[]),
    (
        "DELETE FROM tlog_leaves WHERE n = 4",
        &[
            "wallet of ann, record 2: it is not in the log",
            "log: there is a gap at leaf 4",
            "log: the stored head has the size 21, but the log has only 20 leaves",
            "log: the stored checkpoint has the size 21, but the log has only 20 leaves",
        ],
    ),
    (
        "INSERT INTO tlog_leaves SELECT 21, leaf FROM tlog_leaves WHERE n = 7",
        &["table 0101* hand 1 (*): it is logged twice: in leaf 7 of the log, and in leaf 21 of the log"],
    ),
    (
        "INSERT INTO tlog_leaves SELECT 9000000000000000000, substr(leaf, 1, 20) FROM tlog_leaves WHERE n = 0",
        &["log: there is a gap at leaves 21 to 8999999999999999999", "log: leaf 9000000000000000000 cannot be read"],
    ),
    (
        "UPDATE tlog_leaves SET n = 50 WHERE n = 13; UPDATE tlog_leaves SET n = 13 WHERE n = 15; \
         UPDATE tlog_leaves SET n = 15 WHERE n = 50; UPDATE tlog_head SET checkpoint = NULL",
        &[
            "wallet of ann, record 4: it is out of order: it has leaf 13, but the one before it has leaf 15",
            "log: the stored head of size 21 has the root *, which the leaves do not give",
        ],
    ),
    ("UPDATE tlog_head SET size = 20", &["log: the stored head of size 20 has the root"]),
    ("UPDATE tlog_head SET checkpoint = 'trust me'", &["log: the stored checkpoint cannot be read: expected"]),
    ("UPDATE tlog_head SET size = -1", &["log: the number -1 in the log is negative, so the log cannot be checked"]),
    (
        "INSERT INTO tlog_hashes (level, n, hash) SELECT 1, 3, root FROM tlog_head",
        &["log: there is a hash of leaves 768 to 1023, but the stored head has 21 leaves"],
    ),
    (
        "DELETE FROM wallet_records WHERE player = 'cy'; DELETE FROM wallets WHERE player = 'cy'",
        &["wallet of cy, record 1: it is missing, but it is in leaf 9 of the log"],
    ),
    (
        "UPDATE tables SET hand_open = true WHERE hands = 2",
        &["table 0101* hand 2 (*): it is open, but its end is in leaf 18 of the log"],
    ),
    (
        "DELETE FROM tables WHERE hands = 1",
        &[
            "table 0202*, record 1: it is missing",
            "table 0202*, record 2: it is missing",
            "table 0202*, record 3: it is missing",
            "table 0202* hand 1 (*): it is missing, but it is in leaf 16 of the log",
        ],
    ),
    (
        "DELETE FROM wallet_records WHERE player = 'ann' AND seq = 2",
        &["wallet of ann, record 2: it is missing, but it is in leaf 4 of the log"],
    ),
];

/// More cases for the log of [`history`]. A hand's leaf has a key of 26 bytes, a hash of 32 and an ID of 16.
const SQLITE_CASES: &[Case] = &[
    (
        "UPDATE tlog_leaves SET leaf = unhex(hex(substr(leaf, 1, 58)) || hex(zeroblob(16))) WHERE n = 7",
        &[
            "table 0101* hand 1 (*): leaf 7 of the log has the hand 00000000-* in its place",
            "log: the stored head of size 21 has the root",
            "log: the stored checkpoint of size 21 has the root",
        ],
    ),
    (
        "UPDATE tlog_leaves SET leaf = unhex(hex(substr(leaf, 1, 26)) || hex(zeroblob(32)) || hex(substr(leaf, 59))) \
         WHERE n = 7",
        &[
            "table 0101* hand 1 (*): it differs from leaf 7 of the log, which has the hash 00000000",
            "log: the stored head of size 21 has the root",
            "log: the stored checkpoint of size 21 has the root",
        ],
    ),
    // The new leaf is for record 2 of a wallet that has no record 1.
    (
        "INSERT INTO tlog_leaves VALUES (21, unhex(printf('5703%s%016x%064x', hex('eve'), 2, 0)))",
        &["log: some of its leaves belong to no table or wallet, or its index `tlog_keys` is wrong"],
    ),
];

const POSTGRES_CASES: &[Case] = &[
    // A leaf that is still queued for the next update of the log is not a finding.
    ("INSERT INTO tlog_queue (leaf) SELECT leaf FROM tlog_leaves WHERE n = 20; :FORGET_THE_LAST_LEAF", &[]),
    (
        "INSERT INTO tlog_queue (leaf) SELECT leaf FROM tlog_leaves WHERE n = 20; :FORGET_THE_LAST_LEAF; \
         UPDATE wallets SET seq = 4 WHERE player = 'ann'; DELETE FROM wallet_records WHERE player = 'ann' AND seq = 5",
        &["wallet of ann, record 5: it is missing, but it is in the queue of the log"],
    ),
    (
        "INSERT INTO tlog_queue (leaf) VALUES (razz_leaf('W', 'eve', 1, sha256('')))",
        &["wallet of eve, record 1: it is missing, but it is in the queue of the log"],
    ),
    // Byte 25 is the lowest of the leaf's number. Table 1 has two hands and five records.
    (
        "INSERT INTO tlog_queue (leaf) SELECT set_byte(leaf, 25, get_byte(leaf, 25) + 1) FROM tlog_leaves \
         WHERE n IN (18, 19) ORDER BY n",
        &[
            "table 0101* hand 3 (*): it is missing, but it is in the queue of the log",
            "table 0101*, record 6: it is missing, but it is in the queue of the log",
        ],
    ),
    ("INSERT INTO tlog_queue (leaf) VALUES ('no leaf')", &["log: the leaf with the id * in the queue cannot be read"]),
    // The erased wallet still has a leaf, but the altered function hides it from lookups by key.
    (
        "DELETE FROM wallet_records WHERE player = 'cy'; DELETE FROM wallets WHERE player = 'cy'; \
         CREATE OR REPLACE FUNCTION razz_leaf_key(leaf bytea) RETURNS bytea LANGUAGE sql IMMUTABLE \
         RETURN CASE WHEN get_byte(leaf, 1) > 2 THEN substring(leaf FOR 10 + get_byte(leaf, 1)) END; \
         DROP INDEX tlog_keys",
        &["log: some of its leaves belong to no table or wallet, or its index `tlog_keys` is wrong"],
    ),
];

const FORGET_THE_LAST_LEAF: &str =
    "DELETE FROM tlog_leaves WHERE n = 20; UPDATE tlog_head SET size = 0, root = sha256(''), checkpoint = NULL";

/// Cases for the log of [`long_history`], which has 768 leaves.
const LONG_LOG_CASES: &[Case] = &[
    ("SELECT 1", &[]),
    ("DELETE FROM tlog_hashes WHERE n = 1", &["log: the stored hash of leaves 256 to 511 is missing"]),
    (
        "UPDATE tlog_hashes SET hash = (SELECT root FROM tlog_head) WHERE n = 2",
        &["log: the stored hash of leaves 512 to 767 is wrong"],
    ),
    // A page boundary in the wallet's leaves falls between the original leaf and its duplicate.
    (
        "INSERT INTO tlog_leaves SELECT 768, leaf FROM tlog_leaves WHERE n = 499",
        &["wallet of ann, record 500: it is logged twice"],
    ),
];

/// Returns a history with more transfers, hands and leaves than fit in one page.
fn long_history() -> Vec<Step> {
    let sit =
        |number, name| TableCommand::TakeSeat { seat: Some(seat(number)), player: player(name), chips: chips(2_000) };
    let deposits = std::iter::repeat_n(Operation::Deposit(player("ann"), 10), 552);
    let table = [
        Operation::Deposit(player("bob"), 2_000),
        Operation::Create(1),
        Operation::Change(1, sit(1, "ann")),
        Operation::Change(1, sit(2, "bob")),
    ];
    let hands = (0..210).map(|seed| Operation::Hand { table: 1, seed, calls: 1 });
    (0..).zip(deposits.chain(table).chain(hands)).map(|(id, operation)| Step { id, operation }).collect()
}

fn log_findings(report: &Report) -> Vec<String> {
    report.log.iter().map(ToString::to_string).collect()
}

/// Checks the findings about the log. If none is expected, the audit must have no other findings either.
fn assert_log_findings(report: &Report, expected: &[&str], change: &str) {
    let findings = log_findings(report);
    assert!(findings_match(&findings, expected), "{change}\nleads to {findings:#?}\nand not to {expected:#?}");
    assert!(!expected.is_empty() || report.records.findings.is_empty(), "{change}: {report:#?}");
}

async fn check_cases(owner: &mut DbOwner, history: &[Step], cases: &[Case]) {
    let books = owner.books(history);
    for (change, expected) in cases {
        owner.write_and_sign(&books).await;
        owner.run(&change.replace(":FORGET_THE_LAST_LEAF", FORGET_THE_LAST_LEAF)).await;
        let report = owner.audit(&Scope::default()).await;
        assert_log_findings(&report, expected, change);
    }
}

#[tokio::test]
async fn damage_to_a_short_log_is_reported_on_sqlite() {
    let mut db = SignedDb::with_history(&history()).await;

    for (change, expected) in SHORT_LOG_CASES.iter().chain(SQLITE_CASES) {
        db.restore_and_run(change).await;

        let (report, ended) = check(&*db.store, &Scope::default(), &mut |_| {}).await;

        ended.expect("a whole audit");
        assert_log_findings(&report, expected, change);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn damage_to_a_long_log_is_reported_on_sqlite() {
    let mut owner = DbOwner::sqlite().await;
    check_cases(&mut owner, &long_history(), LONG_LOG_CASES).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn log_damage_is_reported_on_postgres() {
    let mut owner = DbOwner::postgres().await;
    check_cases(&mut owner, &long_history(), LONG_LOG_CASES).await;
    check_cases(&mut owner, &history(), &[SHORT_LOG_CASES, POSTGRES_CASES].concat()).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn audit_of_one_table_checks_only_its_own_queued_leaves() {
    let mut owner = DbOwner::postgres().await;
    owner.write_and_sign(&owner.books(&history())).await;
    // Leaf 19 is for record 5 of table 1. Its copy claims to be for record 6.
    let change = "INSERT INTO tlog_queue (leaf) SELECT set_byte(leaf, 25, 6) FROM tlog_leaves WHERE n = 19";
    owner.run(change).await;

    for (table, expected) in [(1, &["table 0101*, record 6: it is missing, but it is in the queue"][..]), (2, &[])] {
        let report = owner.audit(&Scope { only: Some(table_id(table)), ..Scope::default() }).await;

        assert_log_findings(&report, expected, change);
    }
}

/// The dealer has no archive feature, so hands that the owner has moved elsewhere count as missing.
#[tokio::test]
async fn audit_lists_first_100_erased_hands_and_counts_the_rest() {
    let mut owner = DbOwner::sqlite().await;
    let history = long_history();
    let honest = owner.books(&history);
    // Of the 210 hands, the first 60 remain. They follow 558 other leaves.
    let forged = owner.books(&history[..history.len() - 150]);
    owner.write_and_sign(&honest).await;
    owner.write(&forged, &honest, &honest).await;

    for only in [None, Some(table_id(1))] {
        let findings = log_findings(&owner.audit(&Scope { only, ..Scope::default() }).await);
        let expected = [
            &["table 0101* hand 61 (*): it is missing, but it is in leaf 618 of the log"][..],
            &["table 0101* hand *: it is missing"; 99],
            &["table 0101*: further differences from the log, which are not listed: 50"],
        ];
        assert!(findings_match(&findings, &expected.concat()), "{findings:#?}");
    }
}
