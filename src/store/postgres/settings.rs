//! Connection settings for the Postgres store.

use std::time::Duration;

/// The longest time that a change to a table or wallet waits for a lock. The wait is short, so that a dealer that finds
/// a table locked can still enforce the time limit of the player to act.
const MAX_LOCK_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Settings for connecting to a Postgres database.
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresSettings {
    /// One libpq-style URL per server: `postgres://role@host:port/database?sslmode=verify-full&sslrootcert=...`.
    pub urls: Vec<String>,
    /// Whether to use only a primary that confirms commits, and to follow failovers. If false, the first server is used
    /// whatever its state.
    pub needs_primary: bool,
    /// The maximum number of connections for reads and for commands that need their own transaction.
    pub connections: u32,
    /// The number of connections that write actions. There are two more writer connections: one for deals and one for
    /// ending hands.
    pub writers: u32,
    /// How long a caller waits for a connection.
    pub acquire_timeout: Duration,
    /// The maximum time that the server may spend on a statement.
    pub statement_timeout: Duration,
    /// Whether the URL points to a pooler such as pgbouncer, which shares connections between transactions.
    pub pooler: bool,
    /// Whether commands are written in batches. If false, each command gets its own transaction, which is useful for
    /// measuring the benefit of batching.
    pub batches: bool,
}

impl PostgresSettings {
    /// Returns how long a change to a table or wallet waits for a lock. The wait is shorter than the statement timeout,
    /// so that a blocked change is not mistaken for a slow database.
    pub(super) fn lock_timeout(&self) -> Duration {
        MAX_LOCK_TIMEOUT.min(self.statement_timeout / 2)
    }

    /// Returns the maximum number of sessions that the pool and the writers can have open together. A pool of one
    /// connection counts as two, because a test login must not take the place of the last reader.
    pub(super) fn max_sessions(&self) -> usize {
        self.connections.max(2) as usize + self.writers.max(1) as usize + 2
    }

    /// Creates settings for a single server, with the same defaults as `serve`.
    pub fn new(url: &str) -> PostgresSettings {
        PostgresSettings::of(&[url.to_owned()], false)
    }

    /// Creates settings for the servers at `urls`, with the same defaults as `serve`.
    pub fn of(urls: &[String], needs_primary: bool) -> PostgresSettings {
        PostgresSettings {
            urls: urls.to_vec(),
            needs_primary,
            connections: 8,
            writers: 2,
            acquire_timeout: Duration::from_secs(2),
            statement_timeout: Duration::from_secs(5),
            pooler: false,
            batches: true,
        }
    }
}

impl std::fmt::Debug for PostgresSettings {
    /// Omits the URLs, because they may contain passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PostgresSettings").field("pooler", &self.pooler).finish_non_exhaustive()
    }
}
