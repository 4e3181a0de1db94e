//! Tests that only auditors and operators can see who requested each action.

mod causes;
mod long_tables;
mod visibility;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::command::{RunOutput, run};
use support::requests::{self as ask, TABLE, player};

use super::auth_server::{AuthServer, issue_token, signing_key};

async fn staff_client(server: &AuthServer, name: &str) -> Client {
    server.client(&[Role::Platform, Role::Cashier, Role::Operator, Role::Auditor], name).await
}

fn cash_settings() -> pb::TableSettings {
    ask::settings(pb::RulesPreset::FullTilt)
}

/// Creates the table and seats two players, as the caller "lobby".
async fn seat_two_players(server: &AuthServer, settings: pb::TableSettings) {
    let mut lobby = staff_client(server, "lobby").await;
    lobby.tables.create_table(ask::create(TABLE, settings.clone())).await.expect("a table");
    for seat in [1, 2] {
        let deposit = pb::DepositRequest { currency: settings.currency.clone(), ..ask::deposit(seat, 900) };
        lobby.wallets.deposit(deposit).await.expect("a deposit");
        lobby.tables.take_seat(ask::take_seat(seat, 500)).await.expect("a seat");
    }
}

async fn deal(server: &AuthServer, number: i32) -> pb::Hand {
    staff_client(server, "lobby")
        .await
        .dealer
        .deal(ask::deal(number))
        .await
        .expect("a deal")
        .into_inner()
        .hand
        .expect("a hand")
}

/// Deals the first hand and has the first player post the bring-in. Returns the hand and the other player's seat.
async fn deal_and_bring_in(server: &AuthServer) -> (pb::Hand, i32) {
    let hand = deal(server, 1).await;
    let seat = hand.turn.as_ref().expect("a turn").seat;
    let mut player_client = server.client(&[Role::Player], &player(seat)).await;
    let acted = player_client.dealer.act(ask::act(&hand, seat, Action::BringIn)).await.expect("a bring-in");
    (acted.into_inner().hand.expect("a hand"), 3 - seat)
}

/// Runs a CLI command with a token for `role`.
fn run_as(server: &AuthServer, role: Role, line: &str) -> RunOutput {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, issue_token(&signing_key(1), &[role], &player(1), 3600)).expect("written");
    let address = server.address().to_string();
    let path = file.path().display().to_string();
    let args: Vec<_> = line.split(' ').chain(["--connect", &address, "--token-file", &path]).collect();
    tokio::task::block_in_place(|| run(&args))
}

/// Runs a CLI command as an auditor, and checks that one line of its output contains all of `parts`.
#[track_caller]
fn assert_prints(server: &AuthServer, line: &str, parts: &[&str]) {
    let RunOutput { code, out, err } = run_as(server, Role::Auditor, line);
    let is_found = out.lines().any(|printed| parts.iter().all(|part| printed.contains(part)));
    assert!(code == Some(0) && is_found, "`{line}` lacks {parts:?}:\n{out}{err}");
}
