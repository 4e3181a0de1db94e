//! Refuses to serve a room that has a configuration file without the settings of that file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::bail;

use super::process::has_authentication;
use crate::cli::args::room_config::{CONFIG, names_database, read_options};
use crate::config::{DEFAULT_DATABASE, DatabaseUrl, ServeConfig};
use crate::os::shell_quote;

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
        let has_other_url = options.get("database").is_some_and(|saved| !saved.contains(&config.database));
        let names_other_database = has_other_url && !names_database(&options, database);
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
    if names_database(&read_options(Path::new(CONFIG)), database) {
        files.push(CONFIG.into());
    }

    files.iter().filter_map(|file| dunce::canonicalize(file.with_file_name(CONFIG)).ok()).collect()
}
