//! `razz-dealer tlog verifier-key`: prints the public keys that verify the log.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::builder::{PathBufValueParser, TypedValueParser};

use crate::cli::args::database::{self, Mode};
use crate::cli::args::log_keys;
use crate::cli::args::log_keys::LogHistory;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::config::{DatabaseUrl, LogKeysConfig, PostgresConfig, parse_key_path};
use crate::evidence::Signer;
use crate::keyfile::rotation;

/// Options of `tlog verifier-key`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct VerifierKeyArgs {
    /// The key file. The default is that of `serve`.
    #[arg(value_name = "FILE", value_parser = PathBufValueParser::new().try_map(parse_key_path))]
    file: Option<PathBuf>,
    /// The database URL, in the same format as for `serve`. After a restore, the log has a new name and a derived key,
    /// and only the database shows which.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: Option<String>,
    /// After the current keys, also print those from before each restore that the database knows of.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    keys: LogKeysConfig,
    #[command(flatten)]
    postgres: PostgresConfig,
}

pub(super) async fn run(args: &VerifierKeyArgs) -> anyhow::Result<u8> {
    let url = args.database.as_deref().filter(|url| !url.is_empty()).map(DatabaseUrl::parse).transpose()?;
    ensure!(url.is_some() || !args.all, "--all needs the database: add --database, or the dealer's --config");
    let roots = match (&args.file, &url) {
        (Some(file), _) => log_keys::load_key_file(file)?,
        (None, Some(url)) => log_keys::load_keys(url, &args.keys)?,
        (None, None) => log_keys::load_configured_keys(&args.keys)?,
    };
    ensure!(!roots.is_empty(), "there is no log key: name its file, or add the dealer's --config");
    let roots = select_keys_to_print(args, url.as_ref(), roots)?;

    let Some(url) = url else {
        for root in &roots {
            say!("{}", root.verifier());
        }
        warn("after a restore, another key is current. To print that one, add --database, or the dealer's --config");
        return Ok(CLEAN);
    };

    let store = database::open(&url, &args.postgres, Mode::Read).await?;
    let history = LogHistory::read(&*store).await;
    store.close().await;
    let history = history.with_context(|| format!("database {url}"))?;

    for key in if args.all { history.all_verifiers(&roots) } else { history.current_verifiers(&roots) } {
        say!("{key}");
    }
    if !history.is_signed_by(&roots) {
        warn(&format!("warning: database {url} has no checkpoint that this key has signed"));
    }
    Ok(CLEAN)
}

/// Leaves out the keys that a rotation has replaced, because this output gets published. A FILE with only such keys is
/// printed, so that the operator can find out which verifier keys to withdraw after a theft.
fn select_keys_to_print(
    args: &VerifierKeyArgs,
    url: Option<&DatabaseUrl>,
    roots: Vec<Signer>,
) -> anyhow::Result<Vec<Signer>> {
    let Some(file) = &args.file else {
        return log_keys::select_signing_keys(&roots, &log_keys::list_key_files(url, &args.keys));
    };

    let signing = rotation::without_replaced_keys(&roots, std::slice::from_ref(file))?;
    if signing.is_empty() {
        warn("warning: a rotation has replaced these keys. Do not publish those of a stolen key");
        return Ok(roots);
    }
    Ok(signing)
}
