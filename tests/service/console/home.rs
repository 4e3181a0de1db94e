//! Tests a player's home page.

use razz_dealer::internal::identity::Role;
use razz_dealer::pb::RulesPreset;
use support::older_tables::close_with_players;
use support::requests::{TABLE, create, deposit, player, settings, take_seat};

use super::{Page, command_in, start_console, token};
use crate::identity::auth_server::AuthServer;

#[tokio::test(flavor = "multi_thread")]
async fn home_page_shows_a_closed_table_only_to_its_players() {
    const STACK: i64 = 500;
    let server = AuthServer::start().await;
    let folder = tempfile::tempdir().expect("a folder");
    let line = format!("console --listen 127.0.0.1:0 --connect {}", server.address());
    let (_running, console) = start_console(command_in(&folder, &line)).await;
    let mut lobby = server.client(&[Role::Platform, Role::Cashier], "lobby").await;
    lobby.wallets.deposit(deposit(1, STACK)).await.expect("chips");
    lobby.tables.create_table(create(TABLE, settings(RulesPreset::FullTilt))).await.expect("a table");
    lobby.tables.take_seat(take_seat(1, STACK)).await.expect("a seat");

    close_with_players(&server.dealer, TABLE).await;

    for (number, is_seated) in [(1, true), (2, false)] {
        let mut page = Page::get(console, "/", &token(Role::Player, &player(number))).await;
        let html = page.read_until("</html>").await;
        assert_eq!(html.contains(&format!("/tables/{TABLE}")), is_seated, "{html}");
    }
}
