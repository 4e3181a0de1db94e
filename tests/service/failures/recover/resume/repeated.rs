//! Tests what a platform sees of the requests that `recover --resume` has repeated.

use std::fs;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::store::staff::unnamed_case_id;
use razz_dealer::pb::{self, log_entry::Kind};
use support::errors::assert_error;
use support::requests::{bonus, deposit, deposit_for_house, leave_seat, withdraw};
use support::test_dealer::TestDb;
use support::wait::WithTimeout;

use super::room::{Contents, IN_WALLET, Room, STACK, assert_exit, stop};
use crate::staff::seizures::seize;
use crate::staff::{reinstate, suspend};

support::on_both_stores!(
    feed_marks_only_the_repeated_payments: slow,
    retry_without_a_case_id_matches_the_repeated_request: slow,
);

/// Takes a backup, sends requests that it lacks, and restores it with the list of `recover --old`.
async fn lose_and_restore(old: &TestDb, send: impl AsyncFnOnce(&mut Client)) -> (Room, TestDb) {
    let (room, dealer, client) = Room::with_players(old).await;
    stop(dealer, client);
    let restored = room.copy(old).await;

    let dealer = room.serve(old);
    let mut client = dealer.client().await;
    send(&mut client).await;
    stop(dealer, client);

    room.hold(&restored);
    let listed = room.run(&restored, &["recover", "--old", &old.dealer_url(), "--departures", ""]);
    fs::write(room.path("lost.jsonl"), listed.out).expect("a list");
    assert_exit(&room.run(&restored, &["recover", "--resume", &room.path("lost.jsonl")]), 0, &[]);
    (room, restored)
}

/// Reads the feed's transfers, up to the one with this request ID.
async fn read_transfers_until(client: &mut Client, request_id: &str) -> Vec<pb::Transfer> {
    let mut feed = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("the feed").into_inner();
    let mut transfers: Vec<pb::Transfer> = Vec::new();
    while transfers.iter().all(|transfer| transfer.request_id != request_id) {
        let message = feed.message().with_timeout("the feed").await.expect("no error").expect("a message");
        transfers.extend(message.entries.into_iter().filter_map(|entry| match entry.kind {
            Some(Kind::Transfer(transfer)) => Some(transfer),
            _ => None,
        }));
    }
    transfers
}

async fn feed_marks_only_the_repeated_payments(old: &TestDb) {
    let (room, db) = lose_and_restore(old, async |client| {
        client.wallets.deposit(deposit_for_house(50)).await.expect("paid in");
        client.wallets.pay_from_house(bonus(1, 20)).await.expect("paid");
        client.wallets.withdraw(withdraw(1, 30)).await.expect("paid out");
        client.tables.leave_seat(leave_seat(2)).await.expect("left");
    })
    .await;
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    let new = deposit(3, 7);
    client.wallets.deposit(new.clone()).await.expect("paid in");

    let transfers = read_transfers_until(&mut client, &new.request_id).await;
    stop(dealer, client);

    let mut marked: Vec<_> = transfers.iter().filter(|it| it.may_have_arrived_before).map(|it| it.amount).collect();
    marked.sort_unstable();
    assert_eq!(marked, [-30, -20, 20, 50]);
    assert!(transfers.iter().any(|transfer| transfer.r#type() == pb::TransferType::CashOut));
    db.reconcile().await;
}

async fn retry_without_a_case_id_matches_the_repeated_request(old: &TestDb) {
    let (suspension, reinstatement) = (suspend(1), reinstate(1));
    let seizure = pb::SeizeChipsRequest { case_id: String::new(), ..seize(70) };
    let (room, db) = lose_and_restore(old, async |client| {
        client.staff.suspend_player(suspension.clone()).await.expect("suspended");
        client.staff.seize_chips(seizure.clone()).await.expect("seized");
        client.staff.reinstate_player(reinstatement.clone()).await.expect("reinstated");
    })
    .await;
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    // A new request without an ID would select this case.
    let later = suspend(1);
    client.staff.suspend_player(later.clone()).await.expect("suspended");

    let seized = client.staff.seize_chips(seizure.clone()).await.expect("a retry").into_inner();
    let reinstated = client.staff.reinstate_player(reinstatement.clone()).await.expect("a retry").into_inner();
    let (original_case, later_case) = (unnamed_case_id(&suspension.request_id), unnamed_case_id(&later.request_id));
    let other_amount = pb::SeizeChipsRequest { amount: 71, ..seizure.clone() };
    let other_case = pb::SeizeChipsRequest { case_id: later_case.clone(), ..seizure };
    let other_reason = pb::ReinstatePlayerRequest { reason: "Another reason".to_owned(), ..reinstatement };
    let rejections = [
        client.staff.seize_chips(other_amount).await.expect_err("another amount"),
        client.staff.seize_chips(other_case).await.expect_err("another case"),
        client.staff.reinstate_player(other_reason).await.expect_err("another reason"),
    ];
    stop(dealer, client);

    for record in [seized.record, reinstated.record] {
        assert_eq!(record.expect("a record").case_id, original_case);
    }
    assert_eq!(reinstated.open_cases.into_iter().map(|case| case.case_id).collect::<Vec<_>>(), [later_case]);
    assert_eq!(Contents::read(&db).await.balances[0], IN_WALLET + STACK - 70);
    for rejection in &rejections {
        assert_error(rejection, "FailedPrecondition REQUEST_ID_REUSED");
    }
    db.reconcile().await;
}
