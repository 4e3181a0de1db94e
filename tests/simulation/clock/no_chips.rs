//! Tests that other dealers find a player who has run out of chips, although the end of a hand writes no table record.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Currency, LeaveCause, Level, Micros, Stakes, TableEvent, TableSettings, Tournament,
};

use super::room::{Room, STACK, TWO_DEALERS, TWO_PLAYERS, chips, settings};

#[tokio::test]
async fn r44_seat_without_chips_is_freed_after_dealer_dies() {
    // Both players are all-in for the ante, so the deal also ends the hand.
    let stakes = Stakes::new(chips(STACK), chips(STACK), chips(2 * STACK)).expect("stakes");
    let schedule = Tournament::new(Micros(0), vec![Level { stakes: Some(stakes), length_ms: 0 }]).expect("a schedule");
    let mut all_in = settings();
    all_in.hand.stakes = stakes;
    all_in.hand.rules.open_all_in_hands = true;
    let currency = Currency::new("cup").expect("a currency");
    let tournament = TableSettings { currency, tournament: Some(Arc::new(schedule)), ..all_in.clone() };

    // Each case has the settings, and why the loser's seat is freed, if it is.
    for (settings, causes) in [
        (tournament, vec![LeaveCause::Eliminated { hand: 1, stack: chips(STACK) }]),
        (TableSettings { sit_out_limit_ms: 5_000, ..all_in.clone() }, vec![LeaveCause::Idle]),
        (all_in, Vec::new()),
    ] {
        let mut room = Room::new(settings, TWO_DEALERS, TWO_PLAYERS).await;
        assert!(room.deal().await.ended_at.is_some());

        room.kill_dealer(0);
        room.wait(10_000).await;

        let cause = |event| if let TableEvent::SeatLeft { cause, .. } = event { Some(cause) } else { None };
        assert_eq!(room.automatic_events().into_iter().filter_map(cause).collect::<Vec<_>>(), causes);
    }
}
