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
