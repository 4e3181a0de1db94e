//! The key files from which a restore takes the keys of its new log.

use std::path::{Path, PathBuf};

use crate::cli::args::log_keys::{self, DefaultKeyFiles};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, LogKeysConfig};
use crate::evidence::Signer;
use crate::restore::resume::LogKeys;

/// The keys in the log's key files, and where their verifier keys are published.
pub(super) struct LogKeyFiles {
    roots: Vec<Signer>,
    /// The roots that no rotation has replaced. A replaced key may have been stolen, so it only verifies the backup.
    current: Vec<Signer>,
    configured: Vec<PathBuf>,
    default: Option<DefaultKeyFiles>,
}

impl LogKeyFiles {
    pub fn load(url: &DatabaseUrl, config: &LogKeysConfig) -> anyhow::Result<LogKeyFiles> {
        let roots = log_keys::load_keys(url, config)?;
        let configured: Vec<PathBuf> = config.files().map(Path::to_owned).collect();
        let default = DefaultKeyFiles::for_database(url);

        let current = log_keys::select_signing_keys(&roots, &log_keys::list_key_files(Some(url), config))?;
        Ok(LogKeyFiles { roots, current, configured, default })
    }
}

impl LogKeys for LogKeyFiles {
    fn roots(&self) -> &[Signer] {
        &self.roots
    }

    fn current(&self) -> &[Signer] {
        &self.current
    }

    fn publish(&self, keys: &[Signer]) -> anyhow::Result<()> {
        // The roots' own verifier keys may be missing from the file, and older evidence needs them.
        let verifiers: Vec<_> = self.current.iter().chain(keys).map(|key| key.verifier().clone()).collect();
        let append = |file: &PathBuf| log_keys::append_verifier_keys(file, &verifiers).map(drop);
        let mut results: Vec<_> = self.configured.iter().map(append).collect();
        if let Some(default) = &self.default {
            // A permit that was left behind would let `serve` start the old log again.
            default.mark_log_started()?;
            results.push(default.publish_verifier_keys(keys));
        }

        // The folder of a key may be read-only, and the caller also prints the keys.
        for error in results.into_iter().filter_map(Result::err) {
            warn(&format!("warning: the new verifier key is only printed, not saved: {}", format_error_chain(&error)));
        }
        Ok(())
    }
}
