//! The migrations of both stores, compiled into the binary. Add new ones at the end, and never edit a released one:
//! each database keeps the checksums of those that it has run.

use sqlx::SqlStr;
use sqlx::migrate::{Migration, MigrationType, Migrator};

const POSTGRES: &[(i64, &str, &str)] = &[(1, "streams", include_str!("../../migrations/postgres/0001_streams.sql"))];

const SQLITE: &[(i64, &str, &str)] = &[(1, "streams", include_str!("../../migrations/sqlite/0001_streams.sql"))];

pub(super) fn postgres() -> Migrator {
    migrator(POSTGRES)
}

pub(super) fn sqlite() -> Migrator {
    migrator(SQLITE)
}

fn migrator(files: &[(i64, &'static str, &'static str)]) -> Migrator {
    let migration = |&(version, name, sql): &(i64, &'static str, &'static str)| {
        let no_transaction = sql.starts_with("-- no-transaction");
        Migration::new(version, name.into(), MigrationType::Simple, SqlStr::from_static(sql), no_transaction)
    };
    Migrator::with_migrations(files.iter().map(migration).collect())
}
