//! Checks who requested each record, and whether the dealer's automatic time-outs, sit-outs and deals were justified.
//!
//! A hand and its table have separate streams, and clocks can jump, so the records do not show exactly when during a
//! hand a player was away. A player counts as away if the table marked them as away at any point between that deal and
//! the next.

use super::marks::ConductMark;
use super::order::Order;
use super::rows::{PAGE, Rows};
use super::times::CLOCK_GAP;
use super::walk::Audit;
use super::{Finding, Place};
use crate::engine::{Event, Hand, Micros, Seat, SeatSet, Table, TableEvent, TableState};
use crate::ledger::TableId;
use crate::record::{HandRecord, Origin, Seq, TableRecord, WalletRecord};
use crate::replay::{
    CAME_BACK, CLOCK_SET_BACK, Mistimed, Timeline, check_change, check_command, check_deal, check_hand_actor,
    check_opening, check_table_actor, time_out_in,
};
use crate::store::{StoreError, StoredRecord, StoredTransfer};

/// Tracks the activity at a table since its latest deal.
#[derive(Default)]
pub(super) struct SinceDeal {
    /// The number of the latest hand.
    hand: u64,
    /// The timestamp of the hand's first record.
    began_at: Micros,
    /// The timestamp of the hand's latest record.
    moved_at: Option<Micros>,
    /// Whether one of the hand's records cannot be replayed.
    is_damaged: bool,
    /// The shortest `deal_after` setting since the deal.
    pause_ms: Option<u32>,
    away: SeatSet,
    connected: SeatSet,
    /// The seats that have missed two turns in a row.
    missed_turns: SeatSet,
    doubts: Vec<Doubt>,
    /// The latest timestamps seen. Unlike the other fields, this one carries over from one deal to the next.
    pub order: Order,
}

/// A time-out that is valid only if the table's records justify it.
struct Doubt {
    at: Place,
    seat: Seat,
    /// Whether the player had already missed two turns in a row before this time-out.
    has_missed_turns: bool,
    claim: Claim,
}

enum Claim {
    Away,
    /// The player still had time left. Version 0.1.0 wrote such a time-out if an absent player returned at that very
    /// moment.
    Early(Mistimed),
    /// The time-out is valid only if the player was connected, and so had no reconnect time.
    Connected(Mistimed),
}

impl SinceDeal {
    /// Returns the state that a later audit needs from a finished hand. Add any new field here, unless it is used only
    /// while that hand is checked.
    pub fn mark(&self) -> ConductMark {
        let micros = |time: Option<Micros>| time.map(|time| time.0);
        ConductMark {
            moved_at: micros(self.moved_at),
            pause_ms: self.pause_ms,
            missed_turns: self.missed_turns.iter().map(|seat| 1_u16 << seat.number()).sum(),
            hands_time: micros(self.order.hands.0),
            table_time: micros(self.order.table.0),
        }
    }

    pub fn at_mark(hand: u64, mark: ConductMark) -> SinceDeal {
        let [hands, table] = [mark.hands_time, mark.table_time].map(|time| Timeline(time.map(Micros)));
        SinceDeal {
            hand,
            moved_at: mark.moved_at.map(Micros),
            pause_ms: mark.pause_ms,
            missed_turns: Seat::all().filter(|seat| mark.missed_turns & (1 << seat.number()) != 0).collect(),
            order: Order { hands, table },
            // The earlier audit has already checked this hand's actions and time-outs, so these fields are not needed.
            began_at: Micros::default(),
            is_damaged: false,
            away: SeatSet::default(),
            connected: SeatSet::default(),
            doubts: Vec::new(),
        }
    }

    /// Records which players are away or connected in this table state, and its `deal_after` setting.
    pub fn see(&mut self, table: &TableState) {
        self.pause_ms = self.pause_ms.into_iter().chain(table.settings.deal_after_ms).min();
        for (seat, occupant) in table.seats.iter() {
            // Skip players who sat down after the deal, because their state cannot justify a time-out in this hand.
            let Some(occupant) = occupant.as_ref().filter(|it| it.first_hand <= self.hand) else { continue };
            if table.is_away(seat) {
                self.away.insert(seat);
            }
            if !occupant.disconnected {
                self.connected.insert(seat);
            }
        }
    }

    /// Updates the timestamps and missed turns after a hand record. Only the deal or a time-out can add missed turns.
    pub fn see_hand(&mut self, hand: &Hand, record: &HandRecord) {
        self.moved_at = Some(record.origin.at);
        if record.start.is_some() {
            self.began_at = record.origin.at;
        }
        if record.start.is_some() || time_out_in(record).is_some() {
            Seat::all().filter(|seat| hand.has_missed_turns(*seat)).for_each(|seat| self.missed_turns.insert(seat));
        }
    }

    /// Marks the hand as damaged, which means that the rest of it is unknown.
    pub const fn lose_hand(&mut self) {
        (self.is_damaged, self.moved_at) = (true, None);
    }

    /// Checks that the next hand's first record is a valid deal.
    pub fn check_deal(&self, table: &TableState, first: &HandRecord) -> Result<(), String> {
        if let Some(Event::HandOpened(opening)) = first.events.first() {
            check_opening(opening)?;
        }
        check_deal(table, &first.origin, self.moved_at, self.pause_ms)
    }

    /// Checks the command, actor and timing of the hand's next record.
    pub fn check_move(&mut self, at: &Place, hand: &Hand, record: &HandRecord) -> Result<(), String> {
        check_command(hand, &record.events)?;
        check_hand_actor(hand, record)?;
        let Some(moved_at) = self.moved_at else { return Ok(()) };
        let mistimed = |extra_ms| Mistimed::of(hand, [self.began_at, moved_at], record, extra_ms);
        if let Some((seat, is_away)) = time_out_in(record) {
            let early = |extra_ms| mistimed(extra_ms).filter(|it| matches!(it, Mistimed::TimeOut { .. }));
            let claim = is_away.then_some(Claim::Away).or_else(|| early(0).map(Claim::Early));
            let claim = claim.or_else(|| early(hand.opening().settings.clock.reconnect_ms).map(Claim::Connected));
            let has_missed_turns = hand.has_missed_turns(seat);
            self.doubts.extend(claim.map(|claim| Doubt { at: at.clone(), seat, has_missed_turns, claim }));
        }
        match mistimed(0) {
            Some(it @ (Mistimed::TimeBank { .. } | Mistimed::Settlement { .. } | Mistimed::Cuts { .. })) => {
                Err(format!("{it}. {CLOCK_SET_BACK}"))
            }
            _ => Ok(()),
        }
    }

    /// Checks the table's next record. `table` is `None` for the first record.
    pub fn check_change(&self, table: Option<&Table>, record: &TableRecord) -> Result<(), String> {
        check_table_actor(table.map_or(&record.state, Table::state), record)?;
        let Some(table) = table else { return Ok(()) };
        if let TableEvent::FoundAbsent { seat, hand } = record.event {
            let is_new =
                table.state().seats[seat].as_ref().is_some_and(|it| it.first_hand <= hand && it.absent_in < hand);
            if !(self.is_damaged || is_new && hand == self.hand && self.missed_turns.contains(seat)) {
                return Err(format!("it sits seat {seat} out for missed turns in hand {hand}, but that was not due"));
            }
        }
        check_change(table, record)
    }
}

/// Checks that a table record and the wallet record of its transfer come from the same request.
pub(super) fn check_same_request(record: &TableRecord, transfer: Option<&StoredTransfer>) -> Result<(), String> {
    let Some(transfer) = transfer else { return Ok(()) };
    // Skip an unreadable record, because the wallet check reports it.
    let Ok(WalletRecord { origin, transfer, .. }) = WalletRecord::decode(&transfer.stored.record.bytes) else {
        return Ok(());
    };
    if transfer.reference.is_some() {
        return Err("its transfer has a reference, but only a deposit or a withdrawal can".to_owned());
    }
    let is_same = origin.at.0.abs_diff(record.origin.at.0) <= CLOCK_GAP
        && Origin { at: record.origin.at, ..origin } == record.origin;
    if is_same { Ok(()) } else { Err("the record of its transfer names another request or time".to_owned()) }
}

impl Audit<'_> {
    /// Resets `since` for the next hand, and returns the state collected since the previous deal.
    pub(super) fn next_deal(&mut self, since: &mut SinceDeal, hand: u64, table: Option<&TableState>) -> SinceDeal {
        self.judge_time_outs(since);
        let before = std::mem::replace(since, SinceDeal { hand, order: since.order, ..SinceDeal::default() });
        if let Some(table) = table {
            since.see(table);
        }
        before
    }

    /// Reads the table records after `seq`. The latest hand was read after its table's row, so newer records may
    /// justify its time-outs.
    pub(super) async fn see_newer_records(
        &mut self,
        since: &mut SinceDeal,
        table: TableId,
        seq: Seq,
    ) -> Result<(), StoreError> {
        let (store, at, number) = (self.store, Place::table(table), |stored: &StoredRecord| stored.record.seq.0);
        let mut newer = Rows::new(seq.0, PAGE, number, |after, limit| store.table_records(table, Seq(after), limit));
        while !since.doubts.is_empty()
            && let Some(stored) = self.next(&at, &mut newer, |_| true).await?
        {
            if let Ok(record) = TableRecord::decode(&stored.record.bytes) {
                since.see(&record.state);
            }
        }
        Ok(())
    }

    /// Reports the time-outs that the table's records do not justify. Call this after reading all table records up to
    /// the next deal.
    pub(super) fn judge_time_outs(&mut self, since: &mut SinceDeal) {
        for Doubt { at, seat, has_missed_turns, claim } in std::mem::take(&mut since.doubts) {
            let what = match (claim, has_missed_turns || since.away.contains(seat)) {
                (Claim::Away, false) => format!("seat {seat} was timed out as away"),
                (Claim::Early(early), false) => early.to_string(),
                (Claim::Connected(early), false) if !since.connected.contains(seat) => {
                    format!("{early} with the reconnect time")
                }
                (Claim::Early(early), true) => {
                    self.warn(&at, &format!("{early}. The player was away in this hand. {CAME_BACK}"));
                    continue;
                }
                (Claim::Away | Claim::Connected(_), _) => continue,
            };
            self.find(Finding::Replay { at, what: format!("{what}. By the records, the player was not away") });
        }
    }
}
