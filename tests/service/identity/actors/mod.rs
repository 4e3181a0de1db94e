//! Tests that only auditors and operators can see who requested each action.

mod causes;
mod visibility;

use razz_dealer::client::Client;
use razz_dealer::engine::Action;
use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::command::{Ended, run};
use support::requests::{self as ask, TABLE, player};

use super::guarded::{Guarded, key, token};

async fn staff(scene: &Guarded, name: &str) -> Client {
    scene.client(&[Role::Platform, Role::Cashier, Role::Operator, Role::Auditor], name).await
}

fn cash() -> pb::TableSettings {
    ask::settings(pb::RulesPreset::FullTilt)
}

/// Creates the table and seats two players, as the caller "lobby".
async fn seat_two(scene: &Guarded, settings: pb::TableSettings) {
    let mut lobby = staff(scene, "lobby").await;
    lobby.tables.create_table(ask::create(TABLE, settings.clone())).await.expect("a table");
    for seat in [1, 2] {
        let deposit = pb::DepositRequest { currency: settings.currency.clone(), ..ask::deposit(seat, 900) };
        lobby.wallets.deposit(deposit).await.expect("a deposit");
        lobby.tables.take_seat(ask::take_seat(seat, 500)).await.expect("a seat");
    }
}

async fn deal(scene: &Guarded, number: i32) -> pb::Hand {
    staff(scene, "lobby").await.dealer.deal(ask::deal(number)).await.expect("a deal").into_inner().hand.expect("a hand")
}

/// Deals the first hand and has the first player post the bring-in. Returns the hand and the other player's seat.
async fn face_a_bet(scene: &Guarded) -> (pb::Hand, i32) {
    let hand = deal(scene, 1).await;
    let seat = hand.turn.as_ref().expect("a turn").seat;
    let mut own = scene.client(&[Role::Player], &player(seat)).await;
    let acted = own.dealer.act(ask::act(&hand, seat, Action::BringIn)).await.expect("a bring-in");
    (acted.into_inner().hand.expect("a hand"), 3 - seat)
}

/// Runs a CLI command with a token for `role`.
fn command(scene: &Guarded, role: Role, line: &str) -> Ended {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, token(&key(1), &[role], &player(1), 3600)).expect("written");
    let (address, path) = (scene.address().to_string(), file.path().display().to_string());
    let args: Vec<_> = line.split(' ').chain(["--connect", &address, "--token-file", &path]).collect();
    tokio::task::block_in_place(|| run(&args))
}

/// Runs a CLI command as an auditor, and checks that one line of its output contains all of `parts`.
#[track_caller]
fn prints(scene: &Guarded, line: &str, parts: &[&str]) {
    let Ended { code, out, err } = command(scene, Role::Auditor, line);
    let is_found = out.lines().any(|printed| parts.iter().all(|part| printed.contains(part)));
    assert!(code == Some(0) && is_found, "`{line}` lacks {parts:?}:\n{out}{err}");
}
