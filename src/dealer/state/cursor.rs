//! A watcher's cursor, which marks how far they have read in a table's history.

use super::table::CachedTable;
use crate::ledger::HandId;
use crate::record::Tip;

/// A cursor in a table's history, made of the last table record and the last record of the latest hand. Its hashes show
/// whether the stored history still contains this position.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TableCursor {
    /// The last record of the table.
    pub table: Tip,
    /// The number of hands dealt.
    pub hands: u64,
    /// The ID of the latest hand. `None` if no hand has been dealt, or if the latest hand is missing.
    pub hand: Option<HandId>,
    /// The last record of the latest hand.
    pub hand_tip: Tip,
}

impl TableCursor {
    /// Returns the cursor at the end of this snapshot.
    pub(crate) fn at_end_of(cached: &CachedTable) -> TableCursor {
        let latest = cached.latest.as_ref().map(|latest| &latest.log);
        TableCursor {
            table: cached.tip,
            hands: cached.table.next_number() - 1,
            hand: latest.map(|log| log.id),
            hand_tip: latest.map_or(Tip::default(), |log| log.tip),
        }
    }

    /// Returns the cursor that watchers see for this snapshot. It never points to the record of a quiet deck opening,
    /// which must stay hidden from watchers.
    pub(crate) fn at_public_end_of(cached: &CachedTable) -> TableCursor {
        TableCursor { table: cached.public_tip, ..TableCursor::at_end_of(cached) }
    }

    /// Whether this cursor is at or past `other`, in both the table's records and its hands.
    pub fn covers(&self, other: &TableCursor) -> bool {
        let hand = |place: &TableCursor| (place.hands, place.hand_tip.seq);
        self.table.seq >= other.table.seq && hand(self) >= hand(other)
    }
}
