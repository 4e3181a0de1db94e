//! Compares the file's schema with a new database of the same version, which is built in memory.
//!
//! SQLite stores each table's definition as it was written. Comparing that text covers types, collations, conflict
//! clauses and generated columns. Missing triggers, extra tables and extra indexes of all rows are not reported.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection as _, query_as};
use tokio::sync::Mutex;

use super::SqliteStore;
use super::error::to_store_error;
use crate::store::interface::StoreError;
use crate::store::interface::audit::schema::{MissingKey, SchemaAudit, SchemaComparison};
use crate::store::shared::migrations;
use crate::store::shared::schema::{describe_unknown_declaration, describe_unknown_trigger, hash_definition};

/// Names are compared in lower case, because SQLite ignores their case.
const SELECT_OBJECTS: &str =
    "SELECT lower(name), lower(type), lower(tbl_name), coalesce(sql, '') FROM sqlite_schema ORDER BY 1, 2, 4";
const SELECT_KEYS: &str = include_str!("keys.sql");

/// CHECK constraints are skipped, because the audit compares those values with the records. The setting has no other
/// effect on a connection that only reads.
const CHECK_INTEGRITY: &str = "PRAGMA ignore_check_constraints = ON; PRAGMA integrity_check(20)";

const FIRST_SCHEMA_WITH_PURPOSE: i64 = 26;

/// The expected schema of each version that this process has needed.
static EXPECTED: Mutex<BTreeMap<i64, Arc<Catalog>>> = Mutex::const_new(BTreeMap::new());

struct Catalog {
    objects: Vec<Object>,
    keys: Vec<Key>,
    partial_indexes: Vec<PartialIndex>,
}

struct Object {
    name: String,
    kind: String,
    /// The table that an index or a trigger belongs to.
    table: String,
    definition: String,
}

struct Key {
    table: String,
    index: String,
    is_primary: bool,
    columns: String,
    predicate: Option<String>,
}

type KeyRow = (String, String, bool, String, Option<String>);

impl Catalog {
    fn from_rows(
        objects: Vec<(String, String, String, String)>,
        keys: Vec<KeyRow>,
        partial: Vec<(String, String, String)>,
    ) -> Catalog {
        // A build from a checkout with CRLF has stored its definitions with CRLF.
        let object = |(name, kind, table, sql): (_, _, _, String)| Object {
            name,
            kind,
            table,
            definition: sql.replace("\r\n", "\n"),
        };
        let key = |(table, index, is_primary, columns, sql): KeyRow| Key {
            table: table.to_ascii_lowercase(),
            index,
            is_primary,
            columns: columns.to_ascii_lowercase(),
            predicate: sql.as_deref().map(extract_predicate),
        };
        let partial_index = |(table, name, definition)| PartialIndex { table, name, definition };
        Catalog {
            objects: objects.into_iter().map(object).collect(),
            keys: keys.into_iter().map(key).collect(),
            partial_indexes: partial.into_iter().map(partial_index).collect(),
        }
    }

    /// Returns the service's tables. The table of migrations is left out, because its text depends on the version of
    /// sqlx that created the file.
    fn tables(&self) -> impl Iterator<Item = &Object> {
        let is_foreign = |name: &str| name == "_sqlx_migrations" || name.starts_with("sqlite_");
        self.objects.iter().filter(move |object| object.kind == "table" && !is_foreign(&object.name))
    }

    /// Returns the table, view or index with this name. Triggers have their own names.
    fn find(&self, name: &str) -> Option<&Object> {
        self.objects.iter().find(|object| object.name == name && object.kind != "trigger")
    }
}

/// Returns the condition of a partial index in a normal form. It takes everything after the first WHERE, so that a
/// comment cannot pose as the condition.
fn extract_predicate(definition: &str) -> String {
    let definition = definition.to_ascii_lowercase();
    let after_name = definition.split_once('(').map_or("", |(_, rest)| rest);
    let condition = after_name.split_once("where").map_or("", |(_, rest)| rest);
    condition.trim().trim_matches(['(', ')']).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the schema that the migrations up to `version` create.
async fn expected_catalog(version: i64) -> Result<Arc<Catalog>, sqlx::Error> {
    let mut cache = EXPECTED.lock().await;
    if let Some(catalog) = cache.get(&version) {
        return Ok(Arc::clone(catalog));
    }

    let mut conn = "sqlite::memory:".parse::<SqliteConnectOptions>()?.disable_statement_logging().connect().await?;
    migrations::sqlite_migrator(&[]).run_direct(Some(version), &mut conn, false).await?;
    let objects = query_as(SELECT_OBJECTS).fetch_all(&mut conn).await?;
    let keys = query_as(SELECT_KEYS).fetch_all(&mut conn).await?;
    let partial = query_as(SELECT).fetch_all(&mut conn).await?;
    conn.close().await?;

    let catalog = Arc::new(Catalog::from_rows(objects, keys, partial));
    cache.insert(version, Arc::clone(&catalog));
    Ok(catalog)
}

fn compare_table(expected: &Object, found: &Catalog) -> Option<String> {
    let table = &expected.name;
    match found.find(table) {
        Some(object) if object.kind == "view" => Some(format!("{table} is a view instead of an ordinary table")),
        Some(object) if object.definition == expected.definition => None,
        Some(object) if object.kind == "table" => Some(format!(
            "the table {table} has another definition (hash {}). Compare it with docs/schema/sqlite.sql",
            hash_definition(&object.definition)
        )),
        _ => Some(format!("the table {table} is missing")),
    }
}

/// Describes the triggers on the service's tables that no migration has created.
fn find_unknown_triggers(expected: &Catalog, found: &Catalog) -> Vec<String> {
    let is_unknown = |trigger: &&Object| {
        expected.tables().any(|table| table.name == trigger.table)
            && !expected.objects.iter().any(|known| known.definition == trigger.definition)
    };
    let triggers = found.objects.iter().filter(|object| object.kind == "trigger").filter(is_unknown);
    triggers.map(|trigger| describe_unknown_trigger(&trigger.table, &trigger.name, &trigger.definition)).collect()
}

/// Describes the tables and views that take the place of a built-in table which the dealer or the audit reads.
fn find_shadows(found: &Catalog) -> impl Iterator<Item = String> {
    let is_built_in = |name: &str| ["dbstat", "json_each"].contains(&name) || name.starts_with("pragma_");
    let shadows =
        found.objects.iter().filter(move |it| ["table", "view"].contains(&&*it.kind) && is_built_in(&it.name));
    shadows.map(|it| format!("the {} {:?} can replace a built-in one in queries. Drop or rename it", it.kind, it.name))
}

fn find_missing_keys(expected: &Catalog, found: &Catalog) -> Vec<MissingKey> {
    let is_enforced = |key: &Key| {
        let structure = (&key.table, &key.columns, &key.predicate);
        found.keys.iter().any(|other| (&other.table, &other.columns, &other.predicate) == structure)
    };
    expected.keys.iter().filter(|key| !is_enforced(key)).map(|key| describe_missing_key(key, found)).collect()
}

fn describe_missing_key(key: &Key, found: &Catalog) -> MissingKey {
    let Key { table, index, is_primary, columns, predicate } = key;
    // SQLite cannot add a key to a table's definition, but a unique index has the same effect.
    let (name, mut index) = if *is_primary {
        (format!("the primary key of {table}"), format!("{table}_key"))
    } else if index.starts_with("sqlite_") {
        (format!("the unique key ({columns}) of {table}"), format!("{table}_by_{}", columns.replace(", ", "_")))
    } else {
        (format!("the unique index {index} of {table}"), index.clone())
    };

    // An index of that name is replaced, but a table or a view is left alone.
    while found.find(&index).is_some_and(|object| object.kind != "index") {
        index.push('_');
    }
    let drop = if found.find(&index).is_some() { format!("DROP INDEX {index}; ") } else { String::new() };
    let condition = predicate.as_ref().map_or_default(|predicate| format!(" WHERE {predicate}"));
    let has_table = found.find(table).is_some_and(|object| object.kind == "table");
    let repair = has_table.then(|| format!("{drop}CREATE UNIQUE INDEX {index} ON {table} ({columns}){condition};"));
    MissingKey { name, repair }
}

impl SqliteStore {
    /// Returns the schema that the file's version should have, and the one that it has.
    async fn read_catalogs(&self) -> Result<(Arc<Catalog>, Catalog), StoreError> {
        loop {
            let version = self.read_schema_version().await?;
            let objects = self.read_list_page(query_as(SELECT_OBJECTS)).await?;
            let keys = self.read_list_page(query_as(SELECT_KEYS)).await?;
            let partial = self.read_list_page(query_as(SELECT)).await?;

            // A newer dealer may have started and migrated the file in the meantime.
            if self.read_schema_version().await? == version {
                let expected = Box::pin(expected_catalog(version)).await.map_err(to_store_error)?;
                return Ok((expected, Catalog::from_rows(objects, keys, partial)));
            }
        }
    }

    /// Returns the SQL for the column `purpose` of `wallet_records`. A reader does not migrate an older file.
    pub(super) async fn purpose_sql(&self) -> Result<&'static str, StoreError> {
        Ok(if self.read_schema_version().await? < FIRST_SCHEMA_WITH_PURPOSE { "NULL" } else { "purpose" })
    }

    async fn read_schema_version(&self) -> Result<i64, StoreError> {
        let rows = self.read_list_page(query_as("SELECT coalesce(max(version), 0) FROM _sqlx_migrations")).await?;
        let found = rows.first().map_or(0, |&(version,)| version);
        let known = migrations::newest_version(&migrations::sqlite_migrator(&[]));
        if found > known { Err(StoreError::NewerFormat { found, known }) } else { Ok(found) }
    }
}

#[async_trait]
impl SchemaAudit for SqliteStore {
    async fn compare_schema(&self) -> Result<SchemaComparison, StoreError> {
        let (expected, found) = self.read_catalogs().await?;
        let differences = expected.tables().filter_map(|table| compare_table(table, &found)).collect();
        let mut comparison = SchemaComparison { differences, newer_objects: Vec::new() };
        comparison.add_missing_keys(find_missing_keys(&expected, &found));
        comparison.differences.extend(find_unknown_triggers(&expected, &found));
        comparison.differences.extend(find_unknown_conditions(&expected, &found));
        comparison.differences.extend(find_shadows(&found));

        // The encoding decides how text is sorted, and how it is cast to bytes. No other stored setting changes
        // a result.
        if self.read_list_page::<(String,)>(query_as("PRAGMA encoding")).await?.iter().any(|(name,)| name != "UTF-8") {
            comparison.differences.push("the file's text is not in UTF-8. Load its dump into a new file".to_owned());
        }
        Ok(comparison)
    }

    async fn missing_keys(&self) -> Result<Vec<MissingKey>, StoreError> {
        let (expected, found) = self.read_catalogs().await?;
        Ok(find_missing_keys(&expected, &found))
    }

    async fn find_false_declarations(&self) -> Result<Vec<String>, StoreError> {
        find_extra_entries(self).await
    }

    async fn check_integrity(&self) -> Result<Vec<String>, StoreError> {
        let verdicts: Vec<(String,)> = self.run_slow_read(query_as(CHECK_INTEGRITY)).await?;
        Ok(verdicts.into_iter().map(|(verdict,)| verdict).filter(|verdict| verdict != "ok").collect())
    }
}

// Checks the partial indexes. `integrity_check` finds a row that such an index lacks, but not an entry that has no
// row. A query that reads only the index would count that entry.

/// Lists the table, the name and the definition of each partial index. The owner of the file can store several
/// definitions under one name, and they are then joined.
const SELECT: &str = "\
    WITH ordinary AS MATERIALIZED (SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0) \
    SELECT lower(ordinary.name), list.name, \
        (SELECT coalesce(group_concat(sql), '') FROM sqlite_schema WHERE name = list.name COLLATE NOCASE) \
    FROM ordinary, pragma_index_list(ordinary.name) AS list WHERE list.partial ORDER BY 1, 2";

struct PartialIndex {
    pub table: String,
    pub name: String,
    pub definition: String,
}

impl PartialIndex {
    /// Returns the condition of a migration's index that selects the same rows as this one.
    fn find_condition<'a>(&self, expected: &'a Catalog) -> Option<&'a str> {
        let known = expected.partial_indexes.iter().find(|known| {
            known.table == self.table && extract_predicate(&known.definition) == extract_predicate(&self.definition)
        })?;
        known.definition.split_once("WHERE").map(|(_, condition)| condition)
    }
}

/// Describes the partial indexes of the service's tables whose condition no migration has. Their entries cannot be
/// checked, because the audit runs no SQL that it has read from the file.
fn find_unknown_conditions(expected: &Catalog, found: &Catalog) -> Vec<String> {
    let is_unknown = |index: &&PartialIndex| {
        expected.tables().any(|table| table.name == index.table) && index.find_condition(expected).is_none()
    };
    let unknown = found.partial_indexes.iter().filter(is_unknown);
    unknown.map(|index| describe_unknown_declaration(&index.table, "index", &index.name, &index.definition)).collect()
}

/// Describes the partial indexes that have more entries than rows.
async fn find_extra_entries(store: &SqliteStore) -> Result<Vec<String>, StoreError> {
    let (expected, found) = store.read_catalogs().await?;

    let mut differences = Vec::new();
    for index @ PartialIndex { table, name, .. } in &found.partial_indexes {
        let Some(condition) = index.find_condition(&expected) else { continue };
        // `dbstat` counts every entry. A query `INDEXED BY` the index would skip those that contradict its condition.
        let sql = format!(
            "SELECT ( \
                 SELECT coalesce(sum(ncell), 0) FROM sqlite_schema AS listed CROSS JOIN dbstat('main', true) \
                 WHERE listed.name = ? COLLATE NOCASE AND dbstat.name = listed.name \
             ) - (SELECT count(*) FROM {table} NOT INDEXED WHERE {condition})"
        );

        if let [(extra @ 1..,)] = store.run_slow_read::<(i64,)>(query_as(AssertSqlSafe(sql)).bind(name)).await?[..] {
            differences.push(format!(
                "the index {name:?} of {table} has entries without a row, which only some queries see: {extra}. Repair \
                 it with `REINDEX {table};`"
            ));
        }
    }
    Ok(differences)
}
