//! Gives the user time to stop a load test that is about to write to a real room. It neither prompts nor refuses,
//! because released scripts must keep working.

use std::time::Duration;

use anyhow::Context;

use crate::cli::args::database::postgres_settings;
use crate::cli::output::{format_error_chain, warn};
use crate::client::{Address, Client};
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::lab::load::is_load_player;
use crate::pb;
use crate::store::postgres::PostgresStore;
use crate::store::sqlite::{self, SqliteStore};
use crate::store::{Store, StoreError, WalletFilter};

const DELAY: Duration = Duration::from_secs(10);
/// How long a service may take to list a page of wallets.
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
const PAGE_SIZE: u16 = 1000;

/// What `load` does with a database.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Play,
    Scratch,
}

/// The result of searching a database for a real room.
enum Inspection {
    NoRisk,
    SignOfRealRoom(String),
    Unreadable(StoreError),
}

/// Warns and waits if the database may belong to a real room. This only reads, and does not migrate the database.
pub(super) async fn check_database(url: &str, config: &PostgresConfig, purpose: Purpose) -> anyhow::Result<()> {
    let url = DatabaseUrl::parse(url)?;
    let damage = match purpose {
        Purpose::Play => "players, chips, and hands whose decks no key can open",
        Purpose::Scratch => "records that belong to no hand",
    };

    match inspect_database(&url, config, purpose).await.with_context(|| format!("database {url}"))? {
        Inspection::NoRisk => {}
        Inspection::SignOfRealRoom(sign) => warn_and_wait(&format!("database {url} has {sign}"), damage).await,
        Inspection::Unreadable(error) => {
            warn_and_wait(&format!("the wallets of database {url} cannot be checked ({error})"), damage).await;
        }
    }
    Ok(())
}

/// Looks for a sign of a real room. Fails only with an error that must stop the load test.
async fn inspect_database(
    url: &DatabaseUrl,
    config: &PostgresConfig,
    purpose: Purpose,
) -> Result<Inspection, StoreError> {
    match url {
        // A database that has a writer will be refused.
        DatabaseUrl::Sqlite(path) if !path.exists() || sqlite::has_writer(path) => Ok(Inspection::NoRisk),
        DatabaseUrl::Sqlite(path) => match SqliteStore::open_reader(path).await {
            Ok(store) => Ok(search_and_close(&store).await),
            Err(error @ StoreError::Unreachable(_)) => Ok(Inspection::Unreadable(error)),
            // The file is blank, or opening it for writing will report the same problem.
            Err(_) => Ok(Inspection::NoRisk),
        },
        DatabaseUrl::Postgres(servers) => match PostgresStore::open(postgres_settings(servers, config)).await {
            Ok(store) => Ok(search_and_close(&store).await),
            // A database without a schema holds no room.
            Err(StoreError::NotMigrated { found: 0, .. }) => Ok(Inspection::NoRisk),
            // `load` migrates a scratch database, so an old schema does not stop the test.
            Err(error @ StoreError::NotMigrated { .. }) if purpose == Purpose::Scratch => {
                Ok(Inspection::Unreadable(error))
            }
            Err(error) => Err(error),
        },
    }
}

/// Warns and waits if the services' database may belong to a real room. They share it, so one answer is enough.
pub(super) async fn check_services(addresses: &[Address]) {
    let mut failure = None;
    for address in addresses {
        match search_service(Client::lazy(address.clone())).await {
            Ok(None) => return,
            Ok(Some(wallet)) => {
                let sign = format!("the service at {address} has {}", describe_wallet(&wallet));
                return warn_and_wait(&sign, "players, chips and hands").await;
            }
            Err(error) => failure = Some(error),
        }
    }

    if let Some(error) = failure {
        warn(&format!("warning: cannot check whether the service has real players: {}", format_error_chain(&error)));
    }
}

fn describe_wallet(wallet: &str) -> String {
    format!("wallets that `load` did not create, such as {wallet:?}")
}

async fn warn_and_wait(sign: &str, damage: &str) {
    warn(&format!("warning: {sign}, so it may be a real room. `load` will add {damage}. They can never be removed."));
    warn(&format!("press Ctrl-C within {} seconds to stop, and use an empty database instead", DELAY.as_secs()));
    tokio::time::sleep(DELAY).await;
}

async fn search_and_close(store: &dyn Store) -> Inspection {
    let found = search_store(store).await;
    store.close().await;
    match found {
        Ok(None) => Inspection::NoRisk,
        Ok(Some(sign)) => Inspection::SignOfRealRoom(sign),
        Err(error) => Inspection::Unreadable(error),
    }
}

/// Describes the first sign of a real room.
async fn search_store(store: &dyn Store) -> Result<Option<String>, StoreError> {
    let Some(lists) = store.parts().wallet_lists else { return Ok(None) };
    let mut after = None;
    loop {
        let mut page = lists.list_wallets(&WalletFilter::All, after.as_ref(), PAGE_SIZE.into()).await?;
        if let Some(wallet) = page.iter().find(|wallet| !is_load_player(wallet.player.as_str())) {
            return Ok(Some(describe_wallet(wallet.player.as_str())));
        }

        let Some(last) = page.pop() else { break };
        after = Some(last.player);
    }

    // A room that has not opened yet has no wallets. But it has a signed log, which `load` never starts.
    match store.log() {
        Some(log) if after.is_none() && log.read_log_state().await?.checkpoint.is_some() => {
            Ok(Some("a signed log".to_owned()))
        }
        _ => Ok(None),
    }
}

/// Returns the first wallet that `load` did not create.
async fn search_service(mut client: Client) -> anyhow::Result<Option<String>> {
    let mut request =
        pb::ListWalletsRequest { all_currencies: true, page_size: PAGE_SIZE.into(), ..Default::default() };
    loop {
        let response = tokio::time::timeout(PAGE_TIMEOUT, client.wallets.list_wallets(request.clone())).await;
        let page = response.context("no response")??.into_inner();
        let found = page.wallets.into_iter().map(|wallet| wallet.player_id).find(|player| !is_load_player(player));
        if found.is_some() || page.next_page_token.is_empty() {
            return Ok(found);
        }

        request.page_token = page.next_page_token;
    }
}
