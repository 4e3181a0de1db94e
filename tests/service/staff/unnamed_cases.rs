//! Tests suspensions, reinstatements and seizures that name no case.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::store::staff::SHARED_CASE;
use razz_dealer::pb;
use support::errors::assert_error;
use support::requests::{fresh_id, player, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use tonic::Status;
use tonic_types::StatusExt;

use super::{error_reason, records, reinstate, suspend};

support::on_both_stores!(
    second_suspension_without_an_id_keeps_the_first,
    request_without_an_id_selects_only_a_single_unnamed_case,
    retry_without_an_id_succeeds_when_several_cases_are_open,
);

fn seize(number: i32) -> pb::SeizeChipsRequest {
    let reason = "collusion".to_owned();
    pb::SeizeChipsRequest { player_id: player(number), amount: 1, reason, request_id: fresh_id(), ..Default::default() }
}

/// Suspends a player, and returns the stored ID of the case.
async fn open_case(client: &mut Client, number: i32, case_id: &str) -> String {
    let request = pb::SuspendPlayerRequest { case_id: case_id.to_owned(), ..suspend(number) };
    client.staff.suspend_player(request).await.expect("suspended").into_inner().record.expect("a record").case_id
}

fn assert_several_cases(status: &Status) {
    assert_error(status, "InvalidArgument FIELD_INVALID");
    let violation = &status.get_details_bad_request().expect("a field").field_violations[0];
    assert_eq!((&*violation.field, &*violation.reason), ("case_id", "SEVERAL_CASES"));
}

async fn second_suspension_without_an_id_keeps_the_first(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.deposit(1, 100).await;
    let client = &mut server.client;
    let freeze = pb::SuspendPlayerRequest { block_withdrawals: true, request_id: "abc".to_owned(), ..suspend(1) };
    client.staff.suspend_player(freeze).await.expect("frozen");

    let second = open_case(client, 1, "").await;
    let ambiguous = client.staff.reinstate_player(reinstate(1)).await.expect_err("two cases");
    let end_second = pb::ReinstatePlayerRequest { case_id: second.clone(), ..reinstate(1) };
    let open = client.staff.reinstate_player(end_second).await.expect("ended").into_inner().open_cases;

    // The SHA-256 of "abc" begins with these digits.
    let first = "unnamed-ba7816bf8f01cfea";
    assert_several_cases(&ambiguous);
    assert!(ambiguous.message().contains(&format!("{second:?}, {first:?}")), "{}", ambiguous.message());
    assert_eq!(open.iter().map(|case| &*case.case_id).collect::<Vec<_>>(), [first]);
    assert_eq!(error_reason(client.wallets.withdraw(withdraw(1, 1)).await), "PLAYER_SUSPENDED");
    server.stop().await;
}

async fn request_without_an_id_selects_only_a_single_unnamed_case(db: &TestDb) {
    enum Selects {
        First,
        Nothing,
        Several,
    }
    let mut server = TestServer::with_store(db.store().await).await;
    // Each case has the IDs with which a player is suspended.
    let cases: [(&[&str], _); 7] = [
        (&[""], Selects::First),
        (&["", "exclusion"], Selects::First),
        (&[SHARED_CASE, "exclusion"], Selects::First),
        (&["exclusion"], Selects::Nothing),
        (&["unnamed-17"], Selects::Nothing),
        (&["", ""], Selects::Several),
        (&[SHARED_CASE, ""], Selects::Several),
    ];

    for (number, (ids, expected)) in (1..).zip(cases) {
        server.deposit(number, 100).await;
        let client = &mut server.client;
        let mut opened = Vec::new();
        for id in ids {
            opened.push(open_case(client, number, id).await);
        }

        let seized = client.staff.seize_chips(seize(number)).await.map(|done| done.into_inner().record);
        let reinstated = client.staff.reinstate_player(reinstate(number)).await.map(tonic::Response::into_inner);

        match expected {
            Selects::First => {
                let reinstated = reinstated.expect("reinstated");
                assert_eq!(seized.expect("seized").expect("a record").case_id, opened[0]);
                assert_eq!(reinstated.record.expect("a record").case_id, opened[0]);
                assert_eq!(reinstated.open_cases.len(), ids.len() - 1);
            }
            Selects::Nothing => {
                assert_eq!(error_reason(seized), "FIELD_INVALID");
                assert_eq!(reinstated.expect("a record").open_cases.len(), ids.len());
            }
            Selects::Several => {
                assert_several_cases(&seized.expect_err("ambiguous"));
                assert_several_cases(&reinstated.expect_err("ambiguous"));
            }
        }
    }
    server.stop().await;
    db.reconcile().await;
}

async fn retry_without_an_id_succeeds_when_several_cases_are_open(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;

    // Player 2 gets the records and hashes of release 0.8.0, which put every request without an ID in the shared case.
    for (number, first_case) in [(1, ""), (2, SHARED_CASE)] {
        server.deposit(number, 100).await;
        let client = &mut server.client;
        let (suspension, seizure, reinstatement) = (suspend(number), seize(number), reinstate(number));
        let first = pb::SuspendPlayerRequest { case_id: first_case.to_owned(), ..suspension.clone() };
        client.staff.suspend_player(first).await.expect("suspended");
        client.staff.seize_chips(seizure.clone()).await.expect("seized");
        client.staff.reinstate_player(reinstatement.clone()).await.expect("reinstated");
        open_case(client, number, "").await;
        open_case(client, number, "").await;
        let before = records(client, &player(number)).await;

        client.staff.suspend_player(suspension).await.expect("a retry");
        client.staff.seize_chips(seizure).await.expect("a retry");
        client.staff.reinstate_player(reinstatement).await.expect("a retry");

        assert_eq!(records(client, &player(number)).await, before);
    }
    server.stop().await;
    db.reconcile().await;
}

#[tokio::test]
async fn request_without_an_id_is_no_retry_of_a_caller_that_named_the_case() {
    let mut server = TestServer::start().await;
    server.deposit(1, 100).await;
    let case_id = open_case(&mut server.client, 1, "").await;
    let staff = &mut server.client.staff;
    let (seizure, reinstatement) = (seize(1), reinstate(1));
    staff.seize_chips(pb::SeizeChipsRequest { case_id: case_id.clone(), ..seizure.clone() }).await.expect("seized");
    staff.reinstate_player(pb::ReinstatePlayerRequest { case_id, ..reinstatement.clone() }).await.expect("reinstated");

    let reasons =
        [error_reason(staff.seize_chips(seizure).await), error_reason(staff.reinstate_player(reinstatement).await)];

    assert_eq!(reasons, ["REQUEST_ID_REUSED"; 2]);
}
