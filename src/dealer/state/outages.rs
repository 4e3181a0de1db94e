//! Tracks when this dealer or its database was unreachable, so that no player is timed out because of an outage (R40).
//!
//! The dealer that holds a turn's timer may write nothing during that turn, while another dealer fails the player's
//! call. So it waits for a beat of the store's heartbeat each second, and for one more before it ends the turn.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use lru::LruCache;
use parking_lot::Mutex;

use super::State;
use super::table::CachedTable;
use super::turn_fairness::{FairnessInputs, MAX_LAG, QueueWait, TurnFairness, assess_fairness, name_unfairness};
use crate::dealer::error::DealerError;
use crate::engine::{Hand, PlayerId};
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::StoreError;

const MAX_TRACKED_DELAYS: usize = 100_000;

/// A longer wait for a beat counts as an outage. With one beat a second, that detects every stall of two seconds, which
/// is how long an action waits in the store's queue before it fails.
const MAX_BEAT_WAIT: Duration = Duration::from_secs(1);

/// The round trips that do not count as waiting: a status and a commit, for the beat in progress and for the next.
const BEAT_ROUND_TRIPS: u32 = 4;

#[derive(Debug)]
pub(crate) struct Outages {
    latest: AtomicI64,
    first_tick: OnceLock<Micros>,
    last_tick: AtomicI64,
    last_jump: AtomicI64,
    /// When each player was last delayed by the dealer. A player is delayed if the dealer is too busy to accept their
    /// action, or is slow to start their turn.
    delays: Mutex<LruCache<(TableId, PlayerId), Micros>>,
    polls: Mutex<Polls>,
}

#[derive(Debug, Default)]
struct Polls {
    /// When this dealer asked for the latest beat that succeeded.
    last_beat: Option<Micros>,
    /// The time of the previous poll, if it asked for no beat because this dealer held no turn's timer.
    skipped_at: Option<Micros>,
    /// The time of the latest skipped poll after which the next one was skipped too. A single one does not count,
    /// because a turn has no timer until its first commit returns.
    unwatched_at: Option<Micros>,
}

fn to_micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

impl Default for Outages {
    fn default() -> Outages {
        let delays = Mutex::new(LruCache::unbounded());
        Outages {
            latest: AtomicI64::new(i64::MIN),
            last_tick: AtomicI64::new(i64::MIN),
            first_tick: OnceLock::new(),
            last_jump: AtomicI64::new(i64::MIN),
            delays,
            polls: Mutex::default(),
        }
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
            self.first_tick.get_or_init(|| now);
            self.last_jump.store(now.0, Ordering::Relaxed);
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

    /// Returns how many microseconds the distance to a healthy database can add to one read or commit.
    pub fn network_delay(&self) -> i64 {
        self.store.parts().link().map_or(0, |link| to_micros(link.network_delay()))
    }

    /// Waits for a beat if this dealer holds the timer of a turn.
    pub async fn poll_heartbeat(&self) -> Result<(), StoreError> {
        if self.store.parts().heartbeat.is_none() {
            return Ok(());
        }

        let now = self.now();
        let holds_turn = self.timers.any(|table| self.cache.peek(table).is_none_or(|cached| cached.is_clock_running()));
        if !holds_turn {
            let mut polls = self.outages.polls.lock();
            polls.unwatched_at = polls.skipped_at.replace(now).or(polls.unwatched_at);
            return Ok(());
        }

        self.outages.polls.lock().skipped_at = None;
        self.wait_for_beat_since(now).await
    }

    /// Waits for a beat, unless one that began at `since` or later has succeeded. Records an outage if it fails or is
    /// slow.
    pub async fn wait_for_beat_since(&self, since: Micros) -> Result<(), StoreError> {
        let Some(heartbeat) = self.store.parts().heartbeat else { return Ok(()) };
        let began = self.now();
        if self.outages.polls.lock().last_beat.is_some_and(|at| (since..=began).contains(&at)) {
            return Ok(());
        }

        let max_wait = MAX_BEAT_WAIT + heartbeat.link().round_trip() * BEAT_ROUND_TRIPS;
        let result = heartbeat.wait_for_beat().await;

        let now = self.now();
        if result.is_err() || now.0.saturating_sub(began.0) > to_micros(max_wait) {
            self.outages.record_outage(now);
        }
        self.outages.polls.lock().last_beat = result.is_ok().then_some(began);
        result
    }

    /// Whether this dealer has waited for beats throughout the current turn. It may not have, if it got the timer by
    /// changing the table during the turn.
    pub fn has_watched_turn(&self, table: &CachedTable) -> bool {
        let unwatched_at = self.outages.polls.lock().unwatched_at;
        let (Some(hand), Some(unwatched_at)) = (table.latest_hand(), unwatched_at) else { return true };
        // The turn gets its timer only after its first commit, which the network delays.
        // A time in the future means that the clock was set back.
        unwatched_at.0 <= hand.moved_at.0.saturating_add(self.network_delay()) || unwatched_at > self.now()
    }

    /// Decides whether the current player has had a fair chance to act before `now`. A turn without a clock is always
    /// fair.
    pub fn turn_fairness(&self, table: &CachedTable, now: Micros, queued: QueueWait) -> TurnFairness {
        self.fairness_inputs(table, now, queued).map_or(TurnFairness::Fair, |inputs| assess_fairness(&inputs))
    }

    /// Returns why an expired clock must restart, or `None` if the turn was fair.
    pub fn restart_cause(&self, table: &CachedTable, now: Micros, queued: QueueWait) -> Option<&'static str> {
        let inputs = self.fairness_inputs(table, now, queued).filter(|it| assess_fairness(it) != TurnFairness::Fair)?;
        let started = self.outages.first_tick.get().copied().unwrap_or(now);
        Some(name_unfairness(&inputs, started, Micros(self.outages.last_jump.load(Ordering::Relaxed))))
    }

    fn fairness_inputs(&self, table: &CachedTable, now: Micros, queued: QueueWait) -> Option<FairnessInputs> {
        let hand = table.latest_hand()?;
        let clock = table.turn_clock(now)?;
        Some(FairnessInputs {
            turn_began: hand.moved_at,
            deadline: clock.deadline,
            was_restarted: hand.log.acted < hand.log.tip.seq,
            last_outage: Micros(self.outages.latest.load(Ordering::Relaxed)),
            unbroken_since: self.interruptions().lapse.running_since(),
            last_delay: self.outages.last_delay(table.id, &hand).unwrap_or(Micros(i64::MIN)),
            database_started: Micros(table.epoch.0),
            queued,
            network_delay: self.network_delay(),
            now,
        })
    }
}
