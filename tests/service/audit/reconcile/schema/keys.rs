//! A dealer refuses to start without a unique key, and prints SQL that repairs it.

use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{RunOutput, ServeProcess, run};
use support::requests::deposit;
use support::test_dealer::TestDb;

use super::{assert_passes, drop_request_key, play, reconcile, run_as_owner, schema_findings};

support::on_both_stores!(
    printed_sql_repairs_each_kind_of_lost_key: slow,
    other_commands_open_a_database_without_a_key,
    key_under_another_name_still_recognises_a_retry,
    payment_that_was_booked_twice_can_be_kept,
);

/// The cases run one after the other, each after the repair of the one before.
const POSTGRES_LOSSES: &[&str] = &[
    "DROP INDEX wallet_requests",
    "DROP INDEX wallet_requests; \
     CREATE INDEX wallet_requests ON wallet_records (player, actor, request_id) WHERE table_id IS NULL",
    "DROP INDEX wallet_requests; \
     CREATE UNIQUE INDEX wallet_requests ON wallet_records (player, actor, request_id, seq) WHERE table_id IS NULL",
    "DROP INDEX wallet_requests; \
     CREATE UNIQUE INDEX wallet_requests ON wallet_records (player, actor, request_id) \
         WHERE table_id IS NULL AND seq < 9",
    "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'wallet_requests'::regclass",
    "UPDATE pg_index SET indisready = false WHERE indexrelid = 'table_requests'::regclass",
    "ALTER TABLE table_records DROP CONSTRAINT table_requests, \
         ADD CONSTRAINT table_requests UNIQUE (table_id, actor, request_id) DEFERRABLE",
    "ALTER TABLE wallet_records DROP CONSTRAINT wallet_records_pkey, \
         ADD CONSTRAINT \"Wider Key\" PRIMARY KEY (player, seq, stored_at)",
    "ALTER TABLE hand_records DROP CONSTRAINT hand_records_pkey; \
     ALTER TABLE ONLY hand_records ADD PRIMARY KEY (hand, seq)",
    "UPDATE pg_index SET indisvalid = false \
     WHERE indexrelid = (SELECT min(inhrelid) FROM pg_inherits WHERE inhparent = 'hands_pkey'::regclass)",
    // The names are taken by objects that the repair must leave alone.
    "DROP INDEX wallet_requests; CREATE TABLE wallet_requests (); \
     ALTER TABLE webhooks DROP CONSTRAINT webhooks_pkey; CREATE INDEX webhooks_pkey ON wallets (balance)",
];

const SQLITE_LOSSES: &[&str] = &[
    "DROP INDEX deposits_by_request; DROP INDEX transfers_by_table",
    "DROP INDEX deposits_by_request; \
     CREATE INDEX deposits_by_request ON wallet_records (player, actor, request_id) WHERE table_id IS NULL",
    "DROP INDEX deposits_by_request; \
     CREATE UNIQUE INDEX deposits_by_request ON wallet_records (player, actor, request_id, seq) WHERE table_id IS NULL",
    "DROP INDEX deposits_by_request; \
     CREATE UNIQUE INDEX deposits_by_request ON wallet_records (player, actor, request_id) \
         WHERE 0 /* WHERE table_id IS NULL */",
    "DROP INDEX deposits_by_request; CREATE TABLE deposits_by_request (note)",
];

/// A copy of a table has none of its keys. The repair restores them, but not the table's definition.
const SQLITE_COPIES: &str = "\
    CREATE TABLE kept AS SELECT * FROM staff_records; DROP TABLE staff_records; \
    CREATE TABLE staff_records AS SELECT * FROM kept";

fn try_to_serve(db: &TestDb) -> RunOutput {
    let url = db.dealer_url();
    let args = ["serve", "--listen", "127.0.0.1:0", "--database", &url];
    match db {
        TestDb::Sqlite(_) => run(&args),
        TestDb::Postgres(fleet) => run(&[&args[..], &["--key-file", &fleet.key_file()]].concat()),
    }
}

/// Asserts that a command has refused the database, and returns the SQL that it printed.
#[track_caller]
fn printed_repair(refusal: &RunOutput) -> String {
    assert!(refusal.code == Some(2) && refusal.err.contains("the schema is not complete"), "{}", refusal.err);
    refusal.err.lines().filter(|line| line.ends_with(';')).collect()
}

/// Pays into the new wallet of player `number` twice, with the same request ID.
pub(super) async fn assert_retried_payment_is_booked_once(serve: &ServeProcess, number: i32) {
    let mut client = serve.client().await;
    let request = deposit(number, 70);

    let first = client.wallets.deposit(request.clone()).await.expect("booked").into_inner();
    let retried = client.wallets.deposit(request.clone()).await.expect("recognised").into_inner();

    let wallet = pb::GetWalletRequest { player_id: request.player_id, ..Default::default() };
    let wallet = client.wallets.get_wallet(wallet).await.expect("a wallet").into_inner().wallet;
    assert_eq!(retried, first);
    assert_eq!(wallet.expect("a wallet").balance, 70);
}

async fn printed_sql_repairs_each_kind_of_lost_key(db: &TestDb) {
    play(db).await;
    let is_sqlite = matches!(db, TestDb::Sqlite(_));

    for loss in if is_sqlite { SQLITE_LOSSES } else { POSTGRES_LOSSES } {
        db.tamper(loss).await;
        let mut findings = schema_findings(&reconcile(&db.dealer_url(), &[]));
        // A partial index that has taken the key's place has a finding of its own.
        findings.retain(|text| !text.starts_with("the index "));
        let repair = printed_repair(&try_to_serve(db));
        if !is_sqlite {
            assert_eq!(printed_repair(&run(&["migrate", "--database", &db.url()])), repair);
        }
        run_as_owner(db, &repair).await;

        assert!(!findings.is_empty() && findings.iter().all(|text| text.contains("Repair it")), "{loss}: {findings:?}");
        assert_passes(&reconcile(&db.dealer_url(), &[]), &repair);
    }
    assert_retried_payment_is_booked_once(&db.serve(), 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn printed_sql_gives_a_copied_sqlite_table_its_keys() {
    let db = TestDb::sqlite();
    play(&db).await;
    db.tamper(SQLITE_COPIES).await;

    let refusal = try_to_serve(&db);
    db.tamper(&printed_repair(&refusal)).await;

    assert!(refusal.err.contains("the primary key of staff_records is missing or disabled (2 in all)"));
    assert_eq!(db.serve().terminate(), Some(0));
}

/// The keys come from the live schema, so this fails if a migration adds one that the dealer does not require.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_postgres_key_is_required_and_restored_as_it_was() {
    let db = TestDb::postgres().await;
    let mut conn = PgConnection::connect(&db.url()).await.expect("the server");
    let sql = "SELECT pg_get_indexdef(indexrelid), indisprimary, coalesce( \
                   (SELECT format('ALTER TABLE %I DROP CONSTRAINT %I CASCADE;', relname, conname) \
                    FROM pg_constraint WHERE conindid = indexrelid AND contype <> 'f'), \
                   format('DROP INDEX %s;', indexrelid::regclass)) \
               FROM pg_index JOIN pg_class ON pg_class.oid = indrelid \
               WHERE indisunique AND relnamespace = 'public'::regnamespace AND NOT relispartition ORDER BY 1";
    let mut list_keys =
        async || sqlx::query_as::<_, (String, bool, String)>(sql).fetch_all(&mut conn).await.expect("the keys");
    let keys = list_keys().await;

    run_as_owner(&db, &keys.iter().map(|(.., drop)| drop.as_str()).collect::<String>()).await;
    run_as_owner(&db, &printed_repair(&try_to_serve(&db))).await;

    assert_eq!(list_keys().await, keys);
}

async fn other_commands_open_a_database_without_a_key(db: &TestDb) {
    play(db).await;
    db.tamper(drop_request_key(db)).await;

    let exported = run(&["export", "--database", &db.dealer_url(), "--format", "json", "--out", "-"]);

    assert!(exported.code == Some(0) && !exported.out.is_empty(), "{}", exported.err);
    if let TestDb::Sqlite(folder) = db {
        let copy = folder.path().join("copy.db");
        let backed_up = run(&["backup", "--database", &db.url(), "--out", &copy.display().to_string()]);
        assert_eq!((backed_up.code, copy.exists()), (Some(1), true), "the copy is kept, and has the finding");
    }
}

async fn key_under_another_name_still_recognises_a_retry(db: &TestDb) {
    play(db).await;
    let create = "CREATE UNIQUE INDEX payments ON wallet_records (player, actor, request_id) where (TABLE_ID is null)";

    db.tamper(&format!("{create}; {}", drop_request_key(db))).await;

    assert_passes(&reconcile(&db.dealer_url(), &[]), create);
    assert_retried_payment_is_booked_once(&db.serve(), 1).await;
}

/// Follows "A unique key is missing" in `docs/operate/restore.md`.
async fn payment_that_was_booked_twice_can_be_kept(db: &TestDb) {
    play(db).await;
    let second_payment = "WHERE player = 'p1-of-2' AND seq = 2";
    let repeat = format!("UPDATE wallet_records SET request_id = 'one' {second_payment}");
    db.tamper(&format!("{}; {repeat}", drop_request_key(db))).await;
    let repair = printed_repair(&try_to_serve(db));

    db.tamper(&format!("UPDATE wallet_records SET request_id = request_id || ' (repeated)' {second_payment}")).await;
    run_as_owner(db, &repair).await;

    let audit = reconcile(&db.dealer_url(), &[]);
    assert!(audit.out.contains("record 2: the request id in its row is one (repeated)"), "{}", audit.out);
    assert_eq!(schema_findings(&audit), [""; 0]);
    assert_retried_payment_is_booked_once(&db.serve(), 1).await;
}
