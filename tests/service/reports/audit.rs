//! Tests that a full audit compares the reports with the records. `audit::reconcile::columns` covers each column of the
//! report tables.

use std::cell::Cell;
use std::sync::atomic::Ordering;

use razz_dealer::audit::{Report, Scope, check};
use razz_dealer::pb;
use razz_dealer::store::Store;
use razz_dealer::world::World;
use support::faults::{Fault, Faulty};
use support::house::{Ground, key};
use support::scene::{Scene, decks};

use super::compare::counted;
use super::room::Room;

support::on_both!(a_false_report_is_a_finding: slow, play_and_rebuilds_cause_no_finding: slow);

async fn audit(store: &dyn Store) -> Report {
    let (report, ended) = check(store, &Scope::default(), &mut |_| {}).await;
    ended.expect("a whole audit");
    report
}

async fn a_false_report_is_a_finding(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    Room::open(scene.client.clone(), 1).await.play(2).await;
    let rake = counted(&mut scene.client).await.total_rake;
    // Postgres uses the real clock, so the hands may fall on both sides of midnight.
    let halved = match ground {
        Ground::File(_) => format!("2025-06-15 (UTC) has {} chips of rake, but the hands give {rake}", rake / 2),
        Ground::Server(_) => "chips of rake, but the hands give".to_owned(),
    };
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
        // Only the record is damaged. The reports must not be blamed, since a rebuild would lose this hand's rake.
        (
            "UPDATE hand_records SET bytes = hash WHERE seq = 2 AND hand = (SELECT hand FROM hands ORDER BY 1 LIMIT 1)",
            "record 2: its hash does not",
        ),
    ] {
        scene.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
        counted(&mut scene.client).await;
        let counting = Faulty::new(scene.store.clone(), Fault::Waits, 0);
        let honest = audit(&counting).await;
        assert_eq!(counting.hand_lists.load(Ordering::Relaxed), 0, "right reports need no second read of the hands");
        assert_eq!((honest.records.findings, honest.coverage.report_leaves), (vec![], Some(honest.coverage.leaves)));
        ground.damage(change).await;
        let findings = audit(&*scene.store).await.records.findings;
        let are_expected = findings.iter().all(|finding| finding.to_string().contains(expected));
        assert!(are_expected && !findings.is_empty(), "{change}: {findings:#?}");
    }
}

async fn play_and_rebuilds_cause_no_finding(ground: &Ground) {
    // On SQLite, this fast clock gives each hand its own rows of rake sums, so the audit needs several pages to read
    // them.
    let (store, world) = (ground.store().await, World::scripted(1_000_000_000_000_000, 1_200_000_000, 11));
    let dealer = razz_dealer::dealer::Dealer::new(store.clone(), world, key(1), decks(11));
    let scene = Scene::serve(store, dealer.into(), Into::into).await;
    let mut room = Room::open(scene.client.clone(), 2).await;
    let is_over = Cell::new(false);
    let play = async {
        for round in 1..=12 {
            room.play(2).await;
            // Rebuild rarely enough that an audit is not interrupted on every attempt.
            if round % 3 == 0 {
                room.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
            }
            counted(&mut room.client).await;
        }
        is_over.set(true);
    };
    let audits = async {
        let mut is_last = false;
        while !is_last {
            is_last = is_over.get();
            let report = audit(&*scene.store).await;
            assert_eq!((report.records.findings, report.coverage.report_leaves.is_some()), (vec![], true));
        }
    };
    tokio::join!(play, audits);
}
