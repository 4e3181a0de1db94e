//! Fetches the latest checkpoint from a running service.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context;

use crate::cli::args::access::AccessArgs;
use crate::client::{Address, Client, FailedCall};
use crate::evidence::Verifier;
use crate::pb;
use crate::tlog::watcher::CheckpointResponse;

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
            Err(failed) if failed.reason == "LOG_NOT_SIGNED" => (CheckpointResponse::Unsigned, Vec::new()),
            Err(failed) if failed.reason == "LOG_FORKED" => (CheckpointResponse::Forked(failed.message), Vec::new()),
            Err(failed) => return Err(failed).with_context(|| format!("address {}", self.address)),
        };
        Ok(CheckpointReply { response, reported_keys })
    }

    async fn call_with_timeout(&self, old_size: u64) -> Result<pb::GetCheckpointResponse, FailedCall> {
        let mut log = self.client.log.clone().max_decoding_message_size(MAX_RESPONSE_BYTES);
        let request = pb::GetCheckpointRequest { old_size: i64::try_from(old_size).unwrap_or(i64::MAX) };
        let result = tokio::time::timeout(TIMEOUT, log.get_checkpoint(request)).await.map_err(|_| FailedCall {
            reason: "DEADLINE_EXCEEDED".to_owned(),
            again: true,
            message: format!("no response within {} seconds", TIMEOUT.as_secs()),
            facts: BTreeMap::new(),
        })?;
        Ok(result?.into_inner())
    }
}
