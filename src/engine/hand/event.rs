//! Requests to a hand ([`Command`], [`Action`]), and what happens in it ([`Event`]).

use std::sync::Arc;

use super::super::values::card::Card;
use super::super::values::chips::Chips;
use super::super::values::cut::{Cut, Pledge, Positions};
use super::super::values::seat::Seat;
use super::opening::Opening;

/// Third to seventh street.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Street {
    /// Two cards down, one up.
    #[default]
    Third,
    /// One up.
    Fourth,
    /// One up; the big bet begins.
    Fifth,
    /// One up.
    Sixth,
    /// One down.
    Seventh,
}

impl Street {
    /// The street after this one.
    pub const fn next(self) -> Option<Street> {
        match self {
            Street::Third => Some(Street::Fourth),
            Street::Fourth => Some(Street::Fifth),
            Street::Fifth => Some(Street::Sixth),
            Street::Sixth => Some(Street::Seventh),
            Street::Seventh => None,
        }
    }

    /// In words: `third street`.
    pub const fn words(self) -> &'static str {
        match self {
            Street::Third => "third street",
            Street::Fourth => "fourth street",
            Street::Fifth => "fifth street",
            Street::Sixth => "sixth street",
            Street::Seventh => "seventh street",
        }
    }
}

/// What a player may do. It has no amount, because in fixed limit there is only one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// Give up the hand.
    Fold,
    /// Stay in when there is no bet to call (R16).
    Check,
    /// Match the price, or go all-in for less.
    Call,
    /// Open third street with the bring-in (R12).
    BringIn,
    /// Raise a bring-in or a short all-in to the full bet (R15, R19).
    Complete,
    /// The first wager of a round after third street (R16).
    Bet,
    /// Any other raise.
    Raise,
    /// Show a hand that may be mucked (R30).
    Show,
    /// Muck a hand that may be mucked (R30).
    Muck,
}

impl Action {
    /// The word in scripts, messages and PHH files' `_legal`: `bring_in`.
    pub const fn word(self) -> &'static str {
        match self {
            Action::Fold => "fold",
            Action::Check => "check",
            Action::Call => "call",
            Action::BringIn => "bring_in",
            Action::Complete => "complete",
            Action::Bet => "bet",
            Action::Raise => "raise",
            Action::Show => "show",
            Action::Muck => "muck",
        }
    }

    /// The action with this word.
    pub fn from_word(word: &str) -> Option<Action> {
        use Action::{Bet, BringIn, Call, Check, Complete, Fold, Muck, Raise, Show};
        [Fold, Check, Call, BringIn, Complete, Bet, Raise, Show, Muck].into_iter().find(|action| action.word() == word)
    }
}

/// A request to a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Command {
    /// Open the hand. Unless it must wait for cuts, take the antes and deal third street.
    Deal(Arc<Opening>),
    /// A player's action. In fixed limit its amount is known. A caller may still name it as `to`, the player's total in
    /// this round, and is refused if it is wrong.
    Act {
        /// Who acts.
        seat: Seat,
        /// What they do.
        action: Action,
        /// The amount that the caller expects.
        to: Option<Chips>,
    },
    /// The player to act ran out of time (R38).
    TimeOut,
    /// The player to act gets all their time again, because the dealer could not be reached (R40).
    RestartClock,
    /// Pay the awards.
    Settle,
    /// Give every chip back (R39).
    Void {
        /// Why, for the record.
        reason: Arc<str>,
    },
    /// A player's cut (R46). The caller has compared it with its pledge.
    Cut {
        /// Whose.
        seat: Seat,
        /// The cut.
        cut: Cut,
        /// The pledge for the next hand.
        next_pledge: Option<Pledge>,
        /// What the cuts give, with this one. They are dealt if it is the last.
        positions: Positions,
    },
    /// The time for cuts is up (R46).
    EndCut {
        /// What the cuts that have come give.
        positions: Positions,
    },
}

/// One pot's award (R34 to R37).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Award {
    /// 0 for the main pot, then the side pots in order.
    pub pot: u8,
    /// The whole pot, with the rake.
    pub amount: Chips,
    /// The house's share.
    pub rake: Chips,
    /// Who gets how much, in seat order. The shares add up to `amount - rake`.
    pub shares: Vec<(Seat, Chips)>,
}

/// What happens in a hand. Down cards appear only as positions in the deck. What follows from them is recorded as its
/// result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// The hand opens. The stacks of its players move to the pot account.
    HandOpened(Arc<Opening>),
    /// An ante, or all chips of a player who has less (R6, R8).
    AntePosted {
        /// Who.
        seat: Seat,
        /// How much.
        amount: Chips,
    },
    /// A card for one seat (R9, R24).
    CardDealt {
        /// Whose.
        seat: Seat,
        /// Its position in the deck, from 0.
        position: u8,
        /// The card, if it is dealt face up: an up card, or seventh street to a hand that is tabled (R41).
        card: Option<Card>,
    },
    /// The common card of seventh street (R27).
    CommonCardDealt {
        /// Its place in the deck.
        position: u8,
        /// The card.
        card: Card,
    },
    /// The player to act ran out of time, or is away. The action that the dealer takes for them follows (R38).
    TimedOut {
        /// Whose.
        seat: Seat,
        /// They leave after this hand, or have missed two turns in a row. Then nobody waits for them.
        away: bool,
    },
    /// The player to act has used time of their time bank. What they do follows, or that their time was up.
    TimeBankUsed {
        /// Whose.
        seat: Seat,
        /// How much, in milliseconds.
        millis: u32,
    },
    /// The time of the player to act begins anew, because the dealer could not be reached (R40).
    ClockRestarted {
        /// Whose.
        seat: Seat,
    },
    /// Gave up the hand.
    Folded {
        /// Who.
        seat: Seat,
    },
    /// Stayed in when there was no bet to call.
    Checked {
        /// Who.
        seat: Seat,
    },
    /// Matched the price, or went all-in for less.
    Called {
        /// Who.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether it took the player's last chip.
        all_in: bool,
    },
    /// Posted the bring-in, or all chips of a player who has less (R12, R14).
    BroughtIn {
        /// Who.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether it took the player's last chip.
        all_in: bool,
    },
    /// Completed (R15, R19).
    Completed {
        /// Who.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether it took the player's last chip.
        all_in: bool,
    },
    /// Made the first wager of a round after third street.
    BetMade {
        /// Who.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether it took the player's last chip.
        all_in: bool,
    },
    /// Raised (R17, R19).
    Raised {
        /// Who.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether it took the player's last chip.
        all_in: bool,
    },
    /// The part of the highest wager that nobody matched goes back to its player (R8, R21).
    ExcessReturned {
        /// To whom.
        seat: Seat,
        /// How much.
        amount: Chips,
    },
    /// The player may show or muck, and is asked (R30).
    ShowOffered {
        /// Who.
        seat: Seat,
    },
    /// A hand is shown, with its down cards (R30, R41).
    HandShown {
        /// Whose.
        seat: Seat,
        /// Its down cards in the order dealt, each with its position in the deck.
        cards: Vec<(u8, Card)>,
    },
    /// A hand is mucked (R30).
    HandMucked {
        /// Whose.
        seat: Seat,
    },
    /// A pot goes to its winners. It is paid when the hand is settled (R35).
    PotAwarded(Award),
    /// The pot account pays every player's stack, and the rake.
    HandSettled {
        /// The stack of each player at the end, in seat order.
        stacks: Vec<(Seat, Chips)>,
        /// To the house.
        rake: Chips,
    },
    /// All chips go back to the stacks that they came from (R39).
    HandVoided {
        /// Why.
        reason: Arc<str>,
    },
    /// A player reveals the cut that they have pledged (R46).
    CutMade {
        /// Whose.
        seat: Seat,
        /// The cut.
        cut: Cut,
        /// The pledge for the next hand.
        next_pledge: Option<Pledge>,
    },
    /// The cuts decide which positions are dealt (R47).
    DeckCut {
        /// The order of dealing.
        positions: Positions,
    },
}

impl Event {
    /// The cards that this event reveals, each with its position in the deck.
    pub fn revealed(&self) -> Vec<(u8, Card)> {
        match self {
            Event::CardDealt { position, card: Some(card), .. } | Event::CommonCardDealt { position, card } => {
                vec![(*position, *card)]
            }
            Event::HandShown { cards, .. } => cards.clone(),
            _ => Vec::new(),
        }
    }

    /// Its name, as in the record's proto.
    pub const fn name(&self) -> &'static str {
        match self {
            Event::HandOpened(_) => "HandOpened",
            Event::AntePosted { .. } => "AntePosted",
            Event::CardDealt { .. } => "CardDealt",
            Event::CommonCardDealt { .. } => "CommonCardDealt",
            Event::TimedOut { .. } => "TimedOut",
            Event::TimeBankUsed { .. } => "TimeBankUsed",
            Event::ClockRestarted { .. } => "ClockRestarted",
            Event::Folded { .. } => "Folded",
            Event::Checked { .. } => "Checked",
            Event::Called { .. } => "Called",
            Event::BroughtIn { .. } => "BroughtIn",
            Event::Completed { .. } => "Completed",
            Event::BetMade { .. } => "BetMade",
            Event::Raised { .. } => "Raised",
            Event::ExcessReturned { .. } => "ExcessReturned",
            Event::ShowOffered { .. } => "ShowOffered",
            Event::HandShown { .. } => "HandShown",
            Event::HandMucked { .. } => "HandMucked",
            Event::PotAwarded(_) => "PotAwarded",
            Event::HandSettled { .. } => "HandSettled",
            Event::HandVoided { .. } => "HandVoided",
            Event::CutMade { .. } => "CutMade",
            Event::DeckCut { .. } => "DeckCut",
        }
    }
}
