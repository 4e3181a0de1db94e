//! Tests of R38, R42 and R45 in which one dealer plays a hand while a second dealer changes the table.
//!
//! These tests avoid reading the table through the first dealer, because a read would reveal the change to it.

use std::sync::Arc;

use razz_dealer::internal::dealer::{HandResponse, SettingsUpdate};
use razz_dealer::internal::engine::{Action, Clock, Currency, Level, Micros, TableCommand, TableSettings, Tournament};

use super::room::{Room, THREE_PLAYERS, TURN_MS, TWO_DEALERS, player};
use super::{turn_order, with_clock};

// The time bank and the reconnect time in `deal_tournament_hand`.
const BANK_MS: i64 = 30_000;
const RECONNECT_MS: i64 = 20_000;

/// Deals a tournament hand through the first of two dealers. Returns the room, the hand and the seats in turn order.
async fn deal_tournament_hand() -> (Room, HandResponse, [u8; 3]) {
    let settings = with_clock(30_000, 20_000);
    let levels = vec![Level { stakes: Some(settings.hand.stakes), length_ms: 0 }];
    let tournament = Some(Arc::new(Tournament::new(Micros(1_000_000), levels).expect("a schedule")));
    let currency = Currency::new("cup").expect("a currency");
    let mut room = Room::new(TableSettings { currency, tournament, ..settings }, TWO_DEALERS, THREE_PLAYERS).await;
    let seen = room.deal().await;
    let order = turn_order(&room).await;
    (room, seen, order)
}

async fn change_via_second_dealer(room: &mut Room, command: TableCommand) {
    let context = room.context();
    room.dealer(1).change_table(room.table, command, &context).await.expect("changed");
}

/// Plays the actions through the first dealer. Fires due timers after each action, but runs no takeover.
async fn play_actions(room: &mut Room, mut seen: HandResponse, actions: &[Action]) {
    for action in actions {
        seen = room.act(0, &seen, *action).await.expect("it is legal");
        for dealer in room.dealers.iter().flatten() {
            while dealer.do_due().await > 0 {}
        }
    }
}

fn sit_out(seat: u8, sitting_out: bool) -> TableCommand {
    TableCommand::SetSittingOut { player: player(seat), sitting_out }
}

fn timed_out_fold_events(seat: u8) -> [String; 2] {
    [format!("{seat} timed out"), format!("{seat} folds")]
}

#[tokio::test]
async fn r42_absent_player_is_folded_immediately_across_dealers() {
    // Each case has the number of actions before the player's turn, and whether they leave or only sit out.
    for (turn, leaves) in [(1, false), (2, false), (1, true), (2, true)] {
        let (mut room, seen, order) = deal_tournament_hand().await;
        let leave = TableCommand::LeaveSeat { player: player(order[turn]), after_hand: true };

        change_via_second_dealer(&mut room, if leaves { leave } else { sit_out(order[turn], true) }).await;
        play_actions(&mut room, seen, &[Action::BringIn, Action::Call][..turn]).await;

        assert_eq!(room.hand_events(1)[turn..], timed_out_fold_events(order[turn]), "turn {turn}, leaves: {leaves}");
    }
}

#[tokio::test]
async fn r42_sitting_in_via_other_dealer_restores_full_time_to_act() {
    let (mut room, seen, [_, second, _]) = deal_tournament_hand().await;
    room.change(sit_out(second, true)).await;

    change_via_second_dealer(&mut room, sit_out(second, false)).await;
    play_actions(&mut room, seen, &[Action::BringIn]).await;

    room.wait(TURN_MS + BANK_MS - 1).await;
    assert_eq!(room.hand_events(1).len(), 1, "only the bring-in");
    room.wait(1).await;
    // The first two events are the bring-in and the use of the time bank.
    assert_eq!(room.hand_events(1)[2..], timed_out_fold_events(second));
}

#[tokio::test]
async fn r42_sit_out_takes_effect_even_if_dealer_that_received_it_dies() {
    let (mut room, seen, [_, second, _]) = deal_tournament_hand().await;

    change_via_second_dealer(&mut room, sit_out(second, true)).await;
    room.kill_dealer(1);
    play_actions(&mut room, seen, &[Action::BringIn]).await;
    room.wait(1_000).await;

    assert_eq!(room.hand_events(1)[1..], timed_out_fold_events(second));
}

#[tokio::test]
async fn r42_time_bank_stops_when_player_sits_out() {
    // Each case has the time before the player sits out, and how much of their time bank that uses.
    for (think_ms, used) in [(TURN_MS - 1_000, None), (TURN_MS + 2_000, Some(2_000))] {
        let (mut room, _, [first, ..]) = deal_tournament_hand().await;
        room.wait(think_ms).await;

        change_via_second_dealer(&mut room, sit_out(first, true)).await;
        room.pause(2_000);
        room.run_due_work().await;

        let mut expected = Vec::from_iter(used.map(|millis| format!("{first} used {millis}")));
        expected.extend([format!("{first} timed out"), format!("{first} brings in")]);
        assert_eq!(room.hand_events(1), expected);
    }
}

#[tokio::test]
async fn r38_reconnect_via_other_dealer_keeps_announced_deadline() {
    let (mut room, seen, [.., third]) = deal_tournament_hand().await;
    room.change(TableCommand::SetConnected { player: player(third), connected: false }).await;
    let seen = room.act(0, &seen, Action::BringIn).await.expect("it is legal");

    // The first dealer misses the reconnect, so it announces a deadline that includes the reconnect time.
    change_via_second_dealer(&mut room, TableCommand::SetConnected { player: player(third), connected: true }).await;
    room.pause(500);
    let seen = room.act(0, &seen, Action::Call).await.expect("it is legal");

    room.wait(TURN_MS + BANK_MS + 500).await;
    assert_eq!(room.hand_events(1).len(), 2, "announced: {:?}", seen.clock);

    room.wait(RECONNECT_MS - 1_000).await;
    assert!(!room.hand_events(1).contains(&timed_out_fold_events(third)[0]), "{:?}", room.hand_events(1));

    // The player does time out after that deadline.
    room.wait(50_000).await;
    assert!(
        room.hand_events(1).windows(2).any(|pair| pair == timed_out_fold_events(third)),
        "{:?}",
        room.hand_events(1)
    );
}

const FOLD_TO_BRING_IN: [Action; 3] = [Action::BringIn, Action::Fold, Action::Fold];

#[tokio::test]
async fn r45_seats_are_freed_whichever_dealer_got_the_request() {
    // Closing the table causes four events: three players leave, and then the table closes.
    for (command, expected_events) in
        [(TableCommand::LeaveAfterPlay { player: player(1) }, 1), (TableCommand::CloseAfterHand, 4)]
    {
        let (mut room, seen, _) = deal_tournament_hand().await;

        change_via_second_dealer(&mut room, command).await;
        play_actions(&mut room, seen, &FOLD_TO_BRING_IN).await;

        assert_eq!(room.automatic_events().len(), expected_events);
    }
}

#[tokio::test]
async fn next_deal_uses_settings_changed_via_other_dealer() {
    let (mut room, seen, _) = deal_tournament_hand().await;
    let apply = Arc::new(|old: &TableSettings| Ok(TableSettings { deal_after_ms: Some(0), ..old.clone() }));
    let update = SettingsUpdate { bytes: Vec::new(), apply };
    let context = room.context();

    room.dealer(1).update_settings(room.table, update, &context).await.expect("changed");
    play_actions(&mut room, seen, &FOLD_TO_BRING_IN).await;

    assert_eq!(room.hand().await.view.number, 2);
}

#[tokio::test]
async fn hand_without_a_clock_is_settled_by_another_dealer_that_has_seen_it_idle() {
    let mut settings = super::room::settings();
    (settings.hand.clock, settings.hand.settle_after_ms) = (Clock::default(), 5_000);
    let mut room = Room::new(settings, TWO_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    room.wait(60_000).await;

    // The hand advances and becomes overdue again between two searches of the second dealer.
    room.fold_out().await;
    room.kill_dealer(0);
    room.pause(60_000);
    room.wait(60_000).await;

    assert_eq!(room.store.data().ended.len(), 1);
}
