//! Generates the alterations of single rows. The tables and columns come from the live schema, so new ones are covered.

use std::collections::BTreeSet;

use super::alteration::{COPY, DELETE, RowChange};
use super::database::Owner;
use super::room::{CLOSED, DAY, MAIN, PRIVATE, Room, TOURNAMENT, UNCOVERED};

const POSTGRES_COLUMNS: &str = "
    SELECT relname::text, attname::text, format_type(atttypid, NULL), EXISTS (
        SELECT FROM pg_index WHERE indrelid = attrelid AND indisprimary AND attnum = ANY (indkey)
    )::integer::text
    FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid
    WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
        AND attnum > 0 AND NOT attisdropped
    ORDER BY relname, attnum";

const SQLITE_COLUMNS: &str = "
    SELECT list.name, info.name, replace(lower(info.type), 'integer', 'bigint'), CAST(pk > 0 AS TEXT)
    FROM sqlite_schema AS list, pragma_table_xinfo(list.name) AS info
    WHERE list.type = 'table' AND list.name NOT GLOB 'sqlite_*'
    ORDER BY list.name, cid";

/// The shifts of a time, in microseconds. A shift of one day keeps most rows in the past, where they look merely late.
const SHIFTS: [i64; 5] = [1_000, -1_000, DAY, 30 * DAY, -30 * DAY];

struct Column {
    table: String,
    name: String,
    sql_type: String,
    is_key: bool,
}

/// Returns the alterations of one row of each kind, in every table whose name `includes` accepts.
pub async fn row_changes(owner: &mut Owner, room: &Room, includes: fn(&str) -> bool) -> Vec<RowChange> {
    let schema = owner.rows(if owner.is_postgres() { POSTGRES_COLUMNS } else { SQLITE_COLUMNS }).await;
    let columns: Vec<Column> = schema
        .iter()
        .filter(|it| includes(&it[0]))
        .map(|it| Column { table: it[0].clone(), name: it[1].clone(), sql_type: it[2].clone(), is_key: it[3] == "1" })
        .collect();

    let mut changes = Vec::new();
    for columns in columns.chunk_by(|one, next| one.table == next.table) {
        let table = &columns[0].table;
        let quote = if owner.is_postgres() { "quote_nullable" } else { "quote" };
        let literals = join(columns.iter().map(|column| format!("{quote}({})", column.name)), ", ");
        let key = join(columns.iter().filter(|column| column.is_key).map(|column| column.name.clone()), ", ");
        let kind = kind_sql(owner, room, table);
        let rows = owner.rows(&format!("SELECT {literals}, coalesce({kind}, '') FROM {table} ORDER BY {key}")).await;
        assert!(!rows.is_empty(), "the room needs a row in {table}");

        let mut seen = BTreeSet::new();
        for (index, row) in rows.iter().enumerate() {
            let kind = match row[columns.len()].as_str() {
                "" if index == 0 => "first",
                "" if index == rows.len() - 1 => "last",
                kind => kind,
            };
            if !kind.is_empty() && seen.insert(kind) {
                let others: Vec<_> = rows[index + 1..].iter().chain(&rows[..index]).collect();
                let change = |(target, sql)| RowChange { table: table.clone(), kind: kind.to_owned(), target, sql };
                changes.extend(statements(owner, columns, row, &others).into_iter().map(change));
            }
        }
    }
    changes
}

/// Returns an SQL expression that names the kind of a row. Of the rows for which it is NULL, only the table's first and
/// last are altered.
fn kind_sql(owner: &Owner, room: &Room, table: &str) -> String {
    let name_ids = |column: &str, ids: &[(&str, &str)]| {
        let arms = ids.iter().map(|(kind, id)| format!("WHEN {} THEN '{kind}'", owner.id_sql(id)));
        format!("CASE {column} {} END", join(arms, " "))
    };
    let hands: Vec<(&str, &str)> = room.hands.iter().map(|(kind, id)| (*kind, id.as_str())).collect();
    let hand = name_ids("hand", &hands);
    let uncovered = format!("WHEN request_id = '{UNCOVERED}' THEN '{UNCOVERED}'");

    match table {
        "tables" => {
            name_ids("id", &[("main", MAIN), ("private", PRIVATE), ("closed", CLOSED), ("tournament", TOURNAMENT)])
        }
        "table_records" => format!(
            "CASE {uncovered} WHEN seq = 1 THEN 'creation' WHEN seq = 2 THEN 'buy-in' \
             WHEN (table_id, seq) IN (SELECT id, seq FROM tables WHERE closed) THEN 'closing' END"
        ),
        "hands" | "hand_players" => hand,
        "hand_records" => format!(
            "{hand} || CASE seq WHEN 1 THEN ', first' \
             WHEN (SELECT max(seq) FROM hand_records AS other WHERE other.hand = hand_records.hand) THEN ', last' END"
        ),
        "wallets" => "CASE WHEN player = 'house' THEN 'house' WHEN player LIKE 'prize_pool' THEN 'pool' \
                      WHEN player LIKE '% eur' THEN 'eur' END"
            .to_owned(),
        "wallet_records" => format!(
            "CASE {uncovered} WHEN seat = 0 THEN 'rake' WHEN seat > 0 AND amount < 0 THEN 'buy-in' \
             WHEN purpose > 0 THEN 'purpose ' || purpose || CASE WHEN amount > 0 THEN ', received' ELSE ', paid' END \
             WHEN seat > 0 THEN 'cash-out' WHEN amount < 0 AND player = 'eve' THEN 'seizure' \
             WHEN amount < 0 THEN 'withdrawal' WHEN player LIKE '% cup' THEN 'deposit of today' \
             WHEN seq = 1 THEN 'first deposit' ELSE 'deposit' END"
        ),
        "staff_records" => "kind".to_owned(),
        "report_seats" => "'kind ' || kind".to_owned(),
        "report_totals" => {
            "'figure ' || figure || ', span ' || span || CASE player WHEN '' THEN ', room' ELSE '' END".to_owned()
        }
        "report_rake" => "'kind ' || kind || CASE WHEN is_day THEN ', day' ELSE ', quarter' END".to_owned(),
        _ => "NULL".to_owned(),
    }
}

/// Returns the target and the SQL of each alteration of `row`. A row is a list of SQL literals.
fn statements(owner: &Owner, columns: &[Column], row: &[String], others: &[&Vec<String>]) -> Vec<(String, String)> {
    let table = &columns[0].table;
    let key = columns.iter().zip(row).filter(|(column, _)| column.is_key);
    let this_row = join(key.map(|(column, value)| format!("{} = {value}", column.name)), " AND ");
    let identity = if owner.is_postgres() { " OVERRIDING SYSTEM VALUE" } else { "" };
    let copy = |values: String| {
        (COPY.to_owned(), format!("INSERT INTO {table}{identity} SELECT {values} FROM {table} WHERE {this_row}"))
    };

    let mut all = vec![(DELETE.to_owned(), format!("DELETE FROM {table} WHERE {this_row}")), copy("*".to_owned())];
    for (index, column) in columns.iter().enumerate() {
        let name = &column.name;
        let mut values = new_values(owner, column);
        values.extend(others.iter().map(|it| &it[index]).find(|it| **it != row[index] && *it != "NULL").cloned());

        // Arithmetic leaves a NULL as it is.
        let differs = |value: &&String| row[index] != "NULL" || !value.contains('@') || value.contains("coalesce");
        for value in values.iter().filter(differs).map(|value| value.replace('@', name)) {
            let sql =
                format!("UPDATE {table} SET {name} = {value} WHERE {this_row} AND {name} IS DISTINCT FROM ({value})");
            all.push((name.clone(), sql));
        }

        if column.is_key {
            for value in values.into_iter().filter(|value| value != "NULL").chain(extreme_keys(column)) {
                // A copy gets its own request ID, or the unique index on that column would refuse every copy.
                let select = columns.iter().map(|other| match other.name.as_str() {
                    same if same == name => value.replace('@', name),
                    "request_id" => "'copy'".to_owned(),
                    other => other.to_owned(),
                });
                all.push(copy(join(select, ", ")));
            }
        }
    }
    all
}

/// Returns SQL expressions for a column's new value, in which `@` stands for the old one.
fn new_values(owner: &Owner, Column { name, sql_type, .. }: &Column) -> Vec<String> {
    let is_time = ["at", "start"].contains(&name.as_str()) || name.ends_with("_at") || name.ends_with("_time");
    let (values, shifts): (&[&str], Vec<String>) = match sql_type.as_str() {
        "boolean" => (&["NOT @"], Vec::new()),
        "bigint" if is_time => (&["-@", "0"], SHIFTS.map(|shift| format!("@ + {shift}")).into()),
        "smallint" | "integer" | "bigint" | "real" => (&["-@", "0", "coalesce(@, 0) + 1", "@ - 1"], Vec::new()),
        "timestamp with time zone" => {
            (&["'epoch'", "'infinity'"], SHIFTS.map(|shift| format!("@ + {}", owner.duration_sql(shift))).into())
        }
        "text" | "timestamp" => (&["''", "coalesce(@, '') || 'x'"], Vec::new()),
        // The small change is at the end of an ID, so that a hand stays in its monthly partition.
        "uuid" => {
            (&["'00000000-0000-0000-0000-000000000000'", "overlay(@::text PLACING 'abcdef' FROM 31)::uuid"], Vec::new())
        }
        "bytea" => (
            &["''", "decode(repeat('00', length(@)), 'hex')", r"substr(@, 1, greatest(length(@) - 2, 0)) || '\x0123'"],
            Vec::new(),
        ),
        "blob" => {
            (&["x''", "zeroblob(length(@))", "unhex(substr(hex(@), 1, 2 * length(@) - 4) || '0123')"], Vec::new())
        }
        other => panic!("how does a value of the type {other} change?"),
    };
    values.iter().chain(&["NULL"]).map(|&value| value.to_owned()).chain(shifts).collect()
}

/// Returns the keys that a copy gets in addition to the column's new values.
fn extreme_keys(column: &Column) -> Vec<String> {
    let max = match column.sql_type.as_str() {
        "smallint" => i16::MAX.into(),
        "integer" => i32::MAX.into(),
        "bigint" => i64::MAX,
        _ => return Vec::new(),
    };
    let next = format!("(SELECT max({}) + 1 FROM {})", column.name, column.table);
    vec!["-1".to_owned(), format!("-{max} - 1"), max.to_string(), next]
}

fn join(parts: impl Iterator<Item = String>, separator: &str) -> String {
    parts.collect::<Vec<_>>().join(separator)
}
