//! Data that can be verified offline: the signed log's tree, notes and proofs, and the evidence of a hand.
//!
//! `docs/audit/log-format.md` and `docs/audit/evidence-format.md` specify the formats.

mod check;
mod checkpoint;
mod cross_check;
mod file;
mod inclusion;
mod json;
mod leaf;
mod note;
mod proof_file;
pub(crate) mod receipts;
pub(crate) mod saved;
pub mod tree;

pub(crate) use check::{CheckedHand, Deal, Failure, LogPosition, SealedCards, TrustedInputs, UNCUT_CAVEAT};
pub use check::{verdict_name, verdict_with_warnings};
pub use checkpoint::Checkpoint;
pub(crate) use cross_check::{Contradiction, CrossCheck};
pub use file::Evidence;
pub(crate) use file::{AnyFile, EvidenceFile, FORMAT as EVIDENCE_FORMAT, MAX_KIB as MAX_FILE_KIB};
pub use inclusion::Inclusion;
pub use leaf::{Leaf, LeafError, Subject};
pub(crate) use note::MAX_NAME_BYTES;
pub use note::{Malformed, SignatureError, Signer, Verifier};
pub(crate) use proof_file::{FORMAT as PROOF_FORMAT, MAX_KIB as MAX_PROOF_KIB, Proof};
pub use proof_file::{InvalidProofFile, ProofFile};
pub use tree::{Frontier, Head, Subtree, TreeHash};
