//! Reads the configuration file that `init` puts into a room's folder, for commands that were run without `--config`.

use std::collections::BTreeMap;
use std::path::Path;

use crate::config::{DatabaseUrl, KeysConfig, load_file, read_file};
use crate::os::path_id;

pub(in crate::cli) const CONFIG: &str = "razz.toml";

/// Returns the values of each option that a configuration file sets, without empty ones. An unreadable file sets none.
pub(in crate::cli) fn read_options(file: &Path) -> BTreeMap<String, Vec<String>> {
    let (mut options, _) = read_file(&load_file(file).unwrap_or_default()).unwrap_or_default();
    for option in &mut options {
        option.values.retain(|value| !value.is_empty());
    }
    options.into_iter().filter(|option| !option.values.is_empty()).map(|option| (option.name, option.values)).collect()
}

/// Returns whether the options of a configuration file name this database.
pub(in crate::cli) fn names_database(options: &BTreeMap<String, Vec<String>>, database: &DatabaseUrl) -> bool {
    options.get("database").into_iter().flatten().any(|saved| match (DatabaseUrl::parse(saved), database) {
        (Ok(DatabaseUrl::Sqlite(saved)), DatabaseUrl::Sqlite(path)) => {
            path_id(&saved).is_some_and(|id| path_id(path) == Some(id))
        }
        // This form has neither the password nor the parameters.
        (saved, _) => saved.is_ok_and(|saved| saved.to_string() == database.to_string()),
    })
}

/// Returns the key files that the user has named. If there are none, returns those of the configuration file beside an
/// SQLite database, because `serve` does not start on that database without them.
pub(in crate::cli) fn deck_key_files(database: &DatabaseUrl, named: &KeysConfig) -> KeysConfig {
    let mut keys = named.clone();
    keys.key_file.retain(|path| !path.is_empty());

    if let (DatabaseUrl::Sqlite(path), []) = (database, &keys.key_file[..]) {
        let options = read_options(&path.with_file_name(CONFIG));
        if names_database(&options, database) {
            keys.key_file.extend(options.get("key-file").into_iter().flatten().map(Into::into));
        }
    }
    keys
}
