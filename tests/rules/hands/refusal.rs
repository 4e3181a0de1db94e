//! The names of all refusals, which the scripts must cover, and the text of a refusal in a script.

use razz_dealer::engine::{Legal, Rejection};

use super::runner::START;

macro_rules! rejections {
    ($($name:ident),+ $(,)?) => {
        /// Every variant, in order of precedence.
        pub const ALL: &[&str] = &[$(stringify!($name)),+];

        /// The variant's name. After a variant is added to the engine, this does not compile until the variant is
        /// listed.
        pub fn name(rejection: &Rejection) -> &'static str {
            match rejection {
                $(Rejection::$name { .. } => stringify!($name),)+
                // A script has no callers, so none can meet these. The service tests do.
                Rejection::Removed => "Removed",
                Rejection::StaysInTournament => "StaysInTournament",
                Rejection::ClockStopped => "ClockStopped",
                Rejection::NoSelfService => "NoSelfService",
                // The engine hashes nothing. The simulation meets this one.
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

/// As a script writes it: `CapReached { max_raises: 3, legal: [fold, call 40] }`.
pub fn in_script(rejection: &Rejection) -> String {
    if let Rejection::TournamentPaused { until } = rejection {
        return format!("TournamentPaused {{ until: second {} }}", (until.0 - START.0) / 1_000_000);
    }
    let plain = format!("{rejection:?}");
    let plain = match legal(rejection) {
        Some(legal) => plain.replace(&format!("{legal:?}"), &format!("[{legal}]")),
        None => plain,
    };
    plain.replace(": seat ", ": ")
}

const fn legal(rejection: &Rejection) -> Option<&Legal> {
    match rejection {
        Rejection::CapReached { legal, .. }
        | Rejection::OpponentsAllIn { legal }
        | Rejection::NotReopened { legal }
        | Rejection::ActionNotLegal { legal, .. }
        | Rejection::WrongAmount { legal, .. } => Some(legal),
        _ => None,
    }
}
