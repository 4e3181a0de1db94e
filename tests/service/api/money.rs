//! Tests through the API which chips are in play, under which rules, and when they are paid (promise 2 in
//! `docs/guarantees.md`).

use std::sync::Arc;

use razz_dealer::pb;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::database::Database;
use support::requests::{TABLE, collect_rake, deal, deposit, leave_seat, sit_in, sit_out, withdraw};
use support::scene::Scene;

use super::calls::{change, check_all, refusal};

fn seats(hand: &pb::Hand) -> Vec<i32> {
    hand.players.iter().map(|seat| seat.seat).collect()
}

/// Sets a rake of 1 chip for every 10 in a pot, starting with the next hand.
pub async fn raked(s: &mut Scene) {
    let rake = pb::Rake { amount: 1, step: 10, ..pb::Rake::default() };
    s.update(pb::TableSettings { rake: Some(rake), ..pb::TableSettings::default() }, &["rake"]).await;
}

/// R1: a player who sits out keeps their seat and chips, and is dealt into the first hand after they return.
#[tokio::test]
async fn sitting_out() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, true).await;
    s.client.tables.sit_out(sit_out(2)).await.expect("out");
    let hand = s.deal().await;
    assert_eq!(seats(&hand), [1, 3]);
    // Sitting out or in during a hand takes effect with the next hand.
    s.client.tables.sit_out(sit_out(3)).await.expect("out");
    s.client.tables.sit_in(sit_in(2)).await.expect("in");
    assert_eq!(seats(&s.latest().await), [1, 3]);
    s.play_out(hand).await;
    assert_eq!(s.table().await.players[1].chips, 200);
    let hand = s.deal().await;
    assert_eq!(seats(&hand), [1, 2]);
    s.play_out(hand).await;
    s.client.tables.sit_out(sit_out(1)).await.expect("out");
    let few = refusal!("NOT_ENOUGH_PLAYERS", "at least 2 players", "not 1");
    check_all(&mut s, vec![(change!(dealer.deal(deal(3))), few)]).await;
    s.stop().await;
}

/// By default, the record of the last action also pays the winners. With `settle_after`, it only records who won, and
/// `Settle` pays them. In both cases, the table's stream and the wallets are unchanged.
#[tokio::test]
async fn who_pays() {
    for at_once in [true, false] {
        let mut s = Scene::seated(pb::RulesPreset::Pokerstars, at_once).await;
        let before = s.state().await;
        let in_front = |table: &pb::Table| table.players.iter().map(|seated| seated.chips).sum::<i64>();
        let hand = s.deal().await;
        let over = s.play_out(hand).await;
        assert_eq!((over.status() == pb::HandStatus::Settled, over.end_time.is_some()), (at_once, at_once));
        assert_eq!(over.settle_time.is_none(), at_once);
        assert_eq!(in_front(&s.table().await), if at_once { 600 } else { 600 - over.total_pot });
        let paid = if at_once { over.clone() } else { s.settle(&over.hand_id).await };
        assert_eq!(paid.seq, over.seq + i32::from(!at_once));
        assert_eq!((&paid.pots, &paid.result), (&over.pots, &over.result), "the awards stand from the last action on");
        let after = s.state().await;
        let table = after.table.expect("a table");
        assert_eq!((in_front(&table), table.hand), (600, Some(paid)));
        assert_eq!((table.seq, after.balances), (before.table.expect("a table").seq, before.balances));
        s.stop().await;
    }
}

/// Rake stays at the table until `CollectRake` moves it to the house's wallet.
#[tokio::test]
async fn the_house_collects_its_rake() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, true).await;
    raked(&mut s).await;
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
        let answer = s.client.wallets.collect_rake(collect_rake()).await.expect("collected").into_inner();
        assert_eq!((answer.amount, answer.wallet.expect("a wallet").balance), (amount, expected));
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
async fn a_dealer_that_is_no_cashier() {
    let database = Database::fresh().await;
    let mut cashier = Scene::over(database.store().await).await;
    cashier.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let store = PostgresStore::open(PostgresSettings::new(&database.clerk())).await.expect("a store");
    let mut s = Scene::over(Arc::new(store)).await;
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
