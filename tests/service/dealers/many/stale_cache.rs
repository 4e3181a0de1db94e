//! A dealer with a stale cache must accept every legal request, and reject only what the stored state forbids.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::pb;
use support::errors::error_info_value;
use support::errors::reason;
use support::fleet::{Fleet, clients, shut_down};
use support::six_max::{Request, SixMaxTable, next_request, send_ok, set_up_table, void_latest_hand};
use support::test_dealer::HOUR_MS;
use tonic::Status;

use crate::api::calls::turn_detail;

fn expect_rejection<T: std::fmt::Debug>(result: Result<T, Status>, expected: &str) -> Status {
    let status = result.expect_err(expected);
    assert_eq!(reason(&status), expected, "{status:?}");
    status
}

/// Sits the player out or back in, and returns whether the response shows them as sitting out.
async fn set_sitting_out(client: &mut Client, table: &SixMaxTable, seat: u8, sitting_out: bool, id: &str) -> bool {
    let table_id = table.id.clone();
    let player_id = table.player(seat);
    let request_id = id.to_owned();
    let shown = if sitting_out {
        let sit_out = pb::SitOutRequest { table_id, player_id, request_id };
        client.tables.sit_out(sit_out).await.expect("done").into_inner().table
    } else {
        let sit_in = pb::SitInRequest { table_id, player_id, request_id };
        client.tables.sit_in(sit_in).await.expect("done").into_inner().table
    };
    shown.expect("a table").players.iter().find(|it| it.seat == i32::from(seat)).expect("seated").sitting_out
}

fn leave_request(table: &SixMaxTable, seat: u8, id: &str) -> pb::LeaveSeatRequest {
    pb::LeaveSeatRequest {
        table_id: table.id.clone(),
        player_id: table.player(seat),
        request_id: id.to_owned(),
        after_hand: false,
        ..pb::LeaveSeatRequest::default()
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_with_stale_cache_accepts_legal_actions() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(2, 6).await;
    let clients = clients(&members);
    let mut ahead = clients[0].clone();
    let mut behind = clients[1].clone();
    let mut table = SixMaxTable::new(4, 20_000, HOUR_MS);
    let mut bots = Bots::new(6);
    set_up_table(&mut ahead, &mut table).await;

    let mut stale_actions = 0;
    let mut hands = 0;
    // The stale dealer gets every fourth request, and is not notified of the others.
    let mut done = send_ok(&mut behind, &table.deal(1)).await;
    for step in 1..120 {
        let request = next_request(&mut table, &mut bots, &done);
        hands += u32::from(matches!(request, Request::Deal(_)));
        if step % 4 == 0 {
            // Each action carries the latest `seq`, which the caller got from the other dealer.
            stale_actions += u32::from(matches!(request, Request::Act(_)));
            done = send_ok(&mut behind, &request).await;
        } else {
            done = send_ok(&mut ahead, &request).await;
        }
    }

    assert!(stale_actions > 10 && hands >= 2, "{stale_actions} actions at the stale dealer, {hands} hands");

    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn rejections_are_based_on_the_stored_state() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(2, 6).await;
    let clients = clients(&members);
    let mut ahead = clients[0].clone();
    let mut behind = clients[1].clone();
    let mut table = SixMaxTable::new(4, 20_000, HOUR_MS);
    let mut bots = Bots::new(6);
    set_up_table(&mut ahead, &mut table).await;

    // The dealer has cached an open hand that has since ended.
    let first = send_ok(&mut behind, &table.deal(1)).await;
    void_latest_hand(&mut ahead, &table).await;
    let second = send_ok(&mut behind, &table.deal(2)).await;
    assert_eq!(second.hand.as_ref().map(|hand| hand.hand_number), Some(2));

    // The dealer has cached a turn that has since passed to another player.
    let opening = next_request(&mut table, &mut bots, &second);
    let opened = send_ok(&mut ahead, &opening).await;
    let Request::Act(act) = &opening else { panic!("somebody must open: {opening:?}") };
    let mut again = pb::ActRequest { expected_seq: opened.seq, request_id: "again".to_owned(), ..act.clone() };
    let status = expect_rejection(behind.dealer.act(again.clone()).await, "NOT_YOUR_TURN");
    assert_eq!(turn_detail(&status), opened.hand.as_ref().expect("a hand").turn, "{status:?}");

    // A request with a stale `seq` is rejected, even though it matches the dealer's stale cache.
    let third = send_ok(&mut ahead, &next_request(&mut table, &mut bots, &opened)).await;
    let status = expect_rejection(behind.dealer.act(again.clone()).await, "HAND_CHANGED");
    assert_eq!(error_info_value(&status, "seq"), Some(third.seq.to_string()), "{status:?}");
    assert_eq!(turn_detail(&status), third.hand.expect("a hand").turn, "{status:?}");
    again.hand_id = first.hand.expect("a hand").hand_id;
    expect_rejection(behind.dealer.act(again).await, "HAND_VOIDED");

    // The dealer's cache first shows a seat as dealt into a hand that has ended, and later shows a player in a seat
    // that is free.
    expect_rejection(behind.tables.leave_seat(leave_request(&table, 5, "leave-5")).await, "STILL_IN_HAND");
    void_latest_hand(&mut ahead, &table).await;
    behind.tables.leave_seat(leave_request(&table, 5, "leave-5")).await.expect("the hand is over");
    ahead.tables.leave_seat(leave_request(&table, 6, "leave-6")).await.expect("left");
    let sit = |seat: i32, player: u8, id: &str| pb::TakeSeatRequest {
        table_id: table.id.clone(),
        seat,
        player_id: table.player(player),
        buy_in: 5,
        request_id: id.to_owned(),
        ..pb::TakeSeatRequest::default()
    };
    behind.tables.take_seat(sit(6, 5, "sit-5")).await.expect("the seat is free");
    expect_rejection(ahead.tables.take_seat(sit(6, 6, "sit-6")).await, "SEAT_TAKEN");

    // Whether a request changes anything depends on the stored state, not on the dealer's cache.
    assert!(set_sitting_out(&mut behind, &table, 1, true, "out").await);
    assert!(!set_sitting_out(&mut ahead, &table, 1, false, "back").await);
    assert!(set_sitting_out(&mut behind, &table, 1, true, "out again").await);
    let shown = table.get_table(&mut ahead, "").await.expect("a table");
    assert!(shown.players.iter().any(|player| player.sitting_out), "it is written");

    shut_down(members).await;
    fleet.reconcile().await;
}
