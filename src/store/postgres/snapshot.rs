//! Opens one read-only transaction, without checking the schema or the server's role.

use sqlx::error::DatabaseError;
use sqlx::{AssertSqlSafe, PgConnection};

use super::error::Failure;
use super::link::heartbeat::connect_to_primary;
use super::link::options::with_result_settings;
use super::settings::PostgresSettings;
use crate::store::interface::StoreError;

/// A role's own timeouts are lifted, because a query reads a whole table, and the session is idle while another
/// database is read.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; \
    SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0";

/// Connects and begins the transaction. A URL with a single server may name a standby.
pub(in crate::store) async fn begin(settings: &PostgresSettings) -> Result<PgConnection, StoreError> {
    let mut conn = connect_to_primary(settings).await?;
    sqlx::raw_sql(AssertSqlSafe(with_result_settings(BEGIN))).execute(&mut conn).await.map_err(read_error)?;
    Ok(conn)
}

pub(in crate::store) fn read_error(error: sqlx::Error) -> StoreError {
    Failure::from(error).into_read_error()
}

pub(in crate::store) fn is_lock_timeout(error: &sqlx::Error) -> bool {
    const LOCK_NOT_AVAILABLE: &str = "55P03";
    error.as_database_error().and_then(DatabaseError::code).is_some_and(|code| code == LOCK_NOT_AVAILABLE)
}
