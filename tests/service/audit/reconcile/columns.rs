//! Tests that no column is left unchecked by accident: an audit detects a change to any column, unless `UNCHECKED`
//! explains why it does not.

use std::collections::BTreeSet;

use support::forged_db::Dialect;
use support::on_both_stores;
use support::test_dealer::TestDb;

use super::played_db::{TABLE, findings_match};
use super::populated_db::{Column, PopulatedDb};

on_both_stores!(plausible_looking_edits_and_extra_rows_are_reported: slow);

const KEY_ROTATION_REASON: &str = "No record says which keys were replaced.";

/// The columns that no audit checks. Each entry has the SQL table, the column names and the reason.
const UNCHECKED: &[(&str, &str, &str)] = &[
    ("report_cursor", "generation unreadable only_row", "No amount in a report depends on them."),
    (
        "webhooks",
        "name size root post_end failures holder not_before behind_since",
        "Only the receiver knows what it has got.",
    ),
    ("pending_suspensions", "id player", "They are work in progress, and dealers delete them."),
    ("deck_keys", "key_id retired", KEY_ROTATION_REASON),
    ("old_keys", "key_id retired_at", KEY_ROTATION_REASON),
    (
        "tournament_clocks",
        "currency start_time version pause_time paused_for alive_at copied play_stop",
        "Hands are checked against the copies in their tables' records.",
    ),
    ("tlog_head", "checkpoint", "Its size and root are checked. Its name and signature need the log's key."),
    ("tlog_queue", "id", "The order of leaves is checked once they are in the signed log."),
    (
        "_sqlx_migrations",
        "version description installed_on success checksum execution_time",
        "No record says how the schema was made.",
    ),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_column_is_audited_or_documented_as_unchecked() {
    let file = TestDb::sqlite();
    let server = TestDb::postgres().await;

    let (in_file, in_server) = tokio::join!(change_each_column(&file), change_each_column(&server));

    let listed =
        UNCHECKED.iter().flat_map(|(table, names, _)| names.split(' ').map(move |name| format!("{table}.{name}")));
    let gone: Vec<String> = listed.filter(|name| !in_file.contains(name) && !in_server.contains(name)).collect();
    assert_eq!(gone, [""; 0], "listed, but in neither schema");
}

/// Changes each column in the first row of its table, and then deletes that row. Returns the names of all columns.
async fn change_each_column(db: &TestDb) -> BTreeSet<String> {
    let mut filled = PopulatedDb::new(db).await;
    let all = filled.columns().await;

    let mut wrong = Vec::new();
    for columns in all.chunk_by(|one, next| one.table == next.table) {
        let table = &columns[0].table;
        let key: Vec<&str> = columns.iter().filter(|column| column.is_key).map(|column| &*column.name).collect();
        let first_row = format!("({key}) IN (SELECT {key} FROM {table} ORDER BY {key} LIMIT 1)", key = key.join(", "));
        let updates = columns.iter().map(|column| {
            (
                format!("UPDATE {table} SET {} = {}", column.name, altered_value_sql(column)),
                is_listed_as_unchecked(column),
            )
        });
        for (change, is_listed) in
            updates.chain([(format!("DELETE FROM {table}"), columns.iter().all(is_listed_as_unchecked))])
        {
            let findings = filled.findings_after(table, &format!("{change} WHERE {first_row}"), None).await;
            match (findings.first(), is_listed) {
                (None, false) => wrong.push(format!("{change}: neither found nor listed")),
                (Some(finding), true) => wrong.push(format!("{change}: listed, but found as {finding}")),
                _ => {}
            }
        }
    }

    assert!(wrong.is_empty(), "{:?}: {wrong:#?}", filled.dialect);
    filled.close().await;
    all.iter().map(|column| format!("{}.{}", column.table, column.name)).collect()
}

fn is_listed_as_unchecked(column: &Column) -> bool {
    UNCHECKED.iter().any(|(table, names, _)| *table == column.table && names.split(' ').any(|name| name == column.name))
}

/// Returns an SQL expression that differs from the column's value. Times shift by more than the audit's tolerance.
fn altered_value_sql(Column { name, kind, .. }: &Column) -> String {
    let value = match kind.as_str() {
        // Just after midnight, the row for the whole day has the same `start`, so shift it to keep the key unique.
        "boolean" if name == "is_day" => "NOT @, start = start + (start % 86400000000 = 0)::integer",
        "boolean" => "NOT @",
        "integer" if name.ends_with("_at") => "coalesce(@, 0) + 60000000",
        // SQLite stores booleans as numbers, so 1 becomes 0. Adding only 1 to a key would collide with the next row.
        "smallint" | "integer" | "bigint" | "real" => "CASE @ WHEN 1 THEN 0 ELSE coalesce(@, 0) + 1000 END",
        "timestamp with time zone" => "coalesce(@, now()) + interval '1 minute'",
        "text" | "timestamp" => "'x' || coalesce(@, '')",
        // Change only the end of an ID, so that a hand stays in its monthly partition.
        "uuid" => "overlay(coalesce(@, gen_random_uuid())::text PLACING 'abcdefabcdef' FROM 25)::uuid",
        "bytea" => r"overlay(coalesce(@, '') PLACING '\xabcdef' FROM 3)",
        "blob" => "unhex(substr(hex(@), 1, 4) || 'abcdef' || substr(hex(@), 11))",
        other => panic!("how does a value of the type {other} change?"),
    };
    value.replace('@', name)
}

/// An SQL table, a statement that changes it, and the prefix of the single expected finding.
type Case = (&'static str, &'static str, &'static str);

/// Changes that are also detected when only table `T` is audited.
const SINGLE_TABLE_CASES: &[Case] = &[
    (
        "hand_players",
        "UPDATE hand_players SET ended = 0 WHERE hand = :H1",
        "record: hand H1: `ended` in its results is 0, but exports begin at 1",
    ),
    (
        "hand_players",
        "UPDATE hand_players SET ended = 3 - ended WHERE ended < 3",
        "record: hand H2: `ended` in its results is 1, but the hand before has 2",
    ),
    (
        "hand_players",
        "UPDATE hand_players SET ended = 9 WHERE hand = :H3 AND seat = 2",
        "record: hand H3: `ended` in its results is 3, but also 9",
    ),
    ("tables", "UPDATE tables SET closed = true WHERE id = :T", "record: table T: `closed` in its row is true"),
    (
        "table_records",
        "INSERT INTO table_records (table_id, seq, actor, request_id, hash, bytes) \
         SELECT table_id, -1, actor, 'next', hash, bytes FROM table_records WHERE table_id = :T AND seq = 2",
        "record: table T: there is a record -1, but the first one should be 1",
    ),
];

const WHOLE_DATABASE_CASES: &[Case] = &[
    ("hand_players", "UPDATE hand_players SET ended = 2 WHERE ended = 4", "record: database: `ended` is 2 for both"),
    ("tables", "UPDATE tables SET closed = true WHERE hand IS NULL", "record: table 0002*: `closed` in its row"),
    ("tables", "UPDATE tables SET hand_open = true WHERE hand IS NULL", "record: table 0002*: `hand_open` or"),
    (
        "table_records",
        "INSERT INTO table_records (table_id, seq, actor, request_id, hash, bytes) \
         SELECT :H1, 1, actor, request_id, hash, bytes FROM table_records LIMIT 1",
        "stray: records of table H1: the table is missing",
    ),
    (
        "wallet_records",
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, table_id, table_seq, seat, hash, bytes) \
         SELECT 'house', 0, actor, request_id, 5, :T, 0, 0, hash, bytes FROM wallet_records LIMIT 1",
        "stray: transfers before record 1 of house",
    ),
    (
        "wallet_records",
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, table_id, table_seq, seat, hash, bytes) \
         SELECT 'thief', 1, actor, request_id, 5, :T, 0, 0, hash, bytes FROM wallet_records LIMIT 1",
        "stray: transfers of thief: the wallet is missing",
    ),
];

async fn plausible_looking_edits_and_extra_rows_are_reported(db: &TestDb) {
    let mut filled = PopulatedDb::new(db).await;
    let dialect_cases: &[Case] = match filled.dialect {
        Dialect::Sqlite => &[
            ("hands", "UPDATE hands SET wake_after = 0 WHERE hand = :H4", "record: hand H4: its `wake_after` is 0,"),
            (
                "hands",
                "INSERT INTO hands SELECT randomblob(16), :T, 0, 0, key_id, sealed FROM hands LIMIT 1",
                "record: table T hand 0 *: it has number 0",
            ),
        ],
        Dialect::Postgres => &[
            ("tables", "UPDATE tables SET wake_after = 0 WHERE id = :T", "record: hand H4: its `wake_after` is 0,"),
            (
                "hands",
                "INSERT INTO hands SELECT razz_first_id(now()), :T, 0, key_id, sealed FROM hands LIMIT 1",
                "record: table T hand 0 *: it has number 0",
            ),
            (
                "hand_players",
                "UPDATE hand_players SET ended = 5 WHERE hand = :H3",
                "record: hand H3: `ended` in its results is 5, but `hand_ends` is at 4",
            ),
        ],
    };

    let table_cases = [SINGLE_TABLE_CASES, dialect_cases].concat();
    for (cases, only) in [(WHOLE_DATABASE_CASES, None), (&table_cases, None), (&table_cases, Some(TABLE))] {
        for (table, change, expected) in cases {
            let findings = filled.findings_after(table, change, only).await;
            assert!(findings_match(&findings, &[expected]), "{change}\nleads to {findings:#?}\nand not to {expected}");
        }
    }
    filled.close().await;
}
