//! Parses a `GetCheckpoint` request and builds its response.

use super::fields::{BadRequest, invalid_field};
use crate::evidence::Verifier;
use crate::pb;
use crate::tlog::LatestCheckpoint;

pub fn parse_old_size(size: i64) -> Result<u64, BadRequest> {
    u64::try_from(size).map_err(|_| invalid_field("old_size", "the size of a checkpoint: 0 or more"))
}

pub fn checkpoint_response<'a>(
    latest: LatestCheckpoint,
    keys: impl Iterator<Item = &'a Verifier>,
) -> pb::GetCheckpointResponse {
    pb::GetCheckpointResponse {
        size: i64::try_from(latest.checkpoint.head().size).unwrap_or(i64::MAX),
        checkpoint: latest.note,
        consistency_proof: latest.consistency.iter().map(|hash| hash.0.to_vec()).collect(),
        verifier_keys: keys.map(ToString::to_string).collect(),
    }
}
