//! `razz-dealer show`: prints a hand street by street.

mod text;

use std::sync::Arc;

use anyhow::Context;
use uuid::Uuid;

use crate::cli::args::access::AccessArgs;
use crate::cli::args::{database, parse_player, sealing};
use crate::cli::exit::CLEAN;
use crate::client::Address;
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::{Dealer, Decks};
use crate::engine::{PlayerId, Viewer};
use crate::fairness::SealingKey;
use crate::ledger::HandId;
use crate::store::StoreError;
use crate::world::World;
use crate::{grpc, pb};

/// Options of `show`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Without --as-player, you see what everybody may see. A card that the viewer may not see is ??.

Exit codes: 0 the hand is shown, 2 wrong usage or no such hand, 3 the service or the database is unavailable.")]
pub struct ShowArgs {
    /// The hand's id.
    #[arg(value_name = "HAND_ID")]
    pub hand: Uuid,
    /// The service to ask.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// How to reach a service that uses TLS.
    #[command(flatten)]
    pub access: AccessArgs,
    /// Read this database instead, as for `serve`. If it is an SQLite file, no service may use it.
    #[arg(long, value_name = "URL", conflicts_with = "connect")]
    pub database: Option<String>,
    /// How to use a Postgres database.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The keys that encrypt the decks. Only --as-player needs them.
    #[command(flatten)]
    pub keys: KeysConfig,
    /// Show the hand as this player may see it.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    pub as_player: Option<PlayerId>,
}

/// Prints the hand.
///
/// # Errors
/// If there is no such hand, or the service or the database is unavailable.
pub async fn run(args: &ShowArgs) -> anyhow::Result<u8> {
    let history = match &args.database {
        Some(url) => recorded(args, url).await?,
        None => asked(args).await?,
    };
    say!("{}", text::of_hand(&history));
    Ok(CLEAN)
}

/// The hand as a service shows it.
async fn asked(args: &ShowArgs) -> anyhow::Result<pb::GetHandHistoryResponse> {
    let as_player = args.as_player.as_ref().map(ToString::to_string).unwrap_or_default();
    let ask = pb::GetHandHistoryRequest { hand_id: args.hand.to_string(), as_player };
    let mut client = args.access.connect(&args.connect).await?;
    Ok(client.histories.get_hand_history(ask).await?.into_inner())
}

/// The hand from its records.
async fn recorded(args: &ShowArgs, url: &str) -> anyhow::Result<pb::GetHandHistoryResponse> {
    let (url, world) = (DatabaseUrl::parse(url)?, World::system());
    let keys = match sealing::available_keys(&url, &args.keys)? {
        Some(keys) => keys,
        // What everybody may see is in the records, which need no key.
        None => SealingKey::new(world.random()?).into(),
    };
    let store = match database::open(&url, &args.postgres, false).await {
        Err(error) if matches!(error.downcast_ref(), Some(StoreError::Held)) => {
            return Err(error.context("if a service is running, name it with --connect instead"));
        }
        opened => opened?,
    };
    let dealer = Dealer::new(Arc::clone(&store), world, keys, Decks::OsEntropy);
    let viewer = args.as_player.clone().map_or(Viewer::Public, Viewer::Player);
    let history = dealer.hand_history(HandId(args.hand.into_bytes()), &viewer).await;
    store.close().await;
    Ok(grpc::hand_history(&history.with_context(|| format!("database {url}"))?))
}
