//! The scope of a report: its currency, its period, and how much of the signed log it covers.

use std::time::Duration;

use serde_json::{Value, json};

use crate::cli::args::times::Period;
use crate::cli::office::options::{CurrencyArgs, ListArgs, PeriodArgs};
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::ServiceArgs;
use crate::cli::output::warn;
use crate::pb;

/// The default timeout for reports that read many hands or transfers.
pub(super) const SCAN_TIMEOUT: Duration = Duration::from_mins(15);

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct ScopeArgs {
    #[command(flatten)]
    pub(super) period: PeriodArgs,
    #[command(flatten)]
    pub(super) currency: CurrencyArgs,
    #[command(flatten)]
    pub(super) list: ListArgs,
    #[command(flatten)]
    pub(super) service: ServiceArgs,
}

impl ScopeArgs {
    pub(super) fn period(&self) -> anyhow::Result<Period> {
        self.period.resolve(self.list.format())
    }

    /// Builds the `ListLayout` of a report, and warns if the report is incomplete. The title then says "(incomplete)"
    /// too, because the warning is lost when the report is saved to a file.
    pub(super) fn list_layout(
        &self,
        subject: &str,
        period: &Period,
        coverage: Option<pb::ReportCoverage>,
    ) -> ListLayout {
        self.layout_for_currency(self.currency.name(), subject, period, coverage)
    }

    /// Like `list_layout`, but uses the given currency instead of `--currency`.
    pub(super) fn layout_for_currency(
        &self,
        currency: &str,
        subject: &str,
        period: &Period,
        coverage: Option<pb::ReportCoverage>,
    ) -> ListLayout {
        let (mark, coverage) = check_coverage(coverage);
        ListLayout::new(&format!("{subject}{mark}"), Some(currency))
            .with_currency_option(&self.currency)
            .with_period(period)
            .with_json_field("coverage", coverage)
    }
}

/// Warns if a report is incomplete. Returns the mark for its title, and the coverage as JSON.
pub(super) fn check_coverage(coverage: Option<pb::ReportCoverage>) -> (&'static str, Value) {
    let pb::ReportCoverage { entry_count, pending_count, unreadable_count } = coverage.unwrap_or_default();
    let gaps = [
        (pending_count, "are not counted yet", "Try again later"),
        (unreadable_count, "cannot be read", "Run `razz-dealer reconcile`, repair them, then run `report rebuild`"),
    ];
    let mut mark = "";
    for (count, why, advice) in gaps.into_iter().filter(|(count, ..)| *count > 0) {
        warn(&format!("warning: the report is incomplete. Entries of the log that {why}: {count}. {advice}"));
        mark = " (incomplete)";
    }

    let coverage =
        json!({"entry_count": entry_count, "pending_count": pending_count, "unreadable_count": unreadable_count});
    (mark, coverage)
}
