//! Supports audits that continue from the resume points (baselines) that an earlier audit saved. An incremental audit
//! runs the same code as a full one from a later starting point, so every check applies to both.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::baselines::{Baselines, StaffRecordVersion, TableBaseline, WalletBaseline};
use super::context::Audit;
use super::log::LeafSeries;
use super::lost_decks::OpenedDecks;
use super::{Finding, FindingLocation};
use crate::engine::PlayerId;
use crate::evidence::Frontier;
use crate::ledger::{HandId, TableId};

/// How much an audit checks when it continues from an earlier audit. With either variant, the signed log must extend
/// the log that the earlier audit saw.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// Checks the data added since the earlier audit, and the rows of all tables and wallets.
    New,
    /// Checks the whole database.
    Full,
}

/// The state that all jobs share in an audit that continues from an earlier audit.
pub(super) struct IncrementalAudit<'a> {
    pub earlier: &'a Baselines,
    pub extent: Extent,
    pub next_baselines: Mutex<NextBaselines>,
}

/// The positions that the current audit has reached. They become the resume points of the next audit.
#[derive(Default)]
pub(super) struct NextBaselines {
    /// The frontier of the log's Merkle tree at the next audit's resume point. Set only if the log's hashes are
    /// correct.
    pub log: Option<Frontier>,
    pub tables: BTreeMap<TableId, TableBaseline>,
    pub wallets: BTreeMap<PlayerId, WalletBaseline>,
    /// The series that had new entries to replay. Used only with [`Extent::New`].
    pub replayed: BTreeSet<LeafSeries>,
    /// The lowest `ended` value among the hands after the earlier audit's resume points.
    pub first_end: Option<i64>,
    /// The lowest ID among the finished hands that were checked.
    pub first_hand: Option<HandId>,
    pub staff: BTreeMap<u64, Vec<StaffRecordVersion>>,
    pub opened_decks: BTreeMap<TableId, OpenedDecks>,
}

impl NextBaselines {
    pub fn into_baselines(self) -> Option<Baselines> {
        let NextBaselines { log, mut tables, mut wallets, staff, opened_decks, .. } = self;
        // Drop the tables and wallets that have no leaf under the log's stored head yet, because a failover may still
        // lose them.
        tables.retain(|_, baseline| *baseline != TableBaseline::default());
        wallets.retain(|_, baseline| *baseline != WalletBaseline::default());
        Some(Baselines { log: log?, tables, wallets, staff, opened_decks })
    }
}

impl<'a> Audit<'a> {
    /// Returns the resume points from which this audit starts, or `None` if it checks everything.
    pub(super) fn starting_baselines(&self) -> Option<&'a Baselines> {
        self.incremental.filter(|since| since.extent == Extent::New).map(|since| since.earlier)
    }

    /// Returns the index of the first leaf that this audit checks.
    pub(super) fn first_leaf_index(&self) -> u64 {
        self.starting_baselines().map_or(0, |start| start.log.size())
    }

    /// Returns the index of the first leaf that the next audit will check.
    pub(super) fn first_leaf_of_next_audit(&self) -> u64 {
        self.incremental.zip(self.log).map_or(0, |(since, log)| log.state.head.size.max(since.earlier.log.size()))
    }

    /// Calls `visit` with the positions reached so far. Returns `None` if this audit saves no resume points.
    pub(super) fn with_next_baselines<T>(&self, visit: impl FnOnce(&mut NextBaselines) -> T) -> Option<T> {
        self.incremental.map(|since| visit(&mut since.next_baselines.lock()))
    }

    pub(super) fn was_replayed(&self, series: &LeafSeries) -> bool {
        self.with_next_baselines(|next| next.replayed.contains(series)) == Some(true)
    }

    /// Reports the tables and wallets that an earlier audit saw but whose rows are missing. Call this after checking
    /// all rows.
    pub(super) fn report_missing_rows(&mut self) {
        let Some(start) = self.starting_baselines() else { return };
        let lost = self.with_next_baselines(|next| {
            let tables = copy_missing_entries(&start.tables, &mut next.tables).into_iter().map(FindingLocation::table);
            tables
                .chain(copy_missing_entries(&start.wallets, &mut next.wallets).into_iter().map(FindingLocation::wallet))
        });
        for at in lost.into_iter().flatten() {
            self.add_finding(Finding::Record {
                at,
                what: "it is missing, but an earlier check has seen it".to_owned(),
            });
        }
    }
}

/// Copies each entry of `old` that is missing from `new` into `new`, and returns the keys of those entries.
fn copy_missing_entries<K: Ord + Clone, M: Copy>(old: &BTreeMap<K, M>, new: &mut BTreeMap<K, M>) -> Vec<K> {
    let lost: Vec<K> = old.keys().filter(|key| !new.contains_key(key)).cloned().collect();
    new.extend(lost.iter().map(|key| (key.clone(), old[key])));
    lost
}
