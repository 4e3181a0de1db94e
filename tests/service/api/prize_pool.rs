//! Tests the prize pool, and payments to the house. The simulation compares the books of random periods with those of
//! `reconcile --books`, and kills a dealer at every step.

use razz_dealer::pb::TransferType::{Correction, Entry, Fee, Guarantee, Prize, Refund, ReturnedEntry};
use razz_dealer::pb::{self, TransferType};
use support::errors::reason;
use support::fleet::{count_deadlocks, shut_down};
use support::payments::{INTERNAL_PAYMENTS, Payment};
use support::requests::{deposit, deposit_for_house, fresh_id, player, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, refusal};
use crate::reports::compare::wait_for_reports;

support::on_both_stores!(
    tournament_leaves_an_empty_pool_and_the_fee,
    only_a_prize_or_a_return_takes_from_the_pool,
    suspension_refuses_only_what_the_player_pays,
    payment_of_each_type_is_listed_once,
);

const POOL: &str = "prize pool";

/// Gives the house and the players 1 to 3 each 1,000 chips.
async fn serve_with_funds(db: &TestDb) -> TestServer {
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.client.wallets.deposit(deposit_for_house(1000)).await.expect("funds");
    for number in 1..=3 {
        server.deposit(number, 1000).await;
    }
    server
}

async fn pay_all(server: &mut TestServer, payments: &[(TransferType, i32, i64)]) {
    for &(kind, number, amount) in payments {
        Payment::new(kind, &player(number), amount).send(&mut server.client).await.expect("paid");
    }
}

async fn tournament_leaves_an_empty_pool_and_the_fee(db: &TestDb) {
    let mut server = serve_with_funds(db).await;
    // The database's clock may count only milliseconds, so the period begins just after the last deposit's time.
    let last = server.client.wallets.list_payments(pb::ListPaymentsRequest::default()).await.expect("a list");
    let funded = last.into_inner().payments[0].time.expect("a time");
    let start_time = Some(prost_types::Timestamp { nanos: funded.nanos + 1000, ..funded }.normalized());
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;

    // Player 1 enters twice, and player 3 cancels.
    for number in [1, 2, 3, 1] {
        pay_all(&mut server, &[(Entry, number, 100), (Fee, number, 10)]).await;
    }
    pay_all(&mut server, &[(ReturnedEntry, 3, 100), (Refund, 3, 10)]).await;
    let running = server.client.reports.get_books(pb::GetBooksRequest::default()).await.expect("books").into_inner();
    pay_all(&mut server, &[(Prize, 1, 210), (Prize, 2, 90)]).await;
    wait_for_reports(&mut server.client).await;

    assert_eq!((running.in_prize_pool, running.in_wallets, running.difference), (300, 3000 - 330, 0));
    let request = pb::GetPeriodBooksRequest { start_time, ..Default::default() };
    let books =
        server.client.reports.get_period_books(request).await.expect("books").into_inner().total.expect("a total");
    assert_eq!((books.deposits, books.withdrawals), (0, 0));
    assert_eq!(
        [books.entries, books.returned_entries, books.prizes, books.fees, books.refunds],
        [400, 100, 300, 40, 10]
    );
    let closing = pb::ChipBalances { in_wallets: 2970, in_house_wallet: 1030, total: 4000, ..Default::default() };
    assert_eq!(books.closing, Some(closing));

    let request = pb::GetStatementRequest { player_id: player(1), start_time, ..Default::default() };
    let own =
        server.client.reports.get_statement(request).await.expect("a statement").into_inner().total.expect("a total");
    assert_eq!([own.deposits, own.withdrawals, own.entries, own.fees, own.prizes], [0, 0, 200, 20, 210]);
    assert_eq!(own.closing.expect("chips").total, 1000 - 200 - 20 + 210);
    server.stop().await;
    db.reconcile().await;
}

async fn only_a_prize_or_a_return_takes_from_the_pool(db: &TestDb) {
    let mut server = serve_with_funds(db).await;
    pay_all(&mut server, &[(Entry, 1, 100), (Guarantee, 0, 50)]).await;
    // This wallet's key is the pool's ID.
    let lookalike = pb::DepositRequest { player_id: "prize".to_owned(), currency: "pool".to_owned(), ..deposit(1, 7) };
    server.client.wallets.deposit(lookalike).await.expect("a deposit");

    let from_pool = |id: &str, kind: TransferType, amount| pb::PayFromPoolRequest {
        player_id: id.to_owned(),
        amount,
        r#type: kind.into(),
        ..Default::default()
    };
    let into_pool = |id: &str, kind: TransferType, expected_seq| pb::PayIntoPoolRequest {
        player_id: id.to_owned(),
        amount: 1,
        r#type: kind.into(),
        expected_seq,
        ..Default::default()
    };
    let fee = pb::PayToHouseRequest { player_id: POOL.to_owned(), amount: 1, r#type: Fee.into(), ..Default::default() };
    let seizure = pb::SeizeChipsRequest {
        player_id: POOL.to_owned(),
        amount: 1,
        reason: "a test".to_owned(),
        ..Default::default()
    };
    let rows = vec![
        (
            change!(wallets.withdraw(pb::WithdrawRequest { player_id: POOL.to_owned(), ..withdraw(1, 1) })),
            invalid_field("player_id", "PayFromPool"),
        ),
        (
            change!(wallets.deposit(pb::DepositRequest { player_id: POOL.to_owned(), ..deposit(1, 1) })),
            invalid_field("player_id", "PayIntoPool"),
        ),
        (change!(wallets.pay_to_house(fee)), invalid_field("player_id", "PayFromPool")),
        (change!(staff.seize_chips(seizure)), invalid_field("player_id", "without spaces")),
        (change!(wallets.pay_from_pool(from_pool("house", Prize, 1))), invalid_field("player_id", "not of the house")),
        (change!(wallets.pay_from_pool(from_pool("ann", Entry, 1))), invalid_field("type", "PRIZE")),
        (
            change!(wallets.pay_from_pool(from_pool("ann", Prize, 151))),
            refusal!("BALANCE_TOO_LOW" { "balance": 150 }, POOL),
        ),
        (
            change!(wallets.pay_into_pool(into_pool("house", Entry, None))),
            invalid_field("player_id", "not of the house"),
        ),
        (change!(wallets.pay_into_pool(into_pool("player-1", Guarantee, None))), invalid_field("player_id", "house")),
        (
            change!(wallets.pay_into_pool(into_pool("ann", Entry, Some(0)))),
            refusal!("BALANCE_TOO_LOW" { "balance": 0 }, "ann"),
        ),
        (
            change!(wallets.pay_into_pool(into_pool("player-1", Entry, Some(1)))),
            refusal!("WALLET_CHANGED" { "seq": 2 }),
        ),
    ];
    check_all(&mut server, rows).await;

    let request = pb::ListWalletsRequest { player_id: POOL.to_owned(), all_currencies: true, ..Default::default() };
    let wallets = server.client.wallets.list_wallets(request).await.expect("a list").into_inner().wallets;
    assert_eq!(
        wallets.iter().map(|it| (&*it.player_id, &*it.currency, it.balance)).collect::<Vec<_>>(),
        [(POOL, "", 150)]
    );
    let request = pb::ListTransfersRequest { player_id: POOL.to_owned(), all_currencies: true, ..Default::default() };
    let transfers = server.client.wallets.list_transfers(request).await.expect("a list").into_inner().transfers;
    let found: Vec<_> = transfers.iter().map(|it| (it.r#type(), &*it.paying_player_id, it.amount)).collect();
    assert_eq!(found, [(Guarantee, "", 50), (Entry, "player-1", 100)]);
    server.stop().await;
    db.reconcile().await;
}

async fn suspension_refuses_only_what_the_player_pays(db: &TestDb) {
    let mut server = serve_with_funds(db).await;
    pay_all(&mut server, &[(Guarantee, 0, 50)]).await;

    for (number, block_withdrawals, refused) in [(1, false, &[Entry, Fee][..]), (2, true, &[Entry, Fee, Correction])] {
        let earlier = Payment::new(Entry, &player(number), 1);
        let booked = earlier.clone().send(&mut server.client).await.expect("an entry");
        let (player_id, reason_text) = (player(number), "a test".to_owned());
        let request = pb::SuspendPlayerRequest {
            player_id,
            reason: reason_text,
            block_withdrawals,
            request_id: fresh_id(),
            ..Default::default()
        };
        server.client.staff.suspend_player(request).await.expect("suspended");

        for (kind, _) in INTERNAL_PAYMENTS {
            let refusal = Payment::new(kind, &player(number), 1).send(&mut server.client).await.err();

            let expected = refused.contains(&kind).then_some("PLAYER_SUSPENDED");
            assert_eq!(refusal.as_ref().map(reason).as_deref(), expected, "{kind:?}");
        }
        assert_eq!(earlier.send(&mut server.client).await.expect("a retry"), booked);
    }
    server.stop().await;
    db.reconcile().await;
}

async fn payment_of_each_type_is_listed_once(db: &TestDb) {
    let mut server = serve_with_funds(db).await;
    let mut booked = Vec::new();
    for (kind, _) in INTERNAL_PAYMENTS {
        let payment = Payment::new(kind, &player(1), 7);
        booked.push(payment.clone().send(&mut server.client).await.expect("paid"));

        let other = Payment { amount: 8, ..payment }.send(&mut server.client).await.expect_err("the ID is taken");
        assert_eq!(reason(&other), "REQUEST_ID_REUSED", "{kind:?}");
    }

    for (include_house_payments, expected) in [(false, &[][..]), (true, &booked)] {
        let request = pb::ListPaymentsRequest { include_house_payments, ..Default::default() };
        let mut listed = server.client.wallets.list_payments(request).await.expect("a list").into_inner().payments;
        listed.retain(|payment| payment.r#type() != TransferType::Deposit);

        assert_eq!(listed.len(), expected.len());
        let is_listed =
            |payment: &pb::Transfer| listed.iter().any(|it| pb::Transfer { actor: None, ..it.clone() } == *payment);
        assert!(expected.iter().all(is_listed), "{listed:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn two_dealers_book_payments_in_all_directions_without_a_deadlock() {
    let fleet = support::fleet::Fleet::create().await;
    let mut members = fleet.start_members(2, 1).await;
    for funds in [deposit_for_house(200), deposit(1, 100)] {
        members[0].client.wallets.deposit(funds).await.expect("funds");
    }
    pay_all(&mut members[0], &[(Guarantee, 0, 100)]).await;

    let mut calls = tokio::task::JoinSet::new();
    for (number, (kind, _)) in INTERNAL_PAYMENTS.repeat(3).into_iter().enumerate() {
        let (mut client, payment) = (members[number % 3 % 2].client.clone(), Payment::new(kind, &player(1), 1));
        calls.spawn(async move {
            // Payments that contend for three wallets can use up the dealer's own attempts.
            while let Err(status) = payment.clone().send(&mut client).await {
                assert!(["CONFLICT", "OVERLOADED"].contains(&&*reason(&status)), "{status}");
            }
        });
    }
    calls.join_all().await;

    for (wallet, id) in ["house", POOL, "player-1"].into_iter().enumerate() {
        let gain: i64 = INTERNAL_PAYMENTS.iter().map(|(_, gains)| 3 * gains[wallet]).sum();
        assert_eq!(members[1].balance(id).await, 100 + gain, "{id}");
    }
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}
