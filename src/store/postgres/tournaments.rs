//! Stores tournament clocks. These statements use the gameplay connections, so that a slow list cannot delay a
//! heartbeat.

use async_trait::async_trait;
use sqlx::query::{Query, QueryAs};
use sqlx::{query, query_as};

use super::PostgresStore;
use super::clock::NOW_MICROS;
use crate::engine::{Micros, TournamentClock, TournamentKey};
use crate::store::interface::StoreError;
use crate::store::interface::staff::{StaffRecord, StaffRequest};
use crate::store::interface::tournaments::{ClockChange, ClockStore, StoredClock};
use crate::store::shared::tournaments::{MARK_COPIED, RECORD_HEARTBEAT, SWAP_CLOCK, build_clocks_query, decode_clocks};

#[async_trait]
impl ClockStore for PostgresStore {
    async fn clocks(&self, key: Option<&TournamentKey>) -> Result<Vec<StoredClock>, StoreError> {
        let select = || match key {
            Some(key) => {
                query_as(build_clocks_query(true, NOW_MICROS)).bind(key.currency.to_string()).bind(key.start.0)
            }
            None => query_as(build_clocks_query(false, NOW_MICROS)),
        };
        decode_clocks(self.pool.read(select).await?, key.is_some())
    }

    async fn change_clock(&self, change: ClockChange<'_>) -> Result<bool, StoreError> {
        let swap = query_as::<_, (i64,)>(SWAP_CLOCK).bind(change.key.currency.to_string());
        let swap = change.to_sql_parameters().into_iter().fold(swap, QueryAs::bind);
        Ok(!self.pool.write(swap).await?.is_empty())
    }

    async fn change_clock_as_staff(
        &self,
        change: ClockChange<'_>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        let swap = change
            .to_sql_parameters()
            .into_iter()
            .fold(query(SWAP_CLOCK).bind(change.key.currency.to_string()), Query::bind);
        self.write_with_staff_record(vec![swap], request).await
    }

    async fn record_heartbeats(&self, now: Micros) -> Result<(), StoreError> {
        let heartbeat = query_as::<_, ()>(RECORD_HEARTBEAT).bind(now.0).bind(TournamentClock::MAX_GAP);
        // Serialise heartbeats, because two dealers could otherwise lock the rows in different orders and deadlock.
        let lock = query("SELECT pg_advisory_xact_lock(hashtext('razz_tournament_clocks'))");
        self.pool.write_with_preconditions(vec![lock], heartbeat).await.map(drop)
    }

    async fn mark_clock_copied(&self, key: &TournamentKey, version: u32) -> Result<(), StoreError> {
        let mark = query_as::<_, ()>(MARK_COPIED).bind(key.currency.to_string()).bind(key.start.0);
        self.pool.write(mark.bind(i64::from(version))).await.map(drop)
    }
}
