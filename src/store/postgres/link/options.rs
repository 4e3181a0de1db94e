//! The settings of a session.

use std::time::Duration;

use sqlx::postgres::PgConnectOptions;

use crate::store::postgres::settings::PostgresSettings;

/// The settings of each session. Every lookup is by key. Without statistics, the planner would otherwise read whole
/// tables.
const SESSION_SETTINGS: [(&str, &str); 8] = [
    ("default_transaction_isolation", "read committed"),
    // An acknowledged command survives a crash, whatever the defaults of the role are.
    ("synchronous_commit", "on"),
    // It warns of a commit that no standby has confirmed.
    ("client_min_messages", "warning"),
    ("search_path", "public"),
    ("enable_seqscan", "off"),
    ("enable_hashjoin", "off"),
    ("enable_mergejoin", "off"),
    ("jit", "off"),
];

/// If a dealer stops in the middle of a transaction, the server ends its session after this time, in milliseconds.
/// Others must not wait long for its locks.
const STALLED_MS: u16 = 1_000;

/// What a session is for. This decides how its statements are planned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Workload {
    /// Few large statements: plan them once.
    Writes,
    /// Lookups by hand: plan them for the id that is asked for, so that they use the partition of one month.
    Reads,
}

impl Workload {
    const fn plan_cache_mode(self) -> &'static str {
        match self {
            Workload::Writes => "force_generic_plan",
            Workload::Reads => "force_custom_plan",
        }
    }
}

/// Adds the settings of the session. A pooler does not keep them, so there each transaction has to set them.
pub(super) fn with_settings(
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
        ("idle_in_transaction_session_timeout", STALLED_MS.to_string()),
    ];
    let plans = [("plan_cache_mode", workload.plan_cache_mode())];
    options.options(SESSION_SETTINGS).options(timeouts).options(plans)
}

/// Begins a transaction with the settings of a session.
pub(crate) fn begin(settings: &PostgresSettings) -> String {
    if !settings.pooler {
        return "BEGIN".to_owned();
    }
    let timeout = settings.statement_timeout.as_millis();
    let sql = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = {timeout}; \
         SET LOCAL lock_timeout = {timeout}; SET LOCAL idle_in_transaction_session_timeout = {STALLED_MS}"
    );
    let settings = SESSION_SETTINGS.iter().skip(1).map(|(name, value)| format!("; SET LOCAL {name} = {value}"));
    std::iter::once(sql).chain(settings).collect()
}

/// See [`check_client`].
pub(super) const CLIENT_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Makes the server end a statement when its connection is closed. On other systems, Postgres refuses this setting.
pub(super) fn check_client(settings: &PostgresSettings) -> String {
    let (interval, is_local) = (CLIENT_CHECK_INTERVAL.as_millis(), settings.pooler);
    format!(
        "SELECT set_config('client_connection_check_interval', '{interval}', {is_local}) \
         WHERE version() ~ 'linux|darwin|bsd'"
    )
}

/// How a read is run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reading {
    Usual,
    /// Without a sort. With old statistics, the planner would read and sort all rows for one page.
    InOrder,
    UnlessLocked,
    Slow,
}

impl Reading {
    pub fn timeout(self, settings: &PostgresSettings) -> Duration {
        if self == Reading::Slow { Duration::from_hours(1) } else { settings.statement_timeout }
    }

    /// Begins its transaction. `None` if the settings of the session will do.
    pub fn begin(self, settings: &PostgresSettings, checks_client: bool) -> Option<String> {
        let timeout = self.timeout(settings).as_millis();
        let own = match self {
            Reading::Usual if !settings.pooler => return None,
            Reading::Usual => String::new(),
            // It locks no row, so the server need not be strict with a busy dealer.
            Reading::InOrder => format!(
                "SET LOCAL enable_sort = off; SET LOCAL enable_incremental_sort = off; \
                 SET LOCAL idle_in_transaction_session_timeout = {timeout}"
            ),
            Reading::UnlessLocked => "SET LOCAL lock_timeout = 20".to_owned(),
            Reading::Slow => format!("SET LOCAL statement_timeout = {timeout}; SET LOCAL lock_timeout = {timeout}"),
        };
        let check = if checks_client && settings.pooler { check_client(settings) } else { String::new() };
        Some(format!("{}; {own}; {check}", begin(settings)))
    }
}
