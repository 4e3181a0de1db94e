//! `razz-dealer tlog checkpoint`: prints the latest checkpoint of a service.

use super::service::{CheckpointClient, ServiceArgs};
use crate::cli::args::VerifierKeys;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, Verifier};
use crate::tlog::LogError;
use crate::tlog::watcher::{Alarm, CheckpointResponse};

/// Options of `tlog checkpoint`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct CheckpointArgs {
    /// The service to query.
    #[command(flatten)]
    service: ServiceArgs,
    /// The keys with which to verify the signature.
    #[command(flatten)]
    keys: VerifierKeys,
}

pub(super) async fn run(args: &CheckpointArgs) -> anyhow::Result<u8> {
    let keys = args.keys.load()?;
    let problem = match CheckpointClient::new(&args.service)?.fetch_checkpoint(0).await?.response {
        CheckpointResponse::Signed { note, .. } => match verify_note(&note, &keys) {
            Ok(()) => {
                // Trim the newline, because `say!` adds one and a signed checkpoint must end with exactly one.
                say!("{}", note.trim_end_matches('\n'));
                return Ok(CLEAN);
            }
            Err(alarm) => alarm.to_string(),
        },
        CheckpointResponse::Unsigned => return Err(LogError::NotSigned.into()),
        CheckpointResponse::Forked(why) => why,
    };
    warn(&problem);
    Ok(FINDING)
}

/// Parses a signed checkpoint, and verifies its signature if any keys are given.
fn verify_note(note: &str, keys: &[Verifier]) -> Result<(), Alarm> {
    let checkpoint: Checkpoint = note.parse()?;
    if !keys.is_empty() {
        checkpoint.verify(keys)?;
    }
    Ok(())
}
