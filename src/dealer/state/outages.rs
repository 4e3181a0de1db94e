//! Tracks when this dealer or its database was unreachable, so that no player is timed out because of an outage (R40).

use std::sync::atomic::{AtomicI64, Ordering};

use lru::LruCache;
use parking_lot::Mutex;

use super::State;
use super::table::CachedTable;
use super::turn_fairness::{FairnessInputs, MAX_LAG, QueueWait, TurnFairness, assess_fairness};
use crate::dealer::error::DealerError;
use crate::engine::{Hand, PlayerId};
use crate::ledger::TableId;
use crate::record::Micros;

const MAX_TRACKED_DELAYS: usize = 100_000;

#[derive(Debug)]
pub(crate) struct Outages {
    latest: AtomicI64,
    last_tick: AtomicI64,
    /// When each player was last delayed by the dealer. A player is delayed if the dealer is too busy to accept their
    /// action, or is slow to start their turn.
    delays: Mutex<LruCache<(TableId, PlayerId), Micros>>,
}

impl Default for Outages {
    fn default() -> Outages {
        let delays = Mutex::new(LruCache::unbounded());
        Outages { latest: AtomicI64::new(i64::MIN), last_tick: AtomicI64::new(i64::MIN), delays }
    }
}

impl Outages {
    /// The longest time between two ticks of a healthy dealer, in microseconds.
    pub const TICK: i64 = 1_000_000;

    pub fn record_outage(&self, now: Micros) {
        self.latest.fetch_max(now.0, Ordering::Relaxed);
    }

    pub fn record_delay(&self, table: TableId, player: &PlayerId, at: Micros) {
        let mut delays = self.delays.lock();
        delays.put((table, player.clone()), at);
        if delays.len() > MAX_TRACKED_DELAYS {
            delays.pop_lru();
        }
    }

    fn last_delay(&self, table: TableId, hand: &Hand) -> Option<Micros> {
        let player = hand.player_id(hand.waits_for()?)?;
        self.delays.lock().peek(&(table, player.clone())).copied()
    }

    /// Records an outage if the last tick is too far from `now`. That means that the process was paused or has just
    /// started, or that the clock was changed.
    pub fn detect_clock_jump(&self, now: Micros) {
        let since = now.0.saturating_sub(self.last_tick.swap(now.0, Ordering::Relaxed));
        if !(-MAX_LAG..=Outages::TICK + MAX_LAG).contains(&since) {
            self.latest.store(now.0, Ordering::Relaxed);
        }
    }
}

impl State {
    /// Records an outage if `error` indicates one.
    pub fn record_if_outage(&self, error: &DealerError) {
        if error.is_outage() {
            self.outages.record_outage(self.now());
        }
    }

    /// Decides whether the current player has had a fair chance to act before `now`. A turn without a clock is always
    /// fair.
    pub fn turn_fairness(&self, table: &CachedTable, now: Micros, queued: QueueWait) -> TurnFairness {
        let (Some(hand), Some(clock)) = (table.latest_hand(), table.turn_clock(now)) else { return TurnFairness::Fair };
        assess_fairness(&FairnessInputs {
            turn_began: hand.moved_at,
            deadline: clock.deadline,
            was_restarted: hand.log.acted < hand.log.tip.seq,
            last_outage: Micros(self.outages.latest.load(Ordering::Relaxed)),
            last_delay: self.outages.last_delay(table.id, &hand).unwrap_or(Micros(i64::MIN)),
            database_started: Micros(table.epoch.0),
            queued,
            now,
        })
    }
}
