//! Webhooks.

mod delivery;
mod kills;
mod leases;
mod options;
mod receiver;

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use support::command::Serve;
use support::requests::deposit;

/// Longer than any wait on a busy machine.
const PATIENCE: Duration = Duration::from_mins(1);

fn secret(byte: u8) -> String {
    format!("whsec_{}", STANDARD.encode([byte; 32]))
}

/// Adds one entry for each deposit.
async fn add_entries(serve: &Serve, count: usize) {
    let mut client = serve.client().await;
    for _ in 0..count {
        client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    }
}

async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(PATIENCE, wait).await.expect(what);
}
