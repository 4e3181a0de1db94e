//! Tests that one failing scheduled task does not block the dealer's other tasks.

use std::time::Duration;

use razz_dealer::engine::{Chips, TableCommand, TableSettings};
use support::house::{Ground, House, chips, context, player, settings};
use support::wait::eventually_within;

/// The wallet of a player who leaves is full, so their seat cannot be freed.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn a_seat_that_cannot_be_freed_does_not_stop_its_table() {
    let alone = TableSettings { deal_after_ms: Some(100), ..settings().into() };
    let house = House::seated(&Ground::file(), alone, 3).await;
    let room = Chips::MAX.units() - (10_000 - 500);
    house.dealer.deposit(player(3), chips(room), &context()).await.expect("a full wallet");
    let leave = TableCommand::LeaveSeat { player: player(3), after_hand: true };
    // Deal first: between hands, `LeaveSeat` would be rejected immediately, but during a hand it is deferred.
    house.deal().await;
    house.change(leave).await.expect("it leaves when the hand is over");
    let void = razz_dealer::dealer::TableRequest::Void { hand: 1, reason: "a test".into() };
    house.play(void).await.expect("voided");
    eventually_within(Duration::from_secs(9), "the second hand", async || {
        house.dealer.do_due().await;
        house.next_hand().await == 3
    })
    .await;
    let table = house.table().await;
    assert_eq!(table.hand.expect("the second hand").view.seats.len(), 2);
    house.close().await;
}
