//! Queries for the current state of tables, for their changes, and for the lobby.

use std::sync::Arc;

use tokio::task::yield_now;

use super::attribution::Attribution;
use super::table_reader::TableReader;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::{TableResponse, guests, show};
use crate::engine::{PlayerId, TableState, Viewer};
use crate::ledger::{Seq, TableId};
use crate::record::{Micros, TableRecord};
use crate::replay::PlayedTable;
use crate::store::{ListedTable, LobbyFilter, Row};
use crate::telemetry::LineClass;

/// The number of tables read per batch when listing. Other calls get to run between batches.
const BATCH: u32 = 25;

/// A page of the lobby ends early once this many tables have been skipped. For example, a tournament table is skipped
/// if its stakes do not match the filter.
const MAX_SKIPPED: u32 = 2_000;

#[doc(hidden)]
impl Dealer {
    /// Returns the current state of a table, with its latest hand as this viewer may see it.
    ///
    /// # Errors
    /// If the table is unknown or cannot be read.
    pub async fn table(&self, table: TableId, viewer: &Viewer) -> Result<TableResponse, DealerError> {
        let _permit = self.state.permits.acquire_read().await?;
        let cached = self.state.snapshot(table).await?;
        guests::check_table_access(&cached, viewer)?;
        self.state.take_over_expired_turn(&cached);
        show::table_view(&self.state, &cached, viewer).await
    }

    pub(crate) async fn is_seated(&self, table: TableId, player: &PlayerId) -> Result<bool, DealerError> {
        let _permit = self.state.permits.acquire_read().await?;
        Ok(self.state.snapshot(table).await?.table.seat_of(player).is_some())
    }

    /// Returns a page of the lobby, newest table first.
    ///
    /// A table with damaged records is logged and omitted, so that it does not block the rest of the list.
    /// [`Dealer::table`] returns the error for such a table.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<LobbyCursor>,
        limit: u32,
    ) -> Result<Lobby, DealerError> {
        Ok(self.lobby_page(filter, before, limit, self.time()).await?.0)
    }

    /// Like [`Dealer::lobby`], but uses the tournament levels at `now`, and also returns the damaged tables that were
    /// omitted.
    pub(crate) async fn lobby_page(
        &self,
        filter: &LobbyFilter,
        before: Option<LobbyCursor>,
        limit: u32,
        now: Micros,
    ) -> Result<(Lobby, Vec<TableId>), DealerError> {
        let mut lobby = Lobby { tables: Vec::new(), next: before };
        let mut damaged = Vec::new();
        let mut room_left = limit;
        let mut skipped = 0;

        while room_left > 0 && skipped < MAX_SKIPPED {
            // The more rows have been skipped, the more extra rows are read to make up for further skips.
            let batch_size = room_left.saturating_add(skipped).min(BATCH);
            let rows = {
                let _permit = self.state.permits.acquire_read().await?;
                self.state.store.lobby(filter, lobby.next, batch_size).await?
            };

            // Decoding is slow, so let other calls run first.
            yield_now().await;
            let is_last_batch = rows.len() < batch_size as usize;
            for Row { key: (at, id), row } in rows {
                if room_left == 0 {
                    return Ok((lobby, damaged));
                }

                lobby.next = Some((at, id));
                match row.map_err(DealerError::from).and_then(|listed| self.decode_listed_table(id, &listed, now)) {
                    Ok(table) if matches_stakes(filter, &table, now) && is_visible(filter, &table) => {
                        lobby.tables.push((id, table));
                        room_left -= 1;
                    }
                    Ok(_) => skipped += 1,
                    Err(error) => {
                        if LineClass::Storage.admit("TABLE_UNREADABLE", &id.to_string()) {
                            tracing::error!(table = %id, %error, "omitting an unreadable table from the list");
                        }
                        damaged.push(id);
                        room_left -= 1;
                    }
                }
            }

            if is_last_batch {
                return Ok((Lobby { next: None, ..lobby }, damaged));
            }
        }

        Ok((lobby, damaged))
    }

    fn decode_listed_table(&self, id: TableId, listed: &ListedTable, now: Micros) -> Result<TableState, DealerError> {
        let record = PlayedTable::read(id, &listed.record, listed.previous);
        let mut table = record.map_err(|why| DealerError::from_table_error(id, &why))?.state;
        self.state.clocks.apply_pending_outage(&mut table, now);
        Ok(table)
    }
}

/// Returns whether the small bet of the table's next hand is within the filter's range.
fn matches_stakes(filter: &LobbyFilter, table: &TableState, now: Micros) -> bool {
    let of_level = table.settings.tournament.as_ref().and_then(|it| it.next_stakes(now));
    let bet = of_level.unwrap_or(table.settings.hand.stakes).small_bet();
    filter.min_small_bet.is_none_or(|least| bet >= least) && filter.max_small_bet.is_none_or(|most| bet <= most)
}

/// Returns whether the filter's viewer may see the table. The store has already filtered out other players' private
/// tables, based on a database column, but only the record is authoritative.
fn is_visible(filter: &LobbyFilter, table: &TableState) -> bool {
    filter.viewer.as_ref().is_none_or(|player| table.is_visible_to(player))
}

/// The sort key of a table in the lobby: the time it was stored, and its ID.
pub type LobbyCursor = (Micros, TableId);

/// A page of the lobby.
#[derive(Clone, Debug)]
pub struct Lobby {
    /// The tables, newest first.
    pub tables: Vec<(TableId, TableState)>,
    /// The key after which the next page begins, or `None` on the last page.
    pub next: Option<LobbyCursor>,
}

pub(crate) struct ListedChange {
    pub seq: Seq,
    pub record: Arc<TableRecord>,
    /// The previous record, if it is readable.
    pub previous: Option<Arc<TableRecord>>,
    pub actor: Attribution,
}

#[derive(Default)]
pub(crate) struct ChangePage {
    /// The changes, newest first.
    pub changes: Vec<ListedChange>,
    pub damaged: Vec<Seq>,
    /// The first record of the next page.
    pub next: Option<Seq>,
}

impl Dealer {
    /// Reads the records of a table backwards, starting at `from` or at the newest one.
    pub(crate) async fn table_changes(
        &self,
        table: TableId,
        from: Option<Seq>,
        limit: u32,
    ) -> Result<ChangePage, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let last = self.state.store.position(table, None).await?.ok_or(DealerError::TableUnknown(table))?.table.seq;

        let mut reader = TableReader::new(&*self.state.store);
        let mut page = ChangePage::default();
        for number in (1..=from.unwrap_or(last).0.min(last.0)).rev().take(limit as usize) {
            let seq = Seq(number);
            page.next = (number > 1).then_some(Seq(number - 1));
            let Some(record) = reader.read_record(table, number).await? else {
                page.damaged.push(seq);
                continue;
            };

            let actor = reader.attribute_table_change(table, seq, &record).await?;
            let previous = reader.read_record(table, number - 1).await?;
            page.changes.push(ListedChange { seq, record, previous, actor });
        }

        Ok(page)
    }
}
