//! Tests that a deposit or withdrawal can be retried safely, and can be found by its request ID.

use razz_dealer::pb;
use support::requests::{TABLE, deposit, player, settings, take_seat, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, read, refusal};

support::on_both_stores!(expected_seq_makes_a_rejection_final, payment_is_returned_and_found_by_its_request_id);

fn deposit_at(seq: Option<i32>, id: &str, amount: i64) -> pb::DepositRequest {
    pb::DepositRequest { expected_seq: seq, request_id: id.to_owned(), ..deposit(1, amount) }
}

fn withdraw_at(seq: Option<i32>, id: &str, amount: i64) -> pb::WithdrawRequest {
    pb::WithdrawRequest { expected_seq: seq, request_id: id.to_owned(), ..withdraw(1, amount) }
}

fn lookup(id: &str) -> pb::ListTransfersRequest {
    pb::ListTransfersRequest { player_id: player(1), request_id: id.to_owned(), ..Default::default() }
}

async fn list(server: &mut TestServer, request: pb::ListTransfersRequest) -> Vec<pb::Transfer> {
    let page = server.client.wallets.list_transfers(request).await.expect("a page").into_inner();
    assert_eq!(page.next_page_token, "");
    page.transfers.into_iter().map(|transfer| pb::Transfer { actor: None, ..transfer }).collect()
}

async fn expected_seq_makes_a_rejection_final(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let changed = |seq: i32, balance: i64| refusal!("WALLET_CHANGED" { "seq": seq, "balance": balance });

    check_all(&mut server, vec![(change!(wallets.deposit(deposit_at(Some(1), "", 100))), changed(0, 0))]).await;

    server.client.wallets.deposit(deposit_at(Some(0), "first", 100)).await.expect("0 is a new wallet");
    let late = withdraw_at(Some(1), "out", 500);
    let rows = vec![
        (read!(wallets.withdraw(late.clone())), refusal!("BALANCE_TOO_LOW")),
        (change!(wallets.deposit(deposit_at(Some(0), "", 100))), changed(1, 100)),
        // The seq is compared before the balance.
        (change!(wallets.withdraw(withdraw_at(Some(0), "", 500))), changed(1, 100)),
        (change!(wallets.withdraw(withdraw_at(Some(-1), "", 1))), invalid_field("expected_seq", "0 for a new wallet")),
        // A retry is recognised before the seq is compared, and so is a reused request ID.
        (read!(wallets.deposit(deposit_at(Some(0), "first", 101))), refusal!("REQUEST_ID_REUSED")),
    ];
    check_all(&mut server, rows).await;

    // The wallet could now pay the rejected withdrawal, but a late copy of it must still fail.
    server.deposit(1, 1_000).await;
    check_all(&mut server, vec![(read!(wallets.withdraw(late)), changed(2, 1_100))]).await;

    // With the current seq, it is booked. The later calls are retries, whatever their seq.
    for seq in [Some(2), Some(2), Some(1), Some(3), None] {
        let response = server.client.wallets.withdraw(withdraw_at(seq, "out", 500)).await.expect("booked").into_inner();
        assert_eq!(response.wallet.map(|wallet| (wallet.seq, wallet.balance)), Some((3, 1_100 - 500)), "{seq:?}");
    }
    server.stop().await;
}

async fn payment_is_returned_and_found_by_its_request_id(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.create_table(settings(pb::RulesPreset::Club)).await;

    let first = server.client.wallets.deposit(deposit_at(None, "pay-1", 517)).await.expect("booked").into_inner();
    server.client.wallets.deposit(deposit_at(None, "pay-2", 7_000)).await.expect("booked");
    let buy_in = pb::TakeSeatRequest { request_id: "pay-3".to_owned(), ..take_seat(1, 200) };
    server.client.tables.take_seat(buy_in).await.expect("a seat");
    assert_eq!(list(&mut server, lookup("pay-3")).await, [], "a buy-in is never found");
    let out = server.client.wallets.withdraw(withdraw_at(None, "pay-3", 17)).await.expect("booked").into_inner();

    let retried = server.client.wallets.deposit(deposit_at(None, "pay-1", 517)).await.expect("a retry").into_inner();
    let balance = 517 + 7_000 - 200 - 17;
    assert_eq!((&retried.transfer, retried.wallet.map(|wallet| wallet.balance)), (&first.transfer, Some(balance)));
    let all = list(&mut server, pb::ListTransfersRequest { oldest_first: true, ..lookup("") }).await;
    assert_eq!([first.transfer.as_ref(), out.transfer.as_ref()], [all.first(), all.last()]);

    let time = all[0].time;
    // Each case has a lookup and the transfers that it finds.
    for (request, expected) in [
        (lookup("pay-1"), &all[..1]),
        (pb::ListTransfersRequest { page_size: 1, ..lookup("pay-3") }, &all[3..]),
        (pb::ListTransfersRequest { start_time: time, ..lookup("pay-1") }, &all[..1]),
        (pb::ListTransfersRequest { end_time: time, ..lookup("pay-1") }, &[]),
        (pb::ListTransfersRequest { currency: "eur".to_owned(), ..lookup("pay-1") }, &[]),
        (pb::ListTransfersRequest { player_id: player(2), ..lookup("pay-1") }, &[]),
        (lookup("pay-4"), &[]),
    ] {
        assert_eq!(list(&mut server, request.clone()).await, expected, "{request:?}");
    }

    let invalid = [
        (pb::ListTransfersRequest { table_id: TABLE.to_owned(), ..lookup("a") }, "table_id", "no table"),
        (pb::ListTransfersRequest { all_currencies: true, ..lookup("a") }, "all_currencies", "one wallet"),
        (pb::ListTransfersRequest { player_id: String::new(), ..lookup("a") }, "player_id", "1 to 64"),
        (lookup("\0"), "request_id", "1 to 64"),
    ];
    let rows = invalid.map(|(request, field, why)| (read!(wallets.list_transfers(request)), invalid_field(field, why)));
    check_all(&mut server, rows.into()).await;
    server.stop().await;
}
