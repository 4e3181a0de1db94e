//! Keeps a dealer's witness in a file, so that it can still prove a loss after a restart.
//!
//! The file is beside a key, because keys are not restored together with the database.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::deck_keys;
use super::log_keys::{self, DefaultKeyFiles};
use crate::cli::files;
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, WitnessConfig};
use crate::evidence::{Head, TreeHash};
use crate::os::input;
use crate::record::Micros;
use crate::tlog::hold::{Guard, Witness};

const SAVE_INTERVAL: Duration = Duration::from_secs(1);
const MAX_KIB: usize = 64;

/// The contents of the file.
#[derive(Serialize, Deserialize)]
struct SavedWitness {
    key: String,
    address: String,
    first_leaf: Option<String>,
    released_at: Option<i64>,
    size: u64,
    root: String,
}

pub(in crate::cli) struct WitnessFile {
    path: PathBuf,
    url: DatabaseUrl,
    keys: KeysConfig,
    log_keys: LogKeysConfig,
    state: Mutex<SaveState>,
}

#[derive(Default)]
struct SaveState {
    key: Option<String>,
    saved: Option<Witness>,
    has_failed: bool,
}

impl WitnessFile {
    /// Returns the configured file, or else the one beside the log key or the deck key. There is none if all keys come
    /// from the environment.
    pub fn locate(
        url: &DatabaseUrl,
        keys: &KeysConfig,
        log_keys: &LogKeysConfig,
        config: &WitnessConfig,
    ) -> Option<WitnessFile> {
        let key_file = log_keys.files().next().map(Path::to_owned);
        let key_file = key_file.or_else(|| Some(DefaultKeyFiles::for_database(url)?.secret));
        let key_file = key_file.or_else(|| keys.key_file.first().cloned());
        let path = config.file().map(Path::to_owned).or_else(|| Some(key_file?.with_added_extension("witness")))?;

        let (url, keys, log_keys) = (url.clone(), keys.clone(), log_keys.clone());
        Some(WitnessFile { path, url, keys, log_keys, state: Mutex::default() })
    }

    /// Returns the name of the log key, or else the ID of the deck key. A witness with another one is of another room,
    /// or of a log that an operator has replaced.
    fn read_key_name(&self) -> Option<String> {
        let mut signers = log_keys::load_configured_keys(&self.log_keys).ok()?;
        if signers.is_empty() {
            signers = log_keys::load_default_keys(&self.url).ok()?;
        }
        match signers.first() {
            Some(signer) => Some(signer.verifier().name().to_owned()),
            None => Some(deck_keys::available_keys(&self.url, &self.keys).ok()??.current().id().to_string()),
        }
    }

    /// Returns the saved witness. One that is damaged or belongs to another key proves nothing, so it is ignored.
    pub fn load(&self) -> Option<Witness> {
        let path = self.path.display();
        let bytes = input::read_file_with_limit(&self.path, MAX_KIB);
        if bytes.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return None;
        }

        let Some((key, witness)) = bytes.ok().and_then(|bytes| decode(&bytes)) else {
            tracing::warn!(witness_file = %path, "the witness file is damaged or unreadable, so it is ignored");
            return None;
        };
        (Some(key) == self.read_key_name()).then_some(witness)
    }

    /// Saves the witness whenever it has changed, but at most once a second. Never returns.
    pub async fn keep_saving(&self, guard: &Guard) {
        loop {
            self.save(guard).await;
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }

    /// Saves the witness if it has changed. A failure is only logged, because the folder of a key may be read-only.
    pub async fn save(&self, guard: &Guard) {
        let Some(witness) = guard.witness().await else { return };
        let bytes = {
            let mut state = self.state.lock();
            if state.saved.as_ref() == Some(&witness) {
                return;
            }
            // Read the key's name only now, because a first start creates the keys after it has loaded the witness.
            let key = state.key.take().or_else(|| self.read_key_name()).unwrap_or_default();
            encode(state.key.insert(key), &witness)
        };

        let path = self.path.clone();
        let written = tokio::task::spawn_blocking(move || files::replace(&path, &bytes)).await;
        let written = written.unwrap_or_else(|error| Err(error.into()));

        let mut state = self.state.lock();
        let had_failed = std::mem::replace(&mut state.has_failed, written.is_err());
        match written {
            Ok(()) => state.saved = Some(witness),
            Err(_) if had_failed => {}
            Err(error) => tracing::warn!(
                %error,
                witness_file = %self.path.display(),
                "the witness cannot be saved, so after a restart this dealer notices fewer losses of its database: \
                 name a writable file with --witness-file"
            ),
        }
    }
}

fn encode(key: &str, witness: &Witness) -> Vec<u8> {
    let saved = SavedWitness {
        key: key.to_owned(),
        address: witness.address.clone(),
        first_leaf: witness.first_leaf.map(|hash| hash.to_string()),
        released_at: witness.release.map(|time| time.0),
        size: witness.head.size,
        root: witness.head.root.to_string(),
    };
    format!("{:#}\n", serde_json::json!(saved)).into_bytes()
}

/// Returns the name of the key, and the witness.
fn decode(bytes: &[u8]) -> Option<(String, Witness)> {
    let saved: SavedWitness = serde_json::from_slice(bytes).ok()?;
    let witness = Witness {
        address: saved.address,
        first_leaf: saved.first_leaf.as_deref().and_then(TreeHash::from_base64),
        release: saved.released_at.map(Micros),
        head: Head { size: saved.size, root: TreeHash::from_base64(&saved.root)? },
    };
    Some((saved.key, witness))
}
