//! Tracks the hands of a table that are still hidden from spectators. All readers of the table share this backlog, so
//! each hand is read from the store only once.

use std::collections::VecDeque;

use super::State;
use super::table::{CachedTable, HandAt};
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock;
use crate::engine::{Chips, DealtIn, Micros, Now, PerSeat};
use crate::record::{Seq, TableRecord};
use crate::store::Epoch;

/// The maximum `spectator_delay`.
pub(crate) const MAX_DELAY_MS: u32 = 60 * 60 * 1000;

/// The number of table records to read per page.
const PAGE: u64 = 100;

/// Returns how much longer a record with timestamp `at` stays hidden, in microseconds.
pub(crate) fn time_left(now: Now, at: Micros, delay_ms: u32) -> i64 {
    let delay = i64::from(delay_ms) * 1000;
    delay.saturating_sub(now.since(at)).clamp(0, delay)
}

/// The point from which a table's history is hidden from spectators.
pub(crate) struct Hidden {
    /// The first hand that has a hidden record. All later hands are hidden entirely.
    pub hand: u64,
    /// The players' stacks before that hand.
    pub chips: PerSeat<Chips>,
}

#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// The epoch in which the backlog was read. After a failover, different hands can have the same numbers.
    epoch: Epoch,
    /// The longest delay that a hidden hand can have, according to the table records up to `read`. It bounds the search
    /// for hidden hands.
    longest_ms: u32,
    read: Seq,
    /// Every hand up to this number is either in `hidden` or released.
    known: u64,
    /// The hidden hands, oldest first and without gaps.
    hidden: VecDeque<Summary>,
    /// The hand number and sequence number of the last record known to be released. This never decreases, even if the
    /// clock is set back.
    released: (u64, Seq),
}

#[derive(Debug)]
struct Summary {
    number: u64,
    last: (Seq, Micros),
    delay_ms: u32,
    dealt_in: Vec<DealtIn>,
}

impl Summary {
    fn of(hand: HandAt<'_>) -> Summary {
        let opening = hand.opening();
        let (delay_ms, dealt_in) = (opening.settings.spectator_delay_ms, opening.dealt_in.clone());
        Summary { number: hand.number(), last: (hand.log.tip.seq, hand.log.at), delay_ms, dealt_in }
    }

    fn time_left(&self, now: Now) -> i64 {
        time_left(now, self.last.1, self.delay_ms)
    }
}

impl Backlog {
    /// Whether no hand up to this snapshot can have a delay. The snapshot itself supplies the settings of its last
    /// record.
    fn is_without_delay(&self, table: &CachedTable) -> bool {
        let is_read = self.epoch == table.epoch && table.tip.seq <= self.read.next();
        is_read && self.longest_ms == 0 && longest_ms(table) == 0
    }

    /// Adds the hidden hands that precede this snapshot's latest hand, and drops the hands that have been released.
    async fn update(&mut self, state: &State, table: &CachedTable, now: Now) -> Result<(), DealerError> {
        if self.epoch != table.epoch {
            *self = Backlog { epoch: table.epoch, ..Backlog::default() };
        }
        self.read_delays(state, table, now).await?;
        let before_latest = table.table.next_number().saturating_sub(2);
        let mut new = Vec::new();
        // A hand cannot end after the next one begins. Use that to correct timestamps from a clock that was ahead.
        let mut next_began = table.latest().map_or(Micros(i64::MAX), |latest| latest.log.began_at);
        for number in (self.known + 1..=before_latest).rev().take_while(|_| self.longest_ms > 0) {
            let hand = match state.load_hand_number(table.id, number).await {
                Err(DealerError::HandArchived { .. }) => break,
                hand => hand?,
            };
            let mut summary = Summary::of(hand.get());
            if now.is_in_future(summary.last.1) {
                summary.last.1 = summary.last.1.min(next_began);
            }
            if time_left(now, summary.last.1, self.longest_ms) == 0 {
                break;
            }
            next_began = hand.get().log.began_at.min(summary.last.1);
            new.push(summary);
        }
        self.hidden.extend(new.into_iter().rev());
        self.known = self.known.max(before_latest);
        while self.hidden.front().is_some_and(|first| self.is_released(first, now)) {
            self.hidden.pop_front();
        }
        Ok(())
    }

    fn is_released(&self, hand: &Summary, now: Now) -> bool {
        (hand.number, hand.last.0) <= self.released || hand.time_left(now) == 0
    }

    /// Updates `longest_ms` by reading the table's records backwards, until they are too old to matter.
    async fn read_delays(&mut self, state: &State, table: &CachedTable, now: Now) -> Result<(), DealerError> {
        self.longest_ms = self.longest_ms.max(longest_ms(table));
        let mut last = table.tip.seq.0.saturating_sub(1);
        while last > self.read.0 {
            let after = last.saturating_sub(PAGE).max(self.read.0);
            let limit = u32::try_from(last - after).unwrap_or(u32::MAX);
            let mut is_old = false;
            for stored in state.store.table_records(table.id, Seq(after), limit).await? {
                let record = TableRecord::decode(&stored.record.bytes).ok();
                is_old |= record.as_ref().is_some_and(|it| time_left(now, it.origin.at, MAX_DELAY_MS) == 0);
                let delay_ms = record.map_or(MAX_DELAY_MS, |it| it.state.settings.hand.spectator_delay_ms);
                self.longest_ms = self.longest_ms.max(delay_ms);
            }
            last = if is_old { 0 } else { after };
        }
        self.read = self.read.max(table.tip.seq);
        Ok(())
    }
}

/// Returns the spectator delay of the latest hand or of the next hand, whichever is longer.
fn longest_ms(table: &CachedTable) -> u32 {
    table.table.settings().spectator_delay_ms.max(table.table.hand().opening().settings.spectator_delay_ms)
}

impl State {
    /// Whether spectators are known to be allowed to see this whole snapshot. Does not read from the store.
    pub fn hides_nothing(&self, table: &CachedTable) -> bool {
        let slot = self.cache.slot(table.id);
        let Ok(mut backlog) = slot.backlog.try_lock() else { return false };
        let is_without_delay = backlog.is_without_delay(table);
        if is_without_delay {
            backlog.read = backlog.read.max(table.tip.seq);
        }
        is_without_delay
    }

    /// Returns the hidden part of this snapshot, or `None` if spectators may see all of it.
    pub async fn hidden(&self, table: &CachedTable) -> Result<Option<Hidden>, DealerError> {
        let Some(latest) = table.latest().filter(|_| !self.hides_nothing(table)) else { return Ok(None) };
        let slot = self.cache.slot(table.id);
        let mut backlog = lock(&slot.backlog).await?;
        let (now, latest) = (self.present(), Summary::of(latest));
        backlog.update(self, table, now).await?;
        // The snapshot may be older than the backlog, so ignore any later hands.
        let earlier = backlog.hidden.partition_point(|hand| hand.number < latest.number);
        if earlier == 0 && backlog.is_released(&latest, now) {
            backlog.released = backlog.released.max((latest.number, latest.last.0));
            return Ok(None);
        }
        let mut hidden = Hidden { hand: latest.number, chips: table.table.chips().seats };
        // Go from the newest hand to the oldest, and match players by ID, because they may have changed seats.
        for hand in backlog.hidden.range(..earlier).chain([&latest]).rev() {
            hidden.hand = hand.number;
            for dealt in &hand.dealt_in {
                if let Some(seat) = table.table.seat_of(&dealt.player) {
                    hidden.chips[seat] = dealt.stack;
                }
            }
        }
        Ok(Some(hidden))
    }

    /// Returns the time until all hands before `hand` are released, in microseconds.
    pub async fn hidden_before(&self, table: &CachedTable, hand: u64) -> Result<i64, DealerError> {
        if self.hidden(table).await?.is_none_or(|hidden| hidden.hand >= hand) {
            return Ok(0);
        }
        let slot = self.cache.slot(table.id);
        let mut backlog = lock(&slot.backlog).await?;
        let (now, latest) = (self.present(), table.latest().map(Summary::of));
        // Update again, because the cache may have evicted the slot in the meantime.
        backlog.update(self, table, now).await?;
        let earlier = backlog.hidden.iter().chain(&latest).filter(|earlier| earlier.number < hand);
        Ok(earlier.map(|earlier| earlier.time_left(now)).max().unwrap_or(0))
    }
}
