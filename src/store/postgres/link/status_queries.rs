//! The statements of the heartbeat, and the write of a trial.
//!
//! Each is a single message of the simple query protocol, so it takes one round trip. sqlx sends other statements in
//! two parts, which a pooler could route to two different sessions.

use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, FromRow, PgConnection, Row as _};

use super::budget::WriteActivity;
use super::options::begin_sql;
use super::primary::Identity;
use crate::store::interface::Epoch;
use crate::store::interface::writable::TRIAL_WRITE_BYTES;
use crate::store::postgres::error::POOLER_MOVED;
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::capture_warning;
use crate::world::Stopwatch;

const PLAY_RIGHTS: &str = include_str!("sql/play_rights.sql");
pub(crate) const RIGHTS: &str = include_str!("sql/rights.sql");

/// The size of each row of a trial write. Larger rows would be compressed by Postgres.
const TRIAL_ROW_BYTES: i32 = 1_900;

/// The rights that the heartbeat uses if it has them. Every role does, unless they were revoked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rights {
    reads_activity: bool,
    reads_locks: bool,
    emits_messages: bool,
}

impl FromRow<'_, PgRow> for Rights {
    fn from_row(row: &PgRow) -> Result<Rights, sqlx::Error> {
        let (reads_activity, reads_locks, emits_messages) = FromRow::from_row(row)?;
        Ok(Rights { reads_activity, reads_locks, emits_messages })
    }
}

impl Rights {
    pub const fn are_complete(self) -> bool {
        self.reads_activity && self.reads_locks && self.emits_messages
    }

    pub fn warn_if_missing(self) {
        let rights = [
            (self.reads_activity, "read pg_stat_activity", "a lost standby can use up the server's connections"),
            (self.reads_locks, "read pg_locks, pg_class or pg_index", "a locked table can time players out"),
            (self.emits_messages, "call pg_logical_emit_message", "it must lock a row to confirm what it reads"),
        ];
        for (_, right, effect) in rights.iter().filter(|(is_granted, ..)| !is_granted) {
            tracing::warn!("this dealer's database role may not {right}, so {effect}: grant that right");
        }
    }
}

/// What a server reports about itself.
pub(crate) struct Status {
    pub identity: Identity,
    pub is_read_only: bool,
    pub is_synchronous: bool,
    /// The timeline, or 0 unless a primary is required.
    pub timeline: i64,
    pub activity: WriteActivity,
    /// Whether a lock on a table or index blocks actions. False if locks were not checked.
    pub is_locked: bool,
    /// The process ID of a session of this role that is waiting for a lock.
    pub blocked_pid: Option<i32>,
}

/// Runs a statement that returns one row.
async fn query_row(conn: &mut PgConnection, sql: &str) -> Result<PgRow, sqlx::Error> {
    // Use `fetch_all`, because `fetch_one` would return before the commit has finished.
    sqlx::raw_sql(AssertSqlSafe(sql)).fetch_all(conn).await?.pop().ok_or(sqlx::Error::RowNotFound)
}

/// Returns the query for an [`Identity`]. A copy that takes the database's name closes all direct connections, but not
/// those to a pooler. So behind a pooler, the database's OID counts too.
fn identity_sql(settings: &PostgresSettings) -> String {
    let oid = " || (pg_get_object_address('database', ARRAY[current_database()::text], '{}')).objid::text";
    format!(include_str!("sql/identity.sql"), oid = if settings.pooler { oid } else { "" })
}

fn decode_identity(row: &PgRow) -> Result<Identity, sqlx::Error> {
    Ok(Identity { start: Epoch(row.try_get("start")?), database: row.try_get("database")? })
}

/// Returns the server's identity, and the process ID of the session.
pub(super) async fn query_identity(
    conn: &mut PgConnection,
    settings: &PostgresSettings,
) -> Result<(Identity, i32), sqlx::Error> {
    let sql = format!("SELECT *, pg_backend_pid() AS pid FROM ({}) identity", identity_sql(settings));
    let row = query_row(conn, &sql).await?;
    Ok((decode_identity(&row)?, row.try_get("pid")?))
}

/// Returns a statement that fails if it runs on another server or database. Plain SQL can raise an error only
/// indirectly, so it casts the message to a number.
pub(super) fn identity_check_sql(
    Identity { start: Epoch(start), database }: Identity,
    settings: &PostgresSettings,
) -> String {
    let identity = identity_sql(settings);
    format!("SELECT (CASE WHEN ({start}, {database}) <> ({identity}) THEN '{POOLER_MOVED}' END)::integer")
}

pub(super) async fn query_rights(conn: &mut PgConnection) -> Result<Rights, sqlx::Error> {
    Rights::from_row(&query_row(conn, RIGHTS).await?)
}

pub(super) async fn query_status(
    conn: &mut PgConnection,
    settings: &PostgresSettings,
    rights: Rights,
    checks_locks: bool,
) -> Result<Status, sqlx::Error> {
    // Aurora refuses to give its timeline, so ask only if it is needed.
    let timeline =
        if settings.needs_primary { include_str!("sql/timeline.sql") } else { "SELECT 0::bigint AS timeline" };
    // Without the right, report no writes, or the permits of abandoned sessions would never be released.
    let no_activity = "SELECT 0::bigint AS oldest_write, 0::bigint AS oldest_wait, NULL::integer AS blocked_pid";
    let activity = if rights.reads_activity { include_str!("sql/activity.sql") } else { no_activity };
    let locks =
        if checks_locks && rights.reads_locks { include_str!("sql/locks.sql") } else { "SELECT false AS is_locked" };
    let identity = identity_sql(settings);
    let sql = format!(
        "SELECT * FROM ({identity}) identity, ({}) settings, ({timeline}) wal, ({activity}) activity, ({locks}) locks",
        include_str!("sql/settings.sql")
    );

    let since_query = Stopwatch::start();
    let row = query_row(conn, &sql).await?;

    let age = |name| row.try_get(name).map(|micros: i64| Duration::from_micros(micros.try_into().unwrap_or(0)));
    Ok(Status {
        identity: decode_identity(&row)?,
        is_read_only: row.try_get("is_read_only")?,
        is_synchronous: row.try_get("is_synchronous")?,
        timeline: row.try_get("timeline")?,
        activity: WriteActivity { since_query, oldest_write: age("oldest_write")?, oldest_wait: age("oldest_wait")? },
        is_locked: row.try_get("is_locked")?,
        blocked_pid: row.try_get("blocked_pid")?,
    })
}

/// Returns the server's system identifier, or 0 if the role may not read it or a hosted server does not provide one.
pub(super) async fn system_identifier(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    match query_row(conn, "SELECT system_identifier FROM pg_control_system()").await {
        Err(sqlx::Error::Database(error)) if matches!(error.code().as_deref(), Some("42501" | "42883" | "0A000")) => {
            Ok(0)
        }
        row => row?.try_get(0),
    }
}

pub(super) enum EmptyCommit {
    /// All earlier commits of this server are on its disk and on its synchronous standby.
    Confirmed(Identity),
    /// Nothing was written, because the previous empty commit with the same key is still waiting.
    Skipped,
    /// The server sent this warning, as it does if the wait for the standby is cancelled.
    Warned(String),
}

/// Makes a commit that stores nothing. A session that waits for a standby outlives its client. It keeps its advisory
/// lock on `key` meanwhile, so one heartbeat never leaves more than one such session behind.
pub(super) async fn commit_nothing(
    conn: &mut PgConnection,
    settings: &PostgresSettings,
    rights: Rights,
    key: i64,
) -> Result<EmptyCommit, sqlx::Error> {
    // Only a transaction that has written to the write-ahead log waits. A row lock does that too, and this kind of lock
    // does not block updates.
    let write = if rights.emits_messages {
        "pg_logical_emit_message(true, 'razz-dealer', '') IS NOT NULL"
    } else {
        "(SELECT true FROM public.tlog_head FOR KEY SHARE)"
    };
    let identity = identity_sql(settings);
    // The statement applies its own settings, because a pooler preserves none.
    let sql = format!(
        "SELECT *, set_config('synchronous_commit', 'on', true), set_config('client_min_messages', 'warning', true), \
         CASE WHEN pg_try_advisory_xact_lock({key}) THEN {write} ELSE false END AS is_written \
         FROM ({identity}) identity"
    );

    Ok(match capture_warning(query_row(conn, &sql)).await? {
        (_, Some(warning)) => EmptyCommit::Warned(warning),
        (row, None) if row.try_get("is_written")? => EmptyCommit::Confirmed(decode_identity(&row)?),
        _ => EmptyCommit::Skipped,
    })
}

/// Inserts trial records into the current month, and rolls them back. Despite the rollback, the insert needs disk
/// space. Their sequence numbers are negative, so they cannot clash with real records. After an error, the connection
/// is in a failed transaction.
///
/// For the other tables of play, it only checks the rights, and returns one that is missing.
pub(super) async fn run_trial_write(
    conn: &mut PgConnection,
    settings: &PostgresSettings,
) -> Result<Option<String>, sqlx::Error> {
    let sql = format!(
        "{}; SET LOCAL lock_timeout = 20; \
         INSERT INTO hand_records (hand, seq, hash, bytes) \
         SELECT razz_first_id(now()), -number, sha256(''), convert_to(repeat('x', {TRIAL_ROW_BYTES}), 'UTF8') \
         FROM generate_series(1, {}) AS number; \
         {PLAY_RIGHTS}; \
         ROLLBACK",
        begin_sql(settings),
        TRIAL_WRITE_BYTES / TRIAL_ROW_BYTES
    );
    sqlx::raw_sql(AssertSqlSafe(sql)).fetch_all(conn).await?.first().map(|row| row.try_get(0)).transpose()
}
