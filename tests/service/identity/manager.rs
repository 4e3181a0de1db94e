//! Tests that a table manager can run tables, but cannot reveal cards or make decisions for a player.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::grpc::ROLES;
use razz_dealer::internal::identity::Role::{Cashier, Operator, Platform, TableManager};
use razz_dealer::pb::{self, RulesPreset};
use support::database::Database;
use support::errors::reason;
use support::requests::{self, TABLE, create, deposit, get_table, leave_seat, preset, take_seat, update};
use tonic::Status;

use super::auth_server::AuthServer;

const CLOCK_FIELDS: &str = "time_to_act time_bank reconnect_time";
const DENIED: &str = "NOT_ALLOWED";

fn error_reason<T>(response: Result<T, Status>) -> String {
    response.err().map_or_default(|status| reason(&status))
}

/// Returns settings with the given time to act, time bank and reconnect time, in that order.
fn clock_settings(seconds: [i64; 3]) -> pb::TableSettings {
    let [time_to_act, time_bank, reconnect_time] =
        seconds.map(|seconds| (seconds > 0).then_some(prost_types::Duration { seconds, nanos: 0 }));
    pb::TableSettings { time_to_act, time_bank, reconnect_time, ..requests::settings(RulesPreset::Club) }
}

async fn update_settings(client: &mut Client, settings: &pb::TableSettings, mask: &str) -> String {
    error_reason(client.tables.update_table(update(settings.clone(), &mask.split(' ').collect::<Vec<_>>())).await)
}

async fn fetch_table(client: &mut Client) -> pb::Table {
    client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table.expect("a table")
}

#[test]
fn table_manager_cannot_call_player_auditor_or_operator_methods() {
    for name in "Act Cut PledgeCut SetCardKey SetConnected SitIn SitOut OpenDeck GetHandRecords VoidHand".split(' ') {
        let (_, roles) = ROLES.iter().find(|(method, _)| method.ends_with(&format!("/{name}"))).expect(name);
        assert!(!roles.contains(&TableManager), "{name}");
    }
}

/// Checks which settings a table manager may change. The platform calls `other`, so with two dealers the manager's
/// dealer starts each command with a stale table.
async fn check_settings(one: &AuthServer, other: &AuthServer) {
    let mut manager = one.client(&[TableManager, Cashier, Operator], "host").await;
    let mut platform = other.client(&[TableManager, Platform], "lobby").await;
    let usual = clock_settings([30, 60, 10]);
    let none = clock_settings([0; 3]);
    let open = pb::TableSettings { open_decks: true, ..usual.clone() };
    let rules = |rules| pb::TableSettings { rules: Some(rules), ..usual.clone() };
    let shown = pb::HouseRules { losing_hands: pb::LosingHands::Shown.into(), ..Default::default() };

    assert_eq!(error_reason(manager.tables.create_table(create(TABLE, open.clone())).await), DENIED);
    manager.tables.create_table(create(TABLE, usual.clone())).await.expect("a table");
    manager.wallets.deposit(deposit(1, 500)).await.expect("chips");

    // Each case has the old settings, the new settings, the update mask, and the expected error reasons with no player
    // and with one player seated.
    let cases = [
        (&usual, open.clone(), "open_decks", [DENIED, DENIED]),
        (&usual, open.clone(), "display_name", ["", ""]),
        (&open, open.clone(), "open_decks stakes", ["", ""]),
        (&open, usual.clone(), "open_decks", ["", ""]),
        (&none, usual.clone(), "time_to_act", ["", DENIED]),
        (&usual, clock_settings([29, 600, 10]), CLOCK_FIELDS, ["", DENIED]),
        (&usual, none.clone(), "time_bank", ["", DENIED]),
        (&usual, clock_settings([30, 60, 9]), CLOCK_FIELDS, ["", DENIED]),
        (&usual, clock_settings([31, 61, 11]), CLOCK_FIELDS, ["", ""]),
        (&usual, none.clone(), CLOCK_FIELDS, ["", ""]),
        (&usual, rules(shown), "rules.losing_hands", ["", DENIED]),
        (&usual, rules(preset(RulesPreset::Romanian)), "rules", ["", DENIED]),
        (&usual, rules(preset(RulesPreset::Pokerstars)), "rules", ["", DENIED]),
        (&usual, rules(preset(RulesPreset::Wsop)), "rules", ["", ""]),
    ];

    for seated in [0, 1] {
        for (number, (before, after, mask, expected)) in cases.iter().enumerate() {
            assert_eq!(update_settings(&mut platform, before, &format!("{CLOCK_FIELDS} rules open_decks")).await, "");
            let seq = fetch_table(&mut platform).await.seq;
            assert_eq!(
                update_settings(&mut manager, after, mask).await,
                expected[seated],
                "case {number}, {seated} seated"
            );
            let is_unchanged = fetch_table(&mut platform).await.seq == seq;
            assert_eq!(is_unchanged, expected[seated] == DENIED, "case {number}");
        }

        // Seat a player for the second round. A retry of a change from before that succeeds, but has no effect.
        if seated == 0 {
            let shorter = update(clock_settings([20, 0, 0]), &["time_to_act"]);
            manager.tables.update_table(shorter.clone()).await.expect("nobody is seated");
            platform.tables.take_seat(take_seat(1, 100)).await.expect("a seat");
            assert_eq!(
                update_settings(&mut manager, &clock_settings([10, 60, 10]), CLOCK_FIELDS).await,
                DENIED,
                "somebody has just sat down"
            );
            assert_eq!(update_settings(&mut manager, &usual, CLOCK_FIELDS).await, "");
            manager.tables.update_table(shorter).await.expect("a repeat");
            assert_eq!(fetch_table(&mut platform).await.settings.expect("settings").time_to_act, usual.time_to_act);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn manager_cannot_reveal_cards_or_shorten_clocks_on_sqlite() {
    let server = AuthServer::start().await;
    Box::pin(check_settings(&server, &server)).await;
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn manager_cannot_reveal_cards_or_shorten_clocks_across_dealers() {
    let database = Database::create().await;
    let (one, other) =
        (AuthServer::with_store(database.store().await).await, AuthServer::with_store(database.store().await).await);
    Box::pin(check_settings(&one, &other)).await;
    one.stop().await;
    other.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn player_removed_by_manager_stays_in_current_hand() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let to_act = hand.turn.expect("a turn").player_id;
    let waiting = if to_act == "ann" { "bob" } else { "ann" };
    let mut manager = server.client(&[TableManager, Cashier, Operator], "host").await;
    let mut platform = server.client(&[TableManager, Platform], "lobby").await;
    let leave = |player: &str, after_hand, play_on| pb::LeaveSeatRequest {
        player_id: player.to_owned(),
        after_hand,
        play_on,
        ..leave_seat(1)
    };
    let removal = leave(waiting, true, false);
    platform.tables.leave_seat(removal.clone()).await.expect("a platform may");

    // A manager may not use `after_hand`, or override the platform's removal. Only `play_on` alone is accepted.
    for (request, expected) in [
        (removal, DENIED),
        (leave(waiting, false, true), DENIED),
        (leave(&to_act, true, false), DENIED),
        (leave(&to_act, true, true), DENIED),
        (leave(&to_act, false, false), "STILL_IN_HAND"),
        (leave(&to_act, false, true), ""),
    ] {
        assert_eq!(error_reason(manager.tables.leave_seat(request.clone()).await), expected, "{request:?}");
    }

    // Closing the table does not change the hand either.
    let close = pb::CloseTableRequest { after_hand: true, ..requests::close_table() };
    manager.tables.close_table(close).await.expect("it closes later");

    let table = fetch_table(&mut manager).await;
    assert!(table.players.iter().all(|player| player.leaving && player.plays_on == (player.player_id == to_act)));
    assert_eq!(table.hand.expect("a hand").seq, hand.seq);
    server.stop().await;
}
