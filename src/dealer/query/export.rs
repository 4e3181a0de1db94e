//! Exports: all hands that are over, in the order in which they ended. So open hands cost nothing, and no hand appears
//! behind the cursor of an export.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::histories::HandHistory;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::{Micros, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::TableRecord;
use crate::store::{HandEnd, HandQuery};

/// How many hands are read at one time.
const PAGE: usize = 20;

/// How many hands are searched at one time.
const SEARCH: u32 = 1_000;

/// How many names of tables are remembered.
const NAMES: usize = 10_000;

/// The records of a hand stay in the database for at least so long, in microseconds: 30 days.
const KEPT: i64 = 30 * 24 * 60 * 60 * 1_000_000;

/// An export in progress.
#[derive(Clone, Debug)]
pub struct Export {
    query: HandQuery,
    viewer: Viewer,
    /// The last hand that was exported.
    cursor: HandEnd,
    /// The number of the last end that this export includes. `None` before the first page.
    until: Option<u64>,
    /// Hands that were found, and come next.
    found: VecDeque<HandEnd>,
    /// What people call the tables.
    names: BTreeMap<TableId, Arc<str>>,
    is_over: bool,
}

impl Export {
    /// The viewer.
    pub const fn viewer(&self) -> &Viewer {
        &self.viewer
    }

    /// Where the next export can continue.
    pub const fn place(&self) -> HandEnd {
        self.cursor
    }
}

impl Dealer {
    /// Begins an export, or continues one from its cursor. It includes all hands that are over at its first page.
    pub fn begin_export(&self, query: HandQuery, viewer: Viewer, from: HandEnd) -> Export {
        let (found, names) = (VecDeque::new(), BTreeMap::new());
        Export { query, viewer, cursor: from, until: None, found, names, is_over: false }
    }

    /// The next hands of an export, as its viewer may see them. A page can be empty. `None` after the last one.
    ///
    /// An export ends early before a hand that its viewer has to wait for as a spectator.
    ///
    /// # Errors
    /// If the store fails, a hand cannot be read, or the record does not contain the cursor that the export began at.
    pub async fn export_page(&self, export: &mut Export) -> Result<Option<Vec<HandHistory>>, DealerError> {
        if export.is_over {
            return Ok(None);
        }
        let _permit = self.state.permits.read().await?;
        let until = if let Some(until) = export.until {
            until
        } else {
            self.check_export_cursor(export.cursor).await?;
            *export.until.insert(self.state.store.last_end().await?)
        };
        if export.found.is_empty() {
            export.found = self.state.store.ends(&export.query, export.cursor.number, until, SEARCH).await?.into();
        }
        let page: Vec<HandEnd> = export.found.drain(..export.found.len().min(PAGE)).collect();
        export.is_over = page.is_empty();
        let ids: Vec<HandId> = page.iter().map(|end| end.hand).collect();
        let mut records: BTreeMap<_, _> = self.state.store.records_of(&ids).await?.into_iter().collect();
        let mut hands = Vec::with_capacity(page.len());
        for end in page {
            // Archived hands are left out.
            if let Some(records) = records.remove(&end.hand) {
                match self.history_of(end.hand, &records, Duration::ZERO, &export.viewer).await {
                    Err(DealerError::HandUnknown(_)) => {
                        export.is_over = true;
                        break;
                    }
                    history => {
                        let history = history?;
                        let table_name = self.table_name(export, history.hand.table).await?;
                        hands.push(HandHistory { table_name, ..history });
                    }
                }
            }
            export.cursor = end;
        }
        Ok(Some(hands))
    }

    /// What people call a table now.
    async fn table_name(&self, export: &mut Export, table: TableId) -> Result<Arc<str>, DealerError> {
        if let Some(name) = export.names.get(&table) {
            return Ok(Arc::clone(name));
        }
        let stored = self.state.store.table(table).await?.ok_or(DealerError::TableUnknown(table))?;
        let name = TableRecord::decode(&stored.record.bytes)?.state.settings.display_name;
        if export.names.len() >= NAMES {
            export.names.clear();
        }
        export.names.insert(table, Arc::clone(&name));
        Ok(name)
    }

    /// After a failover, the database may have lost the last exported hand, and another one can have its number.
    async fn check_export_cursor(&self, cursor: HandEnd) -> Result<(), DealerError> {
        let began = cursor.hand.began_at();
        if cursor == HandEnd::default() || began.0 < self.state.now().0 - KEPT {
            return Ok(());
        }
        let query = HandQuery { from: Some(began), until: Some(Micros(began.0 + 1000)), ..HandQuery::default() };
        let found = self.state.store.ends(&query, cursor.number.saturating_sub(1), cursor.number, 1).await?;
        if found == [cursor] { Ok(()) } else { Err(DealerError::PlaceUnknown) }
    }
}
