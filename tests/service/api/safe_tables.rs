//! Tests the requests that would leave a table in a harmful state, and that stored tables in such a state keep working.

use razz_dealer::internal::engine::Rake;
use razz_dealer::pb;
use support::errors::assert_error;
use support::older_tables::{close_with_players, create_unchecked, turn_off_stops_in_outage};
use support::requests::{ONE_HOUR, STAKES, TABLE, UNKNOWN_ID, close_table, create, leave_seat, settings, update};
use support::test_dealer::chips;
use support::test_server::TestServer;
use tonic::{Response, Status};
use tonic_types::StatusExt;

const INCOMPLETE_CAPS: &str = "settings.rake.caps RAKE_CAPS_INCOMPLETE";
const NO_CLOCK: &str = "settings.time_to_act SELF_SERVICE_CLOCK";

fn plain() -> pb::TableSettings {
    settings(pb::RulesPreset::Club)
}

/// Returns a table with a cap of ten chips per player for each of `player_counts`.
fn capped(seat_count: i32, player_counts: &[i32]) -> pb::TableSettings {
    let cap = |&player_count: &i32| pb::RakeCap { player_count, max_rake: 10 * i64::from(player_count) };
    let rake = pb::Rake { amount: 1, step: 20, caps: player_counts.iter().map(cap).collect(), ..pb::Rake::default() };
    pb::TableSettings { seat_count, rake: Some(rake), ..plain() }
}

/// Returns each invalid field with its reason, or an empty string if the call succeeded.
fn violations<T>(result: Result<Response<T>, Status>) -> String {
    let Err(status) = result else { return String::new() };
    assert_error(&status, "InvalidArgument FIELD_INVALID");
    let fields = status.get_details_bad_request().expect("invalid fields").field_violations;
    fields.iter().map(|it| format!("{} {}", it.field, it.reason)).collect::<Vec<_>>().join(", ")
}

fn table_id(number: usize) -> String {
    format!("0198c0de-0000-7000-8001-{number:012}")
}

#[tokio::test]
async fn new_table_needs_complete_caps_and_a_clock_for_self_service() {
    let mut server = TestServer::start().await;
    let cases = [
        (capped(6, &[2, 3, 5]), INCOMPLETE_CAPS),
        (capped(3, &[3]), INCOMPLETE_CAPS),
        (capped(2, &[8]), INCOMPLETE_CAPS),
        // Without `seat_count`, a table has eight seats.
        (capped(0, &[2, 3, 4, 5, 6, 7]), INCOMPLETE_CAPS),
        (capped(3, &[3, 2]), ""),
        (capped(3, &[2, 3, 8]), ""),
        (capped(6, &[]), ""),
        (pb::TableSettings { self_service: true, ..plain() }, NO_CLOCK),
        (pb::TableSettings { self_service: true, time_to_act: ONE_HOUR, ..plain() }, ""),
    ];

    for (number, (settings, expected)) in cases.into_iter().enumerate() {
        let result = server.client.tables.create_table(create(&table_id(number), settings)).await;

        assert_eq!(violations(result), expected, "case {number}");
    }
    server.stop().await;
}

#[tokio::test]
async fn error_about_caps_prints_a_full_list() {
    let mut server = TestServer::start().await;

    let refused = server.client.tables.create_table(create(TABLE, capped(5, &[3, 5]))).await.expect_err("two gaps");

    let entries = [(2, 30), (3, 30), (4, 30), (5, 50)]
        .map(|(players, cap)| format!(r#"{{"player_count": {players}, "max_rake": {cap}}}"#));
    assert!(refused.message().contains(&format!("[{}]", entries.join(", "))), "{}", refused.message());
    server.stop().await;
}

#[tokio::test]
async fn update_cannot_open_a_gap_in_the_caps_or_remove_the_self_service_clock() {
    let mut server = TestServer::start().await;
    server.create_table(capped(3, &[2, 3])).await;
    let self_service = pb::TableSettings { self_service: true, time_to_act: ONE_HOUR, ..plain() };
    let steps: [(_, &[&str], _); 8] = [
        (capped(3, &[2]), &["rake"], INCOMPLETE_CAPS),
        (capped(4, &[]), &["seat_count"], INCOMPLETE_CAPS),
        (capped(0, &[]), &["seat_count"], INCOMPLETE_CAPS),
        (capped(4, &[2, 3, 4]), &["seat_count", "rake"], ""),
        (self_service.clone(), &["self_service"], NO_CLOCK),
        (self_service, &["self_service", "time_to_act"], ""),
        (plain(), &["time_to_act"], NO_CLOCK),
        (plain(), &["self_service", "time_to_act"], ""),
    ];

    for (number, (settings, paths, expected)) in steps.into_iter().enumerate() {
        let result = server.client.tables.update_table(update(settings, paths)).await;

        assert_eq!(violations(result), expected, "step {number}");
    }
    server.stop().await;
}

#[tokio::test]
async fn retry_of_an_update_succeeds_although_its_caps_no_longer_suffice() {
    let mut server = TestServer::start().await;
    server.create_table(capped(2, &[])).await;
    let original = update(capped(2, &[2]), &["rake"]);
    server.client.tables.update_table(original.clone()).await.expect("enough for two seats");
    let newer = server.update_table(capped(3, &[2, 3]), &["seat_count", "rake"]).await;

    let retried = server.client.tables.update_table(original).await.expect("a retry").into_inner().table;

    assert_eq!(retried.expect("a table").settings, newer.settings);
    server.stop().await;
}

#[tokio::test]
async fn older_table_accepts_its_retry_and_updates_of_other_settings() {
    let mut server = TestServer::start().await;
    create_unchecked(&server, "old", capped(6, &[]), |settings| {
        let caps = [Some(chips(20)), None, None, None, None, None, None];
        settings.hand.rules.rake = Rake::new(chips(1), chips(20), caps, false).ok();
        settings.self_service = true;
    })
    .await;
    let old = pb::TableSettings { self_service: true, ..capped(6, &[2]) };
    let tables = &mut server.client.tables;

    let retry = pb::CreateTableRequest { request_id: "old".to_owned(), ..create(TABLE, old.clone()) };
    let retried = tables.create_table(retry).await;
    let copied = tables.create_table(create(UNKNOWN_ID, old.clone())).await;
    let updated = tables.update_table(update(capped(5, &[]), &["stakes", "seat_count", "time_to_act"])).await;
    let raked = tables.update_table(update(old, &["rake"])).await;

    assert_eq!([violations(retried), violations(updated)], ["", ""]);
    assert_eq!(violations(copied), format!("{INCOMPLETE_CAPS}, {NO_CLOCK}"));
    assert_eq!(violations(raked), INCOMPLETE_CAPS);
    server.stop().await;
}

#[tokio::test]
async fn table_closes_without_after_hand_only_when_it_is_empty() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let close = close_table();

    for seat in 1..=3 {
        let refused = server.client.tables.close_table(close.clone()).await.expect_err("a player is seated");
        assert_error(&refused, "FailedPrecondition PLAYERS_SEATED");
        assert!(refused.message().contains("after_hand"), "{refused:?}");
        server.client.tables.leave_seat(leave_seat(seat)).await.expect("left");
    }
    server.client.tables.close_table(close).await.expect("closed");

    assert_eq!(server.table().await.status(), pb::TableStatus::Closed);
    server.stop().await;
}

#[tokio::test]
async fn retry_of_an_older_close_succeeds_while_players_are_seated() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let original = close_with_players(&server.dealer, TABLE).await;

    let table = server.client.tables.close_table(original).await.expect("a retry").into_inner().table.expect("a table");

    assert_eq!((table.status(), table.players.len()), (pb::TableStatus::Closed, 3));
    server.stop().await;
}

fn cup(currency: &str, stops_in_outage: bool) -> pb::TableSettings {
    let start_time = Some(prost_types::Timestamp { seconds: 4_000_000_000, nanos: 0 });
    let levels = vec![pb::Level { stakes: STAKES, duration: None }];
    let tournament = Some(pb::Tournament { start_time, levels, stops_in_outage, ..pb::Tournament::default() });
    pb::TableSettings { stakes: None, currency: currency.to_owned(), time_to_act: ONE_HOUR, tournament, ..plain() }
}

fn stops_in_outage(table: pb::Table) -> bool {
    table.settings.and_then(|settings| settings.tournament).expect("a tournament").stops_in_outage
}

#[tokio::test]
async fn only_its_own_path_turns_off_stops_in_outage() {
    let mut server = TestServer::start().await;
    let mut seen = vec![stops_in_outage(server.create_table(cup("cup", false)).await)];

    for (path, value) in [("tournament", false), ("tournament.stops_in_outage", false), ("tournament", true)] {
        seen.push(stops_in_outage(server.update_table(cup("cup", value), &[path]).await));
    }

    assert_eq!(seen, [true, true, false, true]);
    server.stop().await;
}

#[tokio::test]
async fn later_table_takes_stops_in_outage_from_its_tournament() {
    let mut server = TestServer::start().await;
    create_unchecked(&server, "old", cup("cup", false), turn_off_stops_in_outage).await;
    let retry = pb::CreateTableRequest { request_id: "old".to_owned(), ..create(TABLE, cup("cup", false)) };
    let requests = [
        (retry, false),
        (create(&table_id(1), cup("cup", false)), false),
        (create(&table_id(2), cup("other", false)), true),
        (create(&table_id(3), cup("cup", true)), true),
        (create(&table_id(4), cup("cup", false)), true),
    ];

    // The second round consists of retries, which match although the default has changed since.
    for (request, expected) in [requests.clone(), requests].concat() {
        let table = server.client.tables.create_table(request.clone()).await.expect("created").into_inner().table;

        assert_eq!(stops_in_outage(table.expect("a table")), expected, "{}", request.table_id);
    }
    server.stop().await;
}
