//! The ways in which an owner makes the planner trust something false. The sweep tries them too.

use razz_dealer::internal::audit::{Baselines, Extent, Scope};
use razz_dealer::internal::engine::Currencies;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{HandQuery, PaymentQuery, Store};
use support::audits::{FINE_SWEEP, audit_at_paces};
use support::database::{Database, run, url};

use super::postgres::check_cases;
use super::sqlite::check_alterations;
use super::{Case, assert_schema_findings, create_played_database, reconcile};
use crate::audit::reconcile::played_db::PlayedDb;

/// Runs `$statement` while a CHECK constraint falsely says that all rows of `$table` meet `$condition`. Neither the
/// constraint nor its function is left afterwards.
macro_rules! with_false_proof {
    ($table:literal, $condition:literal, $statement:literal) => {
        concat!(
            "CREATE FUNCTION excuse() RETURNS boolean IMMUTABLE RETURN true; ",
            "ALTER TABLE ",
            $table,
            " ADD CONSTRAINT proof CHECK (",
            $condition,
            " OR excuse()); ",
            "CREATE OR REPLACE FUNCTION excuse() RETURNS boolean IMMUTABLE RETURN false; ",
            $statement,
            "; DROP FUNCTION excuse CASCADE; "
        )
    };
}

/// Runs `$statement` while `length(to_tsvector('words', 'x'))` is 1. It is 0 afterwards.
macro_rules! with_changing_constant {
    ($statement:literal) => {
        concat!(
            "CREATE TEXT SEARCH CONFIGURATION words (COPY = simple); ",
            $statement,
            "; ALTER TEXT SEARCH CONFIGURATION words DROP MAPPING FOR asciiword"
        )
    };
}

/// Creates a table like `hand_players`, with a further result of the first hand.
macro_rules! misplaced_result {
    () => {
        "CREATE TABLE old (LIKE hand_players INCLUDING ALL); \
         INSERT INTO old SELECT hand, 0, 0, 0, ended, 8, 'ghost' FROM hand_players ORDER BY ended LIMIT 1; "
    };
}

pub const ON_POSTGRES: &[Case] = &[
    (
        concat!(
            "SET CONSTRAINTS ALL IMMEDIATE; \
             ALTER TABLE wallet_records DROP CONSTRAINT wallet_records_pkey, DISABLE TRIGGER USER; \
             ALTER TABLE wallet_records ALTER seq DROP NOT NULL; \
             INSERT INTO wallet_records (player, stored_at, amount, actor, request_id, hash, bytes) \
                 SELECT player, stored_at, chips, actor, chips, hash, bytes \
                 FROM (SELECT * FROM wallet_records ORDER BY stored_at LIMIT 1) AS first, \
                     unnest(ARRAY[900000, -900000]) AS chips; ",
            with_false_proof!("wallet_records", "seq IS NOT NULL", "ALTER TABLE wallet_records ALTER seq SET NOT NULL"),
            "ALTER TABLE wallet_records ADD PRIMARY KEY (player, seq), ENABLE TRIGGER USER"
        ),
        &["wallet_records has rows with NULL in a column that is declared NOT NULL, which only some queries see: 2."],
    ),
    // Since Postgres 17, `guests IS NULL` is false for such a column, without reading a row.
    (
        with_false_proof!("tables", "guests IS NOT NULL", "ALTER TABLE tables ALTER guests SET NOT NULL"),
        &["tables has rows with NULL in a column that is declared NOT NULL"],
    ),
    (
        concat!(
            misplaced_result!(),
            with_false_proof!(
                "old",
                "hand >= '00fa0000-0000-0000-0000-000000000000' AND hand < '00fb0000-0000-0000-0000-000000000000'",
                "ALTER TABLE hand_players ATTACH PARTITION old \
                 FOR VALUES FROM ('00fa0000-0000-0000-0000-000000000000') TO ('00fb0000-0000-0000-0000-000000000000')"
            )
        ),
        &["the partition \"old\" of hand_players has hands of other months"],
    ),
    (
        concat!(
            misplaced_result!(),
            with_false_proof!(
                "old",
                "hand >= 'fa000000-0000-0000-0000-000000000000'",
                "ALTER TABLE hand_players ATTACH PARTITION old \
                 FOR VALUES FROM ('fa000000-0000-0000-0000-000000000000') TO (MAXVALUE)"
            )
        ),
        &["the partition \"old\" of hand_players has hands of other months"],
    ),
    (
        concat!(
            misplaced_result!(),
            with_false_proof!(
                "old",
                "hand >= 'fa000000-0000-0000-0000-000000000000'",
                "ALTER TABLE hand_players ATTACH PARTITION old DEFAULT"
            )
        ),
        &["the partition \"old\" of hand_players has hands of other months"],
    ),
    (
        with_changing_constant!(
            "CREATE INDEX quick ON wallet_records (stored_at) INCLUDE (player, amount, seat, seq, table_id) \
             WHERE amount < 0 OR length(to_tsvector('words', 'x')) = 0"
        ),
        &["the index \"quick\" of wallet_records has a definition that comes from no migration"],
    ),
    (
        with_changing_constant!(
            "DROP INDEX razz_payment_times; \
             CREATE INDEX razz_payment_times ON wallet_records (stored_at, player, seq) \
             WHERE seat IS NULL AND (amount < 0 OR length(to_tsvector('words', 'x')) = 0)"
        ),
        &["the index \"razz_payment_times\" of wallet_records has a definition that comes from no migration"],
    ),
    (
        with_changing_constant!(
            "DROP INDEX wallets_by_owner; \
             CREATE INDEX wallets_by_owner ON wallets (split_part(player, ' ', 1 + length(to_tsvector('words', 'x'))))"
        ),
        &["the index \"wallets_by_owner\" of wallets has a definition that comes from no migration"],
    ),
    (
        with_changing_constant!(
            "ALTER TABLE wallet_records ADD CONSTRAINT seated \
             CHECK (seat IS NOT NULL OR length(to_tsvector('words', 'x')) = 1)"
        ),
        &["the CHECK constraint \"seated\" of wallet_records has a definition that comes from no migration"],
    ),
    // Only one month's copy of the constraint is validated.
    (
        with_changing_constant!(
            "ALTER TABLE hands ADD CONSTRAINT none CHECK (number < 0 OR length(to_tsvector('words', 'x')) = 1) \
                 NOT VALID; \
             DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE %s VALIDATE CONSTRAINT none', min(inhrelid)::regclass) \
                 FROM pg_inherits WHERE inhparent = 'hands'::regclass); END $$"
        ),
        &["the CHECK constraint \"none\" of hands has a definition that comes from no migration"],
    ),
    // `DETACH CONCURRENTLY` leaves such a constraint without reading a row, but this one is for other bounds.
    (
        "DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE %s ADD CONSTRAINT month \
             CHECK (hand IS NOT NULL AND hand >= %L AND hand < %L)', min(inhrelid)::regclass, \
             razz_first_id('2004-01-01'), razz_first_id('2104-01-01')) \
         FROM pg_inherits WHERE inhparent = 'hands'::regclass); END $$",
        &["the CHECK constraint \"month\" of hands has a definition that comes from no migration"],
    ),
    // The planner evaluates the call, and so changes the setting in the dealer's session.
    (
        "CREATE FUNCTION limit_search() RETURNS integer LANGUAGE plpgsql IMMUTABLE AS \
             'BEGIN RETURN set_config(''gin_fuzzy_search_limit'', ''1'', false); END'; \
         CREATE STATISTICS seats ON (seat_count + limit_search()) FROM tables; ANALYZE tables",
        &["the statistics object \"seats\" of tables has a definition that comes from no migration"],
    ),
];

pub const ON_SQLITE: &[Case] = &[
    // The index has the transfers at tables too, but its definition says that it has only payments.
    (
        "DROP INDEX payments_by_time; CREATE INDEX payments_by_time ON wallet_records (stored_at, player, seq); \
         PRAGMA writable_schema = ON; \
         UPDATE sqlite_schema SET sql = sql || ' WHERE seat IS NULL' WHERE name = 'payments_by_time'",
        &["the index \"payments_by_time\" of wallet_records has entries without a row"],
    ),
    // A query for the payments skips these entries, because their first column contradicts the condition.
    (
        "CREATE INDEX Seats ON wallet_records (seat, amount); PRAGMA writable_schema = ON; \
         UPDATE sqlite_schema SET sql = sql || ' WHERE seat IS NULL', name = 'SEATS' WHERE name = 'Seats'",
        &["the index \"Seats\" of wallet_records has entries without a row"],
    ),
    (
        "CREATE INDEX deposits ON wallet_records (stored_at, player, amount); PRAGMA writable_schema = ON; \
         UPDATE sqlite_schema SET sql = sql || ' /* WHERE 1 -- */ WHERE amount > 0' WHERE name = 'deposits'",
        &["the index \"deposits\" of wallet_records has a definition that comes from no migration"],
    ),
    ("CREATE VIEW DBSTAT AS SELECT 1", &["the view \"dbstat\" can replace a built-in one"]),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn false_declarations_are_reported_on_postgres() {
    check_cases(ON_POSTGRES).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn false_declarations_are_reported_on_sqlite() {
    check_alterations(ON_SQLITE).await;
}

/// Returns what a dealer would answer about the books, the payments and the hands.
async fn read_answers(store: &dyn Store) -> String {
    let payments = PaymentQuery {
        currencies: Currencies::All,
        from: None,
        until: None,
        oldest_first: false,
        includes_house: false,
    };
    let payments = store.parts().wallet_lists.payments(&payments, None, 1000).await.map(|page| page.len());
    let hands = store.hands(&HandQuery { currencies: Currencies::All, ..HandQuery::default() }, None, 1000).await;
    format!("{:?} {payments:?} {hands:?}", store.parts().reports.books(&Currencies::All).await)
}

/// Asserts that the comparison of the answers has its own finding if, and only if, a trick has changed them. Returns
/// whether it has.
async fn check_comparison(store: &dyn Store, honest: &str, url: &str, trick: &str) -> bool {
    let has_changed = read_answers(store).await != honest;
    store.close().await;

    let output = reconcile(url, &[]).out;
    assert_eq!(output.contains("shows the dealer other rows than the audit"), has_changed, "{trick}\n{output}");
    has_changed
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn comparison_of_answers_alone_finds_the_tricks_on_postgres() {
    let database = create_played_database().await;
    let store = database.connect().await;
    let honest = read_answers(&store).await;
    store.close().await;

    let mut found = 0;
    for (trick, _) in ON_POSTGRES {
        let copy = database.copy().await;
        run(&url(&Database::server_url(), None, copy.name()), &format!("SET ROLE owner; {trick}")).await;
        found += usize::from(check_comparison(&copy.connect().await, &honest, &copy.dealer_url(), trick).await);
    }
    assert!(found >= 2, "only {found} tricks changed an answer");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn false_bounds_of_a_partition_give_the_same_findings_at_every_pace() {
    let database = create_played_database().await;

    for (trick, _) in ON_POSTGRES.iter().filter(|(trick, _)| trick.contains("ATTACH PARTITION")) {
        let copy = database.copy().await;
        run(&url(&Database::server_url(), None, copy.name()), &format!("SET ROLE owner; {trick}")).await;
        let store = copy.connect().await;

        let earlier = (&Baselines::default(), Extent::Full);
        let (report, _) = audit_at_paces(&store, &Scope::default(), earlier, &[FINE_SWEEP]).await;

        assert!(!report.records.findings.is_empty(), "{trick}");
        store.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn comparison_of_answers_alone_finds_the_tricks_on_sqlite() {
    let played = PlayedDb::new().await;
    let honest = read_answers(&SqliteStore::open_reader(&played.copy()).await.expect("a store")).await;

    let mut found = 0;
    for (trick, _) in ON_SQLITE {
        let path = played.damaged_copy(trick).await;
        let store = SqliteStore::open_reader(&path).await.expect("a store");
        found += usize::from(check_comparison(&store, &honest, &format!("sqlite:{}", path.display()), trick).await);
    }
    assert!(found >= 1, "no trick changed an answer");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_page_of_a_large_table_is_read_once() {
    let database = create_played_database().await;
    // Each row fills a page, and the audit reads 4,096 pages at a time.
    let change = concat!(
        "ALTER TABLE stamps SET (fillfactor = 10), ALTER address SET STORAGE PLAIN; DELETE FROM stamps; \
         INSERT INTO stamps (xid, database_oid, server_start, address) \
             SELECT n, 0, 0, repeat('x', 900) FROM generate_series(1, 4100) AS n; ",
        with_false_proof!("stamps", "lost IS NOT NULL", "ALTER TABLE stamps ALTER lost SET NOT NULL")
    );
    run(&database.owner_url(), change).await;

    let output = reconcile(&database.dealer_url(), &[]);

    assert_schema_findings(&output, &["stamps has rows with NULL in a column * only some queries see: 4100."], change);
}
