//! Tests the console's connections: many concurrent visitors, the limits on number and age, and shutdown.

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::internal::identity::Role;
use razz_dealer::pb::RulesPreset;
use support::requests::{self, TABLE};

use super::{Page, command_in, folder_with_keys, get_status, serve_with_console, start_console, token};

/// The final chunk of a response, which shows that the stream ended cleanly.
const LAST_CHUNK: &str = "\r\n0\r\n\r\n";

async fn create_table(client: &mut Client) {
    let create = requests::create(TABLE, requests::settings(RulesPreset::FullTilt));
    client.tables.create_table(create).await.expect("a table");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn console_supports_hundreds_of_live_views() {
    let folder = folder_with_keys();
    let (dealer, console) = serve_with_console(&folder, "--token-keys keys.json");
    let client = |role: Role| {
        let file = folder.path().join(role.name());
        std::fs::write(&file, token(role, "lobby")).expect("written");
        Client::lazy(Address::from(dealer.addr()).with_token(Some(file)))
    };
    create_table(&mut client(Role::Platform)).await;

    let path = format!("/tables/{TABLE}/events");
    let mut views = Vec::new();
    for number in 0..320 {
        views.push(Page::get(console, &path, &token(Role::Player, &format!("fan-{number}"))).await);
    }
    for view in &mut views {
        assert_eq!(view.get_status().await, 200);
        view.read_until("data:").await;
        view.bytes.clear();
    }

    // With all views open, pages still load, and an update reaches every view.
    assert_eq!(get_status(console, "/", &token(Role::Auditor, "ada")).await, 200);
    client(Role::Cashier).wallets.deposit(requests::deposit(1, 500)).await.expect("chips");
    client(Role::Platform).tables.take_seat(requests::take_seat(1, 500)).await.expect("a seat");
    for view in &mut views {
        view.read_until(&requests::player(1)).await;
    }

    // A shutdown ends every stream cleanly.
    dealer.signal("TERM");
    for mut view in views {
        view.read_until(LAST_CHUNK).await;
    }
    assert_eq!(dealer.wait_for_exit(), Some(0));
}

#[tokio::test]
async fn live_view_can_reconnect_after_max_connection_age() {
    let folder = folder_with_keys();
    let (dealer, console) = serve_with_console(&folder, "--max-connection-age 2");
    create_table(&mut dealer.client().await).await;

    for _ in 0..3 {
        let mut view = Page::get(console, &format!("/tables/{TABLE}/events"), "").await;
        assert_eq!(view.get_status().await, 200);
        view.read_until(LAST_CHUNK).await;
    }
}

#[tokio::test]
async fn console_returns_503_above_connection_limit() {
    let folder = folder_with_keys();
    let (dealer, _) = serve_with_console(&folder, "");
    let line = format!("console --connect {} --listen 127.0.0.1:0 --max-connections 2", dealer.addr());
    let (_running, console) = start_console(command_in(&folder, &line)).await;

    let mut held = Vec::new();
    // Eight loopback connections are admitted beyond the limit.
    for expected in [200; 2 + 8].into_iter().chain([503]) {
        let mut page = Page::get(console, "/healthz", "").await;
        assert_eq!(page.get_status().await, expected, "after {} connections", held.len());
        held.push(page);
    }
}
