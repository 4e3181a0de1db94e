//! Fetches the latest checkpoint from a running service, which `razz-dealer tlog checkpoint` prints.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context;

use crate::cli::args::VerifierKeys;
use crate::cli::args::access::AccessArgs;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::warn;
use crate::client::{Address, Client, FailedCall, Reason};
use crate::evidence::{Checkpoint, Verifier};
use crate::pb;
use crate::pb::ErrorReason;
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

/// How long to wait for a response from the service.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a response, because the service is untrusted and its response may be written to disk.
const MAX_RESPONSE_BYTES: usize = 256 * 1024;

/// Options for connecting to the service.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct ServiceArgs {
    /// The address of the service, such as `localhost:50051`.
    #[arg(long, default_value = "127.0.0.1:50051", value_name = "HOST:PORT")]
    connect: Address,
    /// TLS and authentication options for the service.
    #[command(flatten)]
    access: AccessArgs,
}

/// A client of the service. It connects on the first call, and reconnects if the connection is lost.
pub(super) struct CheckpointClient {
    address: Address,
    client: Client,
}

/// The service's response to a checkpoint request.
pub(super) struct CheckpointReply {
    pub response: CheckpointResponse,
    /// The verifier keys that the dealer claims to have.
    pub reported_keys: Vec<Verifier>,
}

impl CheckpointClient {
    pub fn new(args: &ServiceArgs) -> anyhow::Result<CheckpointClient> {
        Ok(CheckpointClient {
            address: args.connect.clone(),
            client: Client::lazy(args.access.with_credentials(&args.connect)?),
        })
    }

    /// Fetches the latest checkpoint, with a proof that it extends the tree of `old_size` leaves.
    pub async fn fetch_checkpoint(&self, old_size: u64) -> anyhow::Result<CheckpointReply> {
        let (response, reported_keys) = match self.call_with_timeout(old_size).await {
            Ok(response) => (
                CheckpointResponse::Signed { note: response.checkpoint, proof: response.consistency_proof },
                response.verifier_keys.iter().filter_map(|key| key.parse().ok()).collect(),
            ),
            Err(failed) if failed.reason == ErrorReason::LogNotSigned => (CheckpointResponse::Unsigned, Vec::new()),
            Err(failed) if failed.reason == ErrorReason::LogForked => {
                (CheckpointResponse::Forked(failed.message), Vec::new())
            }
            Err(failed) => return Err(failed).with_context(|| format!("address {}", self.address)),
        };
        Ok(CheckpointReply { response, reported_keys })
    }

    async fn call_with_timeout(&self, old_size: u64) -> Result<pb::GetCheckpointResponse, FailedCall> {
        let mut log = self.client.log.clone().max_decoding_message_size(MAX_RESPONSE_BYTES);
        let request = pb::GetCheckpointRequest { old_size: i64::try_from(old_size).unwrap_or(i64::MAX) };
        let result = tokio::time::timeout(TIMEOUT, log.get_checkpoint(request)).await.map_err(|_| FailedCall {
            reason: Reason::DeadlineExceeded,
            again: true,
            message: format!("no response within {} seconds", TIMEOUT.as_secs()),
            facts: BTreeMap::new(),
        })?;
        Ok(result?.into_inner())
    }
}
