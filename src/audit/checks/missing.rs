//! Finds missing partitions, hands, tables and wallets.

use std::collections::BTreeMap;

use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::ledger::HandId;
use crate::store::{StoreError, months};

/// The maximum number of orphans reported of each kind. An orphan is data whose hand, table or wallet is missing.
const MAX_ORPHANS: u32 = 100;

/// Skips the rows of the hands up to `checked`, among which a sweep has seen no orphan.
pub async fn report_orphaned_rows(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    checked: Option<HandId>,
) -> Result<(), StoreError> {
    let strays = match inputs.store.parts().hand_sweep.zip(checked) {
        Some((sweep, checked)) => sweep.strays_after(checked, MAX_ORPHANS).await,
        None => inputs.store.strays(MAX_ORPHANS).await,
    };
    for stray in findings.report_if_corrupt(&FindingLocation::default(), strays)?.unwrap_or_default() {
        findings.add(Finding::Stray(stray));
    }
    Ok(())
}

/// Returns whether all partitions exist.
pub async fn report_missing_partitions(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
    let partitions = months::check_partitions_exist(inputs.store, months::ALL_HANDS).await;
    findings.report_if_corrupt(&FindingLocation::default(), partitions).map(|found| found.is_some())
}

/// Reports the tables or wallets that the `earlier` audit saw, but this one has not `reached`. Copies their baselines,
/// so that the next audit looks for them too.
pub fn report_missing_rows<K: Ord + Clone, B: Clone>(
    findings: &mut Findings,
    earlier: &BTreeMap<K, B>,
    reached: &mut BTreeMap<K, B>,
    locate: fn(K) -> FindingLocation,
) {
    for (key, baseline) in earlier {
        if !reached.contains_key(key) {
            reached.insert(key.clone(), baseline.clone());
            let what = "it is missing, but an earlier check has seen it".to_owned();
            findings.add(Finding::Record { at: locate(key.clone()), what });
        }
    }
}
