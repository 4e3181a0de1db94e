//! Finds leaves that the table and wallet checks do not reach: leaves of deleted streams, and queued leaves of deleted
//! records.

use std::collections::BTreeMap;

use super::tree::LEAVES_PER_PAGE;
use super::{LeafSeries, finding_location};
use crate::audit::FindingLocation;
use crate::audit::context::Audit;
use crate::evidence::Leaf;
use crate::record::Seq;
use crate::store::{StoreError, StoredTable};

impl Audit<'_> {
    /// Checks that every queued leaf has a record. A leaf is committed with its record, so any table or wallet row that
    /// is read afterwards must include that record.
    pub(in crate::audit) async fn check_queued_leaves(&mut self) -> Result<(), StoreError> {
        let Some(log) = self.log.filter(|log| log.state.has_queued) else { return Ok(()) };

        let mut after = i64::MIN;
        loop {
            let page = log.reads.queued_leaves(after, LEAVES_PER_PAGE).await?;

            let mut lengths = BTreeMap::new();
            for (id, bytes) in &page {
                after = *id;
                let Ok(Leaf { subject, .. }) = Leaf::decode(bytes) else {
                    self.add_log_finding(
                        FindingLocation::default(),
                        format!("the leaf with the id {id} in the queue cannot be read"),
                    );
                    continue;
                };

                let (series, number) = LeafSeries::from_subject(&subject);
                if !self.is_in_scope(&series) {
                    continue;
                }

                let length = match lengths.get(&series) {
                    Some(length) => *length,
                    None => self.expected_leaf_count(&series).await?.unwrap_or(0),
                };
                lengths.insert(series, length);
                if number > length {
                    self.add_log_finding(
                        finding_location(&subject),
                        "it is missing, but it is in the queue of the log".to_owned(),
                    );
                }
            }

            if page.len() < LEAVES_PER_PAGE as usize {
                return Ok(());
            }
        }
    }

    /// Reports the leaves that were hashed but never compared with a record. In an intact database there are no such
    /// leaves, and this function reads nothing.
    pub(in crate::audit) async fn report_unmatched_leaves(&mut self) -> Result<(), StoreError> {
        let Some(log) = self.log.filter(|_| self.report.coverage.is_hashed) else { return Ok(()) };

        // Skip the scan in a single-table audit, because that audit compares the table's leaves even if the table's row
        // is missing.
        let mut next = if self.scope.only.is_some() { log.state.leaves } else { self.first_leaf_index() };
        while self.compared != self.hashed && next < log.state.leaves {
            let page = log.reads.first_leaves_in_range(next..log.state.leaves, LEAVES_PER_PAGE).await?;
            next = page.last().map_or(log.state.leaves, |last| last.index + 1);

            for leaf in page.iter().filter_map(|stored| Leaf::decode(&stored.bytes).ok()) {
                let (series, number) = LeafSeries::from_subject(&leaf.subject);
                let done = self.starting_baselines().map_or(0, |start| start.last_logged_entry(&series).link.number);
                if (1..=done).contains(&number) {
                    self.add_log_finding(
                        finding_location(&leaf.subject),
                        "it is logged again since the last check".to_owned(),
                    );
                } else if number.checked_sub(1) == Some(done) && !self.was_compared(&series).await? {
                    let mut part = self.new_job_state();
                    part.finish_sequence(self.leaf_sequence(series, done), None).await?;
                    self.merge(part);
                }
            }
        }

        if self.compared != self.hashed {
            let what = "some of its leaves belong to no table or wallet, or its index `tlog_keys` is wrong";
            self.add_log_finding(FindingLocation::default(), what.to_owned());
        }
        Ok(())
    }

    /// Whether a table or wallet check has compared the leaves of `series`.
    async fn was_compared(&self, series: &LeafSeries) -> Result<bool, StoreError> {
        Ok(if self.starting_baselines().is_some() {
            self.was_replayed(series)
        } else {
            self.expected_leaf_count(series).await?.is_some()
        })
    }

    /// Whether `series` is within the scope of this audit.
    pub(super) fn is_in_scope(&self, series: &LeafSeries) -> bool {
        self.scope.only.is_none() || self.scope.only == series.table()
    }

    /// Returns the number of leaves that `series` should have, according to the current row of its table or wallet.
    /// Returns `None` if there is no row.
    async fn expected_leaf_count(&self, series: &LeafSeries) -> Result<Option<u64>, StoreError> {
        let ended = |row: StoredTable| row.hands.saturating_sub(row.latest.is_some_and(|hand| hand.is_open).into());
        let length = match series {
            LeafSeries::Hands(table) => self.store.table(*table).await.map(|row| row.map(ended)),
            LeafSeries::Table(table) => self.store.table(*table).await.map(|row| row.map(|row| row.record.seq.0)),
            LeafSeries::Wallet(player) => {
                self.store.wallet(player).await.map(|(_, row)| (row.tip.seq != Seq(0)).then_some(row.tip.seq.0))
            }
        };
        match length {
            // Accept any number of leaves, because the table or wallet check reports the corrupt row.
            Err(StoreError::Corrupt(_)) => Ok(Some(u64::MAX)),
            length => length,
        }
    }
}
