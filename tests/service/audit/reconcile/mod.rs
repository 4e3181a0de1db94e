//! Tests of `reconcile` (promise 5). An audit must detect and identify any damage to a database, even next to other
//! damage, and must not mistake concurrent play for damage.

mod acknowledged;
mod checkpoints;
mod clock_steps;
mod columns;
mod command_and_rpc;
mod concurrent_play;
mod damage;
mod decks;
mod exclusions;
mod final_books;
mod forged;
mod fork_alarms;
mod incremental;
mod late;
mod log;
mod long_runs;
mod lost_decks;
mod owner;
mod paces;
mod played_db;
mod populated_db;
mod postgres;
mod schema;
mod service;
mod slow_network;
mod state;
mod stops;
mod stored_signature;
mod sweep;
mod tampering;
mod warning_codes;
