//! Keeps `bots` and `load` out of a live room, where their players and chips could never be removed.

use std::time::Duration;

use anyhow::Context;

use crate::cli::args::database::postgres_settings;
use crate::cli::output::warn;
use crate::client::{Address, Call, Client, FailedCall, Pager, Reason};
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::lab::bots::is_bot;
use crate::lab::load::is_load_player;
use crate::ledger::Party;
use crate::pb;
use crate::pb::ErrorReason;
use crate::store::postgres::PostgresStore;
use crate::store::sqlite::{self, SqliteStore};
use crate::store::{Store, StoreError, WalletFilter};

/// How long a service may take to answer one call.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const PAGE_SIZE: u16 = 1000;

/// The refusal to write to a room. It holds the sign that the room may be live.
#[derive(Debug, thiserror::Error)]
#[error(
    "{0}, so it may be a live room. The players, chips and records of this command can never be removed. Use an empty \
     database or `razz-dealer sandbox`, or add --allow-live-room"
)]
struct LiveRoom(String);

/// What `load` does with a database.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::cli) enum Purpose {
    Play,
    Scratch,
}

/// The result of searching a database for a real room.
enum Inspection {
    NoRisk,
    SignOfRealRoom(String),
    Unreadable(StoreError),
}

/// Fails if the database may belong to a live room. This only reads, and does not migrate the database.
pub(in crate::cli) async fn check_database(url: &str, config: &PostgresConfig, purpose: Purpose) -> anyhow::Result<()> {
    let url = DatabaseUrl::parse(url)?;
    let sign = match inspect_database(&url, config, purpose).await.with_context(|| format!("database {url}"))? {
        Inspection::NoRisk => return Ok(()),
        Inspection::SignOfRealRoom(sign) => format!("database {url} has {sign}"),
        Inspection::Unreadable(error) => format!("the wallets of database {url} cannot be checked ({error})"),
    };
    Err(LiveRoom(sign).into())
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

/// Fails if the services' database may belong to a live room. They share it, so one answer is enough.
pub(in crate::cli) async fn check_services(addresses: &[Address]) -> anyhow::Result<()> {
    let mut failure = None;
    for address in addresses {
        match Box::pin(check_service(Client::lazy(address.clone()), address)).await {
            Err(error) if error.is::<LiveRoom>() => return Err(error),
            // Every role may list wallets, so this caller cannot write either. The load report counts its rejections.
            Err(error) if is_access_denied(&error) => {}
            Err(error) => failure = Some(error),
            Ok(()) => return Ok(()),
        }
    }
    failure.map_or(Ok(()), Err)
}

fn is_access_denied(error: &anyhow::Error) -> bool {
    error
        .downcast_ref::<FailedCall>()
        .is_some_and(|call| matches!(call.reason.stated(), ErrorReason::NotAuthenticated | ErrorReason::NotAllowed))
}

/// Fails if the service has access control, and wallets that neither `bots` nor `load` created.
pub(in crate::cli) async fn check_service(mut client: Client, address: &Address) -> anyhow::Result<()> {
    let unchecked = || format!("cannot check whether {address} is a live room (--allow-live-room skips the check)");
    let info = within_timeout(client.server.get_server_info(pb::GetServerInfoRequest {})).await;
    let info = info.with_context(unchecked)?.into_inner();
    if info.sandbox {
        return Ok(());
    }

    let Some(wallet) = search_service(client).await.with_context(unchecked)? else { return Ok(()) };
    let sign = format!("the service at {address} has {}", describe_wallet(&wallet));
    // Only a dealer without access control leaves its caller unnamed. People try the API on such a dealer.
    if info.caller_name.is_empty() {
        warn(&format!("note: {sign}. The players and chips of this command stay in its database too."));
        return Ok(());
    }
    Err(LiveRoom(sign).into())
}

async fn within_timeout<T>(call: impl Future<Output = Result<T, impl Into<FailedCall>>>) -> Result<T, FailedCall> {
    let response = tokio::time::timeout(CALL_TIMEOUT, call).await;
    response.map_err(|_| FailedCall::new(Reason::NoAnswer, true, "no response"))?.map_err(Into::into)
}

/// Whether `bots` or `load` can have created this wallet. The house and the prize pool are no people.
fn is_test_wallet(player: &str) -> bool {
    is_load_player(player) || is_bot(player) || Party::of(player) != Party::Player
}

fn describe_wallet(wallet: &str) -> String {
    format!("wallets that neither `bots` nor `load` created, such as {wallet:?}")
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
    let lists = store.parts().wallet_lists;
    let mut after = None;
    loop {
        let mut page = lists.list_wallets(&WalletFilter::All, after.as_ref(), PAGE_SIZE.into()).await?;
        if let Some(wallet) = page.iter().find(|wallet| !is_test_wallet(wallet.key.owner().as_str())) {
            return Ok(Some(describe_wallet(wallet.key.as_str())));
        }

        let Some(last) = page.pop() else { break };
        after = Some(last.key);
    }

    // A room that has not opened yet has no wallets. But it has a signed log, which `load` never starts.
    let is_signed = after.is_none() && store.parts().log.read_log_state().await?.checkpoint.is_some();
    Ok(is_signed.then(|| "a signed log".to_owned()))
}

/// Returns the first wallet that neither `bots` nor `load` created.
async fn search_service(client: Client) -> Result<Option<String>, FailedCall> {
    let mut pages =
        Pager::new(pb::ListWalletsRequest { all_currencies: true, page_size: PAGE_SIZE.into(), ..Default::default() });
    while let Some(page) = pages.next(|request| within_timeout(request.send(client.clone()))).await? {
        if let Some(wallet) = page.wallets.into_iter().find(|wallet| !is_test_wallet(&wallet.player_id)) {
            return Ok(Some(wallet.player_id));
        }
    }
    Ok(None)
}
