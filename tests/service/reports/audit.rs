//! Tests that a full audit compares the reports with the records. `audit::reconcile::columns` covers each
//! column of the report tables.

use std::assert_matches;
use std::cell::Cell;
use std::sync::atomic::Ordering;

use razz_dealer::internal::audit::{Report, Scope, check};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::{TestServer, seeded_decks};

use super::compare::wait_for_reports;
use super::room::Room;

support::on_both_stores!(
    audit_detects_tampered_report: slow,
    negative_cursor_is_a_finding_until_a_dealer_rebuilds_the_reports: slow,
    concurrent_play_and_report_rebuilds_cause_no_findings: slow,
);

async fn run_full_audit(store: &dyn Store) -> Report {
    let (report, ended) = check(store, &Scope::default(), &mut |_| {}).await;
    ended.expect("a whole audit");
    report
}

async fn audit_detects_tampered_report(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    Room::open(server.client.clone(), 1).await.play(2).await;
    let rake = wait_for_reports(&mut server.client).await.total_rake;

    // Postgres uses the real clock, so the hands may fall on both sides of midnight.
    let halved = match db {
        TestDb::Sqlite(_) => format!("2025-06-15 (UTC) has {} chips of rake, but the hands give {rake}", rake / 2),
        TestDb::Postgres(_) => "chips of rake, but the hands give".to_owned(),
    };
    // Each case has the SQL that tampers, and a part of every finding that it causes.
    for (change, expected) in [
        ("UPDATE report_rake SET rake = rake / 2 WHERE currency = ''", halved.as_str()),
        ("UPDATE report_rake SET rake = 0 WHERE currency = 'play' AND is_day", "in \"play\" has 0 chips"),
        ("DELETE FROM report_rake WHERE currency = '' AND kind = 1", "the rake report by table for"),
        ("UPDATE report_rake SET name = 'friend' WHERE currency = '' AND name = 'player-1'", "report by player for"),
        ("UPDATE report_rake SET start = start + 1 WHERE currency = '' AND NOT is_day", "rows that differ"),
        ("INSERT INTO report_rake VALUES ('gold', 0, true, 0, '', -5, 0)", "1970-01-01 (UTC) in \"gold\" has -5 chips"),
        (
            "INSERT INTO report_hands SELECT -n, at, table_seq, number, table_id, hand, currency, facts \
             FROM report_hands WHERE currency = 'play'",
            "rows, but the records give",
        ),
        // The dealer cannot add the real row at the cursor, and so stops counting.
        (
            "INSERT INTO report_hands SELECT size, at, table_seq, number, table_id, hand, currency, facts \
             FROM report_hands, report_cursor LIMIT 1",
            "`report_hands` has a row for leaf",
        ),
        (
            "INSERT INTO report_seats SELECT currency, player, 9223372036854775807, at, table_id, table_seq, kind, \
             chips FROM report_seats LIMIT 1",
            "`report_seats` has a row for leaf 9223372036854775807",
        ),
        // Only the record is damaged. The reports must not be blamed, since a rebuild would lose this hand's rake.
        (
            "UPDATE hand_records SET bytes = hash WHERE seq = 2 AND hand = (SELECT hand FROM hands ORDER BY 1 LIMIT 1)",
            "record 2: its hash does not",
        ),
    ] {
        server.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
        wait_for_reports(&mut server.client).await;

        let counting = FaultyStore::new(server.store.clone(), Fault::Block, 0);
        let honest = run_full_audit(&counting).await;
        assert_eq!(
            counting.hand_list_reads.load(Ordering::Relaxed),
            0,
            "right reports need no second read of the hands"
        );
        assert_eq!((honest.records.findings, honest.coverage.report_leaves), (vec![], Some(honest.coverage.leaves)));

        db.tamper(change).await;
        let findings = run_full_audit(&*server.store).await.records.findings;
        let are_expected = findings.iter().all(|finding| finding.to_string().contains(expected));
        assert!(are_expected && !findings.is_empty(), "{change}: {findings:#?}");
    }
}

async fn negative_cursor_is_a_finding_until_a_dealer_rebuilds_the_reports(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    Room::open(server.client.clone(), 1).await.play(1).await;
    let rake = wait_for_reports(&mut server.client).await.total_rake;
    let store = server.stop_server().await;

    db.tamper("UPDATE report_cursor SET size = -size").await;
    let findings = run_full_audit(&*store).await.records.findings;
    assert_matches!(&findings[..], [one] if one.to_string().contains("size` is negative"), "{findings:#?}");

    let mut server = TestServer::with_store(store).await;
    assert_eq!(wait_for_reports(&mut server.client).await.total_rake, rake);
    assert_eq!(run_full_audit(&*server.store).await.records.findings, []);
}

async fn concurrent_play_and_report_rebuilds_cause_no_findings(db: &TestDb) {
    // On SQLite, this fast clock gives each hand its own rows of rake sums, so the audit needs several pages to read
    // them.
    const CLOCK_START_US: i64 = 1_000_000_000_000_000;
    const CLOCK_STEP_US: i64 = 20 * 60 * 1_000_000;
    const SEED: u64 = 11;
    let store = db.store().await;
    let world = World::scripted(CLOCK_START_US, CLOCK_STEP_US, SEED);
    let dealer = razz_dealer::internal::dealer::Dealer::new(store.clone(), world, sealing_key(1), seeded_decks(SEED));
    let server = TestServer::serve(store, dealer.into(), Into::into).await;
    let mut room = Room::open(server.client.clone(), 2).await;

    let play_finished = Cell::new(false);
    let play = async {
        for round in 1..=12 {
            room.play(2).await;
            // Rebuild rarely enough that an audit is not interrupted on every attempt.
            if round % 3 == 0 {
                room.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
            }
            wait_for_reports(&mut room.client).await;
        }
        play_finished.set(true);
    };

    // Audit repeatedly during the play, and once more after it.
    let audits = async {
        let mut is_last = false;
        while !is_last {
            is_last = play_finished.get();
            let report = run_full_audit(&*server.store).await;
            assert_eq!((report.records.findings, report.coverage.report_leaves.is_some()), (vec![], true));
        }
    };

    tokio::join!(play, audits);
}
