//! Tests the responses and staff records for a player with several cases. `suspensions` tests what the player can do.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::store::staff::SHARED_CASE;
use razz_dealer::pb::CaseStatus::{self, Blocking, Ended, Open};
use razz_dealer::pb::{self, StaffRecordKind as Kind};
use support::fleet::{Fleet, count_deadlocks, shut_down};
use support::requests::{deposit, player, take_seat};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use tokio::task::JoinSet;
use tonic::Status;

use super::{error_reason, records, reinstate, restore, suspend};

support::on_both_stores!(
    newest_staff_record_reflects_all_open_cases,
    suspending_player_without_wallet_requires_allow_no_wallet
);

/// Sets the status of case `id` of player 1, and returns the open cases. A suspension's reason contains the case ID.
async fn set_case_status(mut client: Client, id: &str, to: CaseStatus) -> Result<Vec<pb::OpenCase>, Status> {
    let case_id = if id.is_empty() { SHARED_CASE } else { id }.to_owned();
    let reason = format!("about {id}");
    Ok(if to == Ended {
        let request = pb::ReinstatePlayerRequest { case_id, ..reinstate(1) };
        client.staff.reinstate_player(request).await?.into_inner().open_cases
    } else {
        let request = pb::SuspendPlayerRequest { case_id, reason, block_withdrawals: to == Blocking, ..suspend(1) };
        client.staff.suspend_player(request).await?.into_inner().open_cases
    })
}

/// Replays the staff records of player 1, and checks that release 0.2.0, which ignores case IDs, would read each one
/// correctly. Returns the open cases.
async fn check_records(client: &mut Client) -> Vec<(String, bool)> {
    let mut open: Vec<(String, bool)> = Vec::new();
    for record in records(client, &player(1)).await.iter().rev() {
        open.retain(|(id, _)| *id != record.case_id);
        if record.case_status() != Ended {
            open.insert(0, (record.case_id.clone(), record.case_status() == Blocking));
        }
        let kind = if open.is_empty() { Kind::PlayerReinstated } else { Kind::PlayerSuspended };
        assert_eq!((record.kind(), record.block_withdrawals), (kind, open.iter().any(|it| it.1)), "{record:?}");
    }
    open
}

async fn newest_staff_record_reflects_all_open_cases(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Club, true).await;
    let other = pb::SuspendPlayerRequest { case_id: "self".to_owned(), block_withdrawals: true, ..suspend(2) };
    server.client.staff.suspend_player(other).await.expect("the same id for another player");

    // Each step has a case ID, its new status, and the cases that are then open, newest first.
    // `!` marks a case that blocks withdrawals.
    let steps: [(&str, CaseStatus, &[&str]); 10] = [
        ("card", Blocking, &["card!"]),
        ("self", Open, &["self", "card!"]),
        ("", Ended, &["self", "card!"]),
        ("", Blocking, &["!", "self", "card!"]),
        ("card", Ended, &["!", "self"]),
        ("", Open, &["", "self"]),
        ("card", Ended, &["", "self"]),
        ("", Ended, &["self"]),
        ("self", Ended, &[]),
        ("card", Open, &["card"]),
    ];
    let label = |id: &str, blocks: bool| format!("{id}{}", if blocks { "!" } else { "" });

    for (id, to, expected) in steps {
        let open = set_case_status(server.client.clone(), id, to).await.expect("changed");
        assert_eq!(open.iter().map(|it| label(&it.case_id, it.block_withdrawals)).collect::<Vec<_>>(), expected);
        assert!(open.iter().all(|it| it.reason == format!("about {}", it.case_id)), "{open:?}");

        let replayed = check_records(&mut server.client).await;
        assert_eq!(replayed.iter().map(|it| label(&it.0, it.1)).collect::<Vec<_>>(), expected);
        let list = pb::ListStaffRecordsRequest { subject: player(1), page_size: 1, ..Default::default() };
        assert_eq!(server.client.staff.list_staff_records(list).await.expect("a page").into_inner().open_cases, open);
    }

    let restored = server.client.staff.restore_tokens(restore(&player(1))).await.expect("restored").into_inner().record;
    assert_eq!(restored.map(|it| it.kind()), Some(Kind::TokensRestored), "cases do not affect other records");
    server.stop().await;
}

async fn suspending_player_without_wallet_requires_allow_no_wallet(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Club, true).await;

    // Players 4 and 5 have no wallet. Only player 5 is reinstated before buying in.
    for (number, is_reinstated, expected) in [(4, false, "PLAYER_SUSPENDED"), (5, true, "")] {
        assert_eq!(error_reason(server.client.staff.suspend_player(suspend(number)).await), "PLAYER_NOT_FOUND");
        let request = pb::SuspendPlayerRequest { allow_no_wallet: true, ..suspend(number) };
        server.client.staff.suspend_player(request).await.expect("suspended");
        if is_reinstated {
            server.client.staff.reinstate_player(reinstate(number)).await.expect("reinstated without a wallet");
        }

        server.client.wallets.deposit(deposit(number, 200)).await.expect("a first deposit");
        assert_eq!(error_reason(server.client.tables.take_seat(take_seat(number, 200)).await), expected);
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn concurrent_case_changes_at_two_dealers_stay_consistent() {
    let fleet = Fleet::create().await;
    let mut members = fleet.start_members(2, 45).await;
    members[0].deposit(1, 200).await;

    let mut calls = JoinSet::new();
    for (member, id) in members.iter().cycle().zip(["", "self", "card", "age"]) {
        let client = member.client.clone();
        calls.spawn(async move {
            for to in [Blocking, Ended, Open, Ended].repeat(4) {
                set_case_status(client.clone(), id, to).await.expect("changed");
            }
        });
    }
    calls.join_all().await;

    assert_eq!(check_records(&mut members[0].client).await, []);
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
}
