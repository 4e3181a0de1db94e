//! Tests that staff can take chips from a wallet whose withdrawals stay blocked.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::record::WalletRecord;
use razz_dealer::pb;
use sha2::{Digest, Sha256};
use sqlx::{Connection, PgConnection};
use support::fleet::{Fleet, count_deadlocks, shut_down};
use support::requests::{deposit, fresh_id, player, withdraw};
use support::test_dealer::{TestDb, TestDealer, sealing_key};
use support::test_server::TestServer;
use support::wait::eventually;
use support::wallet_of;
use tokio::task::JoinSet;

use super::races::change_schema;
use super::{error_reason, records, reinstate, suspend};
use crate::api::calls::{change, check_all, invalid_field, read, refusal};
use crate::log::feed::all_entries;

support::on_both_stores!(
    retry_returns_the_seizure_after_its_case_has_ended,
    invalid_seizures_are_rejected,
    seizure_takes_no_chips_if_its_staff_record_fails,
);

const BALANCE: i64 = 3_000;
const CASE: &str = "fraud-17";

pub fn seize(amount: i64) -> pb::SeizeChipsRequest {
    pb::SeizeChipsRequest {
        player_id: player(1),
        amount,
        currency: String::new(),
        case_id: CASE.to_owned(),
        reason: "collusion".to_owned(),
        request_id: fresh_id(),
    }
}

fn end_case(id: &str) -> pb::ReinstatePlayerRequest {
    pb::ReinstatePlayerRequest { case_id: id.to_owned(), ..reinstate(1) }
}

/// Starts a server whose records have the real time.
async fn start_server(db: &TestDb) -> TestServer {
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    TestServer::serve(dealer.store, dealer.dealer, Into::into).await
}

/// Deposits `BALANCE` for player 1, and blocks their withdrawals in `CASE`.
pub async fn fund_and_freeze(client: &mut Client) {
    client.wallets.deposit(deposit(1, BALANCE)).await.expect("deposited");
    let freeze = pb::SuspendPlayerRequest { block_withdrawals: true, case_id: CASE.to_owned(), ..suspend(1) };
    client.staff.suspend_player(freeze).await.expect("frozen");
}

/// Withdraws a chip with the reference of a seizure.
pub async fn imitate_seizure(client: &mut Client) -> pb::Transfer {
    client.wallets.deposit(deposit(1, 1)).await.expect("deposited");
    let request = pb::WithdrawRequest { reference: "seizure".to_owned(), ..withdraw(1, 1) };
    client.wallets.withdraw(request).await.expect("withdrawn").into_inner().transfer.expect("a transfer")
}

async fn retry_returns_the_seizure_after_its_case_has_ended(db: &TestDb) {
    let mut server = start_server(db).await;
    fund_and_freeze(&mut server.client).await;
    let request = seize(BALANCE);

    let first = server.client.staff.seize_chips(request.clone()).await.expect("seized").into_inner();
    let when_empty = server.client.staff.seize_chips(request.clone()).await.expect("a retry").into_inner();
    server.client.staff.reinstate_player(end_case(CASE)).await.expect("reinstated");
    let when_ended = server.client.staff.seize_chips(request.clone()).await.expect("a retry").into_inner();

    assert_eq!([&when_empty, &when_ended], [&first; 2]);
    let (record, transfer) = (first.record.expect("a record"), first.transfer.expect("a transfer"));
    assert_eq!((record.kind(), &*record.case_id), (pb::StaffRecordKind::ChipsSeized, CASE));
    assert_eq!((transfer.amount, transfer.balance, &*transfer.reference), (-BALANCE, 0, "seizure"));
    assert_eq!([&record.request_id, &transfer.request_id], [&request.request_id; 2]);
    server.stop().await;
    db.reconcile().await;
}

/// Stored records depend on this hash, which `docs/audit/evidence-format.md` specifies.
#[tokio::test]
async fn only_the_specified_request_hash_marks_a_seizure() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, false).await;
    let mut expected = Sha256::new_with_prefix("razz.request.v1");
    for field in [&b"SeizeChips"[..], b"player-1", &1_i64.to_be_bytes(), b"seizure"] {
        expected.update((field.len() as u64).to_be_bytes());
        expected.update(field);
    }

    let imitation = imitate_seizure(&mut server.client).await;
    fund_and_freeze(&mut server.client).await;
    let seizure =
        server.client.staff.seize_chips(seize(1)).await.expect("seized").into_inner().transfer.expect("booked");

    assert_eq!((imitation.seized, seizure.seized), (false, true));
    let wallet = razz_dealer::internal::engine::PlayerId::new(&player(1)).expect("an ID");
    let key = razz_dealer::internal::store::RequestKey { actor: "platform".to_owned(), id: seizure.request_id };
    let row = server.store.wallet_request(&wallet_of(&wallet), &key).await.expect("read").expect("a row");
    assert_eq!(WalletRecord::decode(&row.bytes).expect("a record").origin.request_hash[..], expected.finalize()[..]);
    server.stop().await;
}

/// A platform that pays out each withdrawal of the feed must be able to skip a seizure.
#[tokio::test]
async fn feed_marks_a_seizure_but_not_its_imitation() {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, false).await;
    imitate_seizure(&mut server.client).await;
    fund_and_freeze(&mut server.client).await;

    server.client.staff.seize_chips(seize(BALANCE)).await.expect("seized");

    let marks = all_entries(&server).await.into_iter().filter_map(|entry| match entry.kind {
        Some(pb::log_entry::Kind::Transfer(it)) if it.reference == "seizure" => Some((it.amount, it.seized)),
        _ => None,
    });
    assert_eq!(marks.collect::<Vec<_>>(), [(-1, false), (-BALANCE, true)]);
    server.stop().await;
}

async fn invalid_seizures_are_rejected(db: &TestDb) {
    let mut server = start_server(db).await;
    let paid = imitate_seizure(&mut server.client).await;
    fund_and_freeze(&mut server.client).await;
    let play_chip = pb::DepositRequest { currency: "play".into(), ..deposit(1, 1) };
    server.client.wallets.deposit(play_chip).await.expect("chips");
    let [other, ended] = ["other", "ended"].map(|id| pb::SuspendPlayerRequest { case_id: id.into(), ..suspend(1) });
    for case in [&other, &ended] {
        server.client.staff.suspend_player(case.clone()).await.expect("suspended");
    }
    server.client.staff.reinstate_player(end_case("ended")).await.expect("ended");
    let done = seize(1);
    server.client.staff.seize_chips(done.clone()).await.expect("seized");
    let records_before = records(&mut server.client, "").await;

    let edited = |edit: &dyn Fn(&mut pb::SeizeChipsRequest)| {
        let mut request = done.clone();
        edit(&mut request);
        request
    };
    let with_new_id = |edit: &dyn Fn(&mut pb::SeizeChipsRequest)| change!(staff.seize_chips(edited(edit)));
    let with_used_id = |edit: &dyn Fn(&mut pb::SeizeChipsRequest)| read!(staff.seize_chips(edited(edit)));
    let reused = || refusal!("REQUEST_ID_REUSED");
    let same_withdrawal =
        pb::WithdrawRequest { reference: "seizure".into(), request_id: done.request_id.clone(), ..withdraw(1, 1) };
    let rows = vec![
        (with_new_id(&|it| it.amount = 0), invalid_field("amount", "from 1")),
        (with_new_id(&|it| it.amount = BALANCE), refusal!("BALANCE_TOO_LOW" { "balance": BALANCE - 1 })),
        (with_new_id(&|it| it.currency = "unused".into()), refusal!("BALANCE_TOO_LOW" { "balance": 0 })),
        (with_new_id(&|it| it.reason = " ".into()), invalid_field("reason", "a short explanation")),
        (with_new_id(&|it| it.player_id = "house".into()), invalid_field("player_id", "a player")),
        (with_new_id(&|it| it.player_id = player(2)), invalid_field("case_id", "player-2 has none")),
        (with_new_id(&|it| it.case_id.clear()), invalid_field("case_id", "such as \"other\"")),
        (with_new_id(&|it| it.case_id = "ended".into()), invalid_field("case_id", "an open case")),
        (with_used_id(&|it| it.amount = 2), reused()),
        (with_used_id(&|it| it.currency = "play".into()), reused()),
        (with_used_id(&|it| it.case_id = "other".into()), reused()),
        (with_used_id(&|it| it.reason = "a bot".into()), reused()),
        (with_used_id(&|it| it.request_id.clone_from(&paid.request_id)), reused()),
        (with_used_id(&|it| it.request_id.clone_from(&other.request_id)), reused()),
        (read!(wallets.withdraw(same_withdrawal)), reused()),
        (change!(wallets.withdraw(withdraw(1, 1))), refusal!("PLAYER_SUSPENDED")),
    ];
    check_all(&mut server, rows).await;

    assert_eq!(records(&mut server.client, "").await, records_before);
    server.stop().await;
    db.reconcile().await;
}

async fn seizure_takes_no_chips_if_its_staff_record_fails(db: &TestDb) {
    let mut server = start_server(db).await;
    fund_and_freeze(&mut server.client).await;
    let stop = "CREATE TRIGGER stop BEFORE INSERT ON staff_records FOR EACH ROW";
    let postgres = format!("{stop} EXECUTE FUNCTION razz_refuse('stop')");
    change_schema(db, postgres, format!("{stop} BEGIN SELECT RAISE(ABORT, 'stop'); END")).await;

    let failure = server.client.staff.seize_chips(seize(1)).await.expect_err("the trigger fails");

    assert!(failure.message().contains("stop"), "{failure}");
    assert_eq!(server.balance(&player(1)).await, BALANCE);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn withdrawals_that_race_with_seizures_on_two_dealers_stay_blocked() {
    const ROUNDS: i64 = 10;
    const AMOUNT: i64 = 100;
    let fleet = Fleet::create().await;
    let mut members = fleet.start_members(2, 45).await;
    fund_and_freeze(&mut members[0].client).await;

    let mut outcomes = Vec::new();
    for _ in 0..ROUNDS {
        // Both dealers get the same seizure, as after a retry.
        let seizure = seize(AMOUNT);
        let mut calls = JoinSet::new();
        for member in &members {
            let (mut staff, seizure) = (member.client.staff.clone(), seizure.clone());
            calls.spawn(async move { (error_reason(staff.seize_chips(seizure).await), "") });
            for amount in [1, AMOUNT] {
                let (mut wallets, withdrawal) = (member.client.wallets.clone(), withdraw(1, amount));
                calls.spawn(async move { (error_reason(wallets.withdraw(withdrawal).await), "PLAYER_SUSPENDED") });
            }
        }
        outcomes.extend(calls.join_all().await);
    }

    assert!(outcomes.iter().all(|(found, expected)| found == expected), "{outcomes:?}");
    assert_eq!(members[1].balance(&player(1)).await, BALANCE - ROUNDS * AMOUNT);
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}

/// A lock on the wallet holds the seizure inside its transaction, after the dealer has seen the open case.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn seizure_is_rejected_if_its_case_ends_during_the_commit() {
    let db = TestDb::postgres().await;
    let mut server = start_server(&db).await;
    fund_and_freeze(&mut server.client).await;
    server.client.staff.suspend_player(suspend(1)).await.expect("a case that stays open");
    let mut holder = PgConnection::connect(&db.url()).await.expect("a connection");
    sqlx::raw_sql("BEGIN; SELECT FROM wallets FOR UPDATE").execute(&mut holder).await.expect("locked");

    let mut staff = server.client.staff.clone();
    let seizure = tokio::spawn(async move { error_reason(staff.seize_chips(seize(1)).await) });
    eventually("the seizure to wait", async || {
        let sql = "SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
        !sqlx::query(sql).fetch_all(&mut holder).await.expect("locks").is_empty()
    })
    .await;
    server.client.staff.reinstate_player(end_case(CASE)).await.expect("ended");
    holder.close().await.expect("unlocked");

    assert_eq!(seizure.await.expect("joined"), "FIELD_INVALID");
    assert_eq!(server.balance(&player(1)).await, BALANCE);
    server.stop().await;
}
