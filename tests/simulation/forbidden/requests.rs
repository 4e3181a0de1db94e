//! Tests that a dealer refuses a player's request for something that only the platform may do.

use razz_dealer::internal::dealer::{DealerError, RequestContext};
use razz_dealer::internal::engine::TableCommand::{self, AddChips, LeaveAfterPlay, LeaveSeat, SetSittingOut};
use razz_dealer::internal::engine::{Chips, Rejection, Stops};

use super::house::{PLATFORM, tournament_settings};
use crate::clock::room::{ONE_DEALER, Room, TABLE, TWO_PLAYERS, player, settings};

const PLAYER: &str = "player:p1";

async fn request(room: &mut Room, actor: &str, command: TableCommand) -> Result<(), Rejection> {
    let context = RequestContext { actor: actor.into(), ..room.context() };
    match room.dealer(0).change_table(TABLE, command, &context).await {
        Ok(_) => Ok(()),
        Err(DealerError::Rejected { why, .. }) => Err(why),
        Err(other) => panic!("{other}"),
    }
}

#[tokio::test]
async fn r45_only_the_platform_moves_a_tournament_player_or_adds_chips() {
    let mut room = Room::new(tournament_settings(Stops::default()), ONE_DEALER, TWO_PLAYERS).await;
    // Each case has an actor, their command and its result.
    let cases = [
        (PLAYER, LeaveSeat { player: player(1), after_hand: false }, Err(Rejection::StaysInTournament)),
        (PLAYER, LeaveAfterPlay { player: player(1) }, Err(Rejection::StaysInTournament)),
        (PLAYER, AddChips { player: player(1), chips: Chips::ONE }, Err(Rejection::NoSelfService)),
        (PLATFORM, LeaveAfterPlay { player: player(1) }, Ok(())),
    ];

    for (index, (actor, command, expected)) in cases.into_iter().enumerate() {
        assert_eq!(request(&mut room, actor, command).await, expected, "case {index}");
    }
}

#[tokio::test]
async fn r38_only_the_platform_undoes_a_removal() {
    let mut settings = settings();
    // The hand stays open, even if the dealer folds for the removed player.
    settings.hand.settle_after_ms = support::test_dealer::HOUR_MS;
    let mut room = Room::new(settings, ONE_DEALER, TWO_PLAYERS).await;
    room.deal().await;
    let remove = || LeaveSeat { player: player(1), after_hand: true };
    let play_on = || LeaveAfterPlay { player: player(1) };
    let sit_out = |sitting_out| SetSittingOut { player: player(1), sitting_out };
    // Each step has an actor, their command and its result.
    let steps = [
        (PLAYER, play_on(), Ok(())),
        (PLATFORM, remove(), Ok(())),
        (PLAYER, play_on(), Err(Rejection::Removed)),
        (PLAYER, sit_out(false), Err(Rejection::Removed)),
        (PLAYER, sit_out(true), Ok(())),
        (PLATFORM, sit_out(false), Ok(())),
        (PLATFORM, remove(), Ok(())),
        (PLATFORM, play_on(), Ok(())),
    ];

    for (index, (actor, command, expected)) in steps.into_iter().enumerate() {
        assert_eq!(request(&mut room, actor, command).await, expected, "step {index}");
    }
}
