//! Checks who requested each record, and whether the dealer's automatic time-outs, sit-outs and deals were justified.
//!
//! A hand and its table have separate streams, and clocks can jump, so the records do not show exactly when a player
//! was away during a hand. A player therefore counts as away for the whole hand if the table marked them as away at any
//! time between that hand's deal and the next deal.

use crate::audit::context::{Findings, Inputs, PAGE, Rows};
use crate::audit::data::{ConductBaseline, Finding, FindingLocation, WarningKind};
use crate::engine::{Event, Hand, Micros, Seat, SeatSet, Table, TableEvent, TableState};
use crate::ledger::TableId;
use crate::record::{HandRecord, Seq, TableRecord};
use crate::replay::{
    CLOCK_SET_BACK, PLAYER_CAME_BACK, TimingAnomaly, check_deal, check_hand_actor, check_is_single_command,
    check_opening, check_table_actor, check_table_change, find_time_out,
};
use crate::store::{StoreError, StoredRecord};

/// Tracks the activity at a table since its latest deal.
#[derive(Default)]
pub struct ActivitySinceDeal {
    /// The number of the latest hand.
    hand: u64,
    /// The timestamp of the hand's first record.
    began_at: Micros,
    /// The timestamp of the hand's latest record.
    last_record_at: Option<Micros>,
    /// Whether one of the hand's records cannot be replayed.
    is_damaged: bool,
    /// The shortest `deal_after` setting since the deal.
    pause_ms: Option<u32>,
    away: SeatSet,
    connected: SeatSet,
    /// The seats that have missed two turns in a row.
    missed_turns: SeatSet,
    suspect_timeouts: Vec<SuspectTimeout>,
}

/// A time-out that is valid only if the table's records justify it.
struct SuspectTimeout {
    at: FindingLocation,
    seat: Seat,
    /// Whether the player had already missed two turns in a row before this time-out.
    has_missed_turns: bool,
    kind: TimeoutKind,
}

enum TimeoutKind {
    Away,
    /// The player was timed out with time left. Version 0.1.0 wrote such a time-out if an absent player returned just
    /// as they were being timed out.
    Early(TimingAnomaly),
    /// The time-out left the player no extra time to reconnect, so it is valid only if the player was connected or
    /// away.
    Connected(TimingAnomaly),
}

impl ActivitySinceDeal {
    /// Returns the state that the next incremental audit needs in order to resume after this finished hand. A new field
    /// of this struct must be saved here too, unless it is needed only while the hand itself is checked.
    pub fn to_baseline(&self) -> ConductBaseline {
        ConductBaseline {
            moved_at: self.last_record_at.map(|time| time.0),
            pause_ms: self.pause_ms,
            missed_turns: self.missed_turns.iter().map(|seat| 1_u16 << seat.number()).sum(),
            ..ConductBaseline::default()
        }
    }

    pub fn from_baseline(hand: u64, baseline: ConductBaseline) -> ActivitySinceDeal {
        ActivitySinceDeal {
            hand,
            last_record_at: baseline.moved_at.map(Micros),
            pause_ms: baseline.pause_ms,
            missed_turns: Seat::all().filter(|seat| baseline.missed_turns & (1 << seat.number()) != 0).collect(),
            // The earlier audit has already checked this hand's actions and time-outs, so these fields are not needed.
            began_at: Micros::default(),
            is_damaged: false,
            away: SeatSet::default(),
            connected: SeatSet::default(),
            suspect_timeouts: Vec::new(),
        }
    }

    /// Notes which players are away or connected in `table`, and keeps the shortest `deal_after` setting seen.
    pub fn observe_table(&mut self, table: &TableState) {
        self.pause_ms = self.pause_ms.into_iter().chain(table.settings.deal_after_ms).min();
        for (seat, occupant) in table.seats.iter() {
            // Skip players who sat down after the deal, because their state cannot justify a time-out in this hand.
            let Some(occupant) = occupant.as_ref().filter(|seated| seated.first_hand <= self.hand) else { continue };
            if table.is_away(seat) {
                self.away.insert(seat);
            }
            if !occupant.disconnected {
                self.connected.insert(seat);
            }
        }
    }

    /// Updates the timestamps and missed turns after a hand record. Only the deal or a time-out can add missed turns.
    pub fn observe_hand_record(&mut self, hand: &Hand, record: &HandRecord) {
        self.last_record_at = Some(record.origin.at);
        if record.start.is_some() {
            self.began_at = record.origin.at;
        }
        if record.start.is_some() || find_time_out(record).is_some() {
            Seat::all().filter(|seat| hand.has_missed_turns(*seat)).for_each(|seat| self.missed_turns.insert(seat));
        }
    }

    /// Notes that one of the hand's records cannot be replayed, so the rest of the hand is unknown.
    pub const fn set_damaged(&mut self) {
        (self.is_damaged, self.last_record_at) = (true, None);
    }

    /// Checks that the next hand's first record is a valid deal.
    pub fn check_deal(&self, table: &TableState, first: &HandRecord) -> Result<(), String> {
        if let Some(Event::HandOpened(opening)) = first.events.first() {
            check_opening(opening)?;
        }
        check_deal(table, &first.origin, self.last_record_at, self.pause_ms)
    }

    /// Checks the command, actor and timing of the hand's next record.
    pub fn check_hand_record(&mut self, at: &FindingLocation, hand: &Hand, record: &HandRecord) -> Result<(), String> {
        check_is_single_command(hand, &record.events)?;
        check_hand_actor(hand, record)?;

        let Some(last_record_at) = self.last_record_at else { return Ok(()) };
        let hand_times = [self.began_at, last_record_at];

        // Only the table's records can justify a suspect time-out, so save it for `check_suspect_timeouts`.
        if let Some((seat, is_away)) = find_time_out(record) {
            let suspect_kind = classify_suspect_timeout(hand, hand_times, record, is_away);
            let has_missed_turns = hand.has_missed_turns(seat);
            self.suspect_timeouts.extend(suspect_kind.map(|kind| SuspectTimeout {
                at: at.clone(),
                seat,
                has_missed_turns,
                kind,
            }));
        }

        match TimingAnomaly::detect_in_record(hand, hand_times, record, 0) {
            Some(
                anomaly @ (TimingAnomaly::TimeBank { .. }
                | TimingAnomaly::Settlement { .. }
                | TimingAnomaly::Cuts { .. }),
            ) => Err(format!("{anomaly}. {CLOCK_SET_BACK}")),
            _ => Ok(()),
        }
    }

    /// Checks the table's next record. `table` is `None` for the first record.
    pub fn check_table_record(&self, table: Option<&Table>, record: &TableRecord) -> Result<(), String> {
        check_table_actor(table.map_or(&record.state, Table::state), record)?;
        let Some(table) = table else { return Ok(()) };
        if let TableEvent::FoundAbsent { seat, hand } = record.event {
            let is_new = table.state().seats[seat]
                .as_ref()
                .is_some_and(|seated| seated.first_hand <= hand && seated.absent_in < hand);
            if !(self.is_damaged || is_new && hand == self.hand && self.missed_turns.contains(seat)) {
                return Err(format!("it sits seat {seat} out for missed turns in hand {hand}, but that was not due"));
            }
        }
        check_table_change(table, record)
    }
}

/// Resets `activity` for the next hand, and returns the state collected since the previous deal.
pub fn begin_next_hand(
    findings: &mut Findings,
    activity: &mut ActivitySinceDeal,
    hand: u64,
    table: Option<&TableState>,
) -> ActivitySinceDeal {
    check_suspect_timeouts(findings, activity);
    let before = std::mem::replace(activity, ActivitySinceDeal { hand, ..ActivitySinceDeal::default() });
    if let Some(table) = table {
        activity.observe_table(table);
    }
    before
}

/// Reads the table's records after `seq`, because they may justify time-outs in the latest hand. That hand was read
/// after the table's row, so its time-outs can depend on records that the row does not cover.
pub async fn observe_newer_records(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    activity: &mut ActivitySinceDeal,
    table: TableId,
    seq: Seq,
) -> Result<(), StoreError> {
    let store = inputs.store;
    let at = FindingLocation::table(table);
    let number = |stored: &StoredRecord| stored.record.seq.0;
    let mut newer = Rows::new(seq.0, PAGE, number, |after, limit| store.table_records(table, Seq(after), limit));

    while !activity.suspect_timeouts.is_empty()
        && let Some(stored) = newer.next_row(findings, &at, |_| true).await?
    {
        if let Ok(record) = TableRecord::decode(&stored.record.bytes) {
            activity.observe_table(&record.state);
        }
    }
    Ok(())
}

/// Reports the time-outs that the table's records do not justify. Call this after reading all table records up to
/// the next deal.
pub fn check_suspect_timeouts(findings: &mut Findings, activity: &mut ActivitySinceDeal) {
    for SuspectTimeout { at, seat, has_missed_turns, kind } in std::mem::take(&mut activity.suspect_timeouts) {
        let what = match (kind, has_missed_turns || activity.away.contains(seat)) {
            (TimeoutKind::Away, false) => format!("seat {seat} was timed out as away"),
            (TimeoutKind::Early(early), false) => early.to_string(),
            (TimeoutKind::Connected(early), false) if !activity.connected.contains(seat) => {
                format!("{early} with the reconnect time")
            }
            (TimeoutKind::Early(early), true) => {
                let what = format!("{early}. The player was away in this hand. {PLAYER_CAME_BACK}");
                findings.warn(WarningKind::EarlyTimeout, &at, &what);
                continue;
            }
            (TimeoutKind::Away | TimeoutKind::Connected(_), _) => continue,
        };
        findings.add(Finding::Replay { at, what: format!("{what}. By the records, the player was not away") });
    }
}

/// Returns why the time-out in `record` needs a justification, if it does. `hand_times` holds the times of the hand's
/// first and latest records.
fn classify_suspect_timeout(
    hand: &Hand,
    hand_times: [Micros; 2],
    record: &HandRecord,
    is_away: bool,
) -> Option<TimeoutKind> {
    let detect_early_timeout = |extra_ms| {
        TimingAnomaly::detect_in_record(hand, hand_times, record, extra_ms)
            .filter(|anomaly| matches!(anomaly, TimingAnomaly::TimeOut { .. }))
    };
    let reconnect_ms = hand.opening().settings.clock.reconnect_ms;
    is_away
        .then_some(TimeoutKind::Away)
        .or_else(|| detect_early_timeout(0).map(TimeoutKind::Early))
        .or_else(|| detect_early_timeout(reconnect_ms).map(TimeoutKind::Connected))
}

/// Checks the conduct in a hand's first record. The deal is judged by `previous_activity`, which led up to it.
pub fn check_first_record_conduct(
    at: &FindingLocation,
    record: &HandRecord,
    table: Option<&TableState>,
    previous_activity: &ActivitySinceDeal,
    activity: &mut ActivitySinceDeal,
) -> Result<(), String> {
    let deal_result = table.map_or(Ok(()), |table| previous_activity.check_deal(table, record));
    activity.check_hand_record(at, &Hand::default(), record).and(deal_result)
}
