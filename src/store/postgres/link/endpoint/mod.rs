//! Connects to one server as libpq would with the same URL, except for the default `sslmode`.

mod address;
mod credentials;
mod login;
mod tls;
mod tunnel;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use address::Address;
use credentials::{CredentialSources, Credentials};
use parking_lot::Mutex;
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx::{Connection as _, PgConnection};
use tokio_rustls::rustls::{CertificateError, Error as TlsError};

use super::options::{Workload, with_session_settings};
use crate::network::postgres_url::Parameters;
use crate::os;
use crate::store::interface::StoreError;
use crate::store::postgres::error::ConnectError;
use crate::store::postgres::settings::PostgresSettings;

/// The minimum `connect_timeout`. libpq raises shorter values to this.
const MIN_CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Endpoint {
    sources: Arc<CredentialSources>,
    reads: PgConnectOptions,
    writes: PgConnectOptions,
    /// The latest warnings about password files, stored so that each is logged only once.
    file_warnings: Mutex<Vec<String>>,
    /// The URL's timeout for one connection attempt.
    pub connect_timeout: Option<Duration>,
    /// How long one of a name's addresses may be silent before the next one is tried too.
    fallback_delay: Duration,
    /// Warnings about settings and password files that are ignored.
    pub warnings: Vec<String>,
}

impl Endpoint {
    pub fn new(settings: &PostgresSettings, url: &str) -> Result<Endpoint, StoreError> {
        Endpoint::parse_url(settings, url).map_err(StoreError::Unusable)
    }

    /// Validates a URL and the TLS files that it requires, without connecting.
    pub fn validate_url(settings: &PostgresSettings, url: &str) -> Result<(), String> {
        Endpoint::parse_url(settings, url)?
            .sources
            .load(None)?
            .tunnel
            .map_or(Ok(()), |tunnel| tunnel.validate_tls_files())
    }

    fn parse_url(settings: &PostgresSettings, url: &str) -> Result<Endpoint, String> {
        let mut parameters = Parameters::read(url)?;
        let mut warnings = std::mem::take(&mut parameters.warnings);
        let address = Address::new(&parameters)?;
        let options = driver_options(&parameters, &address)?;
        let options_for = |workload| with_session_settings(options.clone(), settings, workload);
        let reads = options_for(Workload::Reads);
        let writes = options_for(Workload::Writes);
        let connect_timeout = parameters.get_duration("connect_timeout").map(|limit| limit.max(MIN_CONNECT_TIMEOUT));
        let sources = Arc::new(CredentialSources::new(parameters, address, &options));
        let file_warnings = sources.load(None)?.warnings;
        warnings.extend_from_slice(&file_warnings);
        let (file_warnings, fallback_delay) = (Mutex::new(file_warnings), settings.acquire_timeout / 4);
        Ok(Endpoint { sources, reads, writes, file_warnings, connect_timeout, fallback_delay, warnings })
    }

    /// Returns the server's host and port, for use in messages.
    pub fn name(&self) -> String {
        self.sources.address.to_string()
    }

    /// Returns the name of the database, which by default is that of the role.
    pub fn database(&self) -> &str {
        self.reads.get_database().unwrap_or_else(|| self.reads.get_username())
    }

    pub async fn connect(&self, workload: Workload) -> Result<PgConnection, ConnectError> {
        self.open_connection(workload, |options| async move { PgConnection::connect_with(&options).await }).await
    }

    /// Opens a connection by calling `connect`, which wraps an sqlx function. The options that `connect` receives are
    /// valid for only one connection.
    pub async fn open_connection<T, F: Future<Output = Result<T, sqlx::Error>>>(
        &self,
        workload: Workload,
        connect: impl Fn(PgConnectOptions) -> F,
    ) -> Result<T, ConnectError> {
        let open = |ip| Box::pin(self.open_with_fallback(self.options(workload), ip, &connect));
        let address = &self.sources.address;
        let addresses = async { if address.is_socket() { Vec::new() } else { address::resolve(&address.host).await } };
        let opened = address::connect_to_any_address(open(None), addresses, |ip| open(Some(ip)), self.fallback_delay);

        let opened = tokio::time::timeout(self.connect_timeout.unwrap_or(Duration::MAX), Box::pin(opened)).await;
        let opened = opened.map_err(|_| ConnectError::unanswered(Some("no response within connect_timeout")))?;
        if self.sources.verifies_by_default() {
            opened.map_err(ConnectError::with_default_sslmode)
        } else {
            Ok(opened?)
        }
    }

    /// Connects with libpq's fallbacks: `sslmode=allow` retries with TLS, and `sslmode=prefer` retries without it.
    /// `ip` selects one of the host's addresses.
    async fn open_with_fallback<T, F: Future<Output = Result<T, sqlx::Error>>>(
        &self,
        options: &PgConnectOptions,
        ip: Option<IpAddr>,
        connect: &impl Fn(PgConnectOptions) -> F,
    ) -> Result<T, sqlx::Error> {
        let credentials = &self.load_credentials(ip).await?;
        let options = &ip.map_or_else(|| options.clone(), |ip| options.clone().host(&ip.to_string()));
        let attempt = |mode| async move {
            let options = options.clone().ssl_mode(mode).password(&credentials.password);
            match &credentials.tunnel {
                Some(tunnel) => tunnel.open_connection(options, connect).await,
                None => connect(options).await,
            }
        };

        let mode = credentials.mode;
        let error = match attempt(if matches!(mode, PgSslMode::Allow) { PgSslMode::Disable } else { mode }).await {
            Ok(opened) => return Ok(opened),
            Err(error) => error,
        };

        match mode {
            PgSslMode::Allow if is_hba_rejection(&error) => attempt(PgSslMode::Prefer).await,
            PgSslMode::Prefer if is_hba_rejection(&error) => attempt(PgSslMode::Disable).await.map_err(|_| error),
            PgSslMode::Prefer if is_untrusted_certificate(&error) => {
                let why = error.to_string();
                let opened = attempt(PgSslMode::Disable).await.map_err(|_| error)?;
                tracing::warn!(why, "sslmode=prefer: the server's certificate is not trusted, so TLS is not used");
                Ok(opened)
            }
            _ => Err(error),
        }
    }

    async fn load_credentials(&self, ip: Option<IpAddr>) -> Result<Credentials, sqlx::Error> {
        let sources = Arc::clone(&self.sources);
        let read = tokio::task::spawn_blocking(move || sources.load(ip)).await.map_err(std::io::Error::other)?;
        let read = read.map_err(|why| sqlx::Error::Configuration(why.into()))?;
        let known = std::mem::replace(&mut *self.file_warnings.lock(), read.warnings.clone());
        for warning in read.warnings.iter().filter(|warning| !known.contains(warning)) {
            tracing::warn!("{warning}");
        }
        Ok(read)
    }

    const fn options(&self, workload: Workload) -> &PgConnectOptions {
        match workload {
            Workload::Reads => &self.reads,
            Workload::Writes => &self.writes,
        }
    }
}

/// Returns whether `pg_hba.conf` may have caused the server to reject the connection.
fn is_hba_rejection(error: &sqlx::Error) -> bool {
    error.as_database_error().is_some_and(|error| error.code().as_deref() == Some("28000"))
}

/// Returns whether the certificate was signed by an untrusted CA. Returns false if rustls merely cannot handle the
/// certificate, because that is no reason to connect without TLS.
fn is_untrusted_certificate(error: &sqlx::Error) -> bool {
    let sqlx::Error::Io(error) = error else { return false };
    matches!(
        error.get_ref().and_then(|error| error.downcast_ref()),
        Some(TlsError::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature))
    )
}

/// Returns the role in the URL or in `PGUSER`, or else the name of the system user, as libpq does.
fn role_name(parameters: &Parameters) -> Result<String, &'static str> {
    let role = parameters.get("user").map(str::to_owned).or_else(os::user_name);
    role.ok_or("the URL names no role, and the system user has no name: use postgres://ROLE@HOST/NAME, or set PGUSER")
}

/// Builds the sqlx connection options, except for the password and TLS.
fn driver_options(parameters: &Parameters, address: &Address) -> Result<PgConnectOptions, String> {
    // Build a URL, because that is the only way to pass `options` to sqlx verbatim. sqlx reads `PGOPTIONS` itself. The
    // empty password stops sqlx from reading the password file and logging its malformed lines.
    let mut query = url::form_urlencoded::Serializer::new(String::new());
    if let Some(options) = parameters.get("options")
        && std::env::var("PGOPTIONS").ok().as_deref() != Some(options)
    {
        query.append_pair("options", options);
    }
    query.append_pair("user", &role_name(parameters)?);
    for name in ["dbname", "statement-cache-capacity"] {
        if let Some(value) = parameters.get(name) {
            query.append_pair(name, value);
        }
    }

    let options = format!("postgres:///?{}", query.append_pair("password", "").finish()).parse::<PgConnectOptions>();
    let name = parameters.get("application_name").or_else(|| parameters.get("fallback_application_name"));
    let options = options.map_err(|error| error.to_string())?.application_name(name.unwrap_or("razz-dealer"));

    // sqlx reads `PGHOSTADDR` itself, and prefers it to the host. In libpq, the URL's `hostaddr` overrides it.
    let options = match parameters.get("hostaddr").and_then(|ip| ip.parse::<IpAddr>().ok()) {
        Some(ip) => options.hostaddr(ip),
        None => options,
    };
    Ok(if address.is_socket() { options.socket(&address.host) } else { options.host(&address.host) }.port(address.port))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(url: &str) -> Endpoint {
        Endpoint::new(&PostgresSettings::new(url), url).expect("a URL")
    }

    /// Planning a write takes as long as executing it, so writers plan each statement only once.
    #[test]
    fn only_writer_connections_use_generic_query_plans() {
        let endpoint = endpoint("postgres://razz@127.0.0.1/razz");
        let has = |workload, mode| endpoint.options(workload).get_options().is_some_and(|all| all.contains(mode));
        assert!(has(Workload::Writes, "plan_cache_mode=force_generic_plan"));
        assert!(has(Workload::Reads, "plan_cache_mode=force_custom_plan"));
    }
}
