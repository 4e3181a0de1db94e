//! House rules. Each point on which published rule books disagree is a field, and each rule book is a preset.

pub(super) mod stakes;

use super::values::card::Suit;
use super::values::chips::Chips;

/// The latest revision of the rules. Each hand records the revision under which it was played, so that a later
/// correction to the rules does not make the hand look invalid. `docs/rules.md` lists the differences between
/// revisions.
pub const RULES_REVISION: u32 = 2;

/// The ranking of suits, which breaks ties for the bring-in (R11).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SuitOrder {
    /// From highest to lowest: spades, hearts, diamonds, clubs.
    SpadesHigh,
    /// From highest to lowest: clubs, diamonds, hearts, spades.
    ClubsHigh,
}

impl SuitOrder {
    /// Returns the strength of a suit, from 0 for the lowest to 3 for the highest.
    pub const fn standing(self, suit: Suit) -> u8 {
        match self {
            SuitOrder::SpadesHigh => suit as u8,
            SuitOrder::ClubsHigh => 3 - suit as u8,
        }
    }
}

/// Whether the cap on raises applies in a round that begins with two players (R17).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HeadsUpCap {
    /// Every round is capped.
    Always,
    /// A round is not capped if it begins with exactly two live players who are not all-in.
    NotHeadsUp,
}

/// The rule that determines who shows first (R29).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FirstToShow {
    /// The last player to bet or raise on any street shows first. If there was none, the player who posted the bring-in
    /// does (Full Tilt).
    LastAggressor,
    /// The last player to bet or raise on seventh street shows first. If there was none, the player in the lowest seat
    /// does (`PokerStars`).
    SeventhStreetThenSeat,
    /// The live player in the lowest seat shows first (Romanian).
    SeatOrder,
    /// The last player to bet or raise on seventh street shows first. If there was none, the player with the lowest
    /// board does (WSOP).
    SeventhStreetThenBoard,
}

/// The rule for losing hands at showdown (R30).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LosingHands {
    /// The player may show or muck a losing hand.
    MayMuck,
    /// Every hand is shown.
    Shown,
}

/// The rule that determines who may see a mucked hand afterwards (R32).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MuckedHands {
    /// All players who were dealt into the hand may see the mucked cards.
    PlayersOfTheHand,
    /// Only the player who mucked the cards may see them.
    Owner,
}

/// The rule that determines who gets the odd chips of a split pot (R36).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OddChip {
    /// Odd chips go to the winners in the lowest seats.
    LowestSeat,
    /// Odd chips go first to the winner who holds the best suit of the highest rank in the five-card hand.
    HighCard,
}

/// The settings that determine how much of a pot the house takes (R37). Uncalled chips are not raked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rake {
    amount: Chips,
    step: Chips,
    caps: [Option<Chips>; 7],
    none_on_third_street: bool,
}

/// The error for invalid rake settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum RulesError {
    /// `step` is zero.
    #[error("rake.step is 0; it must be at least 1")]
    RakeStep,
    /// `amount` is zero or greater than `step`.
    #[error("rake.amount is {amount}; it must be from 1 to rake.step, {step}")]
    RakeAmount {
        /// The requested amount.
        amount: Chips,
        /// The requested step.
        step: Chips,
    },
}

impl Rake {
    /// Creates a rake that takes `amount` from every full `step` chips in the pot, not counting uncalled chips. In a
    /// hand with `n` players, the rake is capped at `caps[n - 2]`.
    ///
    /// # Errors
    /// Fails if `step` is zero, or if `amount` is not between 1 and `step`.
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

    /// The number of chips taken as rake from every full `step` chips in the pot.
    pub const fn amount(&self) -> Chips {
        self.amount
    }

    /// The unit in which the pot is raked: `amount` is taken once for every full `step` of called chips.
    pub const fn step(&self) -> Chips {
        self.step
    }

    /// The cap for each number of players, from two to eight. `None` means no cap.
    pub const fn caps(&self) -> &[Option<Chips>; 7] {
        &self.caps
    }

    /// Whether a hand is exempt from rake if all but one player fold on third street.
    pub const fn none_on_third_street(&self) -> bool {
        self.none_on_third_street
    }

    /// Computes the rake on `called` chips in a hand with `dealt_in` players.
    pub(super) fn amount_for_pot(&self, called: Chips, dealt_in: usize, ended_on_third: bool) -> Chips {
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
    /// The preset on which these rules are based. The other fields may override its values.
    pub preset: Preset,
    /// The ranking of suits, which breaks ties for the bring-in (R11) and for odd chips (R36).
    pub suit_order: SuitOrder,
    /// Whether the player who must post the bring-in may fold instead (R12).
    pub bring_in_may_fold: bool,
    /// Whether a player may fold when there is no bet to call (R16).
    pub fold_without_bet: bool,
    /// The number of raises allowed after the bet in a round, from 1 to 20 (R17).
    pub max_raises: u8,
    /// Whether heads-up rounds are capped (R17).
    pub heads_up_cap: HeadsUpCap,
    /// The rule that determines who shows first (R29).
    pub first_to_show: FirstToShow,
    /// Whether losing hands may be mucked (R30).
    pub losing_hands: LosingHands,
    /// Whether all hands are shown once a player is all-in and the betting is over (R41).
    pub open_all_in_hands: bool,
    /// The rule that determines who may see mucked hands afterwards (R32).
    pub mucked_hands: MuckedHands,
    /// The rule that determines who gets odd chips (R36).
    pub odd_chip: OddChip,
    /// The rake, if there is one (R37).
    pub rake: Option<Rake>,
}

impl HouseRules {
    /// The highest `max_raises` that a table can have (R17).
    pub const MAX_RAISES: u8 = 20;

    /// Whether these rules show losing or mucked hands to more people than `old`.
    pub(crate) fn shows_more_than(&self, old: &HouseRules) -> bool {
        let turns_on = |is_on: fn(&HouseRules) -> bool| is_on(self) && !is_on(old);
        turns_on(|rules| rules.losing_hands == LosingHands::Shown)
            || turns_on(|rules| rules.mucked_hands == MuckedHands::PlayersOfTheHand)
    }
}

/// A named set of house rules from one rule book. A table stores a copy of every rule, so later changes to a preset do
/// not affect the table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Preset {
    /// The Full Tilt rules, named `full_tilt`.
    FullTilt,
    /// The `PokerStars` rules, named `pokerstars`.
    Pokerstars,
    /// The preset named `club`, in which a player may fold instead of posting the bring-in.
    Club,
    /// The Romanian rules, named `romanian`.
    Romanian,
    /// The World Series of Poker rules, named `wsop`.
    Wsop,
}

impl Preset {
    /// All presets.
    pub const ALL: [Preset; 5] = [Preset::FullTilt, Preset::Pokerstars, Preset::Club, Preset::Romanian, Preset::Wsop];

    /// Returns the preset's name, as used in command-line options and files.
    pub const fn name(self) -> &'static str {
        match self {
            Preset::FullTilt => "full_tilt",
            Preset::Pokerstars => "pokerstars",
            Preset::Club => "club",
            Preset::Romanian => "romanian",
            Preset::Wsop => "wsop",
        }
    }

    /// Looks up a preset by name.
    pub fn named(name: &str) -> Option<Preset> {
        Preset::ALL.into_iter().find(|preset| preset.name() == name)
    }

    /// Returns the preset's default ante as a divisor of the small bet (R6), or `None` if the ante must be specified.
    pub const fn ante_divisor(self) -> Option<i64> {
        match self {
            Preset::FullTilt => Some(5),
            Preset::Pokerstars => Some(10),
            Preset::Romanian => Some(3),
            Preset::Club | Preset::Wsop => None,
        }
    }

    /// Returns the preset's default bring-in as a divisor of the small bet (R7), or `None` if the bring-in must be
    /// specified.
    pub const fn bring_in_divisor(self) -> Option<i64> {
        match self {
            Preset::FullTilt => Some(4),
            Preset::Romanian => Some(3),
            Preset::Pokerstars | Preset::Club | Preset::Wsop => None,
        }
    }

    /// Returns the preset's rules for a tournament table. Raises are capped there even heads-up, because the last two
    /// players in a hand are rarely the last two in the tournament.
    pub(crate) const fn tournament_rules(self) -> HouseRules {
        HouseRules { heads_up_cap: HeadsUpCap::Always, ..self.rules() }
    }

    /// Returns the preset's house rules. Each preset is defined by its differences from `PokerStars`.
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
