//! Replays stored records to rebuild the state of a hand, a table or a wallet. The dealer loads its state this way, and
//! an audit checks the whole history with the same code.
//!
//! This module also checks what a replay alone does not: actors, cuts, card proofs, timing, and the rules of play and
//! of the table.

mod actors;
mod cards;
mod hand;
mod referee;
mod table;
mod timing;
mod wallet;

pub(crate) use actors::{check_hand_actor, check_payment_actor, check_table_actor};
pub use cards::HandCards;
pub(crate) use cards::{CardConflict, KnownDeck};
pub use hand::{HandLog, PlayedHand, Requests};
pub(crate) use referee::{
    CutCheck, RuleViolation, ViolationKind, check_hand_follows_rules, check_is_single_command, is_decided_by_engine,
};
pub use table::PlayedTable;
pub(crate) use table::{check_deal, check_opening, check_table_change};
pub(crate) use timing::{CLOCK_SET_BACK, LatestTimestamp, PLAYER_CAME_BACK, TimingAnomaly, find_time_out};
pub use wallet::PlayedWallet;

use crate::ledger::Seq;
use crate::record::{ChainedRecord, RecordError, Stream, Tip};

/// An error for a record that is unreadable or contradicts the records before it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("record {}: {what}", .seq.0)]
pub struct InvalidRecord {
    /// The record's sequence number.
    pub seq: Seq,
    /// A description of the problem.
    pub what: String,
    /// The record's format, if it is too new for this version to read. In that case the record is not damaged.
    pub newer: Option<u32>,
}

impl InvalidRecord {
    /// Creates an error for record `seq`, with `what` as its description.
    pub fn new(seq: Seq, what: &dyn std::fmt::Display) -> InvalidRecord {
        InvalidRecord { seq, what: what.to_string(), newer: None }
    }

    /// Creates an error for a record that cannot be decoded.
    pub fn unread(seq: Seq, why: &RecordError) -> InvalidRecord {
        let newer = if let RecordError::NewerFormat(format) = why { Some(*format) } else { None };
        InvalidRecord { newer, ..InvalidRecord::new(seq, why) }
    }
}

/// Checks that a record directly follows `tip` and has not been modified.
fn check_chain(sealed: &ChainedRecord, stream: &Stream, tip: Tip) -> Result<(), InvalidRecord> {
    if sealed.seq != tip.seq.next() {
        let expected = tip.seq.next().0;
        return Err(InvalidRecord::new(
            sealed.seq,
            &format!("it comes after record {}, so {expected} is missing", tip.seq.0),
        ));
    }
    if !sealed.follows(stream, tip) {
        return Err(InvalidRecord::new(sealed.seq, &"its hash does not match its bytes and the record before"));
    }
    Ok(())
}
