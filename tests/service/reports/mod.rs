//! Tests of `ReportService`.

mod audit;
pub mod compare;
mod days;
mod expected;
mod forks;
mod pages;
pub mod quick_losses;
mod results;
mod room;
mod suspicious;
mod upkeep;

use razz_dealer::pb;
use support::house::Ground;
use support::scene::Scene;
use tonic_types::StatusExt;

use compare::{counted, time};
use expected::Expected;
use room::Room;

support::on_both!(each_report_equals_the_export_also_when_built_again: slow, later_pages_count_the_hands_of_the_first);

async fn each_report_equals_the_export_also_when_built_again(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    let mut room = Room::open(scene.client.clone(), 1).await;
    for _ in 0..5 {
        room.play(3).await;
        counted(&mut scene.client).await;
    }
    let expected = Expected::read(&mut scene.client, "").await;
    assert!(expected.voided > 0 && expected.hands.iter().any(|hand| hand.pots.len() > 1));
    assert!(expected.sessions("player-3").len() > 2 && expected.books().in_house_wallet > 0);
    compare::everything(&mut scene.client).await;

    scene.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    assert_eq!(upkeep::store(&*scene.store).report_cursor().await.expect("a cursor").head.size, 0);
    compare::everything(&mut scene.client).await;
    let size = scene.dealer.log().status().size.cast_signed();
    assert_eq!(counted(&mut scene.client).await.coverage.expect("a coverage").entry_count, size);
}

async fn later_pages_count_the_hands_of_the_first(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    let mut room = Room::open(scene.client.clone(), 2).await;
    room.play(1).await;
    counted(&mut scene.client).await;
    let mut ask = async |page_size, page_token: &str| {
        let (group_by, page_token) = (pb::RakeGrouping::Player.into(), page_token.to_owned());
        let request = pb::GetRakeReportRequest { group_by, page_size, page_token, ..Default::default() };
        scene.client.reports.get_rake_report(request).await.map(tonic::Response::into_inner)
    };
    let (whole, first) = (ask(0, "").await.expect("all"), ask(1, "").await.expect("a page"));
    room.play(1).await;
    assert!(counted(&mut room.client).await.hand_count > whole.hand_count);
    let rest = ask(0, &first.next_page_token).await.expect("a page");
    assert_eq!((&rest.rows[..], rest.total_rake, rest.coverage), (&whole.rows[1..], whole.total_rake, whole.coverage));

    room.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    let refused = ask(0, &first.next_page_token).await.expect_err("the rows are gone");
    assert!(refused.message().contains("start from the first page"), "{refused}");
    counted(&mut room.client).await;
    ask(0, &first.next_page_token).await.expect_err("the new rows can be other ones");
}

#[tokio::test]
async fn all_wrong_fields_are_named() {
    let mut scene = Scene::start().await;
    let fields = |status: tonic::Status| {
        let wrong = status.get_details_bad_request().expect("fields").field_violations;
        wrong.into_iter().map(|wrong| wrong.field).collect::<Vec<_>>().join(" ")
    };
    let rake = pb::GetRakeReportRequest {
        start_time: Some(time(2)),
        end_time: Some(time(1)),
        group_by: 9,
        page_size: -1,
        page_token: "p00".into(),
        currency: "EUR".into(),
        time_zone: "Berlin".into(),
    };
    let refused = scene.client.reports.get_rake_report(rake).await.expect_err("all is wrong");
    assert_eq!(fields(refused), "currency end_time page_size page_token group_by time_zone");
    let (start_time, end_time, page_size) = (Some(time(2)), Some(time(1)), 1001);
    let [currency, page_token, table_id] = ["EUR", "p00", "Main"].map(str::to_owned);
    let results = pb::ListResultsRequest { start_time, end_time, table_id, currency, page_size, page_token };
    let refused = scene.client.reports.list_results(results.clone()).await.expect_err("all is wrong");
    assert_eq!(fields(refused), "currency end_time page_size page_token table_id");
    let pb::ListResultsRequest { currency, page_token, .. } = results;
    let losses = pb::ListQuickLossesRequest { start_time, end_time, currency, page_size, page_token };
    let refused = scene.client.reports.list_quick_losses(losses).await.expect_err("all is wrong");
    assert_eq!(fields(refused), "currency end_time page_size page_token");
    let pair = pb::GetPairReportRequest { player_id: "a".into(), other_player_id: "a".into(), ..Default::default() };
    assert_eq!(fields(scene.client.reports.get_pair_report(pair).await.expect_err("one player")), "other_player_id");
    let refused = scene.client.reports.list_sessions(pb::ListSessionsRequest::default()).await.expect_err("nobody");
    assert_eq!(fields(refused), "player_id");
}
