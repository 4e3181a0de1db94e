//! Finds hands that are nested in TOML sub-tables or inline tables. The reader does not support such hands, so it
//! reports them instead of silently skipping them.

use toml_edit::{Item, TableLike, Value};

use super::Problem;
use super::error::LineIndex;

/// Returns the error for the first hand nested in `table`, at any depth. `path` holds the keys that lead to `table`.
pub fn find_hand_in_table(lines: &LineIndex<'_>, path: &[&str], table: &dyn TableLike) -> Option<(usize, Problem)> {
    table.iter().find_map(|(name, _)| find_hand_in_field(lines, path, table, name))
}

/// Returns the error for the first hand nested in the field `name`. User-defined fields, whose names begin with `_`,
/// may contain anything.
pub fn find_hand_in_field(
    lines: &LineIndex<'_>,
    path: &[&str],
    table: &dyn TableLike,
    name: &str,
) -> Option<(usize, Problem)> {
    if name.starts_with('_') {
        return None;
    }

    let (key, item) = table.get_key_value(name)?;
    let path = [path, &[name]].concat();
    let (kind, tables): (_, Vec<&dyn TableLike>) = match item {
        Item::Table(table) => ("sub-table", vec![table]),
        Item::ArrayOfTables(tables) => ("array of tables", tables.iter().map(|table| table as _).collect()),
        Item::Value(value) => ("inline table", inline_tables(value)),
        Item::None => return None,
    };

    tables.into_iter().find_map(|table| {
        let is_hand = table.contains_key("variant") || table.contains_key("actions");
        if !is_hand {
            return find_hand_in_table(lines, &path, table);
        }

        let found = format!("in the {kind} {}", path.join("."));
        let expected = "a separate header for each hand, such as [1]".to_owned();
        let line = lines.line_at_offset(key.span().map_or(0, |span| span.start));
        Some((line, Problem::Field { field: "a hand", found, expected }))
    })
}

fn inline_tables(value: &Value) -> Vec<&dyn TableLike> {
    match value {
        Value::InlineTable(table) => vec![table],
        Value::Array(values) => values.iter().flat_map(inline_tables).collect(),
        _ => Vec::new(),
    }
}
