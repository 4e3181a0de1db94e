//! Refuses to serve a room that has a configuration file without the settings of that file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::bail;

use super::init::CONFIG;
use super::process::has_authentication;
use crate::config::{DEFAULT_DATABASE, DatabaseUrl, ServeConfig, load_file, read_file};
use crate::os::{path_id, shell_quote};

/// Checks that no nearby configuration file has a database, access control or a deck key that this dealer would miss.
///
/// # Errors
/// If there is such a file. The error has the command that uses it.
pub(super) fn check_config_not_forgotten(
    config: &ServeConfig,
    database: &DatabaseUrl,
    has_deck_keys: bool,
) -> anyhow::Result<()> {
    for file in nearby_config_files(config, database) {
        let options = read_options(&file);
        let saved_database = options.get("database").filter(|saved| **saved != config.database);
        let names_other_database = saved_database.is_some_and(|saved| !is_same_database(saved, database));
        let has_access_control = options.contains_key("token-keys") || options.contains_key("client-ca");

        let mut effects = Vec::new();
        if config.database == DEFAULT_DATABASE && names_other_database {
            effects.push("book payments into another database");
        }
        if has_access_control && !has_authentication(config) && !config.trust_callers {
            effects.push("let callers do anything without a token");
        }
        if options.contains_key("key-file") && !has_deck_keys && database.key_path().is_some() {
            effects.push("encrypt decks with a second key");
        }

        if !effects.is_empty() {
            bail!(
                "this dealer does not use the {CONFIG} in its folder, so it would {}. To serve that room, run \
                 `razz-dealer serve --config {}`. For a separate room, use another folder",
                effects.join(", and "),
                shell_quote(&file)
            );
        }
    }
    Ok(())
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
