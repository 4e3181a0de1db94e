//! The public keys with which a command checks the log's signature.

use std::io::{self, ErrorKind};
use std::path::Path;

use crate::evidence::{Verifier, saved};
use crate::{input, text};

/// The verifier keys of a log.
#[derive(Clone, Debug, Default, clap::Args)]
pub(in crate::cli) struct VerifierKeys {
    /// The public key of the log, as in `poker.example/razz/1+fb9cc27c+AepK...`, or a file that has it. Take it from
    /// where the house has published it. For several keys, repeat the option, or put spaces between them.
    // It is parsed later, because clap would repeat a wrong value, and that may be the secret key.
    #[arg(long, env = "RAZZ_VERIFIER_KEY", value_name = "KEY", hide_env_values = true)]
    verifier_key: Vec<String>,
}

impl VerifierKeys {
    /// The keys. Empty without the option.
    pub fn load(&self) -> anyhow::Result<Vec<Verifier>> {
        load("--verifier-key", &self.verifier_key)
    }
}

/// The keys in the values of an option. Each value has keys, or names a file with keys.
pub(in crate::cli) fn load<'a>(
    option: &str,
    values: impl IntoIterator<Item = &'a String>,
) -> anyhow::Result<Vec<Verifier>> {
    let keys: Result<Vec<_>, _> = values.into_iter().map(|value| read(value)).collect();
    // Without an error chain: a missing file is wrong usage, not an outage.
    Ok(distinct(keys.map_err(|why| anyhow::anyhow!("{option}: {}", text::for_terminal(&why)))?.concat()))
}

fn read(value: &str) -> Result<Vec<Verifier>, String> {
    match saved::verifier_keys(&saved::text(value.as_bytes())) {
        Ok(keys) => Ok(keys),
        Err(why) if !Path::new(value).exists() => Err(format!("{why}. There is no such file either")),
        Err(_) => {
            let file = input::read_raw(value).map_err(|error| format!("file {value}: {error}"))?;
            saved::verifier_keys(&saved::text(&file)).map_err(|why| format!("file {value}: {why}"))
        }
    }
}

/// The text of a file with verifier keys. Empty if there is no file.
pub(in crate::cli) fn text_if_any(path: &Path) -> io::Result<String> {
    match input::read_raw(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        read => Ok(saved::text(&read?).to_string()),
    }
}

/// The text for a file with these keys.
pub(in crate::cli) fn lines<'a>(keys: impl IntoIterator<Item = &'a Verifier>) -> String {
    keys.into_iter().map(|key| key.to_string() + "\n").collect()
}

/// Each key once, in the same order.
pub(in crate::cli) fn distinct(keys: impl IntoIterator<Item = Verifier>) -> Vec<Verifier> {
    let mut distinct = Vec::new();
    for key in keys {
        if !distinct.contains(&key) {
            distinct.push(key);
        }
    }
    distinct
}
