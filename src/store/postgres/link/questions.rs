//! The statements that run outside a transaction.
//!
//! Each is one message of the simple protocol. The driver sends any other statement in two parts, and a pooler can give
//! them to two different sessions.

use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, PgConnection};

use super::budget::Activity;
use crate::store::postgres::warnings::with_warning;
use crate::world::Stopwatch;

/// Runs a statement that returns one row.
async fn ask<T: for<'r> FromRow<'r, PgRow>>(conn: &mut PgConnection, sql: &'static str) -> Result<T, sqlx::Error> {
    // `fetch_one` would return before the commit.
    let rows = sqlx::raw_sql(sql).fetch_all(conn).await?;
    T::from_row(rows.first().ok_or(sqlx::Error::RowNotFound)?)
}

/// When the server was started, in microseconds since 1970.
pub(super) async fn start(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    let (start,) = ask(conn, "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint").await?;
    Ok(start)
}

/// The start of the server, its timeline if it is a primary, and whether its commits wait for a standby.
pub(super) async fn state(conn: &mut PgConnection) -> Result<(i64, Option<i64>, bool), sqlx::Error> {
    ask(conn, include_str!("sql/server_state.sql")).await
}

/// The system identifier of the server. 0 if the role may not read it, or a hosted server has none.
pub(super) async fn system(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    match ask(conn, "SELECT system_identifier FROM pg_control_system()").await {
        Err(sqlx::Error::Database(error)) if matches!(error.code().as_deref(), Some("42501" | "42883" | "0A000")) => {
            Ok(0)
        }
        answer => answer.map(|(system,)| system),
    }
}

/// The writes that are in progress on the server.
pub(super) async fn activity(conn: &mut PgConnection) -> Result<Activity, sqlx::Error> {
    let asked = Stopwatch::start();
    let (write, wait): (i64, i64) = match ask(conn, include_str!("sql/activity.sql")).await {
        // The role may not read `pg_stat_activity`. Without an answer, no permit would ever come back.
        Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some("42501") => (0, 0),
        answer => answer?,
    };
    let duration = |micros: i64| Duration::from_micros(micros.try_into().unwrap_or(0));
    Ok(Activity { asked, oldest_write: duration(write), oldest_wait: duration(wait) })
}

/// An empty commit. If it succeeds, the server has kept all earlier ones, and so has its synchronous standby. Returns
/// the start of the server.
pub(crate) async fn confirm(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    match with_warning(ask(conn, include_str!("sql/confirm.sql"))).await? {
        ((start,), None) => Ok(start),
        (_, Some(warning)) => Err(sqlx::Error::Protocol(warning)),
    }
}
