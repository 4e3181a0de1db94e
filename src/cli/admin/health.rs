//! `razz-dealer health`: checks whether a service accepts calls, for use by process supervisors.

use std::time::Duration;

use anyhow::{Context, anyhow};
use clap::builder::FalseyValueParser;

use crate::cli::args::access::CertificateArgs;
use crate::cli::args::error_hints::{self, ConnectionOptionSet, Target};
use crate::cli::exit::{CLEAN, UNAVAILABLE};
use crate::cli::output::{format_error_chain, warn};
use crate::client::{Address, Health, check_health};

/// How long the service may take to respond.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Options of `health`.
#[derive(Clone, Debug, clap::Args)]
pub struct HealthArgs {
    /// The address of the service, such as `localhost:50051`. Like `serve`, this command reads `RAZZ_LISTEN`.
    #[arg(long, env = "RAZZ_LISTEN", default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,

    /// Check only that the service is alive, ignoring its database. If this check fails, restart the service.
    #[arg(long)]
    live: bool,

    /// Use TLS. The server's certificate is not verified, because this command sends no secrets. TLS is also used if
    /// `RAZZ_TLS_CERTIFICATE` is set, as it may be for `serve`.
    #[arg(long, env = "RAZZ_TLS_CERTIFICATE", value_parser = FalseyValueParser::new(), hide_env_values = true)]
    tls: bool,

    /// The client certificate options.
    #[command(flatten)]
    certificate: CertificateArgs,
}

/// Runs one health check and returns the exit code.
pub(in crate::cli) async fn run(args: &HealthArgs) -> u8 {
    let check = async {
        let health = if args.live { Health::Live } else { Health::Ready };
        let has_tls = args.tls || args.connect.has_tls();
        let tls = if has_tls { Some(args.certificate.read_tls_files()?) } else { None };
        let target = Target::configure_as_current(args.connect.clone(), tls, ConnectionOptionSet::Health)?;
        check_health(&target.address, None, health).await.with_context(|| args.connect.to_string())
    };

    let result = tokio::time::timeout(TIMEOUT, Box::pin(error_hints::with_error_hints(check))).await;
    let timeout_message =
        format!("no response within {} seconds: check --connect and the dealer's log", TIMEOUT.as_secs());
    match result.unwrap_or_else(|_| Err(anyhow!("{}: {timeout_message}", args.connect))) {
        Ok(()) => {
            say!("SERVING");
            CLEAN
        }
        Err(error) => {
            warn(&format_error_chain(&error));
            UNAVAILABLE
        }
    }
}
