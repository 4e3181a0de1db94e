//! Finds the unique keys that the database does not enforce. A key is recognised by its structure, not by its name.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use super::expected::{KEYS, Key, table_names};
use crate::store::interface::audit::schema::MissingKey;
use crate::store::postgres::link::pool::TypedQuery;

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
