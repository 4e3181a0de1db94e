//! A table, replayed from its records.

use super::{PlayedHand, Wrong, check_chain};
use crate::engine::{Stops, Table, TableEvent};
use crate::ledger::TableId;
use crate::record::{Sealed, Stream, TableRecord, Tip};

/// A table as its records leave it.
#[derive(Clone, Debug)]
pub struct PlayedTable {
    /// The table.
    pub id: TableId,
    /// Its settings, players, chips and latest hand.
    pub table: Table,
    /// Its last record.
    pub tip: Tip,
}

impl PlayedTable {
    /// Reads one record of a table. It holds the whole table, so the records before are not needed. `previous` is the
    /// tip before it.
    ///
    /// # Errors
    /// [`Wrong`] if its bytes were changed.
    pub fn read(id: TableId, sealed: &Sealed, previous: Tip) -> Result<TableRecord, Wrong> {
        check_chain(sealed, &Stream::Table(id), previous)?;
        TableRecord::decode(&sealed.bytes).map_err(|why| Wrong::unread(sealed.seq, &why))
    }

    /// A table after its first record.
    ///
    /// # Errors
    /// [`Wrong`] if the record does not create the table.
    pub fn begin(id: TableId, first: &Sealed) -> Result<(PlayedTable, TableRecord), Wrong> {
        let record = PlayedTable::read(id, first, Tip::default())?;
        let table = Table::new(record.state.settings.with_stops(Stops::default()), record.origin.at);
        if record.event != TableEvent::TableCreated || record.state != *table.state() {
            return Err(Wrong::new(first.seq, &"it does not create the table"));
        }
        Ok((PlayedTable { id, table, tip: first.tip() }, record))
    }

    /// Adds the next record.
    ///
    /// # Errors
    /// [`Wrong`] if it does not follow from the records before. Then the table must be dropped.
    pub fn take(&mut self, sealed: &Sealed) -> Result<TableRecord, Wrong> {
        let record = PlayedTable::read(self.id, sealed, self.tip)?;
        self.table.apply(&record.event, record.origin.at).map_err(|why| Wrong::new(sealed.seq, &why))?;
        if *self.table.state() != record.state {
            return Err(Wrong::new(sealed.seq, &"the table in it is not the one that its event leads to"));
        }
        self.tip = sealed.tip();
        Ok(record)
    }

    /// Adds the next hand. All table records that were made before it must have been taken, and none that came later.
    ///
    /// # Errors
    /// [`Wrong`] if the hand does not begin with this table.
    pub fn take_hand(&mut self, played: &PlayedHand) -> Result<(), Wrong> {
        let first = crate::ledger::Seq(1);
        if (played.start.table, played.start.table_tip) != (self.id, self.tip) {
            return Err(Wrong::new(first, &"it does not begin with the latest record of its table"));
        }
        if played.hand.opening().level != self.table.level_number(played.log.began_at) {
            return Err(Wrong::new(first, &"it is not played at the level that held when it was dealt (R43)"));
        }
        self.table.take_hand(played.hand.clone()).map_err(|why| Wrong::new(first, &why))
    }
}
