//! Tests that one CLI command shows an auditor who folded a hand or moved chips, even if the dealer acted on that
//! caller's behalf.

use std::sync::Arc;

use prost_types::Duration;
use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::engine::{Action, Cut};
use razz_dealer::internal::fairness::{SealingKey, pledge_of};
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::identity::Role;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::requests::{self as ask, ONE_HOUR, TABLE, fresh_id, player};
use support::test_dealer::TestDb;
use support::test_server::{TestServer, seeded_decks};
use support::wait::eventually;

use super::{
    AuthServer, assert_prints, cash_settings, deal, deal_and_bring_in, run_as, seat_two_players, staff_client,
};
use crate::log::feed::{blob_literal, play_raked_hands, tamper};

const REPEATED_SIT_OUTS: i32 = 40;

const DIRECT: &str = "caller \"desk\"";
const INDIRECT: &str = "the dealer, after a request by caller \"desk\"";
const ONE_SECOND: Option<Duration> = Some(Duration { seconds: 1, nanos: 0 });

/// Runs the dealer's timers until the table meets a condition.
async fn run_until(server: &AuthServer, is_done: impl Fn(&pb::Table) -> bool) {
    let mut lobby = staff_client(server, "lobby").await;
    eventually("the dealer acts", async || {
        while server.dealer.do_due().await > 0 {}
        lobby
            .tables
            .get_table(ask::get_table(TABLE))
            .await
            .expect("a table")
            .into_inner()
            .table
            .is_some_and(|table| is_done(&table))
    })
    .await;
}

fn has_hand_ended(table: &pb::Table) -> bool {
    table.hand.as_ref().is_some_and(|hand| hand.end_time.is_some())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn fold_and_cash_out_show_who_caused_them() {
    let own_request = "the dealer, after a request by player ID";
    // Each case has the steps, and who is shown for the fold and for the cash-out. `ID` stands for the player's ID.
    // The player sends `fold` and `leave`, and the caller "desk" sends all other steps.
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
        let server = AuthServer::start().await;
        seat_two_players(&server, cash_settings()).await;
        let (hand, seat) = deal_and_bring_in(&server).await;
        let id = player(seat);
        let mut desk = staff_client(&server, "desk").await;
        let mut player_client = server.client(&[Role::Player], &id).await;

        for step in steps.split(' ') {
            let client = if matches!(step, "fold" | "leave") { &mut player_client } else { &mut desk };
            let leave = pb::LeaveSeatRequest { after_hand: true, ..ask::leave_seat(seat) };
            let close = pb::CloseTableRequest { after_hand: true, ..ask::close_table() };
            let suspend = pb::SuspendPlayerRequest {
                player_id: id.clone(),
                reason: "a check".into(),
                request_id: fresh_id(),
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
        run_until(&server, |table| table.players.len() < 2).await;

        assert_prints(
            &server,
            &format!("show {}", hand.hand_id),
            &[&format!("folds  [by {}]", fold.replace("ID", &id))],
        );
        let by = format!("  {}", cash_out.replace("ID", &id));
        assert_prints(&server, &format!("transfers --player {id} --all-currencies"), &["cash_out", &by]);
        assert_prints(&server, &format!("table-history {TABLE}"), &["seat_left", &id, &by]);
        server.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_seat_is_attributed_to_whoever_requested_the_sit_out() {
    let server = AuthServer::start().await;
    seat_two_players(
        &server,
        pb::TableSettings { time_to_act: ONE_SECOND, sit_out_limit: ONE_SECOND, ..cash_settings() },
    )
    .await;
    let show = format!("show {}", deal(&server, 1).await.hand_id);

    staff_client(&server, "desk").await.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    run_until(&server, |table| table.players.len() < 2).await;

    assert_prints(&server, &show, &["player-1 runs out of time", "[by the dealer]"]);
    assert_prints(&server, "transfers --player player-1", &["cash_out", INDIRECT]);
    server.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn request_in_the_same_microsecond_as_the_fold_is_found_as_its_cause() {
    let store = TestDb::sqlite().store().await;
    let stopped_clock = World::scripted(1_750_000_000_000_000, 0, 1);
    let dealer = Dealer::new(Arc::clone(&store), stopped_clock, SealingKey::new([1; 32]), seeded_decks(1));
    let mut server = TestServer::serve(store, Arc::new(dealer), Incoming::from).await;
    server.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let hand = server.deal().await;
    let seat = hand.turn.as_ref().expect("a turn").seat;

    let remove = pb::LeaveSeatRequest { after_hand: true, ..ask::leave_seat(seat) };
    server.client.tables.leave_seat(remove).await.expect("removed");
    while server.dealer.do_due().await > 0 {}
    server.client.dealer.void_hand(ask::void(&hand.hand_id, "over")).await.expect("voided");

    let request = pb::GetHandHistoryRequest { hand_id: hand.hand_id, ..Default::default() };
    let events = server.client.histories.get_hand_history(request).await.expect("a history").into_inner().events;
    let acted = events.into_iter().find(|event| event.r#type() == pb::GameEventType::Acted).expect("an action");
    let actor = acted.actor.expect("an actor");
    assert_eq!((actor.r#type(), actor.indirect), (pb::ActorType::Caller, true));
    server.stop().await;
}

async fn check_sit_out_cause(db: TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    let start_time =
        Some(prost_types::Timestamp { seconds: super::super::auth_server::now_micros() / 1_000_000 - 60, nanos: 0 });
    let levels = vec![pb::Level { stakes: ask::STAKES, duration: None }];
    let tournament = Some(pb::Tournament { start_time, levels, ..Default::default() });
    let currency = "cup".to_owned();
    seat_two_players(
        &server,
        pb::TableSettings { tournament, currency, stakes: None, rake: None, time_to_act: ONE_HOUR, ..cash_settings() },
    )
    .await;

    staff_client(&server, "desk").await.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    // Add enough records that finding the original request takes several reads. These later requests must not be
    // reported as the cause.
    let mut other = staff_client(&server, "other").await;
    for _ in 0..REPEATED_SIT_OUTS {
        other.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    }

    let show = format!("show {}", deal(&server, 1).await.hand_id);
    other.tables.sit_out(ask::sit_out(2)).await.expect("sat out");
    run_until(&server, has_hand_ended).await;
    other.tables.sit_in(ask::sit_in(1)).await.expect("back");
    other.tables.sit_out(ask::sit_out(1)).await.expect("sat out");

    assert_prints(&server, &show, &["player-1 is away", INDIRECT]);
    assert_prints(&server, &show, &["player-2 is away", "by caller \"other\""]);

    // The table's history lists every change once across its pages, the newest first.
    let mut request = pb::ListTableChangesRequest { table_id: TABLE.into(), page_size: 9, ..Default::default() };
    let mut numbers = Vec::new();
    while numbers.is_empty() || !request.page_token.is_empty() {
        let page = other.audits.list_table_changes(request.clone()).await.expect("a page").into_inner();
        numbers.extend(page.changes.iter().map(|change| change.seq));
        request.page_token = page.next_page_token;
    }
    let (creation, seats_taken, other_sit_outs_and_ins) = (1, 2, 4);
    let changes = creation + seats_taken + REPEATED_SIT_OUTS + other_sit_outs_and_ins;
    assert_eq!(numbers, (1..=changes).rev().collect::<Vec<_>>());
    server.close().await;

    // If a record is damaged, each command says what it could not show.
    let bytes = blob_literal(&db, b"x");
    tamper(&db, &format!("UPDATE table_records SET bytes = {bytes} WHERE seq = 10")).await;
    tamper(&db, &format!("UPDATE wallet_records SET bytes = {bytes} WHERE seq = 2")).await;
    let server = AuthServer::with_store(db.store().await).await;
    assert_prints(&server, &show, &["player-1 is away", "[by the dealer, cause not found]"]);
    for (line, kept, lost) in [
        (&*format!("table-history {TABLE}"), "created", "record 10 is omitted"),
        ("transfers --player player-1 --currency cup", "deposit", "transfer 2 of the wallet"),
    ] {
        let ended = run_as(&server, Role::Auditor, line);
        assert!(
            ended.code == Some(2) && ended.out.contains(kept) && ended.err.contains(lost),
            "{}{}",
            ended.out,
            ended.err
        );
    }
    server.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sit_out_cause_is_shown_on_sqlite() {
    Box::pin(check_sit_out_cause(TestDb::sqlite())).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn sit_out_cause_is_shown_on_postgres() {
    Box::pin(check_sit_out_cause(TestDb::postgres().await)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cut_is_attributed_to_its_sender() {
    let server = AuthServer::start().await;
    let cut_time = Some(Duration { seconds: 10, nanos: 0 });
    seat_two_players(&server, pb::TableSettings { cut_time, time_to_act: ONE_HOUR, ..cash_settings() }).await;
    let mut desk = staff_client(&server, "desk").await;
    let pledge = |byte| pledge_of(&Cut([byte; 32])).bytes().to_vec();

    let request = pb::PledgeCutRequest {
        table_id: TABLE.into(),
        player_id: player(1),
        pledge: pledge(1),
        request_id: fresh_id(),
    };
    desk.fairness.pledge_cut(request).await.expect("pledged");

    let hand_id = deal(&server, 1).await.hand_id;
    let show = format!("show {hand_id}");
    let request = pb::CutRequest {
        hand_id,
        player_id: player(1),
        cut: vec![1; 32],
        next_pledge: pledge(2),
        request_id: fresh_id(),
    };
    desk.fairness.cut(request).await.expect("cut");

    assert_prints(&server, &show, &["The deck is cut", DIRECT]);
    server.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unauthenticated_requests_are_attributed_to_an_unnamed_caller() {
    let mut open = TestServer::start().await;
    play_raked_hands(&mut open, 1).await;
    let show = format!("show {}", open.latest_hand().await.hand_id);
    let server = AuthServer::with_store(open.stop_server().await).await;

    for line in [&*show, "transfers --player player-1", &*format!("table-history {TABLE}")] {
        assert_prints(&server, line, &["an unnamed caller"]);
    }
    assert_prints(&server, &show, &["The hand is settled", "[by the dealer]"]);
    server.close().await;
}
