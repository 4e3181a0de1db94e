//! `razz-dealer show`: prints a hand street by street.

mod text;

use anyhow::Context;
use uuid::Uuid;

use super::opening::{OpeningArgs, open_deck};
use super::source::{HandSource, SourceArgs};
use crate::cli::args::access::AccessArgs;
use crate::cli::args::database::Mode;
use crate::cli::args::parse_player;
use crate::cli::exit::CLEAN;
use crate::client::Address;
use crate::config::{KeysConfig, PostgresConfig};
use crate::engine::{PlayerId, Viewer};
use crate::ledger::{HandId, TableId};
use crate::{grpc, pb};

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
    /// The address of the service.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// TLS and authentication options for the service.
    #[command(flatten)]
    pub access: AccessArgs,
    /// Read this database directly instead of a service. The URL has the same format as for `serve`.
    #[arg(long, value_name = "URL", conflicts_with = "connect")]
    pub database: Option<String>,
    /// Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The keys that encrypt the decks. Only --as-player and --open need them.
    #[command(flatten)]
    pub keys: KeysConfig,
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
    let ShowArgs { connect, access, database, postgres, keys, .. } = args.clone();
    let mut source =
        SourceArgs { connect, access, database, postgres, keys }.open(args.opening.database_mode(Mode::Read)).await?;
    let text = Box::pin(render_requested_hand(args, &mut source)).await;
    source.close().await;
    say!("{}", text?);
    Ok(CLEAN)
}

async fn render_requested_hand(args: &ShowArgs, source: &mut HandSource) -> anyhow::Result<String> {
    // Fetch the history before opening the deck, because an opening is recorded permanently even if a later call fails.
    let mut history = fetch_history(args, source).await?;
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
    source: &mut HandSource,
) -> Option<pb::TableSettings> {
    let table_id = history.hand.as_ref().filter(|hand| hand.tournament_level > 0)?.table_id.clone();
    match source {
        HandSource::Service { client, .. } => {
            let request = pb::GetTableRequest { table_id, as_player: String::new() };
            client.tables.get_table(request).await.ok()?.into_inner().table?.settings
        }
        HandSource::Database { direct, .. } => {
            let id = TableId(Uuid::parse_str(&table_id).ok()?.into_bytes());
            Some(pb::table_settings(&direct.0.table(id, &Viewer::Public).await.ok()?.state.settings))
        }
    }
}

async fn fetch_history(args: &ShowArgs, source: &mut HandSource) -> anyhow::Result<pb::GetHandHistoryResponse> {
    match source {
        HandSource::Service { client, .. } => {
            let as_player = args.as_player.as_ref().map(ToString::to_string).unwrap_or_default();
            let request = pb::GetHandHistoryRequest { hand_id: args.hand.to_string(), as_player };
            Ok(client.histories.get_hand_history(request).await?.into_inner())
        }
        HandSource::Database { direct, url, .. } => {
            let id = HandId(args.hand.into_bytes());
            let context = format!("database {url}");
            if let Some(player) = args.as_player.clone() {
                return Ok(grpc::hand_history(
                    &direct.0.hand_history(id, &Viewer::Player(player)).await.context(context)?,
                ));
            }

            let (history, actors) = direct.0.history_with_actors(id).await.context(context)?;
            Ok(grpc::history_with_actors(&history, &actors))
        }
    }
}
