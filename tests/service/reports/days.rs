//! Tests rake reports on days when daylight saving time starts or ends. A test cannot set the Postgres clock, so it
//! plays real hands and adds them to the reports again with different timestamps.

use prost_types::Timestamp;
use razz_dealer::engine::{Currency, Micros};
use razz_dealer::reports::{Period, Snapshot, count};
use razz_dealer::store::reports::{Batch, Stamp};
use support::house::Ground;
use support::scene::Scene;

use super::compare::{self, ALWAYS, counted, time};
use super::expected::{Expected, micros};
use super::room::Room;
use super::upkeep::store;

support::on_both!(a_day_ends_at_the_midnight_of_its_zone: slow);

const MINUTE: i64 = 60_000_000;
const DAY: i64 = 1440 * MINUTE;

/// Each entry has a time zone, the time of a clock change, and the UTC offsets in minutes before and after the change.
const CHANGES: [(&str, &str, i64, i64); 5] = [
    ("Europe/Berlin", "2025-03-30T01:00:00Z", 60, 120),
    ("America/New_York", "2025-11-02T06:00:00Z", -240, -300),
    ("America/Santiago", "2025-09-07T04:00:00Z", -240, -180),
    ("Australia/Lord_Howe", "2025-04-05T15:00:00Z", 660, 630),
    ("Pacific/Chatham", "2025-09-27T14:00:00Z", 765, 825),
];

async fn a_day_ends_at_the_midnight_of_its_zone(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    Room::open(scene.client.clone(), 3).await.play(10).await;
    counted(&mut scene.client).await;
    let mut expected = Expected::read(&mut scene.client, "").await;
    let (store, currency) = (store(&*scene.store), Currency::default());
    let snapshot = Snapshot::of(store, 0).await.expect("a snapshot");
    let hands = snapshot.scan(&currency, &Period::new(None, None)).next().await.expect("read").expect("hands");
    assert!(hands.len() >= 16);

    for (zone, change, before, after) in CHANGES {
        let change = micros(change.parse::<Timestamp>().ok());
        // Place hands on both sides of each midnight, computed with both the correct and the wrong offset.
        let midnights = (-1..).flat_map(|day| [before, after].map(|it| (change / DAY + day) * DAY - it * MINUTE));
        let times = midnights.flat_map(|midnight| [midnight - 1, midnight]);
        let mut batch = Batch::default();
        for (((row, facts), hand), at) in hands.iter().zip(&mut expected.hands).zip(times) {
            hand.end_time = Some(time(at));
            count::hand(&mut batch, &currency, Stamp { at: Micros(at), ..row.stamp }, row.hand, row.number, facts);
        }
        let full = store.report_cursor().await.expect("a cursor");
        store.clear_reports(full.generation, full.version).await.expect("discarded");
        let empty = store.report_cursor().await.expect("a cursor");
        for is_new in [true, false] {
            assert_eq!(store.add_batch(&empty, full.head, &batch).await, Ok(is_new));
        }
        let offset = |seconds: i64| 60 * if seconds * 1_000_000 < change { before } else { after };
        for period in [ALWAYS, micros(expected.hands[2].end_time)..micros(expected.hands[13].end_time) + 1] {
            compare::rake(&mut scene.client, &expected, &period, zone, &offset).await;
        }
    }
}
