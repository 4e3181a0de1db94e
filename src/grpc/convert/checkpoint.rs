//! Parses a `GetCheckpoint` request and builds its response.

use super::fields::{BadRequest, wrong};
use crate::evidence::Verifier;
use crate::pb;
use crate::tlog::Latest;

pub fn old_size(size: i64) -> Result<u64, BadRequest> {
    u64::try_from(size).map_err(|_| wrong("old_size", "the size of a checkpoint: 0 or more"))
}

pub fn checkpoint<'a>(latest: Latest, keys: impl Iterator<Item = &'a Verifier>) -> pb::GetCheckpointResponse {
    pb::GetCheckpointResponse {
        size: i64::try_from(latest.checkpoint.head().size).unwrap_or(i64::MAX),
        checkpoint: latest.note,
        consistency_proof: latest.consistency.iter().map(|hash| hash.0.to_vec()).collect(),
        verifier_keys: keys.map(ToString::to_string).collect(),
    }
}
