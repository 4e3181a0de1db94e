//! Tournament clocks in SQLite. They use the writer's connection, so that a slow list cannot delay a heartbeat.

use async_trait::async_trait;
use sqlx::query::{Query, QueryAs};
use sqlx::{query, query_as};

use super::SqliteStore;
use crate::engine::{Micros, TournamentClock, TournamentKey};
use crate::store::StoreError;
use crate::store::staff::{StaffRecord, StaffRequest};
use crate::store::tournaments::{BEAT, ClockChange, ClockStore, MARK_COPIED, SWAP, StoredClock, clocks_of, select};

#[async_trait]
impl ClockStore for SqliteStore {
    async fn clocks(&self, key: Option<&TournamentKey>) -> Result<Vec<StoredClock>, StoreError> {
        let select = match key {
            Some(key) => query_as(select(true, "NULL")).bind(key.currency.to_string()).bind(key.start.0),
            None => query_as(select(false, "NULL")),
        };
        clocks_of(self.connection.lock().await.rows(select).await?, key.is_some())
    }

    async fn change_clock(&self, change: ClockChange<'_>) -> Result<bool, StoreError> {
        let swap = query_as::<_, (i64,)>(SWAP).bind(change.key.currency.to_string());
        let swap = change.numbers().into_iter().fold(swap, QueryAs::bind);
        Ok(!self.connection.lock().await.rows(swap).await?.is_empty())
    }

    async fn change_clock_for(
        &self,
        change: ClockChange<'_>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        let swap = change.numbers().into_iter().fold(query(SWAP).bind(change.key.currency.to_string()), Query::bind);
        self.add_staff_record_after(vec![swap], request).await
    }

    async fn beat_clocks(&self, now: Micros) -> Result<(), StoreError> {
        let beat = query_as::<_, ()>(BEAT).bind(now.0).bind(TournamentClock::MAX_GAP);
        self.connection.lock().await.rows(beat).await.map(drop)
    }

    async fn mark_copied(&self, key: &TournamentKey, version: u32) -> Result<(), StoreError> {
        let mark = query_as::<_, ()>(MARK_COPIED).bind(key.currency.to_string()).bind(key.start.0);
        self.connection.lock().await.rows(mark.bind(i64::from(version))).await.map(drop)
    }
}
