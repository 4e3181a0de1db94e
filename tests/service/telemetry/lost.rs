//! Tests that the service is unaffected by a collector that is down, or that accepts connections but never responds.

use std::time::Duration;

use razz_dealer::world::{Stopwatch, World};
use support::command::{Serve, free_address};
use tokio::net::TcpListener;

use super::{dealt, play_out, serve};

/// The time limit for a call.
const CALL: Duration = Duration::from_secs(2);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn without_a_collector_calls_are_answered_and_the_process_ends() {
    let silent = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    for collector in [free_address(), silent.local_addr().expect("an address")] {
        let folder = tempfile::tempdir().expect("a folder");
        let mut command = serve(&folder.path().join("x.db"), collector);
        // Use a small queue, so that spans overflow it and are dropped.
        command.env("OTEL_TRACES_SAMPLER", "always_on").env("OTEL_BSP_MAX_QUEUE_SIZE", "8");
        let serve = Serve::spawn(command);
        let mut client = serve.client().await;
        let mut table = dealt(&mut client, 500).await;
        play_out(&mut client, &mut table).await;
        let clock = World::system();
        let begun = clock.now();
        table.hand(&mut client, "").await.expect("a hand");
        assert!(clock.now() - begun < i64::try_from(CALL.as_micros()).expect("small"));
        drop(client);
        let shutdown = Stopwatch::start();
        assert_eq!(serve.terminate(), Some(0));
        assert!(shutdown.elapsed() < Duration::from_secs(20), "the shutdown has waited for the collector");
    }
}
