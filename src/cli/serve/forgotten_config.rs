//! Warns if `serve` runs in a folder that `init` has set up, but without that folder's configuration file. It cannot
//! refuse, because released scripts may do this on purpose.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::init::CONFIG;
use super::process::has_authentication;
use crate::config::{DatabaseUrl, ServeConfig, load_file, read_file};
use crate::os::{path_id, shell_quote};

/// Logs a warning for each nearby configuration file that has access control or a deck key which this dealer lacks.
pub(super) fn warn_about_forgotten_config(config: &ServeConfig, database: &DatabaseUrl, has_deck_keys: bool) {
    for file in nearby_config_files(config, database) {
        let options = read_options(&file);
        let mut effects = Vec::new();
        if !has_authentication(config) && (options.contains_key("token-keys") || options.contains_key("client-ca")) {
            effects.push("Callers need no token, and can do anything.".to_owned());
        }
        if !has_deck_keys
            && options.contains_key("key-file")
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
                "this dealer does not use the {CONFIG} in its folder. {} To serve that room, stop this dealer, and run \
                 `razz-dealer serve --config {}`",
                effects.join(" "),
                shell_quote(&file)
            );
        }
    }
}

/// Returns the configuration files next to the SQLite file and the deck keys. Also returns the one in the working
/// directory, if it is for the same database.
fn nearby_config_files(config: &ServeConfig, database: &DatabaseUrl) -> BTreeSet<PathBuf> {
    let mut files = config.keys.key_file.clone();
    if let DatabaseUrl::Sqlite(path) = database {
        files.push(path.clone());
        files.extend(dunce::canonicalize(path));
    }
    if read_options(Path::new(CONFIG)).get("database").is_some_and(|saved| is_same_database(saved, database)) {
        files.push(CONFIG.into());
    }

    files.iter().filter_map(|file| dunce::canonicalize(file.with_file_name(CONFIG)).ok()).collect()
}

fn is_same_database(saved: &str, database: &DatabaseUrl) -> bool {
    match (DatabaseUrl::parse(saved), database) {
        (Ok(DatabaseUrl::Sqlite(saved)), DatabaseUrl::Sqlite(path)) => {
            path_id(&saved).is_some_and(|id| path_id(path) == Some(id))
        }
        // This form has neither the password nor the parameters.
        (saved, _) => saved.is_ok_and(|saved| saved.to_string() == database.to_string()),
    }
}

/// Returns the first value of each option that a configuration file sets. An unreadable file sets none.
fn read_options(file: &Path) -> BTreeMap<String, String> {
    let (options, _) = read_file(&load_file(file).unwrap_or_default()).unwrap_or_default();
    options
        .into_iter()
        .filter_map(|option| Some((option.name, option.values.into_iter().find(|value| !value.is_empty())?)))
        .collect()
}
