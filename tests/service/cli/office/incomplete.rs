//! A list or report that lacks records prints the others, and then fails.

use razz_dealer::pb;
use support::test_dealer::TestDb;

use super::books::serve_payments;
use super::mock_server::start_mock;
use super::{OfficeCli, assert_contains};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn every_report_fails_if_an_entry_is_unreadable() {
    let db = TestDb::sqlite();
    let server = serve_payments(&db, "UPDATE wallet_records SET bytes = x'00' WHERE player = 'bob'").await;
    let office = OfficeCli(server.address());
    let money = ["rake", "results", "books --day today", "statement ann", "balances --at now"];
    let players = ["sessions ann", "pair ann bob", "suspicious", "quick-losses"];

    for report in money.into_iter().chain(players) {
        for (format, part) in [("", "(incomplete)"), (" --csv", "\r\n"), (" --json", r#""unreadable_count":1"#)] {
            let ended = office.run(&format!("report {report}{format}"), 2);

            assert_contains(&ended.out, &[part]);
            assert_contains(&ended.err, &["cannot be read: 1"]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn transfers_of_all_currencies_continue_after_an_unreadable_one() {
    let db = TestDb::sqlite();
    let server = serve_payments(&db, "UPDATE wallet_records SET bytes = x'00' WHERE amount = 200").await;

    let ended = OfficeCli(server.address()).run("transfers --player ann --csv", 2);

    assert_contains(&ended.out, &[",deposit,7,", ",withdrawal,-4,", ",deposit,1000,"]);
    assert_contains(&ended.err, &["is omitted"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn exit_code_of_a_report_says_whether_a_retry_can_help() {
    for (pending_count, unreadable_count, code) in [(0, 0, 0), (0, 1, 2), (1, 0, 3), (1, 1, 2)] {
        let office = start_mock(move |(): ()| {
            let row = pb::RakeReportRow { day: "2027-01-31".to_owned(), hand_count: 2, rake: 64, ..Default::default() };
            let coverage = Some(pb::ReportCoverage { entry_count: 9, pending_count, unreadable_count });
            Ok(pb::GetRakeReportResponse { rows: vec![row], coverage, ..Default::default() })
        });

        let ended = office.run("report rake --currency= --csv", code);

        assert_eq!(ended.out, "day,hand_count,rake\r\n2027-01-31,2,64\r\n");
    }
}
