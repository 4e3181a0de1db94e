//! Validates the options of `serve` before it opens the database or binds a port.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail};

use super::process::has_authentication;
use super::{connections, console, process, telemetry_settings, webhooks};
use crate::cli::args::room_config::{CONFIG, names_database, read_options};
use crate::cli::args::{database, deck_keys, log_keys, verifier_keys};
use crate::cli::output::format_error_chain;
use crate::config::{DEFAULT_DATABASE, DatabaseUrl, IdentityConfig, ServeConfig};
use crate::evidence::{Signer, Verifier};
use crate::fairness::SealingKeys;
use crate::grpc::Callers;
use crate::identity::{ClaimRules, TokenRules};
use crate::keyfile;
use crate::network::https::Proxy;
use crate::os::shell_quote;
use crate::store::postgres::check_urls;
use crate::telemetry::TelemetryError;
use crate::webhooks::Receiver;
use crate::world::World;

/// Options that passed all checks.
pub(in crate::cli) struct ValidatedConfig {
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
pub(in crate::cli) struct ConfigError {
    pub error: anyhow::Error,
    /// Whether the same options could work on another machine, with different files or environment variables.
    depends_on_machine: bool,
}

/// The configuration errors found so far, in the order of the checks.
#[derive(Default)]
struct ConfigErrors(Vec<ConfigError>);

impl ConfigErrors {
    /// Returns the value on success. Otherwise records an error that would occur on any machine.
    fn record_error<T, E: Into<anyhow::Error>>(&mut self, checked: Result<T, E>) -> Option<T> {
        checked.map_err(|error| self.0.push(ConfigError { error: error.into(), depends_on_machine: false })).ok()
    }

    /// Returns the value on success. Otherwise records a machine-specific error, such as a missing file or option.
    fn record_machine_error<T, E: Into<anyhow::Error>>(&mut self, checked: Result<T, E>) -> Option<T> {
        checked.map_err(|error| self.add_machine_error(error.into())).ok()
    }

    /// Checks that neither the service nor its console is accidentally exposed to other machines.
    fn check_addresses(&mut self, config: &ServeConfig) {
        self.record_error(process::check_auth_option_conflict(config));
        self.record_machine_error(process::check_listen_address(config));
        self.record_machine_error(console::check_console_option(config));
    }

    /// Checks that tokens do not cross a network unencrypted by accident.
    fn check_encryption(&mut self, config: &ServeConfig) {
        // Half of a TLS setup has its own error.
        let has_tls = config.tls.tls_certificate.is_some() || config.tls.missing().is_some();
        if config.identity.token_keys.is_none() || has_tls {
            return;
        }

        self.record_machine_error(process::check_plain_listener("--listen", config.listen, config.plain_http));
        if let Some(address) = config.console {
            self.record_machine_error(process::check_plain_listener("--console", address, config.plain_http));
        }
    }

    fn add_machine_error(&mut self, error: anyhow::Error) {
        self.0.push(ConfigError { error, depends_on_machine: true });
    }
}

/// Validates the options of `serve`.
///
/// # Errors
/// One error that lists all problems.
pub(super) fn validate_config(config: &ServeConfig) -> anyhow::Result<ValidatedConfig> {
    run_config_checks(config).map_err(combine_errors)
}

/// Runs the checks of `serve` for `config print`. A configuration file is often written before its keys exist, or for
/// another machine, so machine-specific errors are only warnings unless `is_strict` is set.
///
/// # Errors
/// One error that lists all problems.
pub(in crate::cli) fn validate_for_config_print(config: &ServeConfig, is_strict: bool) -> anyhow::Result<()> {
    let errors = run_config_checks(config).err().unwrap_or_default();
    if errors.iter().any(|problem| is_strict || !problem.depends_on_machine) {
        return Err(combine_errors(errors));
    }
    for problem in errors {
        eprintln!("razz-dealer: warning: `serve` would not start here: {}", format_error_chain(&problem.error));
    }
    Ok(())
}

fn combine_errors(mut errors: Vec<ConfigError>) -> anyhow::Error {
    if errors.len() == 1 {
        return errors.remove(0).error;
    }
    let list: Vec<_> = errors.iter().map(|problem| format!("\n- {}", format_error_chain(&problem.error))).collect();
    anyhow!("{} options are invalid:{}", list.len(), list.concat())
}

/// Runs every check on the options of `serve`.
///
/// # Errors
/// A separate error for each problem found.
fn run_config_checks(config: &ServeConfig) -> Result<ValidatedConfig, Vec<ConfigError>> {
    let mut errors = ConfigErrors::default();
    for error in telemetry_settings(config).check() {
        // All telemetry errors except those in the log filter can depend on the machine's `OTEL_*` variables.
        let depends_on_machine = !matches!(error, TelemetryError::Filter { .. } | TelemetryError::NoLevel { .. });
        errors.0.push(ConfigError { error: error.into(), depends_on_machine });
    }
    errors.check_addresses(config);
    errors.check_encryption(config);

    let database = errors.record_error(DatabaseUrl::parse(&config.database));
    let owner = match config.owner_database.as_deref() {
        Some(url) => errors.record_error(DatabaseUrl::parse(url)),
        None => database.clone(),
    };
    if config.migrate
        && matches!(database, Some(DatabaseUrl::Postgres(_)))
        && matches!(owner, Some(DatabaseUrl::Sqlite(_)))
    {
        errors.record_error::<(), _>(Err(anyhow!(
            "--owner-database must be a Postgres URL (postgres://...), not an SQLite file"
        )));
    }

    let explicit_owner = if config.owner_database.is_some() { owner.as_ref() } else { None };
    for url in database.iter().chain(explicit_owner) {
        if let DatabaseUrl::Postgres(servers) = url {
            let checked = check_urls(&database::postgres_settings(servers, &config.postgres));
            errors.record_machine_error(checked.with_context(|| format!("database {url}")));
        }
    }

    let keys = errors.record_machine_error(load_deck_keys(config));
    let uses_default_key = matches!(keys, Some(None));
    if uses_default_key && matches!(database, Some(DatabaseUrl::Postgres(_))) {
        // Do not create a key automatically, because dealers that share the database would each create their own.
        errors.add_machine_error(anyhow!(deck_keys::NEEDS_KEY_FILE));
    }
    if uses_default_key && let Some(path) = database.as_ref().and_then(DatabaseUrl::key_path) {
        // A missing file is not an error, because it is created later.
        errors.record_machine_error(keyfile::load(&path));
    }

    let log_keys = errors.record_machine_error(load_log_keys(config, database.as_ref())).unwrap_or_default();
    let old = config.old_verifier_key.iter().filter(|value| !value.trim().is_empty());
    let old_verifier_keys =
        errors.record_machine_error(verifier_keys::load("--old-verifier-key", old)).unwrap_or_default();

    if let Some(url) = &database {
        errors.record_machine_error(check_config_not_forgotten(config, url, !uses_default_key));
        errors.record_machine_error(database::check_database_not_lost(url, !uses_default_key));
    }
    if config.owner_database.is_some() && !config.migrate {
        errors.add_machine_error(anyhow!(
            "--owner-database (RAZZ_OWNER_DATABASE) is only for --migrate: remove it, or add --migrate"
        ));
    }

    let proxy = Proxy::new(&config.proxy.https_proxy, &config.proxy.no_proxy);
    let proxy = errors.record_error(proxy.map_err(anyhow::Error::msg));
    let is_key_url_valid = errors.record_error(check_key_url(config)).is_some();
    // Skip the token keys if the proxy setting is invalid, rather than fetching them without the proxy.
    let callers = match &proxy {
        Some(proxy) if is_key_url_valid => errors.record_machine_error(build_authenticator(config, proxy.as_ref())),
        _ => None,
    };

    let tls_errors = connections::tls_files(config).map_or_default(|files| files.check());
    for error in config.tls.missing().map(anyhow::Error::msg).into_iter().chain(tls_errors) {
        errors.add_machine_error(error);
    }

    let receivers = errors
        .record_machine_error(webhooks::build_receivers(&config.webhooks, None, proxy.flatten().as_ref()))
        .unwrap_or_default();

    match (database, owner, keys, callers) {
        (Some(database), Some(owner), Some(keys), Some(callers)) if errors.0.is_empty() => {
            Ok(ValidatedConfig { database, owner, keys, log_keys, old_verifier_keys, callers, receivers })
        }
        _ => Err(errors.0),
    }
}

/// Returns the configured deck keys, with one in front that may encrypt.
fn load_deck_keys(config: &ServeConfig) -> anyhow::Result<Option<SealingKeys>> {
    let keys = deck_keys::configured_keys(&config.keys)?;
    keys.map(|keys| deck_keys::select_encrypting_key(&keys, &config.keys.key_file)).transpose()
}

/// Returns the configured log keys that may sign.
fn load_log_keys(config: &ServeConfig, database: Option<&DatabaseUrl>) -> anyhow::Result<Vec<Signer>> {
    let keys = log_keys::load_configured_keys(&config.log_keys)?;
    log_keys::select_signing_keys(&keys, &log_keys::list_key_files(database, &config.log_keys))
}

/// Runs the checks of `serve` that apply to the options of `sandbox`. These checks read no environment variables.
///
/// # Errors
/// One error that lists all problems.
pub(super) fn check_sandbox(config: &ServeConfig) -> anyhow::Result<Callers> {
    let mut errors = ConfigErrors::default();
    errors.check_addresses(config);
    let callers = errors.record_error(check_key_url(config).and_then(|()| build_authenticator(config, None)));
    match callers {
        Some(callers) if errors.0.is_empty() => Ok(callers),
        _ => Err(combine_errors(errors.0)),
    }
}

fn check_key_url(config: &ServeConfig) -> anyhow::Result<()> {
    config.identity.token_keys.as_deref().map_or(Ok(()), Callers::check_key_url).context("--token-keys")
}

/// Builds the authenticator, which identifies callers by token or client certificate, or not at all.
fn build_authenticator(config: &ServeConfig, proxy: Option<&Proxy>) -> anyhow::Result<Callers> {
    let IdentityConfig { token_keys, token_audience, token_roles_claim, token_client_id, .. } = config.identity.clone();
    match (token_keys, &config.tls.client_ca) {
        (Some(keys), _) => {
            let issuer = config.identity.issuer();
            let claims = ClaimRules::new(&token_roles_claim, &token_client_id);
            Callers::with_claim_rules(
                &keys,
                TokenRules { audience: token_audience, issuer },
                claims,
                proxy,
                World::system(),
            )
        }
        (None, Some(_)) => Ok(Callers::with_certificates(World::system())),
        (None, None) if config.trust_callers => Ok(Callers::anybody()),
        (None, None) => Ok(Callers::local()),
    }
}

/// Checks that no nearby configuration file has a database, access control or a deck key that this dealer would miss.
///
/// # Errors
/// If there is such a file. The error has the command that uses it.
fn check_config_not_forgotten(config: &ServeConfig, database: &DatabaseUrl, has_deck_keys: bool) -> anyhow::Result<()> {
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
