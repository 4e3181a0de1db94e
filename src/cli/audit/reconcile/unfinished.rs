//! Ends a check that an altered schema has stopped.
//!
//! A dropped column or a duplicated row makes a query fail, and the error looks like an outage or a wrong setup. The
//! command must exit with findings instead, so that a scheduled job does not merely retry.

use super::outcome::CheckOutcome;
use crate::audit;
use crate::cli::exit::FINDING;
use crate::cli::output::{format_error_chain, warn};
use crate::store::Store;

/// Adds the findings about the schema to a check that failed before its audit began.
pub(super) async fn add_schema_findings(store: &dyn Store, outcome: &mut CheckOutcome) {
    if outcome.findings.is_empty() && outcome.earlier.is_none() {
        outcome.findings = CheckOutcome::from_report(&audit::check_only_schema(store).await).findings;
    }
}

/// Returns the exit code for findings if the audit did not finish and the schema has any. Otherwise returns `error`.
pub(super) fn explain_failure(error: anyhow::Error, outcome: &CheckOutcome) -> anyhow::Result<u8> {
    // `earlier` is set once an audit has finished. A later error is about the options or the state file.
    let has_finished = outcome.earlier.is_some();
    if has_finished || !outcome.findings.iter().any(|finding| audit::is_about_schema(&finding.text)) {
        return Err(error);
    }
    warn(&format!(
        "the check could not finish, and the schema has findings. Repair the schema, and run the check again. The \
         error was: {}",
        format_error_chain(&error)
    ));
    Ok(FINDING)
}
