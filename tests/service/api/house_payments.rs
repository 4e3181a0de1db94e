//! Tests `PayFromHouse`. The simulation compares the books of random periods, and kills a dealer at every step.

use std::sync::Arc;

use razz_dealer::pb::{self, TransferType};
use sqlx::{Connection, PgConnection};
use support::faults::{Fault, FaultyStore};
use support::fleet::{count_deadlocks, shut_down};
use support::requests::{bonus, deposit, deposit_for_house, player};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::eventually;

use super::calls::{change, check_all, invalid_field, read, refusal};

support::on_both_stores!(payment_is_booked_once_and_is_no_deposit, conflict_in_either_wallet_undoes_both_sides);

async fn serve_with_funds(db: &TestDb) -> TestServer {
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.client.wallets.deposit(deposit_for_house(100)).await.expect("funds");
    server.deposit(1, 10).await;
    server
}

async fn balances(server: &mut TestServer) -> [i64; 2] {
    [server.balance("house").await, server.balance(&player(1)).await]
}

async fn payment_is_booked_once_and_is_no_deposit(db: &TestDb) {
    let mut server = serve_with_funds(db).await;
    let rakeback = pb::PayFromHouseRequest { reference: "week 7".to_owned(), ..bonus(1, 30) };
    let with_type = |kind: TransferType| pb::PayFromHouseRequest { r#type: kind.into(), ..bonus(2, 5) };

    let first = server.client.wallets.pay_from_house(rakeback.clone()).await.expect("paid").into_inner();
    server.client.wallets.pay_from_house(with_type(TransferType::Refund)).await.expect("a new wallet");
    assert_eq!(server.client.wallets.pay_from_house(rakeback.clone()).await.expect("a retry").into_inner(), first);

    let changed = |player_id, amount| pb::PayFromHouseRequest { player_id, amount, ..rakeback.clone() };
    let in_euros = pb::PayFromHouseRequest { currency: "eur".to_owned(), ..bonus(1, 1) };
    let rows = vec![
        (change!(wallets.pay_from_house(bonus(1, 66))), refusal!("BALANCE_TOO_LOW" { "balance": 65 }, "house")),
        (change!(wallets.pay_from_house(in_euros)), refusal!("BALANCE_TOO_LOW" { "balance": 0 })),
        (read!(wallets.pay_from_house(changed(player(1), 31))), refusal!("REQUEST_ID_REUSED")),
        (read!(wallets.pay_from_house(changed(player(3), 30))), refusal!("REQUEST_ID_REUSED")),
        (change!(wallets.pay_from_house(changed("house".to_owned(), 1))), invalid_field("player_id", "house")),
        (change!(wallets.pay_from_house(bonus(1, 0))), invalid_field("amount", "1")),
        (change!(wallets.pay_from_house(with_type(TransferType::Unspecified))), invalid_field("type", "BONUS")),
        (change!(wallets.pay_from_house(with_type(TransferType::Deposit))), invalid_field("type", "BONUS")),
    ];
    check_all(&mut server, rows).await;
    assert_eq!(balances(&mut server).await, [65, 40]);

    let books = server.client.reports.get_books(pb::GetBooksRequest::default()).await.expect("books").into_inner();
    assert_eq!((books.deposits, books.withdrawals, books.difference), (110, 0, 0));
    let payments = server.client.wallets.list_payments(pb::ListPaymentsRequest::default()).await.expect("a list");
    assert_eq!(
        payments.get_ref().payments.iter().map(pb::Transfer::r#type).collect::<Vec<_>>(),
        [TransferType::Deposit; 2]
    );

    let list = pb::ListTransfersRequest { player_id: "house".to_owned(), ..Default::default() };
    let transfers = server.client.wallets.list_transfers(list).await.expect("a list").into_inner().transfers;
    let paid: Vec<_> = transfers.iter().map(|it| (it.r#type(), it.paid_player_id.clone(), &*it.reference)).collect();
    assert_eq!(paid[..2], [(TransferType::Refund, player(2), ""), (TransferType::Bonus, player(1), "week 7")]);
    server.stop().await;
    db.reconcile().await;
}

async fn conflict_in_either_wallet_undoes_both_sides(db: &TestDb) {
    let mut server = serve_with_funds(db).await;

    for (intruder, expected) in [(deposit(1, 1), [93, 18]), (deposit_for_house(1), [87, 25])] {
        let store = Arc::new(FaultyStore::new(Arc::clone(&server.store), Fault::Block, 1));
        let mut slow = TestServer::with_system_clock(store.clone()).await;
        let (paid, ()) = tokio::join!(slow.client.wallets.pay_from_house(bonus(1, 7)), async {
            store.wait_for_fault().await;
            server.client.wallets.deposit(intruder).await.expect("a deposit");
            store.release();
        });

        paid.expect("the dealer tries again");
        assert_eq!(balances(&mut server).await, expected);
        slow.stop_server().await;
    }
    server.stop().await;
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_killed_within_the_transaction_books_both_sides_or_neither() {
    let db = TestDb::postgres().await;
    let mut server = serve_with_funds(&db).await;

    for locked in ["house".to_owned(), player(1)] {
        let [house, paid] = balances(&mut server).await;
        let mut session = PgConnection::connect(&db.url()).await.expect("the server");
        let lock = format!("BEGIN; SELECT FROM wallets WHERE player = '{locked}' FOR UPDATE");
        sqlx::raw_sql(sqlx::AssertSqlSafe(lock)).execute(&mut session).await.expect("locked");
        let (dealer, request) = (db.serve(), bonus(1, 7));
        let (mut client, copy) = (dealer.client().await, request.clone());
        let call = tokio::spawn(async move { client.wallets.pay_from_house(copy).await });

        let is_blocked = "SELECT EXISTS (SELECT FROM pg_locks WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid)))";
        eventually("a blocked payment", async || {
            call.is_finished() || sqlx::query_scalar(is_blocked).fetch_one(&mut session).await.expect("the locks")
        })
        .await;
        dealer.kill();
        session.close().await.expect("released");
        call.await.expect("no panic").expect_err("no answer");

        let books = server.client.reports.get_books(pb::GetBooksRequest::default()).await.expect("books").into_inner();
        assert_eq!(books.in_house_wallet + books.in_wallets, house + paid);
        server.client.wallets.pay_from_house(request).await.expect("a retry");
        assert_eq!(balances(&mut server).await, [house - 7, paid + 7]);
    }
    server.stop().await;
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn two_dealers_book_each_payment_once_without_a_deadlock() {
    let fleet = support::fleet::Fleet::create().await;
    let mut members = fleet.start_members(2, 1).await;
    members[0].client.wallets.deposit(deposit_for_house(100)).await.expect("funds");

    let mut calls = tokio::task::JoinSet::new();
    for request in (0..20).map(|number| bonus(1 + number % 2, 3)) {
        for member in &members {
            let (mut client, request) = (member.client.clone(), request.clone());
            calls.spawn(async move { client.wallets.pay_from_house(request).await.map(drop) });
        }
    }
    calls.join_all().await.into_iter().collect::<Result<(), _>>().expect("paid");

    assert_eq!(balances(&mut members[1]).await, [40, 30]);
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}
