//! The SQL for the platform's lease. In each builder, `now` is the store's expression for the time.

use sqlx::AssertSqlSafe;

use crate::engine::{Lease, Micros};
use crate::store::interface::StoreError;

pub(in crate::store) type LeaseRow = (Option<i64>, Option<i64>, i64);

/// Compares and swaps the lease. The parameters are those of [`swap_parameters`]. Returns one row on success.
pub(in crate::store) const SWAP_LEASE: &str = "INSERT INTO platform_lease AS stored VALUES (1, $1, $2) \
    ON CONFLICT (only_row) DO UPDATE SET renewed_at = $1, unbroken_since = $2 \
    WHERE stored.renewed_at IS NOT DISTINCT FROM $3 AND stored.unbroken_since IS NOT DISTINCT FROM $4 \
    RETURNING only_row";

pub(in crate::store) fn swap_parameters(old: Lease, new: Lease) -> [Option<i64>; 4] {
    [new.renewed_at, new.unbroken_since, old.renewed_at, old.unbroken_since].map(|time| time.map(|time| time.0))
}

/// Builds a query that returns one [`LeaseRow`], even if the table is empty.
pub(in crate::store) fn build_lease_query(now: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!("SELECT max(renewed_at), max(unbroken_since), {now} FROM platform_lease"))
}

/// Builds the statement that renews a lease which has not lapsed. It returns one row on success.
pub(in crate::store) fn build_extension(now: &str) -> AssertSqlSafe<String> {
    let term = Lease::TERM;
    AssertSqlSafe(format!(
        "UPDATE platform_lease SET renewed_at = {now} \
         WHERE renewed_at BETWEEN {now} - {term} AND {now} + {term} RETURNING only_row"
    ))
}

pub(in crate::store) fn decode_lease(mut rows: Vec<LeaseRow>) -> Result<(Lease, Micros), StoreError> {
    let (renewed_at, unbroken_since, now) =
        rows.pop().ok_or_else(|| StoreError::Corrupt("the query of platform_lease returned no row".to_owned()))?;
    Ok((Lease { renewed_at: renewed_at.map(Micros), unbroken_since: unbroken_since.map(Micros) }, Micros(now)))
}
