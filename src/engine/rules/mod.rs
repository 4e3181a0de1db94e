//! House rules. Each point on which the sources disagree is a field, and each source is a preset.

pub(super) mod stakes;

use super::values::card::Suit;
use super::values::chips::Chips;

/// The newest revision of the rules. Each hand records its own, so that a later correction does not make an old hand
/// look wrong. `docs/rules.md` lists the differences.
pub const RULES_REVISION: u32 = 2;

/// Which suit ranks highest for the bring-in (R11).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SuitOrder {
    /// Spades, hearts, diamonds, clubs.
    SpadesHigh,
    /// Clubs, diamonds, hearts, spades.
    ClubsHigh,
}

impl SuitOrder {
    /// The place of a suit, from 3 for the highest to 0 for the lowest.
    pub const fn standing(self, suit: Suit) -> u8 {
        match self {
            SuitOrder::SpadesHigh => suit as u8,
            SuitOrder::ClubsHigh => 3 - suit as u8,
        }
    }
}

/// Whether there is a cap in a round that begins with two players (R17).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HeadsUpCap {
    /// There is always a cap.
    Always,
    /// No cap in a round that begins with exactly two players who are in and not all-in.
    NotHeadsUp,
}

/// Who shows first (R29).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FirstToShow {
    /// The last to bet or raise on any street. If nobody did, the opener (Full Tilt).
    LastAggressor,
    /// The last to bet or raise on seventh street. If nobody did, the lowest seat number (`PokerStars`).
    SeventhStreetThenSeat,
    /// Seat order (Romanian).
    SeatOrder,
    /// The last to bet or raise on seventh street. If nobody did, the lowest board (WSOP).
    SeventhStreetThenBoard,
}

/// What happens to a losing hand at the showdown (R30).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LosingHands {
    /// Its player may show or muck it.
    MayMuck,
    /// Every hand is shown.
    Shown,
}

/// Who may see a mucked hand afterwards (R32).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MuckedHands {
    /// The players who were dealt into the hand.
    PlayersOfTheHand,
    /// Only their owner.
    Owner,
}

/// Who gets the odd units of a split pot (R36).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OddChip {
    /// The winners with the lowest seats.
    LowestSeat,
    /// The winners with the highest card, by suit.
    HighCard,
}

/// The house's share of the called chips (R37).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rake {
    amount: Chips,
    step: Chips,
    caps: [Option<Chips>; 7],
    none_on_third_street: bool,
}

/// Why a rake is invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum RulesError {
    /// The step is zero.
    #[error("rake.step is 0; it must be at least 1")]
    RakeStep,
    /// The rake is zero, or more than the step.
    #[error("rake.amount is {amount}; it must be from 1 to rake.step, {step}")]
    RakeAmount {
        /// As given.
        amount: Chips,
        /// As given.
        step: Chips,
    },
}

impl Rake {
    /// Takes `amount` for each full `step` of the called chips, but at most `caps[n - 2]` in a hand with `n` players.
    ///
    /// # Errors
    /// If `step` is zero, or `amount` is not between 1 and `step`.
    pub fn new(
        amount: Chips,
        step: Chips,
        caps: [Option<Chips>; 7],
        none_on_third_street: bool,
    ) -> Result<Rake, RulesError> {
        if step.is_zero() {
            return Err(RulesError::RakeStep);
        }
        if amount.is_zero() || amount > step {
            return Err(RulesError::RakeAmount { amount, step });
        }
        Ok(Rake { amount, step, caps, none_on_third_street })
    }

    /// Taken for each full step.
    pub const fn amount(&self) -> Chips {
        self.amount
    }

    /// How many called chips a step has.
    pub const fn step(&self) -> Chips {
        self.step
    }

    /// The cap for each number of players, from two to eight. `None` is no cap.
    pub const fn caps(&self) -> &[Option<Chips>; 7] {
        &self.caps
    }

    /// Whether hands that end on third street by folds are free of rake.
    pub const fn none_on_third_street(&self) -> bool {
        self.none_on_third_street
    }

    /// The rake on this many called chips.
    pub(super) fn on(&self, called: Chips, dealt_in: usize, ended_on_third: bool) -> Chips {
        if ended_on_third && self.none_on_third_street {
            return Chips::ZERO;
        }
        let rake = self.amount.times(called.count_of(self.step));
        let cap = dealt_in.checked_sub(2).and_then(|index| *self.caps.get(index)?);
        cap.map_or(rake, |cap| rake.min(cap))
    }
}

/// All house rules of a table. They do not change during a hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HouseRules {
    /// The preset that the table chose. Its other rules may differ from it.
    pub preset: Preset,
    /// Which suit opens when the highest up cards tie (R11); also the order of suits for odd units (R36).
    pub suit_order: SuitOrder,
    /// Whether the opener may fold instead of opening (R12).
    pub bring_in_may_fold: bool,
    /// Whether a player may fold when there is no bet to call (R16).
    pub fold_without_bet: bool,
    /// How many raises may follow the bet of a round, 1 to 20 (R17).
    pub max_raises: u8,
    /// Whether heads-up rounds are capped (R17).
    pub heads_up_cap: HeadsUpCap,
    /// Who shows first (R29).
    pub first_to_show: FirstToShow,
    /// Whether losing hands may be mucked (R30).
    pub losing_hands: LosingHands,
    /// Whether all hands are shown once a player is all-in and the betting is over (R41).
    pub open_all_in_hands: bool,
    /// Who sees mucked hands afterwards (R32).
    pub mucked_hands: MuckedHands,
    /// Who gets odd units (R36).
    pub odd_chip: OddChip,
    /// The rake, if there is one (R37).
    pub rake: Option<Rake>,
}

/// The rules of one source. A table stores all fields, not the name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Preset {
    /// `full_tilt`
    FullTilt,
    /// `pokerstars`
    Pokerstars,
    /// `club`
    Club,
    /// `romanian`
    Romanian,
    /// `wsop`
    Wsop,
}

impl Preset {
    /// All of them.
    pub const ALL: [Preset; 5] = [Preset::FullTilt, Preset::Pokerstars, Preset::Club, Preset::Romanian, Preset::Wsop];

    /// The name in options and files.
    pub const fn name(self) -> &'static str {
        match self {
            Preset::FullTilt => "full_tilt",
            Preset::Pokerstars => "pokerstars",
            Preset::Club => "club",
            Preset::Romanian => "romanian",
            Preset::Wsop => "wsop",
        }
    }

    /// The preset with this name.
    pub fn named(name: &str) -> Option<Preset> {
        Preset::ALL.into_iter().find(|preset| preset.name() == name)
    }

    /// The usual ante is the small bet divided by this (R6). `None` if the ante must be given.
    pub const fn ante_divisor(self) -> Option<i64> {
        match self {
            Preset::FullTilt => Some(5),
            Preset::Pokerstars => Some(10),
            Preset::Romanian => Some(3),
            Preset::Club | Preset::Wsop => None,
        }
    }

    /// The usual bring-in is the small bet divided by this (R7). `None` if the bring-in must be given.
    pub const fn bring_in_divisor(self) -> Option<i64> {
        match self {
            Preset::FullTilt => Some(4),
            Preset::Romanian => Some(3),
            Preset::Pokerstars | Preset::Club | Preset::Wsop => None,
        }
    }

    /// Its rules at a tournament table. Two players in a hand are rarely the last two, so the cap always holds.
    pub(crate) const fn tournament_rules(self) -> HouseRules {
        HouseRules { heads_up_cap: HeadsUpCap::Always, ..self.rules() }
    }

    /// All fields. The others are written as their differences from `PokerStars`.
    pub const fn rules(self) -> HouseRules {
        let pokerstars = HouseRules {
            preset: self,
            suit_order: SuitOrder::SpadesHigh,
            bring_in_may_fold: false,
            fold_without_bet: true,
            max_raises: 3,
            heads_up_cap: HeadsUpCap::Always,
            first_to_show: FirstToShow::SeventhStreetThenSeat,
            losing_hands: LosingHands::MayMuck,
            open_all_in_hands: false,
            mucked_hands: MuckedHands::PlayersOfTheHand,
            odd_chip: OddChip::LowestSeat,
            rake: None,
        };
        match self {
            Preset::Pokerstars => pokerstars,
            Preset::FullTilt => HouseRules {
                fold_without_bet: false,
                first_to_show: FirstToShow::LastAggressor,
                open_all_in_hands: true,
                ..pokerstars
            },
            Preset::Club => HouseRules { bring_in_may_fold: true, mucked_hands: MuckedHands::Owner, ..pokerstars },
            Preset::Romanian => HouseRules {
                suit_order: SuitOrder::ClubsHigh,
                first_to_show: FirstToShow::SeatOrder,
                losing_hands: LosingHands::Shown,
                open_all_in_hands: true,
                ..pokerstars
            },
            Preset::Wsop => HouseRules {
                max_raises: 4,
                heads_up_cap: HeadsUpCap::NotHeadsUp,
                first_to_show: FirstToShow::SeventhStreetThenBoard,
                open_all_in_hands: true,
                mucked_hands: MuckedHands::Owner,
                odd_chip: OddChip::HighCard,
                ..pokerstars
            },
        }
    }
}
