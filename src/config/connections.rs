//! Options for connections: TLS, authentication, each client's limits, and the proxy for outgoing requests.

use std::fmt;
use std::path::PathBuf;

use clap::builder::RangedI64ValueParser;

/// Authentication options. Without `--token-keys`, the service does not check tokens.
#[derive(Clone, Debug, clap::Args)]
pub struct IdentityConfig {
    /// Require tokens that are signed with these keys. The value is a JSON Web Key Set: either a file, or the https URL
    /// of your OIDC identity provider. Every call then needs a token (JWT) signed with one of its keys. Create a file
    /// with `razz-dealer tokens new-key`. A file is reloaded when it changes. A URL is fetched every minute, and
    /// whenever a token refers to an unknown key.
    // An empty value is an error. If it meant "no keys", an unset variable in a script would disable authentication.
    #[arg(long, env = "RAZZ_TOKEN_KEYS", value_name = "FILE|URL")]
    pub token_keys: Option<PathBuf>,

    /// The audience that tokens must have in their `aud` claim.
    #[arg(long, env = "RAZZ_TOKEN_AUDIENCE", default_value = "razz-dealer", value_name = "AUDIENCE",
          value_parser = parse_audience)]
    pub token_audience: String,

    /// The issuer that tokens must have in their `iss` claim. It is required if --token-keys is a URL, because a
    /// provider may sign the tokens of all its customers with the same keys.
    #[arg(long, env = "RAZZ_TOKEN_ISSUER", default_value = "", hide_default_value = true, value_name = "ISSUER")]
    pub token_issuer: String,

    /// The claim that holds the caller's roles. Use a name such as `cognito:groups`, a name that is a URL, or a path
    /// such as `realm_access.roles`. The claim's value must be a list, or a string of space-separated roles. For
    /// several claims, repeat the option or separate them with commas.
    #[arg(long, env = "RAZZ_TOKEN_ROLES_CLAIM", default_value = "roles", value_name = "CLAIM", value_delimiter = ',')]
    pub token_roles_claim: Vec<String>,

    /// Accept a token without `aud` if its `client_id` claim has this value. Amazon Cognito access tokens need this
    /// option. For several clients, repeat the option or separate them with commas.
    #[arg(long, env = "RAZZ_TOKEN_CLIENT_ID", value_name = "ID", value_delimiter = ',')]
    pub token_client_id: Vec<String>,
}

impl IdentityConfig {
    /// Returns the required issuer. An empty value gives `None`, because scripts often pass on unset variables.
    pub(crate) fn issuer(&self) -> Option<String> {
        Some(self.token_issuer.clone()).filter(|issuer| !issuer.trim().is_empty())
    }
}

/// Rejects an empty audience, which no token would match.
pub(crate) fn parse_audience(text: &str) -> Result<String, &'static str> {
    if text.trim().is_empty() { Err("expected an audience, such as razz-dealer") } else { Ok(text.to_owned()) }
}

/// The token with which a client authenticates to a service.
#[derive(Clone, Debug, clap::Args)]
pub struct TokenConfig {
    /// The file with your token, if the service requires one. The file is reloaded when it changes.
    #[arg(long, env = "RAZZ_TOKEN_FILE", value_name = "PATH", default_value = "", hide_default_value = true,
          value_parser = parse_token_file)]
    pub token_file: std::option::Option<PathBuf>,
}

/// Parses a token file path. An empty value gives `None`, because scripts often pass on unset variables.
fn parse_token_file(text: &str) -> Result<Option<PathBuf>, String> {
    if super::has_secret_key(text) {
        return Err("expected the path of a file with the token, not the token itself".to_owned());
    }
    Ok(Some(text).filter(|text| !text.is_empty()).map(PathBuf::from))
}

/// The server's TLS options. All files are in PEM format. They are reloaded when they change, so a renewed
/// certificate needs no restart.
#[derive(Clone, Debug, clap::Args)]
pub struct TlsConfig {
    /// Accept only TLS, with this PEM certificate chain, leaf first. A renewed file is used within seconds, without a
    /// restart.
    #[arg(long, env = "RAZZ_TLS_CERTIFICATE", value_name = "FILE")]
    pub tls_certificate: Option<PathBuf>,

    /// The private key of the certificate in --tls-certificate.
    #[arg(long, env = "RAZZ_TLS_KEY", value_name = "FILE")]
    pub tls_key: Option<PathBuf>,

    /// Require a client certificate (mutual TLS) signed by a CA in this file. The certificate identifies the caller by
    /// a URI such as `razz://platform/NAME`. A client without a certificate is rejected, unless --token-keys allows it
    /// to send a token instead.
    #[arg(long, env = "RAZZ_CLIENT_CA", value_name = "FILE")]
    pub client_ca: Option<PathBuf>,
}

impl TlsConfig {
    /// Returns an error message if a required TLS option is missing. `clap` cannot check this, because it treats values
    /// from the configuration file as defaults, not as options that were given.
    pub fn missing(&self) -> Option<&'static str> {
        match (&self.tls_certificate, &self.tls_key, &self.client_ca) {
            (Some(_), None, _) => Some("--tls-certificate also needs --tls-key, the file with its private key"),
            (None, Some(_), _) => Some("--tls-key also needs --tls-certificate"),
            (None, None, Some(_)) => Some("--client-ca also needs --tls-certificate and --tls-key"),
            _ => None,
        }
    }
}

/// Per-client limits, which keep one client from using up the service's resources.
#[derive(Clone, Debug, clap::Args)]
pub struct LimitsConfig {
    /// The maximum number of connections from one address. All clients behind a proxy have the same address. The
    /// default is half of --max-connections.
    #[arg(long, env = "RAZZ_MAX_CONNECTIONS_PER_ADDRESS", value_name = "N", value_parser = at_least_one())]
    pub max_connections_per_address: Option<u32>,

    /// Close each connection after this many seconds, or up to 20% earlier, so that clients discover new dealers. Calls
    /// in progress finish first, and streams can resume on a new connection. A value of 0 keeps connections open
    /// indefinitely.
    #[arg(long, env = "RAZZ_MAX_CONNECTION_AGE", default_value = "600", value_name = "SECONDS")]
    pub max_connection_age: u32,

    /// The rate limit of a player, in calls per second. Bursts of twice this number are allowed. 0 means no limit.
    #[arg(long, env = "RAZZ_PLAYER_RATE", default_value = "20", value_name = "N")]
    pub player_rate: u32,

    /// The maximum number of concurrent calls per player.
    #[arg(long, env = "RAZZ_PLAYER_CALLS", default_value = "16", value_name = "N", value_parser = at_least_one())]
    pub player_calls: u32,

    /// The maximum number of open streams per player. A player's connection limit is this number plus --player-calls.
    #[arg(long, env = "RAZZ_PLAYER_STREAMS", default_value = "32", value_name = "N", value_parser = at_least_one())]
    pub player_streams: u32,

    /// Like --player-rate, but for each caller that is not a player, such as a platform. Unauthenticated callers are
    /// distinguished by their addresses.
    #[arg(long, env = "RAZZ_PLATFORM_RATE", default_value = "0", value_name = "N")]
    pub platform_rate: u32,

    /// Like --player-calls, but for each caller that is not a player.
    #[arg(long, env = "RAZZ_PLATFORM_CALLS", default_value = "3000", value_name = "N", value_parser = at_least_one())]
    pub platform_calls: u32,

    /// Like --player-streams, but for each caller that is not a player.
    #[arg(long, env = "RAZZ_PLATFORM_STREAMS", default_value = "20000", value_name = "N",
          value_parser = at_least_one())]
    pub platform_streams: u32,
}

fn at_least_one() -> RangedI64ValueParser<u32> {
    RangedI64ValueParser::new().range(1..)
}

/// The proxy through which the dealer delivers webhooks and fetches an identity provider's keys.
#[derive(Clone, clap::Args)]
pub struct ProxyConfig {
    /// Connect to the https URLs of --webhook-url and --token-keys through this proxy, using CONNECT. The format is
    /// `http://USER:PASSWORD@HOST:PORT`, or the same with https. The user and password are optional. The variable
    /// `HTTPS_PROXY` is ignored.
    // The URL is validated later, because a clap error would quote it, including any password.
    #[arg(
        long,
        env = "RAZZ_HTTPS_PROXY",
        value_name = "URL",
        default_value = "",
        hide_default_value = true,
        hide_env_values = true
    )]
    pub(crate) https_proxy: String,

    /// Bypass --https-proxy for these hosts: a domain and its subdomains, an IP address, or a network such as
    /// 10.0.0.0/8. For several hosts, repeat the option or separate them with commas.
    #[arg(long, env = "RAZZ_NO_PROXY", value_name = "HOST", value_delimiter = ',')]
    pub(crate) no_proxy: Vec<String>,
}

impl fmt::Debug for ProxyConfig {
    /// Omits the proxy URL, because it may contain a password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProxyConfig").field("no_proxy", &self.no_proxy).finish_non_exhaustive()
    }
}
