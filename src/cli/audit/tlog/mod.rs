//! `razz-dealer tlog`: creates keys for the signed log, starts the log, and fetches and watches its checkpoints.

mod backlog;
mod checkpoint;
mod folder;
mod service;
mod start;
mod watch;

use std::path::PathBuf;

use anyhow::Context;
use clap::builder::{PathBufValueParser, TypedValueParser};

use crate::cli::args::log_keys;
use crate::cli::exit::CLEAN;
use crate::config::key_path;
use crate::keyfile;
use crate::world::World;

/// The commands of `tlog`.
#[derive(Clone, Debug, clap::Subcommand)]
pub(in crate::cli) enum Tlog {
    /// Create a key that signs the log, in a file that only its owner can read, and print its verifier key. An existing
    /// file is never changed.
    NewKey {
        /// The file. Keep it away from the owner of the database.
        #[arg(value_name = "FILE", value_parser = PathBufValueParser::new().try_map(key_path))]
        file: PathBuf,
        /// The name of the log, such as `poker.example/razz/1`. No other log may have it. To rotate the key of a log,
        /// give the name that it has.
        #[arg(long, value_name = "NAME")]
        name: String,
    },
    /// Print the verifier key of a key file. It is public: players and auditors need it.
    VerifierKey {
        /// The key file.
        #[arg(value_name = "FILE", value_parser = PathBufValueParser::new().try_map(key_path))]
        file: PathBuf,
    },
    /// Sign the first checkpoint of a log. Dealers with the key then sign all later ones.
    #[command(
        after_help = "Run it once for each name of a key, and never at each start of a dealer: it signs whatever \
                            is in the database. If the key has signed the stored checkpoint, nothing changes. With \
                            Postgres, dealers can keep running. With SQLite, stop the service first."
    )]
    Start(Box<start::StartArgs>),
    /// Print the latest checkpoint of a running service: a signed note.
    #[command(after_help = "With --verifier-key, it checks the signature. If that is bad, it prints no note, and the \
                            exit code is 1.")]
    Checkpoint(Box<checkpoint::CheckpointArgs>),
    /// Keep the checkpoints of a running service in a folder, and check that its log only grows.
    #[command(after_help = "\
Run it on a machine that the house does not control. If the log has forked or shrunk, or has another origin or a bad
signature, it raises an alarm and keeps both notes. `razz-dealer reconcile --checkpoint FOLDER` compares the records
with what it has kept.

Exit codes: 0 the log has only grown, or SIGINT or SIGTERM arrived, 1 an alarm, 2 wrong usage, a refused token, or a
damaged newest checkpoint or key file, 3 another watcher uses the folder, or the disk is full. With --once also: 2 the
log was never started, 3 the dealer does not answer, or a file could not be compared with the log.")]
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
        Tlog::VerifierKey { file } => {
            for key in log_keys::load_existing(file)? {
                say!("{}", key.verifier());
            }
            Ok(CLEAN)
        }
        Tlog::Start(args) => Box::pin(start::run(args)).await,
        Tlog::Checkpoint(args) => Box::pin(checkpoint::run(args)).await,
        Tlog::Watch(args) => Box::pin(watch::run(args)).await,
    }
}
