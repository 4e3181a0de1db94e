//! Replays a table from its records, and checks that its rules allow them and its deals.

use super::timing::{CLOCK_SET_BACK, Span};
use super::{InvalidRecord, PlayedHand, check_chain};
use crate::engine::{
    Chips, LeaveCause, Micros, Occupant, Opening, PlayerId, Seat, Stops, Table, TableEvent, TableSettings, TableState,
};
use crate::ledger::TableId;
use crate::record::{Actor, ChainedRecord, Origin, Stream, TableRecord, Tip};

/// A table that was rebuilt from its records.
#[derive(Clone, Debug)]
pub struct PlayedTable {
    /// The ID of the table.
    pub id: TableId,
    /// The table's settings, players, chips and latest hand.
    pub table: Table,
    /// The number and hash of the table's last record.
    pub tip: Tip,
}

impl PlayedTable {
    /// Verifies and decodes one table record. Each record holds the table's whole state, so earlier records are not
    /// needed. `previous` is the tip before the record.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record was modified, does not follow `previous`, or cannot be decoded.
    pub fn read(id: TableId, sealed: &ChainedRecord, previous: Tip) -> Result<TableRecord, InvalidRecord> {
        check_chain(sealed, &Stream::Table(id), previous)?;
        TableRecord::decode(&sealed.bytes).map_err(|why| InvalidRecord::unread(sealed.seq, &why))
    }

    /// Starts a replay from a table's first record, and returns the table and the decoded record.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not create the table.
    pub fn begin(id: TableId, first: &ChainedRecord) -> Result<(PlayedTable, TableRecord), InvalidRecord> {
        let record = PlayedTable::read(id, first, Tip::default())?;
        let table = Table::new(record.state.settings.with_clock_stops(Stops::default()), record.origin.at);
        if record.event != TableEvent::TableCreated || record.state != *table.state() {
            return Err(InvalidRecord::new(first.seq, &"it does not create the table"));
        }
        Ok((PlayedTable { id, table, tip: first.tip() }, record))
    }

    /// Applies the next record, and returns it decoded.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not follow from the earlier ones. The table must then be discarded.
    pub fn take(&mut self, sealed: &ChainedRecord) -> Result<TableRecord, InvalidRecord> {
        let record = PlayedTable::read(self.id, sealed, self.tip)?;
        self.table.apply(&record.event, record.origin.at).map_err(|why| InvalidRecord::new(sealed.seq, &why))?;
        if *self.table.state() != record.state {
            return Err(InvalidRecord::new(sealed.seq, &"the table in it is not the one that its event leads to"));
        }
        self.tip = sealed.tip();
        Ok(record)
    }

    /// Applies the table's next hand. The replay must have applied exactly those table records that precede the hand's
    /// deal.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the hand does not start from the table's current state.
    pub fn take_hand(&mut self, played: &PlayedHand) -> Result<(), InvalidRecord> {
        let first = crate::ledger::Seq(1);
        if (played.start.table, played.start.table_tip) != (self.id, self.tip) {
            return Err(InvalidRecord::new(first, &"it does not begin with the latest record of its table"));
        }
        if played.hand.opening().level != self.table.level_number(played.log.began_at) {
            return Err(InvalidRecord::new(first, &"it is not played at the level that held when it was dealt (R43)"));
        }
        self.table.take_hand(played.hand.clone()).map_err(|why| InvalidRecord::new(first, &why))
    }
}

// Checks that a table's rules allow its records and its deals. A replay alone checks only that they are consistent.
//
// The records do not show at which point in a hand the table changed. A table record is therefore checked after the
// whole latest hand has been applied. The record passes if it would have been allowed either before or after that
// hand's settlement.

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
