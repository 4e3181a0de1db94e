//! Tests the pages and the queue of the reports that sum transfers. The simulation checks their figures.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::identity::Role;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use sqlx::{Connection as _, PgConnection};
use support::errors::{DATABASE_UNAVAILABLE, assert_error};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::{WithTimeout, eventually};
use tonic::Response;

use super::compare::{timestamp, wait_for_reports};
use super::room::Room;
use crate::identity::auth_server::AuthServer;

support::on_both_stores!(
    later_pages_count_the_hands_that_match_their_transfers: slow,
    books_are_right_or_provisional_while_an_upgrade_rebuilds_them: slow,
);

const DAY: i64 = 86_400_000_000;

async fn later_pages_count_the_hands_that_match_their_transfers(db: &TestDb) {
    let server = TestServer::with_system_clock(db.store().await).await;
    let mut room = Room::open(server.client.clone(), 2).await;
    let start_time = Some(timestamp(World::system().now() - DAY));
    let read_pages = async |tokens: [String; 2]| {
        let mut reports = server.client.reports.clone();
        let books = pb::GetPeriodBooksRequest { start_time, by_day: true, page_size: 1, ..Default::default() };
        let books = pb::GetPeriodBooksRequest { page_token: tokens[0].clone(), ..books };
        let books = reports.get_period_books(books).await.expect("the books").into_inner();

        let own = pb::GetStatementRequest { start_time, by_day: true, page_size: 1, ..Default::default() };
        let own = pb::GetStatementRequest { player_id: "player-1".into(), page_token: tokens[1].clone(), ..own };
        let own = reports.get_statement(own).await.expect("a statement").into_inner();
        ((books.total.expect("a total"), own.total.expect("a total")), [books.next_page_token, own.next_page_token])
    };
    let (_, tokens) = read_pages(Default::default()).await;

    room.play(2).await;
    wait_for_reports(&mut room.client).await;
    let (second_pages, _) = read_pages(tokens.clone()).await;

    let ((books, statement), _) = read_pages(Default::default()).await;
    assert!(books.rake > 0 && statement.result != 0 && !tokens.contains(&String::new()));
    assert_eq!(second_pages, (books, statement));
}

async fn books_are_right_or_provisional_while_an_upgrade_rebuilds_them(db: &TestDb) {
    let server = TestServer::with_system_clock(db.store().await).await;
    let mut room = Room::open(server.client.clone(), 2).await;
    room.play(5).await;
    wait_for_reports(&mut room.client).await;
    // The database's clock can be a little ahead of ours.
    let pause = std::time::Duration::from_millis(100);
    tokio::time::sleep(pause).await;
    let request = pb::GetPeriodBooksRequest { end_time: Some(timestamp(World::system().now())), ..Default::default() };
    tokio::time::sleep(pause).await;
    let read = async || server.client.reports.clone().get_period_books(request.clone()).await.map(Response::into_inner);
    let before = read().await.expect("the books").total;

    // The rows of the hands stay, so this rebuild cannot begin. The books of a past day are then provisional too.
    let past = pb::GetPeriodBooksRequest { end_time: Some(timestamp(DAY)), ..Default::default() };
    let is_past_provisional = async || {
        let books = server.client.reports.clone().get_period_books(past.clone()).await.expect("books").into_inner();
        (books.total.expect("a total").provisional, books.coverage.expect("a coverage").pending_count > 0)
    };
    assert_eq!(is_past_provisional().await, (false, false));
    db.tamper("UPDATE report_cursor SET size = 0, root = substr(root, 1, 0); DELETE FROM report_totals").await;
    assert_eq!(is_past_provisional().await, (true, true));

    // These are the reports of the previous release.
    db.tamper("UPDATE report_cursor SET version = 1").await;
    let rebuilt = eventually("complete books", async || match read().await {
        Ok(books) if books.coverage.is_some_and(|it| it.pending_count == 0) => {
            assert_eq!(books.total, before);
            true
        }
        Ok(books) => {
            assert!(books.total.is_some_and(|total| total.provisional));
            false
        }
        Err(status) => {
            assert_error(&status, DATABASE_UNAVAILABLE);
            false
        }
    });
    tokio::join!(room.play(3), rebuilt);

    assert_eq!(is_past_provisional().await, (false, false));
    assert!(before.is_some_and(|total| total.deposits > 0 && total.rake > 0));
}

/// Returns a page with one player's balance at a time in the future.
async fn read_balance(mut client: Client, token: &str) -> pb::ListBalancesResponse {
    let time = Some(timestamp(50_000 * DAY));
    let request = pb::ListBalancesRequest { time, page_size: 1, page_token: token.to_owned(), ..Default::default() };
    client.reports.list_balances(request).await.expect("a page").into_inner()
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn later_page_of_balances_is_never_older_than_the_first() {
    let db = TestDb::postgres().await;
    let mut one = TestServer::with_system_clock(db.store().await).await;
    let other = TestServer::with_system_clock(db.store().await).await;
    one.deposit(2, 20).await;
    one.deposit(3, 300).await;
    read_balance(other.client.clone(), "").await;

    // Player 3 gets chips before and after the first page, and a new player sorts before that page.
    one.deposit(3, 30).await;
    let token = read_balance(one.client.clone(), "").await.next_page_token;
    one.deposit(3, 3).await;
    one.deposit(1, 10).await;

    // The first dealer has the report of the first page. The other one's is too old, so it reads again.
    for (server, chips) in [(&one, 330), (&other, 333)] {
        let row = read_balance(server.client.clone(), &token).await.balances.remove(0);
        assert_eq!((&*row.player_id, row.total, row.provisional), ("player-3", chips, true));
    }

    let other_time = pb::ListBalancesRequest { time: Some(timestamp(DAY)), page_token: token, ..Default::default() };
    let error = one.client.reports.list_balances(other_time).await.expect_err("another list");
    assert!(error.message().contains("the same list"), "{error}");
}

/// Makes every read of `table` wait until the returned connection is closed.
pub async fn lock_table(db: &TestDb, table: &str) -> PgConnection {
    let mut owner = PgConnection::connect(&db.url()).await.expect("the database");
    sqlx::raw_sql(sqlx::AssertSqlSafe(format!("BEGIN; LOCK {table}"))).execute(&mut owner).await.expect("a lock");
    owner
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn slow_books_take_one_connection_and_let_other_reports_run() {
    let db = TestDb::postgres().await;
    let server = AuthServer::with_store(db.store().await).await;
    let mut platform = server.client(&[Role::Platform], "platform").await;
    wait_for_reports(&mut platform).await;
    let mut lock = lock_table(&db, "report_totals").await;
    let mut count_waiting_reads = async || -> i64 {
        let sql = "SELECT count(*) FROM pg_locks JOIN pg_database ON oid = database AND datname = current_database() \
                   WHERE relation = 'report_totals'::regclass AND mode = 'AccessShareLock' AND NOT granted";
        sqlx::query_scalar(sql).fetch_one(&mut lock).await.expect("a count")
    };

    // Six calls share a caller and a connection with the rake report, and six do not.
    let mut clients = vec![platform.clone(); 6];
    for number in 0..6 {
        clients.push(server.client(&[Role::Auditor], &format!("auditor-{number}")).await);
    }
    let mut calls = tokio::task::JoinSet::new();
    for (number, mut client) in clients.into_iter().enumerate() {
        calls.spawn(async move {
            match number % 3 {
                0 => _ = client.reports.get_books(pb::GetBooksRequest::default()).await.expect("books"),
                1 => _ = client.reports.get_period_books(pb::GetPeriodBooksRequest::default()).await.expect("books"),
                _ => _ = read_balance(client, "").await,
            }
        });
    }
    eventually("a waiting read", async || count_waiting_reads().await > 0).await;

    for _ in 0..5 {
        wait_for_reports(&mut platform).with_timeout("the rake report").await;
        assert_eq!(count_waiting_reads().await, 1);
    }
    lock.close().await.expect("the lock is released");
    assert_eq!(calls.join_all().await.len(), 12);
}
