//! `razz-dealer show`: prints a hand street by street.

mod text;

use uuid::Uuid;

use super::opening::{OpeningArgs, open_deck};
use super::source::{HandSource, SourceArgs, warn_if_not_dealt_in};
use crate::cli::args::database::Mode;
use crate::cli::args::parse_player;
use crate::cli::exit::CLEAN;
use crate::engine::PlayerId;
use crate::pb;

/// Options of `show`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Without --as-player or --open, only public cards are shown. Cards that the viewer may not see appear as ??.
Auditors, operators and users of --database also see who requested each action, unless they add --as-player.

Exit codes: 0 the hand is shown, 2 wrong usage or no such hand, 3 the service or the database is unavailable.")]
pub struct ShowArgs {
    /// The ID of the hand.
    #[arg(value_name = "HAND_ID", value_parser = crate::cli::args::parse_hand)]
    pub hand: Uuid,
    #[command(flatten)]
    source: SourceArgs,
    /// Show the hand as this player may see it.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player, conflicts_with = "open")]
    pub as_player: Option<PlayerId>,
    /// Options for opening the deck, which shows all cards to an auditor.
    #[command(flatten)]
    pub opening: OpeningArgs,
}

/// Prints the hand.
///
/// # Errors
/// If there is no such hand, its deck cannot be opened, or the service or the database is unavailable.
pub async fn run(args: &ShowArgs) -> anyhow::Result<u8> {
    let source = args.source.open(args.opening.database_mode(Mode::Read)).await?;
    let text = Box::pin(render_requested_hand(args, &source)).await;
    source.close().await;
    say!("{}", text?);
    Ok(CLEAN)
}

async fn render_requested_hand(args: &ShowArgs, source: &HandSource) -> anyhow::Result<String> {
    // Fetch the history before opening the deck, because an opening is recorded permanently even if a later call fails.
    let mut history = fetch_history(args, source).await?;
    if let (Some(hand), Some(player)) = (&history.hand, &args.as_player) {
        warn_if_not_dealt_in(hand, player.as_str());
    }
    let settings = fetch_tournament_settings(&history, source).await.unwrap_or_default();
    let Some(options) = args.opening.build_open_deck_options(source).await? else {
        return Ok(text::render_hand(&history, &settings));
    };
    let opened = open_deck(source, args.hand, options).await?;
    if history.hand.as_ref().is_none_or(|hand| hand.end_time.is_none()) {
        // The hand ended between the two calls, so fetch its complete history.
        history = fetch_history(args, source).await?;
    }
    Ok(text::render_opened_hand(history.events, &opened, &settings))
}

/// Fetches the table's settings for a tournament hand. Returns `None` on error, so that the hand is still shown.
async fn fetch_tournament_settings(
    history: &pb::GetHandHistoryResponse,
    source: &HandSource,
) -> Option<pb::TableSettings> {
    let table_id = history.hand.as_ref().filter(|hand| hand.tournament_level > 0)?.table_id.clone();
    source.call(pb::GetTableRequest { table_id, as_player: String::new() }).await.ok()?.table?.settings
}

async fn fetch_history(args: &ShowArgs, source: &HandSource) -> anyhow::Result<pb::GetHandHistoryResponse> {
    let as_player = args.as_player.as_ref().map_or_default(ToString::to_string);
    source.call(pb::GetHandHistoryRequest { hand_id: args.hand.to_string(), as_player }).await
}
