//! Operations on all tables of a tournament: pausing, distributing its clock, and stopping its heartbeats.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;

use super::MAX_ATTEMPTS;
use super::clock_copy::{follow_play, read_clock, sync_table_clock, update_clock};
use super::staff::add_staff_record_once;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::{CachedTable, State};
use crate::dealer::view::{TableResponse, show};
use crate::engine::{Currencies, Micros, TableSettings, TableState, TournamentKey, Viewer};
use crate::ledger::TableId;
use crate::replay::PlayedTable;
use crate::store::staff::{StaffKind, StaffRecord, StaffRequest};
use crate::store::tournaments::ClockChange;
use crate::store::{LobbyFilter, Row, StoreError};

/// The number of tables to read per page.
const PAGE_SIZE: u32 = 25;
/// The number of tables whose clocks are updated concurrently. It is small because each update takes a database
/// connection away from play.
const MAX_CONCURRENT_COPIES: usize = 3;

#[doc(hidden)]
impl Dealer {
    /// Pauses or resumes the tournament that `table` belongs to. On success, all of the tournament's open tables have
    /// the updated clock.
    pub async fn pause_or_resume(
        &self,
        table: TableId,
        request: &StaffRequest,
    ) -> Result<(TableResponse, StaffRecord), DealerError> {
        let state = &*self.state;
        let key = {
            let _permit = state.permits.acquire_read().await?;
            state.snapshot(table).await?.table.state().settings.tournament_key()
        };
        let key = key.ok_or(DealerError::NotATournament(table))?;
        let record = add_staff_record_once(state, request, store_pause(state, &key, request)).await?;
        self.copy_clock_to_tables(&key).await.map_err(DealerError::after_commit)?;
        let cached = state.snapshot(table).await.map_err(DealerError::after_commit)?;
        Ok((show::table_view(state, &cached, &Viewer::Public).await.map_err(DealerError::after_commit)?, record))
    }

    /// Returns the settings of a new table, with `stops_in_outage` unless its tournament's open tables all lack that.
    pub(crate) async fn apply_outage_default(&self, settings: TableSettings) -> Result<TableSettings, DealerError> {
        let state = &*self.state;
        let Some(key) = settings.tournament_key() else { return Ok(settings) };
        if settings.stops_in_outage() {
            return Ok(settings);
        }

        let _permit = state.permits.acquire_read().await?;
        // Heartbeats show that a table has the setting, which saves the search in the usual case.
        let is_turned_off = read_clock(state, &key).await?.0.alive_at.is_none()
            && find_tournament_tables(state, &key, 1, &TableSettings::stops_in_outage).await?.is_empty()
            && !find_tournament_tables(state, &key, 1, &|table| !table.stops_in_outage()).await?.is_empty();
        Ok(if is_turned_off { settings } else { settings.with_stops_in_outage() })
    }

    /// Accounts for any outage, and copies the tournament's clock to each table that has an older version.
    pub(in crate::dealer) async fn copy_clock_to_tables(&self, key: &TournamentKey) -> Result<(), DealerError> {
        let version = update_clock(&self.state, key, &|clock, _| clock).await?.stops.version;
        let stale =
            find_tournament_tables(&self.state, key, usize::MAX, &|table| table.stops().version < version).await?;

        let mut result = Ok(());
        for tables in stale.chunks(MAX_CONCURRENT_COPIES) {
            let copies: Vec<_> = tables.iter().map(|id| catch_panic(Box::pin(sync_table_clock(self, *id)))).collect();
            for outcome in join_all(copies).await {
                match outcome {
                    Err(error) if error.is_outage() => return Err(error),
                    // Continue after an error, so that one failing table does not stop the others from being updated.
                    outcome => result = outcome.and(result),
                }
            }
        }
        result?;

        Ok(self.state.store.parts().clocks.mark_clock_copied(key, version).await?)
    }

    /// Stops a clock's heartbeats, unless an open table has `stops_in_outage`.
    pub(in crate::dealer) async fn stop_unneeded_heartbeats(&self, key: &TournamentKey) -> Result<(), DealerError> {
        let state = &*self.state;
        if !find_tournament_tables(state, key, 1, &TableSettings::stops_in_outage).await?.is_empty() {
            return Ok(());
        }
        update_clock(state, key, &|clock, now| clock.with_heartbeats(false, now)).await?;
        // A table that needs heartbeats may have been created in the meantime. Syncing that table's clock restarts
        // them.
        let created = find_tournament_tables(state, key, 1, &TableSettings::stops_in_outage).await?.pop();
        let Some(created) = created else { return Ok(()) };
        sync_table_clock(self, created).await.map(drop)
    }

    /// Attaches a table with new settings to its tournament's clock. This runs after the settings are committed, so
    /// that a concurrent pause is never missed: either the pause updates this table, or this call sees the pause.
    pub(super) async fn attach_to_tournament_clock(
        &self,
        cached: Arc<CachedTable>,
    ) -> Result<Arc<CachedTable>, DealerError> {
        let Some(key) = cached.table.state().clock_key() else { return Ok(cached) };
        if !cached.table.state().settings.stops_in_outage() && read_clock(&self.state, &key).await?.0.alive_at.is_some()
        {
            self.stop_unneeded_heartbeats(&key).await?;
        }
        sync_table_clock(self, cached.id).await
    }
}

async fn store_pause(state: &State, key: &TournamentKey, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
    for _ in 0..MAX_ATTEMPTS {
        let (old, now) = read_clock(state, key).await?;
        let current = follow_play(state, old, now).await?;
        let new = if request.kind == StaffKind::Pause { current.pause(now) } else { current.resume(now) };

        // Write the clock even if it is unchanged. Otherwise the latest staff record could contradict the clock.
        match state.store.parts().clocks.change_clock_as_staff(ClockChange { key, old, new }, request).await {
            Err(StoreError::Conflict) => {}
            stored => return stored,
        }
    }
    Err(StoreError::Busy)
}

/// Finds the tables that follow this clock and satisfy `test`, stopping once there are at least `enough`. An unreadable
/// table in the same currency is included, because it might match.
async fn find_tournament_tables(
    state: &State,
    key: &TournamentKey,
    enough: usize,
    test: &(dyn Fn(&TableSettings) -> bool + Sync),
) -> Result<Vec<TableId>, StoreError> {
    let select = |id, table: Option<TableState>| {
        table.is_none_or(|table| table.clock_key().as_ref() == Some(key) && test(&table.settings)).then_some(id)
    };
    scan_open_tables(state, Currencies::One(key.currency.clone()), enough, &select).await
}

/// Lists the tournaments that have a readable open table.
pub(super) async fn list_open_tournaments(state: &State) -> Result<BTreeSet<TournamentKey>, StoreError> {
    let keys = scan_open_tables(state, Currencies::All, usize::MAX, &|_, table| table?.clock_key()).await?;
    Ok(BTreeSet::from_iter(keys))
}

/// Collects what `select` returns for each open table, until there are at least `enough` results. The state of an
/// unreadable table is `None`.
async fn scan_open_tables<T>(
    state: &State,
    currencies: Currencies,
    enough: usize,
    select: &(dyn Fn(TableId, Option<TableState>) -> Option<T> + Sync),
) -> Result<Vec<T>, StoreError> {
    let filter = LobbyFilter { currencies, ..LobbyFilter::default() };
    let mut found = Vec::new();
    let mut before = None::<(Micros, TableId)>;

    loop {
        let page = state.store.lobby(&filter, before, PAGE_SIZE).await?;
        before = page.get(PAGE_SIZE as usize - 1).map(|last| last.key);
        for Row { key: (_, id), row } in page {
            let record = row.ok().and_then(|listed| PlayedTable::read(id, &listed.record, listed.previous).ok());
            found.extend(select(id, record.map(|record| record.state)));
        }

        if before.is_none() || found.len() >= enough {
            return Ok(found);
        }
    }
}
