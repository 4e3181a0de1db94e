//! Several dealers over one Postgres database.

mod cuts;
mod many;
mod migrate;
mod office;
mod races;
mod revision;
mod sequences;
