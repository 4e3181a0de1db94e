//! Replays a table from its records.

use super::{InvalidRecord, PlayedHand, check_chain};
use crate::engine::{Stops, Table, TableEvent};
use crate::ledger::TableId;
use crate::record::{ChainedRecord, Stream, TableRecord, Tip};

/// A table that was rebuilt from its records.
#[derive(Clone, Debug)]
pub struct PlayedTable {
    /// The ID of the table.
    pub id: TableId,
    /// The table's settings, players, chips and latest hand.
    pub table: Table,
    /// The number and hash of the table's last record.
    pub tip: Tip,
}

impl PlayedTable {
    /// Verifies and decodes one table record. Each record holds the table's whole state, so earlier records are not
    /// needed. `previous` is the tip before the record.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record was modified, does not follow `previous`, or cannot be decoded.
    pub fn read(id: TableId, sealed: &ChainedRecord, previous: Tip) -> Result<TableRecord, InvalidRecord> {
        check_chain(sealed, &Stream::Table(id), previous)?;
        TableRecord::decode(&sealed.bytes).map_err(|why| InvalidRecord::unread(sealed.seq, &why))
    }

    /// Starts a replay from a table's first record, and returns the table and the decoded record.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not create the table.
    pub fn begin(id: TableId, first: &ChainedRecord) -> Result<(PlayedTable, TableRecord), InvalidRecord> {
        let record = PlayedTable::read(id, first, Tip::default())?;
        let table = Table::new(record.state.settings.with_clock_stops(Stops::default()), record.origin.at);
        if record.event != TableEvent::TableCreated || record.state != *table.state() {
            return Err(InvalidRecord::new(first.seq, &"it does not create the table"));
        }
        Ok((PlayedTable { id, table, tip: first.tip() }, record))
    }

    /// Applies the next record, and returns it decoded.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not follow from the earlier ones. The table must then be discarded.
    pub fn take(&mut self, sealed: &ChainedRecord) -> Result<TableRecord, InvalidRecord> {
        let record = PlayedTable::read(self.id, sealed, self.tip)?;
        self.table.apply(&record.event, record.origin.at).map_err(|why| InvalidRecord::new(sealed.seq, &why))?;
        if *self.table.state() != record.state {
            return Err(InvalidRecord::new(sealed.seq, &"the table in it is not the one that its event leads to"));
        }
        self.tip = sealed.tip();
        Ok(record)
    }

    /// Applies the table's next hand. The replay must have applied exactly those table records that precede the hand's
    /// deal.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the hand does not start from the table's current state.
    pub fn take_hand(&mut self, played: &PlayedHand) -> Result<(), InvalidRecord> {
        let first = crate::ledger::Seq(1);
        if (played.start.table, played.start.table_tip) != (self.id, self.tip) {
            return Err(InvalidRecord::new(first, &"it does not begin with the latest record of its table"));
        }
        if played.hand.opening().level != self.table.level_number(played.log.began_at) {
            return Err(InvalidRecord::new(first, &"it is not played at the level that held when it was dealt (R43)"));
        }
        self.table.take_hand(played.hand.clone()).map_err(|why| InvalidRecord::new(first, &why))
    }
}
