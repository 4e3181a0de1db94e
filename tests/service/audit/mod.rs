//! Promise 5: damage to the record is found and named.

mod currencies;
mod cut_vectors;
mod proof_files;
mod reconcile;
mod verify;
