//! Command settings, read from command-line options, environment variables and a configuration file.

mod connections;
mod database_url;
mod file;
mod webhooks;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::builder::{OsStringValueParser, PathBufValueParser, TypedValueParser};
pub(crate) use connections::parse_audience;
pub use connections::{IdentityConfig, LimitsConfig, ProxyConfig, TlsConfig, TokenConfig};
pub use database_url::{DatabaseUrl, DatabaseUrlError, PostgresUrl, without_password};
pub(crate) use file::load_file;
pub use file::{ConfigFileError, FileOption, read_file};
use url::Url;
pub use webhooks::WebhooksConfig;

use crate::engine::Currency;
use crate::os::PATH_LIST_SEPARATOR;

/// The database that `serve` uses if none is given.
pub(crate) const DEFAULT_DATABASE: &str = "sqlite:razz-dealer.db";

/// Settings of `serve`.
#[derive(Clone, Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options")]
pub struct ServeConfig {
    /// The address to listen on. Port 0 selects a free port.
    #[arg(long, env = "RAZZ_LISTEN", default_value = "127.0.0.1:50051", value_name = "ADDR",
          value_parser = parse_listen_address)]
    pub listen: SocketAddr,

    /// Accept calls from other machines or through a proxy, without --token-keys. Anyone who can connect can then do
    /// anything.
    #[arg(long, env = "RAZZ_TRUST_CALLERS", value_parser = parse_switch)]
    pub trust_callers: bool,

    /// The options that control how callers' tokens are checked.
    #[command(flatten)]
    pub identity: IdentityConfig,

    /// The server's TLS certificate, and the CA for client certificates.
    #[command(flatten)]
    pub tls: TlsConfig,

    /// Accept tokens without TLS on a --listen or --console address that other machines can reach. Anyone on that
    /// network can then read tokens and cards, so use this only on a private network, such as behind a proxy with TLS.
    #[arg(long, env = "RAZZ_PLAIN_HTTP", value_parser = parse_switch)]
    pub plain_http: bool,

    /// The maximum number of connections. At the limit, a new connection replaces a connection of a caller that has
    /// more than its fair share. If there is no such caller, calls on the new connection are refused. Health checks are
    /// always accepted. The maximum is reduced if the limit on open files is too low.
    #[arg(long, env = "RAZZ_MAX_CONNECTIONS", default_value = "1000", value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub max_connections: u32,

    /// The limits on each client's connections, calls and streams.
    #[command(flatten)]
    pub limits: LimitsConfig,

    /// Also accept calls as JSON over HTTP, for curl and other clients without gRPC. This is the Connect protocol, and
    /// streams also work as server-sent events. Without access control, any program that can be made to post JSON to
    /// this address can then deposit chips.
    #[arg(long, env = "RAZZ_HTTP_JSON", value_parser = parse_switch)]
    pub http_json: bool,

    /// Accept gRPC-Web calls from pages with these origins, such as `https://poker.example`. For several origins,
    /// repeat the option or separate them with commas. Without this option, browsers cannot call the service.
    #[arg(long = "grpc-web-origin", env = "RAZZ_GRPC_WEB_ORIGINS", value_name = "ORIGIN", value_delimiter = ',',
          value_parser = parse_origin)]
    pub grpc_web_origins: Vec<String>,

    /// Serve the web console at this address, such as 127.0.0.1:8080. The console uses the certificate from
    /// --tls-certificate, if set. Without --token-keys, the address must be a loopback address.
    #[arg(long, env = "RAZZ_CONSOLE", value_name = "ADDR", default_value = "", hide_default_value = true,
          value_parser = parse_optional_address)]
    pub console: std::option::Option<SocketAddr>,

    /// An SQLite file or a Postgres URL. Use `sqlite:PATH`, a bare path, or
    /// `postgres://ROLE@HOST:PORT/NAME?sslmode=verify-full`. An SQLite file is created if it does not exist. Several
    /// dealers can share a Postgres database. If the URL lists several hosts, as in `@HOST1,HOST2/NAME`, the service
    /// connects to the primary and follows a failover.
    #[arg(
        long,
        env = "RAZZ_DATABASE",
        default_value = DEFAULT_DATABASE,
        value_name = "URL",
        hide_env_values = true
    )]
    pub database: String,

    /// A cash currency of the room, such as eur, or `(default)` for the default one. For several, repeat the option or
    /// separate them with commas. The room then refuses a deposit or a cash table in any other, except in `trial` and
    /// for a tournament that has a table. Give all dealers the same list. Without it, any name is accepted.
    #[arg(long, env = "RAZZ_CASH_CURRENCY", value_name = "CURRENCY", value_delimiter = ',',
          value_parser = parse_cash_currency)]
    pub cash_currency: Vec<String>,

    /// The connection counts and time limits for Postgres.
    #[command(flatten)]
    pub postgres: PostgresConfig,

    /// Update the schema of a Postgres database at start-up, using the role in --owner-database.
    #[arg(long, env = "RAZZ_MIGRATE", value_parser = parse_switch)]
    pub migrate: bool,

    /// The database URL for --migrate, with the role that owns the schema. The default is the URL in --database.
    #[arg(long, env = "RAZZ_OWNER_DATABASE", value_name = "URL", hide_env_values = true)]
    pub owner_database: Option<String>,

    /// The keys that encrypt decks.
    #[command(flatten)]
    pub keys: KeysConfig,

    /// The keys that sign the log.
    #[command(flatten)]
    pub log_keys: LogKeysConfig,

    /// The file in which the dealer remembers its database.
    #[command(flatten)]
    pub witness: WitnessConfig,

    /// A verifier key that was in use before you rotated keys or started a new log, or a file with such keys. The
    /// console and its link to the players' page need these keys to verify older evidence. For several keys, repeat the
    /// option or separate them with spaces. Keys in the `.tlog-key.pub` file of an SQLite database are used
    /// automatically. Never pass a stolen key.
    #[arg(long, env = "RAZZ_OLD_VERIFIER_KEY", value_name = "KEY", hide_env_values = true)]
    #[arg(value_parser = parse_public_key)]
    pub old_verifier_key: Vec<String>,

    /// The webhooks that receive the feed.
    #[command(flatten)]
    pub webhooks: WebhooksConfig,

    /// The proxy for outgoing HTTPS requests.
    #[command(flatten)]
    pub proxy: ProxyConfig,

    /// The size of the table cache, in MiB. When the cache is full, the least recently used tables are evicted, and are
    /// reloaded when needed.
    #[arg(long, env = "RAZZ_CACHE_MIB", default_value = "256", value_name = "MIB",
          value_parser = clap::value_parser!(u32).range(1..=1_048_576))]
    pub cache_mib: u32,

    /// The maximum number of concurrent commands. Additional commands are rejected with `RESOURCE_EXHAUSTED`.
    #[arg(long, env = "RAZZ_MAX_COMMANDS", default_value = "4096", value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub max_commands: u32,

    /// Send traces, metrics and log lines to this collector over OTLP/gRPC, for example `http://collector:4317`.
    /// For OTLP/HTTP, usually on port 4318, also set `OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf`.
    /// `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES` identify the sender. If a caller sends a trace context, that
    /// context decides whether the trace is recorded. Otherwise one trace in a hundred is recorded, unless
    /// `OTEL_TRACES_SAMPLER` and `OTEL_TRACES_SAMPLER_ARG` override this.
    #[arg(long, env = "OTEL_EXPORTER_OTLP_ENDPOINT", value_name = "URL", hide_env_values = true)]
    pub otlp_endpoint: Option<String>,

    /// Serve metrics for Prometheus at `http://ADDR/metrics`. Anyone who can connect to this address can read them.
    #[arg(long, env = "RAZZ_METRICS_LISTEN", value_name = "ADDR", default_value = "", hide_default_value = true,
          value_parser = parse_optional_address)]
    pub metrics_listen: std::option::Option<SocketAddr>,

    /// The log level, or a filter such as `info,razz_dealer=debug`. A bare level applies only to this service. Other
    /// crates log only warnings and errors, unless the filter lists them, as in `debug,h2=debug`.
    #[arg(long, env = "RAZZ_LOG", default_value = "info", value_name = "FILTER",
          value_parser = parse_log_filter)]
    pub log: String,

    /// Write each log line as a JSON object.
    #[arg(long, env = "RAZZ_LOG_JSON", value_parser = parse_switch)]
    pub log_json: bool,
}

impl ServeConfig {
    /// Returns the declared currencies. Empty values are skipped, because scripts often pass on unset variables.
    pub(crate) fn cash_currencies(&self) -> impl Iterator<Item = Currency> {
        let labels = self.cash_currency.iter().filter(|label| !label.is_empty());
        labels.map(|label| Currency::new(label).unwrap_or_default())
    }
}

fn parse_cash_currency(text: &str) -> Result<String, &'static str> {
    match text.trim() {
        "default" => Err("expected \"(default)\" with its parentheses, which stands for the default currency"),
        label if label == Currency::DEFAULT_LABEL || Currency::new(label).is_some() => Ok(label.to_owned()),
        _ => Err("expected 1 to 40 characters from a-z, 0-9, \"-\" and \"_\", or \"(default)\""),
    }
}

/// The keys that encrypt decks. An open hand cannot continue without its key. Back up the keys, but not in the same
/// place as the database.
#[derive(Clone, Debug, clap::Args)]
pub struct KeysConfig {
    /// The file with the deck key, which encrypts stored decks. Create one with `razz-dealer keys new`, and back it up,
    /// because it cannot be replaced. For several files, repeat the option or separate the paths with colons
    /// (semicolons on Windows). The first key of the first file encrypts new decks. For SQLite, the default is the
    /// database path with `.key` appended, and that file is created on the first start. Dealers that share a database
    /// need the same keys, so copy the file to each dealer. The environment variable `RAZZ_KEYS` can hold additional
    /// keys, in the key file format.
    #[arg(long, env = "RAZZ_KEY_FILE", value_name = "PATH", value_delimiter = PATH_LIST_SEPARATOR,
          value_parser = PathBufValueParser::new().try_map(parse_key_path))]
    pub key_file: Vec<PathBuf>,
}

/// The keys that sign the log. Keep them away from the owner of the database.
#[derive(Clone, Debug, clap::Args)]
pub struct LogKeysConfig {
    /// The file with the key that signs the log. Create one with `razz-dealer tlog new-key`. For several files, repeat
    /// the option or separate the paths with colons (semicolons on Windows). Every key signs, and all must have the
    /// same name. For SQLite, the default is the database path with `.tlog-key` appended, and `serve` creates that
    /// file. With Postgres, the log is not signed without this option.
    #[arg(long, env = "RAZZ_TLOG_KEY_FILE", value_name = "FILE", value_delimiter = PATH_LIST_SEPARATOR,
          value_parser = OsStringValueParser::new().map(PathBuf::from).try_map(parse_key_path))]
    tlog_key_file: Vec<PathBuf>,
}

impl LogKeysConfig {
    /// Returns the key file paths. Empty values are skipped, because scripts often pass on unset variables.
    pub(crate) fn files(&self) -> impl Iterator<Item = &Path> {
        self.tlog_key_file.iter().map(PathBuf::as_path).filter(|path| !path.is_empty())
    }
}

/// The file with which a dealer can prove that its database has gone back.
#[derive(Clone, Debug, clap::Args)]
pub struct WitnessConfig {
    /// The file in which the dealer remembers how far its database has come, so that it never serves an earlier state.
    /// Never restore this file from a backup. The default is the path of the log key, or else of the deck key, with
    /// `.witness` appended. Set this if that folder is read-only, or if no key is in a file: `serve` does not start
    /// unless it can write this file. With `none`, it keeps no file, and notices fewer losses after a restart.
    #[arg(long, env = "RAZZ_WITNESS_FILE", value_name = "FILE",
          value_parser = OsStringValueParser::new().map(PathBuf::from))]
    witness_file: Option<PathBuf>,
}

impl WitnessConfig {
    /// An empty value counts as the default, because scripts often pass on unset variables.
    pub(crate) fn choice(&self) -> WitnessChoice<'_> {
        match self.witness_file.as_deref().filter(|path| !path.is_empty()) {
            None => WitnessChoice::BesideKey,
            Some(path) if path == Path::new("none") => WitnessChoice::None,
            Some(path) => WitnessChoice::File(path),
        }
    }
}

/// Where a dealer keeps its witness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WitnessChoice<'a> {
    BesideKey,
    File(&'a Path),
    None,
}

/// Postgres connection options. As in libpq, the TLS settings are URL parameters: `sslmode`, `sslrootcert`, `sslcert`
/// and `sslkey`.
#[derive(Clone, Debug, clap::Args)]
pub struct PostgresConfig {
    /// The number of Postgres connections for reads, and for changes to tables and wallets. This does not include the
    /// connections for --database-writers.
    #[arg(long, env = "RAZZ_DATABASE_CONNECTIONS", default_value = "8", value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub database_connections: u32,

    /// The number of command batches that are written to Postgres concurrently. Each writer has its own connection.
    #[arg(long, env = "RAZZ_DATABASE_WRITERS", default_value = "2", value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=64))]
    pub database_writers: u32,

    /// The time limit for a Postgres statement, in milliseconds.
    #[arg(long, env = "RAZZ_DATABASE_TIMEOUT_MS", default_value = "5000", value_name = "MS",
          value_parser = clap::value_parser!(u32).range(10..=600_000))]
    pub database_timeout_ms: u32,

    /// The time limit for acquiring a Postgres connection, in milliseconds.
    #[arg(long, env = "RAZZ_DATABASE_WAIT_MS", default_value = "2000", value_name = "MS",
          value_parser = clap::value_parser!(u32).range(10..=600_000))]
    pub database_wait_ms: u32,

    /// Set this if the URL points to a pooler in transaction mode, such as pgbouncer with `pool_mode = transaction`.
    #[arg(long, env = "RAZZ_DATABASE_POOLER", value_parser = parse_switch)]
    pub database_pooler: bool,
}

/// Returns whether `text` contains a log key, a deck key or a webhook secret, or looks like a token. Messages must
/// never quote such text.
pub(crate) fn has_secret_key(text: &str) -> bool {
    ["PRIVATE+KEY+", "razz-dealer-key v"].iter().any(|prefix| text.contains(prefix))
        || webhooks::has_secret(text)
        || looks_like_jwt(text)
}

/// Returns whether `text` looks like a JWT, whose header and claims are base64-encoded JSON objects.
fn looks_like_jwt(text: &str) -> bool {
    text.starts_with("eyJ") && text.contains(".eyJ")
}

/// Rejects a secret key given in place of a key file's path, because error messages quote the path.
pub(crate) fn parse_key_path(path: PathBuf) -> Result<PathBuf, &'static str> {
    if has_secret_key(&path.to_string_lossy()) { Err("expected the path of a key file, not the key") } else { Ok(path) }
}

/// Rejects a secret key given in place of a verifier key, because `config print` would show it.
fn parse_public_key(text: &str) -> Result<String, &'static str> {
    if has_secret_key(text) { Err("expected a verifier key, not the secret key") } else { Ok(text.to_owned()) }
}

/// Parses the value of a boolean option. An empty value means `false`, because scripts often pass on unset variables.
pub(crate) fn parse_switch(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "1" | "true" | "yes" | "on" => Ok(true),
        "" | "0" | "false" | "no" | "off" => Ok(false),
        _ => Err("expected 1 or 0".to_owned()),
    }
}

/// Replaces an empty log filter with the default, because scripts often pass on unset variables.
#[expect(clippy::unnecessary_wraps, reason = "`clap` needs a `Result`")]
pub(crate) fn parse_log_filter(text: &str) -> Result<String, !> {
    Ok(if text.trim().is_empty() { "info" } else { text }.to_owned())
}

/// Parses an origin in the form that browsers send: scheme, host, and the port unless it is the scheme's default.
pub(crate) fn parse_origin(text: &str) -> Result<String, String> {
    let origin = Url::parse(text).map(|url| url.origin().ascii_serialization());
    match origin {
        Ok(origin) if origin == text => Ok(origin),
        Ok(origin) if origin != "null" => Err(format!("expected {origin}")),
        _ => Err("expected an origin such as https://poker.example".to_owned()),
    }
}

/// Parses an optional listen address. An empty value gives `None`, because scripts often pass on unset variables.
fn parse_optional_address(text: &str) -> Result<Option<SocketAddr>, &'static str> {
    if text.is_empty() { Ok(None) } else { parse_listen_address(text).map(Some) }
}

/// Parses an IP address and port to listen on.
pub(crate) fn parse_listen_address(text: &str) -> Result<SocketAddr, &'static str> {
    text.parse().map_err(|_| "expected an IP address and a port, such as 127.0.0.1:50051")
}
