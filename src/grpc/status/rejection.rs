//! Converts the engine's rejections into gRPC statuses.

use tonic::{Code, Status};

use super::access::denied;
use super::{Parts, wrong_fields};
use crate::dealer::{DealerError, InvalidFields};
use crate::engine::{Chips, Rejection};
use crate::ledger::HandId;
use crate::pb::{self, ErrorReason};

/// Maps a rejection to its status code, reason and metadata. `hand` is the hand that the rejection refers to.
pub(super) fn parts(why: &Rejection, hand: Option<HandId>) -> Parts {
    let of_hand = |parts: Parts| match hand {
        Some(hand) => parts.fact("handId", &hand),
        None => parts,
    };
    let refused = Parts::refused;
    match why {
        Rejection::TableClosed => refused(ErrorReason::TableClosed),
        Rejection::SeatTaken { .. } => refused(ErrorReason::SeatTaken),
        Rejection::TableFull { .. } => refused(ErrorReason::TableFull),
        Rejection::NoSuchSeat { seat_count, .. } => field("seat", &format!("a seat from 1 to {seat_count}")),
        Rejection::SeatInUse { seat } => {
            field("settings.seat_count", &format!("at least {seat}, because that seat is occupied"))
        }
        Rejection::BuyInOutOfRange { min, max, .. } => {
            let parts = refused(ErrorReason::BuyInOutOfRange).fact("min", min);
            if let Some(max) = max { parts.fact("max", max) } else { parts }
        }
        Rejection::AlreadySeated { seat } => refused(ErrorReason::AlreadySeated).fact("seat", seat),
        Rejection::NotSeated => refused(ErrorReason::NotSeated),
        Rejection::Removed => denied("PLAYER_REMOVED"),
        Rejection::StaysInTournament => denied("TOURNAMENT_SEAT"),
        Rejection::NoSelfService => denied("NO_SELF_SERVICE"),
        Rejection::TournamentPaused { until } => {
            refused(ErrorReason::TournamentPaused).fact("resumeTime", &pb::timestamp(*until))
        }
        Rejection::ClockStopped => refused(ErrorReason::TournamentPaused),
        Rejection::EliminationPending { .. } => Parts::new(Code::Unavailable, ErrorReason::Conflict),
        Rejection::SettingFixed { setting } => {
            field(&format!("settings.{setting}"), "the current value, which is fixed")
        }
        Rejection::StillDealtIn { .. } => of_hand(refused(ErrorReason::StillInHand)),
        Rejection::HandOpen { .. } => of_hand(refused(ErrorReason::HandInProgress)),
        Rejection::TooFewStacks { .. } => refused(ErrorReason::NotEnoughPlayers),
        Rejection::AlreadyDealt { .. } => of_hand(Parts::new(Code::AlreadyExists, ErrorReason::HandAlreadyDealt)),
        Rejection::HandNumberWrong { next, .. } => refused(ErrorReason::HandNumberWrong).fact("nextHandNumber", next),
        Rejection::HandUnknown { .. } => Parts::new(Code::NotFound, ErrorReason::HandNotFound),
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

/// Converts an error of `AddChips` into a status. The engine's rejection is about the player's total stack, but the
/// caller needs to know how many chips can be added.
pub(in crate::grpc) fn of_add_chips(error: DealerError, amount: Chips) -> Status {
    let DealerError::Rejected { why: why @ Rejection::BuyInOutOfRange { chips, max: Some(max), .. }, .. } = error
    else {
        return error.into();
    };
    let (held, room) = (chips.less(amount), max.less(chips.less(amount)));
    let advice = if room.is_zero() { "nothing can be added now".to_owned() } else { format!("add at most {room}") };
    parts(&why, None).fact("maxAmount", &room).into_status(format!(
        "the maximum stack at this table is {max}, and this player already has {held}: {advice}. \
         During a hand, the player's chips in the pot count too"
    ))
}

/// Returns the status for `CloseTable` during a hand at a table with `deal_after`. Waiting for the hand to end does not
/// help there, because the next hand is dealt automatically.
pub(in crate::grpc) fn of_closing_while_dealing(number: u64, hand: Option<HandId>) -> Status {
    parts(&Rejection::HandOpen { hand: number }, hand).into_status(format!(
        "hand {number} is still open, and this table deals automatically: set after_hand, or clear deal_after with \
         UpdateTable and close the table when the hand has ended"
    ))
}

fn field(field: &str, expected: &str) -> Parts {
    wrong_fields(&InvalidFields { fields: vec![(field.to_owned(), expected.to_owned())] })
}
