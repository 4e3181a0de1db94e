//! Tests the console's connections: many concurrent visitors, the limits on number and age, and shutdown.

use razz_dealer::client::{Address, Client};
use razz_dealer::identity::Role;
use razz_dealer::pb::RulesPreset;
use support::requests::{self, TABLE};

use super::{Page, folder, in_folder, serve, start, status, token};

/// The final chunk of a response, which shows that the stream ended cleanly.
const LAST_CHUNK: &str = "\r\n0\r\n\r\n";

async fn create_table(client: &mut Client) {
    let create = requests::create(TABLE, requests::settings(RulesPreset::FullTilt));
    client.tables.create_table(create).await.expect("a table");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn hundreds_of_players_watch_until_the_dealer_stops() {
    let folder = folder();
    let (dealer, console) = serve(&folder, "--token-keys keys.json");
    let client = |role: Role| {
        let file = folder.path().join(role.name());
        std::fs::write(&file, token(role, "lobby")).expect("written");
        Client::lazy(Address::from(dealer.addr()).with_token(Some(file)))
    };
    create_table(&mut client(Role::Platform)).await;
    let (path, mut views) = (format!("/tables/{TABLE}/events"), Vec::new());
    for number in 0..320 {
        views.push(Page::get(console, &path, &token(Role::Player, &format!("fan-{number}"))).await);
    }
    for view in &mut views {
        assert_eq!(view.status().await, 200);
        view.read_until("data:").await;
        view.bytes.clear();
    }
    assert_eq!(status(console, "/", &token(Role::Auditor, "ada")).await, 200);
    client(Role::Cashier).wallets.deposit(requests::deposit(1, 500)).await.expect("chips");
    client(Role::Platform).tables.take_seat(requests::take_seat(1, 500)).await.expect("a seat");
    for view in &mut views {
        view.read_until(&requests::player(1)).await;
    }
    dealer.signal("TERM");
    for mut view in views {
        view.read_until(LAST_CHUNK).await;
    }
    assert_eq!(dealer.ended(), Some(0));
}

#[tokio::test]
async fn a_live_view_can_go_on_when_the_dealer_closes_an_old_connection() {
    let folder = folder();
    let (dealer, console) = serve(&folder, "--max-connection-age 2");
    create_table(&mut dealer.client().await).await;
    for _ in 0..3 {
        let mut view = Page::get(console, &format!("/tables/{TABLE}/events"), "").await;
        assert_eq!(view.status().await, 200);
        view.read_until(LAST_CHUNK).await;
    }
}

#[tokio::test]
async fn a_full_console_refuses_newcomers() {
    let folder = folder();
    let (dealer, _) = serve(&folder, "");
    let line = format!("console --connect {} --listen 127.0.0.1:0 --max-connections 2", dealer.addr());
    let (_running, console) = start(in_folder(&folder, &line)).await;
    let mut held = Vec::new();
    // Eight loopback connections are admitted beyond the limit.
    for expected in [200; 2 + 8].into_iter().chain([503]) {
        let mut page = Page::get(console, "/healthz", "").await;
        assert_eq!(page.status().await, expected, "after {} connections", held.len());
        held.push(page);
    }
}
