//! Tests that an audit reports the table records and deals that a replay accepts, but that the table's rules forbid.

use razz_dealer::internal::engine::LeaveCause::{Asked, Idle};
use razz_dealer::internal::engine::TableEvent::{
    ClosesAfterHand, LeavesAfterHand, LeavesAfterPlay, RanOutOfChips, Removed, TableClosed,
};
use support::test_dealer::{chips, seat};

use super::house::{
    DEALER, House, LIMIT, LIMIT_MS, LONG_ENOUGH, PLATFORM, RAKE, STACK, WAGER, add, cash, cash_settings, collect,
    copy_clock, leave, paused_tournament, pledge, sit, sit_in, sit_out, tournament,
};
use super::{ALLOWED, assert_findings};

#[tokio::test]
async fn r1_closed_table_allows_no_further_play() {
    assert_findings(&[
        (|| cash().then(&TableClosed).then(&sit(3, STACK)), "it has SeatTaken, but the table is closed"),
        (|| cash().then(&TableClosed).then(&add(1, 1)), "it has ChipsAdded, but the table is closed"),
        (|| cash().then(&TableClosed).then(&pledge(1)), "it has CutPledged, but the table is closed"),
        (|| cash().then(&TableClosed).set(|_| {}), "it has SettingsChanged, but the table is closed"),
        (|| cash().then(&TableClosed).then(&sit_in(1)), "it has SatOut, but the table is closed"),
        (|| cash().then(&TableClosed).deal(PLATFORM), "it is dealt at a closed table"),
        (|| cash().then(&TableClosed).then(&sit_out(1)).then(&leave(1, STACK, Asked)), ALLOWED),
        (|| cash().then(&ClosesAfterHand).then(&sit(3, STACK)), "it has SeatTaken, but the table is closed"),
        (|| cash().then(&ClosesAfterHand).then(&add(1, 1)), "it has ChipsAdded, but the table is closed"),
        (|| cash().then(&ClosesAfterHand).then(&pledge(1)), "it has CutPledged, but the table is closed"),
        (|| cash().then(&ClosesAfterHand).set(|_| {}), "it has SettingsChanged, but the table is closed"),
        (|| cash().then(&ClosesAfterHand).then(&sit_in(1)), ALLOWED),
    ])
    .await;
}

#[tokio::test]
async fn r1_nobody_sits_beyond_the_last_seat() {
    assert_findings(&[
        (|| cash().then(&sit(4, STACK)), ALLOWED),
        (|| cash().then(&sit(5, STACK)), "somebody sits in seat 5, but the table has 4 seats"),
        (|| cash().then(&sit(3, STACK)).set(|it| it.seat_count = 3), ALLOWED),
        (
            || cash().then(&sit(3, STACK)).set(|it| it.seat_count = 2),
            "somebody sits in seat 3, but the table has 2 seats",
        ),
    ])
    .await;
}

const MIN: i64 = 100;
const MAX: i64 = 600;
const ABOVE_MAX: &str = "the stack is at least 601, but the maximum buy-in is 600";

fn with_limits() -> House {
    cash().set(|it| (it.min_buy_in, it.max_buy_in) = (chips(MIN), Some(chips(MAX))))
}

#[tokio::test]
async fn r4_buy_ins_stay_within_the_limits() {
    assert_findings(&[
        (|| with_limits().then(&sit(3, MIN)).then(&sit(4, MAX)), ALLOWED),
        (|| with_limits().then(&sit(3, MIN - 1)), "the stack is 99, but the minimum buy-in is 100"),
        (|| with_limits().then(&sit(3, MAX + 1)), ABOVE_MAX),
        (|| with_limits().then(&add(1, MAX - STACK)), ALLOWED),
        (|| with_limits().then(&add(1, MAX - STACK + 1)), ABOVE_MAX),
        // The winner may have added the chips before the settlement, and the loser after it.
        (|| with_limits().play().then(&add(1, MAX - STACK)).then(&add(2, MAX - STACK + WAGER)), ALLOWED),
        (|| with_limits().play().then(&add(1, MAX - STACK + 1)), ABOVE_MAX),
        (|| with_limits().play().then(&add(2, MAX - STACK + WAGER + 1)), ABOVE_MAX),
        // The stacks before a damaged hand are unknown.
        (|| with_limits().play_damaged().then(&add(1, MAX)), ALLOWED),
        (|| with_limits().play_damaged().then(&add(1, MAX + 1)), ABOVE_MAX),
    ])
    .await;
}

#[tokio::test]
async fn r4_returning_player_brings_back_their_stack() {
    const TOO_FEW: &str = "the stack is 499, but the player left with 500 within the return window";
    fn left() -> House {
        with_limits().set(|it| it.return_window_ms = LIMIT_MS).then(&leave(2, STACK, Asked))
    }

    assert_findings(&[
        (|| left().then(&sit(2, STACK)), ALLOWED),
        (|| left().then(&sit(2, STACK - 1)), TOO_FEW),
        (|| left().then(&sit(3, STACK - 1)), ALLOWED),
        (|| left().wait(LONG_ENOUGH - 1).then(&sit(2, STACK - 1)), TOO_FEW),
        (|| left().wait(LONG_ENOUGH).then(&sit(2, STACK - 1)), ALLOWED),
        // The clock was set back, so the length of the absence is unknown.
        (|| left().wait(-1).then(&sit(2, STACK - 1)), ALLOWED),
        (|| left().then(&sit(2, MAX + 1)), ABOVE_MAX),
        // The maximum is raised to the stack with which the player left.
        (|| left().set(|it| it.max_buy_in = Some(chips(MIN))).then(&sit(2, STACK)), ALLOWED),
        (
            || left().set(|it| it.max_buy_in = Some(chips(MIN))).then(&sit(2, STACK + 1)),
            "the stack is at least 501, but the maximum buy-in is 500",
        ),
    ])
    .await;
}

#[tokio::test]
async fn r1_idle_player_keeps_the_seat_until_the_limit() {
    const TOO_EARLY: &str = "seat 2 was freed after 989 ms, but sit_out_limit is 1 s";
    fn without_chips() -> House {
        cash().play_all_in().by(DEALER, &RanOutOfChips { seat: seat(2) })
    }

    assert_findings(&[
        (|| cash().then(&sit_out(2)).wait(LONG_ENOUGH).by(DEALER, &leave(2, STACK, Idle)), ALLOWED),
        (|| cash().then(&sit_out(2)).wait(LONG_ENOUGH - 1).by(DEALER, &leave(2, STACK, Idle)), TOO_EARLY),
        (|| without_chips().wait(LONG_ENOUGH).then(&sit_out(2)).by(DEALER, &leave(2, 0, Idle)), ALLOWED),
        (|| without_chips().wait(LONG_ENOUGH - 1).by(DEALER, &leave(2, 0, Idle)), TOO_EARLY),
    ])
    .await;
}

#[tokio::test]
async fn r38_only_a_player_of_the_hand_leaves_after_it() {
    const NOT_DEALT_IN: &str = "seat 3 leaves after the hand, but it is not dealt in";
    fn seated_late() -> House {
        cash().deal(PLATFORM).then(&sit(3, STACK))
    }

    assert_findings(&[
        (|| seated_late().then(&LeavesAfterHand { seat: seat(2) }), ALLOWED),
        (|| seated_late().then(&LeavesAfterHand { seat: seat(3) }), NOT_DEALT_IN),
        (|| seated_late().then(&LeavesAfterPlay { seat: seat(3), removed: false }), NOT_DEALT_IN),
        (|| seated_late().then(&Removed { seat: seat(3) }), NOT_DEALT_IN),
        (|| cash().play_damaged().then(&LeavesAfterHand { seat: seat(2) }), ALLOWED),
    ])
    .await;
}

#[tokio::test]
async fn r37_rake_is_collected_in_full() {
    assert_findings(&[
        (|| cash().play().then(&collect(RAKE)), ALLOWED),
        (|| cash().play().then(&collect(RAKE - 1)), "it collects 1, but the table has a rake of 2"),
        // The collection may have come before the latest hand's settlement, but not before an earlier one.
        (|| cash().play().then(&collect(0)), ALLOWED),
        (|| cash().play_damaged().then(&collect(0)), ALLOWED),
        (|| cash().play().deal(PLATFORM).then(&collect(0)), "it collects 0, but the table has a rake of 2"),
    ])
    .await;
}

#[tokio::test]
async fn r43_dealer_copies_only_a_newer_clock() {
    const NOT_NEWER: &str = "its copy of the tournament's clock is not newer than the one before (R43)";
    const VERSION: u32 = 2;
    const PAUSED_MS: i64 = 50;
    fn resumed() -> House {
        tournament().by(DEALER, &copy_clock(VERSION, PAUSED_MS))
    }

    assert_findings(&[
        (|| resumed().by(DEALER, &copy_clock(VERSION + 1, PAUSED_MS)), ALLOWED),
        (|| resumed().by(DEALER, &copy_clock(VERSION + 1, PAUSED_MS - 1)), NOT_NEWER),
        (|| resumed().by(DEALER, &copy_clock(VERSION, PAUSED_MS + 1)), NOT_NEWER),
        (|| resumed().by(DEALER, &copy_clock(VERSION - 1, PAUSED_MS)), NOT_NEWER),
        // The copy changes the number of seats back.
        (
            || resumed().set(|it| it.seat_count = 3).by(DEALER, &copy_clock(VERSION + 1, PAUSED_MS)),
            "it copies the tournament's clock, but also changes another setting",
        ),
    ])
    .await;
}

#[tokio::test]
async fn dealer_deals_unasked_only_when_a_deal_is_due() {
    fn automatic(house: House) -> House {
        house.set(|it| it.deal_after_ms = Some(LIMIT_MS))
    }

    assert_findings(&[
        (|| cash().deal(DEALER), "the dealer dealt it unasked, but the table has no deal_after"),
        (|| automatic(cash()).deal(DEALER), ALLOWED),
        (|| automatic(cash()).play().deal(PLATFORM), ALLOWED),
        (|| automatic(cash()).play().wait(LONG_ENOUGH).deal(DEALER), ALLOWED),
        (
            || automatic(cash()).play().wait(LONG_ENOUGH - 1).deal(DEALER),
            "the dealer dealt it after 989 ms, but deal_after is 1 s",
        ),
        (|| automatic(cash()).play().wait(-1).deal(DEALER), ALLOWED),
        (|| automatic(paused_tournament()).deal(PLATFORM), ALLOWED),
        (
            || automatic(paused_tournament()).deal(DEALER),
            "the dealer dealt it unasked, but the tournament is paused (R43)",
        ),
    ])
    .await;
}

#[tokio::test]
async fn r43_tournament_hand_has_the_current_level_and_no_rake() {
    const WRONG_LEVEL: &str = "it is not played at the level that held when it was dealt (R43)";

    assert_findings(&[
        (|| tournament().wait(LIMIT - 1).play_tampered(|it| it.opening().level = Some(2)), WRONG_LEVEL),
        (|| tournament().wait(LIMIT).play_tampered(|it| it.opening().level = Some(2)), ALLOWED),
        (|| tournament().wait(LIMIT).play_tampered(|it| it.opening().level = Some(1)), WRONG_LEVEL),
        (
            || tournament().set(|it| it.hand.rules.rake = cash_settings().hand.rules.rake).deal(PLATFORM),
            "a hand of a tournament has an ante and no rake (R43, R45)",
        ),
    ])
    .await;
}
