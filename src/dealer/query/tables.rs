//! The present state of tables, and the lobby.

use tokio::task::yield_now;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::{TableAnswer, show};
use crate::engine::{TableState, Viewer};
use crate::ledger::TableId;
use crate::record::Micros;
use crate::replay::PlayedTable;
use crate::store::{ListedTable, LobbyFilter, Row};

/// How many tables of a list are read at once. Between two batches, other calls go first.
const BATCH: u32 = 25;

impl Dealer {
    /// The present state of a table, with its latest hand as this viewer may see it.
    ///
    /// # Errors
    /// If it is unknown or cannot be read.
    pub async fn table(&self, table: TableId, viewer: &Viewer) -> Result<TableAnswer, DealerError> {
        let _permit = self.state.permits.read().await?;
        let cached = self.state.snapshot(table).await?;
        show::table(&self.state, &cached, viewer).await
    }

    /// A page of the lobby, newest table first.
    ///
    /// A table whose records are damaged is left out and logged, so that it does not hide the tables behind it.
    /// [`Dealer::table`] says what is wrong with it.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn lobby(&self, filter: &LobbyFilter, before: Option<Place>, limit: u32) -> Result<Lobby, DealerError> {
        let (mut tables, mut last, mut left) = (Vec::new(), before, limit);
        while left > 0 {
            let batch = left.min(BATCH);
            let rows = {
                let _permit = self.state.permits.read().await?;
                self.state.store.lobby(filter, last, batch).await?
            };
            // Decoding takes a while, so other calls go first.
            yield_now().await;
            let is_last = rows.len() < batch as usize;
            for Row { key: (at, key), row } in rows {
                last = Some((at, key));
                let read = row.map_err(DealerError::from).and_then(|listed: ListedTable| {
                    let record = PlayedTable::read(key, &listed.record, listed.previous);
                    record.map_err(|why| DealerError::bad_table(key, &why))
                });
                match read {
                    Ok(record) => tables.push((key, record.state)),
                    Err(error) => tracing::error!(table = %key, %error, "a table cannot be listed"),
                }
            }
            if is_last {
                return Ok(Lobby { tables, next: None });
            }
            left -= batch;
        }
        Ok(Lobby { tables, next: last })
    }
}

/// The sort key of a table in the lobby: when it was stored, and its id.
pub type Place = (Micros, TableId);

/// A page of the lobby.
#[derive(Clone, Debug)]
pub struct Lobby {
    /// Newest first.
    pub tables: Vec<(TableId, TableState)>,
    /// The next page begins after this key. `None` after the last page.
    pub next: Option<Place>,
}
