//! Tests of several dealers that share one Postgres database.

mod cuts;
mod many;
mod migrate;
mod office;
mod races;
mod revision;
mod sequences;
