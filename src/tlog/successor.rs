//! Continues a restored log under a new name, without a person who vouches for its contents.
//!
//! That is safe only for a log that the same keys have signed. Otherwise the database's owner could rewrite the log,
//! store a hold, and have the restore sign the forgery.

use std::sync::Arc;

use super::turn::{SigningState, check_all_leaves, load_and_verify_tree};
use super::{Log, LogError, RecentTiles, keys_for_checkpoint, release_time};
use crate::evidence::{Head, Signer};
use crate::record::Micros;
use crate::store::Store;

/// A log whose leaves were found to extend a checkpoint of the house.
pub(crate) struct VerifiedLog {
    head: Head,
    /// The release that has named the checkpoint, if any.
    pub release: Option<Micros>,
}

impl VerifiedLog {
    /// Checks every hashed leaf against the stored checkpoint. This only reads.
    ///
    /// # Errors
    /// `NotSigned` unless `roots`, or the keys derived from them, have signed the checkpoint. `Forked` if the log
    /// contradicts it.
    pub async fn read(store: &dyn Store, roots: &[Signer]) -> Result<VerifiedLog, LogError> {
        let store = store.parts().log;
        let stored = store.read_log_state().await?;
        let keys = keys_for_checkpoint(roots, stored.checkpoint.as_deref());
        let signing = SigningState::from_checkpoint(stored.checkpoint.as_deref(), &keys)?;
        let (SigningState::Own { head, .. }, [root, ..], [key, ..]) = (&signing, roots, &keys[..]) else {
            return Err(LogError::NotSigned);
        };

        load_and_verify_tree(store, &RecentTiles::default(), &stored, Head::default(), &signing, None).await?;
        check_all_leaves(store, stored.head).await?;
        Ok(VerifiedLog { head: *head, release: release_time(root.verifier().name(), key.verifier().name()) })
    }

    /// Signs the first checkpoint under the name of `keys`.
    ///
    /// # Errors
    /// `Forked` if the log no longer extends the verified checkpoint, because it was changed since it was read.
    pub async fn sign_successor(&self, store: Arc<dyn Store>, keys: Vec<Signer>) -> Result<(), LogError> {
        let log = Log::new(store, keys);
        *log.known.lock().await = self.head;
        log.sign_first_checkpoint().await.map(drop)
    }
}
