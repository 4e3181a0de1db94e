//! Tests the dealer's telemetry: traces, metrics and logs sent to a collector, Prometheus metrics, and log lines.

mod collector_down;
pub mod currencies;
mod full_pipe;
mod http;
mod log_lines;
mod on_call;
pub mod prometheus;
mod signed_log;
mod tls;
mod trace;
mod variables;

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use support::command::command;
use support::six_max::{NO_DELAY, SixMaxTable, decode_view};

/// Builds a `serve` command that uses `database` and exports its telemetry to `collector`.
fn serve_with_collector(database: &Path, collector: SocketAddr) -> Command {
    let url = format!("sqlite:{}", database.display());
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"]);
    serve.env("OTEL_EXPORTER_OTLP_ENDPOINT", format!("http://{collector}"));
    serve
}

/// Seats six players at a new table, and deals the first hand.
async fn seat_and_deal(client: &mut Client, chips: i64) -> SixMaxTable {
    let mut table = SixMaxTable::new(1, chips, NO_DELAY);
    for request in table.setup_requests() {
        request.send(client).await.expect("seated");
    }
    table.deal(1).send(client).await.expect("dealt");
    table
}

/// Plays the hand to its end.
async fn play_out(client: &mut Client, table: &mut SixMaxTable) {
    let mut bots = Bots::new(3);
    let mut hand = table.get_hand(client, "").await.expect("a hand");
    while let Some((_, action)) = bots.choose(&decode_view(&hand)) {
        let act = table.act(&hand, action, "");
        hand = act.send(client).await.expect("a legal action").hand.expect("a hand");
    }
}
