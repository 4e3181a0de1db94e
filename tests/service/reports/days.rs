//! Tests rake reports on days when daylight saving time starts or ends. A test cannot set the Postgres clock, so it
//! plays real hands and adds them to the reports again with different timestamps.

use prost_types::Timestamp;
use razz_dealer::internal::engine::{Currency, Micros};
use razz_dealer::internal::reports::{Period, Snapshot, count};
use razz_dealer::internal::store::reports::{Batch, Stamp};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::compare::{self, ALL_TIME, timestamp, wait_for_reports};
use super::expected::{Expected, micros};
use super::room::Room;
use super::updates::report_store;

support::on_both_stores!(report_days_end_at_local_midnight_across_clock_changes: slow);

const MINUTE: i64 = 60_000_000;
const DAY: i64 = 1440 * MINUTE;

/// Each entry has a time zone, the time of a clock change, and the UTC offsets in minutes before and after the change.
const CLOCK_CHANGES: [(&str, &str, i64, i64); 5] = [
    ("Europe/Berlin", "2025-03-30T01:00:00Z", 60, 120),
    ("America/New_York", "2025-11-02T06:00:00Z", -240, -300),
    ("America/Santiago", "2025-09-07T04:00:00Z", -240, -180),
    ("Australia/Lord_Howe", "2025-04-05T15:00:00Z", 660, 630),
    ("Pacific/Chatham", "2025-09-27T14:00:00Z", 765, 825),
];

async fn report_days_end_at_local_midnight_across_clock_changes(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    Room::open(server.client.clone(), 3).await.play(10).await;
    wait_for_reports(&mut server.client).await;
    let mut expected = Expected::read(&mut server.client, "").await;

    let store = report_store(&*server.store);
    let currency = Currency::default();
    let snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    let hands =
        snapshot.scan_hands(&currency, &Period::new(None, None)).next_hands().await.expect("read").expect("hands");
    // Each of four midnights needs four hands.
    assert!(hands.len() >= 16);

    for (zone, change, before, after) in CLOCK_CHANGES {
        let change = micros(change.parse::<Timestamp>().ok());
        // Place hands on both sides of each midnight, computed with both the correct and the wrong offset.
        let midnights = (-1..).flat_map(|day| [before, after].map(|it| (change / DAY + day) * DAY - it * MINUTE));
        let times = midnights.flat_map(|midnight| [midnight - 1, midnight]);
        let mut batch = Batch::default();
        for (((row, facts), hand), at) in hands.iter().zip(&mut expected.hands).zip(times) {
            hand.end_time = Some(timestamp(at));
            count::add_settled_hand(
                &mut batch,
                &currency,
                Stamp { at: Micros(at), ..row.stamp },
                row.hand,
                row.number,
                facts,
            );
        }

        // Replace the reports with the batch. Adding it a second time has no effect.
        let full = store.report_cursor().await.expect("a cursor");
        store.clear_reports(full.generation, full.version).await.expect("discarded");
        let empty = store.report_cursor().await.expect("a cursor");
        for is_new in [true, false] {
            assert_eq!(store.add_batch(&empty, full.head, &batch).await, Ok(is_new));
        }

        let offset = |seconds: i64| 60 * if seconds * 1_000_000 < change { before } else { after };
        // The second period leaves out some hands at both ends.
        for period in [ALL_TIME, micros(expected.hands[2].end_time)..micros(expected.hands[13].end_time) + 1] {
            compare::check_rake(&mut server.client, &expected, &period, zone, &offset).await;
        }
    }
}
