//! Tests the delivery of the feed to webhooks.

mod clock;
mod crashes;
mod damage;
mod delivery;
mod leases;
mod options;
mod receiver;
mod sizes;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use support::command::ServeProcess;
use support::requests::deposit;

fn webhook_secret(byte: u8) -> String {
    format!("whsec_{}", STANDARD.encode([byte; 32]))
}

/// Adds `count` entries to the log by making deposits.
async fn add_entries(serve: &ServeProcess, count: usize) {
    let mut client = serve.client().await;
    for _ in 0..count {
        client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    }
}
