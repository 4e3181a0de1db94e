//! Tracks the hands of a table that are still hidden from spectators. All readers of the table share this backlog, so
//! they do not each load those hands from the store.

use std::collections::VecDeque;

use super::State;
use super::table::{BorrowedHand, CachedTable};
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::engine::{Chips, DealtIn, Micros, Now, PerSeat};
use crate::record::{Seq, TableRecord};
use crate::store::Epoch;

/// The maximum `spectator_delay`.
pub(crate) const MAX_DELAY_MS: u32 = 60 * 60 * 1000;

/// The number of table records to read per page.
const PAGE_SIZE: u64 = 100;

/// Returns how much longer a record with timestamp `at` stays hidden, in microseconds.
///
/// If the system clock is set back, recent records can be delayed a second time.
pub(crate) fn remaining_delay(now: Now, at: Micros, delay_ms: u32) -> i64 {
    let delay = i64::from(delay_ms) * 1000;
    delay.saturating_sub(now.elapsed_since(at)).clamp(0, delay)
}

/// The point from which a table's history is hidden from spectators.
pub(crate) struct HiddenHistory {
    /// The first hand with a record that is still hidden. All later hands are hidden entirely.
    pub hand: u64,
    /// The players' stacks before that hand.
    pub chips: PerSeat<Chips>,
}

#[derive(Debug, Default)]
pub(crate) struct SpectatorBacklog {
    /// The epoch in which the backlog was read. After a failover, different hands can have the same numbers.
    epoch: Epoch,
    /// The longest delay that a hidden hand can have, according to the table records up to `read_up_to`. It bounds the
    /// search for hidden hands.
    max_delay_ms: u32,
    read_up_to: Seq,
    /// Every hand up to this number is either in `hidden` or already visible to spectators.
    known_up_to: u64,
    /// The hidden hands, oldest first and without gaps.
    hidden: VecDeque<HandSummary>,
    /// The hand number and sequence number of the last record known to be visible to spectators. This never decreases,
    /// even if the clock is set back.
    released: (u64, Seq),
}

#[derive(Debug)]
struct HandSummary {
    number: u64,
    /// The sequence number of the hand's last record.
    last_seq: Seq,
    /// The timestamp of the hand's last record.
    last_at: Micros,
    delay_ms: u32,
    dealt_in: Vec<DealtIn>,
}

impl HandSummary {
    fn from_hand(hand: BorrowedHand<'_>) -> HandSummary {
        let opening = hand.opening();
        let delay_ms = opening.settings.spectator_delay_ms;
        let dealt_in = opening.dealt_in.clone();
        HandSummary { number: hand.number(), last_seq: hand.log.tip.seq, last_at: hand.log.at, delay_ms, dealt_in }
    }

    /// Corrects `last_at` if it comes from a clock that was ahead.
    fn cap_future_timestamp(&mut self, now: Now, ended_by: Option<Micros>) {
        if now.is_in_future(self.last_at)
            && let Some(ended_by) = ended_by
        {
            self.last_at = self.last_at.min(ended_by);
        }
    }

    fn remaining_delay(&self, now: Now) -> i64 {
        remaining_delay(now, self.last_at, self.delay_ms)
    }
}

impl SpectatorBacklog {
    /// Whether it is certain that no spectator delay hides any hand up to this snapshot. The backlog need not have read
    /// the table's last record, because the snapshot contains that record's settings.
    fn has_no_delayed_hands(&self, table: &CachedTable) -> bool {
        let is_read = self.epoch == table.epoch && table.tip.seq <= self.read_up_to.next();
        is_read && self.max_delay_ms == 0 && current_max_delay_ms(table) == 0
    }

    /// Adds the hidden hands that precede this snapshot's latest hand, and drops the hands whose delay has passed.
    async fn update_hidden_hands(&mut self, state: &State, table: &CachedTable, now: Now) -> Result<(), DealerError> {
        if self.epoch != table.epoch {
            *self = SpectatorBacklog { epoch: table.epoch, ..SpectatorBacklog::default() };
        }
        self.refresh_max_delay(state, table, now).await?;

        let latest_number = table.table.next_number().saturating_sub(1);
        let before_latest = latest_number.saturating_sub(1);
        if self.max_delay_ms > 0 {
            let newest_first = self.read_recent_hands(state, table, before_latest, now).await?;
            self.hidden.extend(newest_first.into_iter().rev());
        }
        self.known_up_to = self.known_up_to.max(before_latest);

        while self.hidden.front().is_some_and(|first| self.is_released(first, now)) {
            self.hidden.pop_front();
        }
        Ok(())
    }

    /// Reads the unknown hands backwards from `before_latest`, until one is too old for any delay to hide it.
    async fn read_recent_hands(
        &self,
        state: &State,
        table: &CachedTable,
        before_latest: u64,
        now: Now,
    ) -> Result<Vec<HandSummary>, DealerError> {
        let mut newest_first = Vec::new();
        // Each hand must have ended by the time that the hand after it began.
        let mut ended_by = table.latest_hand().map(|latest| latest.log.began_at);

        for number in (self.known_up_to + 1..=before_latest).rev() {
            let hand = match state.load_hand_by_number(table.id, number).await {
                Err(DealerError::HandArchived { .. }) => break,
                hand => hand?,
            };

            let mut summary = HandSummary::from_hand(hand.as_borrowed());
            summary.cap_future_timestamp(now, ended_by);
            if remaining_delay(now, summary.last_at, self.max_delay_ms) == 0 {
                break;
            }

            let began_at = hand.as_borrowed().log.began_at.min(summary.last_at);
            ended_by = Some(began_at);
            newest_first.push(summary);
        }
        Ok(newest_first)
    }

    fn is_released(&self, hand: &HandSummary, now: Now) -> bool {
        (hand.number, hand.last_seq) <= self.released || hand.remaining_delay(now) == 0
    }

    /// Updates `max_delay_ms` from the table's records. Reads backwards, and stops at records older than
    /// `MAX_DELAY_MS`.
    async fn refresh_max_delay(&mut self, state: &State, table: &CachedTable, now: Now) -> Result<(), DealerError> {
        self.max_delay_ms = self.max_delay_ms.max(current_max_delay_ms(table));

        let mut last = table.tip.seq.0.saturating_sub(1);
        while last > self.read_up_to.0 {
            let after = last.saturating_sub(PAGE_SIZE).max(self.read_up_to.0);
            let limit = u32::try_from(last - after).unwrap_or(u32::MAX);
            let mut is_old = false;
            for stored in state.store.table_records(table.id, Seq(after), limit).await? {
                let record = TableRecord::decode(&stored.record.bytes).ok();
                is_old |= record.as_ref().is_some_and(|it| remaining_delay(now, it.origin.at, MAX_DELAY_MS) == 0);
                let delay_ms = record.map_or(MAX_DELAY_MS, |it| it.state.settings.hand.spectator_delay_ms);
                self.max_delay_ms = self.max_delay_ms.max(delay_ms);
            }
            last = if is_old { 0 } else { after };
        }

        self.read_up_to = self.read_up_to.max(table.tip.seq);
        Ok(())
    }
}

/// Returns the spectator delay of the latest hand or of the next hand, whichever is longer.
fn current_max_delay_ms(table: &CachedTable) -> u32 {
    table.table.settings().spectator_delay_ms.max(table.table.hand().opening().settings.spectator_delay_ms)
}

impl State {
    /// Whether the cache alone shows that spectators may see this whole snapshot. Does not read from the store.
    pub fn is_known_public_from_cache(&self, table: &CachedTable) -> bool {
        let slot = self.cache.slot(table.id);
        let Ok(mut backlog) = slot.backlog.try_lock() else { return false };
        let is_without_delay = backlog.has_no_delayed_hands(table);
        if is_without_delay {
            backlog.read_up_to = backlog.read_up_to.max(table.tip.seq);
        }
        is_without_delay
    }

    /// Returns the hidden part of this snapshot, or `None` if spectators may see all of it.
    pub async fn hidden_history(&self, table: &CachedTable) -> Result<Option<HiddenHistory>, DealerError> {
        let Some(latest_hand) = table.latest_hand() else { return Ok(None) };
        if self.is_known_public_from_cache(table) {
            return Ok(None);
        }

        let slot = self.cache.slot(table.id);
        let mut backlog = lock_with_timeout(&slot.backlog).await?;
        let now = self.now_for_comparison();
        let latest = HandSummary::from_hand(latest_hand);
        backlog.update_hidden_hands(self, table, now).await?;

        // The snapshot may be older than the backlog, so ignore any later hands.
        let earlier_hidden_count = backlog.hidden.partition_point(|hand| hand.number < latest.number);
        if earlier_hidden_count == 0 && backlog.is_released(&latest, now) {
            // Remember the release, so that the record stays visible even if the clock is set back.
            let latest_record = (latest.number, latest.last_seq);
            backlog.released = backlog.released.max(latest_record);
            return Ok(None);
        }

        // The current stacks would reveal the results of hidden hands. Rewind them hand by hand, newest first, so that
        // each player ends up with the stack that they brought to their oldest hidden hand.
        let mut history = HiddenHistory { hand: latest.number, chips: table.table.chips().seats };
        for hand in backlog.hidden.range(..earlier_hidden_count).chain([&latest]).rev() {
            history.hand = hand.number;
            for dealt_in in &hand.dealt_in {
                // Match players by ID, because they may have changed seats.
                if let Some(seat) = table.table.seat_of(&dealt_in.player) {
                    history.chips[seat] = dealt_in.stack;
                }
            }
        }
        Ok(Some(history))
    }

    /// Returns the time until spectators may see all hands before `hand`, in microseconds.
    pub async fn delay_left_for_earlier_hands(&self, table: &CachedTable, hand: u64) -> Result<i64, DealerError> {
        if self.hidden_history(table).await?.is_none_or(|hidden| hidden.hand >= hand) {
            return Ok(0);
        }
        let slot = self.cache.slot(table.id);
        let mut backlog = lock_with_timeout(&slot.backlog).await?;
        let now = self.now_for_comparison();
        let latest = table.latest_hand().map(HandSummary::from_hand);
        // Update again, because the cache may have evicted the slot in the meantime.
        backlog.update_hidden_hands(self, table, now).await?;
        let earlier = backlog.hidden.iter().chain(&latest).filter(|earlier| earlier.number < hand);
        Ok(earlier.map(|earlier| earlier.remaining_delay(now)).max().unwrap_or(0))
    }
}
