//! Checks the signed log.
//!
//! The leaves are read twice. The `tree` module hashes them in log order, and compares the result with the stored
//! hashes and the checkpoints. The `leaves` module looks up each stream's leaves by key, and compares them with the
//! stream's records. Each pass computes a fingerprint of the leaves it read. If the fingerprints are equal, both
//! passes saw the same leaves. This needs no memory per hand, and detects a database index that hides a leaf.

pub mod leaves;
pub mod series;
pub mod signature;
pub mod stored_checkpoint;
pub mod tree;
