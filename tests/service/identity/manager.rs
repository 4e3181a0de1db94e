//! Tests that a table manager can run tables, but cannot reveal cards or make decisions for a player.

use razz_dealer::client::{Client, reason};
use razz_dealer::grpc::ROLES;
use razz_dealer::identity::Role::{Cashier, Operator, Platform, TableManager};
use razz_dealer::pb::{self, RulesPreset};
use support::database::Database;
use support::requests::{self, TABLE, create, deposit, get_table, leave_seat, preset, take_seat, update};
use tonic::Status;

use super::guarded::Guarded;

const CLOCK: &str = "time_to_act time_bank reconnect_time";
const NO: &str = "NOT_ALLOWED";

fn refusal<T>(answer: Result<T, Status>) -> String {
    answer.err().map(|status| reason(&status)).unwrap_or_default()
}

/// Returns settings with the given time to act, time bank and reconnect time, in that order.
fn clock(seconds: [i64; 3]) -> pb::TableSettings {
    let [time_to_act, time_bank, reconnect_time] =
        seconds.map(|seconds| (seconds > 0).then_some(prost_types::Duration { seconds, nanos: 0 }));
    pb::TableSettings { time_to_act, time_bank, reconnect_time, ..requests::settings(RulesPreset::Club) }
}

async fn set(client: &mut Client, settings: &pb::TableSettings, mask: &str) -> String {
    refusal(client.tables.update_table(update(settings.clone(), &mask.split(' ').collect::<Vec<_>>())).await)
}

async fn table(client: &mut Client) -> pb::Table {
    client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table.expect("a table")
}

#[test]
fn the_calls_of_players_auditors_and_operators_are_closed() {
    for name in "Act Cut PledgeCut SetCardKey SetConnected SitIn SitOut OpenDeck GetHandRecords VoidHand".split(' ') {
        let (_, roles) = ROLES.iter().find(|(method, _)| method.ends_with(&format!("/{name}"))).expect(name);
        assert!(!roles.contains(&TableManager), "{name}");
    }
}

/// Checks which settings a table manager may change. The platform calls `other`, so with two dealers the manager's
/// dealer starts each command with a stale table.
async fn check_settings(one: &Guarded, other: &Guarded) {
    let mut manager = one.client(&[TableManager, Cashier, Operator], "host").await;
    let mut platform = other.client(&[TableManager, Platform], "lobby").await;
    let (usual, none) = (clock([30, 60, 10]), clock([0; 3]));
    let open = pb::TableSettings { open_decks: true, ..usual.clone() };
    let rules = |rules| pb::TableSettings { rules: Some(rules), ..usual.clone() };
    let shown = pb::HouseRules { losing_hands: pb::LosingHands::Shown.into(), ..Default::default() };
    assert_eq!(refusal(manager.tables.create_table(create(TABLE, open.clone())).await), NO);
    manager.tables.create_table(create(TABLE, usual.clone())).await.expect("a table");
    manager.wallets.deposit(deposit(1, 500)).await.expect("chips");
    // Each case has the old settings, the new settings, the update mask, and the expected error reasons with no player
    // and with one player seated.
    let cases = [
        (&usual, open.clone(), "open_decks", [NO, NO]),
        (&usual, open.clone(), "display_name", ["", ""]),
        (&open, open.clone(), "open_decks stakes", ["", ""]),
        (&open, usual.clone(), "open_decks", ["", ""]),
        (&none, usual.clone(), "time_to_act", ["", NO]),
        (&usual, clock([29, 600, 10]), CLOCK, ["", NO]),
        (&usual, none.clone(), "time_bank", ["", NO]),
        (&usual, clock([30, 60, 9]), CLOCK, ["", NO]),
        (&usual, clock([31, 61, 11]), CLOCK, ["", ""]),
        (&usual, none.clone(), CLOCK, ["", ""]),
        (&usual, rules(shown), "rules.losing_hands", ["", NO]),
        (&usual, rules(preset(RulesPreset::Romanian)), "rules", ["", NO]),
        (&usual, rules(preset(RulesPreset::Pokerstars)), "rules", ["", NO]),
        (&usual, rules(preset(RulesPreset::Wsop)), "rules", ["", ""]),
    ];
    for seated in [0, 1] {
        for (number, (before, after, mask, expected)) in cases.iter().enumerate() {
            assert_eq!(set(&mut platform, before, &format!("{CLOCK} rules open_decks")).await, "");
            let seq = table(&mut platform).await.seq;
            assert_eq!(set(&mut manager, after, mask).await, expected[seated], "case {number}, {seated} seated");
            assert_eq!(table(&mut platform).await.seq == seq, expected[seated] == NO, "case {number}");
        }
        if seated == 0 {
            let shorter = update(clock([20, 0, 0]), &["time_to_act"]);
            manager.tables.update_table(shorter.clone()).await.expect("nobody is seated");
            platform.tables.take_seat(take_seat(1, 100)).await.expect("a seat");
            assert_eq!(set(&mut manager, &clock([10, 60, 10]), CLOCK).await, NO, "somebody has just sat down");
            assert_eq!(set(&mut manager, &usual, CLOCK).await, "");
            manager.tables.update_table(shorter).await.expect("a repeat");
            assert_eq!(table(&mut platform).await.settings.expect("settings").time_to_act, usual.time_to_act);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_setting_uncovers_cards_or_hurries_a_player_on_sqlite() {
    let scene = Guarded::start().await;
    Box::pin(check_settings(&scene, &scene)).await;
    scene.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_setting_uncovers_cards_or_hurries_a_player_at_two_dealers() {
    let database = Database::fresh().await;
    let (one, other) = (Guarded::over(database.store().await).await, Guarded::over(database.store().await).await);
    Box::pin(check_settings(&one, &other)).await;
    one.stop().await;
    other.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removal_leaves_the_hand_to_its_player() {
    let scene = Guarded::start().await;
    let hand = scene.deal().await;
    let to_act = hand.turn.expect("a turn").player_id;
    let waiting = if to_act == "ann" { "bob" } else { "ann" };
    let mut manager = scene.client(&[TableManager, Cashier, Operator], "host").await;
    let mut platform = scene.client(&[TableManager, Platform], "lobby").await;
    let leave = |player: &str, after_hand, play_on| pb::LeaveSeatRequest {
        player_id: player.to_owned(),
        after_hand,
        play_on,
        ..leave_seat(1)
    };
    let removal = leave(waiting, true, false);
    platform.tables.leave_seat(removal.clone()).await.expect("a platform may");
    for (request, expected) in [
        (removal, NO),
        (leave(waiting, false, true), NO),
        (leave(&to_act, true, false), NO),
        (leave(&to_act, true, true), NO),
        (leave(&to_act, false, false), "STILL_IN_HAND"),
        (leave(&to_act, false, true), ""),
    ] {
        assert_eq!(refusal(manager.tables.leave_seat(request.clone()).await), expected, "{request:?}");
    }
    let close = pb::CloseTableRequest { after_hand: true, ..requests::close_table() };
    manager.tables.close_table(close).await.expect("it closes later");
    let table = table(&mut manager).await;
    assert!(table.players.iter().all(|player| player.leaving && player.plays_on == (player.player_id == to_act)));
    assert_eq!(table.hand.expect("a hand").seq, hand.seq);
    scene.stop().await;
}
