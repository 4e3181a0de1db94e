//! Compares the catalogue with the schema that the migrations create.
//!
//! Only what can change the result of a read, or let a duplicate in, is compared. Extra tables, extra indexes of
//! plain columns, owners, tablespaces, storage options, defaults, foreign keys, grants, and missing triggers and CHECK
//! constraints are not.

pub(super) mod declarations;
mod expected;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) use expected::table_names;
use expected::{Column, FUNCTIONS, KEYS, Key, PARTITIONED_TABLES, TABLES, parse_columns};
use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row, query_as};

use super::error::Refusal;
use super::link::options::ReadMode;
use super::link::pool::{DecodeRow, Pool};
use crate::store::interface::StoreError;
use crate::store::interface::audit::schema::{MissingKey, SchemaComparison};
use crate::store::postgres::link::pool::TypedQuery;
use crate::store::shared::migrations;
use crate::store::shared::schema::{describe_unknown_trigger, hash_definition};

pub(super) async fn read_missing_keys_if_allowed(pool: &Arc<Pool>) -> Result<Vec<MissingKey>, StoreError> {
    let Some(indexes) = pool.read_unless(Refusal::MissingPrivilege, ReadMode::Catalog, indexes_query).await? else {
        tracing::warn!("the unique keys were not checked: this role may not read the catalogue");
        return Ok(Vec::new());
    };
    Ok(find_missing_keys(&indexes))
}

pub(super) async fn compare_schema(pool: &Arc<Pool>) -> Result<SchemaComparison, StoreError> {
    let mut comparison = SchemaComparison::default();
    let tables = compare_tables(pool, &mut comparison.differences).await?;
    compare_children(pool, &tables, &mut comparison.differences).await?;
    compare_columns(pool, &tables, &mut comparison).await?;
    comparison.add_missing_keys(find_missing_keys(&pool.read_catalog(indexes_query).await?));
    compare_functions(pool, &mut comparison.differences).await?;
    find_trusted_functions(pool, &tables, &mut comparison.differences).await?;
    find_unknown_triggers(pool, &tables, &mut comparison).await?;
    declarations::find_unknown_declarations(pool, &tables, &mut comparison).await?;
    Ok(comparison)
}

/// Runs a query about the objects with these names. Sorts the rows, so that their order depends on no collation.
async fn read_sorted<T: DecodeRow + Ord>(
    pool: &Arc<Pool>,
    sql: &'static str,
    names: &[&'static str],
) -> Result<Vec<T>, StoreError> {
    let mut rows = pool.read_catalog(|| query_as(sql).bind(names.to_vec())).await?;
    rows.sort();
    Ok(rows)
}

/// A row of `tables.sql`.
type TableRow = (String, String, bool, Option<String>, Option<String>);

/// Checks that each table exists and shows all its rows. Returns the names of those that are tables.
async fn compare_tables(pool: &Arc<Pool>, differences: &mut Vec<String>) -> Result<Vec<&'static str>, StoreError> {
    let rows: Vec<TableRow> = read_sorted(pool, include_str!("tables.sql"), &table_names()).await?;

    let mut tables = Vec::new();
    for table in table_names() {
        let Some((_, kind, is_unlogged, row_security, rules)) = rows.iter().find(|row| row.0 == table) else {
            differences.push(format!("the table {table} is missing"));
            continue;
        };
        let expected_kind = if PARTITIONED_TABLES.contains(&table) { "p" } else { "r" };
        if kind != expected_kind {
            differences.push(format!("{table} is {} instead of {}", name_kind(kind), name_kind(expected_kind)));
        }
        if !["r", "p"].contains(&kind.as_str()) {
            continue;
        }

        tables.push(table);
        if *is_unlogged {
            differences.push(format!(
                "the table {table} is unlogged, so a crash empties it. Repair it with \
                 `ALTER TABLE public.{table} SET LOGGED;`"
            ));
        }
        if let Some(hash) = row_security.as_deref().map(hash_definition) {
            differences.push(format!(
                "the table {table} has row security (hash {hash}), which can hide rows from a reader. Repair it with \
                 `ALTER TABLE public.{table} DISABLE ROW LEVEL SECURITY;`"
            ));
        }
        if let Some(hash) = rules.as_deref().map(hash_definition) {
            differences.push(format!("the table {table} has a rule, which rewrites statements (hash {hash}). Drop it"));
        }
    }
    Ok(tables)
}

/// Translates a `pg_class.relkind`.
fn name_kind(kind: &str) -> &'static str {
    match kind {
        "r" => "an ordinary table",
        "p" => "a partitioned table",
        "v" => "a view",
        "m" => "a materialized view",
        "f" => "a foreign table",
        _ => "another kind of object",
    }
}

async fn compare_children(
    pool: &Arc<Pool>,
    tables: &[&'static str],
    differences: &mut Vec<String>,
) -> Result<(), StoreError> {
    let children: Vec<(String, String, bool)> = read_sorted(pool, include_str!("children.sql"), tables).await?;
    for (table, child, is_unlogged_partition) in children {
        differences.push(if is_unlogged_partition {
            format!("the partition {child:?} of {table} is unlogged, so a crash empties it. Set it to LOGGED")
        } else {
            format!("the table {table} has the child {child:?}, whose rows count as its own. Detach or drop the child")
        });
    }
    Ok(())
}

async fn compare_columns(
    pool: &Arc<Pool>,
    tables: &[&'static str],
    comparison: &mut SchemaComparison,
) -> Result<(), StoreError> {
    let rows: Vec<(String, String, String, bool)> = read_sorted(pool, include_str!("columns.sql"), tables).await?;
    let mut unmatched: BTreeMap<_, _> =
        rows.iter().map(|(table, name, found, has_nulls)| ((&**table, &**name), (found, *has_nulls))).collect();

    let differences = &mut comparison.differences;
    for &(table, columns) in TABLES.iter().filter(|(table, _)| tables.contains(table)) {
        for Column { name, definition, is_nullable } in parse_columns(columns) {
            let Some((found, allows_null)) = unmatched.remove(&(table, name)) else {
                differences.push(format!("the column {table}.{name} is missing"));
                continue;
            };
            if *found != definition {
                differences.push(format!("the column {table}.{name} is {found:?} instead of {definition:?}"));
            }
            if allows_null && !is_nullable {
                differences.push(format!(
                    "the column {table}.{name} can hold NULL. Repair it with \
                     `ALTER TABLE public.{table} ALTER {name} SET NOT NULL;`"
                ));
            }
        }
    }

    // An extra column matters, because it can capture a name that a subquery takes from the query around it. The
    // version is read after the columns, so that it covers a migration that commits in between.
    let extra = unmatched.keys().map(|(table, name)| format!("{name:?} of {table}"));
    if !unmatched.is_empty() && is_schema_newer(pool).await? {
        comparison.newer_objects.extend(extra.map(|column| format!("the column {column}")));
    } else {
        differences.extend(extra.map(|column| {
            format!(
                "the column {column} comes from no migration, and can change what a query means. If it is a missing \
                 column, rename it back. Otherwise drop it"
            )
        }));
    }
    Ok(())
}

async fn is_schema_newer(pool: &Arc<Pool>) -> Result<bool, StoreError> {
    // A failed read would end the comparison, and so hide the differences.
    if hides_version(pool).await? {
        return Ok(false);
    }

    let known = migrations::newest_version(&migrations::postgres_migrator(&[]));
    let sql = "SELECT EXISTS (SELECT FROM public._sqlx_migrations WHERE success AND version > $1)";
    Ok(pool.read_catalog::<(bool,)>(|| query_as(sql).bind(known)).await? == [(true,)])
}

async fn compare_functions(pool: &Arc<Pool>, differences: &mut Vec<String>) -> Result<(), StoreError> {
    let functions: Vec<(String, String)> =
        read_sorted(pool, include_str!("functions.sql"), &FUNCTIONS.map(|(name, _)| name)).await?;
    for (name, expected) in FUNCTIONS {
        let found: Vec<&str> = functions.iter().filter(|row| row.0 == name).map(|row| row.1.as_str()).collect();
        if found.is_empty() {
            differences.push(format!("the function {name} is missing"));
        } else if found != [expected] {
            differences.push(format!(
                "the function {name} has another definition (hash {}). Restore the one in docs/schema/postgres.sql",
                hash_definition(&found.join("\n"))
            ));
        }
    }

    let mut shadows: Vec<(String, String)> = pool.read_catalog(|| query_as(include_str!("shadows.sql"))).await?;
    shadows.sort();
    differences.extend(shadows.iter().map(|(kind, name)| {
        format!("the {kind} {name:?} can replace a built-in one in queries. Drop it, or move it to another schema")
    }));
    Ok(())
}

/// Finds the triggers that run other code than the migrations'. Such a trigger could alter the reports as soon as a
/// dealer updates them, or change the ID of a retried payment so that it is booked again.
async fn find_unknown_triggers(
    pool: &Arc<Pool>,
    tables: &[&'static str],
    comparison: &mut SchemaComparison,
) -> Result<(), StoreError> {
    // Dealers never write to the table of migrations.
    let written: Vec<_> = tables.iter().copied().filter(|table| *table != "_sqlx_migrations").collect();
    let mut triggers: Vec<(String, String, String)> = read_sorted(pool, include_str!("triggers.sql"), &written).await?;
    triggers.retain(|(.., body)| !migrations::has_postgres_function(body));

    if !triggers.is_empty() && is_schema_newer(pool).await? {
        comparison
            .newer_objects
            .extend(triggers.iter().map(|(table, name, _)| format!("the trigger {name:?} of {table}")));
    } else {
        comparison
            .differences
            .extend(triggers.iter().map(|(table, name, body)| describe_unknown_trigger(table, name, body)));
    }
    Ok(())
}

async fn find_trusted_functions(
    pool: &Arc<Pool>,
    tables: &[&'static str],
    differences: &mut Vec<String>,
) -> Result<(), StoreError> {
    let calls: Vec<(String, String)> = read_sorted(pool, include_str!("trusted_functions.sql"), tables).await?;
    differences.extend(calls.iter().map(|(table, function)| {
        format!(
            "an index or a CHECK constraint of {table} calls {function:?}, so replacing that function can hide rows \
             from queries. Drop the index or the constraint"
        )
    }));
    Ok(())
}

// Finds the unique keys that the database does not enforce. A key is recognised by its structure, not by its name.

/// A row of `indexes.sql`.
pub(in crate::store::postgres) struct RelationRow {
    relation: String,
    is_table: bool,
    index: Option<Index>,
}

struct Index {
    /// The name, quoted for SQL if necessary.
    name: String,
    columns: String,
    predicate: Option<String>,
    rejects_duplicates: bool,
    is_primary: bool,
    is_constraint: bool,
}

impl FromRow<'_, PgRow> for RelationRow {
    fn from_row(row: &PgRow) -> Result<RelationRow, sqlx::Error> {
        let index = match row.try_get("name")? {
            Some(name) => Some(Index {
                name,
                columns: row.try_get("columns")?,
                predicate: row.try_get("predicate")?,
                rejects_duplicates: row.try_get("rejects_duplicates")?,
                is_primary: row.try_get("is_primary")?,
                is_constraint: row.try_get("is_constraint")?,
            }),
            None => None,
        };
        Ok(RelationRow { relation: row.try_get("relation")?, is_table: row.try_get("is_table")?, index })
    }
}

/// Builds the query for [`find_missing_keys`]. It needs the settings of `CATALOG_SETTINGS`.
pub(in crate::store::postgres) fn indexes_query() -> TypedQuery<RelationRow> {
    // The names of the keys are included, because a repair must know whether they are taken.
    let tables = table_names().into_iter().map(str::to_owned);
    let names: Vec<String> = tables.chain(KEYS.iter().map(Key::index_name)).collect();
    sqlx::query_as(include_str!("indexes.sql")).bind(names)
}

pub(in crate::store::postgres) fn find_missing_keys(rows: &[RelationRow]) -> Vec<MissingKey> {
    let is_enforced = |key: &Key| {
        indexes_of(rows, key.table).any(|index| {
            index.rejects_duplicates && index.columns == key.columns && index.predicate.as_deref() == key.predicate
        })
    };
    let describe = |key: &Key| {
        let name = match key.unique_name {
            Some(name) => format!("the unique index {name} of {}", key.table),
            None => format!("the primary key of {}", key.table),
        };
        let has_table = rows.iter().any(|row| row.relation == key.table && row.is_table);
        MissingKey { name, repair: has_table.then(|| build_repair(rows, key)) }
    };
    KEYS.iter().filter(|key| !is_enforced(key)).map(describe).collect()
}

fn indexes_of<'a>(rows: &'a [RelationRow], table: &'a str) -> impl Iterator<Item = &'a Index> {
    rows.iter().filter(move |row| row.relation == table).filter_map(|row| row.index.as_ref())
}

/// Returns the statements that drop any index of the table that is in the way, and create the key.
fn build_repair(rows: &[RelationRow], key: &Key) -> String {
    let Key { unique_name, table, columns, predicate } = *key;
    let name = key.index_name();

    let mut statements = Vec::new();
    for index in indexes_of(rows, table) {
        let is_in_the_way = index.name == name || index.is_primary && unique_name.is_none();
        if is_in_the_way && index.is_constraint {
            statements.push(format!("ALTER TABLE public.{table} DROP CONSTRAINT {} CASCADE;", index.name));
        } else if is_in_the_way {
            statements.push(format!("DROP INDEX public.{} CASCADE;", index.name));
        }
    }

    // If the name belongs to something outside this table, leave that alone, and let Postgres choose another name.
    let is_name_taken =
        rows.iter().any(|row| row.relation == name) && !indexes_of(rows, table).any(|index| index.name == name);
    let (index, constraint) =
        if is_name_taken { Default::default() } else { (format!(" {name}"), format!(" CONSTRAINT {name}")) };
    statements.push(match (unique_name, predicate) {
        (_, Some(predicate)) => format!("CREATE UNIQUE INDEX{index} ON public.{table} ({columns}) WHERE {predicate};"),
        (Some(_), None) => format!("ALTER TABLE public.{table} ADD{constraint} UNIQUE ({columns});"),
        (None, None) => format!("ALTER TABLE public.{table} ADD{constraint} PRIMARY KEY ({columns});"),
    });
    statements.join(" ")
}

// Finds the tables whose row security applies to the database role. Sessions set `row_security = off`, so that role's
// statements on them fail.

/// Returns those of `tables` that are restricted, each with the role's quoted name. This takes no lock, and needs no
/// right to read the catalogue.
async fn read_restricted(pool: &Arc<Pool>, tables: &[&'static str]) -> Result<Vec<(String, String)>, StoreError> {
    let sql = "SELECT name, quote_ident(current_user) FROM unnest($1::text[]) AS name \
               WHERE row_security_active(to_regclass('public.' || name)::oid) ORDER BY name";
    pool.read_catalog(|| sqlx::query_as(sql).bind(tables.to_vec())).await
}

/// Whether row security keeps the role from reading the schema's version.
pub(in crate::store::postgres) async fn hides_version(pool: &Arc<Pool>) -> Result<bool, StoreError> {
    Ok(!read_restricted(pool, &["_sqlx_migrations"]).await?.is_empty())
}

/// Fails with both remedies if any table is restricted.
pub(in crate::store::postgres) async fn require_none(pool: &Arc<Pool>) -> Result<(), StoreError> {
    let restricted = read_restricted(pool, &table_names()).await?;
    let Some((first, role)) = restricted.first() else { return Ok(()) };

    let disable = |(table, _): &(String, String)| format!("ALTER TABLE public.{table} DISABLE ROW LEVEL SECURITY;");
    let statements: Vec<String> = restricted.iter().map(disable).collect();
    Err(StoreError::Unusable(format!(
        "the table {first} has row security ({} in all), which can hide records, such as a suspension. Either exempt \
         this login, by running `ALTER ROLE {role} BYPASSRLS` as an administrator, or run this SQL as the schema's \
         owner:\n{}",
        restricted.len(),
        statements.join("\n")
    )))
}
