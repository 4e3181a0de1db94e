//! Tests that the service is unaffected by a collector that is down, or that accepts connections but never responds.

use std::time::Duration;

use razz_dealer::internal::world::{Stopwatch, World};
use support::command::{ServeProcess, free_address};
use tokio::net::TcpListener;

use super::{play_out, seat_and_deal, serve_with_collector};

/// The time limit for a call.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn unavailable_collector_blocks_neither_calls_nor_shutdown() {
    let silent = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    for collector in [free_address(), silent.local_addr().expect("an address")] {
        let folder = tempfile::tempdir().expect("a folder");
        let mut command = serve_with_collector(&folder.path().join("x.db"), collector);
        // Use a small queue, so that spans overflow it and are dropped.
        command.env("OTEL_TRACES_SAMPLER", "always_on").env("OTEL_BSP_MAX_QUEUE_SIZE", "8");
        let serve = ServeProcess::spawn(command);
        let mut client = serve.client().await;

        let mut table = seat_and_deal(&mut client, 500).await;
        play_out(&mut client, &mut table).await;
        let clock = World::system();
        let begun = clock.now();
        table.get_hand(&mut client, "").await.expect("a hand");
        assert!(clock.now() - begun < i64::try_from(CALL_TIMEOUT.as_micros()).expect("small"));

        drop(client);
        let shutdown = Stopwatch::start();
        assert_eq!(serve.terminate(), Some(0));
        assert!(shutdown.elapsed() < Duration::from_secs(20), "the shutdown has waited for the collector");
    }
}
