//! Checks the options of `serve` before anything is opened or listened on.

use super::{connections, process};
use crate::cli::args::sealing;
use crate::cli::output::in_words;
use crate::config::{DatabaseUrl, IdentityConfig, ServeConfig};
use crate::fairness::SealingKeys;
use crate::grpc::Callers;
use crate::identity::TokenRules;
use crate::world::World;
use crate::{keyfile, telemetry};

/// Options that passed all checks.
pub(in crate::cli) struct Checked {
    pub database: DatabaseUrl,
    /// The database of `--migrate`, with the role that owns the schema.
    pub owner: DatabaseUrl,
    /// The configured keys. `None` if the key file next to the SQLite file is used.
    pub keys: Option<SealingKeys>,
    pub callers: Callers,
}

/// Everything that is wrong, in the order of the checks.
#[derive(Default)]
struct Mistakes(Vec<anyhow::Error>);

impl Mistakes {
    /// The value, if it is right. Otherwise keeps the error.
    fn collect<T, E: Into<anyhow::Error>>(&mut self, checked: Result<T, E>) -> Option<T> {
        checked.map_err(|error| self.0.push(error.into())).ok()
    }
}

/// # Errors
/// All mistakes, in one error.
pub(super) fn check(config: &ServeConfig, telemetry: &telemetry::Settings) -> anyhow::Result<Checked> {
    find(config, telemetry).map_err(|mut mistakes| match mistakes.len() {
        1 => mistakes.remove(0),
        count => {
            let list: Vec<_> = mistakes.iter().map(|error| format!("\n- {}", in_words(error))).collect();
            anyhow::anyhow!("{count} options are wrong:{}", list.concat())
        }
    })
}

/// # Errors
/// All mistakes.
pub(in crate::cli) fn find(
    config: &ServeConfig,
    telemetry: &telemetry::Settings,
) -> Result<Checked, Vec<anyhow::Error>> {
    let mut mistakes = Mistakes::default();
    for error in telemetry.check() {
        mistakes.0.push(error.into());
    }
    mistakes.collect(process::check_listen(config));
    let database = mistakes.collect(DatabaseUrl::parse(&config.database));
    let owner = match config.owner_database.as_deref() {
        Some(url) => mistakes.collect(DatabaseUrl::parse(url)),
        None => database.clone(),
    };
    let keys = mistakes.collect(sealing::configured_keys(&config.keys));
    if let (Some(DatabaseUrl::Postgres(_)), Some(None)) = (&database, &keys) {
        // Several dealers would create different keys.
        mistakes.0.push(anyhow::anyhow!(sealing::NEEDS_KEY_FILE));
    }
    if let (Some(path), Some(None)) = (database.as_ref().and_then(DatabaseUrl::key_path), &keys) {
        // If there is no file yet, it is created later.
        mistakes.collect(keyfile::load(&path));
    }
    if config.owner_database.is_some() && !config.migrate {
        mistakes.0.push(anyhow::anyhow!("--owner-database (RAZZ_OWNER_DATABASE) is only for --migrate"));
    }
    let callers = mistakes.collect(callers(config));
    mistakes.0.extend(config.tls.missing().map(anyhow::Error::msg));
    if let Some(files) = connections::tls(config) {
        mistakes.0.extend(files.check());
    }
    match (database, owner, keys, callers, mistakes.0.len()) {
        (Some(database), Some(owner), Some(keys), Some(callers), 0) => Ok(Checked { database, owner, keys, callers }),
        _ => Err(mistakes.0),
    }
}

/// Who may call.
fn callers(config: &ServeConfig) -> anyhow::Result<Callers> {
    let IdentityConfig { token_keys, token_audience, token_issuer } = config.identity.clone();
    match (token_keys, &config.tls.client_ca) {
        (Some(keys), _) => {
            let issuer = Some(token_issuer).filter(|issuer| !issuer.is_empty());
            Callers::with_tokens(&keys, TokenRules { audience: token_audience, issuer }, World::system())
        }
        (None, Some(_)) => Ok(Callers::with_certificates(World::system())),
        (None, None) => Ok(Callers::anybody()),
    }
}
