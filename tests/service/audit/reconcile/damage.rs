//! Damages an SQLite file in one place at a time, bypassing its triggers and constraints. The audit must report that
//! damage and nothing else.

use razz_dealer::internal::audit::Scope;
use razz_dealer::internal::engine::{TableCommand, TableSettings};
use support::forged_db::{Operation, Step};
use support::model::settings;

use super::owner::DbOwner;
use super::played_db::{EMPTY_TABLE, PlayedDb, TABLE, audit_file, findings_match};

/// An SQL statement, and the prefix of each expected finding. `T` is the table, and `H1` to `H4` are its hands.
type Case = (&'static str, &'static [&'static str]);

/// Damage to the current state of tables.
const TABLES: &[Case] = &[
    (
        "UPDATE tables SET chips1 = chips1 + 1, chips2 = chips2 - 1 WHERE id = :T",
        &["balance: table T: the balance of seat 1 is", "balance: table T: the balance of seat 2 is"],
    ),
    (
        "UPDATE tables SET chips1 = chips1 + 1 WHERE id = :T",
        &["balance: table T: the balance of seat 1 is", "total: wallets have"],
    ),
    ("UPDATE tables SET rake = rake + 1 WHERE id = :T", &["balance: table T: the rake is 1,", "total: wallets have"]),
    ("UPDATE tables SET bank = bank + 1 WHERE id = :T", &["balance: table T: the bank is"]),
    (
        "UPDATE tables SET player1 = 'thief' WHERE id = :T",
        &["record: table T: the player of seat 1 is thief, replay gives p1-of-1"],
    ),
    ("UPDATE tables SET player1 = '' WHERE id = :T", &["record: table T: "]),
    ("UPDATE tables SET hands = 5 WHERE id = :T", &["record: table T: the number of hands is 5, replay gives 4"]),
    (
        "UPDATE tables SET hands = 3 WHERE id = :T",
        &[
            "record: table T: there is a hand 4, but the last one should be 3",
            "record: table T: the latest hand is H4, replay gives H3",
        ],
    ),
    (
        "UPDATE tables SET last_hash = zeroblob(32) WHERE id = :T",
        &["record: table T: the hash of the last hand that is"],
    ),
    (
        "UPDATE tables SET hand_open = 0 WHERE id = :T",
        &["record: hand H4: its end is missing", "record: hand H4: it is not in the log"],
    ),
    ("UPDATE tables SET hash = zeroblob(32) WHERE id = :T", &["record: table T: "]),
    (
        "UPDATE tables SET seq = 6, hash = (SELECT hash FROM table_records WHERE table_id = :T AND seq = 6) \
         WHERE id = :T",
        &[
            "record: table T: there is a record 7, but the last one should be 6",
            "record: table T: there is a transfer 7, but the last one should be 6",
            "balance: table T: the balance of seat 1 is",
            "balance: table T: the bank is",
            "record: table T, record 7: it is missing, but it is in leaf",
        ],
    ),
    (
        "DELETE FROM tables WHERE id <> :T",
        &["stray: records of table", "record: table 0002*, record 1: it is missing, but it is in leaf"],
    ),
];

/// Damage to table records.
const TABLE_RECORDS: &[Case] = &[
    (
        "UPDATE table_records SET bytes = CAST(substr(bytes, 1, 20) || x'07' || substr(bytes, 22) AS BLOB) \
         WHERE seq = 3",
        &["record: table T, record 3: its hash does not match its bytes"],
    ),
    (
        "UPDATE table_records SET bytes = x'' WHERE seq = 3",
        &[
            "record: table T, record 3: its hash does not match its bytes",
            "replay: table T, record 4: the table in it is not the one that its event leads to",
        ],
    ),
    (
        "UPDATE table_records SET hash = zeroblob(32) WHERE seq = 3",
        &[
            "record: table T, record 3: its hash does not match",
            "record: table T, record 4: its hash does not match",
            "record: table T, record 3: it differs from leaf",
        ],
    ),
    (
        "UPDATE table_records SET hash = x'00' WHERE seq = 3",
        &[
            "record: table T: ",
            "record: table T, record 4: it comes after record 2, so 3 is missing",
            "record: table T, record 3: it is missing, but it is in leaf",
        ],
    ),
    (
        "UPDATE table_records SET request_id = 'other' WHERE seq = 3",
        &["record: table T, record 3: the request id in its row is other, replay gives sit 2"],
    ),
    ("UPDATE table_records SET stored_at = stored_at + 4000000 WHERE seq = 3", &[]),
    (
        "UPDATE table_records SET stored_at = stored_at - 9000000 WHERE seq = 3",
        &["time: table T, record 3: its time is 9 s away"],
    ),
    (
        "DELETE FROM table_records WHERE seq = 3",
        &[
            "record: table T, record 4: it comes after record 2, so 3 is missing",
            "record: table T, record 3: it is missing, but it is in leaf",
        ],
    ),
    (
        "DELETE FROM table_records WHERE seq = 7",
        &[
            "record: table T: *the last record of the table is missing",
            "record: table T, record 7: it is missing, but it is in leaf",
        ],
    ),
    (
        "INSERT INTO table_records SELECT table_id, 99, stored_at, actor, 'more', hash, bytes FROM table_records \
         WHERE seq = 3",
        &["record: table T: there is a record 99, but the last one should be 7"],
    ),
];

/// Damage to wallets and their transfers.
const WALLETS: &[Case] = &[
    (
        "UPDATE wallets SET balance = balance - 5 WHERE player = 'p1-of-2'",
        &["balance: wallet of p1-of-2: the balance is 95, replay gives 100", "total: wallets have"],
    ),
    (
        "UPDATE wallets SET seq = 1 WHERE player = 'p1-of-2'",
        &[
            "record: wallet of p1-of-2: the last record is 1 with the hash",
            "balance: wallet of p1-of-2: the balance is 100, replay gives 70",
            "record: wallet of p1-of-2: there is a record 2, but the last one should be 1",
            "record: wallet of p1-of-2, record 2: it is missing, but it is in leaf",
        ],
    ),
    ("UPDATE wallets SET hash = x'00' WHERE player = 'p1-of-2'", &["record: wallet of p1-of-2: "]),
    ("INSERT INTO wallets VALUES ('thief', 0, zeroblob(32), 0)", &["record: wallet of thief: it has no records"]),
    (
        "DELETE FROM wallets WHERE player = 'p1-of-2'",
        &[
            "stray: transfers of p1-of-2: the wallet is missing",
            "total: wallets have",
            "record: wallet of p1-of-2, record 1: it is missing, but it is in leaf",
            "record: wallet of p1-of-2, record 2: it is missing, but it is in leaf",
        ],
    ),
    (
        "UPDATE wallet_records SET bytes = x'00' WHERE player = 'p1-of-2' AND seq = 1",
        &["record: wallet of p1-of-2, record 1: its hash does not match"],
    ),
    (
        "UPDATE wallet_records SET amount = amount + 1 WHERE player = 'p1-of-2' AND seq = 2",
        &[
            "record: wallet of p1-of-2, record 2: the transfer in its row is 31 from outside to p1-of-2",
            "total: wallets have",
        ],
    ),
    (
        "UPDATE wallet_records SET seat = 2 WHERE table_seq = 7",
        &[
            "record: table T, record 7: its transfer is 60 from p1-of-1 to seat 2",
            "record: wallet of p1-of-1, record 4: the transfer in its row is 60 from p1-of-1 to seat 2",
        ],
    ),
    (
        "UPDATE wallet_records SET table_seq = 1 WHERE table_seq = 7",
        &[
            "record: table T, record 1: its transfer is 60 from p1-of-1 to seat 1",
            "record: table T, record 7: its transfer is nothing, replay gives 60 from p1-of-1",
            "record: table T: `bank_seq` in its row is 7, replay gives 6",
            "record: wallet of p1-of-1, record 4: the transfer in its row is 60 from p1-of-1",
        ],
    ),
    (
        "DELETE FROM wallet_records WHERE table_seq = 7",
        &[
            "record: table T, record 7: its transfer is nothing, replay gives 60 from p1-of-1",
            "record: table T: `bank_seq` in its row is 7, replay gives 6",
            "record: wallet of p1-of-1: the last record is 4 with the hash",
            "balance: wallet of p1-of-1: the balance is 40, replay gives 100",
            "record: wallet of p1-of-1, record 4: it is missing, but it is in leaf",
        ],
    ),
];

/// Damage to hands, their decks and their results.
const HANDS: &[Case] = &[
    (
        "UPDATE hand_records SET bytes = CAST(substr(bytes, 1, 20) || x'07' || substr(bytes, 22) AS BLOB) \
         WHERE hand = :H2 AND seq = 5",
        &["record: hand H2, record 5: its hash does not match"],
    ),
    (
        "UPDATE hand_records SET bytes = x'' WHERE hand = :H2 AND seq = 1",
        &["record: hand H2, record 1: its hash does not"],
    ),
    (
        "UPDATE hand_records SET stored_at = stored_at - 60000000 WHERE hand = :H2 AND seq = 5",
        &["time: hand H2, record 5: its time is 60 s away"],
    ),
    (
        "DELETE FROM hand_records WHERE hand = :H2 AND seq = 5",
        &["record: hand H2, record 6: it comes after record 4, so 5 is missing"],
    ),
    (
        "DELETE FROM hand_records WHERE hand = :H2 AND seq = (SELECT max(seq) FROM hand_records WHERE hand = :H2)",
        &[
            "record: hand H2: its end is missing",
            "record: hand H3, record 1: it does not continue the chain",
            "record: hand H2: it differs from leaf",
        ],
    ),
    (
        "DELETE FROM hand_records WHERE hand = :H2",
        &[
            "record: hand H2: it has no records",
            "record: hand H3, record 1: it does not continue the chain",
            "record: hand H2: it is missing, but it is in leaf",
        ],
    ),
    (
        "DELETE FROM hands WHERE hand = :H4",
        &[
            "record: table T: the number of hands is 4, replay gives 3",
            "record: table T: the latest hand is H4, replay gives H3",
            "stray: records of hand H4: the hand is missing",
        ],
    ),
    (
        "UPDATE hands SET sealed = zeroblob(142) WHERE hand = :H2",
        &["deck: hand H2: its deck cannot be read: it has layout 0"],
    ),
    (
        "UPDATE hands SET key_id = zeroblob(16) WHERE hand = :H2",
        &["deck: hand H2: its deck cannot be read: it is encrypted with key"],
    ),
    ("UPDATE hand_players SET won = won + 1 WHERE hand = :H2 AND seat = 1", &["record: hand H2: the result is"]),
    (
        "DELETE FROM hand_players WHERE hand = :H2 AND seat = 1",
        &["record: hand H2: the result is nothing, replay gives"],
    ),
    (
        "INSERT INTO hand_players \
            SELECT :H4, seat, player, put_in, won, rake, ended FROM hand_players WHERE hand = :H2",
        &[
            "record: table T: the latest hand is open, but it has an end",
            "record: hand H4: `ended` in its results is 2, but the hand before has 3",
            "record: database: `ended` is 2 for both",
        ],
    ),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn each_kind_of_damage_gives_exactly_its_findings() {
    let played = PlayedDb::new().await;
    for only in [None, Some(TABLE), Some(EMPTY_TABLE)] {
        assert_eq!(audit_file(&played.copy(), only).await.findings, []);
    }

    for (change, expected) in [TABLES, TABLE_RECORDS, WALLETS, HANDS].concat() {
        let path = played.damaged_copy(change).await;
        let findings = played.names.describe(&audit_file(&path, None).await.findings);
        assert!(findings_match(&findings, expected), "{change}\nleads to {findings:#?}\nand not to {expected:#?}");
    }
}

/// Damage to the columns by which tables, records and hands are looked up. Each case changes several at once.
const LOOKUP_COLUMNS: &[Case] = &[
    (
        "UPDATE tables SET small_bet = 1, seat_count = 5, closed = 1, leaving = 1, frees_seats = 1, guests = 'x', \
         deal_after = 9, created_at = 0, bank_seq = 1 WHERE id = :T; \
         UPDATE tables SET deal_after = 9, hand_open = 1 WHERE id <> :T; \
         INSERT INTO table_records SELECT table_id, 0, stored_at, actor, 'more', hash, bytes FROM table_records \
         WHERE seq = 3",
        &[
            "record: table T: `small_bet` in its row is 1, replay gives 10",
            "record: table T: `seat_count` in its row is 5, replay gives 8",
            "record: table T: `closed` in its row is true, replay gives false",
            "record: table T: `leaving` in its row is true, replay gives false",
            "record: table T: `frees_seats` in its row is true, replay gives false",
            "record: table T: `guests` in its row is \"x\", replay gives nothing",
            "record: table T: `deal_after` in its row is 9, replay gives nothing",
            "time: table T: its time is * s away",
            "record: table T: `bank_seq` in its row is 1, replay gives 7",
            "record: table T: there is a record 0, but the first one should be 1",
            "record: table 0002*: `deal_after` in its row is 9, replay gives nothing",
            "record: table 0002*: `hand_open` or `wake_after` is set in its row, but it has no hand",
        ],
    ),
    (
        "INSERT INTO hands SELECT zeroblob(16), :T, 0, 0, key_id, sealed FROM hands LIMIT 1; \
         UPDATE hand_players SET ended = 0 WHERE hand = :H1; \
         UPDATE hand_players SET ended = 9 WHERE hand = :H2 AND seat = 2; \
         UPDATE hand_players SET ended = 2 WHERE hand = :H3; \
         UPDATE hands SET wake_after = 0 WHERE hand = :H4",
        &[
            "record: table T hand 0 *: it has number 0, but hands count from 1",
            "record: hand H1: `ended` in its results is 0, but exports begin at 1",
            "record: hand H2: `ended` in its results is 2, but also 9",
            "record: hand H3: `ended` in its results is 2, but the hand before has 2",
            "record: hand H4: its `wake_after` is 0,",
            "record: database: `ended` is 2 for both",
        ],
    ),
    (
        "UPDATE table_records SET actor = CAST(x'ff' AS TEXT) WHERE seq = 7; \
         UPDATE table_records SET table_id = zeroblob(16) WHERE table_id <> :T",
        &[
            "record: table T: *utf-8",
            "record: table T: the last record is 7 with the hash *, replay gives 6 with the hash",
            "balance: table T: the balance of seat 1 is",
            "balance: table T: the bank is",
            "record: table 0002*the last record of the table is missing",
            "stray: records of table 0000*: the table is missing",
            "record: table T, record 7: it is missing, but it is in leaf",
            "record: table 0002*, record 1: it is missing, but it is in leaf",
        ],
    ),
    // The copy of `hands` lacks the constraint that makes the numbers unique, as the table does on Postgres.
    (
        "CREATE TABLE copy AS SELECT * FROM hands; DROP TABLE hands; ALTER TABLE copy RENAME TO hands; \
         INSERT INTO hands SELECT randomblob(16), :T, 9, 0, key_id, sealed FROM hands LIMIT 2",
        &[
            "record: database: the schema is not as expected: the table hands has another definition",
            "record: database: the schema is not as expected: the primary key of hands is missing",
            "record: database: the schema is not as expected: the unique key (table_id, number) of hands is missing",
            "record: table T: there is a hand 9, but the last one should be 4",
            "record: table T hand 9 *: another hand has the same number",
        ],
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn each_damaged_lookup_column_has_its_own_finding() {
    let played = PlayedDb::new().await;

    for (change, expected) in LOOKUP_COLUMNS {
        let path = played.damaged_copy(change).await;
        let findings = played.names.describe(&audit_file(&path, None).await.findings);

        assert!(findings_match(&findings, expected), "{change}\nleads to {findings:#?}\nand not to {expected:#?}");
    }
}

/// Without its `deal_after`, no other dealer would take the table over.
#[tokio::test]
async fn erased_deal_after_is_a_finding() {
    let mut owner = DbOwner::sqlite().await;
    let automatic = TableSettings { deal_after_ms: Some(3_000), ..settings().into() };
    let books = owner.books(&[
        Step { id: 0, operation: Operation::Create(1) },
        Step { id: 1, operation: Operation::Change(1, TableCommand::ChangeSettings(automatic)) },
    ]);
    owner.write(&books, &books, &books).await;
    owner.run("UPDATE tables SET deal_after = NULL").await;

    let report = owner.audit(&Scope::default()).await;

    let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
    assert!(findings_match(&findings, &["*`deal_after` in its row is nothing, replay gives 3000"]), "{findings:#?}");
}

/// Damages two hands, their table, another table and two wallets, all at once.
#[tokio::test(flavor = "multi_thread")]
async fn every_damaged_row_is_reported_in_a_single_audit() {
    let played = PlayedDb::new().await;
    let changes = "UPDATE hand_records SET bytes = x'' WHERE hand = :H1 AND seq = 1; \
                   UPDATE hand_records SET hash = zeroblob(32) WHERE hand = :H2 AND seq = 9; \
                   UPDATE table_records SET request_id = 'other' WHERE seq = 6; \
                   UPDATE tables SET chips1 = chips1 + 1, chips2 = chips2 - 1 WHERE id = :T; \
                   UPDATE tables SET player1 = '' WHERE id <> :T; \
                   UPDATE wallets SET hash = x'00' WHERE player = 'house'; \
                   UPDATE wallets SET balance = balance + 1 WHERE player = 'p1-of-2'";
    let path = played.damaged_copy(changes).await;

    let findings = played.names.describe(&audit_file(&path, None).await.findings);

    let expected = [
        "record: hand H1, record 1: ",
        "record: hand H2, record 9: ",
        "record: table T, record 6: the request id",
        "balance: table T: the balance of seat 1 is",
        "balance: table T: the balance of seat 2 is",
        "record: table 0002",
        "record: wallet of house: ",
        "balance: wallet of p1-of-2: ",
        "total: ",
    ];
    assert!(findings_match(&findings, &expected), "{findings:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn single_table_audit_ignores_damage_at_other_tables() {
    let played = PlayedDb::new().await;
    let path = played.damaged_copy("UPDATE tables SET bank = 7 WHERE id = :T").await;

    assert_eq!(audit_file(&path, Some(EMPTY_TABLE)).await.findings, []);
    let findings = played.names.describe(&audit_file(&path, Some(TABLE)).await.findings);
    assert!(findings_match(&findings, &["balance: table T: the bank is 7"]), "{findings:?}");
}
