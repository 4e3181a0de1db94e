//! The files that `init` creates. Each is written atomically, and an existing file is never replaced.

use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::cli::args::verifier_keys;
use crate::cli::output::warn;
use crate::config::IdentityConfig;
use crate::engine::Micros;
use crate::evidence::Signer;
use crate::history::rfc3339;
use crate::identity::{Caller, Role, SigningKey, TokenRules};
use crate::keyfile;
use crate::os::files::{self, AtomicFile, PRIVATE_MODE};
use crate::os::{self, input};
use crate::world::World;

pub(super) const DATABASE: &str = "razz.db";
pub(super) const DECK_KEY: &str = "deck.key";
pub(super) const LOG_KEY: &str = "tlog.key";
pub(super) const VERIFIER_KEY: &str = "tlog.key.pub";
pub(super) const TOKEN_KEY: &str = "token-key.pem";
pub(super) const TOKEN_KEYS: &str = "token-keys.json";
pub(super) const TOKEN: &str = "platform.token";

/// The permissions of public key files. Regardless of the umask, only a file's owner may add a key to it.
const PUBLIC_MODE: u32 = 0o644;
const MICROS_PER_SECOND: i64 = 1_000_000;

pub(super) struct Folder {
    /// The folder's absolute path, which is valid UTF-8 and safe to print.
    path: PathBuf,
    world: World,
    _lock: File,
}

impl Folder {
    /// Creates the folder if it is missing and locks it, waiting for any other `init` that holds the lock.
    pub fn lock(path: &Path) -> anyhow::Result<Folder> {
        if let Some(advice) = os::explain_bad_path(path, true) {
            bail!(advice);
        }

        let path = make_absolute(path)?;
        // The `key-file` option would split a path that contains the separator.
        let separator = os::PATH_LIST_SEPARATOR;
        let is_usable = path.to_str().is_some_and(|text| !text.contains(separator) && !text.contains(char::is_control));
        let separators = if separator == ':' { "colons" } else { "semicolons" };
        ensure!(is_usable, "the path must be valid UTF-8, without {separators} or control characters");

        if !path.is_dir() {
            create_private_folders(&path).context("the folder cannot be created")?;
        }

        let lock = os::open_folder_lock(&path)?;
        // Ignore lock errors, since some network file systems cannot lock a folder. One of two concurrent runs may then
        // fail, but no file is overwritten.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            warn("waiting for another `init` of this folder to finish");
            lock.lock()?;
        }
        Ok(Folder { path, world: World::system(), _lock: lock })
    }

    pub fn path(&self, file: &str) -> PathBuf {
        self.path.join(file)
    }

    pub fn display_path(&self, file: &str) -> String {
        self.path(file).display().to_string()
    }

    /// Returns whether `file` exists. A dangling symlink counts, since its target may be on an unmounted volume.
    pub fn has_file(&self, file: &str) -> bool {
        self.path(file).symlink_metadata().is_ok()
    }

    /// Writes `file` atomically, unless it already exists.
    pub fn create_file_if_missing(&self, file: &str, mode: u32, text: &str) -> anyhow::Result<()> {
        if self.has_file(file) {
            return Ok(());
        }
        let path = self.path(file);
        let written = AtomicFile::with_contents(&path, mode, text.as_bytes()).and_then(AtomicFile::publish);
        written.with_context(|| format!("file {}", path.display()))
    }

    fn read(&self, file: &str) -> anyhow::Result<Zeroizing<String>> {
        input::read_text(self.path(file))
            .map(Zeroizing::new)
            .with_context(|| format!("file {}", self.display_path(file)))
    }

    /// Creates the deck key and the log key, unless they already exist.
    pub fn create_keys(&self, log_name: Option<&str>) -> anyhow::Result<()> {
        let random_name = keyfile::log::random_name(&self.world)?;
        let new = keyfile::log::generate(log_name.unwrap_or(&random_name), &self.world).context("--tlog-name")?;

        // The verifier key file is written only after a log has started. This database's log has not started, so an
        // existing file belongs to another database.
        ensure!(
            !self.has_file(VERIFIER_KEY),
            "{} shows that this folder's log key was used for another database. A key must never sign two logs, so \
             use an empty folder",
            self.display_path(VERIFIER_KEY)
        );

        keyfile::load_or_create(&self.path(DECK_KEY), &self.world)?;
        let Some(old) = keyfile::log::load(&self.path(LOG_KEY))? else {
            return keyfile::log::create(&self.path(LOG_KEY), &new);
        };

        let has_name = log_name.is_none_or(|name| old.iter().all(|key| key.verifier().name() == name));
        ensure!(
            has_name,
            "the log name in {} differs from --tlog-name: remove that option, or use an empty folder",
            self.display_path(LOG_KEY)
        );
        Ok(())
    }

    pub fn publish_verifier_key(&self, keys: &[Signer]) -> anyhow::Result<()> {
        self.create_file_if_missing(
            VERIFIER_KEY,
            PUBLIC_MODE,
            &verifier_keys::format_lines(keys.iter().map(Signer::verifier)),
        )
    }

    pub fn create_token_key(&self) -> anyhow::Result<()> {
        self.check_file_has_source_key(TOKEN_KEYS, TOKEN_KEY)?;
        self.check_file_has_source_key(TOKEN, TOKEN_KEY)?;
        let new = SigningKey::new(&Zeroizing::new(self.world.random()?)).context("cannot create a token key")?;
        self.create_file_if_missing(TOKEN_KEY, PRIVATE_MODE, &new.pem())?;
        self.create_file_if_missing(
            TOKEN_KEYS,
            PUBLIC_MODE,
            &format!("{:#}\n", json!({ "keys": [self.read_token_key()?.public()] })),
        )
    }

    /// Fails if `file` exists without the `key` that it was derived from, because a new key would not match it.
    fn check_file_has_source_key(&self, file: &str, key: &str) -> anyhow::Result<()> {
        let is_orphaned = self.has_file(file) && !self.has_file(key);
        ensure!(
            !is_orphaned,
            "{} exists, but the key that it was derived from is missing: restore {key}, or use an empty folder",
            self.display_path(file)
        );
        Ok(())
    }

    fn read_token_key(&self) -> anyhow::Result<SigningKey> {
        let pem = self.read(TOKEN_KEY)?;
        input::reject_encrypted_key(pem.as_bytes())
            .with_context(|| format!("key file {}", self.display_path(TOKEN_KEY)))?;
        SigningKey::read(pem.as_bytes())
            .with_context(|| format!("key file {} does not contain a secret Ed25519 key", self.display_path(TOKEN_KEY)))
    }

    /// Writes the first token, unless an earlier run did, and returns the expiry time of the token in the file.
    pub fn create_token(&self, config: &IdentityConfig, days: i64) -> anyhow::Result<String> {
        let rules = TokenRules { audience: config.token_audience.clone(), issuer: config.issuer() };
        let now = self.world.now();
        let expires = Micros(now + days * 24 * 60 * 60 * MICROS_PER_SECOND);
        let caller = Caller::new("platform", vec![Role::Platform, Role::Cashier], Some(expires))?;
        self.create_file_if_missing(
            TOKEN,
            PRIVATE_MODE,
            &(self.read_token_key()?.issue(&caller, &rules, Micros(now))? + "\n"),
        )?;
        token_expiry(&self.read(TOKEN)?)
            .with_context(|| format!("{} does not contain a token: move or rename the file", self.display_path(TOKEN)))
    }
}

/// Creates a folder and its missing parents.
fn create_private_folders(path: &Path) -> io::Result<()> {
    if let Some(parent) = path.parent().filter(|parent| !parent.exists()) {
        create_private_folders(parent)?;
    }

    match os::create_private_folder(path) {
        // Another `init` has just created the folder.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        created => created.and_then(|()| files::sync_parent_folder(path)),
    }
}

/// Makes `path` absolute and resolves `..`, so that the path stays valid if the working directory is removed. Symlinks
/// after the last `..` are not resolved, because renewing a certificate may point such a link at a new file.
pub(super) fn make_absolute(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    let Some(parent) = path.ancestors().find(|prefix| prefix.ends_with("..")) else { return Ok(path) };
    Ok(parent.canonicalize()?.components().chain(path.components().skip(parent.components().count())).collect())
}

fn token_expiry(token: &str) -> Option<String> {
    let claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()?;
    Some(rfc3339(Micros(claims["exp"].as_i64()?.checked_mul(MICROS_PER_SECOND)?)))
}
