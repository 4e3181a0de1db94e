//! A dealer with a stale cache must accept every legal request, and reject only what the stored state forbids.

use razz_dealer::client::{Client, fact, reason};
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use support::fleet::{Fleet, clients, shut_down};
use support::house::AN_HOUR;
use support::sixes::{Request, Sixes, next, seated, sent, void};
use tonic::Status;

use crate::api::calls::turn;

fn refused<T: std::fmt::Debug>(answer: Result<T, Status>, expected: &str) -> Status {
    let status = answer.expect_err(expected);
    assert_eq!(reason(&status), expected, "{status:?}");
    status
}

/// Sits the player out or back in, and returns whether the response shows them as sitting out.
async fn out(client: &mut Client, table: &Sixes, seat: u8, sitting_out: bool, id: &str) -> bool {
    let (table_id, player_id, request_id) = (table.id.clone(), table.player(seat), id.to_owned());
    let shown = if sitting_out {
        let sit_out = pb::SitOutRequest { table_id, player_id, request_id };
        client.tables.sit_out(sit_out).await.expect("done").into_inner().table
    } else {
        let sit_in = pb::SitInRequest { table_id, player_id, request_id };
        client.tables.sit_in(sit_in).await.expect("done").into_inner().table
    };
    shown.expect("a table").players.iter().find(|it| it.seat == i32::from(seat)).expect("seated").sitting_out
}

fn leave(table: &Sixes, seat: u8, id: &str) -> pb::LeaveSeatRequest {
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
async fn a_legal_act_is_accepted_by_a_dealer_that_is_behind() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(2, 6).await;
    let clients = clients(&members);
    let (mut ahead, mut behind) = (clients[0].clone(), clients[1].clone());
    let (mut table, mut bots) = (Sixes::new(4, 20_000, AN_HOUR), Bots::new(6));
    seated(&mut ahead, &mut table).await;
    let (mut late, mut hands) = (0, 0);
    // The stale dealer gets every fourth request, and is not notified of the others.
    let mut done = sent(&mut behind, &table.deal(1)).await;
    for step in 1..120 {
        let request = next(&mut table, &mut bots, &done);
        hands += u32::from(matches!(request, Request::Deal(_)));
        if step % 4 == 0 {
            // Each action carries the latest `seq`, which the caller got from the other dealer.
            late += u32::from(matches!(request, Request::Act(_)));
            done = sent(&mut behind, &request).await;
        } else {
            done = sent(&mut ahead, &request).await;
        }
    }
    assert!(late > 10 && hands >= 2, "{late} late acts, {hands} hands");
    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_refusal_comes_from_old_memory() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(2, 6).await;
    let clients = clients(&members);
    let (mut ahead, mut behind) = (clients[0].clone(), clients[1].clone());
    let (mut table, mut bots) = (Sixes::new(4, 20_000, AN_HOUR), Bots::new(6));
    seated(&mut ahead, &mut table).await;

    // The dealer has cached an open hand that has since ended.
    let first = sent(&mut behind, &table.deal(1)).await;
    void(&mut ahead, &table).await;
    let second = sent(&mut behind, &table.deal(2)).await;
    assert_eq!(second.hand.as_ref().map(|hand| hand.hand_number), Some(2));

    // The dealer has cached a turn that has since passed to another player.
    let opening = next(&mut table, &mut bots, &second);
    let opened = sent(&mut ahead, &opening).await;
    let Request::Act(act) = &opening else { panic!("somebody must open: {opening:?}") };
    let mut again = pb::ActRequest { expected_seq: opened.seq, request_id: "again".to_owned(), ..act.clone() };
    let status = refused(behind.dealer.act(again.clone()).await, "NOT_YOUR_TURN");
    assert_eq!(turn(&status), opened.hand.as_ref().expect("a hand").turn, "{status:?}");
    // A request with a stale `seq` is rejected, even though it matches the dealer's stale cache.
    let third = sent(&mut ahead, &next(&mut table, &mut bots, &opened)).await;
    let status = refused(behind.dealer.act(again.clone()).await, "HAND_CHANGED");
    assert_eq!(fact(&status, "seq"), Some(third.seq.to_string()), "{status:?}");
    assert_eq!(turn(&status), third.hand.expect("a hand").turn, "{status:?}");
    again.hand_id = first.hand.expect("a hand").hand_id;
    refused(behind.dealer.act(again).await, "HAND_VOIDED");

    // The dealer's cache first shows a seat as dealt into a hand that has ended, and later shows a player in a seat
    // that is free.
    refused(behind.tables.leave_seat(leave(&table, 5, "leave-5")).await, "STILL_IN_HAND");
    void(&mut ahead, &table).await;
    behind.tables.leave_seat(leave(&table, 5, "leave-5")).await.expect("the hand is over");
    ahead.tables.leave_seat(leave(&table, 6, "leave-6")).await.expect("left");
    let sit = |seat: i32, player: u8, id: &str| pb::TakeSeatRequest {
        table_id: table.id.clone(),
        seat,
        player_id: table.player(player),
        buy_in: 5,
        request_id: id.to_owned(),
        ..pb::TakeSeatRequest::default()
    };
    behind.tables.take_seat(sit(6, 5, "sit-5")).await.expect("the seat is free");
    refused(ahead.tables.take_seat(sit(6, 6, "sit-6")).await, "SEAT_TAKEN");
    // Whether a request changes anything depends on the stored state, not on the dealer's cache.
    assert!(out(&mut behind, &table, 1, true, "out").await);
    assert!(!out(&mut ahead, &table, 1, false, "back").await);
    assert!(out(&mut behind, &table, 1, true, "out again").await);
    let shown = table.shown(&mut ahead, "").await.expect("a table");
    assert!(shown.players.iter().any(|player| player.sitting_out), "it is written");
    shut_down(members).await;
    fleet.reconcile().await;
}
