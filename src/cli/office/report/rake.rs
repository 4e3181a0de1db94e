//! `razz-dealer report rake`.

use super::scope::{ScopeArgs, report_layout};
use crate::cli::args::times;
use crate::lists::reports;
use crate::pb;

/// Options of `report rake`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct RakeArgs {
    /// How to group the rake.
    #[arg(long, value_name = "WHAT", default_value = "day")]
    by: Grouping,
    #[command(flatten)]
    scope: ScopeArgs,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum Grouping {
    Day,
    Table,
    Player,
}

pub(super) async fn report_rake(RakeArgs { by, scope }: &RakeArgs) -> anyhow::Result<u8> {
    let (subject, grouping, columns) = match by {
        Grouping::Day => ("Rake by day", pb::RakeGrouping::Day, reports::RAKE_BY_DAY),
        Grouping::Table => ("Rake by table", pb::RakeGrouping::Table, reports::RAKE_BY_TABLE),
        Grouping::Player => ("Rake by player", pb::RakeGrouping::Player, reports::RAKE_BY_PLAYER),
    };

    let period = scope.period()?;
    let service = scope.service.connect().await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetRakeReportRequest {
        start_time,
        end_time,
        group_by: grouping.into(),
        currency: selected.name.clone(),
        time_zone: times::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let layout = report_layout(subject, &selected, &period, report.coverage)
        .with_total("hand_count", "Hands in the period", report.hand_count)
        .with_total("total_rake", "Rake in the period", report.total_rake)
        .with_total("uncollected_rake", "Uncollected rake now", report.uncollected_rake);
    layout.print(scope.list.format(), columns, pages, Ok).await
}
