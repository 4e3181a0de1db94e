//! Compares all rows with their columns' NOT NULL and their partitions' bounds.
//!
//! Postgres reads no rows for `SET NOT NULL` or `ATTACH PARTITION` if a CHECK constraint implies the new declaration.
//! The owner can make that constraint false, and drop it afterwards. The schema is then exactly the expected one.

use std::collections::BTreeSet;
use std::sync::Arc;

use sqlx::{AssertSqlSafe, query_as};

use super::{read_sorted, table_names};
use crate::store::interface::StoreError;
use crate::store::postgres::link::pool::Pool;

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
