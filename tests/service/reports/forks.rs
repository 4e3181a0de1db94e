//! Tests that a dealer keeps its reports if a damaged log makes it impossible to rebuild them.

use razz_dealer::pb;
use support::command::run;
use support::house::Ground;
use support::scene::Scene;

use super::compare::counted;
use crate::log::feed::{append, play, tamper, unknown_leaves};

support::on_both!(a_forked_log_discards_no_report);

async fn a_forked_log_discards_no_report(ground: &Ground) {
    ground.store().await.close().await;
    tamper(ground, &append(ground, &unknown_leaves(520))).await;
    let mut scene = Scene::over(ground.store().await).await;
    play(&mut scene, 2).await;
    let good = counted(&mut scene.client).await;
    scene.stop().await;
    tamper(ground, "CREATE TABLE sound AS SELECT * FROM tlog_leaves").await;
    for damage in [
        "DELETE FROM tlog_leaves WHERE n = 521",
        // The periodic update of the log never reads these older leaves.
        "DELETE FROM tlog_leaves WHERE n = 3",
        "UPDATE tlog_leaves SET leaf = substr(leaf, 2) WHERE n = 300",
        // A cursor with the wrong root normally makes a dealer rebuild the reports automatically.
        "DELETE FROM tlog_leaves WHERE n = 3; UPDATE report_cursor SET root = substr(root, 2)",
    ] {
        tamper(ground, &format!("DELETE FROM tlog_leaves; INSERT INTO tlog_leaves SELECT * FROM sound; {damage}"))
            .await;
        let mut scene = Scene::over(ground.store().await).await;
        let address = scene.address().to_string();
        let mut assert_is_kept = async || {
            let report = scene.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;
            assert_eq!(report.expect("a report").into_inner(), good, "{damage}");
        };
        assert_is_kept().await;
        let ended = tokio::task::spawn_blocking(move || run(&["report", "rebuild", "--connect", &address])).await;
        let ended = ended.expect("it runs");
        assert_eq!(ended.code, Some(1), "{damage}: {}", ended.err);
        assert!(ended.err.contains("the reports are kept") && ended.err.contains("tlog start"), "{}", ended.err);
        assert_is_kept().await;
        scene.stop().await;
    }
}
