//! Loads the public keys with which a command verifies the log's signatures.

use std::io::{self, ErrorKind};
use std::path::Path;

use crate::evidence::{Verifier, saved};
use crate::os::input;
use crate::text;

/// The verifier keys of a log.
#[derive(Clone, Debug, Default, clap::Args)]
pub(in crate::cli) struct VerifierKeys {
    /// The log's public key, such as `poker.example/razz/1+fb9cc27c+AepK...`, or a file containing it. Use the key that
    /// the house has published. For several keys, repeat the option or separate them with spaces.
    // The value is parsed later, because clap would quote an invalid one, which may be the secret key.
    #[arg(long, env = "RAZZ_VERIFIER_KEY", value_name = "KEY", hide_env_values = true)]
    verifier_key: Vec<String>,
}

impl VerifierKeys {
    /// Loads the verifier keys. The result is empty if the option is not set.
    pub fn load(&self) -> anyhow::Result<Vec<Verifier>> {
        load("--verifier-key", &self.verifier_key)
    }
}

/// Loads the keys from the values of `option`. Each value is either a list of keys or the path of a file with keys.
pub(in crate::cli) fn load<'a>(
    option: &str,
    values: impl IntoIterator<Item = &'a String>,
) -> anyhow::Result<Vec<Verifier>> {
    let keys: Result<Vec<_>, _> = values.into_iter().map(|value| parse_keys_or_file(value)).collect();
    // Drop the error chain, so that a missing file counts as a usage error rather than an outage.
    Ok(deduplicate(keys.map_err(|why| anyhow::anyhow!("{option}: {}", text::escape_for_terminal(&why)))?.concat()))
}

fn parse_keys_or_file(value: &str) -> Result<Vec<Verifier>, String> {
    let text = saved::read_text(value.as_bytes()).map_err(|why| why.to_string())?;
    match saved::find_verifier_keys(&text) {
        Ok(keys) => Ok(keys),
        Err(why) if !Path::new(value).exists() => Err(format!("{why}. No file has that name either")),
        Err(_) => {
            let text = read_saved_text(Path::new(value)).map_err(|error| format!("file {value}: {error}"))?;
            saved::find_verifier_keys(&text).map_err(|why| format!("file {value}: {why}"))
        }
    }
}

/// Reads a verifier key file as text. Returns an empty string if the file does not exist.
pub(in crate::cli) fn read_text_or_empty(path: &Path) -> io::Result<String> {
    match read_saved_text(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        read => read,
    }
}

fn read_saved_text(path: &Path) -> io::Result<String> {
    Ok(saved::read_text(&input::read_raw_file(path)?)?.to_string())
}

/// Formats `keys` as the contents of a key file, one per line.
pub(in crate::cli) fn format_lines<'a>(keys: impl IntoIterator<Item = &'a Verifier>) -> String {
    keys.into_iter().map(|key| key.to_string() + "\n").collect()
}

/// Removes duplicate keys, preserving their order.
pub(in crate::cli) fn deduplicate(keys: impl IntoIterator<Item = Verifier>) -> Vec<Verifier> {
    let mut distinct = Vec::new();
    for key in keys {
        if !distinct.contains(&key) {
            distinct.push(key);
        }
    }
    distinct
}
