//! The effects of commands, as they are committed.

use std::sync::Arc;

use std::collections::BTreeSet;

use super::{LatestHand, SealedDeck};
use crate::engine::{Currency, Opening, PerSeat, PlayerId, Settings};
use crate::ledger::{HandId, PlayerResult, TableId, Transfer};
use crate::record::{Hash, Sealed, Stream};

/// A turn that is longer than this can be looked at before its end, in milliseconds.
const LONG_TURN_MS: u32 = 60_000;

/// The whole effect of a command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Commit {
    /// An action: one more record of a hand.
    Act(Act),
    /// A new hand.
    Deal(Box<Deal>),
    /// The end of a hand: settled or voided.
    End(Box<End>),
    /// A new table, or a change to one. If chips are bought in or cashed out, this includes the transfer.
    Table(Box<TableChange>),
    /// A deposit or a withdrawal.
    Transfer(Box<NewTransfer>),
}

/// One more record of a hand. It is refused if the hand has a record with this number.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Act {
    /// The hand.
    pub hand: HandId,
    /// The record.
    pub record: Sealed,
}

/// A new hand. It is refused if the table has changed, has an open hand, or has had another number of hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Deal {
    /// The table.
    pub table: TableId,
    /// The hash of the table's last record: the hand begins with its settings and players.
    pub table_hash: Hash,
    /// The number of the hand.
    pub number: u64,
    /// The new hand.
    pub hand: HandId,
    /// Its first record.
    pub record: Sealed,
    /// Its deck.
    pub deck: SealedDeck,
    /// If the hand has been idle for so long, a dealer must look at it. In milliseconds, 0 for never.
    pub wake_after_ms: u32,
    /// The end of the hand, if nobody can act in it and it is settled at once.
    pub end: Option<End>,
}

/// After this time without a move, something may have been left undone in a hand. Turns within the time to act are not
/// looked at. Long turns are, so that a hand that is played out is settled soon.
///
/// An audit expects this value of all stored hands, also those of earlier releases.
pub(crate) fn wake_after_ms(opening: &Opening) -> u32 {
    let in_play = wake_in_play_ms(&opening.settings);
    if opening.cut_time_ms > 0 { in_play.min(opening.cut_time_ms) } else { in_play }
}

/// The same, once the hand waits for no cuts.
pub(crate) fn wake_in_play_ms(settings: &Settings) -> u32 {
    let (clock, settle_after) = (settings.clock, settings.settle_after_ms);
    if !clock.is_on() {
        return settle_after;
    }
    let turn = clock.time_to_act_ms.saturating_add(clock.reconnect_ms);
    if settle_after == 0 { turn } else { turn.min(settle_after.max(LONG_TURN_MS)) }
}

/// The end of a hand. It is refused if the hand is over or has a record with this number. Changes to the table since
/// the hand began do not matter.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct End {
    /// The table.
    pub table: TableId,
    /// The hand.
    pub hand: HandId,
    /// Its last record.
    pub record: Sealed,
    /// What each player has won or lost.
    pub results: Vec<PlayerResult>,
}

/// A new table, or a change to one. It is refused if the table has changed, or another hand was dealt or ended. A new
/// table is refused if its id is taken, and does not depend on the epoch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableChange {
    /// The table.
    pub table: TableId,
    /// The hash of the table's last record. Zeros for a new table.
    pub previous: Hash,
    /// The latest hand that the change was decided on.
    pub latest: Option<LatestHand>,
    /// The record.
    pub record: Sealed,
    /// The request.
    pub request: RequestKey,
    /// The players after the change.
    pub players: PerSeat<Option<PlayerId>>,
    /// The small bet after the change, in minor units.
    pub small_bet: i64,
    /// The number of seats after the change, 2 to 8.
    pub seat_count: u8,
    /// Whether the table is closed after the change.
    pub closed: bool,
    /// The pause after which a dealer deals the next hand without a request, in milliseconds. 0: it does not.
    pub deal_after_ms: Option<u32>,
    /// Whether the dealer must let somebody go: after the hand, or when their `sit_out_limit` ends.
    pub leaving: bool,
    /// The chips that moved.
    pub transfer: Option<NewTransfer>,
    /// The currency of the table. It never changes.
    pub currency: Currency,
    /// Whether the dealer must do something about a player whom a hand leaves without chips.
    pub frees_seats: bool,
    /// Who is invited after the change, if the table is private.
    pub guests: Option<Arc<[PlayerId]>>,
}

/// The column `guests` of a table. No id has a space.
pub(crate) fn guests_column(guests: &[PlayerId]) -> String {
    guests.iter().map(PlayerId::as_str).collect::<Vec<_>>().join(" ")
}

/// A transfer. It is refused if the wallet has changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NewTransfer {
    /// The hash of the wallet's last record. Zeros for a new wallet.
    pub previous: Hash,
    /// The record.
    pub record: Sealed,
    /// What it says.
    pub transfer: Transfer,
    /// The request.
    pub request: RequestKey,
}

/// Identifies a request. The same caller may use the same id at another table, hand or wallet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestKey {
    /// Who made the request.
    pub actor: String,
    /// The caller's id.
    pub id: String,
}

impl Commit {
    /// Its records, each with its stream.
    pub fn records(&self) -> Vec<(Stream, &Sealed)> {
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
        }
    }

    /// The action, if it is one.
    pub const fn as_act(&self) -> Option<&Act> {
        if let Commit::Act(act) = self { Some(act) } else { None }
    }

    /// The hand that it begins, continues or ends.
    pub fn hand(&self) -> Option<HandId> {
        match self {
            Commit::Act(act) => Some(act.hand),
            Commit::Deal(deal) => Some(deal.hand),
            Commit::End(end) => Some(end.hand),
            Commit::Table(_) | Commit::Transfer(_) => None,
        }
    }

    /// Whether its hand is one of these.
    pub fn is_among(&self, hands: &BTreeSet<HandId>) -> bool {
        self.hand().is_some_and(|hand| hands.contains(&hand))
    }

    /// The deal, if it is one.
    pub fn as_deal(&self) -> Option<&Deal> {
        if let Commit::Deal(deal) = self { Some(deal) } else { None }
    }

    /// The end of a hand, if it is one.
    pub fn as_end(&self) -> Option<&End> {
        if let Commit::End(end) = self { Some(end) } else { None }
    }
}
