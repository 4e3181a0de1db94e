//! Several dealers over one Postgres database.

mod many;
mod races;
