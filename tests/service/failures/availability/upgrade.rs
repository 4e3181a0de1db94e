//! Simulates an upgrade while dealers are serving: the schema gets a new column, and a newer dealer writes a record
//! with a new field. The current build plays the role of the old dealers.

use prost::Message;
use razz_dealer::internal::record::{ChainedRecord, FORMAT, Stream};
use razz_dealer::internal::store::Store;
use razz_dealer::pb::record as pb;
use sqlx::{Connection, PgConnection};
use support::command::{self, Process};
use support::database::run;
use support::errors::reason;
use support::fleet::{Fleet, stop_unheld};
use support::journal::{self, Records};
use support::payments::Payment;
use support::six_max::{SixMaxTable, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::{TIMEOUT, eventually};
use tonic::Code;

use super::count_records;

const JOURNAL_BYTES_BEFORE_MIGRATION: u64 = 20_000;

/// A simulated migration of the next version, which adds a column and records its schema version.
const NEXT_MIGRATION: &str = "\
    SET lock_timeout = '2s'; ALTER TABLE tables ADD COLUMN mood text NOT NULL DEFAULT 'calm'; \
    INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
        SELECT max(version) + 1, 'next', true, '', 0 FROM _sqlx_migrations";

/// A simulated migration that makes the schema unusable for old dealers.
const BREAKING_MIGRATION: &str = "\
    CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql IMMUTABLE RETURN 1000";

/// An encoded protobuf field that this version does not know: number 99, with the value 1.
const NEW_FIELD: [u8; 3] = [0x98, 0x06, 0x01];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn old_dealers_keep_serving_during_compatible_migration() {
    let fleet = Fleet::create().await;
    let (first, second) = (fleet.serve(), fleet.serve());
    let addrs = format!("{},{}", first.addr(), second.addr());
    let journal_path = fleet.path("journal");
    let path = journal_path.display().to_string();
    let load = ["load", "--connect", &addrs, "--tables", "4", "--hands", "30", "--journal", &path, "--json"];
    let load = Process::start(&load);
    eventually("some load", async || {
        std::fs::metadata(&journal_path).map_or(0, |file| file.len()) >= JOURNAL_BYTES_BEFORE_MIGRATION
    })
    .await;

    run(&fleet.database.owner_url(), NEXT_MIGRATION).await;

    // An old dealer can still start on the new schema, and its `migrate` changes nothing.
    let third = fleet.serve();
    let migrated = command::run(&["migrate", "--database", &fleet.database.owner_url()]);
    assert!(migrated.code == Some(0) && migrated.out.contains("already has version"), "{}", migrated.err);

    let ended = load.finish(TIMEOUT);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    let report: serde_json::Value = serde_json::from_str(&ended.out).expect("a report");
    assert_eq!((&report["retries"], &report["errors"]), (&0.into(), &serde_json::json!({})), "{report}");

    for dealer in [first, second, third] {
        stop_unheld(dealer);
    }
    Records::from_postgres(&fleet.database.owner_url()).await.assert_matches(&journal::read(&journal_path));
    fleet.reconcile().await;

    // In contrast, old commands refuse the schema after an incompatible migration.
    run(&fleet.database.owner_url(), BREAKING_MIGRATION).await;
    for verb in ["reconcile", "migrate"] {
        let refused = command::run(&[verb, "--database", &fleet.database.owner_url()]);
        assert!(refused.code == Some(2) && refused.err.contains("this version knows"), "{verb}: {}", refused.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn nothing_is_written_while_a_dealer_that_would_ignore_it_may_run() {
    let fleet = Fleet::create().await;
    let (url, key) = (fleet.database.owner_url(), fleet.key_file());
    let allow = async |schema: i64| {
        let function = "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN";
        run(&url, &format!("{function} {schema}")).await;
    };
    let with_database = |args: &[&str]| command::run(&[args, &["--database", &url]].concat());

    for schema in [1, 23, 26] {
        allow(schema).await;
        for args in [&["serve", "--listen", "127.0.0.1:0", "--key-file", &key][..], &["recover", "--stop-play"]] {
            let refused = with_database(args);
            assert!(refused.code == Some(2) && refused.err.contains("migrate --finish"), "{args:?}: {}", refused.err);
        }
        assert_eq!(with_database(&["reconcile"]).code, Some(0), "a reader still opens it");
    }

    assert_eq!(with_database(&["migrate", "--finish"]).code, Some(0));
    stop_unheld(fleet.serve());

    // A rolling upgrade from the previous release is still possible.
    allow(27).await;
    let dealer = fleet.serve();
    let mut client = dealer.client().await;
    client.wallets.deposit(support::requests::deposit(1, 5)).await.expect("a deposit");
    let entry = Payment::new(razz_dealer::pb::TransferType::Entry, "player-1", 5);
    let refusal = entry.clone().send(&mut client).await.expect_err("0.9.0 cannot read an entry");
    assert_eq!(support::errors::reason(&refusal), "UPGRADE_NOT_FINISHED");

    assert_eq!(with_database(&["migrate", "--finish"]).code, Some(0));
    entry.send(&mut client).await.expect("an entry");
    drop(client);
    stop_unheld(dealer);
}

/// Appends a table record in a newer format, as a newer dealer would.
async fn add_newer_record(fleet: &Fleet, table: &SixMaxTable) {
    let store = fleet.database.store().await;
    let last = store.table(table.table_id()).await.expect("read").expect("a table").record;
    store.close().await;

    let record = pb::TableRecord::decode(&last.bytes[..]).expect("a record");
    let mut bytes = pb::TableRecord { format: FORMAT + 1, ..record }.encode_to_vec();
    bytes.extend(NEW_FIELD);
    let next = ChainedRecord::next(&Stream::Table(table.table_id()), last.tip(), bytes);

    let mut conn = PgConnection::connect(&fleet.database.dealer_url()).await.expect("the server");
    let sql = "WITH moved AS (UPDATE tables SET seq = seq + 1, hash = $2 WHERE id::text = $1 RETURNING id, seq) \
               INSERT INTO table_records (table_id, seq, actor, request_id, hash, bytes) \
               SELECT id, seq, 'newer', 'newer', $2, $3 FROM moved";
    let added = sqlx::query(sql).bind(&table.id).bind(&next.hash.0[..]).bind(&next.bytes).execute(&mut conn).await;
    assert_eq!(added.expect("added").rows_affected(), 1);
    conn.close().await.expect("closed");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn old_dealer_rejects_calls_that_need_a_newer_record_format() {
    let fleet = Fleet::create().await;
    let member = fleet.start_member(5).await;
    let mut client = member.client.clone();
    let mut tables = [1, 2].map(|number| SixMaxTable::new(number, 20_000, HOUR_MS));
    for table in &mut tables {
        set_up_table(&mut client, table).await;
    }
    add_newer_record(&fleet, &tables[0]).await;
    let before = count_records(&fleet.database.owner_url()).await;

    for request in [tables[0].deal(1), tables[0].add_chips(1, 5), tables[0].leave(2)] {
        let status = request.send(&mut client).await.expect_err("it cannot know what the new field means");
        // `UNAVAILABLE` makes the caller retry, so that it eventually reaches a newer dealer.
        assert_eq!((status.code(), reason(&status).as_str()), (Code::Unavailable, "RECORD_TOO_NEW"), "{status:?}");
    }
    let status = tables[0].get_table(&mut client, "").await.expect_err("nor can it show the table");
    assert_eq!((status.code(), reason(&status).as_str()), (Code::Unavailable, "RECORD_TOO_NEW"), "{status:?}");
    assert_eq!(count_records(&fleet.database.owner_url()).await, before, "nothing was done");

    send_ok(&mut client, &tables[1].deal(1)).await;
    drop(client);
    member.stop().await;
}
