//! Maps the engine's enums to their numeric codes in records.

use crate::engine::{DeckOrigin, FirstToShow, HeadsUpCap, LosingHands, MuckedHands, OddChip, Preset, SuitOrder};
use crate::pb::{coded, record as proto};

/// An engine enum that records store as a numeric code.
pub(super) trait Coded: Sized {
    /// Returns the numeric code of this value.
    fn code(self) -> i32;

    /// Returns the value with the given code, or `None` if the code is unknown.
    fn of_code(code: i32) -> Option<Self>;
}

coded! {
    Preset = Preset { FullTilt, Pokerstars, Club, Romanian, Wsop }
    SuitOrder = SuitOrder { SpadesHigh, ClubsHigh }
    HeadsUpCap = HeadsUpCap { Always, NotHeadsUp }
    FirstToShow = FirstToShow { LastAggressor, SeventhStreetThenSeat, SeatOrder, SeventhStreetThenBoard }
    LosingHands = LosingHands { MayMuck, Shown }
    MuckedHands = MuckedHands { PlayersOfTheHand, Owner }
    OddChip = OddChip { LowestSeat, HighCard }
    DeckOrigin = DeckOrigin { OsEntropy, Scripted }
}
