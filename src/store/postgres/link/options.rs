//! The Postgres settings that sessions and transactions run with.

use std::time::Duration;

use sqlx::postgres::PgConnectOptions;

use crate::store::postgres::settings::PostgresSettings;

/// The settings that can change the result of a statement. The database's owner can give each of them another default.
/// The time zone, the date style and the encoding are not listed, because sqlx sends them when it connects.
const RESULT_SETTINGS: [(&str, &str); 12] = [
    ("search_path", "public"),
    // A statement that row security would filter fails instead. A hidden staff record would lift a suspension.
    ("row_security", "off"),
    // A limit would make the index of players return a random part of their tables.
    ("gin_fuzzy_search_limit", "0"),
    // The planner would skip a table whose CHECK constraint contradicts the query, even if the constraint is false.
    ("constraint_exclusion", "off"),
    // A rejected command would end the session, and so have an unknown outcome.
    ("exit_on_error", "off"),
    // These decide how statements are parsed, and how values are printed.
    ("array_nulls", "on"),
    ("bytea_output", "hex"),
    ("extra_float_digits", "2"),
    ("intervalstyle", "postgres"),
    ("quote_all_identifiers", "off"),
    ("standard_conforming_strings", "on"),
    ("transform_null_equals", "off"),
];

/// The other settings of every session. Sequential scans, hash joins and merge joins are disabled, because all lookups
/// are by key. If they were enabled, a planner without statistics would read whole tables.
const SESSION_SETTINGS: [(&str, &str); 7] = [
    ("default_transaction_isolation", "read committed"),
    // Makes acknowledged commands survive a crash, whatever the role's defaults are.
    ("synchronous_commit", "on"),
    // The dealer must receive warnings, because the server sends one if no standby has confirmed a commit.
    ("client_min_messages", "warning"),
    ("enable_seqscan", "off"),
    ("enable_hashjoin", "off"),
    ("enable_mergejoin", "off"),
    ("jit", "off"),
];

/// Makes the server end a session 45 seconds after its packets begin to get lost. By default that takes two hours, in
/// which a dealer's dead sessions can use up the connections that it needs. A pooler has its own settings for this.
const KEEPALIVE_SETTINGS: [(&str, &str); 4] = [
    ("tcp_keepalives_idle", "30"),
    ("tcp_keepalives_interval", "5"),
    ("tcp_keepalives_count", "3"),
    ("tcp_user_timeout", "45000"),
];

/// How many milliseconds a session may be idle in a transaction before the server ends it. This keeps a frozen dealer
/// from holding its locks for long.
const IDLE_TRANSACTION_MS: u16 = 1_000;

/// The same limit for a slow read, which locks no rows and is not retried. It equals `tcp_user_timeout`, so that a late
/// packet ends an audit only if the connection counts as dead anyway.
const IDLE_SLOW_READ_MS: u16 = 45_000;

/// The purpose of a session, which determines how its statements are planned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Workload {
    /// A few large statements, each of which is planned only once.
    Writes,
    /// Lookups that are planned again on each execution, so that the hand ID selects a single monthly partition.
    Reads,
}

impl Workload {
    const fn plan_cache_mode(self) -> &'static str {
        match self {
            Workload::Writes => "force_generic_plan",
            Workload::Reads => "force_custom_plan",
        }
    }

    /// Returns the SQL that gives an open session this purpose. Behind a pooler, sessions have no settings.
    pub(super) fn session_sql(self, settings: &PostgresSettings) -> String {
        if settings.pooler { "SELECT".to_owned() } else { format!("SET plan_cache_mode = {}", self.plan_cache_mode()) }
    }
}

/// Adds the session settings to `options`, unless a pooler is used. A pooler does not preserve session settings, so
/// each transaction applies them instead.
pub(super) fn with_session_settings(
    options: PgConnectOptions,
    settings: &PostgresSettings,
    workload: Workload,
) -> PgConnectOptions {
    if settings.pooler {
        return options.extra_float_digits(None).statement_cache_capacity(0);
    }
    let timeout = settings.statement_timeout.as_millis().to_string();
    let timeouts = [
        ("statement_timeout", timeout.clone()),
        ("lock_timeout", timeout),
        ("idle_in_transaction_session_timeout", IDLE_TRANSACTION_MS.to_string()),
    ];
    let plans = [("plan_cache_mode", workload.plan_cache_mode())];
    options
        .options(SESSION_SETTINGS)
        .options(RESULT_SETTINGS)
        .options(KEEPALIVE_SETTINGS)
        .options(timeouts)
        .options(plans)
}

/// Returns the SQL that begins a transaction. Behind a pooler, it also applies the session settings.
pub(crate) fn begin_sql(settings: &PostgresSettings) -> String {
    if !settings.pooler {
        return "BEGIN".to_owned();
    }
    let timeout = settings.statement_timeout.as_millis();
    let sql = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = {timeout}; \
         SET LOCAL lock_timeout = {timeout}; SET LOCAL idle_in_transaction_session_timeout = {IDLE_TRANSACTION_MS}"
    );
    with_result_settings(&with_local_settings(&sql, &SESSION_SETTINGS[1..]))
}

/// Extends the SQL that begins a transaction, so that no default of the database or the role can change its results.
pub(crate) fn with_result_settings(begin: &str) -> String {
    with_local_settings(begin, &RESULT_SETTINGS)
}

fn with_local_settings(begin: &str, settings: &[(&str, &str)]) -> String {
    let statements = settings.iter().map(|(name, value)| format!("; SET LOCAL {name} = {value}"));
    std::iter::once(begin.to_owned()).chain(statements).collect()
}

/// How often the server checks that the client is still connected. See [`disconnect_check_sql`].
pub(super) const CLIENT_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the SQL that makes the server abort a statement when its client disconnects. The setting is applied only on
/// Linux, macOS and BSD, because Postgres rejects it elsewhere.
pub(super) fn disconnect_check_sql(settings: &PostgresSettings) -> String {
    let interval = CLIENT_CHECK_INTERVAL.as_millis();
    let is_local = settings.pooler;
    format!(
        "SELECT set_config('client_connection_check_interval', '{interval}', {is_local}) \
         WHERE version() ~ 'linux|darwin|bsd'"
    )
}

/// The settings for inspecting the schema. They keep the functions and operators in `public` out of the query.
pub(crate) const CATALOG_SETTINGS: &str = "SET LOCAL search_path = pg_catalog, pg_temp";

/// The mode in which a read runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum ReadMode {
    Normal,
    /// Disables sorting, so that rows are read in index order. Otherwise, a planner with stale statistics would read
    /// and sort all rows to return one page.
    InOrder,
    /// Finds the rows of a range of keys first, and then reads their pages in the order of the disk.
    InDiskOrder,
    UnlessLocked,
    /// Applies [`CATALOG_SETTINGS`].
    Catalog,
    Slow,
    /// A slow read that sums most of a table. It reads the table sequentially and groups by hashing. Otherwise, the
    /// planner would follow an index through all rows, or sort them on disk.
    Scan,
    /// Like `Scan`, for a statement that also finds a few rows of a large table by an index.
    ScanWithLookups,
}

impl ReadMode {
    pub fn timeout(self, settings: &PostgresSettings) -> Duration {
        if matches!(self, ReadMode::Slow | ReadMode::Scan | ReadMode::ScanWithLookups | ReadMode::InDiskOrder) {
            Duration::from_hours(1)
        } else {
            settings.statement_timeout
        }
    }

    /// Returns the SQL that begins the read's transaction, or `None` if the session settings are sufficient.
    pub fn begin_sql(self, settings: &PostgresSettings, checks_client: bool) -> Option<String> {
        let timeout = self.timeout(settings).as_millis();
        let slow = || {
            format!(
                "SET LOCAL statement_timeout = {timeout}; SET LOCAL lock_timeout = {timeout}; \
                 SET LOCAL idle_in_transaction_session_timeout = {IDLE_SLOW_READ_MS}"
            )
        };
        let mode_settings = match self {
            ReadMode::Normal if !settings.pooler => return None,
            ReadMode::Normal => String::new(),
            // Extend the idle timeout, in case the dealer is busy. This is safe because the read locks no rows.
            ReadMode::InOrder => format!(
                "SET LOCAL enable_sort = off; SET LOCAL enable_incremental_sort = off; \
                 SET LOCAL idle_in_transaction_session_timeout = {timeout}"
            ),
            ReadMode::UnlessLocked => "SET LOCAL lock_timeout = 20".to_owned(),
            ReadMode::Catalog => {
                format!("{CATALOG_SETTINGS}; SET LOCAL idle_in_transaction_session_timeout = {timeout}")
            }
            ReadMode::Slow => slow(),
            ReadMode::InDiskOrder => format!(
                "{}; SET LOCAL enable_bitmapscan = on; SET LOCAL enable_indexscan = off; \
                 SET LOCAL max_parallel_workers_per_gather = 0",
                slow()
            ),
            ReadMode::Scan => format!(
                "{}; SET LOCAL enable_seqscan = on; SET LOCAL enable_indexscan = off; SET LOCAL enable_sort = off",
                slow()
            ),
            ReadMode::ScanWithLookups => {
                format!("{}; SET LOCAL enable_seqscan = on; SET LOCAL enable_sort = off", slow())
            }
        };
        let check = if checks_client && settings.pooler { disconnect_check_sql(settings) } else { String::new() };
        Some(format!("{}; {mode_settings}; {check}", begin_sql(settings)))
    }
}
