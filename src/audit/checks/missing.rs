//! Finds missing partitions, hands, tables and wallets.

use std::collections::BTreeMap;

use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::store::{StoreError, months};

/// The maximum number of orphans reported of each kind. An orphan is data whose hand, table or wallet is missing.
const MAX_ORPHANS: u32 = 100;

pub async fn report_orphaned_rows(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let strays = inputs.store.strays(MAX_ORPHANS).await;
    for stray in findings.report_if_corrupt(&FindingLocation::default(), strays)?.unwrap_or_default() {
        findings.add(Finding::Stray(stray));
    }
    Ok(())
}

pub async fn report_missing_partitions(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let partitions = months::check_partitions_exist(inputs.store, months::ALL_HANDS).await;
    findings.report_if_corrupt(&FindingLocation::default(), partitions).map(drop)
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
