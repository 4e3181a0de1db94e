//! Tests that a dealer keeps its reports if a damaged log makes it impossible to rebuild them.

use razz_dealer::pb;
use support::command::run;
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::compare::wait_for_reports;
use crate::log::feed::{append_leaves_sql, play_raked_hands, tamper, unknown_leaves};

support::on_both_stores!(reports_are_kept_when_the_log_has_forked);

async fn reports_are_kept_when_the_log_has_forked(db: &TestDb) {
    db.store().await.close().await;
    // The leaves of the real records follow 520 placeholders.
    tamper(db, &append_leaves_sql(db, &unknown_leaves(520))).await;
    let mut server = TestServer::with_store(db.store().await).await;
    play_raked_hands(&mut server, 2).await;
    let good = wait_for_reports(&mut server.client).await;
    server.stop().await;
    tamper(db, "CREATE TABLE intact_leaves AS SELECT * FROM tlog_leaves").await;

    for damage in [
        "DELETE FROM tlog_leaves WHERE n = 521",
        // The periodic update of the log never reads these older leaves.
        "DELETE FROM tlog_leaves WHERE n = 3",
        "UPDATE tlog_leaves SET leaf = substr(leaf, 2) WHERE n = 300",
        // A cursor with the wrong root normally makes a dealer rebuild the reports automatically.
        "DELETE FROM tlog_leaves WHERE n = 3; UPDATE report_cursor SET root = substr(root, 2)",
    ] {
        tamper(db, &format!("DELETE FROM tlog_leaves; INSERT INTO tlog_leaves SELECT * FROM intact_leaves; {damage}"))
            .await;
        let mut server = TestServer::with_store(db.store().await).await;
        let address = server.address().to_string();
        let mut assert_is_kept = async || {
            let report = server.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;
            assert_eq!(report.expect("a report").into_inner(), good, "{damage}");
        };

        assert_is_kept().await;
        let ended = tokio::task::spawn_blocking(move || run(&["report", "rebuild", "--connect", &address])).await;
        let ended = ended.expect("it runs");
        assert_eq!(ended.code, Some(1), "{damage}: {}", ended.err);
        assert!(ended.err.contains("the reports are kept") && ended.err.contains("tlog start"), "{}", ended.err);
        assert_is_kept().await;
        server.stop().await;
    }
}
