//! Tests the findings about plain columns and extra rows. `sweep` tests that no column is left unchecked.

use support::forged_db::Dialect;
use support::on_both_stores;
use support::test_dealer::TestDb;

use super::played_db::{TABLE, findings_match};
use super::populated_db::PopulatedDb;

on_both_stores!(plausible_looking_edits_and_extra_rows_are_reported: slow);

/// An SQL table, a statement that changes it, and the prefix of the expected finding.
type Case = (&'static str, &'static str, &'static str);

/// The changes that move a hand which the baselines have seen, and the further finding that they give.
const MOVES_OF_SEEN_HANDS: [&str; 3] = ["SET ended = 0 ", "SET ended = 3 - ended ", "SET ended = 5 "];
const MOVED: &str = "record: table T: `ended` of hands 1 to 3 has changed in at least one row";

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
    let mut filled = Box::pin(PopulatedDb::new(db)).await;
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

            // An audit of one table has no baselines.
            let is_moved = only.is_none() && MOVES_OF_SEEN_HANDS.iter().any(|part| change.contains(part));
            // A record 0 breaks the chain of record 1, so the feed can no longer read that transfer.
            let warning = expected.contains("before record 1").then_some("warning: database: the reports' totals of");
            let expected: Vec<&str> = [*expected].into_iter().chain(is_moved.then_some(MOVED)).chain(warning).collect();
            assert!(findings_match(&findings, &expected), "{change}\nleads to {findings:#?}\nand not to {expected:?}");
        }
    }
    filled.close().await;
}
