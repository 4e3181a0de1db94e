//! Validates the options of `serve` before it opens the database or binds a port.

use anyhow::{Context, anyhow};

use super::{connections, console, process, telemetry_settings, webhooks};
use crate::cli::args::{database, house, log_keys, sealing, verifier_keys};
use crate::cli::output::in_words;
use crate::config::{DatabaseUrl, IdentityConfig, ServeConfig};
use crate::evidence::{Signer, Verifier};
use crate::fairness::SealingKeys;
use crate::grpc::Callers;
use crate::https::Proxy;
use crate::identity::{ClaimRules, TokenRules};
use crate::keyfile;
use crate::store::postgres::check_urls;
use crate::telemetry::TelemetryError;
use crate::webhooks::Receiver;
use crate::world::World;

/// Options that passed all checks.
pub(in crate::cli) struct Checked {
    pub database: DatabaseUrl,
    /// The database URL for `--migrate`, with the role that owns the schema.
    pub owner: DatabaseUrl,
    /// The configured deck keys, or `None` to use the key file next to the SQLite database.
    pub keys: Option<SealingKeys>,
    /// The configured log keys. If empty, the key file next to an SQLite database is used.
    pub log_keys: Vec<Signer>,
    pub old_verifier_keys: Vec<Verifier>,
    pub callers: Callers,
    pub receivers: Vec<Receiver>,
}

/// A configuration error that prevents `serve` from starting.
pub(in crate::cli) struct Mistake {
    pub error: anyhow::Error,
    /// Whether the same options could work on another machine, with different files or environment variables.
    depends_on_machine: bool,
}

/// The configuration errors found so far, in the order of the checks.
#[derive(Default)]
struct Mistakes(Vec<Mistake>);

impl Mistakes {
    /// Returns the value on success. Otherwise records an error that would occur on any machine.
    fn wrong<T, E: Into<anyhow::Error>>(&mut self, checked: Result<T, E>) -> Option<T> {
        checked.map_err(|error| self.0.push(Mistake { error: error.into(), depends_on_machine: false })).ok()
    }

    /// Returns the value on success. Otherwise records a machine-specific error, such as a missing file or option.
    fn missing<T, E: Into<anyhow::Error>>(&mut self, checked: Result<T, E>) -> Option<T> {
        checked.map_err(|error| self.add_missing(error.into())).ok()
    }

    /// Checks that neither the service nor its console is accidentally exposed to other machines.
    fn check_addresses(&mut self, config: &ServeConfig) {
        self.wrong(process::check_trust(config));
        self.missing(process::check_listen(config));
        self.missing(console::check(config));
    }

    fn add_missing(&mut self, error: anyhow::Error) {
        self.0.push(Mistake { error, depends_on_machine: true });
    }
}

/// Validates the options of `serve`.
///
/// # Errors
/// One error that lists all problems.
pub(super) fn check(config: &ServeConfig) -> anyhow::Result<Checked> {
    find(config).map_err(in_one_error)
}

/// Runs the checks of `serve` for `config print`. A configuration file is often written before its keys exist, or for
/// another machine, so machine-specific errors are only warnings unless `is_strict` is set.
///
/// # Errors
/// One error that lists all problems.
pub(in crate::cli) fn check_for_print(config: &ServeConfig, is_strict: bool) -> anyhow::Result<()> {
    let mistakes = find(config).err().unwrap_or_default();
    if mistakes.iter().any(|mistake| is_strict || !mistake.depends_on_machine) {
        return Err(in_one_error(mistakes));
    }
    for mistake in mistakes {
        eprintln!("razz-dealer: warning: `serve` would not start here: {}", in_words(&mistake.error));
    }
    Ok(())
}

fn in_one_error(mut mistakes: Vec<Mistake>) -> anyhow::Error {
    if mistakes.len() == 1 {
        return mistakes.remove(0).error;
    }
    let list: Vec<_> = mistakes.iter().map(|mistake| format!("\n- {}", in_words(&mistake.error))).collect();
    anyhow!("{} options are invalid:{}", list.len(), list.concat())
}

/// Runs every check on the options of `serve`.
///
/// # Errors
/// A separate error for each problem found.
pub(in crate::cli) fn find(config: &ServeConfig) -> Result<Checked, Vec<Mistake>> {
    let mut mistakes = Mistakes::default();
    for error in telemetry_settings(config).check() {
        // Every telemetry setting except the log filter depends on the machine's `OTEL_*` variables.
        let depends_on_machine = !matches!(error, TelemetryError::Filter { .. } | TelemetryError::NoLevel { .. });
        mistakes.0.push(Mistake { error: error.into(), depends_on_machine });
    }
    mistakes.check_addresses(config);
    let database = mistakes.wrong(DatabaseUrl::parse(&config.database));
    let owner = match config.owner_database.as_deref() {
        Some(url) => mistakes.wrong(DatabaseUrl::parse(url)),
        None => database.clone(),
    };
    if let (true, Some(DatabaseUrl::Postgres(_)), Some(DatabaseUrl::Sqlite(_))) = (config.migrate, &database, &owner) {
        mistakes.wrong::<(), _>(Err(anyhow!("--owner-database is an SQLite file; expected postgres://...")));
    }
    for url in [database.as_ref(), config.owner_database.as_ref().and(owner.as_ref())].into_iter().flatten() {
        if let DatabaseUrl::Postgres(servers) = url {
            let checked = check_urls(&database::settings(servers, &config.postgres));
            mistakes.missing(checked.with_context(|| format!("database {url}")));
        }
    }
    let keys = mistakes.missing(sealing::configured_keys(&config.keys));
    if let (Some(DatabaseUrl::Postgres(_)), Some(None)) = (&database, &keys) {
        // Do not create a key automatically, because dealers that share the database would each create their own.
        mistakes.add_missing(anyhow!(sealing::NEEDS_KEY_FILE));
    }
    if let (Some(path), Some(None)) = (database.as_ref().and_then(DatabaseUrl::key_path), &keys) {
        // A missing file is not an error, because it is created later.
        mistakes.missing(keyfile::load(&path));
    }
    let log_keys = mistakes.missing(log_keys::configured(&config.log_keys)).unwrap_or_default();
    let old = config.old_verifier_key.iter().filter(|value| !value.trim().is_empty());
    let old_verifier_keys = mistakes.missing(verifier_keys::load("--old-verifier-key", old)).unwrap_or_default();
    if let Some(url) = &database {
        mistakes.missing(house::check_not_lost(url, !matches!(keys, Some(None))));
    }
    if config.owner_database.is_some() && !config.migrate {
        mistakes.add_missing(anyhow!("--owner-database (RAZZ_OWNER_DATABASE) is only for --migrate"));
    }
    let proxy = Proxy::new(&config.proxy.https_proxy, &config.proxy.no_proxy);
    let proxy = mistakes.wrong(proxy.map_err(anyhow::Error::msg));
    // Skip the token keys if the proxy setting is invalid, rather than fetching them without the proxy.
    let route = mistakes.wrong(check_key_url(config)).and(proxy.as_ref());
    let callers = route.and_then(|proxy| mistakes.missing(callers(config, proxy.as_ref())));
    let tls = connections::tls(config).map(|files| files.check()).unwrap_or_default();
    for error in config.tls.missing().map(anyhow::Error::msg).into_iter().chain(tls) {
        mistakes.add_missing(error);
    }
    let receivers =
        mistakes.missing(webhooks::receivers(&config.webhooks, proxy.flatten().as_ref())).unwrap_or_default();
    match (database, owner, keys, callers, mistakes.0.len()) {
        (Some(database), Some(owner), Some(keys), Some(callers), 0) => {
            Ok(Checked { database, owner, keys, log_keys, old_verifier_keys, callers, receivers })
        }
        _ => Err(mistakes.0),
    }
}

/// Runs the checks of `serve` that apply to the options of `sandbox`. They read no environment variables.
///
/// # Errors
/// One error that lists all problems.
pub(super) fn check_sandbox(config: &ServeConfig) -> anyhow::Result<Callers> {
    let mut mistakes = Mistakes::default();
    mistakes.check_addresses(config);
    let callers = mistakes.wrong(check_key_url(config).and_then(|()| callers(config, None)));
    callers.filter(|_| mistakes.0.is_empty()).ok_or_else(|| in_one_error(mistakes.0))
}

fn check_key_url(config: &ServeConfig) -> anyhow::Result<()> {
    config.identity.token_keys.as_deref().map_or(Ok(()), Callers::check_key_url).context("--token-keys")
}

/// Builds the authenticator for callers: tokens, client certificates, or no authentication.
fn callers(config: &ServeConfig, proxy: Option<&Proxy>) -> anyhow::Result<Callers> {
    let IdentityConfig { token_keys, token_audience, token_issuer, token_roles_claim, token_client_id } =
        config.identity.clone();
    match (token_keys, &config.tls.client_ca) {
        (Some(keys), _) => {
            let issuer = Some(token_issuer).filter(|issuer| !issuer.is_empty());
            let claims = ClaimRules::new(&token_roles_claim, &token_client_id);
            Callers::with_claims(&keys, TokenRules { audience: token_audience, issuer }, claims, proxy, World::system())
        }
        (None, Some(_)) => Ok(Callers::with_certificates(World::system())),
        (None, None) => Ok(Callers::anybody()),
    }
}
