//! Tests the checks of who wrote a record and when.

use razz_dealer::internal::engine::{Event, TableCommand, TableEvent};
use razz_dealer::internal::record::HandRecord;
use support::test_dealer::seat;

use super::Expected::{Finding, Warning};
use super::script::Step::{
    self, Act, Append, Audit, Change, Clock, Configure, Damage, Deal, Deposit, DuringAudit, FoldOut, Forge, ForgeHand,
    ForgeTable, ForgeWallet, Leave, Sit, SitOut, Steps, Void, Wait,
};
use super::script::{THREE_HANDS, append_table_record};
use super::{Case, HOUR, SECOND, TOLERANCE, assert_cases, edit_hand_record, hand_rows, last, table_rows, wallet_rows};
use crate::clock::room::player;

/// The table's time to act.
const TURN: i64 = 15 * SECOND;

const BACKDATE: Step = ForgeHand(|record| record.origin.at.0 -= SECOND);

fn mark_as_away(record: &mut HandRecord) {
    let Event::TimedOut { away, .. } = &mut record.events[0] else { panic!("no time-out") };
    *away = true;
}

#[tokio::test]
async fn time_out_is_a_finding_unless_the_records_justify_it() {
    const DISCONNECT: Step = Change(|| TableCommand::SetConnected { player: player(1), connected: false });
    const GO_AWAY: Step = Append("platform", || TableEvent::LeavesAfterHand { seat: seat(1) });
    // Seat 2 brings in, and seat 1 folds by a time-out.
    const TIME_OUT: Step = Steps(&[Deal, Act, Wait(TURN)]);
    const TIME_OUT_DISCONNECTED: Step = Steps(&[DISCONNECT, TIME_OUT, Wait(2 * SECOND)]);
    const EARLY: &str = "after 14 s, but had 15 s. By the records, the player was not away";
    const NO_RECONNECT_TIME: &str = "after 16 s, but had 17 s with the reconnect time";
    const CASES: &[Case] = &[
        (&[TIME_OUT], &[]),
        (&[TIME_OUT, BACKDATE], &[Finding(EARLY)]),
        (&[TIME_OUT, Deal, BACKDATE], &[Finding(EARLY)]),
        (&[TIME_OUT, GO_AWAY, BACKDATE], &[Warning("The player was away in this hand")]),
        (&[TIME_OUT, ForgeHand(mark_as_away)], &[Finding("seat 1 was timed out as away")]),
        (&[TIME_OUT, GO_AWAY, ForgeHand(mark_as_away)], &[]),
        (
            &[Deal, Act, Act, ForgeHand(|it| it.events.insert(0, Event::TimedOut { seat: seat(1), away: false }))],
            &[Finding("after this time-out, the action must be fold")],
        ),
        (&[TIME_OUT_DISCONNECTED], &[]),
        (&[TIME_OUT_DISCONNECTED, BACKDATE], &[Finding(NO_RECONNECT_TIME)]),
        // The seat's next occupant is connected, but was not in the hand.
        (&[TIME_OUT_DISCONNECTED, Leave, Sit(500), BACKDATE], &[Finding(NO_RECONNECT_TIME)]),
    ];

    assert_cases(&[Configure(|settings| settings.hand.clock.reconnect_ms = 2_000)], CASES).await;
}

#[tokio::test]
async fn record_stored_during_the_audit_can_justify_a_time_out_in_an_open_hand() {
    const MARK_AS_AWAY: Step = Forge(|data| edit_hand_record(last(hand_rows(data, 4)), mark_as_away));
    const BOTH_GO_AWAY: Step = DuringAudit(|data| {
        for seat in [seat(1), seat(2)] {
            append_table_record(data, "platform", TableEvent::LeavesAfterHand { seat });
        }
    });
    const CASES: &[Case] = &[(&[], &[Finding("was timed out as away")]), (&[BOTH_GO_AWAY], &[])];

    assert_cases(&[THREE_HANDS, Deal, Wait(TURN), MARK_AS_AWAY], CASES).await;
}

#[tokio::test]
async fn player_may_be_sat_out_only_once_for_turns_that_they_missed() {
    // Both players miss their turns on fourth and fifth street, and the dealer sits them out.
    const MISS_TURNS: Step = Steps(&[Deal, Act, Act, Wait(5 * TURN)]);
    const SIT_OUT: Step = Append("dealer", || TableEvent::FoundAbsent { seat: seat(1), hand: 1 });
    const NOT_DUE: &str = "it sits seat 1 out for missed turns in hand 1, but that was not due";
    const CASES: &[Case] = &[
        (&[MISS_TURNS], &[]),
        (&[Deal, FoldOut, SIT_OUT], &[Finding(NOT_DUE)]),
        (&[MISS_TURNS, SIT_OUT], &[Finding(NOT_DUE)]),
        (&[MISS_TURNS, Leave, Sit(500), SIT_OUT], &[Finding(NOT_DUE)]),
        (
            &[MISS_TURNS, Append("dealer", || TableEvent::FoundAbsent { seat: seat(1), hand: 2 })],
            &[Finding("missed turns in hand 2, but that was not due")],
        ),
        // A damaged hand does not show who missed a turn.
        (&[MISS_TURNS, Damage(|data| hand_rows(data, 1)[1].record.bytes.clear())], &[Finding("hash does not match")]),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn record_of_a_request_that_was_not_allowed_is_a_finding() {
    const OTHER_REQUEST: &str = "the record of its transfer names another request or time";
    const CASES: &[Case] = &[
        (&[SitOut, ForgeTable(|it| it.origin.actor = "player:p2".into())], &[Finding("p2 asked for SatOut")]),
        (&[Deal, ForgeHand(|it| it.origin.actor = "player:p2".into())], &[Finding("p2 asked for the deal")]),
        (&[Deal, ForgeHand(|it| it.origin.actor = "dealer".into())], &[Finding("the table has no deal_after")]),
        (&[Deal, Act, ForgeHand(|it| it.origin.actor = "dealer".into())], &[Finding("dealer asked for this action")]),
        (&[Deposit(1), ForgeWallet(|it| it.origin.actor = "dealer".into())], &[Finding("asked for this transfer")]),
        (&[Append("platform", || TableEvent::Removed { seat: seat(1) })], &[Finding("but it is not dealt in")]),
        (&[ForgeWallet(|it| it.transfer.reference = Some("x".into()))], &[Finding("its transfer has a reference")]),
        (&[ForgeWallet(|it| it.origin.request_id.push('x'))], &[Finding(OTHER_REQUEST)]),
        (&[ForgeWallet(|it| it.origin.at.0 += TOLERANCE)], &[]),
        (&[ForgeWallet(|it| it.origin.at.0 += TOLERANCE + 1)], &[Finding(OTHER_REQUEST)]),
        (
            &[Configure(|it| it.hand.settle_after_ms = 3_000), Deal, FoldOut, Wait(3 * SECOND), BACKDATE],
            &[Finding("settled the hand after 2 s, but settle_after is 3 s")],
        ),
        (
            &[Configure(|it| it.hand.clock.time_bank_ms = 9_000), Deal, Wait(TURN + 2 * SECOND), Act, BACKDATE],
            &[Finding("lost 2 s of its time bank, but the turn took 16 s")],
        ),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn record_dated_before_one_that_it_must_follow_is_a_warning() {
    const BACK: Step = Clock(-2 * SECOND);
    // After this, the clock is between the start and the end of the hand.
    const HAND: Step = Steps(&[Deal, Clock(4 * SECOND), Void, BACK]);
    const OPEN_DECK: Step =
        Change(|| TableCommand::OpenDeck { hand: 1, auditor: "eve".into(), reason: "why".into(), quiet: false });
    const EARLIER: &str = "its time is 2 s earlier than that of a record before it";
    const CASES: &[Case] = &[
        (&[BACK, Deposit(1)], &[Warning(EARLIER)]),
        (&[BACK, SitOut], &[Warning(EARLIER)]),
        (&[BACK, Deal], &[Warning(EARLIER)]),
        (&[Deal, BACK, Void], &[Warning(EARLIER)]),
        (&[Clock(HOUR), Deal, BACK, SitOut], &[Warning(EARLIER)]),
        (&[HAND, SitOut], &[]),
        (&[HAND, Deal], &[Warning(EARLIER)]),
        (&[HAND, Leave], &[Warning(EARLIER)]),
        (&[HAND, OPEN_DECK], &[Warning(EARLIER)]),
        (&[Deal, Void, HAND, OPEN_DECK], &[]),
        (&[HAND, Append("platform", || TableEvent::TableClosed)], &[Warning(EARLIER)]),
        (&[Audit, BACK, Deposit(1)], &[Warning(EARLIER)]),
        (&[Audit, BACK, SitOut], &[Warning(EARLIER)]),
        (&[HAND, Audit, Deal], &[Warning(EARLIER)]),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn wrong_time_of_storage_is_a_finding_unless_a_delay_explains_it() {
    const STORE_LATE: Step = Damage(|data| last(table_rows(data)).stored_at.0 += TOLERANCE + 1);
    const AWAY: &str = "its time is 5 s away from the time at which it was stored";
    const CASES: &[Case] = &[
        (&[Damage(|data| last(table_rows(data)).stored_at.0 -= TOLERANCE)], &[]),
        (&[Damage(|data| last(table_rows(data)).stored_at.0 -= TOLERANCE + 1)], &[Finding(AWAY)]),
        (&[Deal, Damage(|data| last(hand_rows(data, 1)).stored_at.0 -= TOLERANCE + 1)], &[Finding(AWAY)]),
        (&[Damage(|data| last(wallet_rows(data)).stored.stored_at.0 -= TOLERANCE + 1)], &[Finding(AWAY)]),
        (&[STORE_LATE], &[Finding(AWAY)]),
        (&[STORE_LATE, Clock(1)], &[Warning("it was stored 5 s late")]),
        // No delay explains a time before 1970.
        (
            &[
                Deposit(1),
                ForgeWallet(|it| it.origin.at.0 = -1),
                Damage(|data| last(wallet_rows(data)).stored.stored_at.0 = data.clock),
            ],
            &[Finding("s away from the time"), Warning("earlier than")],
        ),
    ];

    assert_cases(&[], CASES).await;
}
