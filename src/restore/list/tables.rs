//! Reads and decodes the records of tables. A damaged record is skipped, with a note.

use std::collections::BTreeMap;

use futures_util::TryStreamExt as _;

use crate::engine::{Occupant, PlayerId};
use crate::ledger::{HandId, TableId};
use crate::record::TableRecord;
use crate::store::loss::{LatestRecord, ReadError, RecordReader, RecordRow};

/// A table's record, with the row that it was decoded from.
pub(super) struct DecodedRecord {
    pub row: RecordRow,
    pub record: TableRecord,
}

impl DecodedRecord {
    pub fn decode(table: TableId, row: RecordRow, notes: &mut Vec<String>) -> Option<DecodedRecord> {
        let Ok(record) = TableRecord::decode(&row.bytes) else {
            notes.push(format!(
                "record {} of table {table} is damaged. Check who has left that table, and what else has changed there",
                row.seq
            ));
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

/// A table of the restored database that can still change. A closed table counts while its seats hold chips.
pub(super) struct LiveTable {
    pub id: TableId,
    pub latest_hand: Option<HandId>,
    pub is_hand_open: bool,
    pub latest: DecodedRecord,
}

impl LiveTable {
    pub fn is_occupied(&self) -> bool {
        self.latest.occupants().next().is_some()
    }
}

/// Returns the tables ordered by ID.
pub(super) async fn read_live_tables(
    database: &mut RecordReader,
    notes: &mut Vec<String>,
) -> Result<Vec<LiveTable>, ReadError> {
    let mut tables = Vec::new();
    let mut rows = database.latest_table_records();
    while let Some(LatestRecord { table, hand, is_hand_open, row }) = rows.try_next().await? {
        let latest = DecodedRecord::decode(table, row, notes);
        let table = latest.map(|latest| LiveTable { id: table, latest_hand: hand, is_hand_open, latest });
        tables.extend(table.filter(|table| table.is_occupied() || !table.latest.record.state.closed));
    }

    tables.sort_by_key(|table| table.id);
    Ok(tables)
}

/// A table's records since the two databases diverged.
pub(super) struct Histories<'a> {
    pub table: &'a LiveTable,
    /// The restored database's records, from the last one that both databases have.
    pub kept: Vec<DecodedRecord>,
    /// The old database's records after that one.
    pub lost: Vec<DecodedRecord>,
}

/// Returns the histories of those `tables` whose latest record differs in the old database.
pub(super) async fn read_changed_tables<'a>(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    tables: &'a [LiveTable],
    notes: &mut Vec<String>,
) -> Result<Vec<Histories<'a>>, ReadError> {
    let mut changed: BTreeMap<TableId, &LiveTable> = tables.iter().map(|table| (table.id, table)).collect();
    let mut rows = old.latest_table_records();
    while let Some(LatestRecord { table, row, .. }) = rows.try_next().await? {
        if changed.get(&table).is_some_and(|live| live.latest.row.hash == row.hash) {
            changed.remove(&table);
        }
    }
    drop(rows);

    let mut histories = Vec::new();
    for table in changed.into_values() {
        let [kept, lost] = read_diverged_rows(old, restored, table)
            .await?
            .map(|rows| rows.into_iter().filter_map(|row| DecodedRecord::decode(table.id, row, notes)).collect());
        histories.push(Histories { table, kept, lost });
    }
    Ok(histories)
}

/// Returns the kept and the lost rows. This searches backwards for a record with the same hash in both databases. A
/// hash covers all earlier records, whereas the restored database reuses the sequence numbers of lost ones.
async fn read_diverged_rows(
    old: &mut RecordReader,
    restored: &mut RecordReader,
    table: &LiveTable,
) -> Result<[Vec<RecordRow>; 2], ReadError> {
    let mut depth = 0;
    loop {
        let first = table.latest.row.seq - depth;
        let (mut lost, mut kept) =
            tokio::try_join!(old.table_records(table.id, first), restored.table_records(table.id, first))?;

        let is_shared = |row: &RecordRow| {
            lost.binary_search_by_key(&row.seq, |other| other.seq).is_ok_and(|index| lost[index].hash == row.hash)
        };
        if let Some(shared) = kept.iter().rposition(is_shared) {
            lost.retain(|row| row.seq > kept[shared].seq);
            return Ok([kept.split_off(shared), lost]);
        }
        if first <= 1 {
            return Ok([kept, lost]);
        }
        depth = 2 * depth + 8;
    }
}
