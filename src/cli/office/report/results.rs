//! `report results`: prints each player's buy-ins, cash-outs and result.

use uuid::Uuid;

use super::scope::{SCAN_TIMEOUT, ScopeArgs};
use crate::cli::office::names::TableNames;
use crate::lists::reports;
use crate::pb;

/// Options of `report results`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct ResultsArgs {
    /// Filter by table ID or name. The table may be closed or in any currency, so --currency is not needed.
    #[arg(long, value_name = "TABLE")]
    table: Option<String>,
    #[command(flatten)]
    scope: ScopeArgs,
}

pub(super) async fn report_results(ResultsArgs { table, scope }: &ResultsArgs) -> anyhow::Result<u8> {
    let (period, service) = (scope.period()?, scope.service.connect_with_timeout(SCAN_TIMEOUT).await?);
    let ([start_time, end_time], currency) = (period.bounds(), scope.currency.name());
    let id = match table.as_deref().map(|text| Uuid::try_parse(text).map_err(|_| text)).transpose() {
        Ok(id) => id.map(|id| id.to_string()),
        Err(name) => {
            Some(TableNames::read_all(&service, (!currency.is_empty()).then_some(currency)).await?.find(name)?)
        }
    };
    let (table_id, currency) = (id.clone().unwrap_or_default(), currency.to_owned());
    let request = pb::ListResultsRequest { start_time, end_time, table_id, currency, ..Default::default() };
    let (report, pages) = service.list(request, scope.list.limit()).await?;
    let subject = table.as_ref().map_or_else(|| "Results".to_owned(), |table| format!("Results at table {table}"));
    let frame = ScopeArgs::frame_for_currency(&report.currency, &subject, &period, report.coverage)
        .field("table_id", id)
        .total("hand_count", "Hands", report.hand_count)
        .total("total_bought_in", "Bought in", report.total_bought_in)
        .total("total_cashed_out", "Cashed out", report.total_cashed_out)
        .total("total_rake", "Rake", report.total_rake)
        .total("total_result", "Sum of the results", report.total_result);
    frame.print(scope.list.format(), reports::RESULTS, pages, Ok).await
}
