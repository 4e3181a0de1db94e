//! Finds the declarations that the planner takes on trust, and that no migration makes.
//!
//! The owner can make such a declaration false even with built-in functions. For example, `to_tsvector` counts as
//! immutable, although its text search configuration can be altered. Those of the migrations depend on the row alone.

use std::collections::BTreeSet;
use std::sync::Arc;

use sqlx::{AssertSqlSafe, query_as};

use super::{is_schema_newer, read_sorted, table_names};
use crate::store::interface::StoreError;
use crate::store::interface::audit::schema::SchemaComparison;
use crate::store::postgres::link::pool::Pool;
use crate::store::shared::schema::describe_unknown_declaration;

/// The declarations of each table, as `declarations.sql` prints them. Postgres 15 to 18 print the same text. A
/// migration that adds a CHECK constraint, a partial index or an index of an expression must add it here.
const EXPECTED: &[(&str, &[&str])] = &[
    ("hand_players", &[BY_MONTH]),
    ("hand_records", &[BY_MONTH, RECORD_SIZE, HASH_SIZE]),
    ("hands", &[BY_MONTH, "(octet_length(key_id) <= 64)", "(octet_length(sealed) <= 4096)"]),
    ("platform_lease", &["(only_row = 1)"]),
    ("report_cursor", &["(only_row = 1)"]),
    (
        "staff_records",
        &["(octet_length(request_hash) = 32)", "number WHERE (kind = ANY (ARRAY['revoke'::text, 'restore'::text]))"],
    ),
    ("table_records", &[RECORD_SIZE, HASH_SIZE]),
    (
        "tables",
        &[
            HASH_SIZE,
            "(octet_length(last_hash) = 32)",
            "(bank <= '1000000000000000'::bigint)",
            "(((((((((s1 + s2) + s3) + s4) + s5) + s6) + s7) + s8) + rake) = bank)",
            "(LEAST(s1, s2, s3, s4, s5, s6, s7, s8, rake) >= 0)",
            "((seat_count >= 2) AND (seat_count <= 8))",
            "((currency = ''::text) OR (currency ~ '^[a-z0-9_-]{1,40}$'::text))",
            "(strpos(concat(p1, p2, p3, p4, p5, p6, p7, p8), ' '::text) = 0)",
            "array_remove(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], NULL::text)",
            "created_at, id WHERE (NOT closed)",
            "currency, created_at, id WHERE (NOT closed)",
            "currency, created_at, id WHERE (currency <> ''::text)",
            "currency, created_at, id WHERE (currency = ''::text)",
            "id WHERE ((NOT closed) OR leaving)",
        ],
    ),
    ("tlog_hashes", &[HASH_SIZE, "(level >= 1)"]),
    ("tlog_head", &[ROOT_SIZE, "one"]),
    ("tlog_leaves", &["(n >= 0)", "public.razz_leaf_key(leaf)"]),
    (
        "tournament_clocks",
        &[
            "currency WHERE ((alive_at IS NOT NULL) OR (copied < version))",
            "currency WHERE ((alive_at IS NOT NULL) OR (copied < version) OR (play_stop <> 0))",
        ],
    ),
    (
        "wallet_records",
        &[
            RECORD_SIZE,
            HASH_SIZE,
            "((abs(amount) >= 1) AND (abs(amount) <= '1000000000000000'::bigint))",
            "(num_nulls(table_id, table_seq, seat) = ANY (ARRAY[0, 3]))",
            "((seat >= 0) AND (seat <= 8))",
            "player, actor, request_id WHERE (table_id IS NULL)",
            "player, table_id, seq WHERE (table_id IS NOT NULL)",
            "split_part(player, ' '::text, 2), stored_at, player, seq WHERE (seat IS NULL)",
            "stored_at, player, seq WHERE (seat IS NULL)",
            "table_id, stored_at WHERE (table_id IS NOT NULL)",
        ],
    ),
    (
        "wallets",
        &[
            HASH_SIZE,
            "(balance >= 0)",
            "(balance <= '1000000000000000'::bigint)",
            "player WHERE (strpos(player, ' '::text) = 0)",
            "split_part(player, ' '::text, 1), player WHERE (strpos(player, ' '::text) > 0)",
            "split_part(player, ' '::text, 2), player WHERE (strpos(player, ' '::text) > 0)",
        ],
    ),
    ("webhooks", &[ROOT_SIZE, "(post_end > size)", "(size >= 0)"]),
];

const BY_MONTH: &str = "RANGE (hand)";
const RECORD_SIZE: &str = "(octet_length(bytes) <= 262144)";
const HASH_SIZE: &str = "(octet_length(hash) = 32)";
const ROOT_SIZE: &str = "(octet_length(root) = 32)";

pub(super) async fn find_unknown_declarations(
    pool: &Arc<Pool>,
    tables: &[&'static str],
    comparison: &mut SchemaComparison,
) -> Result<(), StoreError> {
    let mut unknown: Vec<(String, String, String, String)> =
        read_sorted(pool, include_str!("declarations.sql"), tables).await?;
    unknown.retain(|(table, _, _, definition)| {
        !EXPECTED.iter().any(|(name, expected)| name == table && expected.contains(&definition.as_str()))
    });

    let is_newer = !unknown.is_empty() && is_schema_newer(pool).await?;
    for (table, kind, name, definition) in &unknown {
        if is_newer {
            comparison.newer_objects.push(format!("the {kind} {name:?} of {table}"));
        } else {
            comparison.differences.push(describe_unknown_declaration(table, kind, name, definition));
        }
    }
    Ok(())
}

// Compares all rows with their columns' NOT NULL and their partitions' bounds.
//
// Postgres reads no rows for `SET NOT NULL` or `ATTACH PARTITION` if a CHECK constraint implies the new declaration.
// The owner can make that constraint false, and drop it afterwards. The schema is then exactly the expected one.

/// How many pages of each partition one statement reads, so that a large room does not run into the timeout.
const PAGES_PER_READ: i64 = 4_096;

/// The number of a page that no table has.
const END_OF_TABLE: i64 = 0xffff_ffff;

/// Tables that this login may not read are skipped. The checks that need them report that.
pub(in crate::store::postgres) async fn find_false_declarations(pool: &Arc<Pool>) -> Result<Vec<String>, StoreError> {
    let tables: Vec<(String, String, bool, i64)> =
        read_sorted(pool, include_str!("scanned_tables.sql"), &table_names()).await?;

    let mut differences = Vec::new();
    for (table, columns, is_partitioned, pages) in tables {
        let hand = if is_partitioned { "hand" } else { "NULL" };
        let sql = format!(include_str!("scan.sql"), table = table, columns = columns, hand = hand);
        let Violations { nulls, partitions } = scan_table(pool, &sql, pages).await?;

        if nulls > 0 {
            differences.push(format!(
                "{table} has rows with NULL in a column that is declared NOT NULL, which only some queries see: \
                 {nulls}. Find them with `SELECT * FROM public.{table} WHERE num_nulls({columns}) > 0`"
            ));
        }
        differences.extend(partitions.iter().map(|partition| {
            format!("the partition {partition:?} of {table} has hands of other months, which only some queries see")
        }));
    }
    Ok(differences)
}

#[derive(Default)]
struct Violations {
    /// The number of rows with a forbidden NULL.
    nulls: i64,
    /// The partitions that have a hand outside their bounds.
    partitions: BTreeSet<String>,
}

async fn scan_table(pool: &Arc<Pool>, sql: &str, pages: i64) -> Result<Violations, StoreError> {
    let mut violations = Violations::default();
    let mut start = 0;
    while start < END_OF_TABLE {
        // The last read also covers the pages that were added in the meantime.
        let end = if start + PAGES_PER_READ < pages { start + PAGES_PER_READ } else { END_OF_TABLE };
        let query = query_as(AssertSqlSafe(sql)).bind(format!("({start},0)")).bind(format!("({end},0)"));

        for (name, nulls, is_outside_bounds) in pool.run_slow_read::<(String, i64, bool)>(query).await? {
            violations.nulls += nulls;
            violations.partitions.extend(is_outside_bounds.then_some(name));
        }
        start = end;
    }
    Ok(violations)
}
