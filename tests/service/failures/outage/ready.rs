//! Tests that readiness reflects whether the database responds, and liveness whether the process is working.

use support::command;
use support::wait::eventually;
use tokio::task::block_in_place;

use super::{LONG_TIMEOUTS, RelayedServer};

const EXIT_HEALTHY: i32 = 0;
const EXIT_UNAVAILABLE: i32 = 3;

/// Needs spare CPU time, because `razz-dealer health` waits only two seconds for a response.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn dealer_without_database_is_alive_but_not_ready() {
    let server = RelayedServer::with_options(&LONG_TIMEOUTS).await;
    let addr = server.serve.addr().to_string();
    let ready = || block_in_place(|| command::run(&["health", "--connect", &addr]).code);
    let live = || block_in_place(|| command::run(&["health", "--live", "--connect", &addr]).code);
    assert_eq!((ready(), live()), (Some(EXIT_HEALTHY), Some(EXIT_HEALTHY)));

    for (is_reachable, expected) in [(false, Some(EXIT_UNAVAILABLE)), (true, Some(EXIT_HEALTHY))] {
        if is_reachable {
            server.relay.restore();
        } else {
            server.relay.cut();
        }
        // Readiness changes only after several checks, because a single failure may just be a lost connection.
        eventually("a change of readiness", async || ready() == expected).await;
        assert_eq!((ready(), live()), (expected, Some(EXIT_HEALTHY)), "reachable: {is_reachable}");
    }

    Box::pin(server.finish()).await;
}
