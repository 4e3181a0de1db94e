//! Tests that the reports stay correct when dealers race or are killed, and that responses flag incomplete reports.

use std::time::Duration;

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::reports::ReportStore;
use razz_dealer::pb;
use sqlx::{Connection, Executor, PgConnection};
use support::database::{self, Database};
use support::errors::reason;
use support::fleet::Fleet;
use support::test_dealer::TestDb;
use support::wait::eventually;
use tokio::time::sleep;

use super::compare::{self, wait_for_reports};
use super::room::Room;

support::on_both_stores!(reports_stay_correct_when_dealer_is_killed_mid_update: slow);

pub fn report_store(store: &dyn Store) -> &dyn ReportStore {
    store.parts().reports
}

/// Requests a report in the background, which makes the dealer start updating the reports.
fn begin_update(room: &Room) {
    let mut client = room.client.clone();
    tokio::spawn(async move { client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await });
}

async fn reports_stay_correct_when_dealer_is_killed_mid_update(db: &TestDb) {
    let mut serve = db.serve();
    let mut room = Room::open(serve.client().await, 4).await;

    // Each delay kills the dealer at a different point of the update.
    for millis in [1, 2, 4, 8, 16, 32] {
        room.play(1).await;
        begin_update(&room);
        sleep(Duration::from_millis(millis)).await;
        serve.kill();
        serve = db.serve();
        room.client = serve.client().await;
    }

    compare::check_all_reports(&mut room.client).await;
}

/// An advisory lock blocks a background update in the middle of its transaction, before any report is requested.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn reports_stay_correct_when_two_dealers_race_after_crash() {
    let fleet = Fleet::create().await;
    let url = database::url(&Database::server_url(), None, fleet.database.name());
    let mut holder = PgConnection::connect(&url).await.expect("a connection");
    let hold = "CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql \
                    AS 'BEGIN PERFORM pg_advisory_xact_lock(77); RETURN NULL; END'; \
                CREATE TRIGGER hold AFTER INSERT ON report_rake FOR EACH ROW EXECUTE FUNCTION hold(); \
                SELECT pg_advisory_lock(77)";
    holder.execute(hold).await.expect("held");

    let serve = fleet.serve();
    let mut room = Room::open(serve.client().await, 5).await;
    room.play(4).await;
    let waiting = "SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'";
    eventually("an update that nobody asked for", async || {
        !holder.fetch_all(waiting).await.expect("sessions").is_empty()
    })
    .await;

    let stale = room.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await.expect("an answer");
    assert!(stale.get_ref().coverage.expect("a coverage").pending_count > 0 && stale.get_ref().hand_count == 0);

    // Two new dealers start the same update, and race once the lock is released.
    serve.kill();
    let members = fleet.start_members(2, 5).await;
    for member in &members {
        room.client = member.client.clone();
        begin_update(&room);
    }
    sleep(Duration::from_millis(100)).await;
    holder.close().await.expect("released");

    compare::check_all_reports(&mut room.client).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_rebuilds_only_stale_reports() {
    let fleet = Fleet::create().await;
    let mut server = fleet.start_member(6).await;
    Room::open(server.client.clone(), 6).await.play(1).await;
    let correct = wait_for_reports(&mut server.client).await;
    let url = database::url(&Database::server_url(), None, fleet.database.name());
    let change = async |sql: &str| database::run(&url, &format!("SET session_replication_role = replica; {sql}")).await;

    // A cursor of an older version or of another log causes a rebuild, which removes the wrong rake.
    for cursor in ["version = 0", "root = sha256('other')", "size = size + 5"] {
        change(&format!("UPDATE report_rake SET rake = 999; UPDATE report_cursor SET {cursor}")).await;
        assert_eq!(wait_for_reports(&mut server.client).await, correct, "{cursor}");
    }

    // The reports of a newer version are left alone.
    change("UPDATE report_cursor SET version = 99").await;
    let result = server.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;
    assert_eq!(reason(&result.expect_err("too new")), "RECORD_TOO_NEW");

    // A rebuild counts a hand without records as unreadable.
    change("DELETE FROM hand_records WHERE hand = (SELECT hand FROM hands ORDER BY hand LIMIT 1)").await;
    server.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    let rebuilt = wait_for_reports(&mut server.client).await;
    assert_eq!(
        (rebuilt.hand_count + 1, rebuilt.coverage.expect("a coverage").unreadable_count),
        (correct.hand_count, 1)
    );
}
