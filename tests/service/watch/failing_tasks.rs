//! Tests that one failing scheduled task does not block the dealer's other tasks.

use std::time::Duration;

use razz_dealer::internal::engine::{Chips, TableCommand, TableSettings};
use support::test_dealer::{TestDb, TestDealer, chips, context, player, settings};
use support::wait::eventually_within;
use support::wallet_of;

/// The wallet of a player who leaves is full, so their seat cannot be freed.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn table_keeps_dealing_when_seat_cannot_be_freed() {
    let auto_deal = TableSettings { deal_after_ms: Some(100), ..settings().into() };
    let dealer = TestDealer::with_table(&TestDb::sqlite(), auto_deal, 3).await;
    // The fixture deposited 10,000 chips, and bought in for 500.
    let headroom = Chips::MAX.units() - (10_000 - 500);
    dealer.dealer.deposit(wallet_of(&player(3)), chips(headroom), &context()).await.expect("a full wallet");

    let leave = TableCommand::LeaveSeat { player: player(3), after_hand: true };
    // Deal first: between hands, `LeaveSeat` would be rejected immediately, but during a hand it is deferred.
    dealer.deal().await;
    dealer.change(leave).await.expect("it leaves when the hand is over");
    let void = razz_dealer::internal::dealer::TableRequest::Void { hand: 1, reason: "a test".into() };
    dealer.play(void).await.expect("voided");

    eventually_within(Duration::from_secs(9), "the second hand", async || {
        dealer.dealer.do_due().await;
        dealer.next_hand().await == 3
    })
    .await;

    let table = dealer.table().await;
    assert_eq!(table.hand.expect("the second hand").view.seats.len(), 2);
    dealer.close().await;
}
