//! The migrations of both stores, compiled into the binary. Add new ones at the end. Never edit a released migration,
//! because each database stores the checksums of those that it has run.

use sha2::{Digest, Sha384};
use sqlx::migrate::{Migration, MigrationType, Migrator};
use sqlx::{AssertSqlSafe, SqlSafeStr};

use crate::store::interface::StoreError;

const POSTGRES: &[(i64, &str, &str)] = &[
    (1, "streams", include_str!("../../../migrations/postgres/0001_streams.sql")),
    (2, "rules_revision", include_str!("../../../migrations/postgres/0002_rules_revision.sql")),
    (3, "log", include_str!("../../../migrations/postgres/0003_log.sql")),
    (4, "log_tables", include_str!("../../../migrations/postgres/0004_log_tables.sql")),
    (5, "log_wallets", include_str!("../../../migrations/postgres/0005_log_wallets.sql")),
    (6, "log_history", include_str!("../../../migrations/postgres/0006_log_history.sql")),
    (7, "currencies", include_str!("../../../migrations/postgres/0007_currencies.sql")),
    (8, "lobby_by_currency", include_str!("../../../migrations/postgres/0008_lobby_by_currency.sql")),
    (9, "wallet_lists", include_str!("../../../migrations/postgres/0009_wallet_lists.sql")),
    (10, "webhooks", include_str!("../../../migrations/postgres/0010_webhooks.sql")),
    (11, "reports", include_str!("../../../migrations/postgres/0011_reports.sql")),
    (12, "lobby_indexes", include_str!("../../../migrations/postgres/0012_lobby_indexes.sql")),
    (13, "default_wallets", include_str!("../../../migrations/postgres/0013_default_wallets.sql")),
    (14, "sequences", include_str!("../../../migrations/postgres/0014_sequences.sql")),
    (15, "record_format", include_str!("../../../migrations/postgres/0015_record_format.sql")),
    (16, "report_seats", include_str!("../../../migrations/postgres/0016_report_seats.sql")),
    (17, "staff_records", include_str!("../../../migrations/postgres/0017_staff_records.sql")),
    (18, "tournament_clocks", include_str!("../../../migrations/postgres/0018_tournament_clocks.sql")),
    (19, "guests", include_str!("../../../migrations/postgres/0019_guests.sql")),
    (20, "cases", include_str!("../../../migrations/postgres/0020_cases.sql")),
    (21, "payment_seq", include_str!("../../../migrations/postgres/0021_payment_seq.sql")),
    (22, "play_stops", include_str!("../../../migrations/postgres/0022_play_stops.sql")),
    (23, "payments", include_str!("../../../migrations/postgres/0023_payments.sql")),
    (24, "stamps", include_str!("../../../migrations/postgres/0024_stamps.sql")),
    (25, "lease", include_str!("../../../migrations/postgres/0025_lease.sql")),
    (26, "house_payments", include_str!("../../../migrations/postgres/0026_house_payments.sql")),
    (27, "report_totals", include_str!("../../../migrations/postgres/0027_report_totals.sql")),
    (28, "prize_pool", include_str!("../../../migrations/postgres/0028_prize_pool.sql")),
];

const SQLITE: &[(i64, &str, &str)] = &[
    (1, "streams", include_str!("../../../migrations/sqlite/0001_streams.sql")),
    (2, "rules_revision", include_str!("../../../migrations/sqlite/0002_rules_revision.sql")),
    (6, "log", include_str!("../../../migrations/sqlite/0006_log.sql")),
    (9, "currencies", include_str!("../../../migrations/sqlite/0009_currencies.sql")),
    (10, "webhooks", include_str!("../../../migrations/sqlite/0010_webhooks.sql")),
    (11, "reports", include_str!("../../../migrations/sqlite/0011_reports.sql")),
    (14, "list_indexes", include_str!("../../../migrations/sqlite/0014_list_indexes.sql")),
    (15, "record_format", include_str!("../../../migrations/sqlite/0015_record_format.sql")),
    (16, "report_seats", include_str!("../../../migrations/sqlite/0016_report_seats.sql")),
    (17, "staff_records", include_str!("../../../migrations/sqlite/0017_staff_records.sql")),
    (18, "tournament_clocks", include_str!("../../../migrations/sqlite/0018_tournament_clocks.sql")),
    (19, "guests", include_str!("../../../migrations/sqlite/0019_guests.sql")),
    (20, "cases", include_str!("../../../migrations/sqlite/0020_cases.sql")),
    (21, "payment_seq", include_str!("../../../migrations/sqlite/0021_payment_seq.sql")),
    (22, "play_stops", include_str!("../../../migrations/sqlite/0022_play_stops.sql")),
    (23, "payments", include_str!("../../../migrations/sqlite/0023_payments.sql")),
    (24, "stamps", include_str!("../../../migrations/sqlite/0024_stamps.sql")),
    (25, "lease", include_str!("../../../migrations/sqlite/0025_lease.sql")),
    (26, "house_payments", include_str!("../../../migrations/sqlite/0026_house_payments.sql")),
    (27, "report_totals", include_str!("../../../migrations/sqlite/0027_report_totals.sql")),
    (28, "prize_pool", include_str!("../../../migrations/sqlite/0028_prize_pool.sql")),
];

/// Migration lines with this prefix are skipped, because they need the CREATEROLE privilege even if the role exists.
/// `migrate` creates missing roles separately. The checksum still covers the whole file.
const CREATE_ROLE_PREFIX: &str = "DO $$ BEGIN CREATE ROLE ";

/// The first migration's grant, and the one that is run instead. The original would also let dealers read the tables of
/// any other application in the database.
const FIRST_GRANT: [&str; 2] = [
    "GRANT SELECT ON ALL TABLES IN SCHEMA public TO razz_dealer;",
    "GRANT SELECT ON _sqlx_migrations, tables, table_records, hand_records, hands, hand_players, wallets, \
     wallet_records, deck_keys TO razz_dealer;",
];

/// Checksum prefixes that identify a database written by commit `603530c`, one for Postgres and one for SQLite. Each is
/// the first 8 bytes of the first migration's checksum.
const FIRST_CHECKSUMS_OF_603530C: [&str; 2] = ["d6acef1df2cea6de", "d16f4fb36a7541cb"];

/// Checksum prefixes that identify the other schemas from before 0.1.0, which commit `603530c` cannot read. Each prefix
/// is from the schema's first migration. If that migration is the same as in `603530c`, the prefix is from the last one
/// instead.
const OTHER_UNRELEASED_CHECKSUMS: &str = "\
    05669079165ae3e8 ef343b2816b406a1 6630dc26993e840f 9f79ea3015e96815 09f1684200012f00 496919486172c406 \
    c0c7bdd354d71965 43761603ebf61ff3 ce74e2ecf0c84074 33c7d86699e96b22 998d5925e37fb5cf 23efd0c6029bdad5 \
    95b6f7a945ced327 5fe0e999424c1741 7b5364c96a3f30d9 c66162e99250b753 99194c1179ea8cd4 daee1ebc14ab4903 \
    7b3dc72d224b4e6d c5f4a3ee92c64829 3be4174f44b9e820 209b3c4f8d9a3870 525fbfb6630b9642 3fb83d255c41ce4f \
    05cf663633f84040 502dcf35b5a7d44f 8420cbfd7bec2048 e37f7492e5bcd8b2 f3da06fa76d1c9b0 c9b0eaab35196b25 \
    f79470e696a61406 ae45aaf46eeeb42d f7a1f10a021d5f92 271a48da08608f63 46ce9025449a51cf b0e68cb9130d61d8";

/// Selects the checksums to pass to [`reject_pre_release_schema`] and to the migrators.
pub(in crate::store) const SELECT_CHECKSUMS: &str = "SELECT checksum FROM _sqlx_migrations ORDER BY version";

/// Returns the migrator for a Postgres database that has stored these checksums.
pub(in crate::store) fn postgres_migrator(stored: &[(Vec<u8>,)]) -> Migrator {
    build_migrator(POSTGRES, stored)
}

/// Returns the migrator for an SQLite file that has stored these checksums.
pub(in crate::store) fn sqlite_migrator(stored: &[(Vec<u8>,)]) -> Migrator {
    build_migrator(SQLITE, stored)
}

/// Returns the names of the tables, sequences and indexes that the Postgres migrations create.
pub(in crate::store) fn postgres_relations() -> impl Iterator<Item = &'static str> {
    let created = |line: &'static str| {
        let kinds = ["CREATE TABLE ", "CREATE SEQUENCE ", "CREATE INDEX ", "CREATE UNIQUE INDEX "];
        kinds.iter().find_map(|kind| line.strip_prefix(kind))?.split([' ', ';']).next()
    };
    POSTGRES.iter().flat_map(|(.., sql)| sql.lines()).filter_map(created).chain(["_sqlx_migrations"])
}

/// Whether a Postgres migration creates a function with exactly this body.
pub(in crate::store) fn has_postgres_function(body: &str) -> bool {
    let quoted = format!("$${body}$$").replace("\r\n", "\n");
    POSTGRES.iter().any(|(.., sql)| sql.replace("\r\n", "\n").contains(&quoted))
}

/// Returns the version of the last migration.
pub(in crate::store) fn newest_version(migrator: &Migrator) -> i64 {
    migrator.iter().map(|migration| migration.version).max().unwrap_or_default()
}

/// Rejects a database from before 0.1.0. The check uses checksums, because 0.1.0 restarted the version numbers at 1.
pub(in crate::store) fn reject_pre_release_schema(checksums: &[(Vec<u8>,)]) -> Result<(), StoreError> {
    let prefix = |row: Option<&(Vec<u8>,)>| hex::encode(row.and_then(|(sum,)| sum.get(..8)).unwrap_or_default());
    let (first, last) = (prefix(checksums.first()), prefix(checksums.last()));
    let advice = if OTHER_UNRELEASED_CHECKSUMS.split(' ').any(|other| other == first || other == last) {
        "use the build that wrote it"
    } else if FIRST_CHECKSUMS_OF_603530C.contains(&first.as_str()) {
        "commit 603530c reads it"
    } else {
        return Ok(());
    };
    Err(StoreError::Unusable(format!("this version cannot read a database from before release 0.1.0; {advice}")))
}

/// Builds a migrator that does not depend on line endings. It runs and hashes each migration with LF. A build of 0.4.0
/// or older from a checkout with CRLF has stored other checksums, so the migrator expects those where it finds them.
/// They are never rewritten, because that build must still be able to open the database.
fn build_migrator(files: &[(i64, &'static str, &str)], stored: &[(Vec<u8>,)]) -> Migrator {
    let mut migrations = Vec::new();
    for &(version, name, sql) in files {
        let sql = sql.replace("\r\n", "\n");
        let with_crlf = (Sha384::digest(sql.replace('\n', "\r\n")).to_vec(),);
        let checksum = if stored.contains(&with_crlf) { with_crlf.0 } else { Sha384::digest(&sql).to_vec() };

        let run: String = sql.split_inclusive('\n').filter(|line| !line.starts_with(CREATE_ROLE_PREFIX)).collect();
        let run = AssertSqlSafe(run.replace(FIRST_GRANT[0], FIRST_GRANT[1])).into_sql_str();
        let no_transaction = sql.starts_with("-- no-transaction");
        let migration = Migration::new(version, name.into(), MigrationType::Simple, run, no_transaction);
        migrations.push(Migration { checksum: checksum.into(), ..migration });
    }
    Migrator::with_migrations(migrations)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::path::Path;

    use super::{POSTGRES, SQLITE, build_migrator, postgres_migrator, reject_pre_release_schema, sqlite_migrator};

    /// Returns the text of each SQL file in `migrations/STORE`, by file name.
    fn read_migration_files(store: &str) -> BTreeMap<String, String> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations").join(store);
        let mut files = BTreeMap::new();

        for entry in folder.read_dir().expect("the folder") {
            let path = entry.expect("a file").path();
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            // File managers leave other files behind, such as `.DS_Store` and `._0001_streams.sql`.
            let is_migration = !name.starts_with('.') && path.extension().is_some_and(|end| end == "sql");
            if is_migration {
                files.insert(name, std::fs::read_to_string(&path).expect("SQL"));
            }
        }
        files
    }

    #[test]
    fn every_migration_file_is_listed() {
        for (store, listed) in [("postgres", POSTGRES), ("sqlite", SQLITE)] {
            let files = read_migration_files(store);

            assert_eq!(files.len(), listed.len(), "the list differs from migrations/{store}");
            for ((file_name, text), (version, name, sql)) in files.iter().zip(listed) {
                assert_eq!(*file_name, format!("{version:04}_{name}.sql"), "in migrations/{store}");
                assert_eq!(text, sql, "migrations/{store}/{file_name}");
            }
        }
    }

    #[test]
    fn checkout_with_crlf_gives_the_same_migrations() {
        let build = |sql: &str| {
            let migration = build_migrator(&[(1, "streams", sql)], &[]).iter().next().cloned().expect("a migration");
            (migration.sql.as_str().to_owned(), migration.checksum)
        };

        assert_eq!(build("-- One.\r\n-- Two.\r\n"), build("-- One.\n-- Two.\n"));
    }

    #[test]
    fn only_pre_release_schemas_are_rejected() {
        let check = |sums: [&str; 2]| reject_pre_release_schema(&sums.map(|sum| (hex::decode(sum).expect("hex"),)));
        let refusal = |sums| check(sums).expect_err("it is too old").to_string();

        // These begin like the checksums of the first and the last migration of three builds from before 0.1.0.
        assert!(refusal(["d16f4fb36a7541cb00", "e00d2ac95f4653d100"]).ends_with("commit 603530c reads it"));
        assert!(refusal(["d16f4fb36a7541cb00", "f3da06fa76d1c9b000"]).ends_with("the build that wrote it"));
        assert!(refusal(["3fb83d255c41ce4f00"; 2]).ends_with("the build that wrote it"));

        // Released, unknown and empty schemas pass.
        for migrator in [postgres_migrator(&[]), sqlite_migrator(&[])] {
            let released: Vec<_> = migrator.iter().map(|migration| (migration.checksum.to_vec(),)).collect();
            assert_eq!(reject_pre_release_schema(&released), Ok(()));
        }
        assert_eq!((check(["00", ""]), reject_pre_release_schema(&[])), (Ok(()), Ok(())));
    }
}
