//! The errors for requests that the rules do not allow.

use std::fmt;

use super::betting::{Legal, Offer};
use super::event::Action;
use crate::engine::values::chips::Chips;
use crate::engine::values::seat::Seat;
use crate::engine::values::time::Micros;

/// The reason why a request was rejected. A rejected request changes nothing. Among the variants up to `WrongAmount`,
/// the first one that applies is returned. No variant reveals anything about a hidden card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Rejection {
    /// The table has already dealt a hand with this number.
    #[error("hand {hand} was already dealt: call GetHand, or deal the next hand")]
    AlreadyDealt {
        /// The requested hand number.
        hand: u64,
    },
    /// The table accepts no more hands or players.
    #[error("the table is closed")]
    TableClosed,
    /// The seat number is higher than the table's seat count.
    #[error("there is no seat {seat}: this table has {seat_count} seats")]
    NoSuchSeat {
        /// The requested seat.
        seat: Seat,
        /// The number of seats at the table.
        seat_count: u8,
    },
    /// The seat is occupied.
    #[error("seat {seat} is taken")]
    SeatTaken {
        /// The requested seat.
        seat: Seat,
    },
    /// The player already has a seat at this table.
    #[error("the player already has seat {seat}")]
    AlreadySeated {
        /// The player's current seat.
        seat: Seat,
    },
    /// All seats are occupied.
    #[error("all {seat_count} seats are taken")]
    TableFull {
        /// The number of seats at the table.
        seat_count: u8,
    },
    /// The player has no seat at this table.
    #[error("the player has no seat at this table")]
    NotSeated,
    /// The buy-in is outside the table's limits.
    #[error("a stack of {chips} is outside this table's buy-in limits: {}", buy_in_hint(*min, *max))]
    BuyInOutOfRange {
        /// The stack that the player would have after the buy-in.
        chips: Chips,
        /// The smallest allowed stack.
        min: Chips,
        /// The largest allowed stack, if there is a limit.
        max: Option<Chips>,
    },
    /// The new settings would remove an occupied seat.
    #[error("seat {seat} is taken, so the table needs at least that many seats")]
    SeatInUse {
        /// The highest occupied seat.
        seat: Seat,
    },
    /// The player cannot leave while they are dealt into the open hand.
    #[error("seat {seat} is dealt into hand {hand}: leave after it is settled or voided, or set after_hand or play_on")]
    StillDealtIn {
        /// The player's seat.
        seat: Seat,
        /// The number of the open hand.
        hand: u64,
    },
    /// The table's latest hand is neither settled nor voided.
    #[error("hand {hand} is still open: wait until it is played out and settled, or have an operator void it")]
    HandOpen {
        /// The number of the open hand.
        hand: u64,
    },
    /// The requested hand number is higher than the table's next one.
    #[error("the next hand of this table is {next}, not {hand}")]
    HandNumberWrong {
        /// The requested hand number.
        hand: u64,
        /// The number of the table's next hand.
        next: u64,
    },
    /// Fewer than two seats have chips and are not sitting out (R1).
    #[error("a hand needs at least 2 players who are ready, not {ready}")]
    TooFewStacks {
        /// The number of players who are ready.
        ready: u32,
    },
    /// The table has not dealt a hand with this number.
    #[error("there is no hand {hand}; the latest hand of this table is {latest}")]
    HandUnknown {
        /// The requested hand number.
        hand: u64,
        /// The number of the latest hand, or 0 if none has been dealt.
        latest: u64,
    },
    /// The hand was voided (R39).
    #[error("hand {hand} was voided")]
    HandVoided {
        /// The number of the hand.
        hand: u64,
    },
    /// The hand is already settled, and its payouts cannot be reversed (R39).
    #[error("hand {hand} is already settled")]
    HandSettled {
        /// The number of the hand.
        hand: u64,
    },
    /// Play in the hand has finished.
    #[error("hand {hand} is finished: call Settle")]
    HandOver {
        /// The number of the hand.
        hand: u64,
    },
    /// The hand cannot be settled, because a player still has to act.
    #[error("the hand is not finished: it is the turn of seat {waits_for}")]
    StillPlaying {
        /// The seat whose turn it is.
        waits_for: Seat,
    },
    /// The seat is not in this hand (R1).
    #[error("seat {seat} is not dealt into this hand")]
    NotDealtIn {
        /// The requested seat.
        seat: Seat,
    },
    /// It is another player's turn.
    #[error("it is the turn of seat {expected}")]
    OutOfTurn {
        /// The seat whose turn it is.
        expected: Seat,
    },
    /// The round has reached the cap on raises (R17).
    #[error("the limit of {max_raises} raises is reached; legal: {legal}")]
    CapReached {
        /// The number of raises that the house rules allow.
        max_raises: u8,
        /// The actions that the player may take instead.
        legal: Legal,
    },
    /// All opponents are all-in, so there is nobody to raise (R22).
    #[error("all opponents are all-in; legal: {legal}")]
    OpponentsAllIn {
        /// The actions that the player may take instead.
        legal: Legal,
    },
    /// The player has already acted, and no later bet or raise was large enough to reopen the betting (R19).
    #[error("an all-in of less than half a bet does not reopen the betting; legal: {legal}")]
    NotReopened {
        /// The actions that the player may take instead.
        legal: Legal,
    },
    /// The action is not legal at this point in the hand.
    #[error("{action} is not legal now; legal: {legal}")]
    ActionNotLegal {
        /// The requested action.
        action: Action,
        /// The actions that the player may take instead.
        legal: Legal,
    },
    /// The action is legal, but the stated amount is wrong.
    #[error("the amount for {action} is {right}, not {given}; legal: {legal}")]
    WrongAmount {
        /// The requested action.
        action: Action,
        /// The amount that the caller stated, as the player's total in this round.
        given: Chips,
        /// The correct amount for the action, as the player's total in this round.
        right: Chips,
        /// The legal actions and their amounts.
        legal: Legal,
    },
    /// The platform has removed the player, who then tried to sit back in or to keep playing the hand.
    #[error("the platform has removed the player from this table, and only the platform can undo the removal")]
    Removed,
    /// A player tried to leave a tournament table (R45).
    #[error("only the platform can move a player away from a tournament table; the player can sit out instead")]
    StaysInTournament,
    /// No hand can be dealt before a tournament starts or during a break (R43).
    #[error("the tournament has not started or is on a break: no hand can be dealt until the next level begins")]
    TournamentPaused {
        /// The time at which the next hand can be dealt.
        until: Micros,
    },
    /// No hand can be dealt until the players eliminated in the previous hand have left their seats (R44).
    #[error("the player in seat {seat} was just eliminated, and the seat is still being freed: retry the call")]
    EliminationPending {
        /// The seat of the eliminated player.
        seat: Seat,
    },
    /// The request would change a setting that is fixed when the table is created.
    #[error("the {setting} of a table is fixed when it is created")]
    SettingFixed {
        /// The name of the setting.
        setting: &'static str,
    },
    /// No player can act before the deck is cut (R46).
    #[error("hand {hand} waits for the players' cuts: wait until it has a turn")]
    NoTurnYet {
        /// The number of the hand.
        hand: u64,
    },
    /// The hand cannot be settled, because it is still waiting for cuts.
    #[error("hand {hand} is not finished: it waits for the players' cuts")]
    StillCutting {
        /// The number of the hand.
        hand: u64,
    },
    /// Cutting the deck is disabled at this table.
    #[error("cutting is disabled at this table: the platform must set cut_time first")]
    NoCutTime,
    /// The player had no pledge when the hand opened.
    #[error("seat {seat} has no pledge in hand {hand}: call PledgeCut with a new cut for the next hand")]
    NoPledge {
        /// The player's seat.
        seat: Seat,
        /// The number of the hand.
        hand: u64,
    },
    /// The player has already cut in this hand.
    #[error("seat {seat} has already cut in hand {hand}, and that cut counts")]
    AlreadyCut {
        /// The player's seat.
        seat: Seat,
        /// The number of the hand.
        hand: u64,
    },
    /// The deck has already been cut, or the hand has ended.
    #[error("hand {hand} waits for no more cuts: call PledgeCut with a new cut for the next hand")]
    CutTooLate {
        /// The number of the hand.
        hand: u64,
    },
    /// The cut does not match the player's pledge.
    #[error("the pledge of seat {seat} is not the SHA-256 of \"razz.pledge.v1\" and this cut: send the pledged cut")]
    CutMismatch {
        /// The player's seat.
        seat: Seat,
    },
    /// The platform has paused the tournament (R43).
    #[error(
        "the tournament is paused: call ResumeTournament, or deal with during_pause, which works unless the pause \
         began in a break or before the start"
    )]
    ClockStopped,
    /// A player tried to sit down or add chips at a table where only staff may do so.
    #[error("this table has no self_service: only the role platform or table-manager can seat players and add chips")]
    NoSelfService,
}

fn buy_in_hint(min: Chips, max: Option<Chips>) -> String {
    match max {
        None => format!("bring at least {min}"),
        Some(max) if max == min => format!("bring exactly {min}"),
        Some(max) => format!("bring from {min} to {max}"),
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

impl fmt::Display for Offer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.action.word())?;
        if !self.to.is_zero() {
            write!(f, " {}", self.to)?;
        }
        if self.all_in { f.write_str(" all-in") } else { Ok(()) }
    }
}

impl fmt::Display for Legal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, offer) in self.offers().enumerate() {
            write!(f, "{}{offer}", if index == 0 { "" } else { ", " })?;
        }
        Ok(())
    }
}
