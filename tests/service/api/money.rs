//! Tests through the API which chips are in play, under which rules, and when they are paid (promise 2 in
//! `docs/guarantees.md`).

use std::sync::Arc;

use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::pb;
use support::database::Database;
use support::requests::{TABLE, collect_rake, deal, deposit, leave_seat, sit_in, sit_out, withdraw};
use support::test_server::TestServer;

use super::calls::{change, check_all, refusal};
use super::{BUY_IN, DEPOSIT};

fn seat_numbers(hand: &pb::Hand) -> Vec<i32> {
    hand.players.iter().map(|seat| seat.seat).collect()
}

/// Sets a rake of 1 chip for every 10 in a pot, starting with the next hand.
pub async fn enable_rake(server: &mut TestServer) {
    let rake = pb::Rake { amount: 1, step: 10, ..pb::Rake::default() };
    server.update_table(pb::TableSettings { rake: Some(rake), ..pb::TableSettings::default() }, &["rake"]).await;
}

/// R1: a player who sits out keeps their seat and chips, and is dealt into the first hand after they return.
#[tokio::test]
async fn player_who_sits_out_is_not_dealt_in() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;

    server.client.tables.sit_out(sit_out(2)).await.expect("out");
    let hand = server.deal().await;
    assert_eq!(seat_numbers(&hand), [1, 3]);

    // Sitting out or in during a hand takes effect with the next hand.
    server.client.tables.sit_out(sit_out(3)).await.expect("out");
    server.client.tables.sit_in(sit_in(2)).await.expect("in");
    assert_eq!(seat_numbers(&server.latest_hand().await), [1, 3]);
    server.play_out(hand).await;
    assert_eq!(server.table().await.players[1].chips, BUY_IN);

    let hand = server.deal().await;
    assert_eq!(seat_numbers(&hand), [1, 2]);
    server.play_out(hand).await;

    server.client.tables.sit_out(sit_out(1)).await.expect("out");
    let few = refusal!("NOT_ENOUGH_PLAYERS", "at least 2 players", "not 1");
    check_all(&mut server, vec![(change!(dealer.deal(deal(3))), few)]).await;
    server.stop().await;
}

/// By default, the record of the last action also pays the winners. With `settle_after`, it only records who won, and
/// `Settle` pays them. In both cases, the table's stream and the wallets are unchanged.
#[tokio::test]
async fn last_action_pays_winners_unless_settle_after_is_set() {
    for settles_at_once in [true, false] {
        let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, settles_at_once).await;
        let before = server.snapshot().await;
        let seated_chips = |table: &pb::Table| table.players.iter().map(|seated| seated.chips).sum::<i64>();

        let hand = server.deal().await;
        let finished = server.play_out(hand).await;
        assert_eq!(
            (finished.status() == pb::HandStatus::Settled, finished.end_time.is_some()),
            (settles_at_once, settles_at_once)
        );
        assert_eq!(finished.settle_time.is_none(), settles_at_once);
        let unpaid = if settles_at_once { 0 } else { finished.total_pot };
        assert_eq!(seated_chips(&server.table().await), 3 * BUY_IN - unpaid);

        let paid = if settles_at_once { finished.clone() } else { server.settle(&finished.hand_id).await };
        assert_eq!(paid.seq, finished.seq + i32::from(!settles_at_once));
        assert_eq!(
            (&paid.pots, &paid.result),
            (&finished.pots, &finished.result),
            "the awards stand from the last action on"
        );

        let after = server.snapshot().await;
        let table = after.table.expect("a table");
        assert_eq!((seated_chips(&table), table.hand), (3 * BUY_IN, Some(paid)));
        assert_eq!((table.seq, after.balances), (before.table.expect("a table").seq, before.balances));
        server.stop().await;
    }
}

/// Rake stays at the table until `CollectRake` moves it to the house's wallet.
#[tokio::test]
async fn collect_rake_moves_rake_to_house_wallet() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    enable_rake(&mut server).await;
    let mut expected = 0;
    for _ in 0..3 {
        let hand = server.deal().await;
        expected += server.play_out(hand).await.rake;
    }
    assert!(expected > 0, "no hand was raked");
    assert_eq!(server.balance("house").await, 0);

    // Rake can be collected while a hand is open. The second call finds nothing left to collect.
    server.deal().await;
    for amount in [expected, 0] {
        let response = server.client.wallets.collect_rake(collect_rake()).await.expect("collected").into_inner();
        assert_eq!((response.amount, response.wallet.expect("a wallet").balance), (amount, expected));
        assert_eq!(server.balance("house").await, expected);
    }

    let list = pb::ListTransfersRequest { player_id: "house".to_owned(), ..Default::default() };
    let [rake] = &server.client.wallets.list_transfers(list).await.expect("a page").into_inner().transfers[..] else {
        panic!("one transfer")
    };
    assert_eq!((rake.r#type(), rake.amount, rake.seat), (pb::TransferType::Rake, expected, 0));
    assert_eq!(rake.table_id, TABLE);
    assert_eq!(server.total_chips().await, 3 * DEPOSIT);
    server.stop().await;
}

/// A dealer whose database role is not a member of `razz_cashier` can do everything except deposits and withdrawals.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_without_cashier_role_rejects_deposits_and_withdrawals() {
    let database = Database::create().await;
    let mut cashier = TestServer::with_store(database.store().await).await;
    cashier.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let store = PostgresStore::open(PostgresSettings::new(&database.clerk_url())).await.expect("a store");
    let mut server = TestServer::with_store(Arc::new(store)).await;

    let refused = || refusal!("NOT_CASHIER", "razz_cashier");
    let rows = vec![
        (change!(wallets.deposit(deposit(1, 5))), refused()),
        (change!(wallets.withdraw(withdraw(1, 5))), refused()),
    ];
    check_all(&mut server, rows).await;

    let hand = server.deal().await;
    server.play_out(hand).await;
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    assert_eq!(cashier.total_chips().await, 3 * DEPOSIT);

    server.stop().await;
    cashier.stop().await;
}
