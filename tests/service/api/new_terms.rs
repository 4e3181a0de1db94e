//! Tests `UpdateTable` with `sit_players_out`, after which nobody plays on terms that they have not accepted.

use razz_dealer::internal::ledger::TableId;
use razz_dealer::pb;
use support::errors::assert_error;
use support::requests::{deal, settings, sit_in, sit_out, update};
use support::test_dealer::{TestDb, TestDealer, sealing_key};
use support::test_server::TestServer;
use support::wait::WithTimeout;

fn new_rules() -> pb::UpdateTableRequest {
    pb::UpdateTableRequest { sit_players_out: true, ..update(settings(pb::RulesPreset::FullTilt), &["rules"]) }
}

fn sitting_out(table: &pb::Table) -> Vec<bool> {
    table.players.iter().map(|player| player.sitting_out).collect()
}

#[tokio::test]
async fn players_finish_their_hand_and_are_not_dealt_in_until_they_sit_in() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let hand = server.deal().await;
    let request = new_rules();

    server.client.tables.update_table(request.clone()).await.expect("new terms");

    assert_eq!(sitting_out(&server.table().await), [true; 3]);
    assert_eq!(server.latest_hand().await.seq, hand.seq, "the dealer acts for nobody");
    server.play_out(hand).await;
    let refused = server.client.dealer.deal(deal(2)).await.expect_err("nobody has accepted the terms");
    assert_eq!(support::errors::reason(&refused), "NOT_ENOUGH_PLAYERS");

    // A retry must not sit out those who have accepted in the meantime.
    server.client.tables.sit_in(sit_in(2)).await.expect("accepted");
    server.client.tables.update_table(request).await.expect("a retry");
    assert_eq!(sitting_out(&server.table().await), [true, false, true]);
    server.stop().await;
}

#[tokio::test]
async fn only_the_events_of_players_who_were_sat_out_for_new_terms_say_so() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let request = pb::WatchTableRequest { table_id: support::requests::TABLE.to_owned(), ..Default::default() };
    let mut updates = server.client.watch.watch_table(request).await.expect("a stream").into_inner();

    server.client.tables.sit_out(sit_out(2)).await.expect("her own wish");
    server.client.tables.update_table(new_rules()).await.expect("new terms");

    let mut seats = Vec::new();
    while seats.len() < 3 {
        let update = updates.message().with_timeout("an update").await.expect("read").expect("an update");
        let sat_out = update.events.iter().filter(|event| event.r#type() == pb::GameEventType::SatOut);
        seats.extend(sat_out.map(|event| (event.seat, event.for_new_terms)));
    }
    assert_eq!(seats, [(2, false), (1, true), (3, true)]);
    drop(updates);
    server.stop().await;
}

#[tokio::test]
async fn tournament_players_are_not_sat_out_because_they_would_still_pay_antes() {
    let db = TestDb::sqlite();
    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    dealer.set_up_tournament("Cup", 2).await;
    let mut server = TestServer::with_store(dealer.store.clone()).await;
    let table_id = support::test_dealer::TABLE.to_string();

    let refused = server
        .client
        .tables
        .update_table(pb::UpdateTableRequest { table_id, ..new_rules() })
        .await
        .expect_err("a tournament");

    assert_error(&refused, "InvalidArgument FIELD_INVALID");
    assert!(refused.message().starts_with("sit_players_out: "), "{refused}");
    assert!(dealer.table().await.state.seats.iter().all(|(_, seat)| seat.as_ref().is_none_or(|it| !it.sitting_out)));
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bots_that_sit_in_at_once_cannot_keep_the_terms_from_changing() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let mut bots = tokio::task::JoinSet::new();
    for number in 1..=3 {
        let mut client = server.client.clone();
        bots.spawn(async move { while client.tables.sit_in(sit_in(number)).await.is_ok() {} });
    }

    server.client.tables.update_table(new_rules()).await.expect("new terms");
    bots.shutdown().await;

    let id = uuid::Uuid::parse_str(support::requests::TABLE).expect("an ID").into_bytes();
    let records = support::records::read_table_and_hands(&*server.store, TableId(id)).await;
    let sat_out = records.iter().filter(|(origin, _)| origin.request_id.starts_with("new terms"));
    assert_eq!(sat_out.count(), 3);
    server.stop().await;
}
