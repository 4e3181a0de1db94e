//! The Postgres store (version 15 or newer), which many dealers can share.
//!
//! Dealers connect as a member of `razz_dealer`, which can add records but not change them. A separate role owns the
//! schema and runs the migrations.
//!
//! Each layer uses only those before it: `clock`, `error`, `settings`, `values` and `warnings`; then `link`; then
//! `schema`; then `migrate`, `notify`, `read`, `snapshot` and `write`; then [`PostgresStore`], with its traits in
//! `store` and the other modules.

mod audit;
mod catch_up;
mod clock;
mod currencies;
mod deck_keys;
mod error;
mod lease;
mod link;
mod log;
mod migrate;
mod notify;
mod read;
mod reports;
mod schema;
mod settings;
pub(super) mod snapshot;
mod staff;
mod stamps;
mod store;
mod tournaments;
mod values;
mod wallet_lists;
mod warnings;
mod webhooks;
mod write;

use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) use internal::*;
pub(crate) use migrate::{UpgradeOutcome, check_database_is_suitable, upgrade_database_schema, wait_for_old_dealers};
pub use settings::PostgresSettings;
use tokio::sync::Semaphore;
use tokio::task::AbortHandle;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::migrate::{Migrated, migrate};
}

use catch_up::ProgressQueue;
use clock::Clock;
use error::Failure;
use link::endpoint::Endpoint;
use link::pool::{DecodeRow, Pool, Statement, TypedQuery, erase_row_type};
use link::shares::PoolShares;
use migrate::AlteredSchema;
use notify::Notifier;
use write::Writers;

use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::Micros;
use crate::store::interface::StoreError;
use crate::store::interface::staff::StaffQuery;
use crate::world::Stopwatch;

/// Returns a warning for each setting in the URLs or the environment that is ignored.
pub(crate) fn url_warnings(settings: &PostgresSettings) -> BTreeSet<String> {
    settings
        .urls
        .iter()
        .filter_map(|url| Endpoint::new(settings, url).ok())
        .flat_map(|endpoint| endpoint.warnings)
        .collect()
}

/// Validates the URLs and the files that they refer to, without connecting.
pub(crate) fn check_urls(settings: &PostgresSettings) -> Result<(), StoreError> {
    settings.urls.iter().try_for_each(|url| Endpoint::validate_url(settings, url)).map_err(StoreError::Unusable)
}

/// Builds one real read of each SQL table that play needs. The keys are arbitrary, because the rows are not used.
fn trial_reads() -> Result<Vec<Statement>, sqlx::Error> {
    let (table, hand) = (TableId([0; 16]), HandId([0; 16]));
    let wallet = WalletKey::parse("trial").ok_or(sqlx::Error::RowNotFound)?;
    Ok(vec![
        erase_row_type(read::state::table_query(table))?,
        erase_row_type(read::state::hand_query(hand))?,
        erase_row_type(read::state::deck_query(hand))?,
        erase_row_type(read::state::wallet_query(&wallet))?,
        erase_row_type(read::state::wallet_request_query(&wallet, "", ""))?,
        erase_row_type(staff::records_query::<()>(StaffQuery::PlayStatus, 1))?,
        erase_row_type(stamps::stamps_query(""))?,
    ])
}

/// A store backed by a Postgres database.
pub struct PostgresStore {
    /// The whole connection pool, which gameplay uses directly.
    pool: Arc<Pool>,
    shares: PoolShares,
    writers: Writers,
    progress_queue: ProgressQueue,
    clock: Clock,
    notifier: Arc<Notifier>,
    /// Background tasks that are aborted when the store is closed or dropped.
    tasks: Vec<AbortHandle>,
}

impl Drop for PostgresStore {
    fn drop(&mut self) {
        self.tasks.iter().for_each(AbortHandle::abort);
    }
}

impl PostgresStore {
    /// Connects to the database and checks that this build can use its schema. Must be called within a Tokio runtime.
    ///
    /// # Errors
    /// `NotMigrated` or `NewerFormat` if the schema version is incompatible. `Unreachable` or `Unusable` if the
    /// connection fails. `Unusable` if the schema predates 0.1.0, or dealers before 0.9.0 are not locked out.
    pub async fn open(settings: PostgresSettings) -> Result<PostgresStore, StoreError> {
        let store = PostgresStore::connect(settings, AlteredSchema::MayFail).await?;
        migrate::check_no_outdated_peer(&store.pool).await?;
        Ok(store)
    }

    /// Opens the database for a subcommand that only reads. An altered schema does not prevent that, so that an audit
    /// can report it. Lists and audits may use all connections, because no games run.
    pub(crate) async fn open_reader(settings: PostgresSettings) -> Result<PostgresStore, StoreError> {
        let mut store = PostgresStore::connect(settings, AlteredSchema::IsTolerated).await?;
        store.shares.lists = store.pool.new_limited_handle(vec![Arc::new(Semaphore::new(Semaphore::MAX_PERMITS))]);
        Ok(store)
    }

    /// Makes reads wait this long for a server that is down, and then go on unless it may have lost commits.
    pub(crate) async fn wait_through_outages(
        &self,
        limit: std::time::Duration,
        announce: impl Fn() + Send + Sync + 'static,
    ) {
        self.pool.wait_through_outages(limit, Box::new(announce)).await;
    }

    async fn connect(settings: PostgresSettings, altered: AlteredSchema) -> Result<PostgresStore, StoreError> {
        let (servers, heartbeats) = link::heartbeat::find_server(settings).await?;

        let pool = Arc::new(Pool::new(Arc::clone(&servers)));
        let writers = Writers::start(&servers);
        let clock = Clock::default();
        let notifier = Arc::default();
        let (shares, progress_queue) = (PoolShares::new(&pool), ProgressQueue::new());
        let mut store = PostgresStore { pool, shares, writers, progress_queue, clock, notifier, tasks: Vec::new() };

        store.tasks.extend(heartbeats.into_iter().map(|heartbeat| tokio::spawn(heartbeat.run()).abort_handle()));
        store.tasks.push(tokio::spawn(link::trials::run_trials(Arc::clone(&store.pool), trial_reads)).abort_handle());

        store.pool.open_first_connection().await.map_err(Failure::into_read_error)?;
        migrate::check_database_at_startup(&store.pool, altered).await?;
        store.sync_clock().await?;

        // A pooler does not forward notifications, so only listen on a direct connection.
        if !servers.settings.pooler {
            store.tasks.push(tokio::spawn(Arc::clone(&store.notifier).run(servers)).abort_handle());
        }
        Ok(store)
    }

    /// Returns whether the store's database role owns the schema, and whether it may deposit and withdraw chips.
    pub(crate) async fn role_privileges(&self) -> Result<(bool, bool), StoreError> {
        let query = || sqlx::query_as::<_, (i64, bool, bool, bool, bool)>(include_str!("migrate/server.sql"));
        let (.., is_owner, is_cashier) = self.pool.read(query).await?.pop().unwrap_or_default();
        Ok((is_owner, is_cashier))
    }

    /// Runs a read in the monthly partition of `hand`. Even an old partition may be read, because loading a table reads
    /// its latest hand. If an old partition is locked for maintenance, the read fails at once instead of holding a
    /// connection that gameplay needs.
    async fn read_in_partition<T: DecodeRow>(
        &self,
        hand: Option<HandId>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        if hand.is_some_and(|hand| self.is_in_old_partition(hand)) {
            self.pool.read_unless_locked(query).await
        } else {
            self.pool.read(query).await
        }
    }

    fn is_in_old_partition(&self, hand: HandId) -> bool {
        self.clock.now().is_some_and(|now| hand.is_over_a_day_old(now))
    }

    /// Synchronises the store's clock with the database's time.
    async fn sync_clock(&self) -> Result<(), StoreError> {
        let round_trip = Stopwatch::start();
        let sql = "SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint";
        if let Some((now,)) = self.pool.read(|| sqlx::query_as::<_, (i64,)>(sql)).await?.pop() {
            self.clock.set_from_database_time(Micros(now), round_trip);
        }
        Ok(())
    }
}
