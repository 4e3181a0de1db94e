//! Lists the rejections that the scripts must cover, and formats a rejection as scripts write it.

use razz_dealer::internal::engine::{Legal, Rejection};

use super::runner::START;

macro_rules! rejections {
    ($($name:ident),+ $(,)?) => {
        /// The variants that scripts must cover, in order of precedence.
        pub const ALL: &[&str] = &[$(stringify!($name)),+];

        /// Returns the variant's name. The match is exhaustive, so a new variant in the engine must be listed here.
        pub fn name(rejection: &Rejection) -> &'static str {
            match rejection {
                $(Rejection::$name { .. } => stringify!($name),)+
                // Scripts have no callers, so they cannot trigger these rejections. The service tests cover them.
                Rejection::Removed => "Removed",
                Rejection::StaysInTournament => "StaysInTournament",
                Rejection::ClockStopped => "ClockStopped",
                Rejection::NoSelfService => "NoSelfService",
                // The engine computes no hashes, so the simulation covers this rejection.
                Rejection::CutMismatch { .. } => "CutMismatch",
            }
        }
    };
}

rejections!(
    AlreadyDealt,
    TableClosed,
    NoSuchSeat,
    SeatTaken,
    AlreadySeated,
    TableFull,
    NotSeated,
    BuyInOutOfRange,
    SettingFixed,
    SeatInUse,
    StillDealtIn,
    HandOpen,
    HandNumberWrong,
    TooFewStacks,
    EliminationPending,
    TournamentPaused,
    HandUnknown,
    HandVoided,
    HandSettled,
    HandOver,
    StillPlaying,
    NotDealtIn,
    OutOfTurn,
    CapReached,
    OpponentsAllIn,
    NotReopened,
    ActionNotLegal,
    WrongAmount,
    NoTurnYet,
    StillCutting,
    NoCutTime,
    NoPledge,
    AlreadyCut,
    CutTooLate,
);

/// Formats a rejection as scripts write it, such as `CapReached { max_raises: 3, legal: [fold, call 40] }`.
pub fn format_for_script(rejection: &Rejection) -> String {
    if let Rejection::TournamentPaused { until } = rejection {
        return format!("TournamentPaused {{ until: second {} }}", (until.0 - START.0) / 1_000_000);
    }
    let plain = format!("{rejection:?}");
    let plain = match legal_actions(rejection) {
        Some(legal) => plain.replace(&format!("{legal:?}"), &format!("[{legal}]")),
        None => plain,
    };
    plain.replace(": seat ", ": ")
}

const fn legal_actions(rejection: &Rejection) -> Option<&Legal> {
    match rejection {
        Rejection::CapReached { legal, .. }
        | Rejection::OpponentsAllIn { legal }
        | Rejection::NotReopened { legal }
        | Rejection::ActionNotLegal { legal, .. }
        | Rejection::WrongAmount { legal, .. } => Some(legal),
        _ => None,
    }
}
