//! A group of dealers that share one store, and that the simulation can kill and restart.

use std::assert_matches;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, IdleHands};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::store::{Epoch, Link, StoreError};
use razz_dealer::internal::tlog::LogError;
use razz_dealer::internal::world::World;
use tokio::sync::{Notify, oneshot};

use crate::catch_up::CatchUpChecker;
use crate::log::KEY;
use crate::memory::MemoryStore;
use crate::scheduler::{Scheduler, SimulatedStore};

/// The time by which the dealers' timers advance in one simulation step.
pub const STEP: Duration = Duration::from_micros(150);

/// The dealers of one simulation run.
pub struct Fleet {
    pub store: Arc<MemoryStore>,
    pub scheduler: Arc<Scheduler>,
    pub checker: Arc<CatchUpChecker>,
    dealers: Vec<DealerSlot>,
    seed: u64,
}

/// A dealer and the calls that are waiting for its response.
struct DealerSlot {
    dealer: Mutex<Arc<Dealer>>,
    calls: Mutex<InFlightCalls>,
    tick: Notify,
    log_tick: Notify,
}

/// A dealer's in-flight calls. If the dealer is killed, they end in the order in which they began, which keeps runs
/// reproducible.
#[derive(Default)]
struct InFlightCalls {
    restarts: u64,
    last_id: u64,
    open: BTreeMap<u64, oneshot::Sender<()>>,
}

impl DealerSlot {
    fn calls(&self) -> MutexGuard<'_, InFlightCalls> {
        self.calls.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Fleet {
    pub fn new(seed: u64, count: u64) -> Fleet {
        let store = Arc::new(MemoryStore::default());
        store.data().clock = 1_750_000_000_000_000;
        let scheduler = Arc::new(Scheduler::new(seed));
        let checker = Arc::default();
        let mut fleet = Fleet { store, scheduler, checker, dealers: Vec::new(), seed };

        for number in 0..count {
            let dealer = Mutex::new(fleet.new_dealer(number));
            fleet.dealers.push(DealerSlot {
                dealer,
                calls: Mutex::default(),
                tick: Notify::new(),
                log_tick: Notify::new(),
            });
        }
        fleet
    }

    /// Creates a dealer with an empty cache.
    pub fn new_dealer(&self, number: u64) -> Arc<Dealer> {
        let store = Arc::clone(&self.store);
        let scheduler = Arc::clone(&self.scheduler);
        let connected = SimulatedStore { store, scheduler, checker: Arc::clone(&self.checker), link: Link::default() };
        // Derive the dealer's random numbers from the seed, and make them differ from those of all earlier dealers.
        let world = World::scripted(0, 1, Dice::new(self.seed, 100 + number).below(u64::MAX));
        let dealer = Dealer::new(Arc::new(connected), world, SealingKey::new([1; 32]), Decks::OsEntropy);
        let dealer = Arc::new(dealer.with_log_keys(vec![KEY.clone()]));
        self.checker.observe(&dealer);
        dealer
    }

    /// Kills a dealer and starts it again. Its in-flight calls get no response.
    pub fn restart(&self, number: u64) {
        let slot = self.slot(number);
        let mut calls = slot.calls();
        calls.restarts += 1;
        *slot.dealer.lock().unwrap_or_else(PoisonError::into_inner) = self.new_dealer(number + 1_000 * calls.restarts);
        calls.open.clear();
    }

    /// Restarts the database. No record is lost, but the dealers cannot know that. The signed log loses its unconfirmed
    /// writes.
    pub fn restart_database(&self) {
        let mut data = self.store.data();
        data.epoch = Epoch(data.epoch.0 + 1);
        data.log.fail_over();
    }

    fn slot(&self, number: u64) -> &DealerSlot {
        &self.dealers[usize::try_from(number).expect("a number") % self.dealers.len()]
    }

    /// Calls a dealer. Returns `None` if the dealer is killed before it responds.
    pub async fn call<T>(
        &self,
        number: u64,
        request: impl AsyncFnOnce(Arc<Dealer>) -> Result<T, DealerError>,
    ) -> Option<Result<T, DealerError>> {
        let slot = self.slot(number);
        let (open, killed) = oneshot::channel();
        let call_id = {
            let mut calls = slot.calls();
            calls.last_id += 1;
            let call_id = calls.last_id;
            calls.open.insert(call_id, open);
            call_id
        };

        let dealer = Arc::clone(&slot.dealer.lock().unwrap_or_else(PoisonError::into_inner));
        let response = tokio::select! {
            biased;
            _ = killed => None,
            response = request(dealer) => Some(response),
        };
        slot.calls().open.remove(&call_id);
        response
    }

    /// Wakes all dealers so that they check their timers.
    pub fn tick(&self) {
        self.dealers.iter().for_each(|slot| slot.tick.notify_one());
    }

    /// Runs a dealer's due timers on every tick.
    pub async fn run_timers(&self, number: u64) {
        loop {
            self.slot(number).tick.notified().await;
            self.call(number, async |dealer| {
                dealer.do_due().await;
                Ok(())
            })
            .await;
        }
    }

    /// Wakes the dealers so that they race to advance the signed log.
    pub fn tick_log(&self) {
        self.dealers.iter().for_each(|slot| slot.log_tick.notify_one());
    }

    /// Makes a dealer advance the signed log on every log tick, and checks that it never sees a fork.
    pub async fn run_log_job(&self, number: u64) {
        loop {
            self.slot(number).log_tick.notified().await;
            let result = self.call(number, async |dealer| Ok(dealer.log().run_once().await)).await;
            assert!(!matches!(result, Some(Ok(Err(LogError::Forked(_))))), "{result:?}");
        }
    }

    /// Starts the signed log and signs all stored records. No other task may run concurrently.
    pub async fn sign_log(&self) {
        let log = Arc::clone(self.new_dealer(0).log());
        let signed = async {
            // Retry, because the scheduler makes some store calls fail.
            while let Err(error) = log.sign_first_checkpoint().await.and(log.catch_up().await) {
                assert_matches!(error, LogError::Store(_), "{error}");
            }
            // Simulate the standby, which eventually confirms all writes.
            self.store.data().log.confirm();
        };

        let steps = async {
            loop {
                tokio::time::advance(STEP).await;
                self.scheduler.step();
            }
        };

        tokio::select! { biased; () = signed => {}, () = steps => {} }
    }

    /// Starts a new dealer that finishes the pending work at all tables, as if all other dealers had died. No faults
    /// are injected into its calls.
    pub async fn finish_pending_work(&self) {
        let world = World::scripted(0, 1, Dice::new(self.seed, 99).below(u64::MAX));
        let store = Arc::clone(&self.store);
        let dealer = Dealer::new(store, world, SealingKey::new([1; 32]), Decks::OsEntropy);
        self.store.data().clock += 3_000_000;
        dealer.take_over_tables().await.expect("a search");
        while dealer.do_due().await > 0 {}
    }

    /// Makes one of the dealers settle all overdue hands.
    pub async fn settle_overdue(&self, number: u64) {
        let settled = self.call(number, async |dealer| dealer.settle_overdue(&mut IdleHands::default()).await).await;
        if let Some(Ok(round)) = settled {
            let failed: Vec<_> = round.failed.iter().filter(|(.., error)| !is_retryable(error)).collect();
            assert!(failed.is_empty(), "{failed:?}");
        }
    }
}

/// Returns whether a retry of the same request may succeed.
pub const fn is_retryable(error: &DealerError) -> bool {
    matches!(
        error,
        DealerError::Busy
            | DealerError::AnswerUnread(_)
            | DealerError::Store(StoreError::Unreachable(_) | StoreError::OutcomeUnknown)
    )
}
