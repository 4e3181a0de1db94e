//! Tests the departures and the tournaments of the list. `tests/system/restore` has the other ways to leave a seat.

use std::time::{Duration, UNIX_EPOCH};

use razz_dealer::internal::world::World;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::requests::{ONE_HOUR, STAKES, TABLE, create, deal, settings, update, void};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{
    DEFAULT_CURRENCY, NO_DEPARTURES, assert_refused, copy, deposit, list, lose, open_room, parse_list, run_list,
    send_all, start_server,
};

support::on_both_stores!(
    departures_are_refused_for_a_seamless_or_unknown_currency,
    departure_is_found_despite_a_damaged_record_and_a_long_divergence,
    running_levels_come_with_a_line_that_sets_them_back,
    seats_that_were_not_checked_are_named,
    damaged_end_of_an_open_hand_is_named,
);

pub const CUP: &str = "0198c0de-0000-7000-8000-0000000000bb";
const SAFE_CUP: &str = "0198c0de-0000-7000-8000-0000000000cc";

/// Creates a tournament table whose levels last an hour, and which began 70 minutes ago.
pub async fn create_cup(server: &mut TestServer, table: &str, currency: &str) {
    let now = UNIX_EPOCH + Duration::from_micros(World::system().now().cast_unsigned());
    let tournament = pb::Tournament {
        start_time: Some((now - Duration::from_mins(70)).into()),
        levels: [ONE_HOUR, ONE_HOUR, None].map(|duration| pb::Level { stakes: STAKES, duration }).to_vec(),
        ..pb::Tournament::default()
    };
    let settings = pb::TableSettings {
        stakes: None,
        currency: currency.to_owned(),
        tournament: Some(tournament),
        time_to_act: Some(prost_types::Duration { seconds: 60, nanos: 0 }),
        ..settings(pb::RulesPreset::Club)
    };
    server.client.tables.create_table(create(table, settings)).await.expect("a tournament table");
}

fn take_seat(player: &str, id: &str) -> Value {
    json!({"call": "TakeSeat", "tableId": TABLE, "playerId": player, "amount": 500, "requestId": id})
}

fn leave_seat(player: &str, id: &str) -> Value {
    json!({"call": "LeaveSeat", "tableId": TABLE, "playerId": player, "requestId": id})
}

async fn departures_are_refused_for_a_seamless_or_unknown_currency(db: &TestDb) {
    let restored = lose(db, &[deposit("ann", 500, "in"), take_seat("ann", "sit")], &[leave_seat("ann", "go")]).await;
    // The cash-out is the wallet's third record.
    for (id, reference, is_seamless) in
        [("out-3", "", true), ("bank", "seamless", true), ("out-2", "not seamless", false)]
    {
        let old = copy(db).await;
        let payout =
            json!({"call": "Withdraw", "playerId": "ann", "amount": 500, "reference": reference, "requestId": id});
        send_all(start_server(&old).await, &[payout]).await;

        let output = run_list(&old.dealer_url(), &restored.dealer_url(), DEFAULT_CURRENCY);

        if is_seamless {
            assert_refused(&output, &format!("the payment '{id}' shows that the currency '' has a seamless wallet"));
        } else {
            assert_eq!(parse_list(output).0.len(), 2);
        }
    }

    let unknown = run_list(&db.dealer_url(), &restored.dealer_url(), &["--departures", "", "default"]);
    assert_refused(&unknown, "no table has the currency 'default'");
    let both = run_list(&db.dealer_url(), &restored.dealer_url(), &["--departures", "", "--omit-payments", ""]);
    assert_refused(&both, "the currency '' is in both --departures and --omit-payments");
}

async fn departure_is_found_despite_a_damaged_record_and_a_long_divergence(old: &TestDb) {
    let kept = ["ann", "bob"].map(|player| [deposit(player, 500, "in"), take_seat(player, player)]).concat();
    let lost = [leave_seat("bob", "damaged"), leave_seat("ann", "go"), take_seat("ann", "back")];
    let restored = lose(old, &kept, &lost).await;
    old.tamper("UPDATE table_records SET bytes = hash WHERE request_id = 'damaged'").await;
    // After a failover, Bob changes his seat more often than the first look back covers.
    let visit = |number| [leave_seat("bob", &format!("go-{number}")), take_seat("bob", &format!("back-{number}"))];
    send_all(start_server(&restored).await, &(0..6).flat_map(visit).collect::<Vec<_>>()).await;

    let (lines, notes) = list(old, &restored, DEFAULT_CURRENCY);

    let listed: Vec<_> = lines.iter().map(|line| (line["call"].as_str(), line["playerId"].as_str())).collect();
    assert_eq!(listed, [(Some("LeaveSeat"), Some("ann"))]);
    // The table's first three records create it, and seat Ann and Bob.
    for note in
        [format!("record 4 of table {TABLE} is damaged"), format!("'ann' left table {TABLE} and sat down again")]
    {
        assert!(notes.contains(&note), "{notes}");
    }
}

async fn running_levels_come_with_a_line_that_sets_them_back(old: &TestDb) {
    let mut server = start_server(old).await;
    let mut entries = Vec::new();
    for (table, currency) in [(CUP, "cup"), (SAFE_CUP, "safe-cup")] {
        create_cup(&mut server, table, currency).await;
        entries.extend([
            json!({"call": "Deposit", "playerId": "ann", "currency": currency, "amount": 500, "requestId": "in"}),
            json!({"call": "TakeSeat", "tableId": table, "playerId": "ann", "amount": 500, "requestId": "sit"}),
        ]);
    }
    let turn_off = update(pb::TableSettings::default(), &["tournament.stops_in_outage"]);
    let turn_off = pb::UpdateTableRequest { table_id: CUP.to_owned(), ..turn_off };
    server.client.tables.update_table(turn_off).await.expect("outages no longer stop the clock");
    send_all(server, &entries).await;
    let restored = copy(old).await;

    let (_, notes) = list(old, &restored, NO_DEPARTURES);

    let suggested: Vec<_> = notes.lines().filter_map(|note| note.split_once("add this line: ")).collect();
    let [(_, line)] = suggested[..] else { panic!("one tournament's levels have run on: {notes}") };
    let line: Value = serde_json::from_str(line).expect("JSON");
    assert_eq!(super::without(&line, &["minutesLeft"]), json!({"call": "SetLevel", "currency": "cup", "level": 2}));
    // The second level had 50 minutes left when the table was created.
    assert!((45..=50).contains(&line["minutesLeft"].as_u64().expect("minutes")), "{line}");
}

async fn seats_that_were_not_checked_are_named(old: &TestDb) {
    let mut server = open_room(old).await;
    create_cup(&mut server, CUP, "cup").await;
    let seats = [
        deposit("ann", 500, "in"),
        take_seat("ann", "sit"),
        json!({"call": "Deposit", "playerId": "bob", "currency": "cup", "amount": 500, "requestId": "in"}),
        json!({"call": "TakeSeat", "tableId": CUP, "playerId": "bob", "amount": 500, "requestId": "sit"}),
    ];
    send_all(server, &seats).await;
    let restored = copy(old).await;
    let cash = "the cash seats in these currencies were not checked for departures: ''";
    let tournament = "the tournament seats in these currencies stay as they are: 'cup'";

    for (currency, is_named) in [("cup", true), ("", false)] {
        let (_, notes) = list(old, &restored, &["--departures", currency]);

        assert_eq!([notes.contains(cash), notes.contains(tournament)], [is_named; 2], "{notes}");
    }
}

async fn damaged_end_of_an_open_hand_is_named(old: &TestDb) {
    let seats = ["ann", "bob"].map(|player| [deposit(player, 500, "in"), take_seat(player, player)]).concat();
    send_all(open_room(old).await, &seats).await;
    let mut server = start_server(old).await;
    let hand = server.client.dealer.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
    server.stop().await;
    let restored = copy(old).await;
    let mut server = start_server(old).await;
    server.client.dealer.void_hand(void(&hand.hand_id, "Collusion")).await.expect("voided");
    server.stop().await;
    old.tamper("UPDATE hand_records SET bytes = hash WHERE seq = 2").await;

    let (lines, notes) = list(old, &restored, NO_DEPARTURES);

    assert_eq!(lines, [] as [Value; 0]);
    let note = format!("record 2 of hand {} is damaged. Check whether staff have voided it", hand.hand_id);
    assert!(notes.contains(&note), "{notes}");
}
