//! Audits the restored database, and summarises the findings on standard error.

use crate::audit::{self, Progress, Report, Scope};
use crate::cli::args::database::{self, Mode};
use crate::cli::output::{format_error_chain, warn};
use crate::cli::progress::ProgressMeter;
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::grpc::audit_findings;
use crate::text::escape_for_terminal;
use crate::world::World;

const MAX_PRINTED_FINDINGS: usize = 5;

/// Neither a finding nor a failed audit is an error, because honest rooms have old findings, and the list is complete.
pub(super) async fn audit_and_summarise(url: &DatabaseUrl, postgres: &PostgresConfig) {
    let mut report = Report::default();
    let result = Box::pin(run_audit(url, postgres, &mut report)).await;

    let findings = audit_findings(&report);
    for finding in findings.iter().take(MAX_PRINTED_FINDINGS) {
        warn(&format!("finding: {}", escape_for_terminal(&finding.text)));
    }
    if !findings.is_empty() {
        warn(&format!(
            "findings in the restored database: {}. `razz-dealer reconcile` lists all of them. If they are new, try an \
             older backup",
            findings.len()
        ));
    }

    match result {
        Ok(()) if findings.is_empty() => warn("the audit of the restored database has no findings. It opened no decks"),
        Ok(()) => {}
        Err(error) => warn(&format!(
            "the list is complete, but the audit of the restored database is not: {}. Run `razz-dealer reconcile` \
             before you continue",
            format_error_chain(&error)
        )),
    }
}

/// Stores the findings in `report`, even if the audit fails partway.
async fn run_audit(url: &DatabaseUrl, postgres: &PostgresConfig, report: &mut Report) -> anyhow::Result<()> {
    let scope = Scope { salt: World::system().random()?, ..Scope::default() };
    let store = database::open(url, postgres, Mode::Read).await?;

    let meter = ProgressMeter::new();
    let mut on_progress = |progress: Progress| meter.set_progress(progress.records, progress.records_total());
    let result;
    (*report, result) = meter.show_during(audit::check(&*store, &scope, &mut on_progress)).await;

    store.close().await;
    Ok(result.map(drop)?)
}
