//! An audit that follows an earlier one. It is the same audit with a later start, so each check runs in both.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::log::Series;
use super::marks::{Marks, StaffMark, TableMark, WalletMark};
use super::walk::Audit;
use super::{Finding, Place};
use crate::engine::PlayerId;
use crate::evidence::Frontier;
use crate::ledger::{HandId, TableId};

/// How much such an audit checks. Either way, the log must begin with the earlier one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// What comes after the marks, and the rows of all tables and wallets.
    New,
    /// Everything.
    Full,
}

/// What all parts of such an audit share.
pub(super) struct Since<'a> {
    pub earlier: &'a Marks,
    pub extent: Extent,
    pub reached: Mutex<Reached>,
}

/// How far it has got.
#[derive(Default)]
pub(super) struct Reached {
    /// The log at the boundary, once its hashes were checked without a finding.
    pub log: Option<Frontier>,
    pub tables: BTreeMap<TableId, TableMark>,
    pub wallets: BTreeMap<PlayerId, WalletMark>,
    /// With [`Extent::New`], the series that had something new.
    pub replayed: BTreeSet<Series>,
    /// The lowest `ended` of the hands that were checked.
    pub first_end: Option<i64>,
    /// The lowest id of the ended hands that were checked.
    pub first_hand: Option<HandId>,
    pub staff: BTreeMap<u64, Vec<StaffMark>>,
}

impl Reached {
    pub fn into_marks(self) -> Option<Marks> {
        let Reached { log, mut tables, mut wallets, staff, .. } = self;
        // Nothing of these is below the boundary, so a failover may still lose them.
        tables.retain(|_, mark| *mark != TableMark::default());
        wallets.retain(|_, mark| *mark != WalletMark::default());
        Some(Marks { log: log?, tables, wallets, staff })
    }
}

impl<'a> Audit<'a> {
    /// The marks after which this audit starts. `None` if it checks everything.
    pub(super) fn start(&self) -> Option<&'a Marks> {
        self.since.filter(|since| since.extent == Extent::New).map(|since| since.earlier)
    }

    /// The first leaf that this audit checks.
    pub(super) fn first_leaf(&self) -> u64 {
        self.start().map_or(0, |start| start.log.size())
    }

    /// The first leaf that the next audit will check.
    pub(super) fn boundary(&self) -> u64 {
        self.since.zip(self.log).map_or(0, |(since, log)| log.state.head.size.max(since.earlier.log.size()))
    }

    /// Reads or changes how far the audit has got. `None` if it leaves no marks.
    pub(super) fn reached<T>(&self, visit: impl FnOnce(&mut Reached) -> T) -> Option<T> {
        self.since.map(|since| visit(&mut since.reached.lock()))
    }

    pub(super) fn was_replayed(&self, series: &Series) -> bool {
        self.reached(|reached| reached.replayed.contains(series)) == Some(true)
    }

    /// Names the tables and wallets that have a mark, but no row. Call it after all rows were checked.
    pub(super) fn lost_rows(&mut self) {
        let Some(start) = self.start() else { return };
        let lost = self.reached(|reached| {
            let tables = keep_lost(&start.tables, &mut reached.tables).into_iter().map(Place::table);
            tables.chain(keep_lost(&start.wallets, &mut reached.wallets).into_iter().map(Place::wallet))
        });
        for at in lost.into_iter().flatten() {
            self.find(Finding::Record { at, what: "it is missing, but an earlier check has seen it".to_owned() });
        }
    }
}

/// Copies the old marks that have no new one, and returns their keys.
fn keep_lost<K: Ord + Clone, M: Copy>(old: &BTreeMap<K, M>, new: &mut BTreeMap<K, M>) -> Vec<K> {
    let lost: Vec<K> = old.keys().filter(|key| !new.contains_key(key)).cloned().collect();
    new.extend(lost.iter().map(|key| (key.clone(), old[key])));
    lost
}
