//! `razz-dealer tokens`: issues tokens, for platforms without an identity provider.

use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use zeroize::Zeroizing;

use crate::cli::exit::CLEAN;
use crate::engine::Micros;
use crate::identity::{Caller, Role, SigningKey, TokenKeys, TokenRules};
use crate::ledger::HOUSE;
use crate::os::files::{AtomicFile, PRIVATE_MODE};
use crate::os::{self, input};
use crate::world::World;

/// The length of a day in microseconds.
const MICROS_PER_DAY: i64 = 24 * 60 * 60 * 1_000_000;

/// The subcommands of `tokens` that need no running service.
#[derive(Clone, Debug, clap::Subcommand)]
pub enum Tokens {
    /// Create a key for signing tokens. Keep the key secret, because anyone who has it can issue tokens.
    NewKey {
        /// The file to create for the secret key. An existing file is never overwritten.
        #[arg(value_name = "PRIVATE.pem")]
        path: PathBuf,
        /// Add the public key to this JSON Web Key Set file. `serve --token-keys` reads the file, and picks up changes
        /// while running.
        #[arg(long, value_name = "FILE")]
        jwks: PathBuf,
    },
    /// Print a new token. To invalidate one caller's tokens, run `tokens revoke`. To invalidate all tokens signed by a
    /// key, remove the key from the key set.
    Issue(IssueTokenArgs),
}

/// Options of `tokens issue`.
#[derive(Clone, Debug, clap::Args)]
pub struct IssueTokenArgs {
    /// The file that contains the secret signing key.
    #[arg(long, value_name = "PRIVATE.pem")]
    key: PathBuf,
    /// The caller's role. Repeat the option to grant several roles. A player cannot have any other role. Give
    /// table-manager to staff, and reader to a ledger or an analyst. Give platform only to programs, because that role
    /// can see all cards.
    #[arg(long, value_name = "ROLE", required = true, value_parser = clap::builder::PossibleValuesParser::new(
        Role::every().map(|(_, name)| name)))]
    role: Vec<String>,
    /// The caller's name, which is stored in every record that the caller creates. For a player, use the `player_id`.
    #[arg(long, value_name = "NAME")]
    name: String,
    /// The number of days until the token expires.
    #[arg(long, value_name = "N", default_value_t = 30, value_parser = clap::value_parser!(i64).range(1..=3650))]
    days: i64,
    #[command(flatten)]
    claims: Claims,
}

// The options shared by `tokens issue` and `tokens invite`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Claims {
    /// The token's audience (`aud`). It must match the service's --token-audience.
    #[arg(long, env = "RAZZ_TOKEN_AUDIENCE", value_name = "AUDIENCE", default_value = "razz-dealer",
          value_parser = crate::config::parse_audience)]
    audience: String,
    /// The token's issuer (`iss`). It must match the service's --token-issuer, if that is set.
    #[arg(long, env = "RAZZ_TOKEN_ISSUER", value_name = "ISSUER", default_value = "", hide_default_value = true)]
    issuer: String,
}

/// Runs the command and returns the exit code.
///
/// # Errors
/// If a file cannot be used, or the name is not valid for the role.
pub fn run(tokens: &Tokens) -> anyhow::Result<u8> {
    match tokens {
        Tokens::NewKey { path, jwks } => create_signing_key(path, jwks),
        Tokens::Issue(issue) => {
            say!("{}", issue.sign_token(Micros(World::system().now()))?);
            Ok(CLEAN)
        }
    }
}

fn create_signing_key(path: &Path, jwks: &Path) -> anyhow::Result<u8> {
    let key = SigningKey::new(&Zeroizing::new(World::system().random()?)).context("the key cannot be generated")?;
    let mut set = read_key_set(jwks).with_context(|| format!("key set {}", jwks.display()))?;
    let keys = set.get_mut("keys").and_then(Value::as_array_mut).context("the key set has no keys")?;
    keys.push(key.public());
    let written = AtomicFile::with_contents(path, PRIVATE_MODE, key.pem().as_bytes()).and_then(AtomicFile::publish);
    if written.as_ref().is_err_and(|error| error.kind() == ErrorKind::AlreadyExists) {
        anyhow::bail!("key file {} already exists: use that key, or specify another file", path.display());
    }
    written.with_context(|| format!("key file {}", path.display()))?;
    replace_atomically(jwks, &format!("{set:#}\n")).with_context(|| format!("key set {}", jwks.display()))?;
    say!("{}: key {}", path.display(), key.id());
    say!("{}: now has its public key", jwks.display());
    Ok(CLEAN)
}

/// Reads the key set at `path`, or returns an empty set if the file does not exist.
fn read_key_set(path: &Path) -> anyhow::Result<Value> {
    match input::read_and_decode_file(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(json!({ "keys": [] })),
        read => {
            let text = read?;
            TokenKeys::read(&text)?;
            Ok(serde_json::from_slice(&text)?)
        }
    }
}

/// Replaces a file atomically, because a running service may be reading it. The new file is world-readable, unless the
/// umask prevents that.
fn replace_atomically(path: &Path, text: &str) -> anyhow::Result<()> {
    let folder = path.parent().filter(|folder| !folder.is_empty()).unwrap_or(Path::new("."));
    let mut file = tempfile::Builder::new().make_in(folder, |name| os::create_file(name, 0o644))?;
    file.write_all(text.as_bytes())?;
    os::sync_file(file.as_file())?;
    NamedTempFile::persist(file, path)?;
    Ok(os::sync_folder(folder)?)
}

pub(super) fn read_key(path: &Path) -> anyhow::Result<SigningKey> {
    let pem =
        Zeroizing::new(input::read_and_decode_file(path).with_context(|| format!("key file {}", path.display()))?);
    input::reject_encrypted_key(&pem).with_context(|| format!("key file {}", path.display()))?;
    SigningKey::read(&pem).with_context(|| format!("key file {} does not contain a secret Ed25519 key", path.display()))
}

pub(super) const fn add_days(now: Micros, days: i64) -> Micros {
    Micros(now.0 + days * MICROS_PER_DAY)
}

pub(super) fn build_caller(name: &str, roles: Vec<Role>, expires: Micros) -> anyhow::Result<Caller> {
    ensure!(
        name != HOUSE || roles != [Role::Player],
        "the name {HOUSE} is reserved for the wallet that receives the rake: give the player another name"
    );
    Ok(Caller::new(name, roles, Some(expires))?)
}

impl Claims {
    pub(super) fn to_token_rules(&self) -> anyhow::Result<TokenRules> {
        ensure!(!self.audience.is_empty(), "--audience is empty: specify a name, such as razz-dealer");
        let issuer = Some(self.issuer.clone()).filter(|issuer| !issuer.is_empty());
        Ok(TokenRules { audience: self.audience.clone(), issuer })
    }
}

impl IssueTokenArgs {
    fn sign_token(&self, now: Micros) -> anyhow::Result<String> {
        let key = read_key(&self.key)?;
        let roles = self.role.iter().filter_map(|name| Role::named(name)).collect();
        Ok(key.issue(
            &build_caller(&self.name, roles, add_days(now, self.days))?,
            &self.claims.to_token_rules()?,
            now,
        )?)
    }
}
