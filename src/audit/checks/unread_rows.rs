//! Checks the rows that dealers read, but that no replay reaches.

use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::store::StoreError;

/// Reports the rows whose keys lie outside the range that the audit's pages cover.
pub async fn report_keys_out_of_range(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let reads = inputs.store.parts().row_audit;

    for (rows, count) in reads.count_keys_out_of_range().await?.into_iter().filter(|(_, count)| *count > 0) {
        let what = format!("there are {rows}, which no dealer writes: {count}");
        findings.add(Finding::Record { at: FindingLocation::default(), what });
    }
    Ok(())
}

/// Reports each tournament clock that cannot be decoded. No record says what a valid clock should show.
pub async fn check_tournament_clocks(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let reads = inputs.store.parts().row_audit;
    let at = FindingLocation::default();

    let mut after = None;
    loop {
        let page = match reads.all_clocks(after.take(), PAGE).await {
            Err(StoreError::Unusable(why)) => {
                let what = format!("the tournament clocks cannot be read: {why}");
                findings.warn(WarningKind::TournamentClocksNotChecked, &at, &what);
                return Ok(());
            }
            page => findings.report_if_corrupt(&at, page)?.unwrap_or_default(),
        };
        if page.is_empty() {
            return Ok(());
        }

        for clock in page {
            findings.report_if_corrupt(&at, clock.row)?;
            after = Some(clock.key);
        }
    }
}
