//! Starts the signed log that follows a restore. It needs a new name, because the old log has lost signed entries.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{anyhow, ensure};

use crate::cli::args::log_keys::{self, DefaultKeyFiles};
use crate::cli::exit::{FINDING, RewordedError};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, LogKeysConfig};
use crate::evidence::Signer;
use crate::keyfile;
use crate::record::Micros;
use crate::store::Store;
use crate::text::escape_line;
use crate::tlog::{Log, LogError, VerifiedLog, keys_for_release};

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

        let mut current = roots.clone();
        for file in configured.iter().chain(default.as_ref().map(|default| &default.secret)) {
            let is_old_file = file.extension().is_some_and(|extension| extension == "old");
            let old_file = if is_old_file { file.clone() } else { file.with_added_extension("old") };
            let replaced = keyfile::log::load(&old_file)?.unwrap_or_default();
            current.retain(|key| replaced.iter().all(|old| old.verifier() != key.verifier()));
        }
        ensure!(
            roots.is_empty() || !current.is_empty(),
            "a rotation has replaced all of these log keys. Append them to the dealers' key file, and name that file"
        );
        Ok(LogKeyFiles { roots, current, configured, default })
    }

    /// Checks that the log is one that these keys have signed. Returns `None` for a room that does not sign its log.
    pub async fn verify_log(&self, store: &Arc<dyn Store>) -> anyhow::Result<Option<VerifiedLog>> {
        let log = Log::new(Arc::clone(store), Vec::new());
        if self.roots.is_empty() {
            return match log.log_store().read_log_state().await?.checkpoint {
                None => Ok(None),
                Some(_) => Err(anyhow!(
                    "the log is signed, but no log key was given, so nothing was changed. Add --tlog-key-file, or the \
                     dealer's --config. If the key is lost, run `razz-dealer recover --hold`, create a key with a new \
                     name with `razz-dealer tlog new-key`, and run `razz-dealer tlog start` with it"
                )),
            };
        }

        VerifiedLog::read(&**store, &self.roots).await.map(Some).map_err(explain_log_error)
    }

    /// Publishes the new verifier keys before anything is signed with them, and signs the first checkpoint.
    pub async fn start_new_log(&self, store: &Arc<dyn Store>, old: &VerifiedLog, time: Micros) -> anyhow::Result<()> {
        let keys = keys_for_release(&self.current, time);
        self.publish(&keys)?;
        for key in &keys {
            say!("new verifier key: {}", key.verifier());
        }

        old.sign_successor(Arc::clone(store), keys).await.map_err(explain_log_error)?;
        say!("The new log is started. Publish its verifier key beside the older ones, and tell the watchers.");
        Ok(())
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

fn explain_log_error(error: LogError) -> anyhow::Error {
    match error {
        // The `StoreError` determines the exit code, and `LogError::Store` would hide it from the error chain.
        LogError::Store(error) => error.into(),
        LogError::Forked(why) => {
            let message = format!(
                "the log is not the one that was signed, so the room is still held: {}. Find out why with \
                 `razz-dealer reconcile`, or load another backup. To accept the log as it is, run `razz-dealer tlog \
                 start --repair`, which signs it under a new name, and then this command again",
                escape_line(&why)
            );
            RewordedError { message, code: FINDING }.into()
        }
        _ => anyhow!(
            "the database has no checkpoint that these log keys have signed, so nothing was changed. If you have \
             rotated the key since the backup, append the one of that time from the .old file to the key file. \
             Otherwise, check the database with \
             `razz-dealer reconcile`. To accept its log as it is, run `razz-dealer tlog start`, which signs it under a \
             new name, and then this command again"
        ),
    }
}

/// Returns the time of a release, which names the new log. If the clock is behind an earlier release, the time is
/// random, because two restores of one backup would otherwise choose the same name.
pub(super) fn choose_time(now: Micros, latest: Option<Micros>, random: [u8; 3]) -> Micros {
    let [high, middle, low] = random;
    let offset = 1 + i64::from(u32::from_be_bytes([0, high, middle, low]));
    latest.filter(|latest| *latest >= now).map_or(now, |latest| Micros(latest.0.saturating_add(offset)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_is_later_than_all_earlier_ones_even_if_the_clock_is_behind() {
        let choose = |latest: Option<i64>, random| choose_time(Micros(100), latest.map(Micros), [0, 0, random]).0;

        assert_eq!([choose(None, 7), choose(Some(99), 7)], [100, 100]);
        assert_eq!([choose(Some(100), 0), choose(Some(500), 0), choose(Some(500), 7)], [101, 501, 508]);
    }
}
