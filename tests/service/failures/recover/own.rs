//! Tests that dealers settle overdue hands automatically: on time, exactly once across all dealers, and as the actor
//! `dealer`.

use std::time::Duration;

use razz_dealer::dealer::IdleHands;
use razz_dealer::engine::Viewer;
use razz_dealer::pb;
use razz_dealer::store::{Position, Store};
use support::fleet::{Fleet, clients, shut_down};
use support::house::AN_HOUR;
use support::scene::Scene;
use support::sixes::{Request, millis, sent};
use support::wait::eventually_within;

use super::table::{Table, position, settlements};

/// Returns the actor and request ID that an automatic settlement records.
fn by_dealer() -> (String, String) {
    ("dealer".to_owned(), "settle".to_owned())
}

async fn stands(members: &[Scene], table: &Table) -> Position {
    position(&*members[0].store, table.id()).await
}

/// Makes the dealer scan for overdue hands once, and returns how many it settled.
async fn settle_overdue(member: &Scene) -> u32 {
    let round = member.dealer.settle_overdue(&mut IdleHands::default()).await.expect("looked at");
    assert!(round.failed.is_empty(), "{:?}", round.failed);
    round.settled
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn three_dealers_and_a_caller_settle_a_hand_once() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(3, 31).await;
    let mut client = clients(&members).remove(1);
    let mut tables: Vec<Table> = (1..=12).map(|number| Table::new(number, 1)).collect();
    for table in &mut tables {
        table.seat(&mut client).await;
        table.play_out(&mut client).await;
    }
    tokio::time::sleep(Duration::from_millis(10)).await;
    let before = stands(&members, &tables[11]).await;
    let requests: Vec<Request> = tables.iter_mut().map(Table::settlement).collect();
    let callers = requests.iter().cloned().map(|request| {
        let mut client = client.clone();
        tokio::spawn(async move { request.send(&mut client).await.expect("settled, whoever was faster") })
    });
    let callers: Vec<_> = callers.collect();
    let [one, two, three] = &members[..] else { panic!("three members") };
    let counts = tokio::join!(settle_overdue(one), settle_overdue(two), settle_overdue(three));
    let mut answers = Vec::new();
    for caller in callers {
        answers.push(caller.await.expect("an answer"));
    }
    let mut own = 0;
    for ((table, request), answer) in tables.iter().zip(&requests).zip(&answers) {
        let settled = settlements(&*members[0].store, table.id()).await;
        assert_eq!(settled.len(), 1, "{settled:?}");
        own += u32::from(settled[0] == by_dealer());
        assert!([by_dealer(), ("platform".to_owned(), request.id().to_owned())].contains(&settled[0]), "{settled:?}");
        let now = stands(&members, table).await;
        assert_eq!(
            (now.latest.map(|hand| hand.is_open), now.hand.seq.0),
            (Some(false), u64::try_from(answer.seq).expect("a seq"))
        );
    }
    assert_eq!(stands(&members, &tables[11]).await.hand.seq, before.hand.seq.next(), "one record, and no more");
    assert_eq!(counts.0 + counts.1 + counts.2, own, "each says what it has done itself: {counts:?}");
    assert_eq!(settle_overdue(&members[2]).await, 0, "nothing is left");
    shut_down(members).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn running_services_settle_overdue_hands() {
    let fleet = Fleet::fresh().await;
    let serves = [fleet.serve(), fleet.serve(), fleet.serve()];
    let mut client = serves[0].client().await;
    let (mut soon, mut later) = (Table::new(1, 300), Table::new(2, AN_HOUR));
    for table in [&mut soon, &mut later] {
        table.seat(&mut client).await;
        table.play_out(&mut client).await;
    }
    let store = fleet.database.store().await;
    let is_settled = async || !settlements(&*store, soon.id()).await.is_empty();
    eventually_within(Duration::from_secs(15), "the settlement of an overdue hand", is_settled).await;
    tokio::time::sleep(Duration::from_millis(2_500)).await;
    assert_eq!(settlements(&*store, soon.id()).await.len(), 1);
    assert!(settlements(&*store, later.id()).await.is_empty());
    store.close().await;
    for serve in serves {
        assert_eq!(serve.terminate(), Some(0));
    }
    fleet.reconcile().await;
}

fn update(table: &Table, settle_after_ms: u32, id: &str) -> Request {
    let settings = pb::TableSettings { settle_after: millis(settle_after_ms), ..pb::TableSettings::default() };
    Request::Update(pb::UpdateTableRequest {
        table_id: table.sixes.id.clone(),
        settings: Some(settings),
        update_mask: Some(prost_types::FieldMask { paths: vec!["settle_after".to_owned()] }),
        request_id: id.to_owned(),
    })
}

/// Returns the time at which the latest hand will be settled automatically.
async fn deadline(member: &Scene, table: &Table) -> Option<i64> {
    let hand = member.dealer.table(table.id(), &Viewer::Public).await.expect("a table").hand.expect("a hand");
    hand.settles_at.map(|due| due.0)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_hand_is_settled_after_the_time_that_it_began_with() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(2, 32).await;
    let mut client = clients(&members).remove(0);
    let mut table = Table::new(1, AN_HOUR);
    table.seat(&mut client).await;
    table.play_out(&mut client).await;
    let due = deadline(&members[0], &table).await.expect("it is settled some time");
    sent(&mut client, &update(&table, 1, "sooner")).await;
    tokio::time::sleep(Duration::from_millis(50)).await;
    assert_eq!(deadline(&members[0], &table).await, Some(due), "other settings do not move it");
    for member in &members {
        assert_eq!(settle_overdue(member).await, 0, "nothing is settled before its time");
    }
    table.settle(&mut client).await;
    // The next hand starts with the new `settle_after`, and a change during that hand does not affect it.
    table.last = Some(sent(&mut client, &table.sixes.deal(2)).await);
    sent(&mut client, &update(&table, AN_HOUR, "later")).await;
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
async fn a_callers_request_id_is_never_taken_for_the_dealers_own() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(1, 33).await;
    let mut client = clients(&members).remove(0);
    let mut table = Table::new(1, 1);
    table.seat(&mut client).await;
    let Request::Deal(mut deal) = table.sixes.deal(1) else { panic!("a deal") };
    deal.request_id = by_dealer().1;
    table.last = Some(sent(&mut client, &Request::Deal(deal)).await);
    table.play_out(&mut client).await;
    tokio::time::sleep(Duration::from_millis(10)).await;
    assert_eq!(settle_overdue(&members[0]).await, 1);
    assert_eq!(settlements(&*members[0].store, table.id()).await, [by_dealer()]);
    shut_down(members).await;
    fleet.reconcile().await;
}
