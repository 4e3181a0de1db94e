//! Checks the partial indexes. `integrity_check` finds a row that such an index lacks, but not an entry that has no
//! row. A query that reads only the index would count that entry.

use sqlx::{AssertSqlSafe, query_as};

use super::{Catalog, extract_predicate};
use crate::store::interface::StoreError;
use crate::store::shared::schema::describe_unknown_declaration;
use crate::store::sqlite::SqliteStore;

/// Lists the table, the name and the definition of each partial index. The owner of the file can store several
/// definitions under one name, and they are then joined.
pub(super) const SELECT: &str = "\
    WITH ordinary AS MATERIALIZED (SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0) \
    SELECT lower(ordinary.name), list.name, \
        (SELECT coalesce(group_concat(sql), '') FROM sqlite_schema WHERE name = list.name COLLATE NOCASE) \
    FROM ordinary, pragma_index_list(ordinary.name) AS list WHERE list.partial ORDER BY 1, 2";

pub(super) struct PartialIndex {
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
pub(super) fn find_unknown_conditions(expected: &Catalog, found: &Catalog) -> Vec<String> {
    let is_unknown = |index: &&PartialIndex| {
        expected.tables().any(|table| table.name == index.table) && index.find_condition(expected).is_none()
    };
    let unknown = found.partial_indexes.iter().filter(is_unknown);
    unknown.map(|index| describe_unknown_declaration(&index.table, "index", &index.name, &index.definition)).collect()
}

/// Describes the partial indexes that have more entries than rows.
pub(super) async fn find_extra_entries(store: &SqliteStore) -> Result<Vec<String>, StoreError> {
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
