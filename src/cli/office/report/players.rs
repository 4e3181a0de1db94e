//! Reports on individual players: `report results`, `report sessions` and `report pair`.

use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::parse_player;
use crate::cli::office::names::resolve_table_id;
use crate::engine::PlayerId;
use crate::lists::reports;
use crate::pb;

const WHOLE_SESSIONS_NOTE: &str = "Each session is counted in full, including any hands outside the period. \
                                   `report results` counts only those within it.";

/// Options of `report sessions`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct SessionsArgs {
    /// The ID of the player whose sessions to list.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    #[command(flatten)]
    scope: ScopeArgs,
}

pub(super) async fn report_sessions(SessionsArgs { player, scope }: &SessionsArgs) -> anyhow::Result<u8> {
    let period = scope.period()?;
    let service = scope.service.connect().await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let player_id = player.to_string();
    let currency = selected.name.clone();
    let request = pb::ListSessionsRequest { player_id, start_time, end_time, currency, ..Default::default() };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let has_period = period.from.is_some() || period.until.is_some();
    let layout = report_layout(&format!("Sessions of {player}"), &selected, &period, report.coverage)
        .with_note(has_period.then_some(WHOLE_SESSIONS_NOTE))
        .with_player_hints(&[player]);
    layout.print(scope.list.format(), reports::SESSIONS, pages, Ok).await
}

/// Options of `report pair`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct PairArgs {
    /// The first player. The net flow is measured from this player to the other, so it is negative if the chips went
    /// the other way.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    /// The second player.
    #[arg(value_name = "OTHER_PLAYER_ID", value_parser = parse_player)]
    other: PlayerId,
    #[command(flatten)]
    scope: ScopeArgs,
}

pub(super) async fn report_pair(PairArgs { player, other, scope }: &PairArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(player != other, "{player} was given twice: specify two different players");

    let period = scope.period()?;
    let service = scope.service.connect().await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetPairReportRequest {
        player_id: player.to_string(),
        other_player_id: other.to_string(),
        start_time,
        end_time,
        currency: selected.name.clone(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.hand_limit()).await?;

    let pair = report.pair.unwrap_or_default();
    let layout = report_layout(&format!("Hands of {player} and {other}"), &selected, &period, report.coverage)
        .with_player_hints(&[player, other])
        .with_json_field("player_id", pair.player_id)
        .with_json_field("other_player_id", pair.other_player_id)
        .with_total("hand_count", "Shared hands", pair.hand_count)
        .with_total("chips_lost", &format!("Chips from {player} to {other}"), pair.chips_lost)
        .with_total("chips_won", &format!("Chips from {other} to {player}"), pair.chips_won)
        .with_total("net_flow", &format!("Net flow from {player} to {other}"), pair.net_flow);
    layout.print(scope.list.format(), reports::SHARED_HANDS, pages, Ok).await
}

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
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let [start_time, end_time] = period.bounds();

    // A table has its own currency, which the response names.
    let mut selected = match (table, scope.currency.given()) {
        (Some(_), None) => SelectedCurrency::unchecked(String::new()),
        _ => scope.select_currency(&service).await?,
    };
    let currency = selected.name.clone();
    let id = match table.as_deref() {
        Some(text) => Some(resolve_table_id(&service, text, (!currency.is_empty()).then_some(&currency)).await?),
        None => None,
    };

    let table_id = id.clone().unwrap_or_default();
    let request = pb::ListResultsRequest { start_time, end_time, table_id, currency, ..Default::default() };
    let (report, pages) = service.list(request, scope.list.limit()).await?;
    selected.name = report.currency;

    let subject = table.as_ref().map_or_else(|| "Results".to_owned(), |table| format!("Results at table {table}"));
    let layout = report_layout(&subject, &selected, &period, report.coverage)
        .with_json_field("table_id", id)
        .with_total("hand_count", "Hands", report.hand_count)
        .with_total("total_bought_in", "Bought in", report.total_bought_in)
        .with_total("total_cashed_out", "Cashed out", report.total_cashed_out)
        .with_total("total_rake", "Rake", report.total_rake)
        .with_total("total_result", "Sum of the results", report.total_result);
    layout.print(scope.list.format(), reports::RESULTS, pages, Ok).await
}
