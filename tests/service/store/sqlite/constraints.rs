//! Tests the schema's triggers and constraints, which apply to every program that opens the file.

use razz_dealer::internal::store::AuditReads;
use sqlx::Connection;

use super::{assert_matches_model, open_store, populate, raw_connection, run_sql, temp_db_path};

/// Statements that would damage the database, each with part of the error that rejects it. The database has one table,
/// with a settled hand and an open hand.
const DAMAGING_STATEMENTS: &[(&str, &str)] = &[
    // History cannot be changed or deleted.
    ("UPDATE hand_records SET bytes = x'00'", "a record never changes"),
    ("UPDATE table_records SET request_id = 'other'", "a record never changes"),
    ("UPDATE wallet_records SET amount = 1", "a record never changes"),
    ("UPDATE hand_players SET won = won + 1", "a result never changes"),
    ("DELETE FROM hand_records", "nothing is ever deleted"),
    ("DELETE FROM table_records", "nothing is ever deleted"),
    ("DELETE FROM wallet_records", "nothing is ever deleted"),
    ("DELETE FROM hand_players", "nothing is ever deleted"),
    ("DELETE FROM hands", "nothing is ever deleted"),
    ("DELETE FROM tables", "nothing is ever deleted"),
    ("DELETE FROM wallets", "nothing is ever deleted"),
    // Chips move only in a transfer or at the end of a hand.
    ("UPDATE wallets SET balance = balance + 1", "a balance changes by a transfer"),
    ("UPDATE wallets SET balance = balance + 1, seq = seq + 1", "a balance changes by a transfer"),
    ("UPDATE wallets SET player = 'thief'", "a balance changes by a transfer"),
    ("INSERT INTO wallets VALUES ('thief', 1, zeroblob(32), 5)", "a balance changes by a transfer"),
    ("UPDATE tables SET bank = bank + 1, rake = rake + 1", "by a transfer"),
    // Try to apply the table's latest transfer a second time.
    ("UPDATE tables SET bank = bank + 1000, chips2 = chips2 + 1000", "by a transfer"),
    ("UPDATE tables SET bank = bank + 1000, chips2 = chips2 + 1000, bank_seq = bank_seq + 1", "by a transfer"),
    ("UPDATE tables SET chips1 = chips1 - 1, chips2 = chips2 + 1", "chips change seats when a hand ends"),
    ("UPDATE tables SET chips1 = chips1 - 1, rake = rake + 1", "chips change seats when a hand ends"),
    (
        "UPDATE tables SET chips1 = chips1 + 1, hand_open = 0, last_hash = ( \
             SELECT hash FROM hand_records WHERE hand = tables.hand ORDER BY seq DESC LIMIT 1)",
        "no_chip_is_made",
    ),
    ("UPDATE tables SET player1 = NULL", "chips_have_owners"),
    // A transfer must be its wallet's next record, and must use the player's own seat.
    (
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
         VALUES ('p1-of-1', 9, 'a', 'r', 5, zeroblob(32), x'')",
        "the next record of its wallet",
    ),
    (
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes, table_id, table_seq, seat) \
         SELECT 'p1-of-1', 4, 'a', 'r', 5, zeroblob(32), x'', id, 4, 2 FROM tables",
        "the chips of a seat belong to its player",
    ),
    (
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes, table_id, table_seq, seat) \
         SELECT 'p1-of-1', 4, 'a', 'r', 5, zeroblob(32), x'', id, 4, 0 FROM tables",
        "the chips of a seat belong to its player",
    ),
    (
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
         VALUES ('p1-of-1', 4, 'a', 'r', 0, zeroblob(32), x'')",
        "CHECK",
    ),
    (
        "INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
         VALUES ('p1-of-1', 4, 'a', 'r', -101, zeroblob(32), x'')",
        "balance_too_low",
    ),
    // A hand must start with its deck and end with its last record.
    ("INSERT INTO hands SELECT zeroblob(16), id, 4, 0, x'01', x'02' FROM tables", "the next number of a table"),
    ("INSERT INTO hands SELECT zeroblob(16), id, 3, 0, x'01', x'02' FROM tables", "without an open hand"),
    ("UPDATE tables SET hands = 3", "a table gets a hand together with the deck"),
    ("UPDATE tables SET hand = zeroblob(16)", "a table gets a hand together with the deck"),
    ("UPDATE tables SET hand_open = 0", "a hand ends with its last record"),
    ("UPDATE tables SET hand_open = 0, last_hash = zeroblob(32)", "a hand ends with its last record"),
    ("UPDATE hands SET sealed = x'00'", "a deck changes only together with its key"),
    ("UPDATE hands SET key_id = x'00', number = 7 WHERE number = 1", "a deck changes only together with its key"),
    // A table's row must match its latest record.
    ("UPDATE tables SET seq = seq - 1", "a table moves to its next record"),
    ("UPDATE tables SET seq = seq + 1", "a table moves to its next record"),
    ("UPDATE tables SET hash = zeroblob(32)", "a table moves to its next record"),
    ("UPDATE tables SET id = zeroblob(16)", "a table moves to its next record"),
    (
        "INSERT INTO tables (id, seq, hash, small_bet, seat_count, closed) \
         VALUES (zeroblob(16), 1, zeroblob(32), 1, 8, 0)",
        "a table begins with its first record",
    ),
    // IDs and hashes must have their full length, and sequence numbers start at 1.
    ("INSERT INTO hand_records (hand, seq, hash, bytes) VALUES (x'00', 1, zeroblob(32), x'')", "length(hand)"),
    ("INSERT INTO hand_records (hand, seq, hash, bytes) VALUES (zeroblob(16), 1, x'00', x'')", "length(hash)"),
    ("INSERT INTO hand_records (hand, seq, hash, bytes) VALUES (zeroblob(16), 0, zeroblob(32), x'')", "seq >= 1"),
];

#[tokio::test]
async fn sqlite_schema_rejects_damaging_statements() {
    let (_folder, path) = temp_db_path();
    let model = populate(&path).await;
    let mut conn = raw_connection(&path).await;

    for &(sql, rule) in DAMAGING_STATEMENTS {
        match run_sql(&mut conn, sql).await {
            Ok(()) => panic!("accepted: {sql}"),
            Err(error) => assert!(error.contains(rule), "{sql}\n{error}"),
        }
    }
    conn.close().await.expect("closed");

    let store = open_store(&path).await;
    assert_matches_model(&store, &model).await;
    assert_eq!(store.strays(9).await, Ok(vec![]));
}
