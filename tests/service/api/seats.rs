//! Tests seat assignment and buy-in limits.

use razz_dealer::pb;
use support::requests::{TABLE, add_chips, leave_seat, player, settings, take_seat, update};
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, refusal};

fn take_any_seat(number: i32, buy_in: i64) -> pb::TakeSeatRequest {
    pb::TakeSeatRequest { seat: 0, ..take_seat(number, buy_in) }
}

#[tokio::test]
async fn take_seat_defaults_to_lowest_free_seat() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    server.client.tables.leave_seat(leave_seat(2)).await.expect("left");

    // Seats 1 and 3 are taken. Each case has the player who joins, and the seat that they get.
    for (number, expected) in [(7, 2), (8, 4), (2, 5)] {
        server.deposit(number, 100).await;
        let sit = take_any_seat(number, 40);

        let taken = server.client.tables.take_seat(sit.clone()).await.expect("a seat").into_inner();

        let table = taken.table.clone().expect("a table");
        let seated = table.players.iter().find(|seated| seated.player_id == player(number)).expect("seated");
        assert_eq!((taken.seat, seated.seat, seated.chips), (expected, expected, 40));
        let wallet = taken.wallet.clone().expect("a wallet");
        assert_eq!((wallet.player_id, wallet.balance), (player(number), server.balance(&player(number)).await));
        assert_eq!(server.client.tables.take_seat(sit).await.expect("a repeat").into_inner(), taken);
    }
    server.stop().await;
}

#[tokio::test]
async fn table_enforces_seat_count_and_buy_in_limits() {
    let mut server = TestServer::start().await;
    let base = settings(pb::RulesPreset::Pokerstars);
    server.create_table(pb::TableSettings { seat_count: 3, min_buy_in: 50, max_buy_in: 120, ..base }).await;
    for number in 1..=4 {
        server.deposit(number, 500).await;
    }

    let range = |min: i64| refusal!("BUY_IN_OUT_OF_RANGE" { "min": min, "max": 120 });
    let rows = vec![
        (change!(tables.take_seat(take_seat(1, 49))), range(50)),
        (change!(tables.take_seat(take_seat(1, 121))), range(50)),
        (change!(tables.take_seat(take_seat(4, 100))), invalid_field("seat", "1 to 3")),
    ];
    check_all(&mut server, rows).await;

    for (number, chips) in [(1, 50), (2, 120), (3, 100)] {
        server.client.tables.take_seat(take_seat(number, chips)).await.expect("a seat");
    }
    let fewer = pb::TableSettings { seat_count: 2, ..pb::TableSettings::default() };
    let rows = vec![
        // The maximum also applies to a stack plus added chips, but the minimum does not.
        (change!(tables.add_chips(add_chips(1, 121 - 50))), range(0)),
        (change!(tables.take_seat(take_any_seat(4, 100))), refusal!("TABLE_FULL", "3 seats")),
        (
            change!(tables.update_table(update(fewer.clone(), &["seat_count"]))),
            invalid_field("settings.seat_count", "at least 3"),
        ),
    ];
    check_all(&mut server, rows).await;

    server.client.tables.add_chips(add_chips(1, 120 - 50)).await.expect("up to the limit");

    let lobby = |has_free_seat| pb::ListTablesRequest { has_free_seat, ..pb::ListTablesRequest::default() };
    for (has_free_seat, count) in [(false, 1), (true, 0)] {
        let listed = server.client.tables.list_tables(lobby(has_free_seat)).await.expect("a page").into_inner().tables;
        assert_eq!(listed.len(), count, "free seat: {has_free_seat}");
    }

    server.client.tables.leave_seat(leave_seat(3)).await.expect("left");
    assert_eq!(server.update_table(fewer, &["seat_count"]).await.settings.expect("settings").seat_count, 2);
    server.stop().await;
}

/// A player who leaves with winnings and returns within the window must bring them back, even if that exceeds the
/// maximum buy-in.
#[tokio::test]
async fn player_who_rejoins_within_return_window_must_bring_back_winnings() {
    let mut server = TestServer::start().await;
    let window = |nanos| Some(prost_types::Duration { seconds: 0, nanos });
    let base = settings(pb::RulesPreset::Pokerstars);
    let limits = pb::TableSettings { max_buy_in: 100, return_window: window(100_000_000), ..base };
    server.create_table(limits).await;
    for number in 1..=2 {
        server.deposit(number, 500).await;
        server.client.tables.take_seat(take_seat(number, 100)).await.expect("a seat");
    }

    let hand = server.deal().await;
    server.play_out(hand).await;
    let table = server.table().await;
    let winner = table.players.iter().find(|seated| seated.chips > 100).expect("somebody won").clone();

    let left = server.client.tables.leave_seat(leave_seat(winner.seat)).await.expect("left").into_inner();
    assert_eq!((left.amount, left.wallet.expect("a wallet").balance), (winner.chips, 500 - 100 + winner.chips));

    let range = || refusal!("BUY_IN_OUT_OF_RANGE" { "min": winner.chips, "max": winner.chips });
    let rows = vec![
        (change!(tables.take_seat(take_seat(winner.seat, 100))), range()),
        (change!(tables.take_seat(take_seat(winner.seat, winner.chips + 1))), range()),
    ];
    check_all(&mut server, rows).await;
    server.client.tables.take_seat(take_seat(winner.seat, winner.chips)).await.expect("back with the winnings");

    // The test server's clock advances 1 ms each time it is read, so the deposits below use up the 100 ms window.
    server.client.tables.leave_seat(leave_seat(winner.seat)).await.expect("left");
    for _ in 0..100 {
        server.deposit(8, 1).await;
    }
    let back =
        server.client.tables.take_seat(take_seat(winner.seat, 100)).await.expect("the window is over").into_inner();
    assert_eq!((back.seat, back.table.expect("a table").table_id.as_str()), (winner.seat, TABLE));
    server.stop().await;
}

#[tokio::test]
async fn sit_in_cancels_only_a_departure_that_the_platform_made_cancellable() {
    // Each case says of each `LeaveSeat` whether it is cancellable, and whether the player keeps the seat.
    let cases: [(&[bool], bool); 4] =
        [(&[true], true), (&[false], false), (&[false, true], false), (&[true, false], false)];

    for (requests, stays) in cases {
        let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
        let hand = server.deal().await;
        for &cancellable in requests {
            let leave = pb::LeaveSeatRequest { play_on: true, cancellable, ..support::requests::leave_seat(1) };
            server.client.tables.leave_seat(leave).await.expect("leaves later");
        }

        server.client.tables.sit_in(support::requests::sit_in(1)).await.expect("sat in");
        server.play_out(hand).await;
        server.dealer.do_due().await;

        let is_seated = |table: pb::Table| table.players.iter().any(|it| it.seat == 1 && !it.leaving);
        assert_eq!(is_seated(server.table().await), stays, "{requests:?}");
        server.stop().await;
    }
}
