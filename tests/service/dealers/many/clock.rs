//! Tests the turn clock through the API, with two dealer processes and real time (R38, R40).

use prost_types::{FieldMask, Timestamp};
use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, ActionType, GameEvent, GameEventType};
use support::fleet::Fleet;
use support::six_max::{NO_DELAY, Request, SixMaxTable, duration_ms, send_ok, set_up_table, void_latest_hand};
use support::wait::eventually;

/// One hour in milliseconds.
const HOUR: u32 = 3_600_000;

const FIELDS: [&str; 3] = ["time_to_act", "time_bank", "reconnect_time"];

fn micros(time: Option<Timestamp>) -> i64 {
    time.map(|time| time.seconds * 1_000_000 + i64::from(time.nanos / 1000)).expect("a time")
}

/// Sends `clock` as the values of [`FIELDS`], in milliseconds, with the given update mask. Returns the resulting
/// values.
async fn update_clock(
    client: &mut Client,
    table: &SixMaxTable,
    mask: &[&str],
    clock: [u32; 3],
) -> [Option<prost_types::Duration>; 3] {
    let [time_to_act, time_bank, reconnect_time] = clock.map(duration_ms);
    let update = Request::Update(pb::UpdateTableRequest {
        table_id: table.id.clone(),
        sit_players_out: false,
        settings: Some(pb::TableSettings { time_to_act, time_bank, reconnect_time, ..pb::TableSettings::default() }),
        update_mask: Some(FieldMask { paths: mask.iter().map(|&path| path.to_owned()).collect() }),
        request_id: mask.join("-"),
    });
    let now = send_ok(client, &update).await.table.and_then(|table| table.settings).expect("settings");
    [now.time_to_act, now.time_bank, now.reconnect_time]
}

/// Returns the first turn's total time, time left and time bank. They are rounded to hours, so that the speed of the
/// test does not matter.
fn turn_hours(hand: &pb::Hand) -> [i64; 3] {
    let turn = hand.turn.as_ref().expect("a turn");
    let whole = (micros(turn.deadline) - micros(hand.start_time)) / 1_000_000;
    let left = turn.time_left.expect("time left");
    let bank = turn.time_bank.expect("a time bank");
    [whole, left.seconds, bank.seconds].map(|seconds| (seconds + 1800) / 3600)
}

async fn set_connected(client: &mut Client, table: &SixMaxTable, player: &str, connected: bool) {
    let table_id = table.id.clone();
    let player_id = player.to_owned();
    let request_id = format!("connected-{connected}");
    let request = pb::SetConnectedRequest { table_id, player_id, connected: Some(connected), request_id };
    client.tables.set_connected(request).await.expect("noted");
}

async fn disconnected_players(client: &mut Client, table: &SixMaxTable) -> Vec<String> {
    let players = table.get_table(client, "").await.expect("a table").players;
    players.into_iter().filter(|player| player.disconnected).map(|player| player.player_id).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r38_both_dealers_show_the_same_clock() {
    let fleet = Fleet::create().await;
    let dealers = [fleet.serve(), fleet.serve()];
    let (mut one, mut other) = (dealers[0].client().await, dealers[1].client().await);
    let mut table = SixMaxTable::new(1, 1000, NO_DELAY);
    set_up_table(&mut one, &mut table).await;

    // An update changes only the field in its mask.
    let clock = [4 * HOUR, 2 * HOUR, HOUR];
    let mut expected = [None; 3];
    for (index, field) in FIELDS.into_iter().enumerate() {
        expected[index] = duration_ms(clock[index]);
        assert_eq!(update_clock(&mut other, &table, &[field], clock).await, expected, "{field}");
    }

    // A turn has 4 hours to act and 2 hours of time bank.
    let hand = send_ok(&mut one, &table.deal(1)).await.hand.expect("a hand");
    assert_eq!(turn_hours(&hand), [4 + 2, 4 + 2, 2]);

    // Changing the settings does not affect the clock of the open hand.
    assert_eq!(update_clock(&mut one, &table, &FIELDS, [0; 3]).await, [None; 3]);
    assert_eq!(turn_hours(&table.get_hand(&mut other, "").await.expect("a hand")), [4 + 2, 4 + 2, 2]);

    // A disconnected player also gets the hour to reconnect.
    let player = hand.turn.expect("a turn").player_id;
    set_connected(&mut other, &table, &player, false).await;
    for client in [&mut one, &mut other] {
        assert_eq!(disconnected_players(client, &table).await, [player.as_str()]);
        assert_eq!(turn_hours(&table.get_hand(client, "").await.expect("a hand")), [4 + 2 + 1, 4 + 2 + 1, 2]);
    }

    set_connected(&mut one, &table, &player, true).await;
    assert_eq!(disconnected_players(&mut other, &table).await, [""; 0]);

    // The next hand uses the changed settings, which have no clock.
    void_latest_hand(&mut one, &table).await;
    let turn = send_ok(&mut other, &table.deal(2)).await.hand.and_then(|hand| hand.turn).expect("a turn");
    assert_eq!((turn.deadline, turn.time_left, turn.time_bank), (None, None, None));
    fleet.reconcile().await;
}

/// Waits until a hand is settled, and returns its events.
async fn wait_for_settlement(client: &mut Client, hand_id: &str) -> Vec<GameEvent> {
    eventually("the end of the hand", async || {
        let get = pb::GetHandHistoryRequest { hand_id: hand_id.to_owned(), as_player: String::new() };
        let events = client.histories.get_hand_history(get).await.expect("a history").into_inner().events;
        let is_settled = events.iter().any(|event| event.r#type() == GameEventType::HandSettled);
        if is_settled { Ok(events) } else { Err(format!("{events:?}")) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r38_r40_each_turn_times_out_once_after_dealer_is_killed() {
    let fleet = Fleet::create().await;
    // Stop the first dealer from storing anything after the deal, so that the timing of the kill does not matter.
    let only_deals =
        "ALTER TABLE hand_records ADD CHECK (seq = 1 OR current_setting('application_name') <> 'dying') NOT VALID";
    support::database::run(&fleet.database.owner_url(), only_deals).await;
    let url = fleet.database.dealer_url();
    let separator = if url.contains('?') { '&' } else { '?' };
    let dying = fleet.serve_with(&format!("{url}{separator}application_name=dying"), &[]);
    let survivor = fleet.serve();
    let (mut one, mut other) = (dying.client().await, survivor.client().await);
    let mut table = SixMaxTable::new(1, 1000, NO_DELAY);
    set_up_table(&mut one, &mut table).await;
    let (time_to_act_ms, time_bank_ms) = (1000, 100);
    update_clock(&mut one, &table, &FIELDS, [time_to_act_ms, time_bank_ms, 0]).await;

    let hand = send_ok(&mut one, &table.deal(1)).await.hand.expect("a hand");
    dying.kill();
    let turn = hand.turn.expect("a turn");

    // The dealer posts the bring-in for the opener, and folds for the other five.
    let events = wait_for_settlement(&mut other, &hand.hand_id).await;
    let acts = events.iter().filter(|event| event.r#type() == GameEventType::Acted);
    let acts: Vec<_> = acts.map(|event| (event.seat, event.action(), event.timed_out)).collect();
    let mut expected = vec![(turn.seat, ActionType::BringIn, true)];
    expected.extend((0..5).map(|after| ((turn.seat + after) % 6 + 1, ActionType::Fold, true)));
    assert_eq!(acts, expected);

    let of_opener =
        |kind: GameEventType| events.iter().rfind(|event| event.seat == turn.seat && event.r#type() == kind);
    assert!(events.iter().any(|event| event.r#type() == GameEventType::TimeBankUsed), "{events:?}");
    let acted_at = micros(of_opener(GameEventType::Acted).expect("a time-out").time);
    assert!(acted_at >= micros(turn.deadline), "too early: {events:?}");
    let restart = of_opener(GameEventType::ClockRestarted).expect("R40: the time begins anew");
    assert!(acted_at - micros(restart.time) >= i64::from(time_to_act_ms) * 1000, "R40: not the full time: {events:?}");
    fleet.reconcile().await;
}
