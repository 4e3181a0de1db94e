//! `razz-dealer tlog`: creates keys for the signed log, starts the log, and fetches and watches its checkpoints.

mod checkpoint;
mod folder;
mod start;
mod verifier_key;
mod watch;

use std::path::PathBuf;

use anyhow::Context;
use clap::builder::{PathBufValueParser, TypedValueParser};

use crate::cli::exit::CLEAN;
use crate::config::parse_key_path;
use crate::keyfile;
use crate::world::World;

/// The subcommands of `tlog`.
#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum Tlog {
    /// Create a signing key for the log, and print its verifier key. The key file is readable only by the user who
    /// creates it. An existing file is never overwritten.
    NewKey {
        /// The key file to create. The owner of the database must not have access to it.
        #[arg(value_name = "FILE", value_parser = PathBufValueParser::new().try_map(parse_key_path))]
        file: PathBuf,
        /// The name of the log, such as `poker.example/razz/1`. It must be unique to this log. To replace the key
        /// of a log, use `keys rotate log`.
        #[arg(long, value_name = "NAME")]
        name: String,
    },
    /// Print the log's verifier key. It is public, and players and auditors need it.
    VerifierKey(Box<verifier_key::VerifierKeyArgs>),
    /// Sign the first checkpoint of a log. Dealers with the key then sign all later ones.
    #[command(
        after_help = "Run this command once for each log name. Never run it at every start of a dealer, because it \
                      signs whatever is in the database. If the key has already signed the stored checkpoint, nothing \
                      changes. With Postgres, dealers can keep running. With SQLite, stop the service first.\n\n\
                      A restore needs this command only if `recover --resume` asks for it. On a held database, it \
                      signs under a new name, with a key that derives from the given one."
    )]
    Start(Box<start::StartArgs>),
    /// Print the latest checkpoint of a running service, as a signed note.
    #[command(
        after_help = "With --verifier-key, the signature is verified. If it is invalid, no note is printed, and \
                            the exit code is 1."
    )]
    Checkpoint(Box<checkpoint::CheckpointArgs>),
    /// Save the checkpoints of a running service to a folder, and check that its log only grows.
    #[command(after_help = "\
Run the watcher on a machine that the house does not control. If the log forks, shrinks, changes its origin or has an
invalid signature, the watcher raises an alarm and saves both notes. To compare the records with the saved checkpoints,
run `razz-dealer reconcile --checkpoint FOLDER`.

Exit codes: 0 the log has only grown, or the watcher was stopped by SIGINT or SIGTERM, 1 an alarm was raised, 2 wrong
usage, the token was rejected, or the newest checkpoint or the key file is damaged, 3 another watcher is using the
folder, or the disk is full. Additional cases with --once: 2 the log was never started, or a checkpoint in the folder is
damaged, of another log or signed by none of the keys, 3 the dealer does not respond, or gave no proof for a valid
checkpoint. Files without a checkpoint are skipped with a warning.")]
    Watch(Box<watch::WatchArgs>),
}

pub(in crate::cli) async fn run(command: &Tlog) -> anyhow::Result<u8> {
    match command {
        Tlog::NewKey { file, name } => {
            let key = keyfile::log::generate(name, &World::system()).context("--name")?;
            keyfile::log::create(file, &key)?;
            say!("{}", key.verifier());
            Ok(CLEAN)
        }
        Tlog::VerifierKey(args) => Box::pin(verifier_key::run(args)).await,
        Tlog::Start(args) => Box::pin(start::run(args)).await,
        Tlog::Checkpoint(args) => Box::pin(checkpoint::run(args)).await,
        Tlog::Watch(args) => Box::pin(watch::run(args)).await,
    }
}
