//! Tests promises 3 and 4 on real hands: what the records alone prove, which proofs each viewer gets, and how the
//! opening of a deck is recorded.

mod audit;
mod evidence;
mod forged;
mod proof_files;
mod record;
mod voided;
