//! Converts between the engine's enums and protobuf enum numbers. Zero (`UNSPECIFIED`) maps to no engine value.

use crate::engine::{Action, FirstToShow, HeadsUpCap, LosingHands, MuckedHands, OddChip, Preset, Street, SuitOrder};
use crate::pb as proto;

/// An engine enum that has a protobuf counterpart in the API.
pub trait Coded: Sized {
    /// Returns the protobuf number of this value.
    fn code(self) -> i32;

    /// Returns the value with this protobuf number, or `None` if there is none.
    fn of_code(code: i32) -> Option<Self>;
}

/// Implements `Coded` for each `EngineEnum = ProtoEnum` pair. Both conversions are generated from one list, so they
/// cannot disagree. Two things must be in scope: the trait `Coded`, and a module named `proto` that contains the
/// protobuf enums.
macro_rules! coded {
    ($($name:ident = $message:ident { $($value:ident),+ $(,)? })+) => {$(
        impl Coded for $name {
            fn code(self) -> i32 {
                match self {
                    $($name::$value => proto::$message::$value.into(),)+
                }
            }

            fn of_code(code: i32) -> Option<Self> {
                match proto::$message::try_from(code).ok()? {
                    proto::$message::Unspecified => None,
                    $(proto::$message::$value => Some($name::$value),)+
                }
            }
        }
    )+};
}
pub(crate) use coded;

coded! {
    Preset = RulesPreset { FullTilt, Pokerstars, Club, Romanian, Wsop }
    SuitOrder = SuitOrder { SpadesHigh, ClubsHigh }
    HeadsUpCap = HeadsUpCap { Always, NotHeadsUp }
    FirstToShow = FirstToShow { LastAggressor, SeventhStreetThenSeat, SeatOrder, SeventhStreetThenBoard }
    LosingHands = LosingHands { MayMuck, Shown }
    MuckedHands = MuckedHands { PlayersOfTheHand, Owner }
    OddChip = OddChip { LowestSeat, HighCard }
    Action = ActionType { Fold, Check, Call, BringIn, Complete, Bet, Raise, Show, Muck }
    Street = Street { Third, Fourth, Fifth, Sixth, Seventh }
}
