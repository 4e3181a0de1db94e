//! Restores the privileges and sequence positions that can be lost when a database is copied.

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};

use super::migration_error;
use crate::store::interface::StoreError;
use crate::store::interface::audit::schema::{MissingKey, require_complete_schema};
use crate::store::postgres::link::options::CATALOG_SETTINGS;
use crate::store::postgres::link::pool::TypedQuery;
use crate::store::postgres::schema::{find_missing_keys, indexes_query};

/// The parts of a database that `migrate` had to repair.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Repairs {
    pub rights: bool,
    pub sequences: bool,
}

/// Builds a query for the statements that would restore missing privileges. It is valid only for this build's schema.
pub(super) fn missing_rights_query() -> TypedQuery<(String,)> {
    sqlx::query_as(include_str!("missing_rights.sql"))
}

/// Builds a query for the triggers of this build's schema that are missing or disabled.
pub(super) fn missing_guards_query() -> TypedQuery<(String,)> {
    sqlx::query_as(include_str!("missing_guards.sql"))
}

/// Lists the missing keys. The settings for reading the catalogue end with a savepoint.
async fn read_missing_keys(conn: &mut PgConnection) -> Result<Vec<MissingKey>, sqlx::Error> {
    let mut savepoint = conn.begin().await?;
    sqlx::raw_sql(CATALOG_SETTINGS).execute(&mut *savepoint).await?;
    let indexes = indexes_query().fetch_all(&mut *savepoint).await?;
    savepoint.rollback().await?;
    Ok(find_missing_keys(&indexes))
}

/// Restores missing privileges and sequence positions. An intact database is left unchanged.
pub(super) async fn repair_database(conn: &mut PgConnection) -> Result<Repairs, StoreError> {
    // Check that the schema is complete before restoring privileges. If it is incomplete, the missing privileges are
    // what stops dealers from using it.
    let triggers = missing_guards_query().fetch_all(&mut *conn).await.map_err(migration_error)?;
    require_complete_schema(&triggers, &read_missing_keys(conn).await.map_err(migration_error)?)?;

    let missing = missing_rights_query().fetch_all(&mut *conn).await.map_err(migration_error)?;
    for (statement,) in &missing {
        sqlx::raw_sql(AssertSqlSafe(statement.as_str())).execute(&mut *conn).await.map_err(migration_error)?;
    }

    // Check again, because a `GRANT` by a role other than the owner has no effect and causes only a warning.
    if let Some((statement,)) = missing_rights_query().fetch_all(&mut *conn).await.map_err(migration_error)?.first() {
        return Err(StoreError::Unusable(format!("`{statement}` is needed: run `migrate` as the owner of the schema")));
    }

    let sql = "SELECT razz_mend_sequence('hand_ends'), razz_mend_sequence('tlog_queue_id_seq')";
    let (ends, queue): (bool, bool) = sqlx::query_as(sql).fetch_one(conn).await.map_err(migration_error)?;
    Ok(Repairs { rights: !missing.is_empty(), sequences: ends || queue })
}
