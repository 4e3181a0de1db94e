//! The commands that a hand accepts ([`Command`], [`Action`]) and the events that they cause ([`Event`]).

use std::sync::Arc;

use super::opening::Opening;
use crate::engine::values::card::Card;
use crate::engine::values::chips::Chips;
use crate::engine::values::cut::{Cut, Pledge, Positions};
use crate::engine::values::seat::Seat;

/// One of the five dealing rounds of a hand. Each is followed by a betting round.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Street {
    /// Each player gets two down cards and one up card.
    #[default]
    Third,
    /// Each live player gets a second up card.
    Fourth,
    /// Each live player gets a third up card, and the big bet applies from here on.
    Fifth,
    /// Each live player gets a fourth up card.
    Sixth,
    /// Each live player gets a final down card.
    Seventh,
}

impl Street {
    /// Returns the next street, or `None` after seventh street.
    pub const fn next(self) -> Option<Street> {
        match self {
            Street::Third => Some(Street::Fourth),
            Street::Fourth => Some(Street::Fifth),
            Street::Fifth => Some(Street::Sixth),
            Street::Sixth => Some(Street::Seventh),
            Street::Seventh => None,
        }
    }

    /// Returns the street's display name, such as `third street`.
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

/// A player's move. It carries no amount, because in fixed limit each action has only one valid amount.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// Give up the hand.
    Fold,
    /// Stay in when there is no bet to call (R16).
    Check,
    /// Match the current bet, or go all-in for less.
    Call,
    /// Open third street with the bring-in (R12).
    BringIn,
    /// Raise a bring-in or a short all-in to the full bet (R15, R19).
    Complete,
    /// Make the first wager of a round after third street (R16).
    Bet,
    /// Increase the wager in any way that is not a bet or a completion.
    Raise,
    /// Show the hand at showdown instead of mucking it (R30).
    Show,
    /// Discard a losing hand at showdown without showing it (R30).
    Muck,
}

impl Action {
    /// Returns the action's name, such as `bring_in`, as used in scripts, messages and the `_legal` field of PHH files.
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

    /// Parses an action from its name, such as `bring_in`.
    pub fn from_word(word: &str) -> Option<Action> {
        use Action::{Bet, BringIn, Call, Check, Complete, Fold, Muck, Raise, Show};
        [Fold, Check, Call, BringIn, Complete, Bet, Raise, Show, Muck].into_iter().find(|action| action.word() == word)
    }
}

/// A request to change a hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Command {
    /// Open the hand, take the antes and deal third street. If players have pledged cuts, only open the hand.
    Deal(Arc<Opening>),
    /// Perform a player's action. The betting limit determines the amount. If the caller states an amount in `to`, it
    /// must match.
    Act {
        /// The seat of the acting player.
        seat: Seat,
        /// The action to perform.
        action: Action,
        /// The total that the caller expects the player to have wagered in this round after the action.
        to: Option<Chips>,
    },
    /// Act for the current player, who has run out of time (R38).
    TimeOut,
    /// Give the current player their full time again, because the dealer was unreachable (R40).
    RestartClock,
    /// Pay the awards.
    Settle,
    /// Cancel the hand and return all chips (R39).
    Void {
        /// The reason, which is stored in the record.
        reason: Arc<str>,
    },
    /// Record a player's cut (R46). The caller must already have checked the cut against its pledge.
    Cut {
        /// The seat of the player who cuts.
        seat: Seat,
        /// The player's random seed.
        cut: Cut,
        /// The player's pledge for the next hand.
        next_pledge: Option<Pledge>,
        /// The dealing order derived from all cuts so far, including this one. It is ignored if more cuts are still
        /// due.
        positions: Positions,
    },
    /// Stop waiting for cuts, because the cut time has expired (R46).
    EndCut {
        /// The dealing order derived from the cuts received.
        positions: Positions,
    },
}

/// The payout of one pot (R34 to R37).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Award {
    /// The index of the pot: 0 for the main pot, followed by the side pots in order.
    pub pot: u8,
    /// The size of the pot before the rake is taken.
    pub amount: Chips,
    /// The rake taken from the pot.
    pub rake: Chips,
    /// Each winner's share, in seat order. The shares add up to `amount - rake`.
    pub shares: Vec<(Seat, Chips)>,
}

/// Something that happened in a hand. An event refers to hidden cards only by their deck positions, so any outcome that
/// depends on those cards is recorded explicitly.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// The hand was opened with these players, stacks and settings.
    HandOpened(Arc<Opening>),
    /// A player posted the ante, or their whole stack if that was smaller (R6, R8).
    AntePosted {
        /// The player's seat.
        seat: Seat,
        /// The number of chips posted.
        amount: Chips,
    },
    /// A card was dealt to a player (R9, R24).
    CardDealt {
        /// The seat that received the card.
        seat: Seat,
        /// The card's zero-based position in the deck.
        position: u8,
        /// The card, if it was dealt face up. Up cards always are. The last card is too if the player's hand was
        /// already turned face up (R41).
        card: Option<Card>,
    },
    /// The common card of seventh street was dealt (R27).
    CommonCardDealt {
        /// The card's zero-based position in the deck.
        position: u8,
        /// The card that all players share.
        card: Card,
    },
    /// The current player ran out of time or is away. The next event is the action that the dealer takes for them
    /// (R38).
    TimedOut {
        /// The player's seat.
        seat: Seat,
        /// Whether the dealer acted without waiting, for example because the player is leaving after this hand or has
        /// missed two turns in a row.
        away: bool,
    },
    /// The current player used part of their time bank. The next event is their action or their time-out.
    TimeBankUsed {
        /// The player's seat.
        seat: Seat,
        /// The time used, in milliseconds.
        millis: u32,
    },
    /// The current player's clock was restarted, because the dealer was unreachable (R40).
    ClockRestarted {
        /// The player's seat.
        seat: Seat,
    },
    /// A player folded.
    Folded {
        /// The player's seat.
        seat: Seat,
    },
    /// A player checked.
    Checked {
        /// The player's seat.
        seat: Seat,
    },
    /// A player matched the current bet, or went all-in for less.
    Called {
        /// The player's seat.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether the call put the player all-in.
        all_in: bool,
    },
    /// A player posted the bring-in, or their whole stack if that was smaller (R12, R14).
    BroughtIn {
        /// The player's seat.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether the bring-in put the player all-in.
        all_in: bool,
    },
    /// A player completed the bet (R15, R19).
    Completed {
        /// The player's seat.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether the completion put the player all-in.
        all_in: bool,
    },
    /// A player made the first wager of a round after third street.
    BetMade {
        /// The player's seat.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether the bet put the player all-in.
        all_in: bool,
    },
    /// A player raised (R17, R19).
    Raised {
        /// The player's seat.
        seat: Seat,
        /// The player's total in this round.
        to: Chips,
        /// Whether the raise put the player all-in.
        all_in: bool,
    },
    /// The uncalled part of the highest wager was returned to its player (R8, R21).
    ExcessReturned {
        /// The player's seat.
        seat: Seat,
        /// The number of chips returned.
        amount: Chips,
    },
    /// A player was offered the choice to show or muck (R30).
    ShowOffered {
        /// The player's seat.
        seat: Seat,
    },
    /// A player's down cards were shown (R30, R41).
    HandShown {
        /// The player's seat.
        seat: Seat,
        /// The down cards in the order dealt, each with its position in the deck.
        cards: Vec<(u8, Card)>,
    },
    /// A player mucked their hand (R30).
    HandMucked {
        /// The player's seat.
        seat: Seat,
    },
    /// A pot was awarded to its winners, who are paid when the hand is settled (R35).
    PotAwarded(Award),
    /// The hand was settled, which pays out each player's final stack and the rake.
    HandSettled {
        /// Each player's final stack, in seat order.
        stacks: Vec<(Seat, Chips)>,
        /// The total rake, which goes to the house.
        rake: Chips,
    },
    /// The hand was cancelled, and all starting stacks were restored (R39).
    HandVoided {
        /// The reason for voiding the hand.
        reason: Arc<str>,
    },
    /// A player revealed the cut that they had pledged (R46).
    CutMade {
        /// The player's seat.
        seat: Seat,
        /// The player's random seed.
        cut: Cut,
        /// The player's pledge for the next hand.
        next_pledge: Option<Pledge>,
    },
    /// The dealing order was derived from the cuts (R47).
    DeckCut {
        /// The deck positions in dealing order.
        positions: Positions,
    },
}

impl Event {
    /// Returns the cards that the event reveals, each with its position in the deck.
    pub fn revealed(&self) -> Vec<(u8, Card)> {
        self.iter_revealed().collect()
    }

    /// Like [`Event::revealed`], but does not allocate.
    pub(crate) fn iter_revealed(&self) -> impl Iterator<Item = (u8, Card)> {
        let (dealt, shown) = match self {
            Event::CardDealt { position, card: Some(card), .. } | Event::CommonCardDealt { position, card } => {
                (Some((*position, *card)), &[][..])
            }
            Event::HandShown { cards, .. } => (None, &cards[..]),
            _ => (None, &[][..]),
        };
        dealt.into_iter().chain(shown.iter().copied())
    }

    /// Returns the event's name in the protobuf schema of records.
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
