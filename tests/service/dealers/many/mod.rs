//! Dealers that share a database behave like a single dealer, whichever of them receives a call for a table.

mod absent;
mod catch_up;
mod clock;
mod disconnects;
mod duplicates;
mod load_balancing;
mod locked_rows;
mod locks;
mod stale_cache;
mod timely_actions;
