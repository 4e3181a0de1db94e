//! A dealer that cannot yet load its state.

use sqlx::{Connection, PgConnection};
use support::command::ServeProcess;
use support::errors::{DATABASE_UNAVAILABLE, assert_error};
use support::fleet::Fleet;
use support::requests::deposit;

use super::{NotifySocket, assert_live_but_not_ready, count_lines, get, serve_command};

async fn lock_staff_records(fleet: &Fleet) -> PgConnection {
    let mut session = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK staff_records").execute(&mut session).await.expect("locked");
    session
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_is_not_ready_and_claims_no_start_until_it_has_loaded_its_state() {
    let fleet = Fleet::create().await;
    let lock = lock_staff_records(&fleet).await;
    let mut command = serve_command(&fleet, &[]);
    let systemd = NotifySocket::attach(&fleet, &mut command);

    let serve = ServeProcess::spawn_until(command, &["starting"]);
    let mut client = serve.client().await;

    assert_live_but_not_ready(&serve, "the dealer is starting").await;
    let refusal = client.wallets.deposit(deposit(1, 5)).await.expect_err("it waits only for some seconds");
    assert_error(&refusal, DATABASE_UNAVAILABLE);
    assert_eq!(count_lines(&serve, "serving"), 0);
    systemd.assert_silent();

    lock.close().await.expect("unlocked");
    systemd.wait_for_start();

    serve.wait_for_log(r#""message":"serving""#);
    assert_eq!(get(serve.addr(), "/readyz").await, (200, "SERVING\n".to_owned()));
    let wallet = client.wallets.deposit(deposit(1, 7)).await.expect("served").into_inner().wallet;
    assert_eq!(wallet.expect("a wallet").balance, 7, "the refused deposit was not booked");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn call_that_arrives_during_the_start_waits_for_it() {
    let fleet = Fleet::create().await;
    let lock = lock_staff_records(&fleet).await;
    let serve = ServeProcess::spawn_until(serve_command(&fleet, &[]), &["starting"]);
    let mut client = serve.client().await;

    let call = tokio::spawn(async move { client.wallets.deposit(deposit(1, 5)).await });
    assert_eq!(get(serve.addr(), "/readyz").await.0, 503);
    assert!(!call.is_finished());
    lock.close().await.expect("unlocked");

    call.await.expect("a task").expect("served");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn starting_dealer_stops_on_sigterm() {
    let fleet = Fleet::create().await;
    let _lock = lock_staff_records(&fleet).await;
    let serve = ServeProcess::spawn_until(serve_command(&fleet, &[]), &["starting"]);

    assert_eq!(serve.terminate(), Some(0));
}
