//! Converts the engine's rejections into gRPC statuses.

use tonic::{Code, Status};

use super::access::permission_denied;
use super::{StatusParts, invalid_field_parts};
use crate::dealer::{DealerError, InvalidFields};
use crate::engine::{Chips, Rejection};
use crate::ledger::HandId;
use crate::pb::{self, ErrorReason};

/// Maps a rejection to its status code, reason and metadata. `hand` is the hand that the rejection refers to.
pub(super) fn rejection_parts(why: &Rejection, hand: Option<HandId>) -> StatusParts {
    let with_hand_id = |parts: StatusParts| match hand {
        Some(hand) => parts.with_metadata("handId", &hand),
        None => parts,
    };
    let refused = StatusParts::failed_precondition;

    match why {
        Rejection::TableClosed => refused(ErrorReason::TableClosed),
        Rejection::SeatTaken { .. } => refused(ErrorReason::SeatTaken),
        Rejection::TableFull { .. } => refused(ErrorReason::TableFull),
        Rejection::NoSuchSeat { seat_count, .. } => {
            field_error_parts("seat", &format!("a seat from 1 to {seat_count}"))
        }
        Rejection::SeatInUse { seat } => {
            field_error_parts("settings.seat_count", &format!("at least {seat}, because that seat is occupied"))
        }
        Rejection::BuyInOutOfRange { min, max, .. } => {
            let parts = refused(ErrorReason::BuyInOutOfRange).with_metadata("min", min);
            if let Some(max) = max { parts.with_metadata("max", max) } else { parts }
        }
        Rejection::AlreadySeated { seat } => refused(ErrorReason::AlreadySeated).with_metadata("seat", seat),
        Rejection::NotSeated => refused(ErrorReason::NotSeated),
        Rejection::Removed => permission_denied("PLAYER_REMOVED"),
        Rejection::StaysInTournament => permission_denied("TOURNAMENT_SEAT"),
        Rejection::NoSelfService => permission_denied("NO_SELF_SERVICE"),
        Rejection::TournamentPaused { until } => {
            refused(ErrorReason::TournamentPaused).with_metadata("resumeTime", &pb::timestamp(*until))
        }
        Rejection::ClockStopped => refused(ErrorReason::TournamentPaused),
        Rejection::EliminationPending { .. } => StatusParts::new(Code::Unavailable, ErrorReason::Conflict),
        Rejection::SettingFixed { setting } => {
            field_error_parts(&format!("settings.{setting}"), "the current value, which is fixed")
        }
        Rejection::StillDealtIn { .. } => with_hand_id(refused(ErrorReason::StillInHand)),
        Rejection::HandOpen { .. } => with_hand_id(refused(ErrorReason::HandInProgress)),
        Rejection::TooFewStacks { .. } => refused(ErrorReason::NotEnoughPlayers),
        Rejection::AlreadyDealt { .. } => {
            with_hand_id(StatusParts::new(Code::AlreadyExists, ErrorReason::HandAlreadyDealt))
        }
        Rejection::HandNumberWrong { next, .. } => {
            refused(ErrorReason::HandNumberWrong).with_metadata("nextHandNumber", next)
        }
        Rejection::HandUnknown { .. } => StatusParts::new(Code::NotFound, ErrorReason::HandNotFound),
        Rejection::HandVoided { .. } => refused(ErrorReason::HandVoided),
        Rejection::HandSettled { .. } => refused(ErrorReason::HandSettled),
        Rejection::HandOver { .. } => refused(ErrorReason::HandPlayedOut),
        Rejection::StillPlaying { .. } | Rejection::StillCutting { .. } => refused(ErrorReason::HandNotPlayedOut),
        Rejection::NotDealtIn { .. } => refused(ErrorReason::NotInHand),
        Rejection::OutOfTurn { .. } | Rejection::NoTurnYet { .. } => refused(ErrorReason::NotYourTurn),
        Rejection::NoCutTime
        | Rejection::NoPledge { .. }
        | Rejection::AlreadyCut { .. }
        | Rejection::CutTooLate { .. } => refused(ErrorReason::CutNotAwaited),
        Rejection::CutMismatch { .. } => refused(ErrorReason::CutMismatch),
        Rejection::CapReached { .. } => refused(ErrorReason::RaiseCapReached),
        Rejection::OpponentsAllIn { .. } => refused(ErrorReason::OpponentsAllIn),
        Rejection::NotReopened { .. } => refused(ErrorReason::BettingNotReopened),
        Rejection::ActionNotLegal { .. } | Rejection::WrongAmount { .. } => refused(ErrorReason::ActionNotLegal),
    }
}

/// Converts an error of `AddChips` into a status. The engine reports the limit on the player's total stack, so this
/// function computes what the caller needs to know: how many chips can still be added.
pub(in crate::grpc) fn convert_add_chips_error(error: DealerError, amount: Chips) -> Status {
    let DealerError::Rejected { why: why @ Rejection::BuyInOutOfRange { chips, max: Some(max), .. }, .. } = error
    else {
        return error.into();
    };
    let held = chips.less(amount);
    let room = max.less(chips.less(amount));
    let advice = if room.is_zero() { "nothing can be added now".to_owned() } else { format!("add at most {room}") };
    rejection_parts(&why, None).with_metadata("maxAmount", &room).into_status(format!(
        "the maximum stack at this table is {max}, and this player already has {held}: {advice}. \
         During a hand, the player's chips in the pot count too"
    ))
}

/// Converts an error of `CloseTable` into a status. The usual advice to wait for an open hand would not help, because
/// its players are then still seated.
pub(in crate::grpc) fn convert_close_error(error: DealerError) -> Status {
    let DealerError::Rejected { why: why @ Rejection::HandOpen { hand: number }, hand, .. } = error else {
        return error.into();
    };
    rejection_parts(&why, hand).into_status(format!(
        "hand {number} is still open: set after_hand, which waits for it, cashes the players out and closes the table"
    ))
}

fn field_error_parts(field: &str, expected: &str) -> StatusParts {
    invalid_field_parts(&InvalidFields::one(field, expected))
}
