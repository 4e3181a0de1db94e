//! The Postgres store, as the owner of the schema uses it.

use std::sync::Arc;

use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::database::{Database, run};

use super::Shared;

pub(super) async fn fresh() -> (Shared, Database) {
    let database = Database::fresh().await;
    // The suite makes deposits too. Postgres fails if two sessions do this at once.
    run(&Database::server(), "BEGIN; SELECT pg_advisory_xact_lock(1); GRANT razz_cashier TO owner; COMMIT").await;
    let store = PostgresStore::open(PostgresSettings::new(&database.owner())).await.expect("a store");
    (Arc::new(store), database)
}
