//! The effects of commands, in the form in which the store commits them.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::deck_keys::SealedDeck;
use super::state::LatestHand;
use crate::engine::{Currency, Opening, PerSeat, PlayerId, Settings};
use crate::ledger::{HandId, PlayerResult, TableId, Transfer};
use crate::record::{ChainedRecord, Hash, Stream};

/// If turns are longer than this many milliseconds, a dealer may check a hand for overdue work before the turn ends.
const LONG_TURN_MS: u32 = 60_000;

/// The whole effect of a command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Commit {
    /// An action, which appends one record to a hand.
    Act(Act),
    /// A new hand.
    Deal(Box<Deal>),
    /// The settlement or voiding of a hand.
    End(Box<End>),
    /// A new table, or a change to one. If chips are bought in or cashed out, this includes the transfer.
    Table(Box<TableChange>),
    /// A deposit or a withdrawal.
    Transfer(Box<NewTransfer>),
    /// Both sides of an internal payment, in the order pool, house, player, so that all transactions lock two wallets
    /// in the same order. Both get the same time, so that the books balance at any time.
    InternalPayment(Box<[NewTransfer; 2]>),
}

/// Appends a record to a hand. Rejected if the hand already has a record with this sequence number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Act {
    /// The ID of the hand.
    pub hand: HandId,
    /// The record to append.
    pub record: ChainedRecord,
}

/// Starts a new hand. Rejected if the table has changed or has an open hand, or if `number` is not its next hand
/// number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Deal {
    /// The ID of the table.
    pub table: TableId,
    /// The hash of the table's last record. The hand starts with the settings and players in that record.
    pub table_hash: Hash,
    /// The hand's number at its table.
    pub number: u64,
    /// The ID of the new hand.
    pub hand: HandId,
    /// The hand's first record.
    pub record: ChainedRecord,
    /// The hand's encrypted deck.
    pub deck: SealedDeck,
    /// The idle time after which a dealer must check the hand, in milliseconds. 0 means never.
    pub wake_after_ms: u32,
    /// The end of the hand, if nobody can act in it and it is settled at once.
    pub end: Option<End>,
}

/// Returns how long a hand may be idle before a dealer checks it for overdue work. Normally this is the length of a
/// turn, or the time allowed for cuts if that is shorter. If turns are longer than `LONG_TURN_MS`, the check may come
/// earlier, so that a hand whose play is over is settled promptly.
///
/// The audit expects this value for every stored hand, including those written by earlier releases.
pub(crate) fn idle_check_delay_ms(opening: &Opening) -> u32 {
    let in_play = turn_check_delay_ms(&opening.settings);
    if opening.cut_time_ms > 0 { in_play.min(opening.cut_time_ms) } else { in_play }
}

/// Like `wake_after_ms`, but for a hand that is not waiting for cuts.
pub(crate) fn turn_check_delay_ms(settings: &Settings) -> u32 {
    let clock = settings.clock;
    let settle_after = settings.settle_after_ms;
    if !clock.is_on() {
        return settle_after;
    }
    let turn = clock.time_to_act_ms.saturating_add(clock.reconnect_ms);
    if settle_after == 0 { turn } else { turn.min(settle_after.max(LONG_TURN_MS)) }
}

/// Ends a hand. Rejected if the hand has already ended or has a record with this sequence number. Changes to the table
/// since the hand began do not cause a conflict.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct End {
    /// The ID of the table.
    pub table: TableId,
    /// The ID of the hand.
    pub hand: HandId,
    /// The hand's last record.
    pub record: ChainedRecord,
    /// Each player's winnings or losses.
    pub results: Vec<PlayerResult>,
}

/// Creates or changes a table. A change is rejected if, since the table was read, it has changed or a hand has begun or
/// ended at it. A new table is rejected if its ID is taken, and its epoch is not checked.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableChange {
    /// The ID of the table.
    pub table: TableId,
    /// The hash of the table's last record. Zeros for a new table.
    pub previous: Hash,
    /// The table's latest hand at the time when the change was decided.
    pub latest: Option<LatestHand>,
    /// The new table record.
    pub record: ChainedRecord,
    /// The key of the request that caused the change.
    pub request: RequestKey,
    /// The players after the change.
    pub players: PerSeat<Option<PlayerId>>,
    /// The small bet after the change, in minor units.
    pub small_bet: i64,
    /// The number of seats after the change, 2 to 8.
    pub seat_count: u8,
    /// Whether the table is closed after the change.
    pub closed: bool,
    /// The delay before a dealer deals the next hand automatically, in milliseconds. `None` disables automatic deals.
    pub deal_after_ms: Option<u32>,
    /// Whether the dealer must remove a player, either after the hand or when their `sit_out_limit` expires.
    pub leaving: bool,
    /// The transfer that is part of the change, if any.
    pub transfer: Option<NewTransfer>,
    /// The currency of the table. It never changes.
    pub currency: Currency,
    /// Whether the dealer must handle players who run out of chips. True at tournament tables and at tables with a
    /// `sit_out_limit`.
    pub frees_seats: bool,
    /// The guests after the change, if the table is private.
    pub guests: Option<Arc<[PlayerId]>>,
}

/// Encodes a table's `guests` column as a space-separated list. Player IDs never contain a space.
pub(crate) fn encode_guests(guests: &[PlayerId]) -> String {
    guests.iter().map(PlayerId::as_str).collect::<Vec<_>>().join(" ")
}

/// A transfer to store. Rejected if the wallet has changed since it was read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewTransfer {
    /// The hash of the wallet's last record. Zeros for a new wallet.
    pub previous: Hash,
    /// The new wallet record.
    pub record: ChainedRecord,
    /// The transfer that `record` encodes.
    pub transfer: Transfer,
    /// The key of the request that caused the transfer.
    pub request: RequestKey,
}

/// The idempotency key of a request. A caller may reuse a request ID for a different table, hand or wallet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestKey {
    /// The caller who made the request.
    pub actor: String,
    /// The request ID that the caller chose.
    pub id: String,
}

impl Commit {
    /// Returns the commit's records, each with its stream.
    pub fn records(&self) -> Vec<(Stream, &ChainedRecord)> {
        let transfer = |transfer: &NewTransfer| Stream::Wallet(transfer.transfer.wallet());
        match self {
            Commit::Act(act) => vec![(Stream::Hand(act.hand), &act.record)],
            Commit::Deal(deal) => {
                let end = deal.end.iter().map(|end| &end.record);
                std::iter::once(&deal.record).chain(end).map(|record| (Stream::Hand(deal.hand), record)).collect()
            }
            Commit::End(end) => vec![(Stream::Hand(end.hand), &end.record)],
            Commit::Table(change) => {
                let moved = change.transfer.iter().map(|moved| (transfer(moved), &moved.record));
                std::iter::once((Stream::Table(change.table), &change.record)).chain(moved).collect()
            }
            Commit::Transfer(moved) => vec![(transfer(moved), &moved.record)],
            Commit::InternalPayment(sides) => sides.iter().map(|side| (transfer(side), &side.record)).collect(),
        }
    }

    /// Returns the action, if this is a `Commit::Act`.
    pub const fn as_act(&self) -> Option<&Act> {
        if let Commit::Act(act) = self { Some(act) } else { None }
    }

    /// Returns the hand that this commit starts, continues or ends.
    pub fn hand(&self) -> Option<HandId> {
        match self {
            Commit::Act(act) => Some(act.hand),
            Commit::Deal(deal) => Some(deal.hand),
            Commit::End(end) => Some(end.hand),
            Commit::Table(_) | Commit::Transfer(_) | Commit::InternalPayment(_) => None,
        }
    }

    /// Whether this commit belongs to one of `hands`.
    pub fn is_among(&self, hands: &BTreeSet<HandId>) -> bool {
        self.hand().is_some_and(|hand| hands.contains(&hand))
    }

    /// Returns the deal, if this is a `Commit::Deal`.
    pub fn as_deal(&self) -> Option<&Deal> {
        if let Commit::Deal(deal) = self { Some(deal) } else { None }
    }

    /// Returns the end of the hand, if this is a `Commit::End`.
    pub fn as_end(&self) -> Option<&End> {
        if let Commit::End(end) = self { Some(end) } else { None }
    }
}
