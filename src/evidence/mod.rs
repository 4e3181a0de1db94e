//! Data that can be verified offline: the signed log's tree, notes and proofs, and the evidence of a hand.
//!
//! `docs/audit/log-format.md` and `docs/audit/evidence-format.md` specify the formats.

mod check;
mod checkpoint;
mod fields;
mod file;
mod inclusion;
mod joined;
mod json;
mod leaf;
mod note;
mod proof_file;
mod read;
pub(crate) mod receipts;
pub(crate) mod saved;
pub mod tree;

#[doc(hidden)]
pub use check::answer;
pub use check::first_word;
pub(crate) use check::{CheckedHand, Deal, Failure, Logged, SealedCards, Trusted};
pub use checkpoint::Checkpoint;
pub use file::Evidence;
pub(crate) use file::FORMAT as EVIDENCE_FORMAT;
pub use inclusion::Inclusion;
pub(crate) use joined::{Contradiction, Joined};
pub(crate) use json::decode as decode_text;
pub use leaf::{Leaf, LeafError, Subject};
pub use note::{Malformed, SignatureError, Signer, Verifier};
pub use proof_file::Unreadable;
pub(crate) use proof_file::{FORMAT as PROOF_FORMAT, MAX_KIB as MAX_PROOF_KIB, Proof, ProofFile};
pub(crate) use read::{AnyFile, EvidenceFile, MAX_KIB as MAX_FILE_KIB};
pub use tree::{Frontier, Head, Subtree, TreeHash};
