//! Ends a slow read whose caller has stopped waiting.
//!
//! Normally its connection is closed, which works behind a pooler too. But while logins fail, a caller could empty the
//! pool that way. The connection is then kept, and another one asks the server to cancel the statement.

use std::time::Duration;

use sqlx::Connection as _;
use tokio::time::{sleep, timeout};

use super::options::{CLIENT_CHECK_INTERVAL, ReadMode, Workload};
use super::pool::{Pool, run_read};
use super::servers::{Deadline, Servers};
use crate::world::Stopwatch;

/// How long the read keeps running. Most reads finish in this time, so their connections can be reused.
const GRACE: Duration = Duration::from_millis(250);

/// Completes when the read's connection is to be closed. `pid` identifies its session.
pub(super) async fn wait_until_due_to_close(pool: &Pool, pid: i32) {
    sleep(GRACE).await;
    let overdue = Stopwatch::start();

    while pool.servers.connect_error().is_some() {
        // Behind a pooler, the session may be another client's by now.
        if !pool.servers.settings.pooler {
            // A separate task, because this future is dropped as soon as the read ends.
            _ = tokio::spawn(cancel_read(pool.without_limits(), pid, overdue)).await;
        }
        sleep(GRACE).await;
    }
}

async fn cancel_read(pool: Pool, pid: i32, overdue: Stopwatch) {
    let Ok(mut borrowed) = pool.borrow_connection(false).await else { return };

    let cancel = sqlx::query(include_str!("sql/cancel.sql")).bind(pid).bind(overdue.elapsed().as_secs_f64());
    let result = run_read(&pool.servers, &mut borrowed.reader.session, cancel, ReadMode::Normal, false).await;
    pool.return_connection(borrowed, result.as_ref().err()).await;
}

/// Waits until the server has ended the closed session. Then tests a login, so that no second connection is closed if
/// this one cannot be replaced.
pub(super) async fn finish_closing(servers: &Servers) {
    sleep(CLIENT_CHECK_INTERVAL).await;

    if let Ok(session) = servers.connect(Workload::Reads, Deadline::after(servers.acquire_timeout())).await {
        _ = timeout(servers.acquire_timeout(), session.conn.close()).await;
    }
}
