//! Promise 5: damage to the record is found and named.

mod reconcile;
mod verify;
