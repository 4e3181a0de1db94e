//! Finds leaves that the table and wallet replays do not reach: leaves of deleted streams, queued leaves of deleted
//! records, and leaves that are queued a second time.

use std::collections::BTreeMap;

use super::sequence::{ComparedLeaves, LeafSequence, describe_duplicate};
use super::series::{LeafSeries, finding_location};
use super::tree::{HashedTree, LEAVES_PER_PAGE};
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::FindingLocation;
use crate::evidence::Leaf;
use crate::record::Seq;
use crate::store::{StoreError, StoredTable};

/// Checks that every queued leaf has a record. A leaf is committed with its record, so any table or wallet row that
/// is read afterwards must include that record.
pub async fn check_queued_leaves(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let Some(log) = inputs.log.filter(|log| log.state.has_queued) else { return Ok(()) };
    report_repeated_leaves(inputs, findings).await?;

    let mut after = i64::MIN;
    loop {
        let page = log.reads.queued_leaves(after, LEAVES_PER_PAGE).await?;

        let mut lengths = BTreeMap::new();
        for (id, bytes) in &page {
            after = *id;
            let Ok(Leaf { subject, .. }) = Leaf::decode(bytes) else {
                findings.add_log_finding(
                    FindingLocation::default(),
                    format!("the leaf with the id {id} in the queue cannot be read"),
                );
                continue;
            };

            let (series, number) = LeafSeries::from_subject(&subject);
            if !series.is_in_scope(inputs.scope) {
                continue;
            }

            let length = match lengths.get(&series) {
                Some(length) => *length,
                None => expected_leaf_count(inputs, &series).await?.unwrap_or(0),
            };
            lengths.insert(series, length);
            if !(1..=length).contains(&number) {
                findings.add_log_finding(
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

/// Reports the queued leaves whose record has another leaf. The feed and the reports would count that record twice.
async fn report_repeated_leaves(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let reads = inputs.store.parts().row_audit;

    for (bytes, logged) in reads.repeated_leaves(LEAVES_PER_PAGE).await? {
        let Ok(Leaf { subject, .. }) = Leaf::decode(&bytes) else { continue };
        if LeafSeries::from_subject(&subject).0.is_in_scope(inputs.scope) {
            let what = describe_duplicate(logged.map(i64::cast_unsigned), None);
            findings.add_log_finding(finding_location(&subject), what);
        }
    }
    Ok(())
}

/// Reports the leaves that were hashed but never compared with a record. In an intact database there are no such
/// leaves, and this function reads nothing.
pub async fn report_unmatched_leaves(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    tree: Option<&HashedTree>,
    mut compared: ComparedLeaves,
) -> Result<(), StoreError> {
    let (Some(log), Some(tree)) = (inputs.log, tree) else { return Ok(()) };

    // Skip the scan in a single-table audit, because that audit compares the table's leaves even if the table's row
    // is missing.
    let mut next = if inputs.scope.only.is_some() { log.state.leaves } else { inputs.first_leaf_index() };
    while compared.fingerprint != tree.fingerprint && next < log.state.leaves {
        let page = log.reads.first_leaves_in_range(next..log.state.leaves, LEAVES_PER_PAGE).await?;
        next = page.last().map_or(log.state.leaves, |last| last.index + 1);

        for leaf in page.iter().filter_map(|stored| Leaf::decode(&stored.bytes).ok()) {
            let (series, number) = LeafSeries::from_subject(&leaf.subject);
            let done = series.last_checked_entry(inputs).link.number;
            if (1..=done).contains(&number) {
                findings.add_log_finding(
                    finding_location(&leaf.subject),
                    "it is logged again since the last check".to_owned(),
                );
            } else if number.checked_sub(1) == Some(done) && !was_compared(inputs, &compared, &series).await? {
                // Each series has its own limit on the number of listed findings.
                let mut part = Findings::default();
                LeafSequence::new(inputs, series, done).finish(inputs, &mut part, &mut compared, None).await?;
                findings.merge(part);
            }
        }
    }

    if compared.fingerprint != tree.fingerprint {
        let what = "some of its leaves belong to no table or wallet, or its index `tlog_keys` is wrong";
        findings.add_log_finding(FindingLocation::default(), what.to_owned());
    }
    Ok(())
}

/// Whether a table or wallet replay has compared the leaves of `series`.
async fn was_compared(inputs: &Inputs<'_>, compared: &ComparedLeaves, series: &LeafSeries) -> Result<bool, StoreError> {
    Ok(if inputs.starting_baselines().is_some() {
        compared.was_replayed(series)
    } else {
        expected_leaf_count(inputs, series).await?.is_some()
    })
}

/// Returns the number of leaves that `series` should have, according to the current row of its table or wallet.
/// Returns `None` if there is no row.
async fn expected_leaf_count(inputs: &Inputs<'_>, series: &LeafSeries) -> Result<Option<u64>, StoreError> {
    let ended = |row: StoredTable| row.hands.saturating_sub(row.latest.is_some_and(|hand| hand.is_open).into());
    let length = match series {
        LeafSeries::Hands(table) => inputs.store.table(*table).await.map(|row| row.map(ended)),
        LeafSeries::Table(table) => inputs.store.table(*table).await.map(|row| row.map(|row| row.record.seq.0)),
        LeafSeries::Wallet(player) => {
            inputs.store.wallet(player).await.map(|(_, row)| (row.tip.seq != Seq(0)).then_some(row.tip.seq.0))
        }
    };
    match length {
        // Accept any number of leaves, because the table or wallet replay reports the corrupt row.
        Err(StoreError::Corrupt(_)) => Ok(Some(u64::MAX)),
        length => length,
    }
}
