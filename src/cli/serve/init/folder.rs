//! The files that `init` creates, including the options of `serve` in the configuration file. Each is written
//! atomically, and an existing file is never replaced.

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf, is_separator};

use anyhow::{Context, bail, ensure};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde_json::json;
use toml_edit::Value;
use zeroize::Zeroizing;

use crate::cli::args::room_config::CONFIG;
use crate::cli::args::verifier_keys;
use crate::cli::output::warn;
use crate::config::{DatabaseUrl, IdentityConfig, ServeConfig, load_file, read_file};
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
fn make_absolute(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    let Some(parent) = path.ancestors().find(|prefix| prefix.ends_with("..")) else { return Ok(path) };
    Ok(parent.canonicalize()?.components().chain(path.components().skip(parent.components().count())).collect())
}

fn token_expiry(token: &str) -> Option<String> {
    let claims: serde_json::Value =
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()?;
    Some(rfc3339(Micros(claims["exp"].as_i64()?.checked_mul(MICROS_PER_SECOND)?)))
}

/// The options of `serve` that `init` rejects, each with the reason.
const REJECTED_OPTIONS: [(&str, &str); 4] = [
    ("key-file", "init creates the key, or uses an existing DIR/deck.key"),
    ("tlog-key-file", "init creates the key, or uses an existing DIR/tlog.key"),
    ("migrate", "init creates the schema, and the dealer must not know the owner's URL"),
    ("trust-callers", "init always enables access control"),
];

const DATABASE_HELP: &str = "The database, with the dealer's role. The default is the SQLite file DIR/razz.db";
const OWNER_HELP: &str = "The same Postgres database, with the role that will own the schema. The URL is not saved";

/// The Postgres URL parameters whose values are file paths.
const URL_FILE_PARAMETERS: [&str; 9] =
    ["sslrootcert", "sslcert", "sslkey", "sslcrl", "passfile", "ssl-root-cert", "ssl-ca", "ssl-cert", "ssl-key"];
const ESCAPED_IN_URL: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');

/// The option values from the command line and the environment, keyed by option name. A flag that is set has an empty
/// list of values.
pub(super) struct Options(BTreeMap<String, Vec<String>>);

impl std::fmt::Debug for Options {
    /// Shows only the option names, because values can contain passwords.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.keys().fmt(f)
    }
}

impl Args for Options {
    fn augment_args(command: Command) -> Command {
        let explain = |arg: Arg, help| arg.help(help).long_help(None).hide_default_value(true).hide_short_help(false);
        ServeConfig::augment_args(command).mut_args(|arg| match arg.get_long() {
            Some("database") => explain(arg, DATABASE_HELP),
            Some("owner-database") => explain(arg, OWNER_HELP),
            Some(name) if REJECTED_OPTIONS.iter().any(|(refused, _)| *refused == name) => arg.hide(true),
            _ => arg,
        })
    }

    fn augment_args_for_update(command: Command) -> Command {
        Options::augment_args(command)
    }
}

impl FromArgMatches for Options {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Options, clap::Error> {
        let mut given = BTreeMap::new();
        for arg in serve_command().get_arguments() {
            let id = arg.get_id().as_str();
            let name = arg.get_long().unwrap_or_default();
            let is_switch = !arg.get_action().takes_values();
            let is_default = matches.value_source(id).is_none_or(|source| source == ValueSource::DefaultValue);
            if is_default || is_switch && !matches.get_flag(id) {
                continue;
            }

            let mut values = Vec::new();
            if !is_switch && let Some(raw_values) = matches.get_raw(id) {
                for value in raw_values {
                    let Some(text) = value.to_str() else {
                        return Err(clap::Error::raw(ErrorKind::InvalidUtf8, format!("--{name}: expected UTF-8\n")));
                    };
                    values.push(text.to_owned());
                }
            }
            given.insert(name.to_owned(), values);
        }
        Ok(Options(given))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Options::from_arg_matches(matches).map(|options| *self = options)
    }
}

fn serve_command() -> Command {
    ServeConfig::augment_args(Command::new("serve")).mut_args(|arg| arg.env(None)).no_binary_name(true)
}

impl Options {
    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub fn remove(&mut self, name: &str) -> Option<String> {
        self.0.remove(name)?.pop()
    }

    /// Returns a copy with all paths made absolute, because the dealer may start in another directory.
    pub fn with_absolute_paths(&self) -> anyhow::Result<Options> {
        let mut options = self.0.clone();
        for (name, values) in &mut options {
            for value in values.iter_mut().filter(|value| !value.is_empty()) {
                *value = make_value_absolute(name, value).with_context(|| format!("--{name}"))?;
            }
        }
        Ok(Options(options))
    }

    /// Rejects options that `init` does not support, and adds the paths of the folder's files as defaults.
    pub fn add_folder_defaults(&mut self, folder: &Folder) -> anyhow::Result<()> {
        if let Some((name, why)) = REJECTED_OPTIONS.iter().find(|(name, _)| self.has(name)) {
            let variable = name.to_uppercase().replace('-', "_");
            bail!("--{name} and RAZZ_{variable} are not allowed here: {why}");
        }

        let has_existing_database = !self.has("database") && folder.has_file("razz-dealer.db");
        ensure!(
            !has_existing_database,
            "a dealer already uses {}: for a new room, use an empty folder",
            folder.display_path("razz-dealer.db")
        );
        let is_usable = self.has("token-keys") || !self.has("token-roles-claim");
        ensure!(is_usable, "--token-roles-claim requires --token-keys: specify the keys of your identity provider");

        for (name, file) in
            [("database", DATABASE), ("key-file", DECK_KEY), ("tlog-key-file", LOG_KEY), ("token-keys", TOKEN_KEYS)]
        {
            self.0.entry(name.to_owned()).or_insert_with(|| vec![folder.display_path(file)]);
        }
        Ok(())
    }

    /// Returns the configuration that `serve` will read from the written file.
    pub fn to_config(&self) -> Result<ServeConfig, clap::Error> {
        let arguments = self.0.iter().flat_map(|(name, values)| match &values[..] {
            [] => vec![format!("--{name}")],
            values => values.iter().map(|value| format!("--{name}={value}")).collect(),
        });
        ServeConfig::from_arg_matches(&serve_command().try_get_matches_from(arguments)?)
    }

    pub fn to_toml(&self) -> String {
        let mut text = "# Options of `razz-dealer serve`. `razz-dealer serve --help` lists all of them.\n".to_owned();
        for (name, values) in &self.0 {
            let value: Value = match &values[..] {
                [] => true.into(),
                [value] => value.into(),
                values => values.iter().collect(),
            };
            text.extend([name, " = ", &value.to_string(), "\n"]);
        }
        text
    }

    /// Checks that an existing configuration file is for the same database, and that its key files exist. Warns about
    /// other options that differ from the file.
    pub fn compare_with_file(&self, folder: &Folder) -> anyhow::Result<()> {
        let (file_options, _) = read_file(&load_file(&folder.path(CONFIG))?)?;
        let saved_values = |name: &str| {
            file_options.iter().find(|option| option.name == name).map_or(&[][..], |option| &option.values)
        };

        let key_files = [saved_values("key-file"), saved_values("tlog-key-file")].concat();
        check_key_files(folder, &key_files)?;

        if let Some([given]) = self.0.get("database").map(Vec::as_slice)
            && let [saved] = saved_values("database")
        {
            let given = DatabaseUrl::parse(given)?.to_string();
            let saved = DatabaseUrl::parse(saved)?.to_string();
            ensure!(given == saved, "the file is for the database {saved}, not {given}: use another folder");
        }

        for (name, values) in &self.0 {
            let is_flag = values.is_empty();
            let is_same = if is_flag { saved_values(name) == ["true"] } else { saved_values(name) == values };
            if !is_same {
                warn(&format!("warning: --{name} differs from {CONFIG}, and was ignored: edit that file to change it"));
            }
        }
        Ok(())
    }
}

/// Checks that the configured key files exist, and warns if the deck key in `folder` is not among them.
fn check_key_files(folder: &Folder, key_files: &[String]) -> anyhow::Result<()> {
    ensure!(
        !key_files.is_empty() || folder.has_file(VERIFIER_KEY),
        "init did not write this file: use an empty folder"
    );
    let mut key_paths = key_files.iter().flat_map(|list| list.split(os::PATH_LIST_SEPARATOR));
    if let Some(lost) = key_paths.clone().find(|path| !Path::new(path).exists()) {
        bail!("the configured key file {lost} is missing: restore it from a backup, or correct the path");
    }

    let key_in_folder = folder.path(DECK_KEY).canonicalize().ok();
    if key_in_folder.is_some() && !key_paths.any(|path| Path::new(path).canonicalize().ok() == key_in_folder) {
        warn(&format!("warning: {CONFIG} does not use the {DECK_KEY} beside it. After a copy, correct its paths"));
    }
    Ok(())
}

fn make_value_absolute(option: &str, value: &str) -> anyhow::Result<String> {
    match option {
        "database" => match DatabaseUrl::parse(value)? {
            DatabaseUrl::Sqlite(path) => absolute_path_string(path),
            DatabaseUrl::Postgres(_) => make_url_paths_absolute(value),
        },
        "webhook-secret-file" => match value.split_once('=').filter(|(name, _)| !name.contains(is_separator)) {
            Some((name, file)) => Ok(format!("{name}={}", absolute_path_string(file)?)),
            None => absolute_path_string(value),
        },
        "tls-certificate" | "tls-key" | "client-ca" => absolute_path_string(value),
        "witness-file" if !["", "none"].contains(&value) => absolute_path_string(value),
        // These options also accept a URL or a key, so only an existing file is treated as a path.
        "token-keys" | "old-verifier-key" if Path::new(value).exists() => absolute_path_string(value),
        _ => Ok(value.to_owned()),
    }
}

/// Makes the file paths in a Postgres URL absolute. Parses by hand, because the `url` crate rejects multiple hosts.
fn make_url_paths_absolute(url: &str) -> anyhow::Result<String> {
    let Some((server, query)) = url.split_once('?') else { return Ok(url.to_owned()) };
    let parameters = query.split('&').map(|parameter| match parameter.split_once('=') {
        Some((name, file)) if URL_FILE_PARAMETERS.contains(&name) && !["", "system"].contains(&file) => {
            let file = absolute_path_string(&*percent_decode_str(file).decode_utf8()?)?;
            Ok(format!("{name}={}", utf8_percent_encode(&file, ESCAPED_IN_URL)))
        }
        _ => Ok(parameter.to_owned()),
    });
    Ok(format!("{server}?{}", parameters.collect::<anyhow::Result<Vec<_>>>()?.join("&")))
}

fn absolute_path_string(path: impl AsRef<Path>) -> anyhow::Result<String> {
    make_absolute(path.as_ref())?.to_str().map(str::to_owned).context("the path is not valid UTF-8")
}
