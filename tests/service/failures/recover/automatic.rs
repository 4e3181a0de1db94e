//! Tests that dealers settle overdue hands automatically: on time, exactly once across all dealers, and as the actor
//! `dealer`.

use std::time::Duration;

use razz_dealer::internal::dealer::IdleHands;
use razz_dealer::internal::engine::Viewer;
use razz_dealer::internal::store::{Position, Store};
use razz_dealer::pb;
use support::fleet::{Fleet, clients, shut_down};
use support::six_max::{Request, duration_ms, send_ok};
use support::test_dealer::HOUR_MS;
use support::test_server::TestServer;
use support::wait::eventually_within;

use super::table::{BotTable, position, settlements};

/// Returns the actor and request ID that an automatic settlement records.
fn dealer_origin() -> (String, String) {
    ("dealer".to_owned(), "settle".to_owned())
}

async fn stored_position(members: &[TestServer], table: &BotTable) -> Position {
    position(&*members[0].store, table.id()).await
}

/// Makes the dealer scan for overdue hands once, and returns how many it settled.
async fn settle_overdue(member: &TestServer) -> u32 {
    let round = member.dealer.settle_overdue(&mut IdleHands::default()).await.expect("looked at");
    assert!(round.failed.is_empty(), "{:?}", round.failed);
    round.settled
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn racing_settlements_settle_each_hand_once() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(3, 31).await;
    let mut client = clients(&members).remove(1);
    let settle_after_ms = 1;
    let mut tables: Vec<BotTable> = (1..=12).map(|number| BotTable::new(number, settle_after_ms)).collect();
    for table in &mut tables {
        table.seat_players(&mut client).await;
        table.play_out(&mut client).await;
    }
    tokio::time::sleep(Duration::from_millis(10)).await;
    let before = stored_position(&members, tables.last().expect("a table")).await;

    // Callers request each settlement while all three dealers look for overdue hands.
    let requests: Vec<Request> = tables.iter_mut().map(BotTable::settle_request).collect();
    let callers = requests.iter().cloned().map(|request| {
        let mut client = client.clone();
        tokio::spawn(async move { request.send(&mut client).await.expect("settled, whoever was faster") })
    });
    let callers: Vec<_> = callers.collect();
    let [one, two, three] = &members[..] else { panic!("three members") };
    let counts = tokio::join!(settle_overdue(one), settle_overdue(two), settle_overdue(three));
    let mut responses = Vec::new();
    for caller in callers {
        responses.push(caller.await.expect("an answer"));
    }

    let mut automatic = 0;
    for ((table, request), response) in tables.iter().zip(&requests).zip(&responses) {
        let settled = settlements(&*members[0].store, table.id()).await;
        assert_eq!(settled.len(), 1, "{settled:?}");
        automatic += u32::from(settled[0] == dealer_origin());
        assert!(
            [dealer_origin(), ("platform".to_owned(), request.id().to_owned())].contains(&settled[0]),
            "{settled:?}"
        );
        let now = stored_position(&members, table).await;
        assert_eq!(
            (now.latest.map(|hand| hand.is_open), now.hand.seq.0),
            (Some(false), u64::try_from(response.seq).expect("a seq"))
        );
    }

    assert_eq!(
        stored_position(&members, tables.last().expect("a table")).await.hand.seq,
        before.hand.seq.next(),
        "one record, and no more"
    );
    assert_eq!(counts.0 + counts.1 + counts.2, automatic, "each says what it has done itself: {counts:?}");
    assert_eq!(settle_overdue(&members[2]).await, 0, "nothing is left");

    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn running_dealers_settle_overdue_hand_exactly_once() {
    let fleet = Fleet::create().await;
    let serves = [fleet.serve(), fleet.serve(), fleet.serve()];
    let mut client = serves[0].client().await;
    let settle_after_ms = 300;
    let mut soon = BotTable::new(1, settle_after_ms);
    let mut later = BotTable::new(2, HOUR_MS);
    for table in [&mut soon, &mut later] {
        table.seat_players(&mut client).await;
        table.play_out(&mut client).await;
    }

    let store = fleet.database.store().await;
    let is_settled = async || !settlements(&*store, soon.id()).await.is_empty();
    eventually_within(Duration::from_secs(15), "the settlement of an overdue hand", is_settled).await;
    // Give the other dealers time to settle it a second time.
    tokio::time::sleep(Duration::from_millis(2_500)).await;

    assert_eq!(settlements(&*store, soon.id()).await.len(), 1);
    assert_eq!(settlements(&*store, later.id()).await, []);

    store.close().await;
    for serve in serves {
        assert_eq!(serve.terminate(), Some(0));
    }
    fleet.reconcile().await;
}

fn set_settle_after(table: &BotTable, settle_after_ms: u32, id: &str) -> Request {
    let settings = pb::TableSettings { settle_after: duration_ms(settle_after_ms), ..pb::TableSettings::default() };
    Request::Update(pb::UpdateTableRequest {
        table_id: table.six_max.id.clone(),
        sit_players_out: false,
        settings: Some(settings),
        update_mask: Some(prost_types::FieldMask { paths: vec!["settle_after".to_owned()] }),
        request_id: id.to_owned(),
    })
}

/// Returns the time at which the latest hand will be settled automatically.
async fn settlement_time(member: &TestServer, table: &BotTable) -> Option<i64> {
    let hand = member.dealer.table(table.id(), &Viewer::Public).await.expect("a table").hand.expect("a hand");
    hand.settles_at.map(|due| due.0)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn changing_settle_after_does_not_affect_hand_already_dealt() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(2, 32).await;
    let mut client = clients(&members).remove(0);
    let mut table = BotTable::new(1, HOUR_MS);
    table.seat_players(&mut client).await;
    table.play_out(&mut client).await;
    let due = settlement_time(&members[0], &table).await.expect("it is settled some time");

    send_ok(&mut client, &set_settle_after(&table, 1, "sooner")).await;
    tokio::time::sleep(Duration::from_millis(50)).await;

    assert_eq!(settlement_time(&members[0], &table).await, Some(due), "other settings do not move it");
    for member in &members {
        assert_eq!(settle_overdue(member).await, 0, "nothing is settled before its time");
    }
    table.settle(&mut client).await;

    // The next hand starts with the new `settle_after`, and a change during that hand does not affect it.
    table.last = Some(send_ok(&mut client, &table.six_max.deal(2)).await);
    send_ok(&mut client, &set_settle_after(&table, HOUR_MS, "later")).await;
    table.play_out(&mut client).await;
    tokio::time::sleep(Duration::from_millis(50)).await;
    assert_eq!(settle_overdue(&members[1]).await, 1);

    table.play_out(&mut client).await;
    tokio::time::sleep(Duration::from_millis(50)).await;
    assert_eq!(settle_overdue(&members[1]).await, 0, "the third hand waits for an hour");

    shut_down(members).await;
    fleet.reconcile().await;
}

/// Request IDs are scoped to their actor, so a caller that uses the ID of the dealer's automatic settlement does not
/// block that settlement.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn caller_request_id_cannot_block_automatic_settlement() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(1, 33).await;
    let mut client = clients(&members).remove(0);
    let settle_after_ms = 1;
    let mut table = BotTable::new(1, settle_after_ms);
    table.seat_players(&mut client).await;

    let Request::Deal(mut deal) = table.six_max.deal(1) else { panic!("a deal") };
    (_, deal.request_id) = dealer_origin();
    table.last = Some(send_ok(&mut client, &Request::Deal(deal)).await);
    table.play_out(&mut client).await;
    tokio::time::sleep(Duration::from_millis(10)).await;

    assert_eq!(settle_overdue(&members[0]).await, 1);
    assert_eq!(settlements(&*members[0].store, table.id()).await, [dealer_origin()]);

    shut_down(members).await;
    fleet.reconcile().await;
}
