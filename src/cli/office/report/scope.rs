//! The scope of a report: its currency, its period, and how much of the signed log it covers.

use std::time::Duration;

use crate::cli::args::period::PeriodArgs;
use crate::cli::args::times::Period;
use crate::cli::office::options::{CurrencyArgs, ListArgs};
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::ServiceArgs;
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
        self.period.resolve(self.list.format().shows_zone())
    }

    /// Builds the `ListLayout` of a report, and warns if the report is incomplete.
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
        ListLayout::for_report(subject, currency, coverage.unwrap_or_default())
            .with_currency_chosen(self.currency.is_given())
            .with_period(period)
    }
}
