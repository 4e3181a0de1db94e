//! Tests that the cause of an absent player's action is found for any number of table records. The dealer reads them in
//! blocks of 32 and caches 256, and must tell the end of the records from a missing one.

use prost_types::Timestamp;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::requests::{self as ask, ONE_HOUR, TABLE};
use support::test_dealer::TestDb;
use support::test_server::view;
use support::wait::eventually;

use super::super::auth_server::now_micros;
use super::{AuthServer, cash_settings, seat_two_players, staff_client};

support::on_both_stores!(cause_is_found_if_records_end_near_the_end_of_a_block, cause_is_found_beyond_the_cache: slow);

/// The table's creation, two seats, an update, and the request that is to be found.
const FIRST_RECORDS: i32 = 5;

/// Returns the settings of a running tournament, where a player who sits out is still dealt in.
fn tournament_settings() -> pb::TableSettings {
    let start_time = Some(Timestamp { seconds: now_micros() / 1_000_000 - 60, nanos: 0 });
    let levels = vec![pb::Level { stakes: ask::STAKES, duration: None }];
    let tournament = Some(pb::Tournament { start_time, levels, ..Default::default() });
    let currency = "cup".to_owned();
    pb::TableSettings { tournament, currency, stakes: None, rake: None, time_to_act: ONE_HOUR, ..cash_settings() }
}

/// Plays a hand in which the dealer acts once for player 1, and returns the actors of such actions in its history.
async fn play_against_absent_player(server: &AuthServer, client: &mut Client, number: i32) -> Vec<Option<pb::Actor>> {
    let hand_id =
        client.dealer.deal(ask::deal(number)).await.expect("a deal").into_inner().hand.expect("a hand").hand_id;
    eventually("the end of the hand", async || {
        while server.dealer.do_due().await > 0 {}
        let hand = client.dealer.get_hand(ask::get_hand(&hand_id, "")).await.expect("a hand").into_inner().hand;
        let hand = hand.expect("a hand");
        if hand.turn.as_ref().is_some_and(|turn| turn.seat == 2) {
            let must_bring_in = view(&hand).legal.offer(Action::BringIn).is_some();
            let action = if must_bring_in { Action::BringIn } else { Action::Fold };
            client.dealer.act(ask::act(&hand, 2, action)).await.expect("an action");
        }
        hand.end_time.is_some()
    })
    .await;

    let history = client.histories.get_hand_history(pb::GetHandHistoryRequest { hand_id, ..Default::default() }).await;
    let events = history.expect("a history").into_inner().events;
    let actions = events.into_iter().filter(|event| event.r#type() == pb::GameEventType::Acted && event.seat == 1);
    actions.map(|event| event.actor).collect()
}

/// Lets the table grow to each of `lengths`, and plays a hand at that length.
async fn check_lengths(db: &TestDb, lengths: &[i32]) {
    let server = AuthServer::with_store(db.store().await).await;
    seat_two_players(&server, tournament_settings()).await;
    let mut other = staff_client(&server, "other").await;
    // This server writes no heartbeats, so a slow run would count as an outage, which adds a record.
    let run_on = ask::update(tournament_settings(), &["tournament.stops_in_outage"]);
    other.tables.update_table(run_on).await.expect("updated");
    staff_client(&server, "desk").await.tables.sit_out(ask::sit_out(1)).await.expect("sat out");
    let desk = pb::Actor { r#type: pb::ActorType::Caller.into(), name: "desk".to_owned(), indirect: true };

    let mut records = FIRST_RECORDS;
    for (number, &length) in (1..).zip(lengths) {
        for _ in records..length {
            other.tables.sit_out(ask::sit_out(1)).await.expect("sat out again");
        }
        records = length;

        let actors = play_against_absent_player(&server, &mut other, number).await;
        let list = pb::ListTableChangesRequest { table_id: TABLE.into(), page_size: 1000, ..Default::default() };
        let changes = other.audits.list_table_changes(list).await.expect("a page").into_inner().changes;

        assert!(changes.iter().map(|change| change.seq).eq((1..=length).rev()), "{length} records: {changes:?}");
        assert_eq!(actors, [Some(desk.clone())], "{length} records");
    }
    drop(other);
    server.close().await;
}

async fn cause_is_found_if_records_end_near_the_end_of_a_block(db: &TestDb) {
    Box::pin(check_lengths(db, &[31, 32, 33, 61, 62, 63])).await;
}

async fn cause_is_found_beyond_the_cache(db: &TestDb) {
    Box::pin(check_lengths(db, &[254, 255, 256, 257, 286, 287, 288])).await;
}
