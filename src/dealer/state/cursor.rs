//! The cursor of a watcher: how far they have read in the record of a table.

use super::table::CachedTable;
use crate::ledger::HandId;
use crate::record::Tip;

/// A cursor in the record of a table: the last record of the table itself, and the last one of its latest hand. The
/// hashes in it show whether the record still leads here.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TablePlace {
    /// The last record of the table.
    pub table: Tip,
    /// How many hands were dealt.
    pub hands: u64,
    /// The latest hand. `None` before the first one, and if the latest one is missing.
    pub hand: Option<HandId>,
    /// The last record of the latest hand.
    pub hand_tip: Tip,
}

impl TablePlace {
    /// The cursor at the end of this snapshot.
    pub(crate) fn of(cached: &CachedTable) -> TablePlace {
        let latest = cached.latest.as_ref().map(|latest| &latest.log);
        TablePlace {
            table: cached.tip,
            hands: cached.table.next_number() - 1,
            hand: latest.map(|log| log.id),
            hand_tip: latest.map_or(Tip::default(), |log| log.tip),
        }
    }

    /// The same for watchers. Their cursors never stand on a quiet record, so it is no change for them.
    pub(crate) fn public(cached: &CachedTable) -> TablePlace {
        TablePlace { table: cached.public_tip, ..TablePlace::of(cached) }
    }

    /// Whether everything up to the other cursor lies before this one.
    pub fn covers(&self, other: &TablePlace) -> bool {
        let hand = |place: &TablePlace| (place.hands, place.hand_tip.seq);
        self.table.seq >= other.table.seq && hand(self) >= hand(other)
    }
}
