//! The scope of a report: its currency, its period, and how much of the signed log it covers.

use std::time::Duration;

use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::times::{Period, PeriodArgs};
use crate::cli::office::options::{CurrencyArgs, ListArgs};
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::{Service, ServiceArgs};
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

    pub(super) async fn select_currency(&self, service: &Service) -> anyhow::Result<SelectedCurrency> {
        service.select_currency(self.currency.given()).await
    }
}

/// Builds the `ListLayout` of a report, and warns if the report is incomplete.
pub(super) fn report_layout(
    subject: &str,
    currency: &SelectedCurrency,
    period: &Period,
    coverage: Option<pb::ReportCoverage>,
) -> ListLayout {
    ListLayout::for_report(subject, currency, coverage.unwrap_or_default()).with_period(period)
}
