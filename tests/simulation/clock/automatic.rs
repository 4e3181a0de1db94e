//! Tests of what a dealer does without a request: dealing and settling hands, and freeing the seats of players who
//! leave.

use razz_dealer::internal::engine::{Action, Clock, Seat, TableCommand, TableEvent, TableSettings};

use super::room::{
    ANTE, ONE_PLAYER, Room, STACK, TAKEOVER_MS, THREE_DEALERS, THREE_PLAYERS, TWO_DEALERS, TWO_PLAYERS, player,
    settings,
};

/// The delay of [`with_auto_deal`].
const DEAL_AFTER_MS: i64 = 3_000;

/// Returns settings that deal automatically 3 seconds after each hand, with no action clock.
fn with_auto_deal() -> TableSettings {
    let mut settings = TableSettings { deal_after_ms: Some(3_000), ..settings() };
    settings.hand.clock = Clock::default();
    settings
}

fn hand_count(room: &Room) -> u64 {
    room.store.data().tables[&super::room::TABLE].hands
}

/// Folds all players but one, through the first dealer.
async fn fold_all_but_one(room: &mut Room) {
    fold_via_dealer(room, 0).await;
}

/// Folds all players but one, through the given dealer.
async fn fold_via_dealer(room: &mut Room, dealer: usize) {
    while room.hand().await.view.legal.seat.is_some() {
        let seen = room.hand().await;
        let is_legal = |action: &Action| seen.view.legal.offer(*action).is_some();
        let action = [Action::Fold, Action::Check, Action::BringIn].into_iter().find(is_legal).expect("a cheap action");
        room.act(dealer, &seen, action).await.expect("it is legal");
    }
}

#[tokio::test]
async fn next_hand_is_dealt_automatically_after_delay() {
    let mut room = Room::new(with_auto_deal(), THREE_DEALERS, ONE_PLAYER).await;

    room.wait(10_000).await;
    assert_eq!(hand_count(&room), 0, "one player is not enough");

    room.sit(2).await;
    room.run_due_work().await;
    assert_eq!(hand_count(&room), 1, "the first hand begins as soon as there are two");

    fold_all_but_one(&mut room).await;
    room.wait(DEAL_AFTER_MS - 1).await;
    assert_eq!(hand_count(&room), 1);
    room.wait(1).await;
    assert_eq!(hand_count(&room), 2);

    room.wait(60_000).await;
    assert_eq!(hand_count(&room), 2, "without a clock, players may think for ever");

    // The dealer dies between two hands.
    fold_all_but_one(&mut room).await;
    room.kill_dealer(0);
    room.wait(DEAL_AFTER_MS + 1_000).await;
    assert_eq!(hand_count(&room), 2);
    room.wait(TAKEOVER_MS).await;
    assert_eq!(hand_count(&room), 3, "another dealer goes on");
}

#[tokio::test]
async fn zero_deal_delay_deals_next_hand_immediately() {
    let mut room =
        Room::new(TableSettings { deal_after_ms: Some(0), ..with_auto_deal() }, TWO_DEALERS, ONE_PLAYER).await;
    room.sit(2).await;

    for dealt in 1..=3 {
        room.run_due_work().await;
        assert_eq!(hand_count(&room), dealt);
        fold_all_but_one(&mut room).await;
    }
}

/// The table is closed, and the dealer dies before it frees the seat of a player who is leaving.
#[tokio::test]
async fn player_leaving_closed_table_is_paid_even_if_dealer_dies() {
    let mut settings = settings();
    settings.hand.clock = Clock::default();
    let mut room = Room::new(settings, TWO_DEALERS, TWO_PLAYERS).await;
    room.deal().await;
    room.change(TableCommand::LeaveSeat { player: player(1), after_hand: true }).await;
    fold_all_but_one(&mut room).await;
    room.change(TableCommand::Close).await;
    room.kill_dealer(0);
    assert_eq!(room.balance(1), 0);

    room.wait(TAKEOVER_MS + 1_000).await;

    // A hand that is folded at once costs only a few chips.
    assert!(room.balance(1) > STACK - 100, "another dealer lets the player go");
}

#[tokio::test]
async fn leaving_player_is_folded_and_unseated_at_hand_end() {
    for dealer_dies in [false, true] {
        let mut settings = settings();
        settings.hand.clock = Clock::default();
        let mut room = Room::new(settings, TWO_DEALERS, THREE_PLAYERS).await;
        room.deal().await;
        let [first, second, third] = super::turn_order(&room).await;

        room.change(TableCommand::LeaveSeat { player: player(second), after_hand: true }).await;
        room.run_due_work().await;
        assert!(room.hand_events(1).is_empty(), "it is another player's turn");

        room.check_or_call().await;
        if dealer_dies {
            room.kill_dealer(0);
            room.wait(1_000).await;
            assert_eq!(room.hand_events(1).len(), 1);
            room.wait(TAKEOVER_MS + 1_000).await;
            // The fixture sends its requests to dealer 0, so put a new dealer in that place.
            room.start_dealer();
            room.dealers.swap(0, 2);
        }
        room.run_due_work().await;
        assert_eq!(room.hand_events(1)[1..], [format!("{second} timed out"), format!("{second} folds")]);
        assert_eq!(room.balance(second), 0, "the hand is not over");

        fold_all_but_one(&mut room).await;
        room.run_due_work().await;

        let seat = Seat::new(second).expect("a seat");
        let left = razz_dealer::internal::engine::Chips::new(STACK - ANTE).expect("chips");
        assert_eq!(
            room.automatic_events(),
            [TableEvent::SeatLeft {
                seat,
                player: player(second),
                chips: left,
                cause: razz_dealer::internal::engine::LeaveCause::Asked
            }]
        );
        assert_eq!(room.balance(second), STACK - ANTE, "all but the ante");
        assert_eq!(room.deal().await.view.seats.len(), 2, "{first} and {third} play on");
    }
}

/// The first dealer still holds the timer of a long turn, when the second dealer ends the hand and dies.
#[tokio::test]
async fn stale_timer_does_not_stop_dealer_from_taking_over_table() {
    let mut settings = TableSettings { deal_after_ms: Some(3_000), ..settings() };
    settings.hand.clock.time_bank_ms = 60_000;
    let mut room = Room::new(settings, TWO_DEALERS, TWO_PLAYERS).await;
    room.run_due_work().await;
    assert_eq!(hand_count(&room), 1);

    fold_via_dealer(&mut room, 1).await;
    room.kill_dealer(1);
    // This is long enough for the deal delay and the takeover, but far shorter than the turn.
    room.wait(8_000).await;

    assert_eq!(hand_count(&room), 2);
}

/// The dealer dies before it settles the hand.
#[tokio::test]
async fn surviving_dealer_settles_the_hand_promptly() {
    let mut settings = settings();
    settings.hand.clock.time_to_act_ms = 3_600_000;
    settings.hand.settle_after_ms = 5_000;
    let mut room = Room::new(settings, TWO_DEALERS, TWO_PLAYERS).await;
    room.deal().await;
    fold_all_but_one(&mut room).await;
    assert!(room.hand().await.ended_at.is_none());

    room.kill_dealer(0);
    // The wait is far shorter than the hour that a player has to act.
    room.wait(70_000).await;

    assert!(room.hand().await.ended_at.is_some());
}

/// `recover` settles the hands that it lists as due, even if the time to act is longer than the wait for `Settle`.
#[tokio::test]
async fn hand_is_not_settled_before_it_is_due() {
    let mut settings = settings();
    settings.hand.settle_after_ms = 5_000;
    let mut room = Room::new(settings, TWO_DEALERS, TWO_PLAYERS).await;
    room.deal().await;
    fold_all_but_one(&mut room).await;
    let hands = [(super::room::TABLE, 1)];

    assert_eq!(room.dealer(1).settle_due(&hands).await.expect("looked at").settled, 0, "too early");

    // This is a second longer than `settle_after_ms`.
    room.pause(6_000);
    assert_eq!(room.dealer(1).settle_due(&hands).await.expect("looked at").settled, 1);
}
