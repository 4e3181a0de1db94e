//! Checks 1 and 2 of `docs/audit/evidence-format.md`: the signed log contains the hand, with exactly the records in the
//! file.

use prost::Message;

use super::Failure;
use crate::evidence::leaf::{Leaf, Subject};
use crate::evidence::note::{SignatureError, Verifier};
use crate::evidence::read::EvidenceFile;
use crate::evidence::tree::Head;
use crate::ledger::TableId;
use crate::pb::record as pb;
use crate::record::{Hash, Stream, Tip, chain};

/// The position of a hand in a signed log.
pub(crate) struct LogPosition {
    pub(crate) origin: String,
    pub(crate) signers: Vec<String>,
    /// The size and root of each version of the log that can be computed from the inclusion proof.
    pub(crate) heads: Vec<Head>,
    pub(crate) index: u64,
    /// The number of leaves that the checkpoint covers.
    pub(crate) size: u64,
    pub(crate) table: TableId,
    /// The hash of the hand's last record.
    pub(crate) last_hash: Hash,
}

impl EvidenceFile {
    /// Verifies the checkpoint's signatures (check 1), and returns the keys that signed it, as `NAME+ID`. Verifies
    /// nothing if `keys` is empty.
    pub(crate) fn verify_signatures(&self, keys: &[Verifier]) -> Result<Vec<String>, Failure> {
        let checkpoint = self.ended.checkpoint();
        let mut signers = Vec::new();
        for key in keys {
            match checkpoint.verify([key]) {
                Ok(_) if !signers.contains(&key.label()) => signers.push(key.label()),
                Err(SignatureError::Invalid) => return Err(Failure::FalseSignature),
                Ok(_) | Err(SignatureError::UnknownKey) => {}
            }
        }
        if signers.is_empty() && !keys.is_empty() {
            return Err(Failure::OtherKey { named: checkpoint.claimed_signers().join(" or ") });
        }
        Ok(signers)
    }
}

pub(super) fn check_inclusion(file: &EvidenceFile, keys: &[Verifier]) -> Result<LogPosition, Failure> {
    let checkpoint = file.ended.checkpoint();
    let signers = file.verify_signatures(keys)?;
    let origin = checkpoint.origin().to_owned();

    let (table, number) =
        file.records.first().and_then(|first| read_table_and_hand_number(first)).ok_or(Failure::NotInLog)?;
    let stream = Stream::Hand(file.hand);
    let last = file.records.iter().fold(Tip::default(), |tip, bytes| {
        let seq = tip.seq.next();
        Tip { seq, hash: chain(tip.hash, &stream, seq, bytes) }
    });

    let leaf = Leaf { subject: Subject::Hand { table, number, hand: file.hand }, hash: last.hash };
    let heads = file.ended.derive_tree_heads(&leaf.encode()).ok_or(Failure::NotInLog)?;

    Ok(LogPosition {
        origin,
        signers,
        heads,
        index: file.ended.index(),
        size: checkpoint.head().size,
        table,
        last_hash: last.hash,
    })
}

/// Reads only the fields that are needed to build the hand's leaf. The record is validated after the leaf is verified,
/// so an altered record fails as `NOT_IN_LOG`, and only a signed record can fail as `BAD_RECORD`.
fn read_table_and_hand_number(first: &[u8]) -> Option<(TableId, u64)> {
    let record = pb::HandRecord::decode(first).ok()?;
    let Some(pb::hand_event::Kind::HandOpened(opened)) = &record.events.first()?.kind else { return None };
    Some((TableId(record.start?.table_id.try_into().ok()?), opened.number))
}
