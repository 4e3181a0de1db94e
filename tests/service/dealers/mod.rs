//! Tests of several dealers that share one Postgres database.

mod back_office;
mod cuts;
mod many;
mod migrate;
mod races;
mod revision;
mod sequences;
