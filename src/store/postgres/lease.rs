//! Stores the platform's lease.

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::query_as;

use super::PostgresStore;
use super::clock::NOW_MICROS;
use crate::engine::{Lease, Micros};
use crate::store::interface::{LeaseStore, StoreError};
use crate::store::shared::lease::{SWAP_LEASE, build_extension, build_lease_query, decode_lease, swap_parameters};
use crate::world::Stopwatch;

#[async_trait]
impl LeaseStore for PostgresStore {
    async fn read_lease(&self, _: Micros) -> Result<(Lease, Micros), StoreError> {
        let round_trip = Stopwatch::start();
        let (lease, now) = decode_lease(self.pool.read(|| query_as(build_lease_query(NOW_MICROS))).await?)?;
        // A lapse has the database's time, and a turn has this dealer's estimate of it. If the database's clock was set
        // back and the estimate was not, the lapse would seem to have ended before the turn began.
        self.clock.set_from_database_time(now, round_trip);
        Ok((lease, now))
    }

    async fn extend_lease(&self, _: Micros) -> Result<bool, StoreError> {
        Ok(!self.shares.lease.write(query_as::<_, (i64,)>(build_extension(NOW_MICROS))).await?.is_empty())
    }

    async fn change_lease(&self, old: Lease, new: Lease) -> Result<bool, StoreError> {
        let swap = swap_parameters(old, new).into_iter().fold(query_as::<_, (i64,)>(SWAP_LEASE), QueryAs::bind);
        Ok(!self.shares.lease.write(swap).await?.is_empty())
    }
}
