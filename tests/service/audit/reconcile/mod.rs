//! Tests of `reconcile` (promise 5). An audit must detect and identify any damage to a database, even next to other
//! damage, and must not mistake concurrent play for damage.

mod acknowledged;
mod asked;
mod checkpoints;
mod columns;
mod damage;
mod decks;
mod filled;
mod forged;
mod late;
mod log;
mod moving;
mod nights;
mod owner;
mod played;
mod postgres;
mod service;
mod state;
mod tampering;
