//! Tests through the API which chips are in play, under which rules, and when they are paid (promise 2 in
//! `docs/guarantees.md`).

use std::sync::Arc;

use razz_dealer::pb;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::database::Database;
use support::requests::{TABLE, collect_rake, deal, deposit, leave_seat, sit_in, sit_out, withdraw};
use support::test_server::TestServer;

use super::calls::{change, check_all, refusal};

fn seat_numbers(hand: &pb::Hand) -> Vec<i32> {
    hand.players.iter().map(|seat| seat.seat).collect()
}

/// Sets a rake of 1 chip for every 10 in a pot, starting with the next hand.
pub async fn enable_rake(s: &mut TestServer) {
    let rake = pb::Rake { amount: 1, step: 10, ..pb::Rake::default() };
    s.update_table(pb::TableSettings { rake: Some(rake), ..pb::TableSettings::default() }, &["rake"]).await;
}

/// R1: a player who sits out keeps their seat and chips, and is dealt into the first hand after they return.
#[tokio::test]
async fn player_who_sits_out_is_not_dealt_in() {
    let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;

    s.client.tables.sit_out(sit_out(2)).await.expect("out");
    let hand = s.deal().await;
    assert_eq!(seat_numbers(&hand), [1, 3]);

    // Sitting out or in during a hand takes effect with the next hand.
    s.client.tables.sit_out(sit_out(3)).await.expect("out");
    s.client.tables.sit_in(sit_in(2)).await.expect("in");
    assert_eq!(seat_numbers(&s.latest_hand().await), [1, 3]);
    s.play_out(hand).await;
    assert_eq!(s.table().await.players[1].chips, 200);

    let hand = s.deal().await;
    assert_eq!(seat_numbers(&hand), [1, 2]);
    s.play_out(hand).await;

    s.client.tables.sit_out(sit_out(1)).await.expect("out");
    let few = refusal!("NOT_ENOUGH_PLAYERS", "at least 2 players", "not 1");
    check_all(&mut s, vec![(change!(dealer.deal(deal(3))), few)]).await;
    s.stop().await;
}

/// By default, the record of the last action also pays the winners. With `settle_after`, it only records who won, and
/// `Settle` pays them. In both cases, the table's stream and the wallets are unchanged.
#[tokio::test]
async fn last_action_pays_winners_unless_settle_after_is_set() {
    for settles_at_once in [true, false] {
        let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, settles_at_once).await;
        let before = s.snapshot().await;
        let seated_chips = |table: &pb::Table| table.players.iter().map(|seated| seated.chips).sum::<i64>();

        let hand = s.deal().await;
        let finished = s.play_out(hand).await;
        assert_eq!(
            (finished.status() == pb::HandStatus::Settled, finished.end_time.is_some()),
            (settles_at_once, settles_at_once)
        );
        assert_eq!(finished.settle_time.is_none(), settles_at_once);
        assert_eq!(seated_chips(&s.table().await), if settles_at_once { 600 } else { 600 - finished.total_pot });

        let paid = if settles_at_once { finished.clone() } else { s.settle(&finished.hand_id).await };
        assert_eq!(paid.seq, finished.seq + i32::from(!settles_at_once));
        assert_eq!(
            (&paid.pots, &paid.result),
            (&finished.pots, &finished.result),
            "the awards stand from the last action on"
        );

        let after = s.snapshot().await;
        let table = after.table.expect("a table");
        assert_eq!((seated_chips(&table), table.hand), (600, Some(paid)));
        assert_eq!((table.seq, after.balances), (before.table.expect("a table").seq, before.balances));
        s.stop().await;
    }
}

/// Rake stays at the table until `CollectRake` moves it to the house's wallet.
#[tokio::test]
async fn collect_rake_moves_rake_to_house_wallet() {
    let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    enable_rake(&mut s).await;
    let mut expected = 0;
    for _ in 0..3 {
        let hand = s.deal().await;
        expected += s.play_out(hand).await.rake;
    }
    assert!(expected > 0, "no hand was raked");
    assert_eq!(s.balance("house").await, 0);

    // Rake can be collected while a hand is open. The second call finds nothing left to collect.
    s.deal().await;
    for amount in [expected, 0] {
        let response = s.client.wallets.collect_rake(collect_rake()).await.expect("collected").into_inner();
        assert_eq!((response.amount, response.wallet.expect("a wallet").balance), (amount, expected));
        assert_eq!(s.balance("house").await, expected);
    }

    let list = pb::ListTransfersRequest { player_id: "house".to_owned(), ..Default::default() };
    let [rake] = &s.client.wallets.list_transfers(list).await.expect("a page").into_inner().transfers[..] else {
        panic!("one transfer")
    };
    assert_eq!((rake.r#type(), rake.amount, rake.seat), (pb::TransferType::Rake, expected, 0));
    assert_eq!(rake.table_id, TABLE);
    assert_eq!(s.total_chips().await, 1500);
    s.stop().await;
}

/// A dealer whose database role is not a member of `razz_cashier` can do everything except deposits and withdrawals.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_without_cashier_role_rejects_deposits_and_withdrawals() {
    let database = Database::create().await;
    let mut cashier = TestServer::with_store(database.store().await).await;
    cashier.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let store = PostgresStore::open(PostgresSettings::new(&database.clerk_url())).await.expect("a store");
    let mut s = TestServer::with_store(Arc::new(store)).await;

    let refused = || refusal!("NOT_CASHIER", "razz_cashier");
    let rows = vec![
        (change!(wallets.deposit(deposit(1, 5))), refused()),
        (change!(wallets.withdraw(withdraw(1, 5))), refused()),
    ];
    check_all(&mut s, rows).await;

    let hand = s.deal().await;
    s.play_out(hand).await;
    s.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    assert_eq!(cashier.total_chips().await, 1500);

    s.stop().await;
    cashier.stop().await;
}
