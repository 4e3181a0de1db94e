//! Starts the console, either standalone as `razz-dealer console` or inside `serve`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use jiff::tz::TimeZone;

use super::{connections, process};
use crate::cli::args::error_hints::{ConnectionOptionSet, Target};
use crate::cli::args::{VerifierKeys, bind_listener, times};
use crate::cli::console_server;
use crate::cli::exit::CLEAN;
use crate::cli::signals::stop_signal;
use crate::client::{Address, Pool, Problem, ProblemKind, Tls};
use crate::config::{ServeConfig, parse_listen_address, parse_log_filter, parse_switch};
use crate::console::{Access, Console, LateKeys};
use crate::grpc::{PageServer, ROLES, TlsFiles};
use crate::network::loopback::is_loopback_address;
use crate::os::input;
use crate::telemetry::{self, Telemetry};
use crate::world::World;

// There is no option for a token or a client certificate, because every visitor would inherit its permissions. The
// listener options have different environment variables from those of `serve`, so that the console can share its
// environment and `--config` file with a dealer.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct ConsoleArgs {
    /// The address of the dealer. The console sends its visitors' tokens there, so it uses TLS for another machine,
    /// unless the address begins with `http://`.
    #[arg(long, default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,

    /// Connect to the dealer over TLS, and trust the CAs in this PEM file instead of the system's.
    #[arg(long, env = "RAZZ_CA", value_name = "FILE")]
    ca: Option<PathBuf>,

    /// The address to serve the console on. Port 0 selects a free port. Unless the dealer checks tokens, this must be a
    /// loopback address.
    #[arg(long, env = "RAZZ_CONSOLE_LISTEN", default_value = "127.0.0.1:8080", value_name = "ADDR",
          value_parser = parse_listen_address)]
    listen: SocketAddr,

    /// Serve HTTPS with the certificate chain in this PEM file. A renewed file is used without a restart.
    #[arg(long, env = "RAZZ_CONSOLE_TLS_CERTIFICATE", value_name = "FILE", requires = "tls_key")]
    tls_certificate: Option<PathBuf>,

    /// The private key of the certificate in --tls-certificate.
    #[arg(long, env = "RAZZ_CONSOLE_TLS_KEY", value_name = "FILE", requires = "tls_certificate")]
    tls_key: Option<PathBuf>,

    /// Serve plain HTTP on a --listen address that other machines can reach. Anyone on that network can then read
    /// tokens and cards, so use this only on a private network, such as behind a proxy with TLS.
    #[arg(long, env = "RAZZ_PLAIN_HTTP", value_parser = parse_switch)]
    plain_http: bool,

    #[command(flatten)]
    verifier_keys: VerifierKeys,

    /// The time zone for all times and dates, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = times::parse)]
    time_zone: Option<TimeZone>,

    /// The maximum number of connections from browsers.
    #[arg(long, env = "RAZZ_CONSOLE_MAX_CONNECTIONS", default_value_t = console_server::MAX_CONNECTIONS,
          value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    max_connections: u32,

    /// The log level, or a filter such as `info,razz_dealer=debug`.
    #[arg(long, env = "RAZZ_LOG", default_value = "info", value_name = "FILTER",
          value_parser = parse_log_filter)]
    log: String,

    /// Write each log line as a JSON object.
    #[arg(long, env = "RAZZ_LOG_JSON", value_parser = parse_switch)]
    log_json: bool,
}

impl ConsoleArgs {
    fn dealer_address(&self) -> anyhow::Result<Address> {
        let ca = match &self.ca {
            Some(path) => Some(input::read_and_decode_file(path).with_context(|| format!("--ca {}", path.display()))?),
            None => None,
        };
        let address = self.connect.clone().for_tokens();
        let tls = (address.has_tls() || self.ca.is_some()).then_some(Tls { ca, identity: None });
        Ok(Target::configure_as_current(address, tls, ConnectionOptionSet::Console)?.address)
    }

    fn tls_files(&self) -> Option<TlsFiles> {
        let (certificate, key) = self.tls_certificate.clone().zip(self.tls_key.clone())?;
        Some(TlsFiles { certificate, key, client_ca: None, accepts_no_certificate: true })
    }
}

pub(in crate::cli) async fn run(args: ConsoleArgs) -> anyhow::Result<u8> {
    let dealer = args.dealer_address()?;
    let verifier_keys = args.verifier_keys.load()?;

    let log = args.log.clone();
    let log_json = args.log_json;
    let settings = telemetry::Settings { log, log_json, otlp_endpoint: None, metrics_listen: None };
    telemetry::queue_stderr()?;
    let telemetry = Telemetry::start(&settings, &World::system()).await?;
    process::exit_on_panic();
    process::ignore_hangup()?;

    let pool = Pool::new(dealer.clone());
    let access = detect_access_control(&pool, &dealer).await?;
    check_address("--listen", args.listen, &access)?;
    if args.tls_files().is_none() {
        process::check_plain_listener("--listen", args.listen, args.plain_http)?;
    }
    let max_connections = process::cap_to_open_file_limit(args.max_connections, process::CONSOLE_POOL_FILES, 1)?;
    let bound = BoundConsole::new(args.listen, "--listen", args.tls_files(), max_connections, pool, access).await?;

    // Install the signal handlers first, because a script may stop the console as soon as it reads the URL.
    let stop = stop_signal()?;
    say!("The console is at {}", bound.url);
    process::report_started();
    bound.serve(Arc::new(verifier_keys.into()), args.time_zone, stop).await;
    telemetry.end().await;
    Ok(CLEAN)
}

/// Calls the dealer without a token to find out whether it authenticates callers.
async fn detect_access_control(pool: &Pool, dealer: &Address) -> anyhow::Result<Access> {
    match pool.identify_token_holder(None).await {
        Ok(caller) if caller.caller_name.is_empty() => Ok(Access::Open),
        Ok(caller) => bail!(
            "a proxy at {dealer} authenticates calls without a token as {:?}, so every console visitor would get that \
             caller's rights: connect to the dealer directly",
            caller.caller_name
        ),
        Err(status) if Problem::from(status.clone()).kind == ProblemKind::NotAuthenticated => Ok(Access::Tokens),
        Err(status) => Err(status).context(format!("the dealer at {dealer} does not respond")),
    }
}

fn check_address(option: &str, address: SocketAddr, access: &Access) -> anyhow::Result<()> {
    ensure!(
        *access == Access::Tokens || is_loopback_address(address),
        "{option} {address}: the dealer has no access control, so every visitor could move chips and open decks. Give \
         the dealer --token-keys, or use 127.0.0.1:{}",
        address.port()
    );
    Ok(())
}

const fn configured_access(config: &ServeConfig) -> Access {
    if config.identity.token_keys.is_some() { Access::Tokens } else { Access::Open }
}

/// Validates the `--console` option of `serve`.
pub(super) fn check_console_option(config: &ServeConfig) -> anyhow::Result<()> {
    let Some(address) = config.console else { return Ok(()) };
    ensure!(
        config.tls.client_ca.is_none() || config.identity.token_keys.is_some(),
        "--console: visitors sign in with a token, but this dealer accepts only certificates. Add --token-keys"
    );
    ensure!(address != config.listen || address.port() == 0, "--console and --listen need different ports");
    check_address("--console", address, &configured_access(config))
}

/// Binds the listener for `serve --console`. The console then connects to the dealer at `dealer` like any other client.
pub(super) async fn bind(config: &ServeConfig, dealer: SocketAddr, limit: u32) -> anyhow::Result<Option<BoundConsole>> {
    let Some(address) = config.console else { return Ok(None) };
    // Do not request client certificates, or browsers would prompt their users for one.
    let tls = connections::tls_files(config).map(|files| TlsFiles { client_ca: None, ..files });
    let dealer = if tls.is_some() { Address::for_local_tls_listener(dealer)? } else { dealer.into() };
    BoundConsole::new(address, "--console", tls, limit, Pool::new(dealer), configured_access(config)).await.map(Some)
}

/// A console that has bound its port but is not serving requests yet.
pub(super) struct BoundConsole {
    pub url: String,
    site: PageServer,
    pool: Pool,
    access: Access,
}

impl BoundConsole {
    async fn new(
        address: SocketAddr,
        option: &str,
        tls: Option<TlsFiles>,
        max_connections: u32,
        pool: Pool,
        access: Access,
    ) -> anyhow::Result<BoundConsole> {
        let listener = bind_listener(address, "console address", option).await?;
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}/", Address::from(listener.local_addr()?));
        Ok(BoundConsole { url, site: PageServer::new(listener, max_connections).with_tls(tls)?, pool, access })
    }

    pub async fn serve(self, verifier_keys: LateKeys, zone: Option<TimeZone>, stop: impl Future<Output = ()>) {
        let BoundConsole { site, pool, access, .. } = self;
        let time_zone = zone.unwrap_or_else(times::system_zone);
        let console = Console { pool, roles: ROLES, access, verifier_keys, time_zone, world: World::system() };
        console_server::serve_until(site, Arc::new(console), stop).await;
    }
}
