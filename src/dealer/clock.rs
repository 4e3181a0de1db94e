//! Does what is due at tables without a request: acts for players whose time is up, settles and deals hands.
//!
//! The dealer that has moved a table last has a timer for it. If that dealer is gone, another one finds the table in
//! the store. Whoever comes first wins, as with all commands.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use tokio::sync::Semaphore;

use super::cached_table::CachedTable;
use super::commit::Done;
use super::duty::Task;
use super::place::TablePlace;
use super::timers::{Queued, Timer};
use super::{Dealer, DealerError};
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::StoreError;
use crate::telemetry::{self, Expiry};

/// How often the dealer looks at its timers at least, in microseconds.
const TICK: i64 = 1_000_000;

/// How late a player can be timed out, in microseconds. If the dealer is later, it was not there, and perhaps the
/// player could not act. Then their time begins anew (R40).
pub(super) const LATE: i64 = 2_000_000;

/// The same for a player whose time has not begun anew in this turn. After a short pause of the process, an action that
/// came in time may still wait to be read.
pub(super) const PUNCTUAL: i64 = 200_000;

/// How many tables are served at one time, so that players are not delayed.
const AT_ONCE: usize = 64;

/// When to look again at a table where a dealer has nothing to do, in microseconds. Such a table may be found again and
/// again, for example because a player sits out and no hand can be dealt.
pub(super) const NOTHING_TO_DO: i64 = 10_000_000;

/// When players could not reach this dealer or its database.
#[derive(Debug)]
pub(super) struct Interruptions {
    /// The latest time at which that was so.
    latest: AtomicI64,
    /// When the dealer last looked at its timers.
    ticked: AtomicI64,
}

impl Default for Interruptions {
    fn default() -> Interruptions {
        Interruptions { latest: AtomicI64::new(i64::MIN), ticked: AtomicI64::new(i64::MIN) }
    }
}

impl Interruptions {
    pub fn note(&self, now: Micros) {
        self.latest.fetch_max(now.0, Ordering::Relaxed);
    }

    /// If the last look was too long ago, the process was paused, or has just been started. The clock may also have
    /// been set, by more than the small steps that are normal.
    fn tick(&self, now: Micros) {
        let since = now.0.saturating_sub(self.ticked.swap(now.0, Ordering::Relaxed));
        if !(-LATE..=TICK + LATE).contains(&since) {
            self.latest.store(now.0, Ordering::Relaxed);
        }
    }
}

impl Dealer {
    /// Does what is due at tables without a request, for as long as the dealer serves.
    pub async fn run_clock(self: Arc<Dealer>) {
        let places = Arc::new(Semaphore::new(AT_ONCE));
        loop {
            // The semaphore is never closed.
            let Ok(place) = Arc::clone(&places).acquire_owned().await else { return };
            // Tick for each table. Otherwise a long queue would look like a pause of the process.
            let now = self.tick();
            if let Some((table, timer)) = self.timers.take_due(now) {
                let dealer = Arc::clone(&self);
                tokio::spawn(async move {
                    dealer.attend(table, timer).await;
                    drop(place);
                });
                continue;
            }
            let wait = self.timers.first().map_or(TICK, |first| first.0.saturating_sub(now.0).clamp(0, TICK));
            // The next round begins at the next timer, or as soon as there is an earlier one.
            let _ = tokio::time::timeout(Duration::from_micros(wait.unsigned_abs()), self.timers.wake.notified()).await;
        }
    }

    /// Does once what is due now, and says at how many tables. For those who keep the time themselves.
    pub async fn do_due(&self) -> usize {
        let now = self.tick();
        let due: Vec<_> = std::iter::from_fn(|| self.timers.take_due(now)).collect();
        for (table, timer) in &due {
            self.attend(*table, *timer).await;
        }
        due.len()
    }

    fn tick(&self) -> Micros {
        let now = self.now();
        self.interruptions.tick(now);
        now
    }

    /// Notes that players could not reach the database, so that nobody is timed out for it.
    pub(super) fn note_outage(&self, error: &DealerError) {
        if matches!(error, DealerError::Store(error) if error.is_outage()) {
            self.interruptions.note(self.now());
        }
    }

    /// The same for an answer of the store.
    pub(super) fn noted<T>(&self, answer: Result<T, StoreError>) -> Result<T, DealerError> {
        answer.map_err(DealerError::from).inspect_err(|error| self.note_outage(error))
    }

    /// Whether the player to act could act all the time since their turn began. Time spent in the queue does not count
    /// as an outage.
    pub(super) fn could_act(&self, cached: &CachedTable, now: Micros, queued: Queued) -> bool {
        let Some(deadline) = cached.turn_clock(now).map(|clock| clock.deadline) else { return true };
        // Once is enough: a slow machine must not keep a table waiting for ever.
        let began_anew = cached.latest.as_ref().is_some_and(|latest| latest.log.acted < latest.log.tip.seq);
        let late = if began_anew { LATE } else { PUNCTUAL };
        self.was_reachable(cached, now)
            && now.0.saturating_sub(deadline.0) <= late.saturating_add(queued.after(deadline))
    }

    /// Whether players could reach this dealer and its database all the time since the turn began.
    pub(super) fn was_reachable(&self, cached: &CachedTable, now: Micros) -> bool {
        // If the clock of the server was set back, its start can be in the future. That says nothing about now.
        let restarted = if cached.epoch.0 <= now.0 { cached.epoch.0 } else { i64::MIN };
        let interrupted = self.interruptions.latest.load(Ordering::Relaxed).max(restarted);
        cached.turn_began().is_none_or(|began| (interrupted..=now.0).contains(&began.0))
    }

    /// Does what is due at a table, and sets its next timer.
    async fn attend(&self, table: TableId, timer: Timer) {
        let Err(error) = self.do_duty(table, timer).await else { return };
        self.note_outage(&error);
        let passes = passes(&error);
        if passes {
            tracing::debug!(%table, %error, "what is due at a table must wait");
        } else {
            tracing::error!(%table, %error, "the dealer cannot do what is due at a table");
        }
        self.timers.try_again(table, self.now(), timer, passes);
    }

    async fn do_duty(&self, table: TableId, timer: Timer) -> Result<(), DealerError> {
        // Another dealer may know of a player who leaves, or has lost the connection.
        let cached = self.snapshot(table).await?;
        let place = TablePlace::of(&cached);
        // Whoever has moved the hand has its timer. A change of the table alone does not pass the timer on, because it
        // may be older than the last action here.
        let is_same_hand = |timed: TablePlace| TablePlace { table: place.table, ..timed } == place;
        let is_ours = |timed| timed == place || (is_same_hand(timed) && cached.duty().is_some());
        if !timer.place.is_none_or(is_ours) {
            return Ok(());
        }
        if cached.duty().is_none() {
            self.timers.set_if_none(table, Micros(self.now().0.saturating_add(NOTHING_TO_DO)), Some(place));
        }
        let mut failure = None;
        for duty in cached.duties() {
            // Do not wait for a lock again for each seat. That would delay actions and time-outs. The hand still gets
            // its turn, because the lock may be only on the wallet of a player who leaves.
            let is_locked = matches!(failure, Some(DealerError::Store(StoreError::Busy)));
            if is_locked && matches!(duty.task, Task::SitOut(_) | Task::FreeSeat(_)) {
                continue;
            }
            let now = self.now();
            if duty.at > now && !cached.is_from_the_future(now) {
                // What has failed is tried again then, at the latest. If the table has moved meanwhile, it has a timer.
                let at = duty.at.min(Micros(now.0.saturating_add(NOTHING_TO_DO)));
                self.timers.set_if_none(table, at, failure.is_none().then_some(place));
                break;
            }
            match self.do_task(&cached, duty.task, timer).await {
                Err(error) if !passes(&error) || matches!(error, DealerError::Store(StoreError::Busy)) => {
                    failure = Some(error);
                }
                done => return done,
            }
        }
        failure.map_or(Ok(()), Err)
    }

    /// Does something that is due now.
    async fn do_task(&self, cached: &CachedTable, task: Task, timer: Timer) -> Result<(), DealerError> {
        let now = self.now();
        let could_act = self.could_act(cached, now, timer.queued);
        let Some((context, request)) = task.request(cached, could_act) else { return Ok(()) };
        match self.carry_out(cached.id, &context, &request).await {
            // It was done before, but its outcome was unknown, so there is no timer yet.
            Ok(Done { is_new: false, .. }) => {
                self.timers.try_again(cached.id, now, timer, true);
                Ok(())
            }
            // The commit has set the next timer.
            Ok(Done { is_new: true, .. }) => {
                if task == Task::TimeOut {
                    telemetry::count_expired_clock(if could_act { Expiry::TimedOut } else { Expiry::Restarted });
                }
                Ok(())
            }
            // Somebody else has moved the table, and has the next timer.
            Err(
                DealerError::HandChanged { .. }
                | DealerError::HandUnknown(_)
                | DealerError::Rejected { .. }
                | DealerError::RequestIdReused,
            ) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// Whether a failure ends by itself.
fn passes(error: &DealerError) -> bool {
    match error {
        DealerError::Store(error) => error.is_outage() || *error == StoreError::Busy,
        DealerError::Busy | DealerError::Crowded { .. } => true,
        _ => false,
    }
}
