//! The platform's lease in SQLite. It uses the writer's connection, so that a slow list cannot delay a renewal.

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::query_as;

use super::SqliteStore;
use crate::engine::{Lease, Micros};
use crate::store::interface::{LeaseStore, StoreError};
use crate::store::shared::lease::{SWAP_LEASE, build_extension, build_lease_query, decode_lease, swap_parameters};

#[async_trait]
impl LeaseStore for SqliteStore {
    async fn read_lease(&self, now: Micros) -> Result<(Lease, Micros), StoreError> {
        decode_lease(self.connection.lock().await.fetch_rows(query_as(build_lease_query("$1")).bind(now.0)).await?)
    }

    async fn extend_lease(&self, now: Micros) -> Result<bool, StoreError> {
        let extension = query_as::<_, (i64,)>(build_extension("$1")).bind(now.0);
        Ok(!self.connection.lock().await.fetch_rows(extension).await?.is_empty())
    }

    async fn change_lease(&self, old: Lease, new: Lease) -> Result<bool, StoreError> {
        let swap = swap_parameters(old, new).into_iter().fold(query_as::<_, (i64,)>(SWAP_LEASE), QueryAs::bind);
        Ok(!self.connection.lock().await.fetch_rows(swap).await?.is_empty())
    }
}
