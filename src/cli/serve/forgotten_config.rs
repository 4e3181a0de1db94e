//! Warns if `serve` runs in a folder that `init` has set up, but without that folder's configuration file. It cannot
//! refuse, because released scripts may do this on purpose.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::init::CONFIG;
use super::process::has_authentication;
use crate::config::{DatabaseUrl, ServeConfig, load_file, read_file};
use crate::os::shell_quote;

/// Logs a warning for each nearby configuration file that has access control or a deck key which this dealer lacks.
pub(super) fn warn_about_forgotten_config(config: &ServeConfig, database: &DatabaseUrl, has_deck_keys: bool) {
    for file in nearby_config_files(config, database) {
        let options = option_names(&file);
        let mut effects = Vec::new();
        if !has_authentication(config) && (options.contains("token-keys") || options.contains("client-ca")) {
            effects.push("Callers need no token, and can do anything.".to_owned());
        }
        if !has_deck_keys
            && options.contains("key-file")
            && let Some(key) = database.key_path()
        {
            effects.push(format!(
                "Decks are encrypted with a second key, {}: if this dealer deals a hand in your room, add that key to \
                 key-file.",
                key.display()
            ));
        }

        if !effects.is_empty() {
            tracing::warn!(
                "this dealer does not use the {CONFIG} in its folder. {} Stop it, and run `razz-dealer serve --config \
                 {}`",
                effects.join(" "),
                shell_quote(&file)
            );
        }
    }
}

/// Returns the paths that a configuration file would have next to the SQLite file and the deck keys.
fn nearby_config_files(config: &ServeConfig, database: &DatabaseUrl) -> BTreeSet<PathBuf> {
    let mut files = config.keys.key_file.clone();
    if let DatabaseUrl::Sqlite(path) = database {
        files.push(path.clone());
        files.extend(dunce::canonicalize(path));
    }
    files.iter().filter_map(|file| dunce::canonicalize(file.with_file_name(CONFIG)).ok()).collect()
}

/// Returns the options that a configuration file sets, or none if it cannot be read.
fn option_names(file: &Path) -> BTreeSet<String> {
    let (options, _) = read_file(&load_file(file).unwrap_or_default()).unwrap_or_default();
    let is_set = |values: &[String]| values.iter().any(|value| !value.is_empty());
    options.into_iter().filter(|option| is_set(&option.values)).map(|option| option.name).collect()
}
