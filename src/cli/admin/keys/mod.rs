//! `razz-dealer keys`: manages the keys that encrypt decks in the database, and rotates the log's key.

mod rotate;

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Context;
use serde_json::json;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::deck_keys;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{warn, with_warnings_printed};
use crate::config::{DatabaseUrl, KeysConfig, PostgresConfig};
use crate::fairness::{self, KeyId, SealingKeys};
use crate::keyfile;
use crate::ledger::HandId;
use crate::store::{ResealedDeck, SealedDeck, Store, StoreError, StoredDeck};
use crate::world::World;

/// The number of decks to read per query.
const PAGE_SIZE: u32 = 500;

/// The subcommands of `keys`.
#[derive(Clone, Debug, clap::Subcommand)]
pub enum Keys {
    /// Create a deck key in a file readable only by its owner. Back up the file, because a lost key cannot be
    /// recreated. An existing file is never overwritten.
    New {
        /// The key file to create.
        #[arg(value_name = "PATH")]
        path: PathBuf,
    },
    /// List the deck keys of a database, and how many decks use each key.
    List {
        /// The database and the available keys.
        #[command(flatten)]
        place: DeckKeysArgs,
        /// Print a JSON object.
        #[arg(long)]
        json: bool,
    },
    /// Re-encrypt decks so that they all use the first key. It is safe to interrupt and rerun this command. With
    /// Postgres, dealers can keep running. With SQLite, stop the service first.
    Rewrap {
        /// The database and the keys. The first key is used to encrypt, and any of them to decrypt.
        #[command(flatten)]
        place: DeckKeysArgs,
    },
    /// Retire a key, so that the database rejects decks encrypted with it. Run this as the schema owner. It fails while
    /// any deck uses the key. Afterwards, only older backups need the key file.
    Retire {
        /// The database.
        #[command(flatten)]
        place: DeckKeysArgs,
        /// The ID of the key, as shown by `keys list`: 32 hexadecimal digits.
        #[arg(value_name = "KEY_ID")]
        key_id: String,
    },
    /// Replace the deck key or the log key. Each run takes the next step, and says what to do afterwards.
    #[command(subcommand)]
    Rotate(Rotate),
}

/// The subcommands of `keys rotate`.
#[derive(Clone, Debug, clap::Subcommand)]
pub enum Rotate {
    /// Replace the key that encrypts decks, and re-encrypt the stored decks.
    Deck(rotate::RotateDeckArgs),
    /// Replace the key that signs the log. The log keeps its name.
    Log(rotate::RotateLogArgs),
}

/// The options that select a database and its deck keys.
#[derive(Clone, Debug, clap::Args)]
pub struct DeckKeysArgs {
    /// The database URL. To re-encrypt decks or retire a key, a Postgres URL must use the role that owns the schema.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    pub database: String,
    /// The Postgres connection options.
    #[command(flatten)]
    pub postgres: PostgresConfig,
    /// The available keys.
    #[command(flatten)]
    pub keys: KeysConfig,
}

impl DeckKeysArgs {
    /// Opens the database, runs `work` on it, and closes it.
    async fn with_store<T>(
        &self,
        mode: Mode,
        work: impl AsyncFnOnce(&dyn Store) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let url = DatabaseUrl::parse(&self.database)?;
        let store = database::open(&url, &self.postgres, mode).await?;
        let result = work(&*store).await;
        store.close().await;
        result.with_context(|| format!("database {url}"))
    }

    fn load_deck_keys(&self) -> anyhow::Result<Option<SealingKeys>> {
        deck_keys::available_keys(&DatabaseUrl::parse(&self.database)?, &self.keys)
    }

    /// Puts the key in front with which a dealer would encrypt.
    fn select_encrypting_key(&self, keys: &SealingKeys) -> anyhow::Result<SealingKeys> {
        let default = DatabaseUrl::parse(&self.database)?.key_path();
        let files: Vec<PathBuf> = self.keys.key_file.iter().cloned().chain(default).collect();
        deck_keys::select_encrypting_key(keys, &files)
    }

    /// Returns the ID of the key with which a dealer would encrypt, if there is one.
    fn find_current_key(&self, keys: Option<&SealingKeys>) -> Option<KeyId> {
        Some(self.select_encrypting_key(keys?).ok()?.current().id())
    }
}

/// Runs the command and returns the exit code.
///
/// # Errors
/// If a file or database cannot be used.
pub async fn run(keys: &Keys) -> anyhow::Result<u8> {
    match keys {
        Keys::New { path } => {
            anyhow::ensure!(!path.exists(), "key file {} already exists and was not changed", path.display());
            let keys = keyfile::load_or_create(path, &World::system())?;
            say!("{}: key {}", path.display(), keys.current().id());
            warn(&format!("created a deck key: {}", deck_keys::BACKUP_ADVICE));
            Ok(CLEAN)
        }
        Keys::List { place, json } => {
            let keys = place.load_deck_keys()?;
            let current = place.find_current_key(keys.as_ref());
            place.with_store(Mode::Read, async |store| list_keys(store, keys.as_ref(), current, *json).await).await
        }
        Keys::Rewrap { place } => {
            let keys =
                place.load_deck_keys()?.context("there is no key to encrypt with; specify one with --key-file")?;
            let keys = place.select_encrypting_key(&keys)?;
            place.with_store(Mode::Write, async |store| rewrap_decks(store, &keys).await).await
        }
        Keys::Retire { place, key_id } => {
            // Do not echo the argument in the error, because the user may have pasted a secret key instead of an ID.
            let id = parse_key_id(key_id).context("the key ID is invalid; expected 32 hexadecimal digits")?;
            // The keys are used only to improve the advice on failure, so ignore any error in loading them.
            let is_current = place.find_current_key(place.load_deck_keys().ok().flatten().as_ref()) == Some(id);
            place.with_store(Mode::Write, async |store| retire_key(store, id, is_current).await).await
        }
        Keys::Rotate(Rotate::Deck(args)) => Box::pin(rotate::rotate_deck_key(args)).await,
        Keys::Rotate(Rotate::Log(args)) => Box::pin(rotate::rotate_log_key(args)).await,
    }
}

/// Calls `work` with each page of the decks of all hands.
async fn for_each_page(
    store: &dyn Store,
    mut work: impl AsyncFnMut(&[StoredDeck]) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut after: Option<HandId> = None;
    loop {
        let page = store.decks(after, PAGE_SIZE).await?;
        let Some(last) = page.last() else { return Ok(()) };
        after = Some(last.hand);
        work(&page).await?;
    }
}

/// Which keys the stored decks use.
#[derive(Default)]
struct DeckCounts {
    /// Maps the ID of each key that has ever encrypted a deck to the number of its decks, and the number of those that
    /// open hands use.
    by_key: BTreeMap<Vec<u8>, (u64, u64)>,
    /// Maps the ID of each key whose decks were re-encrypted to whether it is retired.
    replaced_keys: BTreeMap<Vec<u8>, bool>,
    newest_key: Option<Vec<u8>>,
}

impl DeckCounts {
    async fn read(store: &dyn Store) -> anyhow::Result<DeckCounts> {
        let mut counts = DeckCounts::default();
        for_each_page(store, async |page| {
            for stored in page {
                let (decks, in_use) = counts.by_key.entry(stored.deck.key_id.clone()).or_default();
                *decks += 1;
                *in_use += u64::from(stored.in_use);
                // The decks come oldest first.
                counts.newest_key = Some(stored.deck.key_id.clone());
            }
            Ok(())
        })
        .await?;

        counts.replaced_keys = store.old_keys().await?;
        for key in counts.replaced_keys.keys() {
            counts.by_key.entry(key.clone()).or_default();
        }
        Ok(counts)
    }
}

async fn list_keys(
    store: &dyn Store,
    keys: Option<&SealingKeys>,
    current: Option<KeyId>,
    as_json: bool,
) -> anyhow::Result<u8> {
    let DeckCounts { by_key: mut counts, replaced_keys, .. } = DeckCounts::read(store).await?;

    // Also list the keys that have no deck.
    let available: Vec<Vec<u8>> = keys.iter().flat_map(|keys| keys.ids()).map(KeyId::to_vec).collect();
    for key in &available {
        counts.entry(key.clone()).or_default();
    }

    let mut json_keys = Vec::new();
    for (key, (decks, in_use)) in counts {
        let id = hex::encode(&key);
        let is_available = available.contains(&key);
        let is_retired = replaced_keys.get(&key) == Some(&true);
        let is_current = current.is_some_and(|current| key == current.0);
        let can_be_retired = replaced_keys.contains_key(&key) && !is_retired && decks == 0 && !is_current;

        if as_json {
            json_keys.push(json!({
                "key_id": id, "decks": decks, "in_use": in_use, "at_hand": is_available,
                "current": is_current, "retired": is_retired,
            }));
            continue;
        }

        let states = [
            (is_current, "current"),
            (is_available && !is_current, "available"),
            (!is_available, "not available"),
            (is_retired, "retired"),
            (can_be_retired, "no longer needed: it can be retired"),
        ];
        let states: Vec<&str> = states.iter().filter(|(applies, _)| *applies).map(|(_, state)| *state).collect();
        say!("key {id}: decks: {decks}, for open hands: {in_use}; {}", states.join(", "));
    }

    if as_json {
        say!("{}", json!({ "keys": json_keys }));
    }
    Ok(CLEAN)
}

async fn rewrap_decks(store: &dyn Store, keys: &SealingKeys) -> anyhow::Result<u8> {
    let world = World::system();
    let current = keys.current();
    let mut encrypted = 0_u64;
    let mut unchanged = 0_u64;
    // Maps each failure reason to the number of affected decks and the first affected hand.
    let mut failed = BTreeMap::<String, (u64, String)>::new();

    // Each page is one transaction, because a commit for each deck would take most of the time.
    for_each_page(store, async |page| {
        let mut decks = Vec::new();
        for stored in page {
            let StoredDeck { hand, table, number, deck: old, .. } = stored;
            if old.key_id == current.id().0 {
                unchanged += 1;
                continue;
            }

            match keys.open(hand.0, *number, &old.sealed) {
                Ok(secret) => {
                    let sealed = fairness::seal(current, world.random::<24>()?, hand.0, *number, &secret);
                    decks.push(ResealedDeck {
                        hand: *hand,
                        old: old.clone(),
                        new: SealedDeck { key_id: current.id().to_vec(), sealed },
                    });
                }
                Err(error) => {
                    let reason = format!("key {}: {error}", hex::encode(&old.key_id));
                    let (count, _) =
                        failed.entry(reason).or_insert_with(|| (0, format!("table {table} hand {number}")));
                    *count += 1;
                }
            }
        }

        let replaced = if decks.is_empty() { 0 } else { store.reseal_decks(&decks).await? };
        encrypted += replaced;
        // Another process has re-encrypted the others since they were read.
        unchanged += decks.len() as u64 - replaced;
        Ok(())
    })
    .await?;

    say!("{encrypted} decks were encrypted with key {}, and {unchanged} already had it", current.id());
    for (reason, (decks, first)) in &failed {
        say!("{decks} decks were not changed, the first is that of {first}: {reason}");
    }
    Ok(if failed.is_empty() { CLEAN } else { FINDING })
}

async fn retire_key(store: &dyn Store, id: KeyId, is_current: bool) -> anyhow::Result<u8> {
    match with_warnings_printed(store.retire_key(&id.0)).await {
        Ok(()) => {
            say!("key {id} is retired. No deck uses it. Only older backups need its file.");
            Ok(CLEAN)
        }
        Err(StoreError::KeyNeeded) => {
            let counts = DeckCounts::read(store).await?;
            let (decks, _) = counts.by_key.get(&id.0[..]).copied().unwrap_or_default();
            let newest_uses_key = counts.newest_key == Some(id.to_vec());

            let advice = if is_current {
                "It is the current key, so it needs a successor: run `razz-dealer keys rotate deck`."
            } else if newest_uses_key {
                "The newest deck is among them. Check that every dealer has a newer key first in --key-file. \
                 Then run `razz-dealer keys rewrap`."
            } else {
                "Run `razz-dealer keys rewrap` first."
            };
            say!("key {id} was not retired, because {decks} decks use it. {advice}");
            Ok(FINDING)
        }
        Err(StoreError::KeyUnknown) => {
            say!("key {id} was not retired, because no deck has ever used it. See `razz-dealer keys list`.");
            Ok(FINDING)
        }
        Err(error) => Err(error.into()),
    }
}

fn parse_key_id(text: &str) -> Option<KeyId> {
    hex::FromHex::from_hex(text).ok().map(KeyId)
}
