//! The signals that the detector counts. The actions within a hand depend on each other, so a signal is a single yes or
//! no for a whole heads-up spot.

use super::Kind;
use super::duel::Duel;
use crate::engine::Street;

/// The threshold for a big loss, in small bets. It is the cost of one bet on each street up to sixth street.
const BIG_LOSS: u8 = 6;

/// A pattern of play that honest players also show, but cheaters show more often.
#[derive(Clone, Copy)]
pub(super) enum Sign {
    Loss,
    BigLoss,
    RaiseAndFold,
    Chase,
    CheckDown,
}

impl Sign {
    pub const ALL: [Sign; 5] = [Sign::Loss, Sign::BigLoss, Sign::RaiseAndFold, Sign::Chase, Sign::CheckDown];

    pub const fn kind(self) -> Kind {
        match self {
            Sign::Loss | Sign::BigLoss | Sign::RaiseAndFold | Sign::Chase => Kind::ChipDumping,
            Sign::CheckDown => Kind::SoftPlay,
        }
    }

    /// Returns how many sides of a pair are tested. Soft play is symmetric, so it needs only one.
    pub const fn sides(self) -> usize {
        match self.kind() {
            Kind::ChipDumping => 2,
            Kind::SoftPlay => 1,
        }
    }

    /// Whether this side shows the signal in a heads-up spot. Returns `None` if the signal does not apply to the spot.
    pub fn shown(self, duel: &Duel, side: usize) -> Option<bool> {
        let (own, other) = (duel.sides[side], duel.sides[1 - side]);
        match self {
            Sign::Loss => Some(own.folded || own.lost > other.lost),
            Sign::BigLoss => Some(own.lost >= BIG_LOSS),
            Sign::RaiseAndFold => Some(own.raised && own.folded),
            Sign::Chase => Some(own.chases >= 3 && own.lost > 0),
            Sign::CheckDown => {
                (Street::Fourth..=Street::Sixth).contains(&duel.street).then_some(!own.bet && !other.bet)
            }
        }
    }

    /// Describes the signal, as the start of a sentence about the two players.
    pub fn words(self, player: &str, other: &str) -> String {
        match self {
            Sign::Loss => format!("{player} lost to {other}"),
            Sign::BigLoss => format!("{player} lost {BIG_LOSS} small bets or more to {other}"),
            Sign::RaiseAndFold => format!("{player} raised and then folded to {other}"),
            Sign::Chase => format!("{player} kept paying with the worse board and lost to {other}"),
            Sign::CheckDown => format!("{player} and {other} checked to the end"),
        }
    }
}
