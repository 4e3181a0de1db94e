//! The present state of tables, and the lobby.

use tokio::task::yield_now;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::{TableAnswer, guests, show};
use crate::engine::{TableState, Viewer};
use crate::ledger::TableId;
use crate::record::Micros;
use crate::replay::PlayedTable;
use crate::store::{ListedTable, LobbyFilter, Row};

/// How many tables of a list are read at once. Between two batches, other calls go first.
const BATCH: u32 = 25;

/// After so many tournament tables with other stakes, a page ends early.
const MAX_SKIPPED: u32 = 2_000;

impl Dealer {
    /// The present state of a table, with its latest hand as this viewer may see it.
    ///
    /// # Errors
    /// If it is unknown or cannot be read.
    pub async fn table(&self, table: TableId, viewer: &Viewer) -> Result<TableAnswer, DealerError> {
        let _permit = self.state.permits.read().await?;
        let cached = self.state.snapshot(table).await?;
        guests::check_table(&cached, viewer)?;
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
        Ok(self.lobby_page(filter, before, limit, self.time()).await?.0)
    }

    /// As [`Dealer::lobby`] with the levels of `now`, and with the damaged tables that the page leaves out.
    pub(crate) async fn lobby_page(
        &self,
        filter: &LobbyFilter,
        before: Option<Place>,
        limit: u32,
        now: Micros,
    ) -> Result<(Lobby, Vec<TableId>), DealerError> {
        let (mut lobby, mut damaged) = (Lobby { tables: Vec::new(), next: before }, Vec::new());
        let (mut left, mut skipped) = (limit, 0);
        // The store has left out the private tables of others. But the record counts, not its copy in a column.
        let is_visible = |table: &TableState| filter.viewer.as_ref().is_none_or(|player| table.admits(player));
        while left > 0 && skipped < MAX_SKIPPED {
            let batch = left.saturating_add(skipped).min(BATCH);
            let rows = {
                let _permit = self.state.permits.read().await?;
                self.state.store.lobby(filter, lobby.next, batch).await?
            };
            // Decoding takes a while, so other calls go first.
            yield_now().await;
            let is_last = rows.len() < batch as usize;
            for Row { key: (at, key), row } in rows {
                if left == 0 {
                    return Ok((lobby, damaged));
                }
                lobby.next = Some((at, key));
                let read = row.map_err(DealerError::from).and_then(|listed: ListedTable| {
                    let record = PlayedTable::read(key, &listed.record, listed.previous);
                    let mut record = record.map_err(|why| DealerError::bad_table(key, &why))?;
                    self.state.clocks.show_outage(&mut record.state, now);
                    Ok(record)
                });
                match read {
                    Ok(record) if has_stakes(filter, &record.state, now) && is_visible(&record.state) => {
                        lobby.tables.push((key, record.state));
                    }
                    Ok(_) => {
                        skipped += 1;
                        continue;
                    }
                    Err(error) => {
                        tracing::error!(table = %key, %error, "a table cannot be listed");
                        damaged.push(key);
                    }
                }
                left -= 1;
            }
            if is_last {
                return Ok((Lobby { next: None, ..lobby }, damaged));
            }
        }
        Ok((lobby, damaged))
    }
}

/// Whether the next hand of a table would have a small bet that the filter asks for.
fn has_stakes(filter: &LobbyFilter, table: &TableState, now: Micros) -> bool {
    let of_level = table.settings.tournament.as_ref().and_then(|it| it.next_stakes(now));
    let bet = of_level.unwrap_or(table.settings.hand.stakes).small_bet();
    filter.min_small_bet.is_none_or(|least| bet >= least) && filter.max_small_bet.is_none_or(|most| bet <= most)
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
