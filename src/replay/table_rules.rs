//! Checks that a table's rules allow its records and its deals. A replay alone checks only that they are consistent.
//!
//! The records do not show at which point in a hand the table changed. A table record is therefore checked after the
//! whole latest hand has been applied. The record passes if it would have been allowed either before or after that
//! hand's settlement.

use super::timing::{CLOCK_SET_BACK, Span};
use crate::engine::{
    Chips, LeaveCause, Micros, Occupant, Opening, PlayerId, Seat, Table, TableEvent, TableSettings, TableState,
};
use crate::record::{Actor, Origin, TableRecord};

/// Checks that the table's rules allow its next record.
pub(crate) fn check_table_change(table: &Table, record: &TableRecord) -> Result<(), String> {
    let state = table.state();
    let hand = table.hand();
    let at = record.origin.at;
    // The latest hand may be missing, because an audit skips a damaged hand and continues.
    let has_hand = hand.number() + 1 == table.next_number();

    check_closure_allows(state, record)?;

    let seat_count = record.state.settings.seat_count;
    let last_occupied_seat = record.state.seats.iter().rfind(|(_, occupant)| occupant.is_some()).map(|(seat, _)| seat);
    match (&record.event, last_occupied_seat) {
        (TableEvent::SettingsChanged(_) | TableEvent::SeatTaken { .. }, Some(seat)) if seat.number() > seat_count => {
            Err(format!("somebody sits in seat {seat}, but the table has {seat_count} seats"))
        }
        (TableEvent::SettingsChanged(new), _) if new.stops() != state.settings.stops() => {
            check_clock_update(&state.settings, new)
        }
        (TableEvent::SeatTaken { player, chips, .. }, _) => check_buy_in(state, player, *chips, at),
        (TableEvent::ChipsAdded { seat, chips, .. }, _) => {
            check_max_buy_in(smallest_possible_stack(table, *seat, has_hand) + *chips, state.settings.max_buy_in)
        }
        (TableEvent::SeatLeft { seat, cause: LeaveCause::Idle, .. }, _) => check_idle_removal(state, *seat, at),
        (
            TableEvent::LeavesAfterHand { seat }
            | TableEvent::LeavesAfterPlay { seat, .. }
            | TableEvent::Removed { seat },
            _,
        ) if has_hand && hand.player(*seat).is_none() => {
            Err(format!("seat {seat} leaves after the hand, but it is not dealt in"))
        }
        (TableEvent::RakeCollected { chips }, _) if has_hand => {
            let rake = table.chips().rake;
            // The rake may have been collected before the latest hand added to it.
            let collects_all = *chips == rake || *chips + hand.rake_taken() == rake;
            if collects_all { Ok(()) } else { Err(format!("it collects {chips}, but the table has a rake of {rake}")) }
        }
        _ => Ok(()),
    }
}

/// Rejects a record that is not allowed because the table is closed or closing.
fn check_closure_allows(state: &TableState, record: &TableRecord) -> Result<(), String> {
    let is_barred_by_closure = match record.event {
        TableEvent::SettingsChanged(_)
        | TableEvent::SeatTaken { .. }
        | TableEvent::ChipsAdded { .. }
        | TableEvent::CutPledged { .. } => state.closed || state.closing,
        TableEvent::SatOut { sitting_out: false, .. } => state.closed,
        _ => false,
    };
    if is_barred_by_closure {
        return Err(format!("it has {}, but the table is closed", record.event.name()));
    }
    Ok(())
}

/// Returns the smaller of a seat's stacks before and after the latest hand, because chips may have been added to either
/// one. If that hand is missing, assumes an empty stack.
fn smallest_possible_stack(table: &Table, seat: Seat, has_hand: bool) -> Chips {
    let hand = table.hand();
    let stack_before_hand = hand.player(seat).map(|player| player.brought).or((!has_hand).then_some(Chips::ZERO));
    let current_stack = table.chips().seats[seat];
    stack_before_hand.map_or(current_stack, |before| before.min(current_stack))
}

fn check_clock_update(old: &TableSettings, new: &TableSettings) -> Result<(), String> {
    let (before, after) = (old.stops(), new.stops());
    if after.version <= before.version || after.paused_ms < before.paused_ms {
        return Err("its copy of the tournament's clock is not newer than the one before (R43)".to_owned());
    }
    if old.with_clock_stops(after) != *new {
        return Err("it copies the tournament's clock, but also changes another setting".to_owned());
    }
    Ok(())
}

fn check_buy_in(state: &TableState, player: &PlayerId, chips: Chips, at: Micros) -> Result<(), String> {
    let settings = &state.settings;
    if chips < settings.min_buy_in {
        return Err(format!("the stack is {chips}, but the minimum buy-in is {}", settings.min_buy_in));
    }
    let Some(left) = state.departures.iter().find(|left| left.player == *player) else {
        return check_max_buy_in(chips, settings.max_buy_in);
    };
    if chips < left.chips
        && Span::between(left.at, at).fired_before(Span::from_total_millis([settings.return_window_ms]))
    {
        return Err(format!("the stack is {chips}, but the player left with {} within the return window", left.chips));
    }
    check_max_buy_in(chips, settings.max_buy_in.map(|max| max.max(left.chips)))
}

fn check_max_buy_in(stack: Chips, max: Option<Chips>) -> Result<(), String> {
    let exceeded = max.filter(|max| stack > *max);
    exceeded.map_or(Ok(()), |max| Err(format!("the stack is at least {stack}, but the maximum buy-in is {max}")))
}

fn check_idle_removal(state: &TableState, seat: Seat, at: Micros) -> Result<(), String> {
    let since = state.seats[seat].as_ref().and_then(Occupant::idle_since);
    let took = Span::between(since.unwrap_or(at), at);
    let limit = Span::from_total_millis([state.settings.sit_out_limit_ms]);
    if took.is_short_of(limit) {
        return Err(format!("seat {seat} was freed after {took}, but sit_out_limit is {limit}. {CLOCK_SET_BACK}"));
    }
    Ok(())
}

/// Checks the conditions that a hand's `Opening` must meet regardless of its table.
pub(crate) fn check_opening(opening: &Opening) -> Result<(), &'static str> {
    let Opening { number, dealt_in, time_used, settings, level, .. } = opening;
    if *number == 0 || !dealt_in.is_sorted_by(|a, b| a.seat < b.seat) || !time_used.is_sorted_by(|a, b| a.0 < b.0) {
        return Err("hands are numbered from 1, and each list names its seats once and in order");
    }
    if level.is_some() && (settings.rules.rake.is_some() || settings.stakes.ante().is_zero()) {
        return Err("a hand of a tournament has an ante and no rake (R43, R45)");
    }
    Ok(())
}

/// Checks that a deal was allowed. `ended_at` is when the previous hand ended. `pause_ms` is the shortest `deal_after`
/// that the table has had since that hand began. The shortest value applies because in version 0.1.0 a timer could
/// still fire just after its setting had changed.
pub(crate) fn check_deal(
    table: &TableState,
    deal: &Origin,
    ended_at: Option<Micros>,
    pause_ms: Option<u32>,
) -> Result<(), String> {
    if table.closed {
        return Err("it is dealt at a closed table".to_owned());
    }
    if Actor::parse(&deal.actor) != Actor::Dealer {
        return Ok(());
    }
    if table.settings.is_paused() {
        return Err("the dealer dealt it unasked, but the tournament is paused (R43)".to_owned());
    }

    let pause =
        Span::from_total_millis([pause_ms.ok_or("the dealer dealt it unasked, but the table has no deal_after")?]);
    match ended_at.map(|ended_at| Span::between(ended_at, deal.at)) {
        Some(took) if took.fired_before(pause) => {
            Err(format!("the dealer dealt it after {took}, but deal_after is {pause}. {CLOCK_SET_BACK}"))
        }
        _ => Ok(()),
    }
}
