//! Defines the state that an audit saves, so that the next audit needs to check only new data.
//!
//! The *boundary* is the size of the log's stored tree head. Resume points never pass it, because a failover can lose
//! later leaves. A *baseline* is the resume point of a table or wallet. It holds the state of the replay just before
//! the first record or hand that has no leaf below the boundary. Neither the boundary nor a baseline is copied from the
//! row of a table or wallet.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::chain_link::ChainLink;
use super::closed_books::ClosedBooks;
use super::opened_decks::OpenedDecks;
use super::pins::Pins;
use crate::engine::Seat;
use crate::evidence::Frontier;
use crate::ledger::{TableId, WalletKey};

/// The version of the audit's checks. Increment it whenever a check of the records is added or the format of a
/// baseline changes. An older program then needs a full audit before it can continue.
pub(crate) const CHECKS_VERSION: u32 = 6;

/// The oldest version of the checks whose baselines an incremental audit accepts. Raising it makes every nightly job
/// fail until a full audit is run.
pub(crate) const MIN_CHECKS_VERSION: u32 = 1;

/// The position at which the next incremental audit resumes. The default value starts from the beginning.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Baselines {
    /// The frontier of the log's Merkle tree at the resume point.
    pub(crate) log: Frontier,
    /// Most tables of an old room are closed. The next audit shares their baselines, instead of copying them.
    pub(crate) tables: BTreeMap<TableId, Arc<TableBaseline>>,
    pub(crate) wallets: BTreeMap<WalletKey, WalletBaseline>,
    /// The versions of each staff record that audits have seen, oldest first. An unchanged record has exactly one
    /// version.
    pub(crate) staff: BTreeMap<u64, Vec<StaffRecordVersion>>,
    /// The decks that any audit has opened, even beyond the boundary. An audit without their keys keeps them here.
    pub(crate) opened_decks: BTreeMap<TableId, OpenedDecks>,
    pub(crate) pins: Pins,
    pub(crate) closed_books: ClosedBooks,
    /// The size of the largest stored checkpoint that an audit has seen.
    pub(crate) signed_size: Option<u64>,
    /// Whether any audit has compared the schema.
    pub(crate) has_checked_schema: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StaffRecordVersion {
    /// A description of the record, which is shown to the auditor if the record is deleted.
    pub summary: String,
    #[serde(with = "hex")]
    pub hash: [u8; 32],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TableBaseline {
    pub record: ChainLink,
    /// The number of the last hand, and the hash of its last record.
    pub hand: ChainLink,
    #[serde(with = "hex")]
    pub hand_id: [u8; 16],
    pub stacks: [i64; Seat::COUNT],
    pub rake: i64,
    pub conduct: ConductBaseline,
    pub opened_decks: u64,
    /// The last table record whose leaf was checked. It can be later than `record`, because a table record written
    /// during a hand is logged before the hand but replayed after it.
    pub logged_record: LoggedEntry,
    pub logged_hand: LoggedEntry,
}

/// The facts about a table's last hand that the next audit needs in order to check deals, missed turns and timestamps.
/// Times are in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ConductBaseline {
    pub moved_at: Option<i64>,
    pub pause_ms: Option<u32>,
    /// A bit mask of the seats that have missed two turns in a row. Bit `n` represents seat `n`.
    pub missed_turns: u16,
    pub hands_time: Option<i64>,
    pub table_time: Option<i64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct WalletBaseline {
    pub logged: LoggedEntry,
    pub balance: i64,
    pub time: Option<i64>,
}

/// The last record or hand of a series whose leaf is below the boundary, and the log index of that leaf.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LoggedEntry {
    pub link: ChainLink,
    pub leaf: Option<u64>,
}

impl Baselines {
    /// Returns the number of hands that earlier audits have already checked.
    pub fn hand_count(&self) -> u64 {
        self.tables.values().map(|baseline| baseline.hand.number).fold(0, u64::saturating_add)
    }

    /// Adds the decks that another audit has opened.
    pub(crate) fn add_opened_decks(&mut self, other: &Baselines) {
        for (table, opened) in &other.opened_decks {
            self.opened_decks.entry(*table).or_default().add_opened(opened);
        }
        for (table, own) in &mut self.tables {
            let Some(other) = other.tables.get(table) else { continue };
            // The other audit may have gone further, and those hands must not count.
            let opened = other.opened_decks.saturating_sub(other.hand.number.saturating_sub(own.hand.number));
            if opened > own.opened_decks {
                Arc::make_mut(own).opened_decks = opened;
            }
        }
    }

    /// Whether a wallet or table has audited values without a pin, as in a state file of an older version.
    pub(crate) fn lacks_pins(&self) -> bool {
        let mut played_tables = self.tables.iter().filter(|(_, baseline)| baseline.hand.number > 0);
        self.wallets.keys().any(|wallet| !self.pins.transfer_times.contains_key(wallet))
            || played_tables.any(|(table, _)| !self.pins.end_numbers.contains_key(table))
    }

    /// Returns the number of audited hands whose decks were not decrypted.
    pub(crate) fn unopened_deck_count(&self) -> u64 {
        self.tables.values().map(|baseline| baseline.opened_decks).fold(self.hand_count(), u64::saturating_sub)
    }
}
