//! Tests a player's home page.

use razz_dealer::client::{Address, Client};
use razz_dealer::identity::Role;
use razz_dealer::pb::RulesPreset;
use support::requests::{TABLE, close_table, create, deposit, player, settings, take_seat};

use super::{Page, folder_with_keys, serve_with_console, token};

#[tokio::test]
async fn home_page_shows_a_closed_table_only_to_its_players() {
    const STACK: i64 = 500;
    let folder = folder_with_keys();
    let (dealer, console) = serve_with_console(&folder, "--token-keys keys.json");
    let [mut platform, mut cashier] = [Role::Platform, Role::Cashier].map(|role| {
        let file = folder.path().join(role.name());
        std::fs::write(&file, token(role, "lobby")).expect("written");
        Client::lazy(Address::from(dealer.addr()).with_token(Some(file)))
    });
    cashier.wallets.deposit(deposit(1, STACK)).await.expect("chips");
    platform.tables.create_table(create(TABLE, settings(RulesPreset::FullTilt))).await.expect("a table");
    platform.tables.take_seat(take_seat(1, STACK)).await.expect("a seat");

    platform.tables.close_table(close_table()).await.expect("a closed table");

    for (number, is_seated) in [(1, true), (2, false)] {
        let mut page = Page::get(console, "/", &token(Role::Player, &player(number))).await;
        let html = page.read_until("</html>").await;
        assert_eq!(html.contains(&format!("/tables/{TABLE}")), is_seated, "{html}");
    }
}
