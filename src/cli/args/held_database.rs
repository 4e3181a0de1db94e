//! Tells a command that can sign the log whether its database is held.

use std::sync::Arc;

use super::witness::WitnessFile;
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig, WitnessConfig};
use crate::store::{Store, StoreError};
use crate::tlog::hold::{Guard, Hold};

/// Returns why a dealer with these log keys could not serve the database. This only reads.
pub(in crate::cli) async fn inspect(
    store: &Arc<dyn Store>,
    url: &DatabaseUrl,
    log_keys: &LogKeysConfig,
    witness: &WitnessConfig,
) -> Result<Option<Hold>, StoreError> {
    // The deck keys locate the witness only in a room without a log key.
    let file = WitnessFile::locate(url, &KeysConfig { key_file: Vec::new() }, log_keys, witness);
    Guard::new(Arc::clone(store), file.and_then(|file| file.load())).inspect().await
}
