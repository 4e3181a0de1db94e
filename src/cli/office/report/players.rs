//! The figures of players: `report sessions` and `report pair`.

use super::scope::ScopeArgs;
use crate::cli::args::parse_player;
use crate::cli::office::columns::Cell::{self, Absent, Integer, TableName};
use crate::cli::office::columns::{Column, detail, shown};
use crate::cli::office::names::TableNames;
use crate::engine::PlayerId;
use crate::pb;

/// Options of `report sessions`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct SessionsArgs {
    /// Whose sessions.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    #[command(flatten)]
    scope: ScopeArgs,
}

const SESSIONS: &[Column<pb::PlayerSession>] = &[
    detail("player_id", |session| Cell::text(&session.player_id)),
    shown("start_time", "Sat down", |session| Cell::time(session.start_time)),
    shown("end_time", "Left", |session| Cell::time(session.end_time)),
    detail("table_id", |session| Cell::text(&session.table_id)),
    shown("table_name", "Table", |session| TableName(session.table_id.clone())),
    shown("hand_count", "Hands", |session| Integer(session.hand_count)),
    shown("bought_in", "Bought in", |session| Integer(session.bought_in)),
    // A zero would look as if a player who still sits there had lost everything.
    shown("cashed_out", "Cashed out", |session| session.end_time.map_or(Absent, |_| Integer(session.cashed_out))),
    shown("rake", "Rake", |session| Integer(session.rake)),
    shown("result", "Result", |session| Integer(session.result)),
];

pub(super) async fn sessions(SessionsArgs { player, scope }: &SessionsArgs) -> anyhow::Result<u8> {
    let (period, service) = (scope.period()?, scope.service.connect().await?);
    let [start_time, end_time] = period.bounds();
    let (player_id, currency) = (player.to_string(), scope.currency.name().to_owned());
    let request = pb::ListSessionsRequest { player_id, start_time, end_time, currency, ..Default::default() };
    let (report, pages) = service.list(request, scope.list.limit()).await?;
    let names = TableNames::newest(&service, Some(scope.currency.name())).await?;
    let frame = scope.frame(&format!("Sessions of {player}"), &period, report.coverage).of_players().names(names);
    frame.print(scope.list.format(), SESSIONS, pages, Ok).await
}

/// Options of `report pair`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct PairArgs {
    /// One player. The net flow counts from this player to the other. Below zero, the chips went the other way.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    /// The other player.
    #[arg(value_name = "OTHER_PLAYER_ID", value_parser = parse_player)]
    other: PlayerId,
    #[command(flatten)]
    scope: ScopeArgs,
}

const SHARED_HANDS: &[Column<pb::SharedHand>] = &[
    shown("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
    shown("end_time", "Settled", |hand| Cell::time(hand.end_time)),
    detail("table_id", |hand| Cell::text(&hand.table_id)),
    shown("table_name", "Table", |hand| TableName(hand.table_id.clone())),
    shown("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
    shown("net_flow", "Net flow", |hand| Integer(hand.net_flow)),
];

pub(super) async fn pair(PairArgs { player, other, scope }: &PairArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(player != other, "expected two different players, but both are {player}");
    let (period, service) = (scope.period()?, scope.service.connect().await?);
    let [start_time, end_time] = period.bounds();
    let request = pb::GetPairReportRequest {
        player_id: player.to_string(),
        other_player_id: other.to_string(),
        start_time,
        end_time,
        currency: scope.currency.name().to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.hand_limit()).await?;
    let names = TableNames::newest(&service, Some(scope.currency.name())).await?;
    let pair = report.pair.unwrap_or_default();
    let frame = scope
        .frame(&format!("Hands of {player} and {other}"), &period, report.coverage)
        .of_players()
        .names(names)
        .field("player_id", pair.player_id)
        .field("other_player_id", pair.other_player_id)
        .total("hand_count", "Shared hands", pair.hand_count)
        .total("chips_lost", &format!("Chips from {player} to {other}"), pair.chips_lost)
        .total("chips_won", &format!("Chips from {other} to {player}"), pair.chips_won)
        .total("net_flow", &format!("Net flow from {player} to {other}"), pair.net_flow);
    frame.print(scope.list.format(), SHARED_HANDS, pages, Ok).await
}
