//! Tests which staff requests are recorded and which are rejected.

use razz_dealer::pb::{self, StaffRecordKind as Kind};
use support::requests::{take_seat, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{records, reinstate, restore, revoke, suspend};
use crate::api::calls::{change, check_all, invalid_field, read, refusal};

support::on_both_stores!(each_valid_staff_request_is_recorded_once);

async fn each_valid_staff_request_is_recorded_once(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Club, true).await;
    // Three valid requests, of which the first is sent twice.
    let first = pb::SuspendPlayerRequest { block_withdrawals: true, reason: "'); <b>=1 é".to_owned(), ..suspend(1) };
    let record = server.client.staff.suspend_player(first.clone()).await.expect("suspended").into_inner().record;
    assert_eq!(server.client.staff.suspend_player(first.clone()).await.expect("a repeat").into_inner().record, record);
    server.client.staff.reinstate_player(reinstate(2)).await.expect("on record");
    server.client.staff.restore_tokens(restore(&first.player_id)).await.expect("on record");

    // None of these rejected requests may add a record.
    let for_player = |id: &str| pb::SuspendPlayerRequest { player_id: id.to_owned(), ..suspend(2) };
    let with_reason = |reason: &str| pb::SuspendPlayerRequest { reason: reason.to_owned(), ..suspend(2) };
    let reused = pb::SuspendPlayerRequest { block_withdrawals: false, ..first.clone() };
    let no_reason = pb::RevokeTokensRequest { reason: String::new(), ..revoke("ann") };
    let no_request_id = pb::RevokeTokensRequest { request_id: String::new(), ..revoke("ann") };
    let page = pb::ListStaffRecordsRequest { page_token: "x".to_owned(), ..Default::default() };
    let in_case = |id: &str| pb::SuspendPlayerRequest { case_id: id.to_owned(), ..first.clone() };
    let mistyped = pb::ReinstatePlayerRequest { case_id: "crad".to_owned(), ..reinstate(1) };
    let rows = vec![
        (read!(staff.suspend_player(in_case("a b"))), invalid_field("case_id", "without spaces")),
        (read!(staff.suspend_player(in_case(&"x".repeat(65)))), invalid_field("case_id", "up to 64")),
        (read!(staff.suspend_player(in_case("card"))), refusal!("REQUEST_ID_REUSED")),
        (change!(staff.reinstate_player(mistyped)), invalid_field("case_id", "was suspended")),
        (change!(staff.suspend_player(for_player("nobody"))), refusal!("PLAYER_NOT_FOUND", "nobody")),
        (change!(staff.reinstate_player(reinstate(9))), refusal!("PLAYER_NOT_FOUND")),
        (change!(staff.suspend_player(for_player(""))), invalid_field("player_id", "1 to 64")),
        (change!(staff.suspend_player(for_player("house"))), invalid_field("player_id", "a player")),
        (change!(staff.suspend_player(with_reason(""))), invalid_field("reason", "a short explanation")),
        (change!(staff.suspend_player(with_reason("  "))), invalid_field("reason", "a short explanation")),
        (change!(staff.suspend_player(with_reason("a\0"))), invalid_field("reason", "control")),
        (change!(staff.suspend_player(with_reason(&"x".repeat(201)))), invalid_field("reason", "1 to 200")),
        (change!(staff.revoke_tokens(no_reason)), invalid_field("reason", "a short explanation")),
        (change!(staff.revoke_tokens(revoke(""))), invalid_field("name", "1 to 200")),
        (read!(staff.revoke_tokens(no_request_id)), invalid_field("request_id", "1 to 64")),
        (read!(staff.suspend_player(reused)), refusal!("REQUEST_ID_REUSED")),
        (read!(staff.list_staff_records(page)), invalid_field("page_token", "next_page_token")),
        (change!(tables.take_seat(take_seat(1, 200))), refusal!("PLAYER_SUSPENDED")),
        (change!(wallets.withdraw(withdraw(1, 1))), refusal!("PLAYER_SUSPENDED")),
    ];
    check_all(&mut server, rows).await;

    let all = records(&mut server.client, "").await;
    let kinds: Vec<_> = all.iter().map(|record| (record.number, record.kind())).collect();
    assert_eq!(kinds, [(3, Kind::TokensRestored), (2, Kind::PlayerReinstated), (1, Kind::PlayerSuspended)]);
    assert_eq!(
        (&all[2].reason, &all[2].request_id, all[2].block_withdrawals),
        (&first.reason, &first.request_id, true)
    );
    assert_eq!(records(&mut server.client, &first.player_id).await, [all[0].clone(), record.expect("a record")]);
    server.stop().await;
}
