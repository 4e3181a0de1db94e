//! Reads and decodes the records of tables. A damaged record is skipped, with a note.

use futures_util::TryStreamExt as _;

use crate::engine::{Occupant, PlayerId};
use crate::ledger::{HandId, TableId};
use crate::record::TableRecord;
use crate::store::loss::{LatestRecord, ReadError, RecordReader, TableRecordRow};

/// A table's record, with the row that it was decoded from.
pub(super) struct DecodedRecord {
    pub row: TableRecordRow,
    pub record: TableRecord,
}

impl DecodedRecord {
    pub fn decode(table: TableId, row: TableRecordRow, notes: &mut Vec<String>) -> Option<DecodedRecord> {
        let Ok(record) = TableRecord::decode(&row.bytes) else {
            notes.push(format!("record {} of table {table} is damaged. Check who has left that table", row.seq));
            return None;
        };
        Some(DecodedRecord { row, record })
    }

    pub fn occupants(&self) -> impl Iterator<Item = &Occupant> {
        self.record.state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref())
    }

    pub fn is_seated(&self, player: &PlayerId) -> bool {
        self.occupants().any(|occupant| occupant.player == *player)
    }

    /// Whether the player keeps the seat after the current hand.
    pub fn is_staying(&self, player: &PlayerId) -> bool {
        !self.record.state.closing && self.occupants().any(|occupant| occupant.player == *player && !occupant.leaving)
    }

    pub const fn is_closed(&self) -> bool {
        self.record.state.closed || self.record.state.closing
    }
}

pub(super) struct OccupiedTable {
    pub id: TableId,
    pub latest_hand: Option<HandId>,
    pub latest: DecodedRecord,
}

/// Returns the tables that have players, ordered by ID. A closed table counts, because its seats can still hold chips.
pub(super) async fn read_occupied_tables(
    database: &mut RecordReader,
    notes: &mut Vec<String>,
) -> Result<Vec<OccupiedTable>, ReadError> {
    let mut tables = Vec::new();
    let mut rows = database.latest_table_records();
    while let Some(LatestRecord { table, hand, row }) = rows.try_next().await? {
        let occupied = DecodedRecord::decode(table, row, notes).filter(|latest| latest.occupants().next().is_some());
        tables.extend(occupied.map(|latest| OccupiedTable { id: table, latest_hand: hand, latest }));
    }

    tables.sort_by_key(|table| table.id);
    Ok(tables)
}
