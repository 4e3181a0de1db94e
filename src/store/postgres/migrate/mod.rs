//! Creates, migrates and checks the schema. The schema's owner runs the migrations, and dealers only check the schema.

mod repair;
mod suitability;

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use repair::Repairs;
use sqlx::migrate::{MigrateError, Migrator};
use sqlx::{AssertSqlSafe, Connection as _, PgConnection, Row as _, raw_sql};
use suitability::DatabaseFacts;

use super::error::{Failure, Refusal};
use super::link::heartbeat::connect_to_primary;
use super::link::options::{ReadMode, with_result_settings};
use super::link::pool::{Pool, TypedQuery};
use super::link::status_queries::{RIGHTS, Rights};
use super::link::waits::warn_if_slow;
use super::schema;
use super::schema::{compare_schema, table_names};
use super::settings::PostgresSettings;
use crate::store::interface::StoreError;
use crate::store::interface::audit::schema::require_complete_schema;
use crate::store::shared::migrations;

static MIGRATIONS: LazyLock<Migrator> = LazyLock::new(|| migrations::postgres_migrator(&[]));

/// The SQL that begins one step of `migrate`. Each step is a single transaction, so that a pooler runs all of it in the
/// same session.
///
/// `DEALLOCATE ALL` removes prepared statements left by an earlier client of the session, whose names could clash with
/// those of sqlx. The advisory lock excludes other migrations, and its key is "razz" in ASCII.
///
/// A step also needs `with_result_settings`. With the default search path, the tables would be created in a schema
/// named after the role, if one exists. Row security must not hide the schema's version, or the rows that a migration
/// changes.
const BEGIN_STEP: &str =
    "BEGIN ISOLATION LEVEL READ COMMITTED; DEALLOCATE ALL; SELECT pg_advisory_xact_lock(1918990970)";

/// How many times a migration tries to take its locks. The pause between attempts lets dealers catch up.
const LOCK_ATTEMPTS: u32 = 30;
const LOCK_PAUSE: Duration = Duration::from_secs(1);

/// The schema versions before and after a migration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Migrated {
    /// The schema version before the migration, or 0 if there was no schema.
    pub from: i64,
    /// The schema version after the migration.
    pub to: i64,
}

/// Migrates the schema to the version that this build needs. The role in the URL will own the schema. A newer schema is
/// left unchanged. Dealers built for the previous schema keep working until `migrate --finish`. Migrating also restores
/// any privileges and sequence positions that were lost when the database was copied.
///
/// # Errors
/// `NewerFormat` if this build is too old for the schema. `Unreachable` or `Unusable` if the connection or a statement
/// fails. `Unusable` if the schema predates 0.1.0.
pub async fn migrate(settings: &PostgresSettings) -> Result<Migrated, StoreError> {
    upgrade_database_schema(settings, false).await.map(|upgraded| upgraded.schema)
}

/// The result of a schema upgrade.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UpgradeOutcome {
    pub schema: Migrated,
    /// Whether older dealers are locked out, so that this build's rules and formats are in effect.
    pub is_finished: bool,
    pub repaired: Repairs,
}

/// Like [`migrate`], but also locks out all dealers older than this build if `finish` is set or the database is new.
pub(crate) async fn upgrade_database_schema(
    settings: &PostgresSettings,
    finish: bool,
) -> Result<UpgradeOutcome, StoreError> {
    let mut conn = connect_to_primary(settings).await?;
    let mut upgraded = run_migration_with_retry(&mut conn, finish).await?;
    let from = upgraded.schema.from;
    while upgraded.schema.to < migrations::newest_version(&MIGRATIONS) {
        upgraded = run_migration_with_retry(&mut conn, finish).await?;
    }

    if upgraded.schema.to == migrations::newest_version(&MIGRATIONS) {
        build_if_missing(&mut conn).await;
    }
    conn.close().await.map_err(migration_error)?;
    Ok(UpgradeOutcome { schema: Migrated { from, ..upgraded.schema }, ..upgraded })
}

/// Rejects a database in which a new installation cannot work. This changes nothing, and needs no privileges.
pub(crate) async fn check_database_is_suitable(settings: &PostgresSettings) -> Result<(), StoreError> {
    let mut conn = connect_to_primary(settings).await?;
    let begin = conn.begin_with(AssertSqlSafe(with_result_settings("BEGIN")));
    let mut transaction = begin.await.map_err(migration_error)?;
    let facts = DatabaseFacts::read(&mut transaction).await?;
    // A schema from before 0.1.0 would be mistaken for another application's. Without that table, or the right to read
    // it, this query fails.
    let checksums = checksums_query().fetch_all(&mut *transaction).await.unwrap_or_default();
    transaction.rollback().await.map_err(migration_error)?;
    conn.close().await.map_err(migration_error)?;
    migrations::reject_pre_release_schema(&checksums)?;
    facts.check().map(drop)
}

/// Runs a migration step, and retries while a table is locked. Each attempt waits only briefly for a lock, because the
/// dealers' statements are blocked while it waits.
async fn run_migration_with_retry(conn: &mut PgConnection, finish: bool) -> Result<UpgradeOutcome, StoreError> {
    for attempt in 1..=LOCK_ATTEMPTS {
        match run_next_migration(conn, finish).await {
            // Ping to release the locks. sqlx does not roll back a dropped transaction until the connection is used
            // again.
            Err(StoreError::Busy) => conn.ping().await.map_err(migration_error)?,
            done => return done,
        }
        if attempt == 2 {
            tracing::warn!("another session holds a table lock: retrying, up to {LOCK_ATTEMPTS} times");
        }
        tokio::time::sleep(LOCK_PAUSE).await;
    }
    let advice = "another session holds a table lock: find it in pg_stat_activity, end it, and run `migrate` again";
    Err(StoreError::Unreachable(advice.to_owned()))
}

/// Runs the next migration and commits it, so that its locks are released before the following one starts. A new
/// database gets all migrations in one step.
async fn run_next_migration(conn: &mut PgConnection, finish: bool) -> Result<UpgradeOutcome, StoreError> {
    let begin = conn.begin_with(AssertSqlSafe(with_result_settings(BEGIN_STEP)));
    let mut transaction =
        warn_if_slow("waiting for another `migrate` of this database", begin).await.map_err(migration_error)?;
    let schema = run_migrations(&mut transaction).await?;

    let known = migrations::newest_version(&MIGRATIONS);
    let (oldest,) = oldest_dealer_query().fetch_one(&mut *transaction).await.map_err(migration_error)?;
    let finishes = oldest < known && schema.to >= known && (finish || schema.from == 0);
    if finishes {
        let sql = format!(
            "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql IMMUTABLE RETURN {known}"
        );
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut *transaction).await.map_err(migration_error)?;
    }

    let repaired =
        if schema.to == known { repair::repair_database(&mut transaction).await? } else { Repairs::default() };

    sqlx::raw_sql("DEALLOCATE ALL").execute(&mut *transaction).await.map_err(migration_error)?;
    transaction.commit().await.map_err(migration_error)?;
    Ok(UpgradeOutcome { schema, is_finished: finishes || oldest >= known, repaired })
}

fn migration_error(error: sqlx::Error) -> StoreError {
    match Failure::from(error) {
        Failure::Locked => StoreError::Busy,
        failure => failure.into_read_error(),
    }
}

/// Converts an error from `prerequisites.sql`. Its own messages already contain advice, so they are used unchanged.
fn prerequisite_error(error: sqlx::Error) -> StoreError {
    match error.as_database_error().filter(|error| error.code().as_deref() == Some("RZ002")) {
        Some(error) => StoreError::Unusable(error.message().to_owned()),
        None => migration_error(error),
    }
}

async fn run_migrations(conn: &mut PgConnection) -> Result<Migrated, StoreError> {
    let (has_migrations_table,) = has_migrations_query().fetch_one(&mut *conn).await.map_err(migration_error)?;
    let checksums = if has_migrations_table {
        checksums_query().fetch_all(&mut *conn).await.map_err(migration_error)?
    } else {
        Vec::new()
    };
    migrations::reject_pre_release_schema(&checksums)?;

    // An existing installation must keep working, so check only a database that does not have the schema yet.
    let facts = DatabaseFacts::read(conn).await?;
    if !facts.has_schema {
        for warning in facts.check()? {
            tracing::warn!("{warning}");
        }
    }

    let (from,) =
        if has_migrations_table { version_query().fetch_one(&mut *conn).await.map_err(migration_error)? } else { (0,) };
    let newest = migrations::newest_version(&MIGRATIONS);
    if from > newest {
        let (oldest_dealer,) = oldest_dealer_query().fetch_one(&mut *conn).await.map_err(migration_error)?;
        return check_newer_schema_is_usable(from, oldest_dealer).map(|()| Migrated { from, to: from });
    }

    sqlx::raw_sql(include_str!("prerequisites.sql")).execute(&mut *conn).await.map_err(prerequisite_error)?;

    // A new database gets all migrations at once. An existing one gets only the next, so that its locks are released
    // before the following one starts.
    let next = MIGRATIONS.iter().map(|migration| migration.version).find(|&version| version > from);
    let to = if from > 0 { next.unwrap_or(newest) } else { newest };

    apply_migrations_up_to(conn, to, &checksums).await?;

    let ownership = format!(include_str!("ownership.sql"), tables = table_names().join(" "));
    sqlx::raw_sql(AssertSqlSafe(ownership)).execute(&mut *conn).await.map_err(migration_error)?;
    Ok(Migrated { from, to })
}

async fn apply_migrations_up_to(
    conn: &mut PgConnection,
    version: i64,
    checksums: &[(Vec<u8>,)],
) -> Result<(), StoreError> {
    let mut migrator = migrations::postgres_migrator(checksums);
    // Disable the sqlx migration lock. It is tied to a session, which a pooler does not preserve.
    migrator.set_locking(false);

    let skips_execution = false;
    migrator.run_direct(Some(version), conn, skips_execution).await.map_err(|error| match error {
        MigrateError::Execute(error) | MigrateError::ExecuteMigration(error, _) => migration_error(error),
        error => StoreError::Unrecognised(error.to_string()),
    })
}

/// Builds a query for whether the migrations table exists.
fn has_migrations_query() -> TypedQuery<(bool,)> {
    sqlx::query_as("SELECT to_regclass('_sqlx_migrations') IS NOT NULL")
}

fn checksums_query() -> TypedQuery<(Vec<u8>,)> {
    sqlx::query_as(migrations::SELECT_CHECKSUMS)
}

/// Builds a query for the current schema version.
fn version_query() -> TypedQuery<(i64,)> {
    sqlx::query_as("SELECT coalesce(max(version), 0) FROM _sqlx_migrations WHERE success")
}

/// Builds a query for the oldest schema version whose dealers may still use this database.
pub(super) fn oldest_dealer_query() -> TypedQuery<(i64,)> {
    sqlx::query_as("SELECT razz_oldest_dealer()")
}

/// The oldest schema whose dealers obey and keep everything that this build stores before `migrate --finish`. A gate
/// for a new feature is deleted one release after it arrives, and this number then rises to that feature's schema.
const OLDEST_PEER: i64 = 27;

/// Checks that no dealer may use the database that would ignore what this build stores, such as a hold.
pub(super) async fn check_no_outdated_peer(pool: &Arc<Pool>) -> Result<(), StoreError> {
    if pool.read(oldest_dealer_query).await?.pop().is_some_and(|(oldest,)| oldest >= OLDEST_PEER) {
        return Ok(());
    }
    let why = "dealers before 0.9.0 may still use it, and they would ignore what this version stores. Stop them, and \
               run `razz-dealer migrate --finish` as the schema's owner";
    Err(StoreError::Unusable(why.to_owned()))
}

/// Checks that this build may use a newer schema.
fn check_newer_schema_is_usable(found: i64, oldest: i64) -> Result<(), StoreError> {
    let known = migrations::newest_version(&MIGRATIONS);
    if oldest > known { Err(StoreError::NewerFormat { found, known }) } else { Ok(()) }
}

/// Checks that this build may use the schema, whose version can change while the dealer is running.
pub(super) async fn check_schema_version(pool: &Arc<Pool>) -> Result<(), StoreError> {
    let has_versions = pool.read(has_migrations_query).await? == [(true,)];
    let found = if has_versions { pool.read(version_query).await?.pop().map_or(0, |(version,)| version) } else { 0 };
    let needed = migrations::newest_version(&MIGRATIONS);
    if found < needed {
        return Err(StoreError::NotMigrated { found, needed });
    }
    if found > needed {
        let oldest = pool.read(oldest_dealer_query).await?.pop().map_or(found, |(oldest,)| oldest);
        return check_newer_schema_is_usable(found, oldest);
    }
    Ok(())
}

/// Whether a store opens although row security, or a missing table, column or function, makes its checks fail.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AlteredSchema {
    MayFail,
    IsTolerated,
}

/// Checks at startup that the schema and the server version are usable, and warns about unsafe settings and roles.
pub(super) async fn check_database_at_startup(pool: &Arc<Pool>, altered: AlteredSchema) -> Result<(), StoreError> {
    match altered {
        AlteredSchema::MayFail => schema::require_none(pool).await?,
        // An audit must be able to report this. The function still tells whether this build is too old.
        AlteredSchema::IsTolerated if schema::hides_version(pool).await? => {
            let oldest = pool.read(oldest_dealer_query).await?.pop().map_or(0, |(oldest,)| oldest);
            return check_newer_schema_is_usable(oldest, oldest);
        }
        AlteredSchema::IsTolerated => {}
    }

    if pool.read(has_migrations_query).await? == [(true,)] {
        migrations::reject_pre_release_schema(&pool.read(checksums_query).await?)?;
    }
    check_schema_version(pool).await?;

    let checked = check_server_and_role(pool).await;
    let is_excused = checked.is_err()
        && altered == AlteredSchema::IsTolerated
        && Box::pin(compare_schema(pool)).await.is_ok_and(|comparison| !comparison.differences.is_empty());
    if is_excused { Ok(()) } else { checked }
}

async fn check_server_and_role(pool: &Arc<Pool>) -> Result<(), StoreError> {
    let sql = include_str!("server.sql");
    let rows: Vec<(i64, bool, bool, bool, bool)> = pool.read(|| sqlx::query_as(sql)).await?;
    let &[(version, is_durable, can_write, is_owner, is_cashier)] = rows.as_slice() else { return Ok(()) };
    suitability::check_server_version(version)?;

    if !is_durable {
        tracing::warn!("fsync is off: a power failure can lose acknowledged commands");
    }
    if !can_write {
        tracing::warn!("the database is read-only, or this dealer's role cannot add records: only reads will work");
        return Ok(());
    }

    warn_of_unfinished_migration(pool).await?;
    pool.read(|| sqlx::query_as(RIGHTS)).await?.into_iter().for_each(Rights::warn_if_missing);
    if pool.servers.settings.connections < 4 {
        tracing::warn!("--database-connections is below 4, so a slow report can delay other calls");
    }
    if is_owner {
        tracing::warn!(
            "this dealer's database role owns the schema, so it has more privileges than it needs: connect with a \
             role that is only a member of razz_dealer"
        );
    }
    if !is_cashier {
        tracing::info!("the role of this dealer is not in razz_cashier, so deposits and withdrawals are refused");
    }
    Ok(())
}

/// Logs what `razz-dealer migrate` has left to do: an unfinished upgrade, an incomplete schema or missing privileges.
async fn warn_of_unfinished_migration(pool: &Arc<Pool>) -> Result<(), StoreError> {
    let oldest_dealer = pool.read(oldest_dealer_query).await?.pop();
    if oldest_dealer.is_some_and(|(oldest,)| oldest < migrations::newest_version(&MIGRATIONS)) {
        tracing::warn!(
            "the upgrade is not finished: when all dealers are upgraded, run `razz-dealer migrate --finish`"
        );
    }

    if pool.read(self::version_query).await? == [(migrations::newest_version(&MIGRATIONS),)] {
        let triggers =
            pool.read_unless(Refusal::MissingPrivilege, ReadMode::Normal, repair::missing_guards_query).await?;
        if triggers.is_none() {
            tracing::warn!("this dealer's database role may not read pg_trigger, so the triggers are not checked");
        }
        if let Err(StoreError::Unusable(why)) = require_complete_schema(&triggers.unwrap_or_default(), &[]) {
            tracing::error!("{why}");
        } else if let Some((needed,)) = pool.read(repair::missing_rights_query).await?.first() {
            tracing::warn!(needed, "database privileges are missing: run `razz-dealer migrate` as the schema's owner");
        }
    }
    Ok(())
}

// Waits for the old dealers to stop during a rolling upgrade.
//
// Released dealers do not register their version, so new dealers are recognised by their `application_name`.

/// Waits until `seconds` have passed without any old dealer being connected. A single check could miss a dealer that is
/// reconnecting, or one that is behind a pooler.
pub(crate) async fn wait_for_old_dealers(settings: &PostgresSettings, seconds: u32) -> Result<(), StoreError> {
    let store_error = |error: sqlx::Error| Failure::from(error).into_read_error();
    let mut conn = connect_to_primary(settings).await?;

    let mut remaining = seconds;
    let mut reported = Vec::new();
    loop {
        // Use `raw_sql`, because a prepared statement would not work through a pooler.
        let rows = sqlx::raw_sql(include_str!("old_dealers.sql")).fetch_all(&mut conn).await.map_err(store_error)?;
        let sessions: Vec<String> =
            rows.iter().map(|row| row.try_get(0)).collect::<Result<_, _>>().map_err(store_error)?;

        if sessions.is_empty() {
            if remaining == 0 {
                return conn.close().await.map_err(store_error);
            }
            remaining -= 1;
        } else {
            remaining = seconds;
            if sessions != reported {
                tracing::warn!(?sessions, "waiting for old dealers to disconnect: see pg_stat_activity");
                reported = sessions;
            }
        }

        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

// Builds the indexes of migrations 23 and 28 without blocking payments. That is not possible inside a migration's
// transaction.

/// The name and the key of each index.
const INDEXES: [(&str, &str); 2] = [
    ("razz_payment_times", "stored_at, player, seq"),
    ("razz_payment_currencies", "split_part(player, ' ', 2), stored_at, player, seq"),
];

/// A failure is only a warning, because everything works without the index.
async fn build_if_missing(conn: &mut PgConnection) {
    let notice = "building the index of payments, which waits for older transactions such as pg_dump. Play continues";
    if let Err(error) = warn_if_slow(notice, try_build(conn)).await {
        tracing::warn!(
            %error,
            "the index of payments was not built, so their list is slow: run `migrate` again. If it timed out, first \
             run `ALTER ROLE CURRENT_USER IN DATABASE name SET statement_timeout = 0` with the same login and your \
             database's name, and likewise `SET lock_timeout = 0`. Restore both settings afterwards"
        );
    }
}

async fn try_build(conn: &mut PgConnection) -> Result<(), sqlx::Error> {
    for (name, key) in INDEXES {
        // This returns a row if the index is complete, or if another `migrate` is building it.
        let find = format!(
            "SELECT 1 FROM pg_index WHERE indexrelid = to_regclass('public.{name}') \
             AND (indisvalid OR indexrelid IN ( \
                 SELECT index_relid FROM pg_stat_progress_create_index WHERE datname = current_database() \
             ))"
        );
        if raw_sql(AssertSqlSafe(find)).fetch_all(&mut *conn).await?.is_empty() {
            // An interrupted build leaves an invalid index behind.
            let drop = format!("DROP INDEX CONCURRENTLY IF EXISTS public.{name}");
            raw_sql(AssertSqlSafe(drop)).execute(&mut *conn).await?;
            let create =
                format!("CREATE INDEX CONCURRENTLY {name} ON public.wallet_records ({key}) WHERE seat IS NULL");
            raw_sql(AssertSqlSafe(create)).execute(&mut *conn).await?;
        }
    }
    Ok(())
}
