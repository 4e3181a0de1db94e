//! Finds a dealer's witness file from its options.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, bail};

use super::deck_keys;
use super::log_keys::{self, DefaultKeyFiles};
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, WitnessChoice, WitnessConfig};
use crate::restore::WitnessFile;
use crate::store::Store;
use crate::tlog::hold::{Guard, Witness};

const ADVICE: &str = "Without it, a restarted dealer could serve a database that has gone back. Name a writable file \
    with --witness-file (RAZZ_WITNESS_FILE), or accept that risk with `--witness-file none`";

/// The options of a command that does not take the deck keys. They locate the witness only in a room without a log key.
pub(in crate::cli) static NO_DECK_KEYS: KeysConfig = KeysConfig { key_file: Vec::new() };

#[derive(Clone, Copy)]
pub(in crate::cli) struct WitnessOptions<'a> {
    pub url: &'a DatabaseUrl,
    pub keys: &'a KeysConfig,
    pub log_keys: &'a LogKeysConfig,
    pub witness: &'a WitnessConfig,
}

impl WitnessOptions<'_> {
    /// Returns the configured file, or else the one beside the log key or the deck key.
    fn locate(self) -> Option<WitnessFile> {
        match self.witness.choice() {
            WitnessChoice::None => None,
            WitnessChoice::File(path) => Some(WitnessFile::new(path.to_owned())),
            WitnessChoice::BesideKey => {
                let key_file = self.log_keys.files().next().map(Path::to_owned);
                let key_file = key_file.or_else(|| Some(DefaultKeyFiles::for_database(self.url)?.secret));
                key_file.or_else(|| self.keys.key_file.first().cloned()).as_deref().map(WitnessFile::beside)
            }
        }
    }

    /// Returns the file in which `serve` saves its witness, or `None` if the operator has asked for none.
    ///
    /// # Errors
    /// If there is no such file that can be written.
    pub fn require_file(self) -> anyhow::Result<Option<WitnessFile>> {
        let Some(file) = self.locate() else {
            if self.witness.choice() == WitnessChoice::None {
                return Ok(None);
            }
            bail!("the dealer has no place for its witness file, because no key is in a file. {ADVICE}");
        };
        let path = file.path().display();
        file.check_writable().with_context(|| format!("the witness file {path} cannot be written. {ADVICE}"))?;
        Ok(Some(file))
    }

    fn read_log_name(self) -> Option<String> {
        Some(log_keys::load_keys(self.url, self.log_keys).ok()?.first()?.verifier().name().to_owned())
    }

    /// Returns the name of the log key, or else the IDs of the deck keys, the current one first. A rotation changes
    /// the current deck key, and the witness of the former one must still count.
    fn read_key_names(self) -> Vec<String> {
        if let Some(name) = self.read_log_name() {
            return vec![name];
        }
        let deck_keys = deck_keys::available_keys(self.url, self.keys).ok().flatten();
        deck_keys.map_or_default(|keys| keys.ids().map(|id| id.to_string()).collect())
    }

    /// Returns the name under which the witness is saved.
    pub fn read_key_name(self) -> String {
        self.read_key_names().into_iter().next().unwrap_or_default()
    }

    pub fn load(self) -> Option<Witness> {
        self.locate()?.load(&self.read_key_names())
    }

    /// Returns the guard of a dealer with these options.
    pub fn build_guard(self, store: &Arc<dyn Store>) -> Guard {
        Guard::new(Arc::clone(store), self.load(), self.read_log_name())
    }
}
