//! Tests that one CLI command shows an auditor who folded a hand or moved chips, even if the dealer acted on that
//! caller's behalf.

use prost_types::Duration;
use razz_dealer::engine::{Action, Cut};
use razz_dealer::fairness::pledge_of;
use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::house::Ground;
use support::requests::{self as ask, AN_HOUR, TABLE, fresh, player};
use support::scene::Scene;
use support::wait::eventually;

use super::{Guarded, cash, command, deal, face_a_bet, prints, seat_two, staff};
use crate::log::feed::{blob, play, tamper};

const DIRECT: &str = "caller \"desk\"";
const INDIRECT: &str = "the dealer, after a request by caller \"desk\"";
const A_SECOND: Option<Duration> = Some(Duration { seconds: 1, nanos: 0 });

/// Runs the dealer's timers until the table meets a condition.
async fn run_until(scene: &Guarded, is_done: impl Fn(&pb::Table) -> bool) {
    let mut lobby = staff(scene, "lobby").await;
    eventually("the dealer acts", async || {
        while scene.dealer.do_due().await > 0 {}
        lobby
            .tables
            .get_table(ask::get_table(TABLE))
            .await
            .expect("a table")
            .into_inner()
            .table
            .is_some_and(|it| is_done(&it))
    })
    .await;
}

fn hand_is_over(table: &pb::Table) -> bool {
    table.hand.as_ref().is_some_and(|hand| hand.end_time.is_some())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn a_fold_and_a_cash_out_name_their_cause() {
    let own_request = "the dealer, after a request by player ID";
    for (steps, fold, cash_out) in [
        ("fold leave", "player ID", "player ID"),
        ("force-fold remove", DIRECT, DIRECT),
        ("remove", INDIRECT, INDIRECT),
        ("leave remove", own_request, own_request),
        ("remove leave", INDIRECT, INDIRECT),
        ("remove restore leave", own_request, own_request),
        ("suspend fold", "player ID", INDIRECT),
        ("fold suspend", "player ID", DIRECT),
        ("close fold", "player ID", INDIRECT),
    ] {
        let scene = Guarded::start().await;
        seat_two(&scene, cash()).await;
        let (hand, seat) = face_a_bet(&scene).await;
        let id = player(seat);
        let (mut desk, mut own) = (staff(&scene, "desk").await, scene.client(&[Role::Player], &id).await);
        for step in steps.split(' ') {
            let client = if matches!(step, "fold" | "leave") { &mut own } else { &mut desk };
            let leave = pb::LeaveSeatRequest { after_hand: true, ..ask::leave_seat(seat) };
            let close = pb::CloseTableRequest { after_hand: true, ..ask::close_table() };
            let suspend = pb::SuspendPlayerRequest {
                player_id: id.clone(),
                reason: "a check".into(),
                request_id: fresh(),
                ..Default::default()
            };
            let done = match step {
                "fold" | "force-fold" => client.dealer.act(ask::act(&hand, seat, Action::Fold)).await.map(drop),
                "leave" | "remove" => client.tables.leave_seat(leave).await.map(drop),
                "restore" => client.tables.sit_in(ask::sit_in(seat)).await.map(drop),
                "close" => client.tables.close_table(close).await.map(drop),
                _ => client.staff.suspend_player(suspend).await.map(drop),
            };
            done.expect(steps);
        }
        run_until(&scene, |table| table.players.len() < 2).await;
        prints(&scene, &format!("show {}", hand.hand_id), &[&format!("folds  [by {}]", fold.replace("ID", &id))]);
        let by = format!("  {}", cash_out.replace("ID", &id));
        prints(&scene, &format!("transfers --player {id} --all-currencies"), &["cash_out", &by]);
        prints(&scene, &format!("table-history {TABLE}"), &["seat_left", &id, &by]);
        scene.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_out_accuses_nobody_but_a_lost_seat_names_who_sat_the_player_out() {
    let scene = Guarded::start().await;
    seat_two(&scene, pb::TableSettings { time_to_act: A_SECOND, sit_out_limit: A_SECOND, ..cash() }).await;
    let show = format!("show {}", deal(&scene, 1).await.hand_id);
    staff(&scene, "desk").await.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    run_until(&scene, |table| table.players.len() < 2).await;
    prints(&scene, &show, &["player-1 runs out of time", "[by the dealer]"]);
    prints(&scene, "transfers --player player-1", &["cash_out", INDIRECT]);
    scene.close().await;
}

async fn check_sitting_out(ground: Ground) {
    let scene = Guarded::over(ground.store().await).await;
    let start_time = Some(prost_types::Timestamp { seconds: super::super::guarded::now() / 1_000_000 - 60, nanos: 0 });
    let levels = vec![pb::Level { stakes: ask::STAKES, duration: None }];
    let tournament = Some(pb::Tournament { start_time, levels, ..Default::default() });
    let currency = "cup".to_owned();
    seat_two(
        &scene,
        pb::TableSettings { tournament, currency, stakes: None, rake: None, time_to_act: AN_HOUR, ..cash() },
    )
    .await;
    staff(&scene, "desk").await.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    // Add enough records that finding the original request takes several reads. These later requests must not be
    // reported as the cause.
    let mut other = staff(&scene, "other").await;
    for _ in 0..40 {
        other.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    }
    let show = format!("show {}", deal(&scene, 1).await.hand_id);
    other.tables.sit_out(ask::sit_out(2)).await.expect("sat out");
    run_until(&scene, hand_is_over).await;
    other.tables.sit_in(ask::sit_in(1)).await.expect("back");
    other.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    prints(&scene, &show, &["player-1 is away", INDIRECT]);
    prints(&scene, &show, &["player-2 is away", "by caller \"other\""]);

    let mut request = pb::ListTableChangesRequest { table_id: TABLE.into(), page_size: 9, ..Default::default() };
    let mut numbers = Vec::new();
    while numbers.is_empty() || !request.page_token.is_empty() {
        let page = other.audits.list_table_changes(request.clone()).await.expect("a page").into_inner();
        numbers.extend(page.changes.iter().map(|change| change.seq));
        request.page_token = page.next_page_token;
    }
    assert_eq!(numbers, (1..=47).rev().collect::<Vec<_>>());
    scene.close().await;

    let bytes = blob(&ground, b"x");
    tamper(&ground, &format!("UPDATE table_records SET bytes = {bytes} WHERE seq = 10")).await;
    tamper(&ground, &format!("UPDATE wallet_records SET bytes = {bytes} WHERE seq = 2")).await;
    let scene = Guarded::over(ground.store().await).await;
    prints(&scene, &show, &["player-1 is away", "[by the dealer, cause not found]"]);
    for (line, kept, lost) in [
        (&*format!("table-history {TABLE}"), "created", "record 10 is omitted"),
        ("transfers --player player-1 --currency cup", "deposit", "transfer 2 of the wallet"),
    ] {
        let ended = command(&scene, Role::Auditor, line);
        assert!(
            ended.code == Some(1) && ended.out.contains(kept) && ended.err.contains(lost),
            "{}{}",
            ended.out,
            ended.err
        );
    }
    scene.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cause_before_the_hand_is_found_and_damage_is_reported() {
    Box::pin(check_sitting_out(Ground::file())).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_cause_before_the_hand_is_found_and_damage_is_reported_in_postgres() {
    Box::pin(check_sitting_out(Ground::server().await)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cut_names_its_sender() {
    let scene = Guarded::start().await;
    let cut_time = Some(Duration { seconds: 10, nanos: 0 });
    seat_two(&scene, pb::TableSettings { cut_time, time_to_act: AN_HOUR, ..cash() }).await;
    let (mut desk, pledge) = (staff(&scene, "desk").await, |byte| pledge_of(&Cut([byte; 32])).bytes().to_vec());
    let request =
        pb::PledgeCutRequest { table_id: TABLE.into(), player_id: player(1), pledge: pledge(1), request_id: fresh() };
    desk.fairness.pledge_cut(request).await.expect("pledged");
    let hand_id = deal(&scene, 1).await.hand_id;
    let show = format!("show {hand_id}");
    let request =
        pb::CutRequest { hand_id, player_id: player(1), cut: vec![1; 32], next_pledge: pledge(2), request_id: fresh() };
    desk.fairness.cut(request).await.expect("cut");
    prints(&scene, &show, &["The deck is cut", DIRECT]);
    scene.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn records_from_a_service_without_authentication_have_no_name() {
    let mut open = Scene::start().await;
    play(&mut open, 1).await;
    let show = format!("show {}", open.latest().await.hand_id);
    let scene = Guarded::over(open.stop_server().await).await;
    for line in [&*show, "transfers --player player-1", &*format!("table-history {TABLE}")] {
        prints(&scene, line, &["an unnamed caller"]);
    }
    prints(&scene, &show, &["The hand is settled", "[by the dealer]"]);
    scene.close().await;
}
