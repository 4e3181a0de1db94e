//! Tests the checks of staff records, and of what players did while they were suspended.

use razz_dealer::internal::engine::{TableCommand, TableEvent};
use razz_dealer::internal::store::staff::StaffKind::{Freeze, Reinstate, Revoke, Suspend};

use super::Expected::{Finding, Warning};
use super::script::Step::{
    self, AddChip, Append, Audit, Change, Clock, Damage, Deal, Deposit, DuringAudit, Leave, OnlyTable, OpenCashTable,
    OpenTournament, Sit, SitIn, SitOut, Staff, Steps, Void, Withdraw,
};
use super::script::{THREE_HANDS, add_staff_record};
use super::{Case, HOUR, SECOND, TOLERANCE, assert_cases, last, table_rows};
use crate::clock::room::player;

/// The longest stall or step of the clock that an audit allows for without evidence.
const MARGIN: i64 = HOUR;

const BOUGHT_IN: &str = "p1 bought in at";
const DEALT_IN: &str = "p1 was dealt in at";

#[tokio::test]
async fn impossible_staff_records_are_reported() {
    const REINSTATE_CASE: Step = Damage(|data| add_staff_record(data, Reinstate, "p1", "card"));
    const SUSPEND_CASE: Step = Damage(|data| add_staff_record(data, Suspend, "p1", "card"));
    const CASES: &[Case] = &[
        (&[Staff(Reinstate)], &[]),
        (&[SUSPEND_CASE, REINSTATE_CASE], &[]),
        (&[REINSTATE_CASE], &[Finding("reinstates \"p1\" in the case \"card\", which was never opened")]),
        (&[REINSTATE_CASE, OnlyTable], &[]),
        (&[SUSPEND_CASE, Staff(Reinstate)], &[Finding("has the kind `reinstate`, replay gives `suspend`")]),
        (&[Staff(Freeze), SUSPEND_CASE], &[Finding("has the kind `suspend`, replay gives `freeze`")]),
        (&[Clock(TOLERANCE), Staff(Revoke), Clock(-TOLERANCE)], &[]),
        (&[Clock(TOLERANCE + 1), Staff(Revoke), Clock(-TOLERANCE - 1)], &[Warning("is in the future")]),
        (&[Staff(Revoke), Clock(-2 * SECOND), Staff(Revoke)], &[Warning("staff record 2: its time is 2 s earlier")]),
        // An audit that saw no staff record may have been unable to read them.
        (&[Audit, Clock(-HOUR), Staff(Revoke), Clock(HOUR)], &[]),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn changed_missing_and_backdated_staff_records_are_reported() {
    const CHANGED: &str = "staff record 1 is missing or changed: an earlier check saw `revoke` of \"p1\"";
    const CASES: &[Case] = &[
        (&[Damage(|data| data.staff.records[0].at.0 = -1)], &[Finding("staff record 1 has an invalid time")]),
        (&[Damage(|data| data.staff.records[0].number = 2)], &[Finding("staff record 1 is missing")]),
        (&[Damage(|data| data.staff.records[0].number = 3)], &[Finding("staff records 1 to 2 are missing")]),
        (&[Audit, Damage(|data| data.staff.records.clear())], &[Finding(CHANGED)]),
        (&[Audit, Damage(|data| data.staff.records[0].request.reason.push('x'))], &[Finding(CHANGED)]),
        (&[Audit, Clock(-TOLERANCE), Staff(Revoke)], &[]),
        (&[Audit, Clock(-TOLERANCE - 1), Staff(Revoke)], &[Warning("before the last check, which did not see it")]),
    ];

    assert_cases(&[Staff(Revoke), Clock(HOUR), Deposit(1)], CASES).await;
}

#[tokio::test]
async fn buy_in_just_after_a_suspension_is_a_finding_only_while_the_player_plays_on() {
    const CASES: &[Case] = &[
        (&[], &[Finding(BOUGHT_IN)]),
        (&[OnlyTable], &[Finding(BOUGHT_IN)]),
        (&[SitOut, SitIn], &[Finding(BOUGHT_IN), Finding("p1 sat in at")]),
        (&[SitOut], &[Warning(BOUGHT_IN)]),
        (&[Leave], &[Warning(BOUGHT_IN)]),
        (&[Deal, Change(|| TableCommand::LeaveAfterPlay { player: player(1) })], &[Warning(BOUGHT_IN)]),
        (&[Append("platform", || TableEvent::TableClosed)], &[Warning(BOUGHT_IN)]),
        (&[Damage(|data| data.staff.add_pending(player(1)))], &[Warning(BOUGHT_IN)]),
        (&[Clock(1), Staff(Reinstate), Staff(Suspend)], &[Warning(BOUGHT_IN)]),
        // These reinstatements have the same time as the buy-in, so they may have come first.
        (&[Staff(Reinstate)], &[]),
        (&[THREE_HANDS, Deal, DuringAudit(|data| add_staff_record(data, Reinstate, "p1", ""))], &[]),
    ];

    assert_cases(&[Staff(Suspend), Clock(1), AddChip], CASES).await;
}

#[tokio::test]
async fn record_inside_a_suspension_is_a_finding_if_no_clock_explains_it() {
    const LATE_BUY_IN: Step = Steps(&[Clock(MARGIN + 1), AddChip]);
    const STORE_NOW: Step = Damage(|data| last(table_rows(data)).stored_at.0 = data.clock);
    const STEP_BACK: Step = Steps(&[Clock(2 * SECOND), Deposit(1), Clock(-2 * SECOND), Deposit(1)]);
    const CASES: &[Case] = &[
        (&[AddChip], &[]),
        (&[Clock(MARGIN), AddChip, Leave], &[Warning(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Leave], &[Finding(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Clock(MARGIN), Staff(Reinstate)], &[Warning(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Clock(MARGIN + 1), Staff(Reinstate)], &[Finding(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Leave, Clock(-TOLERANCE - 1)], &[Warning(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Clock(2 * MARGIN), Staff(Reinstate), STORE_NOW], &[Warning("7200 s late"), Warning(BOUGHT_IN)]),
        // Only a step of the clock near the record widens the margin.
        (&[LATE_BUY_IN, Leave, Clock(MARGIN), STEP_BACK], &[Warning("2 s earlier"), Warning(BOUGHT_IN)]),
        (&[LATE_BUY_IN, Leave, Clock(MARGIN + 1), STEP_BACK], &[Warning("2 s earlier"), Finding(BOUGHT_IN)]),
        (&[Leave, Clock(MARGIN + 1), Withdraw(1)], &[]),
        (&[Leave, Staff(Freeze), Clock(MARGIN + 1), Withdraw(1)], &[Finding("p1 withdrew chips at")]),
    ];

    assert_cases(&[Staff(Suspend)], CASES).await;
}

/// A deal is a finding only while the suspension lasts and the player is still at the table. Otherwise it is a warning,
/// however late it came, because the removal of a player can stall for any length of time.
#[tokio::test]
async fn deals_are_reported_once_for_each_suspension_and_table() {
    const HAND: Step = Steps(&[Clock(TOLERANCE + 1), Deal, Void]);
    const CASES: &[Case] = &[
        (&[Clock(TOLERANCE), Deal], &[]),
        (&[HAND], &[Finding(DEALT_IN)]),
        (&[Clock(2 * MARGIN), HAND, Leave], &[Warning(DEALT_IN)]),
        (&[HAND, HAND, Leave], &[Warning("That was the first of 2 such hands")]),
        (&[HAND, Clock(HOUR), Staff(Reinstate), Staff(Suspend), HAND], &[Warning(DEALT_IN), Finding(DEALT_IN)]),
        (&[HAND, OpenCashTable, HAND], &[Finding(DEALT_IN), Finding(BOUGHT_IN), Finding(DEALT_IN)]),
        (
            &[Damage(|data| add_staff_record(data, Freeze, "p2", "")), HAND],
            &[Finding(DEALT_IN), Finding("p2 was dealt in at")],
        ),
    ];

    assert_cases(&[Staff(Suspend)], CASES).await;
}

#[tokio::test]
async fn suspended_player_may_continue_a_tournament_but_not_add_chips() {
    const STACK: i64 = 1_000;
    const CASES: &[Case] = &[
        (&[Deal], &[]),
        (&[Leave, Sit(STACK)], &[]),
        (&[Leave, Deposit(1), Sit(STACK)], &[]),
        (&[Leave, Deposit(1), Sit(STACK + 1)], &[Warning(BOUGHT_IN)]),
        (&[Leave, Withdraw(1), Deposit(1), Sit(STACK)], &[Warning(BOUGHT_IN)]),
        (&[Clock(1), Leave, Deposit(1), Sit(STACK + 1)], &[Finding(BOUGHT_IN)]),
    ];

    assert_cases(&[OpenTournament, Staff(Suspend), Clock(MARGIN)], CASES).await;
}
