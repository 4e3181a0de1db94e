//! The steps with which `serve` opens and checks its database, and waits while it is held.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use tokio::time::sleep;

use super::connections;
use super::listeners::Announcer;
use crate::cli::args::{database, database_guard, deck_keys};
use crate::cli::exit::is_permanent;
use crate::config::{DatabaseUrl, ServeConfig};
use crate::dealer::Limits;
use crate::fairness::SealingKeys;
use crate::os::shell_quote_if_needed;
use crate::store::{Store, Writable};
use crate::tlog::hold::{Guard, Hold};
use crate::world::World;

const HOLD_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Opens the database. `owner` is its URL for `--migrate`.
pub(super) async fn open_database(
    config: &ServeConfig,
    url: &DatabaseUrl,
    owner: &DatabaseUrl,
) -> anyhow::Result<(Arc<dyn Store>, Option<Arc<dyn Writable>>)> {
    if config.migrate && matches!(url, DatabaseUrl::Postgres(_)) {
        let migrated = database::migrate_schema(owner).await?;
        tracing::info!(from = migrated.from, to = migrated.to, "the schema is up to date");
    }
    database_guard::open(url, &config.postgres).await
}

/// Returns the configured deck keys, or else those next to an SQLite database. Fails if the current key was retired.
pub(super) async fn prepare_deck_keys(
    url: &DatabaseUrl,
    configured: Option<SealingKeys>,
    store: &dyn Store,
    world: &World,
) -> anyhow::Result<SealingKeys> {
    let keys = match (configured, url.key_path()) {
        (None, Some(path)) => deck_keys::load_or_create_keys(&path, store, world).await?,
        (configured, _) => configured.context(deck_keys::NEEDS_KEY_FILE)?,
    };

    let current = keys.current().id();
    let is_retired = store.old_keys().await?.get(&current.0[..]) == Some(&true);
    anyhow::ensure!(
        !is_retired,
        "key {current} was retired and cannot encrypt new decks: put the new key first in --key-file"
    );
    Ok(keys)
}

/// Returns when the dealer may serve the database.
///
/// # Errors
/// If an SQLite database is held, because `recover` can open the file only after the dealer has exited. Also if the
/// check cannot succeed, as when a privilege is missing.
pub(super) async fn wait_while_held(
    url: &DatabaseUrl,
    store: &dyn Store,
    guard: &Guard,
    announcer: &Announcer,
) -> anyhow::Result<()> {
    const CANNOT_CHECK: &str = "cannot check whether the room is held";
    let mut current_hold = None;
    let mut has_failed = false;

    loop {
        let checked = guard.check().await;
        let is_repeated = std::mem::replace(&mut has_failed, checked.is_err());
        match checked {
            Ok(None) => break,
            Ok(Some(Hold::Copy)) if let DatabaseUrl::Sqlite(path) = url => bail!(
                "the room is held, because this file is a copy. If it is a backup, see docs/operate/restore.md. If you \
                 have moved the room, and nobody has played or paid since the copy was made, run `razz-dealer recover \
                 --moved --database {}`",
                shell_quote_if_needed(path)
            ),
            Ok(Some(hold)) if matches!(url, DatabaseUrl::Sqlite(_)) => bail!("{hold}"),
            Ok(Some(hold)) if current_hold.as_ref() == Some(&hold) => {}
            Ok(Some(hold)) => announcer.announce_hold(current_hold.insert(hold)).await,
            // A held dealer outlasts any error, because an operator may be loading a backup or restoring the grants.
            Err(error) if is_permanent(&error) && current_hold.is_none() => return Err(error).context(CANNOT_CHECK),
            Err(_) if is_repeated => {}
            Err(error) => tracing::warn!(%error, "{CANNOT_CHECK}"),
        }
        sleep(HOLD_CHECK_INTERVAL).await;
    }

    if current_hold.is_some() {
        announcer.server.end_hold();
        tracing::info!("the hold has ended");
        // A backup that was loaded in the meantime may lack a key.
        database::require_unique_keys(store).await?;
    }
    Ok(())
}

pub(super) fn limits(config: &ServeConfig) -> Limits {
    Limits {
        cache_bytes: config.cache_mib as usize * 1024 * 1024,
        commands: config.max_commands,
        reads: connections::max_concurrent_reads(config),
    }
}
