//! Reads and creates the file with the keys that sign the log. Each line is `PRIVATE+KEY+<name>+<id>+<key>`, the format
//! of Go's `sumdb/note`. Only the file's owner may read it, because anyone with this file can sign any history.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, anyhow, bail, ensure};
use zeroize::Zeroizing;

use super::{KeyFileError, read, write_new_file};
use crate::evidence::{Signer, Verifier, saved};
use crate::world::World;

pub(super) const PREFIX: &str = "PRIVATE+KEY+";

/// Generates a random, unique name for a log.
pub(crate) fn random_name(world: &World) -> anyhow::Result<String> {
    Ok(format!("razz-dealer/{}", hex::encode(world.random::<8>()?)))
}

/// Generates a signing key with the given name.
pub(crate) fn generate(name: &str, world: &World) -> anyhow::Result<Signer> {
    Ok(Signer::new(name, &Zeroizing::new(world.random()?))?)
}

/// Writes the key to a new file and syncs it to disk. An existing file is never changed.
pub(crate) fn create(path: &Path, key: &Signer) -> anyhow::Result<()> {
    let text = Zeroizing::new([&key.to_secret_text(), "\n"].concat());
    match write_new_file(path, text.as_bytes()) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("key file {} already exists, and was not changed", path.display())
        }
        written => Ok(written.map_err(|source| KeyFileError::Unwritable { path: path.to_owned(), source })?),
    }
}

/// Reads one or more keys, or returns `None` if the file does not exist. Errors never quote the file's contents.
pub(crate) fn load(path: &Path) -> anyhow::Result<Option<Vec<Signer>>> {
    let context = || format!("key file {}", path.display());
    let contents = match read(path) {
        // Report only the description of the problem, because the advice in the message of `Damaged` is meant for deck
        // keys.
        Err(KeyFileError::Damaged { what, .. }) => return Err(anyhow!(what).context(context())),
        read => read?,
    };
    let Some(contents) = contents else { return Ok(None) };
    // Parse before checking permissions. If this is not a key file at all, advice to run `chmod` would be misleading.
    let keys = parse(&contents.text).with_context(context)?;
    contents.check_permissions(path)?;
    Ok(Some(keys))
}

fn parse(bytes: &[u8]) -> anyhow::Result<Vec<Signer>> {
    let keys: Vec<Signer> = saved::read_text(bytes)?.split_whitespace().map(parse_key).collect::<Result<_, _>>()?;
    ensure!(!keys.is_empty(), "the file contains no key");
    Ok(keys)
}

fn parse_key(word: &str) -> anyhow::Result<Signer> {
    let expected = "use a file created by `razz-dealer tlog new-key`";
    ensure!(word != super::NAME, "the file contains a deck key, which belongs in --key-file; {expected}");
    ensure!(word.parse::<Verifier>().is_err(), "the file contains a verifier key, which cannot sign; {expected}");
    Ok(word.parse()?)
}
