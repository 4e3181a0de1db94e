//! The source from which a command reads hands: a running service, or a database that the command opens directly.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Context, anyhow};

use crate::cli::args::access::AccessArgs;
use crate::cli::args::currencies::{DealerTooOld, SelectedCurrency};
use crate::cli::args::database::{self, Mode};
use crate::cli::args::deck_keys;
use crate::cli::output::warn;
use crate::client::{self, Address, Call, Client, Reason, Status};
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::dealer::{Dealer, Decks};
use crate::engine::{Currency, PlayerId};
use crate::evidence::Signer;
use crate::fairness::SealingKey;
use crate::ledger::TableId;
use crate::pb::ErrorReason;
use crate::store::StoreError;
use crate::world::World;
use crate::{grpc, pb, tlog};

/// Options that select a service or a database to read from.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct SourceArgs {
    /// The address of the service.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:50051")]
    pub connect: Address,
    /// TLS and authentication options for the service.
    #[command(flatten)]
    pub access: AccessArgs,
    /// Use this database directly instead of a service. The URL has the same format as for `serve`.
    #[arg(long, value_name = "URL", conflicts_with = "connect")]
    pub database: Option<String>,
    /// Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The keys that encrypt the decks. They are needed only to read hidden cards.
    #[command(flatten)]
    pub keys: KeysConfig,
}

/// A client of a running service, or of a dealer in this process that has opened a database.
pub(super) struct HandSource {
    pub client: Client,
    pub location: Location,
}

pub(super) enum Location {
    Service(Box<Address>),
    Database { dealer: Arc<Dealer>, url: DatabaseUrl, has_deck_keys: bool },
}

/// Creates a dealer that uses the database directly and runs no background jobs.
async fn open_dealer(
    url: &DatabaseUrl,
    postgres: &PostgresConfig,
    keys: &KeysConfig,
    mode: Mode,
) -> anyhow::Result<Dealer> {
    let world = World::system();
    let keys = match deck_keys::available_keys(url, keys)? {
        Some(keys) => keys,
        // A throwaway key is enough: this dealer encrypts no decks, and all public cards are in the records.
        None => SealingKey::new(world.random()?).into(),
    };

    let store = match database::open(url, postgres, mode).await {
        Err(error) if matches!(error.downcast_ref(), Some(StoreError::Held)) => {
            return Err(error.context("cannot open the database (if a running service has locked it, use --connect)"));
        }
        opened => opened?,
    };
    Ok(Dealer::new(store, world, keys, Decks::OsEntropy))
}

impl SourceArgs {
    /// Connects to the service, or opens the database. Call [`HandSource::close`] when done.
    pub async fn open(&self, mode: Mode) -> anyhow::Result<HandSource> {
        self.open_with_log_keys(mode, |_| Ok(Vec::new())).await
    }

    /// Like `open`, but also loads signing keys with `log_keys`, for a command that may have to sign the database's
    /// log.
    pub async fn open_with_log_keys(
        &self,
        mode: Mode,
        log_keys: impl FnOnce(&DatabaseUrl) -> anyhow::Result<Vec<Signer>>,
    ) -> anyhow::Result<HandSource> {
        let Some(url) = &self.database else {
            let client = self.access.connect(&self.connect).await?;
            return Ok(HandSource { client, location: Location::Service(Box::new(self.connect.clone())) });
        };
        let url = DatabaseUrl::parse(url)?;
        let log_keys = log_keys(&url)?;
        let has_deck_keys = deck_keys::available_keys(&url, &self.keys)?.is_some();
        let dealer = open_dealer(&url, &self.postgres, &self.keys, mode).await?;
        let log_keys = tlog::keys_for_store(&log_keys, dealer.store()).await;
        let dealer = Arc::new(dealer.with_log_keys(log_keys.with_context(|| format!("database {url}"))?));
        let client = Client::in_process(grpc::serve_in_process(&dealer, grpc::LocalCaller::Anybody));
        Ok(HandSource { client, location: Location::Database { dealer, url, has_deck_keys } })
    }
}

impl HandSource {
    pub async fn call<C: Call>(&self, request: C) -> anyhow::Result<C::Response> {
        Box::pin(request.send(self.client.clone())).await.map_err(|status| self.explain(status))
    }

    /// Returns the name in the caller's token or certificate, or `None` if the caller is not authenticated.
    pub async fn caller_name(&self) -> anyhow::Result<Option<String>> {
        let Location::Service(_) = self.location else { return Ok(None) };
        let info =
            self.call(pb::GetServerInfoRequest {}).await.context("cannot get the caller's name from the service")?;
        Ok(Some(info.caller_name).filter(|name| !name.is_empty()))
    }

    /// Explains an empty result by failing if there is no such table. Any other error says nothing about the result.
    pub async fn refuse_unknown_table(&self, table: Option<TableId>) -> anyhow::Result<()> {
        let Some(table) = table else { return Ok(()) };
        match self.call(pb::GetTableRequest { table_id: table.to_string(), ..Default::default() }).await {
            Err(error) if error_reason(&error) == ErrorReason::TableNotFound => Err(error),
            _ => Ok(()),
        }
    }

    pub async fn select_currency(&self, given: Option<&Currency>) -> anyhow::Result<SelectedCurrency> {
        SelectedCurrency::resolve(given, |request| self.call(request)).await
    }

    /// Warns of a misspelt ID, which selects no hand and no hidden card. Every player has a wallet.
    pub async fn warn_of_unknown_players(&self, players: [Option<&PlayerId>; 2]) {
        for player in BTreeSet::from_iter(players.into_iter().flatten().map(PlayerId::as_str)) {
            let player_id = player.to_owned();
            let request =
                pb::ListWalletsRequest { player_id, all_currencies: true, page_size: 1, ..Default::default() };
            if self.call(request).await.is_ok_and(|page| page.wallets.is_empty()) {
                warn(&format!("{player} has no wallet: check the spelling of the ID (case matters)"));
            }
        }
    }

    pub async fn close(self) {
        if let Location::Database { dealer, .. } = self.location {
            dealer.store().close().await;
        }
    }

    /// Adds context to the error of a call, and a hint if the user can fix the problem.
    pub fn explain(&self, status: Status) -> anyhow::Error {
        match (&self.location, Reason::stated_in(&status).stated()) {
            (Location::Service(address), ErrorReason::MethodNotFound) => {
                DealerTooOld(format!("the service at {address} is too old for this command: upgrade all its dealers"))
                    .into()
            }
            (Location::Service(address), _) => client::explain_connection_loss(status, address).into(),
            // Replace the error, because it would mention the throwaway key that `open_dealer` generated.
            (Location::Database { url, has_deck_keys: false, .. }, ErrorReason::DeckUnreadable) => {
                anyhow!("database {url}: hidden cards cannot be read without the deck key: add --key-file")
            }
            // Drop the status, which may advise a retry at another dealer.
            (Location::Database { url, .. }, ErrorReason::DeckUnreadable) => anyhow!(
                "database {url}: reading hidden cards requires this database's key in --key-file: {}",
                status.message()
            ),
            // Drop the status, whose code would make the exit code advise a retry.
            (Location::Database { url, .. }, _) if status.metadata().contains_key(grpc::NEEDS_OPERATOR) => {
                anyhow!("database {url}: {}", status.message())
            }
            (Location::Database { url, .. }, _) => anyhow!(status).context(format!("database {url}")),
        }
    }
}

/// Returns the error reason of the gRPC status in `error`, or an empty string if there is none.
pub(super) fn error_reason(error: &anyhow::Error) -> ErrorReason {
    error.downcast_ref().map_or_default(Reason::stated_in).stated()
}

/// Warns that the view of `player` is the public one, if she was not dealt into `hand`.
pub(super) fn warn_if_not_dealt_in(hand: &pb::Hand, player: &str) {
    if hand.players.iter().all(|dealt| dealt.player_id != player) {
        warn(&format!("{player} was not dealt into this hand, so only public cards are included (case matters)"));
    }
}
