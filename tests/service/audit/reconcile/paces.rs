//! Tests that an audit finds the same at every pace, and that it reads each hand once.

use std::sync::Arc;

use razz_dealer::internal::audit::{AuditResult, Baselines, Extent, Pace, Scope, check};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::store::Store;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::audits::{FINE_SWEEP, audit_at_paces};
use support::database::{Database, url};
use support::model::Model;
use support::test_dealer::sealing_key;
use support::test_server::TestServer;

use super::incremental::{assert_clean_audit, hash_log};
use crate::reports::compare::wait_for_reports;

/// The hands of the three tables. The first has more than a page of hands, and of its own records more than a replay in
/// a sweep reads at once.
const HANDS: [u64; 3] = [112, 20, 4];

/// A condition for the rows of the first table, and for its hands with the numbers 60 and 100.
const PLACEHOLDERS: [(&str, &str); 3] = [
    (":60", "hand = (SELECT hand FROM hands WHERE table_id = :T AND number = 60)"),
    (":100", "hand = (SELECT hand FROM hands WHERE table_id = :T AND number = 100)"),
    (":T", "'00010707-0707-0707-0707-070707070707'"),
];

const CHANGED_TABLES: [&str; 7] =
    ["hands", "hand_records", "hand_players", "tables", "table_records", "tlog_leaves", "report_hands"];

const DAMAGE: [&str; 27] = [
    "UPDATE hand_records SET bytes = bytes || '\\x00' WHERE :60 AND seq = 2",
    "UPDATE hand_records SET stored_at = stored_at - interval '1 hour' WHERE :60 AND seq = 2",
    "UPDATE hand_records SET stored_at = stored_at + interval '6 seconds' WHERE seq = 1",
    "UPDATE hand_records SET seq = -1 WHERE :60 AND seq = 2",
    "DELETE FROM hand_records WHERE :60",
    "DELETE FROM hand_records WHERE :60 AND seq = 1",
    "DELETE FROM hand_players WHERE :60",
    "UPDATE hand_players SET won = won + 1 WHERE :60 OR :100",
    "UPDATE hand_players SET player = '' WHERE :60",
    "UPDATE hand_players SET ended = 1 WHERE :60",
    "UPDATE hand_players SET ended = ended + 1000 WHERE :60 AND seat = 1",
    "DELETE FROM hands WHERE :60",
    "UPDATE hands SET number = 61 WHERE :60",
    "UPDATE hands SET number = 101 WHERE :100",
    "UPDATE hands SET number = 0 WHERE :60",
    "UPDATE hands SET number = -1 WHERE :60",
    "UPDATE hands SET number = 121 - number WHERE table_id = :T AND number IN (21, 100)",
    "UPDATE hands SET table_id = gen_random_uuid() WHERE :60",
    "UPDATE hands SET sealed = '' WHERE :60 OR :100",
    "UPDATE hands SET key_id = '' WHERE :60; UPDATE hand_players SET won = won + 1 WHERE :100",
    "UPDATE tables SET hands = 30 WHERE id = :T",
    "UPDATE tables SET hand = (SELECT hand FROM hands WHERE :60), wake_after = 7 WHERE id = :T",
    "UPDATE tables SET (seq, hash) = (SELECT seq, hash FROM table_records WHERE table_id = :T AND seq = 4) \
     WHERE id = :T",
    "DELETE FROM tables WHERE id = :T",
    "DELETE FROM table_records WHERE table_id = :T AND seq IN (1, 50)",
    "DELETE FROM tlog_leaves WHERE n = 100",
    "DELETE FROM report_hands WHERE number = 61; UPDATE hand_players SET won = won + 1 WHERE :60",
];

struct Room {
    database: Database,
    owner: PgConnection,
    /// The resume points after the first ten hands of each table.
    early: Baselines,
}

impl Room {
    /// The tables take turns, and the first one's last hand stays open.
    async fn new() -> Room {
        let database = Database::create().await;
        let shared: Arc<dyn Store> = database.store().await;
        let store = &*shared;
        let mut tables = Vec::new();
        for number in 1..=3 {
            tables.push(Model::with_players(store, number, &[1_000_000; 2]).await);
        }

        let mut early = Baselines::default();
        for number in 1..=HANDS[0] {
            for (model, _) in tables.iter_mut().zip(HANDS).filter(|(_, hands)| number <= *hands) {
                model.commit(store, model.deal("deal")).await.expect("dealt");
                if number % 2 == 0 {
                    let request = number.to_string();
                    model.commit(store, model.deposit(1, &request, 10)).await.expect("deposited");
                    model.commit(store, model.add_chips(1, &request, 10)).await.expect("added");
                }
                if number % 10 == 0 {
                    model.play_out(store).await;
                    model.commit(store, model.settle("settle")).await.expect("settled");
                } else if number < HANDS[0] {
                    model.commit(store, model.void("void")).await.expect("voided");
                }
            }
            if number == 10 {
                hash_log(&shared).await;
                early = assert_clean_audit(store, &Baselines::default(), Extent::Full).await;
            }
        }

        hash_log(&shared).await;
        let mut server = TestServer::with_store(Arc::clone(&shared)).await;
        wait_for_reports(&mut server.client).await;
        server.stop_server().await;
        store.close().await;

        let owner = PgConnection::connect(&url(&Database::server_url(), None, database.name())).await;
        let mut room = Room { database, owner: owner.expect("a connection"), early };
        room.run("SET session_replication_role = replica").await;
        room
    }

    async fn run(&mut self, sql: &str) {
        let sql = PLACEHOLDERS.iter().fold(sql.to_owned(), |sql, (name, text)| sql.replace(name, text));
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut self.owner).await.expect("the statement runs");
    }

    /// Returns how many hand records all ended sessions have read through an index, and how many there are.
    async fn count_record_reads(&mut self) -> (i64, i64) {
        let others = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND usename <> user";
        support::wait::eventually("the end of the sessions", async || {
            sqlx::query_scalar::<_, i64>(others).fetch_one(&mut self.owner).await.expect("a count") == 0
        })
        .await;

        let reads = "SELECT sum(idx_tup_read)::bigint, (SELECT count(*) FROM hand_records) FROM pg_stat_user_indexes \
                     WHERE relname LIKE 'hand\\_records%'";
        sqlx::query_as(reads).fetch_one(&mut self.owner).await.expect("the statistics")
    }
}

/// `tests/run --long` tries all kinds of damage.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_pace_finds_the_same_damage() {
    let mut room = Room::new().await;
    let store = room.database.connect().await;
    let with_keys = Scope { keys: Some(sealing_key(1).into()), ..Scope::default() };
    let without_right_key = Scope { keys: Some(sealing_key(2).into()), require_all_decks: true, ..Scope::default() };
    let scopes = [Scope::default(), with_keys, without_right_key];
    let paces = [Pace { threads: 2, ..Pace::default() }, FINE_SWEEP];
    let (early, mut dice) = (room.early.clone(), Dice::new(133, 0));

    let mut intact = Vec::new();
    for scope in &scopes {
        intact.push(audit_at_paces(&store, scope, (&early, Extent::Full), &paces).await.0);
    }
    assert_eq!(AuditResult::from(intact[0].clone()).findings, []);
    room.run(&CHANGED_TABLES.map(|table| format!("CREATE TEMP TABLE kept_{table} AS TABLE {table};")).concat()).await;

    let mut cases = DAMAGE;
    dice.shuffle(&mut cases);
    for (case, damage) in cases.into_iter().take(support::sample::size("RAZZ_DAMAGED_ROOMS", 6, 6)).enumerate() {
        println!("{damage}");
        room.run(damage).await;
        let (scope, intact) = (&scopes[case % scopes.len()], &intact[case % scopes.len()]);

        let (full, result) = audit_at_paces(&store, scope, (&early, Extent::Full), &paces).await;
        assert!(result.is_ok() && full != *intact, "{result:?}");
        assert!(audit_at_paces(&store, scope, (&early, Extent::New), &paces).await.1.is_ok());

        let undo = |table| format!("DELETE FROM {table}; INSERT INTO {table} TABLE kept_{table};");
        room.run(&CHANGED_TABLES.map(undo).concat()).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn full_audit_reads_each_record_once_despite_a_finding() {
    let mut room = Room::new().await;
    room.run("UPDATE hand_players SET won = won + 1 WHERE :60; SELECT pg_stat_force_next_flush()").await;
    let (before, records) = room.count_record_reads().await;

    let store = room.database.connect().await;
    let scope = Scope { pace: Pace { small_table: 0, ..Pace::default() }, ..Scope::default() };
    let (report, result) = check(&store, &scope, &mut |_| {}).await;
    store.close().await;
    drop(store);

    result.expect("a whole audit");
    assert!(!report.records.findings.is_empty() && report.coverage.report_leaves.is_some(), "{report:#?}");
    let read = room.count_record_reads().await.0 - before;
    // The latest hand of each table, and the one with the finding, are read again.
    assert!((records..records * 3 / 2).contains(&read), "{read} reads of {records} records");
}
