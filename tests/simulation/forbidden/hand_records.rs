//! Tests that an audit reports hand records whose events are all possible, but are wrongly grouped or come too early.

use razz_dealer::internal::engine::Event::{self, ClockRestarted, HandShown, TimeBankUsed, TimedOut};
use support::forger::ForgedHand;
use support::test_dealer::seat;

use super::house::{BRING_IN, CALL, DEALER, House, LAST_CHECK, LIMIT, LIMIT_MS, LONG_ENOUGH, MUCK, cash, deck};
use super::{ALLOWED, assert_findings};

const NO_COMMAND: &str = "it is not the effect of a command";

pub fn merge_with_next(hand: &mut ForgedHand, index: usize) {
    let next = hand.records.remove(index + 1);
    hand.records[index].events.extend(next.events);
}

/// Moves the events of record `index` into a record of their own, except for the first `kept`.
pub fn split(hand: &mut ForgedHand, index: usize, kept: usize) {
    let mut rest = hand.records[index].clone();
    rest.events = hand.records[index].events.split_off(kept);
    hand.records.insert(index + 1, rest);
}

/// Delays record `index` and all later ones.
pub fn delay(hand: &mut ForgedHand, index: usize, micros: i64) {
    hand.records[index..].iter_mut().for_each(|record| record.origin.at.0 += micros);
}

/// Turns the action in record `index` into a time-out of seat `number`, after a turn of `took` microseconds.
pub fn time_out(hand: &mut ForgedHand, index: usize, number: u8, took: i64) {
    hand.records[index].events.insert(0, TimedOut { seat: seat(number), away: false });
    hand.records[index].origin.actor = DEALER.into();
    delay(hand, index, took);
}

fn whole_bank(number: u8) -> Event {
    TimeBankUsed { seat: seat(number), millis: LIMIT_MS }
}

fn use_bank(hand: &mut ForgedHand, took: i64) {
    hand.records[BRING_IN].events.insert(0, whole_bank(2));
    delay(hand, BRING_IN, took);
}

fn use_bank_for_restart(hand: &mut ForgedHand) {
    use_bank(hand, 2 * LIMIT);
    split(hand, BRING_IN, 1);
    hand.records[BRING_IN].events.push(ClockRestarted { seat: seat(2) });
}

fn show_loser_unasked(hand: &mut ForgedHand) {
    let cards = hand.replay().expect("a hand").down_cards(seat(2), &deck());
    hand.records[MUCK].events[0] = HandShown { seat: seat(2), cards };
    merge_with_next(hand, LAST_CHECK);
}

fn settling_later() -> House {
    cash().set(|it| it.hand.settle_after_ms = LIMIT_MS)
}

fn settle_unasked(hand: &mut ForgedHand, waited: i64) {
    hand.records[MUCK + 1].origin.actor = DEALER.into();
    delay(hand, MUCK + 1, waited);
}

#[tokio::test]
async fn hand_record_is_the_effect_of_exactly_one_command() {
    assert_findings(&[
        (
            || cash().play_tampered(|it| merge_with_next(it, BRING_IN)),
            "seat 1 calls 2, but that needs a record of its own",
        ),
        (
            || cash().play_tampered(show_loser_unasked),
            "seat 2 shows positions 1 3 13, but that needs a record of its own",
        ),
        (
            || cash().play_tampered(|it| it.records[BRING_IN].events.push(whole_bank(1))),
            "seat 1 uses 1000 ms of the time bank, but that needs a record of its own",
        ),
        (
            || settling_later().play_tampered(|it| merge_with_next(it, MUCK)),
            "the stacks are 501 for seat 1, 497 for seat 2 with a rake of 2, but that needs a record of its own",
        ),
        // Neither the cards of fourth street nor a hand that must be shown needs a command.
        (|| cash().play_tampered(|it| split(it, CALL, 1)), NO_COMMAND),
        (|| cash().play_tampered(|it| split(it, LAST_CHECK, 1)), NO_COMMAND),
        (|| cash().play_tampered(use_bank_for_restart), NO_COMMAND),
        (
            || cash().play_tampered(|it| time_out(it, CALL, 1, 2 * LIMIT)),
            "after this time-out, the action must be fold (R38)",
        ),
    ])
    .await;
}

#[tokio::test]
async fn r38_dealer_waits_for_each_time_limit_of_a_hand() {
    /// A turn has the time to act, and then the time bank.
    const WHOLE_TURN: i64 = LIMIT + LONG_ENOUGH;

    assert_findings(&[
        (|| cash().play_tampered(|it| time_out(it, BRING_IN, 2, WHOLE_TURN)), ALLOWED),
        (
            || cash().play_tampered(|it| time_out(it, BRING_IN, 2, WHOLE_TURN - 1)),
            "seat 2 was timed out after 1.989 s, but had 2 s. By the records, the player was not away",
        ),
        (|| cash().play_tampered(|it| use_bank(it, WHOLE_TURN)), ALLOWED),
        (
            || cash().play_tampered(|it| use_bank(it, WHOLE_TURN - 1)),
            "seat 2 lost 1 s of its time bank, but the turn took 1.989 s and 1 s were free",
        ),
        (|| settling_later().play(), ALLOWED),
        (|| settling_later().play_tampered(|it| settle_unasked(it, LONG_ENOUGH)), ALLOWED),
        (
            || settling_later().play_tampered(|it| settle_unasked(it, LONG_ENOUGH - 1)),
            "the dealer settled the hand after 989 ms, but settle_after is 1 s",
        ),
        (|| settling_later().play_tampered(|it| settle_unasked(it, -1)), ALLOWED),
    ])
    .await;
}
