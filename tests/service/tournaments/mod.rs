//! Tests of the clock that a tournament's tables share. `tests/rules/stops.rs` tests its arithmetic.

mod outages;
mod pauses;
mod stops;
mod wsop;

use prost_types::{Duration, Timestamp};
use razz_dealer::internal::client::Client;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::requests::{ONE_HOUR, TABLE, create, deposit, get_table, settings, take_seat};
use support::wait::eventually;

const SECOND_TABLE: &str = "0198c0de-0000-7000-8000-0000000000bb";
const THIRD_TABLE: &str = "0198c0de-0000-7000-8000-0000000000dd";
const TABLES: [&str; 3] = [TABLE, SECOND_TABLE, THIRD_TABLE];
const HOUR: i64 = 3600;
const NO_DELAY: Option<Duration> = Some(Duration { seconds: 0, nanos: 0 });

fn now_ms() -> i64 {
    World::system().now() / 1000
}

/// Returns the settings of a tournament that began `age` seconds ago. Each level lasts an hour, and level `n` has a
/// small bet of `10 * n`. The fifth level is a break.
fn cup_settings(age: i64, stops_in_outage: bool) -> pb::TableSettings {
    let stakes = |number: i64| pb::Stakes { small_bet: 10 * number, ante: Some(1), bring_in: 2 };
    let level = |number| pb::Level { stakes: (number != 5).then(|| stakes(number)), duration: ONE_HOUR };
    let start_time = Some(Timestamp { seconds: now_ms() / 1000 - age, nanos: 0 });
    let levels = (1..=40).map(level).collect();
    pb::TableSettings {
        stakes: None,
        currency: "cup".to_owned(),
        time_to_act: ONE_HOUR,
        deal_after: NO_DELAY,
        tournament: Some(pb::Tournament { start_time, levels, stops_in_outage, ..pb::Tournament::default() }),
        ..settings(pb::RulesPreset::Club)
    }
}

fn tournament_mut(settings: &mut pb::TableSettings) -> &mut pb::Tournament {
    settings.tournament.as_mut().expect("a tournament")
}

/// Returns the tournament's `pause_time`, and its `paused_for` in milliseconds.
fn pause_state(table: &pb::Table) -> (Option<Timestamp>, i64) {
    let tournament = table.settings.as_ref().and_then(|it| it.tournament.as_ref()).expect("a tournament");
    let Duration { seconds, nanos } = tournament.paused_for.unwrap_or_default();
    (tournament.pause_time, seconds * 1000 + i64::from(nanos) / 1_000_000)
}

async fn open_table(client: &mut Client, id: &str, settings: &pb::TableSettings, players: &[i32]) -> pb::Table {
    let created = client.tables.create_table(create(id, settings.clone())).await.expect("a table");
    for &number in players {
        let chips = pb::DepositRequest { currency: settings.currency.clone(), ..deposit(number, 1500) };
        client.wallets.deposit(chips).await.expect("chips");
        seat_player(client, id, number).await;
    }
    created.into_inner().table.expect("a table")
}

async fn seat_player(client: &mut Client, id: &str, number: i32) {
    let seat = pb::TakeSeatRequest { table_id: id.to_owned(), ..take_seat(number, 1500) };
    client.tables.take_seat(seat).await.expect("a seat");
}

async fn fetch_table(client: &mut Client, id: &str) -> pb::Table {
    client.tables.get_table(get_table(id)).await.expect("read").into_inner().table.expect("a table")
}

/// Waits until hand `number` is dealt at table `id`, and returns the hand.
async fn wait_for_hand(client: &mut Client, id: &str, number: i32) -> pb::Hand {
    eventually("a deal", async || fetch_table(client, id).await.hand.filter(|hand| hand.hand_number == number)).await
}

/// Lists the tournament tables whose next hand has a small bet of `bet`.
async fn list_tables_at_bet(client: &mut Client, bet: i64) -> Vec<pb::TableSummary> {
    let currency = "cup".to_owned();
    let request = pb::ListTablesRequest { currency, min_small_bet: bet, max_small_bet: bet, ..Default::default() };
    client.tables.list_tables(request).await.expect("the lobby").into_inner().tables
}
