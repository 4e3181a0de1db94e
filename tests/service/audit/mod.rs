//! Tests that audits detect and identify damaged records (promise 5 in `docs/guarantees.md`).

mod currencies;
mod cut_vectors;
mod proof_files;
mod reconcile;
mod verify;
