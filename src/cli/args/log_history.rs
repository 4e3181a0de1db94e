//! Finds out which of the keys that derive from a log's key file have signed a database.

use super::verifier_keys;
use crate::evidence::{Checkpoint, Signer, Verifier};
use crate::record::Micros;
use crate::store::{Store, StoreError};
use crate::tlog;

/// The names under which a database's log was signed. The database's owner controls them, so they only select among
/// keys that derive from the roots, which are the keys in the key file.
#[derive(Default)]
pub(in crate::cli) struct LogHistory {
    checkpoint: Option<String>,
    releases: Vec<Micros>,
}

impl LogHistory {
    pub async fn read(store: &dyn Store) -> Result<LogHistory, StoreError> {
        let parts = store.parts();
        let checkpoint = parts.log.read_log_state().await?.checkpoint;
        Ok(LogHistory { checkpoint, releases: parts.stamps.read_stamps().await?.releases })
    }

    /// Returns the stored checkpoint, unless it is missing or damaged.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        self.checkpoint.as_deref()?.parse().ok()
    }

    /// Returns the keys that can continue the stored checkpoint.
    pub fn current_keys(&self, roots: &[Signer]) -> Vec<Signer> {
        tlog::keys_for_checkpoint(roots, self.checkpoint.as_deref())
    }

    pub fn current_verifiers(&self, roots: &[Signer]) -> Vec<Verifier> {
        self.current_keys(roots).iter().map(|key| key.verifier().clone()).collect()
    }

    /// Returns the current verifier keys, followed by those from before each restore.
    pub fn all_verifiers(&self, roots: &[Signer]) -> Vec<Verifier> {
        let earlier = tlog::verifiers_for_releases(roots, &self.releases);
        verifier_keys::deduplicate(self.current_verifiers(roots).into_iter().chain(earlier))
    }

    /// Whether the current key of one of the roots has signed the stored checkpoint.
    pub fn is_signed_by(&self, roots: &[Signer]) -> bool {
        self.checkpoint().is_some_and(|checkpoint| checkpoint.verify(&self.current_verifiers(roots)).is_ok())
    }
}
