//! Promise 5: damage to the record is found and named.

mod currencies;
mod proof_files;
mod reconcile;
mod verify;
