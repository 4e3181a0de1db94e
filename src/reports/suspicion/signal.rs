//! The signals that the detector counts. The actions within a hand depend on each other, so a signal is a single yes or
//! no for a whole heads-up spot.

use super::Kind;
use super::heads_up::HeadsUpSpot;
use crate::engine::Street;

/// The threshold for a big loss, in small bets. It is the cost of one bet on each street up to sixth street.
const BIG_LOSS: u8 = 6;

/// A pattern of play that honest players also show, but cheaters show more often.
#[derive(Clone, Copy)]
pub(super) enum FraudSignal {
    Loss,
    BigLoss,
    RaiseAndFold,
    Chase,
    CheckDown,
}

impl FraudSignal {
    pub const ALL: [FraudSignal; 5] = [
        FraudSignal::Loss,
        FraudSignal::BigLoss,
        FraudSignal::RaiseAndFold,
        FraudSignal::Chase,
        FraudSignal::CheckDown,
    ];

    pub const fn kind(self) -> Kind {
        match self {
            FraudSignal::Loss | FraudSignal::BigLoss | FraudSignal::RaiseAndFold | FraudSignal::Chase => {
                Kind::ChipDumping
            }
            FraudSignal::CheckDown => Kind::SoftPlay,
        }
    }

    /// Returns how many of a pair's two players are tested for this signal. Soft play is symmetric, so testing one
    /// player is enough.
    pub const fn sides_to_test(self) -> usize {
        match self.kind() {
            Kind::ChipDumping => 2,
            Kind::SoftPlay => 1,
        }
    }

    /// Returns whether the player on `side` shows the signal in `spot`, or `None` if the signal does not apply there.
    pub fn is_signal_present(self, spot: &HeadsUpSpot, side: usize) -> Option<bool> {
        let own = spot.sides[side];
        let other = spot.sides[1 - side];
        match self {
            FraudSignal::Loss => Some(own.folded || own.lost > other.lost),
            FraudSignal::BigLoss => Some(own.lost >= BIG_LOSS),
            FraudSignal::RaiseAndFold => Some(own.raised && own.folded),
            FraudSignal::Chase => Some(own.chases >= 3 && own.lost > 0),
            FraudSignal::CheckDown => {
                (Street::Fourth..=Street::Sixth).contains(&spot.street).then_some(!own.bet && !other.bet)
            }
        }
    }

    /// Describes the signal, as the start of a sentence about the two players.
    pub fn describe(self, player: &str, other: &str) -> String {
        match self {
            FraudSignal::Loss => format!("{player} lost to {other}"),
            FraudSignal::BigLoss => format!("{player} lost {BIG_LOSS} small bets or more to {other}"),
            FraudSignal::RaiseAndFold => format!("{player} raised and then folded to {other}"),
            FraudSignal::Chase => format!("{player} kept paying with the worse board and lost to {other}"),
            FraudSignal::CheckDown => format!("{player} and {other} checked to the end"),
        }
    }
}
