//! The read-only inputs of an audit. An incremental audit runs the same code as a full one, from the resume points
//! (baselines) that an earlier audit saved, so every check applies to both.

use crate::audit::data::Baselines;
use crate::evidence::{Head, Verifier};
use crate::fairness::SealingKeys;
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::{LogAudit, LogStore, Store, StoreError, StoredLog};
use crate::world::World;

/// The options that control what an audit checks.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// If set, only this table and its hands are checked.
    pub only: Option<TableId>,
    /// The heads of checkpoints that were kept outside the database. The caller must have verified their signatures.
    pub checkpoints: Vec<Head>,
    /// The heads of the checkpoints in a log watcher's `fork` alarms. The caller must have verified their signatures.
    /// They can contradict the log but never confirm it, because one of them may belong to a rewritten log.
    pub fork_checkpoints: Vec<Head>,
    /// The keys for verifying the checkpoint that is stored in the database. If empty, its signature is not checked.
    pub verifier_keys: Vec<Verifier>,
    /// The keys for decrypting the decks.
    pub keys: Option<SealingKeys>,
    /// Whether it is a finding if `keys` lacks the key of a deck.
    pub require_all_decks: bool,
    /// The salt for the fingerprint of the log's leaves. The database must not be able to guess it.
    pub salt: [u8; 16],
    /// Whether a dealer is serving from the same store. If so, the audit runs fewer reads concurrently.
    pub shares_store: bool,
    /// How the audit reads and computes.
    pub pace: Pace,
}

/// How an audit divides its work. None of this changes what it finds.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// The number of threads that compute. With more than one, the audit blocks its caller's task while they run.
    pub threads: usize,
    /// The number of hands that a sweep reads at once. With 0, all hands are read table by table.
    pub range: u32,
    /// The most tables that a sweep replays at once. Each needs up to about 150 kB of memory.
    pub tables: usize,
    /// The size up to which a sweep replays a table together with other small ones, in records and hands.
    pub small_table: u64,
    /// Whether any finding makes the check of the reports read all entries again, rather than those with a finding.
    pub reads_log_again: bool,
}

impl Default for Pace {
    fn default() -> Pace {
        Pace { threads: 1, range: 2_000, tables: 5_000, small_table: 50, reads_log_again: false }
    }
}

impl Pace {
    /// Returns the pace of an audit that may use all cores, and this many connections to the database.
    pub(crate) fn on_all_cores(connections: u32) -> Pace {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Pace { threads: cores.min(connections as usize).max(1), ..Pace::default() }
    }

    /// Returns the pace of an audit inside a dealer. Its steps are short, because calls may have to wait for one.
    pub(crate) fn inside_dealer() -> Pace {
        Pace { range: 200, tables: 2_000, ..Pace::default() }
    }
}

impl Scope {
    /// Whether there is any outside checkpoint to compare the log with.
    pub(crate) const fn has_checkpoints(&self) -> bool {
        !self.checkpoints.is_empty() || !self.fork_checkpoints.is_empty()
    }
}

/// How much an audit checks when it continues from an earlier audit. With either variant, the signed log must extend
/// the log that the earlier audit saw.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// Checks the data added since the earlier audit, and the rows of all tables and wallets.
    New,
    /// Checks the whole database.
    Full,
}

#[derive(Clone, Copy)]
pub struct Inputs<'a> {
    pub store: &'a dyn Store,
    pub scope: &'a Scope,
    /// The signed log. `None` if its head cannot be read.
    pub log: Option<LogSnapshot<'a>>,
    /// What the earlier audit saved. `None` if this audit saves no resume points.
    pub earlier: Option<&'a Baselines>,
    pub extent: Extent,
}

impl<'a> Inputs<'a> {
    pub fn new(store: &'a dyn Store, scope: &'a Scope) -> Inputs<'a> {
        Inputs { store, scope, log: None, earlier: None, extent: Extent::Full }
    }

    /// Returns the resume points from which this audit starts, or `None` if it checks everything.
    pub fn starting_baselines(&self) -> Option<&'a Baselines> {
        self.earlier.filter(|_| self.extent == Extent::New)
    }

    /// Returns how many jobs or replays each thread runs concurrently, so that it can compute while one of them reads.
    pub fn jobs_per_thread(&self) -> usize {
        match (self.store.is_shared(), self.scope.shares_store) {
            (false, _) => 1,
            (true, true) => 2,
            (true, false) => (4 / self.scope.pace.threads).max(2),
        }
    }

    /// Returns the index of the first leaf that this audit checks.
    pub fn first_leaf_index(&self) -> u64 {
        self.starting_baselines().map_or(0, |start| start.log.size())
    }

    /// Returns the index of the first leaf that the next audit will check.
    pub fn first_leaf_of_next_audit(&self) -> u64 {
        self.earlier.zip(self.log).map_or(0, |(earlier, log)| log.state.head.size.max(earlier.log.size()))
    }

    /// Whether this audit is neither incremental nor limited to one table.
    pub fn reads_all_hands(&self) -> bool {
        self.scope.only.is_none() && self.starting_baselines().is_none()
    }

    /// Returns the current time. On Postgres this is the database's time, so a wrong clock on the auditor's machine
    /// causes no finding.
    pub fn now(&self) -> Micros {
        self.store.now().unwrap_or_else(|| Micros(World::system().now()))
    }

    /// On a standby, returns the time of its last replayed commit.
    pub async fn last_replayed_commit(&self) -> Result<Option<Micros>, StoreError> {
        self.store.parts().reports.last_replayed_commit().await
    }

    pub fn is_in_future(&self, time: Micros) -> bool {
        time.0 > self.now().0.saturating_add_unsigned(CLOCK_GAP)
    }
}

/// A snapshot of the log, taken before the audit reads any record. The rows of tables and wallets are read later, so
/// they must cover the record of every leaf in the snapshot.
#[derive(Clone, Copy)]
pub struct LogSnapshot<'a> {
    pub store: &'a dyn LogStore,
    pub reads: &'a dyn LogAudit,
    pub state: &'a StoredLog,
}

/// The tolerance for comparing two times, in microseconds. A larger difference causes a warning or a finding.
pub const CLOCK_GAP: u64 = 5_000_000;
