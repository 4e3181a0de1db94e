//! Promise 5: the record is whole. Any damage to a database is found and named, and hides no other damage. What only
//! moves is not taken for damage.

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
