//! Alterations of a Postgres schema. The owner makes them, unless a case says `RESET ROLE` to become the superuser.

use sqlx::{Connection, PgConnection};
use support::database::{Database, run, url};

use super::{Case, assert_schema_findings, create_played_database, reconcile};

const TABLES: &[Case] = &[
    ("DROP TABLE webhooks", &["the table webhooks is missing"]),
    // The checks at start-up read this table too.
    ("DROP TABLE hand_records", &["the table hand_records is missing"]),
    (
        "ALTER TABLE wallet_records RENAME TO kept; CREATE VIEW wallet_records AS TABLE kept; \
         GRANT SELECT ON wallet_records TO razz_dealer",
        &["wallet_records is a view instead of an ordinary table"],
    ),
    (
        "ALTER TABLE hands RENAME TO kept; CREATE MATERIALIZED VIEW hands AS TABLE kept",
        &["hands is a materialized view instead of a partitioned table"],
    ),
    (
        "RESET ROLE; CREATE FOREIGN DATA WRAPPER unused; CREATE SERVER nowhere FOREIGN DATA WRAPPER unused; \
         DROP TABLE deck_keys; CREATE FOREIGN TABLE deck_keys (key_id bytea, retired boolean) SERVER nowhere",
        &["deck_keys is a foreign table instead of an ordinary table"],
    ),
    ("ALTER TABLE wallet_records SET UNLOGGED", &["the table wallet_records is unlogged"]),
    (
        "DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE %s SET UNLOGGED', min(inhrelid)::regclass) \
             FROM pg_inherits WHERE inhparent = 'hands'::regclass); END $$",
        &["the partition \"public.hands_2*\" of hands is unlogged"],
    ),
    (
        "CREATE TABLE \"a\nchild\" () INHERITS (wallet_records)",
        &[r#"the table wallet_records has the child "public.\"a\nchild\"", whose rows"#],
    ),
    (
        "ALTER TABLE report_rake ENABLE ROW LEVEL SECURITY; \
         CREATE POLICY auditors ON report_rake USING (current_user = 'dealer')",
        &["the table report_rake has row security"],
    ),
    (
        "CREATE RULE quiet AS ON INSERT TO staff_records DO INSTEAD NOTHING",
        &["the table staff_records has a rule, which rewrites statements"],
    ),
    (
        "CREATE FUNCTION fresh() RETURNS trigger LANGUAGE plpgsql AS \
         'BEGIN NEW.request_id := gen_random_uuid(); RETURN NEW; END'; \
         CREATE TRIGGER fresh BEFORE INSERT ON wallet_records FOR EACH ROW EXECUTE FUNCTION fresh()",
        &["the trigger \"fresh\" of wallet_records runs code that comes from no migration"],
    ),
    (
        "CREATE OR REPLACE FUNCTION razz_move_chips() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
        &["the trigger \"move_chips\" of wallet_records runs code that comes from no migration"],
    ),
];

const COLUMNS: &[Case] = &[
    ("ALTER TABLE hand_records DROP bytes", &["the column hand_records.bytes is missing"]),
    (
        "ALTER TABLE wallet_records ALTER stored_at TYPE timestamptz(0)",
        &["the column wallet_records.stored_at is \"timestamp(0) with time zone\" instead of \"timestamp with"],
    ),
    (
        "ALTER TABLE report_rake ALTER rake TYPE integer",
        &["the column report_rake.rake is \"integer\" instead of \"bigint\""],
    ),
    (
        "CREATE DOMAIN public.int8 AS bigint; ALTER TABLE wallet_records ALTER amount TYPE public.int8",
        &[
            "the column wallet_records.amount is \"public.int8\" instead of \"bigint\"",
            "the CHECK constraint \"wallet_records_amount_check\" of wallet_records has a definition",
        ],
    ),
    (
        "ALTER TABLE wallet_records ALTER request_id TYPE text COLLATE \"POSIX\"",
        &["the column wallet_records.request_id is \"text COLLATE *POSIX* instead of \"text\""],
    ),
    (
        "ALTER TABLE report_rake ALTER name TYPE text COLLATE \"default\"",
        &["the column report_rake.name is \"text\" instead of \"text COLLATE"],
    ),
    (
        "ALTER TABLE report_rake DROP rake, ADD rake bigint NOT NULL GENERATED ALWAYS AS (0) STORED",
        &["the column report_rake.rake is \"bigint GENERATED\" instead of \"bigint\""],
    ),
    ("ALTER TABLE wallet_records ALTER amount DROP NOT NULL", &["the column wallet_records.amount can hold NULL"]),
    ("ALTER TABLE hands ADD id uuid", &["the column \"id\" of hands comes from no migration"]),
];

/// The other ways to lose a key are in the tests of `serve`.
const KEYS: &[Case] = &[(
    // The second row makes a query of the audit fail.
    "ALTER TABLE tables DROP CONSTRAINT tables_pkey CASCADE; INSERT INTO tables TABLE tables",
    &["the primary key of tables is missing or disabled"],
)];

const FUNCTIONS: &[Case] = &[
    (
        "CREATE FUNCTION div(numeric, integer) RETURNS numeric RETURN 0",
        &["the function \"public.div(numeric,integer)\" can replace a built-in one"],
    ),
    (
        "CREATE AGGREGATE array_agg(bigint) (sfunc = int8larger, stype = bigint)",
        &["the aggregate \"public.array_agg(bigint)\" can replace a built-in one"],
    ),
    (
        "CREATE OPERATOR + (leftarg = timestamptz, rightarg = timestamptz, function = timestamptz_mi)",
        &["the operator \"public.+(timestamp with time zone,timestamp with time zone)\" can replace"],
    ),
    // An optional argument, or an array of a domain, does not make a function part of an extension.
    (
        "RESET ROLE; CREATE EXTENSION citext; CREATE DOMAIN word AS text; \
         CREATE FUNCTION div(numeric, integer, citext = NULL) RETURNS numeric RETURN 0; \
         CREATE FUNCTION lower(word[]) RETURNS text RETURN ''",
        &["the function \"public.div(numeric,integer,public.citext)\"", "the function \"public.lower(public.word[])\""],
    ),
    // These have the arguments of a built-in function, but also accept others.
    (
        "CREATE FUNCTION div(numeric, numeric = 1) RETURNS numeric RETURN 0; \
         CREATE FUNCTION to_tsvector(regconfig, VARIADIC text[]) RETURNS text RETURN ''",
        &["the function \"public.div(numeric,numeric)\"", "the function \"public.to_tsvector(regconfig,text[])\""],
    ),
    // With these operators, the catalogue would seem to have no functions in `public`, and no children.
    (
        "CREATE FUNCTION never(oid, regnamespace) RETURNS boolean RETURN false; \
         CREATE OPERATOR = (leftarg = oid, rightarg = regnamespace, function = never); \
         CREATE TABLE child () INHERITS (wallets)",
        &["the table wallets has the child \"public.child\"", "the operator \"public.=(oid,regnamespace)\""],
    ),
    (
        "CREATE OR REPLACE FUNCTION razz_leaf_key(leaf bytea) RETURNS bytea IMMUTABLE RETURN substring(leaf FOR 9)",
        &["the function razz_leaf_key has another definition"],
    ),
    // The new body is the same text, but is bound to another function, which has then left `public`.
    (
        "CREATE FUNCTION repeat(text, integer) RETURNS text RETURN '00000000000000000001'; \
         SET search_path = public, pg_catalog; \
         CREATE OR REPLACE FUNCTION razz_first_id(t timestamptz) RETURNS uuid IMMUTABLE RETURN \
             (lpad(to_hex((extract(epoch FROM t) * 1000)::bigint), 12, '0') || repeat('0', 20))::uuid; \
         CREATE SCHEMA other; ALTER FUNCTION public.repeat SET SCHEMA other",
        &["the function razz_first_id has another definition"],
    ),
    // The index lacks the deposits, but the planner now takes it for complete.
    (
        "CREATE FUNCTION keep(amount bigint) RETURNS boolean IMMUTABLE RETURN amount < 0; \
         CREATE INDEX ON wallet_records (stored_at) WHERE keep(amount); \
         CREATE OR REPLACE FUNCTION keep(amount bigint) RETURNS boolean IMMUTABLE RETURN true",
        &[
            "an index or a CHECK constraint of wallet_records calls \"public.keep(bigint)\"",
            "the index \"wallet_records_stored_at_idx\" of wallet_records has a definition",
        ],
    ),
    (
        "CREATE FUNCTION fits(bigint, bigint) RETURNS boolean IMMUTABLE RETURN true; \
         CREATE OPERATOR <?> (leftarg = bigint, rightarg = bigint, function = fits); \
         DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE %s ADD CHECK (won <?> rake) NOT VALID', \
             min(inhrelid)::regclass) FROM pg_inherits WHERE inhparent = 'hand_players'::regclass); END $$",
        &["an index or a CHECK constraint of hand_players calls \"public.fits(bigint,bigint)\""],
    ),
    ("DROP FUNCTION razz_first_id", &["the function razz_first_id is missing"]),
];

/// Postgres 18 marks the column as NOT NULL, although the old rows were not checked.
const SINCE_POSTGRES_18: &[Case] = &[(
    "ALTER TABLE wallet_records ALTER amount DROP NOT NULL; \
     ALTER TABLE wallet_records ADD CONSTRAINT unchecked NOT NULL amount NOT VALID",
    &["the column wallet_records.amount can hold NULL"],
)];

pub(super) async fn check_cases(cases: &[Case]) {
    let database = create_played_database().await;
    for (change, expected) in cases {
        let copy = database.copy().await;
        run(&url(&Database::server_url(), None, copy.name()), &format!("SET ROLE owner; {change}")).await;

        assert_schema_findings(&reconcile(&copy.dealer_url(), &[]), expected, change);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn altered_tables_are_reported() {
    check_cases(&[TABLES, KEYS].concat()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn altered_columns_are_reported() {
    let mut conn = PgConnection::connect(&Database::server_url()).await.expect("the server");
    let sql = "SELECT current_setting('server_version_num')::integer >= 180000";
    let is_18: bool = sqlx::query_scalar(sql).fetch_one(&mut conn).await.expect("a version");

    check_cases(&[COLUMNS, if is_18 { SINCE_POSTGRES_18 } else { &[] }].concat()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn altered_and_shadowing_functions_are_reported() {
    check_cases(FUNCTIONS).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn only_the_first_hundred_differences_are_listed() {
    let database = Database::create().await;
    let columns: Vec<_> = (0..103).map(|number| format!("ADD extra_{number} text")).collect();
    run(&database.owner_url(), &format!("ALTER TABLE webhooks {}", columns.join(", "))).await;

    let output = reconcile(&database.dealer_url(), &[]);

    let expected = [&["the column \"extra_"; 100][..], &["further differences, which are not listed: 3"]].concat();
    assert_schema_findings(&output, &expected, "103 extra columns");
}
