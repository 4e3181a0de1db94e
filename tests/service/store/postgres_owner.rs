//! Sets up the Postgres store with the role that owns the schema.

use std::sync::Arc;

use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::database::{Database, run};

use super::SharedStore;

pub(super) async fn fresh() -> (SharedStore, Database) {
    let database = Database::create().await;
    // The tests also make deposits, which need this role. Take a lock, because concurrent grants fail in Postgres.
    run(&Database::server_url(), "BEGIN; SELECT pg_advisory_xact_lock(1); GRANT razz_cashier TO owner; COMMIT").await;
    let store = PostgresStore::open(PostgresSettings::new(&database.owner_url())).await.expect("a store");
    (Arc::new(store), database)
}
