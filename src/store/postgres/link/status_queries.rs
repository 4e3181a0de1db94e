//! Queries for a server's status, which run outside a transaction.
//!
//! Each query is a single message of the simple query protocol. sqlx sends other statements in two parts, which a
//! pooler could route to two different sessions.

use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, PgConnection};

use super::budget::WriteActivity;
use crate::store::postgres::warnings::capture_warning;
use crate::world::Stopwatch;

/// Runs a statement that returns one row.
async fn query_row<T: for<'r> FromRow<'r, PgRow>>(
    conn: &mut PgConnection,
    sql: &'static str,
) -> Result<T, sqlx::Error> {
    // Use `fetch_all`, because `fetch_one` would return before the commit has finished.
    let rows = sqlx::raw_sql(sql).fetch_all(conn).await?;
    T::from_row(rows.first().ok_or(sqlx::Error::RowNotFound)?)
}

/// Returns the server's start time, in microseconds since 1970.
pub(super) async fn query_server_start_time(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    let (start,) = query_row(conn, "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint").await?;
    Ok(start)
}

/// Returns the server's start time, its timeline if it is a primary, and whether its commits wait for a standby.
pub(super) async fn query_server_state(conn: &mut PgConnection) -> Result<(i64, Option<i64>, bool), sqlx::Error> {
    query_row(conn, include_str!("sql/server_state.sql")).await
}

/// Returns the server's system identifier, or 0 if the role may not read it or a hosted server does not provide one.
pub(super) async fn system_identifier(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    match query_row(conn, "SELECT system_identifier FROM pg_control_system()").await {
        Err(sqlx::Error::Database(error)) if matches!(error.code().as_deref(), Some("42501" | "42883" | "0A000")) => {
            Ok(0)
        }
        result => result.map(|(system,)| system),
    }
}

/// Returns the ages of the oldest writes that are in progress on the server.
pub(super) async fn query_write_activity(conn: &mut PgConnection) -> Result<WriteActivity, sqlx::Error> {
    let since_query = Stopwatch::start();
    let (write, wait): (i64, i64) = match query_row(conn, include_str!("sql/activity.sql")).await {
        // The role may not read `pg_stat_activity`. Report that there are no writes, because otherwise the permits of
        // abandoned sessions would never be released.
        Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some("42501") => (0, 0),
        result => result?,
    };
    let duration = |micros: i64| Duration::from_micros(micros.try_into().unwrap_or(0));
    Ok(WriteActivity { since_query, oldest_write: duration(write), oldest_wait: duration(wait) })
}

/// Makes an empty commit, and returns the server's start time. Success proves that all earlier commits are durable on
/// the server and on its synchronous standby.
pub(crate) async fn confirm_commits(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    match capture_warning(query_row(conn, include_str!("sql/confirm.sql"))).await? {
        ((start,), None) => Ok(start),
        (_, Some(warning)) => Err(sqlx::Error::Protocol(warning)),
    }
}
