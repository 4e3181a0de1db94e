//! Why the rules refuse a request.

use std::fmt;

use super::super::values::chips::Chips;
use super::super::values::seat::Seat;
use super::super::values::time::Micros;
use super::betting::{Legal, Offer};
use super::event::Action;

/// Why a request is refused: the caller's fault, and nothing has changed. In order of precedence: where several apply,
/// the first is named. No variant holds anything that hangs on a down card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Rejection {
    /// The table has had this hand.
    #[error("hand {hand} was already dealt: call GetHand, or deal the next hand")]
    AlreadyDealt {
        /// As asked.
        hand: u64,
    },
    /// The table takes no more hands and players.
    #[error("the table is closed")]
    TableClosed,
    /// The table has fewer seats.
    #[error("there is no seat {seat}: this table has {seat_count}")]
    NoSuchSeat {
        /// The seat asked for.
        seat: Seat,
        /// How many seats the table has.
        seat_count: u8,
    },
    /// The seat is somebody's.
    #[error("seat {seat} is taken")]
    SeatTaken {
        /// The seat asked for.
        seat: Seat,
    },
    /// The player has a seat at this table already.
    #[error("the player already has seat {seat}")]
    AlreadySeated {
        /// Where.
        seat: Seat,
    },
    /// Nobody can sit down.
    #[error("all {seat_count} seats are taken")]
    TableFull {
        /// How many seats the table has.
        seat_count: u8,
    },
    /// The player has no seat at this table.
    #[error("the player has no seat at this table")]
    NotSeated,
    /// The table does not allow this many chips.
    #[error("{chips} chips are not allowed here: {}", buy_in(*min, *max))]
    BuyInOutOfRange {
        /// What the player would have in front.
        chips: Chips,
        /// The least.
        min: Chips,
        /// The most, if there is a limit.
        max: Option<Chips>,
    },
    /// Somebody sits in a seat that the new settings do not have.
    #[error("seat {seat} is taken, so the table needs at least that many seats")]
    SeatInUse {
        /// The last seat that is taken.
        seat: Seat,
    },
    /// Only a player who is not dealt in may leave.
    #[error("seat {seat} is dealt into hand {hand}: leave after it is settled or voided, or set after_hand or play_on")]
    StillDealtIn {
        /// The player's seat.
        seat: Seat,
        /// The open hand.
        hand: u64,
    },
    /// The table's hand is neither settled nor voided.
    #[error("hand {hand} is still open: wait until it is played out and settled, or have an operator void it")]
    HandOpen {
        /// The open hand.
        hand: u64,
    },
    /// The table has not come to this hand yet.
    #[error("the next hand of this table is {next}, not {hand}")]
    HandNumberWrong {
        /// As asked.
        hand: u64,
        /// The next one.
        next: u64,
    },
    /// Fewer than two seats have chips and are not sitting out (R1).
    #[error("a hand needs at least 2 players who are ready, not {ready}")]
    TooFewStacks {
        /// How many are ready.
        ready: u32,
    },
    /// The table has had no hand of this number.
    #[error("there is no hand {hand}; the latest hand of this table is {latest}")]
    HandUnknown {
        /// As asked.
        hand: u64,
        /// The latest, 0 if there was none.
        latest: u64,
    },
    /// The hand was voided (R39).
    #[error("hand {hand} was voided")]
    HandVoided {
        /// The hand.
        hand: u64,
    },
    /// The hand is settled: what was paid stays paid (R39).
    #[error("hand {hand} is already settled")]
    HandSettled {
        /// The hand.
        hand: u64,
    },
    /// All play of the hand is over.
    #[error("hand {hand} is finished: call Settle")]
    HandOver {
        /// The hand.
        hand: u64,
    },
    /// There is nothing to settle yet.
    #[error("the hand is not finished: it is the turn of seat {waits_for}")]
    StillPlaying {
        /// Whose turn it is.
        waits_for: Seat,
    },
    /// The seat is not in this hand (R1).
    #[error("seat {seat} is not dealt into this hand")]
    NotDealtIn {
        /// As asked.
        seat: Seat,
    },
    /// It is another player's turn.
    #[error("it is the turn of seat {expected}")]
    OutOfTurn {
        /// Whose turn it is.
        expected: Seat,
    },
    /// The cap is reached (R17).
    #[error("the limit of {max_raises} raises is reached; legal: {legal}")]
    CapReached {
        /// The cap of the house rules.
        max_raises: u8,
        /// What is legal.
        legal: Legal,
    },
    /// All opponents are all-in, so there is nobody to raise (R22).
    #[error("all opponents are all-in; legal: {legal}")]
    OpponentsAllIn {
        /// What is legal.
        legal: Legal,
    },
    /// The player has acted, and no increase since was full by itself (R19).
    #[error("an all-in of less than half a bet does not reopen the betting; legal: {legal}")]
    NotReopened {
        /// What is legal.
        legal: Legal,
    },
    /// The action does not come now.
    #[error("{action} is not legal now; legal: {legal}")]
    ActionNotLegal {
        /// As asked.
        action: Action,
        /// What is legal.
        legal: Legal,
    },
    /// The action comes now, but to another total.
    #[error("the amount for {action} is {right}, not {given}; legal: {legal}")]
    WrongAmount {
        /// As asked.
        action: Action,
        /// As asked.
        given: Chips,
        /// The one right total of the round.
        right: Chips,
        /// What is legal.
        legal: Legal,
    },
    /// The player asks to sit in, after the platform has removed them.
    #[error("the platform has removed the player from this table, and only the platform can take that back")]
    Removed,
    /// A player asks to leave a tournament table (R45).
    #[error("only the platform can take a player away from a tournament table; the player can sit out")]
    StaysInTournament,
    /// No hand is dealt before the start of a tournament, or in a break (R43).
    #[error("the tournament has not started, or has a break: no hand is dealt until it resumes")]
    TournamentPaused {
        /// When a hand can be dealt.
        until: Micros,
    },
    /// No hand is dealt before those who went out in the last one have lost their seats (R44).
    #[error("seat {seat} went out in the last hand, and is being freed: repeat the call")]
    EliminationPending {
        /// The seat without chips.
        seat: Seat,
    },
    /// A setting is fixed when the table is created.
    #[error("the {setting} of a table is fixed when it is created")]
    SettingFixed {
        /// Its name.
        setting: &'static str,
    },
    /// Nobody can act before the deck is cut (R46).
    #[error("hand {hand} waits for the players' cuts: wait until it has a turn")]
    NoTurnYet {
        /// The hand.
        hand: u64,
    },
    /// There is nothing to settle before the deck is cut.
    #[error("hand {hand} is not finished: it waits for the players' cuts")]
    StillCutting {
        /// The hand.
        hand: u64,
    },
    /// The table does not let players cut.
    #[error("nobody cuts at this table: the platform must set cut_time first")]
    NoCutTime,
    /// The hand opened without a pledge of this player.
    #[error("seat {seat} has no pledge in hand {hand}: call PledgeCut with a new cut for the next hand")]
    NoPledge {
        /// The player's seat.
        seat: Seat,
        /// The hand.
        hand: u64,
    },
    /// A seat cuts once.
    #[error("seat {seat} has already cut in hand {hand}, and that cut counts")]
    AlreadyCut {
        /// The player's seat.
        seat: Seat,
        /// The hand.
        hand: u64,
    },
    /// The deck is cut, or the hand is over.
    #[error("hand {hand} waits for no more cuts: call PledgeCut with a new cut for the next hand")]
    CutTooLate {
        /// The hand.
        hand: u64,
    },
    /// The cut is not the pledged one.
    #[error("the pledge of seat {seat} is not the SHA-256 of \"razz.pledge.v1\" and this cut: send the pledged cut")]
    CutMismatch {
        /// The player's seat.
        seat: Seat,
    },
    /// The platform has paused the tournament (R43).
    #[error(
        "the tournament is paused: call ResumeTournament. Until then, a deal needs during_pause, and the clock must \
         not have stopped in a break or before the start"
    )]
    ClockStopped,
    /// A player tried to sit down or add chips where only staff can do that.
    #[error("this table has no self_service: only the role platform or table-manager can seat players and add chips")]
    NoSelfService,
}

fn buy_in(min: Chips, max: Option<Chips>) -> String {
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
