//! Tests that pages with urgent buttons do not wait for reports.

use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{Page, command_in, start_console};
use crate::reports::books::lock_table;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn urgent_buttons_appear_while_a_report_hangs() {
    let db = TestDb::postgres().await;
    let server = TestServer::with_system_clock(db.store().await).await;
    let folder = tempfile::tempdir().expect("a folder");
    let line = format!("console --listen 127.0.0.1:0 --connect {}", server.address());
    let (_console, address) = start_console(command_in(&folder, &line)).await;
    let read = async |path: &str| Page::get(address, path, "").await.read_until("</html>").await;
    // Each case has a table that a report reads, a page, its button, and a part of the report.
    let cases = [
        ("report_totals", "/?", "Stop play", "Nothing was deposited yet."),
        ("report_rake", "/?", "Stop play", "Rake today"),
        ("report_seats", "/player?id=ann&", "Suspend", "No sessions."),
    ];

    for (table, path, button, report) in cases {
        let lock = lock_table(&db, table).await;
        let quick = read(path).await;
        drop(lock);
        let whole = read(&format!("{path}wait=1")).await;

        assert!(quick.contains(button) && quick.contains("wait=1\">Wait for them"), "{quick}");
        assert!(whole.contains(report) && !whole.contains("wait=1"), "{whole}");
    }
}
