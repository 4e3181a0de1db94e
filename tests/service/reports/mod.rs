//! Tests of `ReportService`.

mod audit;
pub mod books;
pub mod compare;
mod conduct;
mod current_books;
mod days;
mod expected;
mod findings;
mod forks;
mod pages;
pub mod quick_losses;
mod results;
mod room;
mod suspicious;
mod totals;
mod updates;

use razz_dealer::pb;
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use tonic_types::StatusExt;

use compare::{timestamp, wait_for_reports};
use expected::Expected;
use room::Room;

use crate::api::page_tokens::token_at;

support::on_both_stores!(
    reports_match_export_before_and_after_rebuild: slow,
    rake_report_is_consistent_across_pages,
);

async fn reports_match_export_before_and_after_rebuild(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let mut room = Room::open(server.client.clone(), 1).await;
    for _ in 0..5 {
        room.play(3).await;
        wait_for_reports(&mut server.client).await;
    }

    // The play must include a voided hand, a side pot, a returning player and collected rake.
    let expected = Expected::read(&mut server.client, "").await;
    assert!(expected.voided > 0 && expected.hands.iter().any(|hand| hand.pots.len() > 1));
    assert!(expected.sessions("player-3").len() > 2 && expected.books().in_house_wallet > 0);
    compare::check_all_reports(&mut server.client).await;

    server.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    assert_eq!(updates::report_store(&*server.store).report_cursor().await.expect("a cursor").head.size, 0);
    compare::check_all_reports(&mut server.client).await;
    let size = server.dealer.log().status().size.cast_signed();
    assert_eq!(wait_for_reports(&mut server.client).await.coverage.expect("a coverage").entry_count, size);
}

async fn rake_report_is_consistent_across_pages(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let mut room = Room::open(server.client.clone(), 2).await;
    room.play(1).await;
    wait_for_reports(&mut server.client).await;

    let mut fetch_page = async |page_size, page_token: &str| {
        let group_by = pb::RakeGrouping::Player.into();
        let page_token = page_token.to_owned();
        let request = pb::GetRakeReportRequest { group_by, page_size, page_token, ..Default::default() };
        server.client.reports.get_rake_report(request).await.map(tonic::Response::into_inner)
    };

    // A page size of 0 selects the default, which holds all rows.
    let whole = fetch_page(0, "").await.expect("all");
    let first = fetch_page(1, "").await.expect("a page");

    // Later pages ignore the hands that were played after the first page.
    room.play(1).await;
    assert!(wait_for_reports(&mut room.client).await.hand_count > whole.hand_count);
    let rest = fetch_page(0, &first.next_page_token).await.expect("a page");

    assert_eq!((&rest.rows[..], rest.total_rake, rest.coverage), (&whole.rows[1..], whole.total_rake, whole.coverage));

    // A rebuild invalidates the page token.
    room.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    let error = fetch_page(0, &first.next_page_token).await.expect_err("the rows are gone");
    assert!(error.message().contains("start from the first page"), "{error}");
    wait_for_reports(&mut room.client).await;
    let error = fetch_page(0, &first.next_page_token).await.expect_err("the new rows can be other ones");
    assert!(error.message().contains("start from the first page"), "{error}");
}

#[tokio::test]
async fn error_for_invalid_report_request_lists_all_invalid_fields() {
    let mut server = TestServer::start().await;
    let fields = |status: tonic::Status| {
        let wrong = status.get_details_bad_request().expect("fields").field_violations;
        wrong.into_iter().map(|wrong| wrong.field).collect::<Vec<_>>().join(" ")
    };

    let list = pb::GetRakeReportRequest {
        group_by: 9,
        currency: "EUR".into(),
        time_zone: "Berlin".into(),
        ..Default::default()
    };
    let rake = pb::GetRakeReportRequest {
        start_time: Some(timestamp(2)),
        end_time: Some(timestamp(1)),
        page_size: -1,
        page_token: token_at("p00", &list),
        ..list
    };
    let error = server.client.reports.get_rake_report(rake).await.expect_err("all is wrong");
    assert_eq!(fields(error), "currency end_time page_size page_token group_by time_zone");

    let start_time = Some(timestamp(2));
    let end_time = Some(timestamp(1));
    // The largest page has 1,000 rows.
    let page_size = 1001;
    let list = pb::ListResultsRequest { table_id: "Main".into(), currency: "EUR".into(), ..Default::default() };
    let results =
        pb::ListResultsRequest { start_time, end_time, page_size, page_token: token_at("p00", &list), ..list };
    let error = server.client.reports.list_results(results).await.expect_err("all is wrong");
    assert_eq!(fields(error), "currency end_time page_size page_token table_id");

    let list = pb::ListQuickLossesRequest { currency: "EUR".into(), ..Default::default() };
    let losses =
        pb::ListQuickLossesRequest { start_time, end_time, page_size, page_token: token_at("p00", &list), ..list };
    let error = server.client.reports.list_quick_losses(losses).await.expect_err("all is wrong");
    assert_eq!(fields(error), "currency end_time page_size page_token");

    let pair = pb::GetPairReportRequest { player_id: "a".into(), other_player_id: "a".into(), ..Default::default() };
    assert_eq!(fields(server.client.reports.get_pair_report(pair).await.expect_err("one player")), "other_player_id");

    let error = server.client.reports.list_sessions(pb::ListSessionsRequest::default()).await.expect_err("nobody");
    assert_eq!(fields(error), "player_id");
}
