//! Tests of the automatic changes at cash tables: freeing seats after `sit_out_limit`, and closing after the hand.

use razz_dealer::internal::engine::{Action, Clock, LeaveCause, Rake, Seat, TableCommand, TableEvent, TableSettings};
use razz_dealer::internal::ledger::TableId;
use support::wallet_of;

use super::room::{
    HOUR_MS, NO_PLAYERS, ONE_DEALER, Room, STACK, TAKEOVER_MS, THREE_PLAYERS, TWO_DEALERS, TWO_PLAYERS, chips, player,
    settings,
};

/// The limit of [`with_sit_out_limit`].
pub const SIT_OUT_LIMIT_MS: i64 = 60_000;

/// Returns settings with a one-minute sit-out limit and no action clock.
pub fn with_sit_out_limit() -> TableSettings {
    let mut settings = TableSettings { sit_out_limit_ms: 60_000, ..settings() };
    settings.hand.clock = Clock::default();
    settings
}

pub fn sit_out(seat: u8, sitting_out: bool) -> TableCommand {
    TableCommand::SetSittingOut { player: player(seat), sitting_out }
}

/// Returns the seats that the dealer freed automatically, each with the cause.
pub fn freed_seats(room: &Room) -> Vec<(u8, LeaveCause)> {
    let left = |event| match event {
        TableEvent::SeatLeft { seat, cause, .. } => Some((seat.number(), cause)),
        _ => None,
    };
    room.automatic_events().into_iter().filter_map(left).collect()
}

#[tokio::test]
async fn seat_is_freed_when_the_sit_out_limit_expires() {
    let unlimited = || TableCommand::ChangeSettings(settings());
    // Each case lists the commands to send 30 seconds after player 1 sits out, and how many seconds after those
    // commands the player loses the seat.
    let cases = [
        (vec![], 30),
        (vec![sit_out(1, true)], 30),
        (vec![TableCommand::SetConnected { player: player(1), connected: false }], 30),
        (vec![sit_out(1, false), sit_out(1, true)], 60),
        (vec![unlimited(), TableCommand::ChangeSettings(with_sit_out_limit())], 60),
        (vec![TableCommand::ChangeSettings(TableSettings { sit_out_limit_ms: 40_000, ..with_sit_out_limit() })], 10),
    ];

    for (commands, seconds) in cases {
        let mut room = Room::new(with_sit_out_limit(), ONE_DEALER, TWO_PLAYERS).await;
        room.change(sit_out(1, true)).await;
        room.wait(30_000).await;

        for command in &commands {
            room.change(command.clone()).await;
        }

        room.wait(seconds * 1_000 - 1).await;
        assert_eq!(freed_seats(&room), [], "{commands:?}");

        room.wait(1).await;
        assert_eq!((freed_seats(&room), room.balance(1)), (vec![(1, LeaveCause::Idle)], STACK), "{commands:?}");
    }
}

#[tokio::test]
async fn sit_out_limit_frees_seat_only_after_hand_ends() {
    let mut room = Room::new(with_sit_out_limit(), ONE_DEALER, TWO_PLAYERS).await;
    room.deal().await;
    room.change(sit_out(2, true)).await;

    room.wait(SIT_OUT_LIMIT_MS + 30_000).await;
    assert_eq!(freed_seats(&room), []);

    room.play_out().await;
    room.run_due_work().await;
    assert_eq!(freed_seats(&room), [(2, LeaveCause::Idle)]);
}

#[tokio::test]
async fn player_without_chips_loses_seat_unless_they_add_chips() {
    for adds_chips in [false, true] {
        let mut room = Room::new(with_sit_out_limit(), TWO_DEALERS, NO_PLAYERS).await;
        // Player 2 is all-in for the ante at one new table after another, until they lose.
        for id in 2.. {
            room.open_table(TableId([id; 16]), with_sit_out_limit(), 1).await;
            let context = room.context();
            room.dealer(0).deposit(wallet_of(&player(2)), chips(2), &context).await.expect("a deposit");
            room.change(TableCommand::TakeSeat { seat: Seat::new(2), player: player(2), chips: chips(1) }).await;
            room.deal().await;
            room.play_out().await;
            if room.hand().await.view.seats[1].stack.is_zero() {
                break;
            }
        }

        // The dealer that settled the hand dies before it notices the empty stack.
        room.dealers.swap_remove(0);
        room.wait(SIT_OUT_LIMIT_MS - 10_000).await;
        if adds_chips {
            room.change(TableCommand::AddChips { player: player(2), chips: chips(1) }).await;
        }

        // Check a second before the limit, and five seconds after it, because the other dealer notices late.
        room.wait(9_000).await;
        assert_eq!(freed_seats(&room), []);

        room.wait(6_000).await;
        assert_eq!(freed_seats(&room), if adds_chips { vec![] } else { vec![(2, LeaveCause::Idle)] });
    }
}

#[tokio::test]
async fn closing_a_table_pays_everyone_even_if_the_dealer_dies() {
    for dies in [false, true] {
        let mut settings = TableSettings { deal_after_ms: Some(0), ..settings() };
        // The rake is 1 for every 5 chips, and the pot will have three antes of 1 and three bring-ins of 2.
        settings.hand.rules.rake = Some(Rake::new(chips(1), chips(5), [None; 7], false).expect("a rake"));
        let mut room = Room::new(settings, TWO_DEALERS, THREE_PLAYERS).await;
        room.run_due_work().await;

        room.change(TableCommand::CloseAfterHand).await;
        room.wait(5_000).await;
        assert_eq!((room.hand_events(1), freed_seats(&room)), (vec![], vec![]), "the hand goes on as usual");

        room.play_out().await;
        if dies {
            room.dealers.swap_remove(0);
        }
        // The surviving dealer has already checked the table, and checks it again only after ten seconds.
        room.wait(if dies { 10_000 + TAKEOVER_MS } else { 0 }).await;

        assert_eq!(freed_seats(&room), [1, 2, 3].map(|seat| (seat, LeaveCause::Closed)));
        let rake = TableEvent::RakeCollected { chips: chips(1) };
        assert_eq!(room.automatic_events()[3..], [rake, TableEvent::TableClosed]);
        assert_eq!(room.hand().await.view.number, 1);
        let paid_out: i64 = (1..=3).map(|seat| room.balance(seat)).sum();
        assert_eq!(paid_out, 3 * STACK - 1, "all but the rake");
    }
}

#[tokio::test]
async fn table_without_a_task_is_not_read_again() {
    for closes in [false, true] {
        let mut room = Room::new(settings(), TWO_DEALERS, TWO_PLAYERS).await;
        room.deal().await;
        if closes {
            room.change(TableCommand::CloseAfterHand).await;
        }

        // A failed commit makes the second dealer check the table. By then, the first one has played the hand.
        let seen = room.hand().await;
        room.store.data().rejects_commits = true;
        room.act(1, &seen, Action::BringIn).await.expect_err("no commit works");
        room.store.data().rejects_commits = false;
        room.play_out().await;
        room.wait(HOUR_MS / 10).await;

        let before = room.store.data().position_reads;
        room.wait(60_000).await;
        assert_eq!(room.store.data().position_reads, before, "closes: {closes}");
    }
}
