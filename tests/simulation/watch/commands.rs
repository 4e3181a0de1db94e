//! Tests that the response to a command reveals nothing that a guest list or a spectator delay hides, whatever the
//! dealer has cached.

use razz_dealer::internal::dealer::{Dealer, RequestContext, TableRequest};
use razz_dealer::internal::engine::{Action, TableCommand, TableSettings, Viewer};
use razz_dealer::internal::ledger::HandId;
use support::test_dealer::{act, chips, context, player, viewer};
use support::wallet_of;

use super::game::{DELAY, DELAY_ADDED, DELAY_REMOVED, Game, LEAVER, NO_DELAY, OUTSIDER, SITTING_OUT, SPECTATOR};
use crate::clock::room::{Room, TABLE, TWO_DEALERS, TWO_PLAYERS, settings};

const ACCEPTED: &str = "accepted";

/// Sends a request for a player's view, and returns [`ACCEPTED`] or the error message.
async fn send(dealer: &Dealer, context: &RequestContext, request: &TableRequest, number: u8) -> String {
    let error = match request {
        TableRequest::Table(command) => dealer.change_table(TABLE, command.clone(), context).await.err(),
        _ => dealer.play(TABLE, context, request, &viewer(number)).await.err(),
    };
    error.map_or(ACCEPTED.to_owned(), |error| error.to_string())
}

fn in_hand(hand: HandId) -> RequestContext {
    RequestContext { hand: Some(hand), ..context() }
}

fn from_player(number: u8) -> RequestContext {
    RequestContext { actor: format!("player:{}", player(number)), ..context() }
}

#[tokio::test(start_paused = true)]
async fn action_is_not_carried_out_if_its_viewer_may_not_see_the_response() {
    // Each case has the delay, the second of `game::SCRIPT` at which the action is sent, its viewer and the outcome.
    for case @ (delay, time, number, is_accepted) in [
        (NO_DELAY, 20, SPECTATOR, true),
        (NO_DELAY, 20, OUTSIDER, false),
        (NO_DELAY, 140, LEAVER, false),
        (DELAY, 20, SITTING_OUT, true),
        (DELAY, 20, SPECTATOR, false),
        (DELAY_ADDED, 60, SPECTATOR, true),
        (DELAY_REMOVED, 160, SPECTATOR, false),
        (DELAY_REMOVED, 170, SPECTATOR, true),
    ] {
        // The second dealer has an empty cache.
        for dealer in [0, 1] {
            let mut game = Game::at_private_table(delay).await;
            game.play_until(time).await;
            game.room.start_dealer();
            let hand = game.room.hand().await;
            let request = act(&hand, hand.view.legal.seat.expect("a turn"), Action::Complete);

            let response = send(&game.room.dealer(dealer), &in_hand(hand.id), &request, number).await;

            let expected = if is_accepted { ACCEPTED.to_owned() } else { format!("there is no hand {}", hand.id) };
            let has_changed = game.room.hand().await.tip != hand.tip;
            assert_eq!((response, has_changed), (expected, is_accepted), "{case:?} at dealer {dealer}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn delay_hides_a_response_even_if_all_earlier_steps_are_visible() {
    let mut game = Game::at_public_table(DELAY_REMOVED).await;
    // The open hand still has its delay of 50 seconds, and nothing happens in it for a minute.
    game.play_until(60).await;
    game.room.pause(60_000);
    let hand = game.room.hand().await;
    let request = act(&hand, hand.view.legal.seat.expect("a turn"), Action::Fold);

    let response = send(&game.room.dealer(0), &in_hand(hand.id), &request, SPECTATOR).await;

    assert_eq!(response, format!("there is no hand {}", hand.id));
}

#[tokio::test(start_paused = true)]
async fn player_without_access_gets_the_usual_rejection_for_their_own_hand() {
    let mut game = Game::at_private_table(NO_DELAY).await;
    // By this time, the player has left and the second hand has been dealt.
    game.play_until(140).await;
    let context = in_hand(game.hand(1).expect("the hand").id);
    let request = TableRequest::Act { hand: 1, player: player(LEAVER), action: Action::Fold, expected_seq: None };

    let response = send(&game.room.dealer(0), &context, &request, LEAVER).await;

    assert!(response.contains("is already settled"), "{response}");
}

#[tokio::test]
async fn removed_guest_learns_nothing_from_a_dealer_that_still_lists_them() {
    const GUEST: u8 = 3;
    let private = |guests: &[u8]| TableSettings {
        guests: Some(guests.iter().copied().map(player).collect()),
        self_service: true,
        ..settings()
    };
    let mut room = Room::new(private(&[GUEST]), TWO_DEALERS, TWO_PLAYERS).await;
    let ended = room.deal().await;
    room.fold_out().await;
    let open = room.deal().await;
    let turn = open.view.legal.seat.expect("a turn");

    let fold = |hand, player| TableRequest::Act { hand, player, action: Action::Fold, expected_seq: None };
    let leave = TableCommand::LeaveSeat { player: player(GUEST), after_hand: false };
    // This is one chip more than the guest's wallet holds after they leave.
    let buy_in = TableRequest::Table(TableCommand::TakeSeat { seat: None, player: player(GUEST), chips: chips(1_001) });
    room.sit(GUEST).await;
    let used = in_hand(open.id);

    // Each request is sent for a guest, who gets the response in its case, and then again after their removal.
    for (context, request, for_guest) in [
        (from_player(GUEST), TableRequest::Table(leave.clone()), ACCEPTED),
        (from_player(GUEST), TableRequest::Table(leave.clone()), "the player has no seat at this table"),
        (from_player(GUEST), buy_in, "has 1000 chips in the wallet"),
        (used.clone(), act(&open, turn, Action::BringIn), ACCEPTED),
        (used, act(&open, turn, Action::Complete), "request_id was already used"),
        (in_hand(open.id), act(&open, turn, Action::Complete), "expected_seq is 1"),
        (in_hand(open.id), fold(2, player(turn.number())), "it is the turn of seat"),
        (in_hand(open.id), fold(2, player(GUEST)), "not dealt into this hand"),
        (in_hand(ended.id), fold(1, player(1)), "hand 1 is already settled"),
    ] {
        room.change(TableCommand::ChangeSettings(private(&[GUEST]))).await;
        // For a command to a hand, a dealer relies on its cache only if that shows the viewer in a seat.
        let needs_seat = context.hand.is_some();
        if needs_seat {
            room.sit(GUEST).await;
        }
        room.dealer(1).table(TABLE, &Viewer::Public).await.expect("the table is cached");
        if needs_seat {
            room.change(leave.clone()).await;
        }

        let before = send(&room.dealer(0), &context, &request, GUEST).await;
        room.change(TableCommand::ChangeSettings(private(&[]))).await;
        let after = send(&room.dealer(1), &context, &request, GUEST).await;

        let unknown = context.hand.map_or(format!("there is no table {TABLE}"), |id| format!("there is no hand {id}"));
        assert!(before.contains(for_guest), "{request:?}: {before}");
        assert!(after.contains(&unknown), "{request:?}: {after}");
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_guest_can_take_a_seat_at_a_private_table() {
    for (number, expected) in [(SPECTATOR, ACCEPTED.to_owned()), (OUTSIDER, format!("there is no table {TABLE}"))] {
        let mut room = Game::at_private_table(NO_DELAY).await.room;
        room.start_dealer();
        room.dealer(0).deposit(wallet_of(&player(number)), chips(500), &context()).await.expect("a deposit");
        let request =
            TableRequest::Table(TableCommand::TakeSeat { seat: None, player: player(number), chips: chips(500) });

        let response = send(&room.dealer(1), &from_player(number), &request, number).await;

        assert_eq!(response, expected);
    }
}
