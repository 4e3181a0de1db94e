//! Sets up the Postgres store behind pgbouncer in transaction mode, where it must pass the same tests.

use std::sync::Arc;

use razz_dealer::internal::store::postgres::PostgresStore;
use support::database::Database;
use support::pooler::Pooler;

use super::SharedStore;

pub(super) async fn fresh() -> (SharedStore, (Database, Pooler)) {
    let database = Database::create().await;
    let pooler = Pooler::start();
    let store = PostgresStore::open(pooler.settings(&database)).await.expect("a store");
    (Arc::new(store), (database, pooler))
}
