//! Tests of the automatic changes at cash tables: freeing seats after `sit_out_limit`, and closing after the hand.

use razz_dealer::engine::{Clock, LeaveCause, Rake, Seat, TableCommand, TableEvent, TableSettings};
use razz_dealer::ledger::TableId;

use super::room::{Room, chips, player, settings};

/// Returns settings with a one-minute sit-out limit and no action clock.
fn limited() -> TableSettings {
    let mut settings = TableSettings { sit_out_limit_ms: 60_000, ..settings() };
    settings.hand.clock = Clock::default();
    settings
}

fn sits_out(seat: u8, sitting_out: bool) -> TableCommand {
    TableCommand::SetSittingOut { player: player(seat), sitting_out }
}

/// Returns the seats that the dealer freed automatically, each with the cause.
fn freed(room: &Room) -> Vec<(u8, LeaveCause)> {
    let left = |event| match event {
        TableEvent::SeatLeft { seat, cause, .. } => Some((seat.number(), cause)),
        _ => None,
    };
    room.done_by_dealer().into_iter().filter_map(left).collect()
}

async fn play_out(room: &mut Room) {
    while room.hand().await.view.legal.seat.is_some() {
        room.go_on().await;
    }
}

#[tokio::test]
async fn the_limit_runs_from_when_a_player_sits_out_at_a_table_with_a_limit() {
    let unlimited = || TableCommand::ChangeSettings(settings());
    // Each case lists the commands to send 30 seconds after player 1 sits out, and how many seconds after those
    // commands the player loses the seat.
    let cases = [
        (vec![], 30),
        (vec![sits_out(1, true)], 30),
        (vec![TableCommand::SetConnected { player: player(1), connected: false }], 30),
        (vec![sits_out(1, false), sits_out(1, true)], 60),
        (vec![unlimited(), TableCommand::ChangeSettings(limited())], 60),
        (vec![TableCommand::ChangeSettings(TableSettings { sit_out_limit_ms: 40_000, ..limited() })], 10),
    ];
    for (commands, seconds) in cases {
        let mut room = Room::new(limited(), 1, 2).await;
        room.change(sits_out(1, true)).await;
        room.wait(30_000).await;
        for command in &commands {
            room.change(command.clone()).await;
        }
        room.wait(seconds * 1_000 - 1).await;
        assert_eq!(freed(&room), [], "{commands:?}");
        room.wait(1).await;
        assert_eq!((freed(&room), room.wallet(1)), (vec![(1, LeaveCause::Idle)], 1_000), "{commands:?}");
    }
}

#[tokio::test]
async fn a_player_who_sits_out_in_a_hand_keeps_the_seat_until_it_is_over() {
    let mut room = Room::new(limited(), 1, 2).await;
    room.deal().await;
    room.change(sits_out(2, true)).await;
    room.wait(90_000).await;
    assert_eq!(freed(&room), []);
    play_out(&mut room).await;
    room.wait(0).await;
    assert_eq!(freed(&room), [(2, LeaveCause::Idle)]);
}

#[tokio::test]
async fn a_player_without_chips_loses_the_seat_unless_they_add_some_whichever_dealer_lives() {
    for adds_chips in [false, true] {
        let mut room = Room::new(limited(), 2, 0).await;
        for id in 2.. {
            room.open_table(TableId([id; 16]), limited(), 1).await;
            let context = room.context();
            room.dealer(0).deposit(player(2), chips(2), &context).await.expect("a deposit");
            room.change(TableCommand::TakeSeat { seat: Seat::new(2), player: player(2), chips: chips(1) }).await;
            room.deal().await;
            play_out(&mut room).await;
            if room.hand().await.view.seats[1].stack.is_zero() {
                break;
            }
        }
        // The dealer that settled the hand dies before it notices the empty stack.
        room.dealers.swap_remove(0);
        room.wait(50_000).await;
        if adds_chips {
            room.change(TableCommand::AddChips { player: player(2), chips: chips(1) }).await;
        }
        room.wait(9_000).await;
        assert_eq!(freed(&room), []);
        room.wait(6_000).await;
        assert_eq!(freed(&room), if adds_chips { vec![] } else { vec![(2, LeaveCause::Idle)] });
    }
}

#[tokio::test]
async fn a_table_closes_after_the_hand_and_keeps_no_chip_whichever_dealer_lives() {
    for dies in [false, true] {
        let mut settings = TableSettings { deal_after_ms: Some(0), ..settings() };
        settings.hand.rules.rake = Some(Rake::new(chips(1), chips(5), [None; 7], false).expect("a rake"));
        let mut room = Room::new(settings, 2, 3).await;
        room.wait(0).await;
        room.change(TableCommand::CloseAfterHand).await;
        room.wait(5_000).await;
        assert_eq!((room.told(1), freed(&room)), (vec![], vec![]), "the hand goes on as usual");
        play_out(&mut room).await;
        if dies {
            room.dealers.swap_remove(0);
        }
        // The surviving dealer has already checked the table, and checks it again only after ten seconds.
        room.wait(if dies { 12_000 } else { 0 }).await;
        assert_eq!(freed(&room), [1, 2, 3].map(|seat| (seat, LeaveCause::Closed)));
        let rake = TableEvent::RakeCollected { chips: chips(1) };
        assert_eq!(room.done_by_dealer()[3..], [rake, TableEvent::TableClosed]);
        assert_eq!((room.hand().await.view.number, (1..=3).map(|seat| room.wallet(seat)).sum()), (1, 2_999_i64));
    }
}
