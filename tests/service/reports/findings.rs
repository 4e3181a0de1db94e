//! Tests each finding and warning that an audit can have about the reports, and reports that change during an audit.

use std::assert_matches;

use prost::Message;
use razz_dealer::internal::audit::Scope;
use razz_dealer::internal::evidence::Leaf;
use razz_dealer::internal::record::{Hash, Seq, Stream, chain};
use razz_dealer::pb;
use support::forged_db::Dialect;
use support::test_server::TestServer;

use super::compare::wait_for_reports;
use crate::log::signed_db::{HAND_LEAF, SignedDb};

/// The log ends with the hand, and then a deposit of Cy's.
const LEAVES: usize = HAND_LEAF + 2;
const ADVICE: &str = ". Find out why, and then run `razz-dealer report rebuild`";

const ADD_RAKE: &str = "UPDATE report_rake SET rake = 50 WHERE kind = 0";
/// The pot of the only hand is too small to be raked.
const RAKE_DIFFERS: &str = "the rake report for 2026-01-15 (UTC) has 50 chips of rake, but the hands give 0";

/// What an audit says about the reports.
#[derive(PartialEq, Debug, Default)]
struct Verdict {
    findings: Vec<String>,
    warnings: Vec<String>,
    compared_leaves: Option<u64>,
}

impl Verdict {
    fn compared(leaves: usize, findings: &[&str]) -> Verdict {
        let findings = findings.iter().map(ToString::to_string).collect();
        Verdict { findings, warnings: Vec::new(), compared_leaves: Some(leaves as u64) }
    }

    fn unreadable(why: &str) -> Verdict {
        Verdict { findings: vec![format!("the reports cannot be read: {why}")], ..Verdict::default() }
    }

    fn skipped(why: &str) -> Verdict {
        Verdict {
            warnings: vec![format!("the reports were not compared with the records: {why}")],
            ..Verdict::default()
        }
    }
}

async fn create_db_with_reports(leaves: usize) -> SignedDb {
    let mut db = SignedDb::with_leaves(leaves).await;
    let mut server = TestServer::with_store(db.store.clone()).await;
    wait_for_reports(&mut server.client).await;
    server.stop_server().await;
    db.save().await;
    db
}

/// Audits the reports, with one SQL change before the audit and one during it.
async fn audit_reports(db: &mut SignedDb, before: &str, meanwhile: &str) -> Verdict {
    db.restore_and_run(before).await;
    let (report, ended) = db.audit(&Scope::default(), None, meanwhile).await;
    ended.expect("a whole audit");

    let without_location = |text: &str| text.split_once(": ").expect("a location").1.to_owned();
    let findings = report.records.findings.iter().map(ToString::to_string);
    Verdict {
        findings: findings.filter_map(|text| text.strip_suffix(ADVICE).map(without_location)).collect(),
        warnings: report.warnings.iter().map(|warning| without_location(&warning.text)).collect(),
        compared_leaves: report.coverage.report_leaves,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_each_difference_in_the_reports() {
    let mut db = create_db_with_reports(LEAVES).await;
    // Each case has the SQL that tampers, and the findings. Leaf 8 is the last one that the reports have counted.
    let cases: &[(&str, &[&str])] = &[
        ("", &[]),
        (ADD_RAKE, &[RAKE_DIFFERS]),
        (
            "DELETE FROM report_rake WHERE kind = 1",
            &["the rake report by table for 2026-01-15 (UTC) has 0 hands, but the records give 1"],
        ),
        (
            "UPDATE report_rake SET name = 'friend' WHERE name = 'ann'",
            &["the rake report by player for 2026-01-15 (UTC) has rows that differ from the records"],
        ),
        (
            "UPDATE report_totals SET units = units + 1",
            &["`report_totals` for 2026-01-15 (UTC) has totals that differ from the records"],
        ),
        (
            "UPDATE report_totals SET billions = 1 WHERE span = 3 AND player = 'cy'",
            &["`report_totals` has totals that differ from the records"],
        ),
        (
            "INSERT INTO report_totals VALUES ('', 'ghost', 3, 0, 1, 1, -1000000000, 0)",
            &["the reports have sums without any hand or transfer: 1"],
        ),
        (
            "INSERT INTO report_openings VALUES (1, 1, zeroblob(16))",
            &["`report_openings` has 1 rows, but the records give 0"],
        ),
        // The previous release wrote no totals, but its other rows are still compared.
        ("UPDATE report_cursor SET version = 1; DELETE FROM report_totals", &[]),
        ("UPDATE report_cursor SET version = 1; UPDATE report_rake SET rake = 50 WHERE kind = 0", &[RAKE_DIFFERS]),
        ("DELETE FROM report_hands", &["`report_hands` for 2026-01-15 (UTC) has 0 rows, but the records give 1"]),
        (
            "UPDATE report_seats SET chips = chips + 1",
            &["`report_seats` for 2026-01-15 (UTC) has rows that differ from the records"],
        ),
        (
            "INSERT INTO report_hands SELECT 9, at, table_seq, number, table_id, hand, currency, facts \
             FROM report_hands",
            &["`report_hands` has a row for leaf 9, which is not counted yet, so the reports will stop there"],
        ),
        (
            "INSERT INTO report_seats VALUES ('gold', 'ann', 9, 0, zeroblob(16), 1, 0, 1)",
            &["`report_seats` has a row for leaf 9, which is not counted yet, so the reports will stop there"],
        ),
        (
            "INSERT INTO report_seats VALUES ('gold', 'ann', 8, 0, zeroblob(16), 1, 0, 1)",
            &["`report_seats` for 1970-01-01 (UTC) in \"gold\" has 1 rows, but the records give 0"],
        ),
    ];

    for (damage, expected) in cases {
        let verdict = audit_reports(&mut db, damage, "").await;

        assert_eq!(verdict, Verdict::compared(LEAVES, expected), "{damage}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reports_are_not_blamed_for_damaged_records() {
    let mut db = create_db_with_reports(LEAVES).await;

    for damage in ["UPDATE hand_records SET bytes = hash", "UPDATE table_records SET bytes = hash WHERE seq = 2"] {
        let verdict = audit_reports(&mut db, damage, "").await;
        let (whole_report, _) = db.audit(&Scope::default(), None, "").await;

        assert_eq!(verdict, Verdict::compared(LEAVES, &[]), "{damage}");
        assert_ne!(whole_report.records.findings, [], "{damage}");
    }

    let verdict = audit_reports(&mut db, "UPDATE wallet_records SET bytes = hash WHERE player = 'cy'", "").await;
    assert_matches!(&verdict.warnings[..], [one] if one.contains("totals of transfers were not"), "{verdict:?}");
    assert_eq!(verdict.findings, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_lists_100_differences_and_counts_the_rest() {
    const LISTED: usize = 100;
    let mut db = create_db_with_reports(LEAVES).await;
    let one_more = ["further differences in the reports, which are not listed: 1"];

    for (currencies, expected) in [(LISTED, &[][..]), (LISTED + 1, &one_more)] {
        let add_currencies = format!(
            "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {currencies}) \
             INSERT INTO report_rake SELECT 'c' || n, 0, true, 0, '', 1, 1 FROM numbers"
        );

        let verdict = audit_reports(&mut db, &add_currencies, "").await;

        assert_eq!(&verdict.findings[LISTED..], expected);
    }
}

/// Returns SQL that replaces Cy's first deposit, and its leaf, with a record of a future format.
fn newer_record_sql(db: &SignedDb) -> String {
    let index = HAND_LEAF + 1;
    let record = pb::record::WalletRecord { format: 99, ..Default::default() }.encode_to_vec();
    let hash = chain(Hash::default(), &Stream::Wallet(support::wallet_key("cy")), Seq(1), &record);
    let leaf = Leaf { hash, ..db.books.leaves[index].clone() }.encode();
    let [record, leaf] = [record, leaf].map(|bytes| Dialect::Sqlite.bytes_literal(&bytes));
    format!(
        "UPDATE wallet_records SET bytes = {record} WHERE player = 'cy' AND seq = 1; \
         UPDATE tlog_leaves SET leaf = {leaf} WHERE n = {index}"
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_says_why_it_cannot_compare_the_reports() {
    /// The audit reads 32 entries at a time, and must not go on to the next page after a newer record.
    const TWO_PAGES: usize = 64;
    let mut db = create_db_with_reports(TWO_PAGES).await;
    let other_log = "they were counted from a different signed log";
    let cases = [
        ("UPDATE report_cursor SET size = -1", Verdict::unreadable("`report_cursor.size` is negative")),
        ("DELETE FROM report_cursor", Verdict::unreadable("the row of report_cursor is missing")),
        ("UPDATE report_cursor SET version = 0", Verdict::skipped("another version of the dealer wrote them")),
        ("UPDATE report_cursor SET version = 99", Verdict::skipped("another version of the dealer wrote them")),
        ("UPDATE report_cursor SET root = zeroblob(32)", Verdict::skipped(other_log)),
        ("UPDATE report_cursor SET size = size + 1", Verdict::skipped(other_log)),
        (&newer_record_sql(&db), Verdict::skipped("they count records of a newer format")),
        // Each read of this view finds a new generation. The case changes the schema, so it must be the last.
        (
            "ALTER TABLE report_cursor RENAME TO stored_cursor; CREATE VIEW report_cursor AS \
             SELECT version, random() AS generation, size, root, unreadable, only_row FROM stored_cursor",
            Verdict::skipped("they were rebuilt during each attempt"),
        ),
    ];

    for (damage, expected) in cases {
        let verdict = audit_reports(&mut db, damage, "").await;

        assert_eq!(verdict, expected, "{damage}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_says_that_it_lacks_the_answers_if_a_rebuild_ends_during_it() {
    let mut db = create_db_with_reports(LEAVES).await;
    let [begin_rebuild, end_rebuild] =
        ["- 1", "+ 1"].map(|step| format!("UPDATE report_cursor SET version = version {step}"));

    for (before, meanwhile, is_missing) in [("", "", false), (&*begin_rebuild, &*end_rebuild, true)] {
        db.restore_and_run(before).await;
        let (report, ended) = db.audit(&Scope::default(), None, meanwhile).await;

        ended.expect("a whole audit");
        assert_eq!((&report.records.findings[..], report.coverage.report_leaves), (&[][..], Some(LEAVES as u64)));
        assert_eq!(report.coverage.lacks_answers, is_missing);
    }
}

/// Each case also adds rake after the audit has read the sums, so only a second comparison has a finding.
#[tokio::test(flavor = "multi_thread")]
async fn audit_repeats_a_comparison_only_if_it_is_unreliable() {
    let mut db = create_db_with_reports(LEAVES).await;
    let move_cursor = |size| format!("UPDATE report_cursor SET {}", db.head_columns(size));
    let [rewind_cursor, advance_cursor] = [LEAVES - 1, LEAVES].map(move_cursor);
    // Version 1 has no totals, which would also count the hand.
    let uncount_hand = format!(
        "{}; DELETE FROM report_hands; DELETE FROM report_rake; UPDATE report_cursor SET version = 1",
        move_cursor(HAND_LEAF)
    );
    let count_hand = format!("{advance_cursor}; INSERT INTO report_hands SELECT * FROM saved_report_hands");
    let rewind_log = format!("UPDATE tlog_head SET {}", db.head_columns(LEAVES - 1));
    let repeated = |leaves| Verdict::compared(leaves, &[RAKE_DIFFERS]);
    // Each case has the SQL that runs before the audit, the SQL that runs during it, and the verdict.
    let cases = [
        ("", "", Verdict::compared(LEAVES, &[])),
        (&uncount_hand, &count_hand, Verdict::compared(HAND_LEAF, &[])),
        ("", "UPDATE report_cursor SET generation = generation + 1", repeated(LEAVES)),
        ("", &rewind_cursor, repeated(LEAVES - 1)),
        (&rewind_log, "", repeated(LEAVES)),
        ("UPDATE tlog_head SET checkpoint = 'trust me'", "", repeated(LEAVES)),
        // A finding that is not about the log leaves the first comparison reliable.
        ("UPDATE wallets SET balance = balance + 1", "", Verdict::compared(LEAVES, &[])),
    ];

    for (before, meanwhile, expected) in cases {
        let verdict = audit_reports(&mut db, before, &format!("{meanwhile}; {ADD_RAKE}")).await;

        assert_eq!(verdict, expected, "{before}, and then {meanwhile}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn comparison_of_answers_finds_an_index_that_hides_right_totals() {
    let mut db = create_db_with_reports(LEAVES).await;
    // The statistics make every query for totals use the index, which lacks some rows although its definition has all.
    let hide = |player: &str| {
        format!(
            "DROP INDEX report_totals_by_time; \
             CREATE INDEX report_totals_by_time ON report_totals (currency, span, player, start) \
                 WHERE player <> '{player}'; \
             ANALYZE report_totals; DELETE FROM sqlite_stat1; DELETE FROM sqlite_stat4; \
             INSERT INTO sqlite_stat1 VALUES ('report_totals', 'report_totals_by_time', '1000000 1 1 1 1'), \
                 ('report_totals', 'report_totals', '1000000 1000000 1000000 1000000 1000000 1000000'); \
             PRAGMA writable_schema = ON; \
             UPDATE sqlite_schema SET sql = substr(sql, 1, instr(sql, ' WHERE') - 1) \
                 WHERE name = 'report_totals_by_time'"
        )
    };
    let cases = [
        ("nobody", None),
        ("cy", Some("`ListBalances` would answer with other chips than the records give, first for \"cy\"")),
        ("", Some("`GetPeriodBooks` would answer with other books than the records give")),
    ];

    for (player, expected) in cases {
        db.restore_and_run(&hide(player)).await;
        let (report, ended) = db.audit(&Scope::default(), None, "").await;
        ended.expect("a whole audit");

        let findings: Vec<_> = report.records.findings.iter().map(ToString::to_string).collect();
        let answers: Vec<_> = findings.iter().filter(|text| text.contains("would answer")).collect();
        assert_eq!(answers.len(), usize::from(expected.is_some()), "{player}: {findings:?}");
        assert!(expected.is_none_or(|expected| answers[0].contains(expected)), "{player}: {findings:?}");
    }
}
