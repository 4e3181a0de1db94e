//! Tests suspensions that race with buy-ins at other dealers, or that a crash interrupts.

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqliteConnection};
use support::database::run;
use support::errors::error_info_value;
use support::fleet::{Fleet, count_deadlocks, shut_down};
use support::requests::{TABLE, create, deposit, player, settings, take_seat};
use support::test_dealer::TestDb;
use support::wait::eventually;
use tokio::task::JoinSet;

use super::{error_reason, records, suspend};

support::on_both_stores!(next_dealer_finishes_suspension_interrupted_at_any_step);

const OTHER_TABLE: &str = "0198c0de-0000-7000-8000-0000000000bb";
const BUY_IN: i64 = 200;

async fn open_two_tables(client: &mut Client) {
    for table in [TABLE, OTHER_TABLE] {
        client.tables.create_table(create(table, settings(pb::RulesPreset::Club))).await.expect("a table");
    }
}

async fn buy_in(mut client: Client, table: &str, number: i32) -> String {
    let request = pb::TakeSeatRequest { table_id: table.to_owned(), seat: 0, ..take_seat(number, BUY_IN) };
    error_reason(client.tables.take_seat(request).await)
}

async fn count_seats(client: &mut Client, number: i32) -> usize {
    let request = pb::ListTablesRequest { player_id: player(number), ..Default::default() };
    client.tables.list_tables(request).await.expect("the lobby").into_inner().tables.len()
}

/// A trigger makes the first operation sleep inside its transaction, and the second starts in the meantime.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn concurrent_buy_in_and_suspension_wait_for_each_other() {
    let fleet = Fleet::create().await;
    let mut members = fleet.start_members(2, 45).await;
    let owner = fleet.database.owner_url();
    open_two_tables(&mut members[0].client).await;
    let sleep = "BEGIN PERFORM pg_sleep(0.3); RETURN NULL; END";
    run(&owner, &format!("CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS '{sleep}'")).await;
    let mut observer = PgConnection::connect(&fleet.database.dealer_url()).await.expect("a connection");

    // Each case has a player, the SQL table that the first operation writes, and the error of the second operation.
    for (number, slow, expected) in [(1, "wallet_records", ""), (2, "staff_records", "PLAYER_SUSPENDED")] {
        members[0].deposit(number, BUY_IN).await;
        run(&owner, &format!("CREATE TRIGGER slow AFTER INSERT ON {slow} FOR EACH ROW EXECUTE FUNCTION slow()")).await;
        let start_buy_in = || tokio::spawn(buy_in(members[0].client.clone(), TABLE, number));
        let start_suspension = || {
            let mut client = members[1].client.clone();
            tokio::spawn(async move { error_reason(client.staff.suspend_player(suspend(number)).await) })
        };

        let buys_in_first = slow == "wallet_records";
        let first = if buys_in_first { start_buy_in() } else { start_suspension() };
        eventually("the first one to sleep", async || {
            let sql = "SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'";
            first.is_finished() || !sqlx::query(sql).fetch_all(&mut observer).await.expect("sessions").is_empty()
        })
        .await;
        let second = if buys_in_first { start_suspension() } else { start_buy_in() };

        assert_eq!([first.await.expect("joined"), second.await.expect("joined")], ["", expected], "{slow}");
        assert_eq!(count_seats(&mut members[0].client, number).await, 0, "{slow}");
        run(&owner, &format!("DROP TRIGGER slow ON {slow}")).await;
    }

    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn concurrent_buy_in_cannot_evade_a_suspension() {
    const ROUNDS: i32 = 8;
    const PLAYERS_PER_ROUND: i32 = 3;
    let fleet = Fleet::create().await;
    let mut members = fleet.start_members(2, 45).await;
    open_two_tables(&mut members[0].client).await;

    for round in 0..ROUNDS {
        // Both dealers get a buy-in and the same suspension for each player.
        let numbers = round * PLAYERS_PER_ROUND..(round + 1) * PLAYERS_PER_ROUND;
        let mut calls = JoinSet::new();
        for number in numbers.clone() {
            members[0].deposit(number, 2 * BUY_IN).await;
            let request = suspend(number);
            for (member, table) in members.iter().zip([TABLE, OTHER_TABLE]) {
                let mut client = member.client.clone();
                let request = request.clone();
                calls.spawn(buy_in(client.clone(), table, number));
                calls.spawn(async move {
                    client.staff.suspend_player(request).await.expect("a suspension, or its retry");
                    assert_eq!(count_seats(&mut client, number).await, 0, "at the answer");
                    String::new()
                });
            }
        }
        let outcomes = calls.join_all().await;

        assert!(outcomes.iter().all(|outcome| ["", "PLAYER_SUSPENDED"].contains(&&**outcome)), "{outcomes:?}");
        for number in numbers {
            assert_eq!(members[1].balance(&player(number)).await, 2 * BUY_IN);
        }
    }

    // Each player has one staff record, and the numbers have no gaps.
    let numbers: Vec<i64> = records(&mut members[0].client, "").await.iter().rev().map(|it| it.number).collect();
    assert_eq!(numbers, (1..=i64::from(ROUNDS * PLAYERS_PER_ROUND)).collect::<Vec<_>>());
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}

/// For each of players 1 to 4, the write at which their suspension fails, and the number of seats that they still hold.
/// A wallet's records 4 and 5 are the cash-outs, which follow a deposit and two buy-ins.
const FAILURE_POINTS: [(&str, &str, &str, usize); 4] = [
    ("INSERT", "staff_records", "NEW.subject", 2),
    ("INSERT", "wallet_records", "NEW.seq = 4 AND NEW.player", 2),
    ("INSERT", "wallet_records", "NEW.seq = 5 AND NEW.player", 1),
    ("DELETE", "pending_suspensions", "OLD.player", 0),
];

pub(super) async fn change_schema(db: &TestDb, postgres: String, sqlite: String) {
    if let TestDb::Postgres(_) = db {
        return run(&db.url(), &postgres).await;
    }
    let mut file = SqliteConnection::connect(&db.dealer_url()).await.expect("the file");
    sqlx::raw_sql(AssertSqlSafe(sqlite)).execute(&mut file).await.expect("changed");
    file.close().await.expect("closed");
}

async fn next_dealer_finishes_suspension_interrupted_at_any_step(db: &TestDb) {
    let killed = db.serve();
    let mut client = killed.client().await;
    open_two_tables(&mut client).await;
    let requests = [1, 2, 3, 4].map(suspend);

    // Seat each player at both tables, and let a trigger interrupt their suspension.
    for ((number, (write, table, whose, seats_left)), request) in (1..).zip(FAILURE_POINTS).zip(&requests) {
        client.wallets.deposit(deposit(number, 2 * BUY_IN)).await.expect("chips");
        assert_eq!(
            [buy_in(client.clone(), TABLE, number).await, buy_in(client.clone(), OTHER_TABLE, number).await],
            [""; 2]
        );

        let id = player(number);
        let stop =
            format!("CREATE TRIGGER stop{number} BEFORE {write} ON {table} FOR EACH ROW WHEN ({whose} = '{id}')");
        let postgres = format!("{stop} EXECUTE FUNCTION razz_refuse('stop')");
        change_schema(db, postgres, format!("{stop} BEGIN SELECT RAISE(ABORT, 'stop'); END")).await;

        let status = client.staff.suspend_player(request.clone()).await.expect_err("it is not finished");
        // The suspension is committed with its staff record, before the player leaves any seat.
        let committed = (table != "staff_records").then_some("true");
        assert_eq!(error_info_value(&status, "committed").as_deref(), committed, "{status:?}");
        assert_eq!(count_seats(&mut client, number).await, seats_left, "player {number}");
    }

    killed.kill();
    for (number, (_, table, ..)) in (1..).zip(FAILURE_POINTS) {
        let sql = format!("DROP TRIGGER stop{number}");
        change_schema(db, format!("{sql} ON {table}"), sql).await;
    }
    let next = db.serve();
    let mut client = next.client().await;

    // The next dealer finishes every suspension that has a staff record.
    for number in 2..=4 {
        eventually("free seats, without a retry", async || count_seats(&mut client, number).await == 0).await;
    }
    assert_eq!(count_seats(&mut client, 1).await, 2, "nothing was stored");

    for (number, request) in (1..).zip(requests) {
        client.staff.suspend_player(request).await.expect("a retry");
        assert_eq!(buy_in(client.clone(), TABLE, number).await, "PLAYER_SUSPENDED");
    }
    assert_eq!(records(&mut client, "").await.len(), FAILURE_POINTS.len());
    drop(client);
    assert_eq!(tokio::task::block_in_place(|| next.terminate()), Some(0));
    db.reconcile().await;
}
