//! `razz-dealer sandbox`: a temporary service for a platform's tests, whose callers can choose the cards.

use std::future::pending;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use anyhow::Context;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::{Arg, Args, FromArgMatches};
use serde_json::Value;
use tokio::sync::oneshot;

use super::{checks, listeners, process, webhooks};
use crate::cli::exit::{CLEAN, UNAVAILABLE};
use crate::cli::output;
use crate::cli::signals::stop_signal;
use crate::config::{IdentityConfig, ServeConfig, WebhooksConfig, parse_listen_address, parse_origin};
use crate::dealer::Dealer;
use crate::evidence::{Signer, Verifier};
use crate::fairness::SealingKey;
use crate::lab::embedded::temporary_store;
use crate::os::{self, Signal, SignalListener};
use crate::store::Store;
use crate::world::World;
use crate::{grpc, telemetry};

const SECRET_FILE_HELP: &str = "The file with the signing secrets of the webhook NAME, one per line. Without it, the \
                                sandbox signs with a random secret, which the printed JSON line includes as \
                                \"webhook_secret\"";

#[derive(Debug, Args)]
#[command(mut_args = without_env_var, mut_arg("webhook_secret_file", |arg| arg.help(SECRET_FILE_HELP)))]
pub(in crate::cli) struct SandboxArgs {
    /// The address to listen on. Port 0 selects a free port.
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDR", value_parser = parse_listen_address)]
    listen: SocketAddr,

    /// Stop when standard input closes. With a pipe from your tests, the sandbox then exits even if they are killed.
    #[arg(long)]
    until_stdin_closes: bool,

    /// Serve the web console at this address, such as 127.0.0.1:8080. The printed JSON line then includes its URL as
    /// "console". Without --token-keys, the address must be a loopback address.
    #[arg(long, value_name = "ADDR", value_parser = parse_listen_address)]
    console: Option<SocketAddr>,

    /// Accept gRPC-Web and JSON calls from pages with these origins, such as `http://localhost:5173`.
    #[arg(long = "grpc-web-origin", value_name = "ORIGIN", value_delimiter = ',', value_parser = parse_origin)]
    grpc_web_origins: Vec<String>,

    /// Allow a --listen address that other machines can reach, without --token-keys. Anyone who can connect can then do
    /// anything.
    #[arg(long)]
    trust_callers: bool,

    #[command(flatten)]
    identity: IdentityConfig,

    #[command(flatten)]
    webhooks: WebhooksConfig,

    /// The log level, or a filter such as `info,razz_dealer=debug`. Log lines go to standard error.
    // The default is `warn`, because a line per hand would soon fill a pipe that the tests do not read.
    #[arg(long, default_value = "warn", value_name = "FILTER")]
    log: String,

    /// Ignored. This hidden option overrides the global `--config`, to keep it out of the help.
    #[arg(long, hide = true)]
    config: Option<PathBuf>,
}

fn without_env_var(arg: Arg) -> Arg {
    arg.env(None)
}

impl SandboxArgs {
    /// Builds a `serve` configuration from these options, using the built-in defaults for all others.
    fn serve_config(&self) -> Result<ServeConfig, clap::Error> {
        let serve = ServeConfig::augment_args(clap::Command::new("serve")).mut_args(without_env_var);
        Ok(ServeConfig {
            listen: self.listen,
            console: self.console,
            trust_callers: self.trust_callers,
            identity: self.identity.clone(),
            http_json: true,
            grpc_web_origins: self.grpc_web_origins.clone(),
            ..ServeConfig::from_arg_matches(&serve.try_get_matches_from(["serve"])?)?
        })
    }
}

pub(in crate::cli) async fn run(args: &SandboxArgs) -> anyhow::Result<u8> {
    if args.config.is_some() {
        output::warn("warning: the sandbox ignores --config");
    }

    let config = args.serve_config()?;
    let callers = checks::check_sandbox(&config)?.allow_sandbox();
    let secret = format!("whsec_{}", STANDARD.encode(World::system().random::<32>()?));
    let receivers = webhooks::build_receivers(&args.webhooks, Some(&secret), None)?;
    let uses_secret = args.webhooks.webhooks(false).iter().flatten().any(|(_, _, file)| file.is_none());

    telemetry::queue_stderr()?;
    telemetry::start_local_log(&args.log)?;
    process::exit_on_panic();
    // Install the signal handlers first, so that a signal cannot leave the database's temporary folder behind.
    let stop = stop_signal()?;
    let mut hangup = SignalListener::new(Signal::Hangup)?;

    let (incoming, address, console) = listeners::bind(&config, callers).await?;
    let store = open_temporary_store().await?;
    let (dealer, key) = temporary_dealer(Arc::clone(&store)).await?;
    let _webhooks = webhooks::start(&args.webhooks, receivers, dealer.log()).await?;

    let fields = [
        ("address", Some(address.to_string())),
        ("verifier_key", Some(key.to_string())),
        ("console", console.as_ref().map(|console| console.url.clone())),
        ("webhook_secret", uses_secret.then_some(secret)),
    ];
    let fields = fields.into_iter().filter_map(|(name, value)| Some(format!(r#""{name}": {}"#, Value::from(value?))));
    say!("{{{}}}", fields.collect::<Vec<_>>().join(", "));

    // The sandbox persists nothing, so shutdown does not wait for in-flight calls or streams.
    let calls = Box::pin(grpc::serve_calls(incoming, Arc::clone(&dealer), None, Box::pin(pending())));
    let code = tokio::select! {
        () = stop => CLEAN,
        () = hangup.receive() => CLEAN,
        () = wait_for_stdin_close(), if args.until_stdin_closes => CLEAN,
        served = calls => served.map(|()| UNAVAILABLE)?,
        () = dealer.run_jobs() => UNAVAILABLE,
        () = listeners::serve_console_until(console, Arc::new(vec![key].into()), pending()) => UNAVAILABLE,
    };
    telemetry::report_all_left_out_lines();
    if code != CLEAN {
        tracing::error!("a server task stopped unexpectedly, so the sandbox is exiting");
    }

    if !os::CAN_DELETE_OPEN_FILES {
        store.close().await;
    }
    Ok(code)
}

async fn open_temporary_store() -> anyhow::Result<Arc<dyn Store>> {
    let store = temporary_store()
        .await
        .with_context(|| format!("the temporary database cannot be created (check {})", os::TEMP_VARIABLE))?;
    store.use_simulated_clock(World::system()).await?;
    Ok(Arc::new(store))
}

/// Creates a dealer whose keys exist only in memory, and returns it with the verifier key of its signed log.
async fn temporary_dealer(store: Arc<dyn Store>) -> anyhow::Result<(Arc<Dealer>, Verifier)> {
    let world = World::system();
    let signer = Signer::new("razz-dealer-sandbox", &world.random()?)?;
    let verifier = signer.verifier().clone();
    let deck_key = SealingKey::new(world.random()?);
    let dealer = Dealer::sandbox(store, world, deck_key.into()).with_log_keys(vec![signer]);
    dealer.log().sign_first_checkpoint().await?;
    Ok((Arc::new(dealer), verifier))
}

/// Discards standard input, and returns when it is closed or fails.
async fn wait_for_stdin_close() {
    let (sender, closed) = oneshot::channel();
    // Use a plain thread: the read cannot be cancelled, so a tokio thread would block shutdown after a signal.
    thread::spawn(move || {
        // Retry on `WouldBlock`, because the parent may have made the pipe non-blocking.
        while io::copy(&mut io::stdin(), &mut io::sink()).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
        {
            thread::sleep(Duration::from_millis(50));
        }
        _ = sender.send(());
    });
    _ = closed.await;
}
