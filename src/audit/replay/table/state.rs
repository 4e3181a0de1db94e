//! The state of a table's replay.

use super::hand_reader::HandReader;
use crate::audit::checks::conduct::ActivitySinceDeal;
use crate::audit::checks::decks::contents::DeckCheck;
use crate::audit::checks::staff::stops::DealsInStops;
use crate::audit::checks::times::Timelines;
use crate::audit::context::{Rows, Yielder};
use crate::audit::data::TableBaseline;
use crate::engine::Currency;
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::Hash;
use crate::replay::PlayedTable;
use crate::store::{StoredRecord, StoredTable, StoredTransfer};

/// The readers for a table's stored records, hands and transfers.
pub struct TableReaders<'a, 'sweep> {
    pub records: Rows<'a, StoredRecord>,
    pub hands: HandReader<'a, 'sweep>,
    pub transfers: Rows<'a, StoredTransfer>,
}

/// The state of a table's replay.
pub struct TableReplay<'a> {
    pub id: TableId,
    /// The table's row, as read before the replay. `None` if it is unreadable.
    pub row: Option<&'a StoredTable>,
    /// The replayed table. `None` until a readable record is found.
    pub table: Option<PlayedTable>,
    /// The currency in the table's first readable record.
    pub currency: Option<Currency>,
    /// The number of the latest hand.
    pub hands: u64,
    /// The latest hand, and the hash of its last record.
    pub latest: Option<(HandId, Hash)>,
    /// The hash of the last record of the latest hand that had ended when the table's row was read.
    pub last_hand: Hash,
    /// Whether the latest hand has ended although the table's row shows it as open. Either it ended after the row was
    /// read, or the row is wrong.
    pub has_ended: bool,
    /// The results that the replay includes but the table's row does not, because the hand ended after the row was
    /// read.
    pub newer_results: Vec<PlayerResult>,
    /// The number of the hand that was open when the table's row was read.
    pub open: Option<u64>,
    /// The latest signed times, and the latest values of `stored_at`.
    pub timelines: [Timelines; 2],
    pub deals_in_stops: DealsInStops,
    pub decks: DeckCheck,
    pub since_deal: ActivitySinceDeal,
    /// The position at which the next audit will resume.
    pub baseline: TableBaseline,
    /// Whether `baseline` is still advancing with the replay. It stops at the first record or hand that has no leaf
    /// under the log's stored head.
    pub is_at_baseline: bool,
    pub yielder: Yielder,
}

impl TableReplay<'_> {
    pub fn new(id: TableId, row: Option<&StoredTable>) -> TableReplay<'_> {
        TableReplay {
            id,
            row,
            table: None,
            currency: None,
            hands: 0,
            latest: None,
            last_hand: Hash::default(),
            has_ended: false,
            newer_results: Vec::new(),
            open: None,
            timelines: [Timelines::default(); 2],
            deals_in_stops: DealsInStops::default(),
            decks: DeckCheck::default(),
            since_deal: ActivitySinceDeal::default(),
            baseline: TableBaseline::default(),
            is_at_baseline: true,
            yielder: Yielder::default(),
        }
    }
}
