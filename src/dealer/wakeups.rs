//! Wakes watchers in the gaps between commands. Sending an update takes CPU time, and players should not wait for it.
//!
//! A gap begins when the last command ends. Its answer is sent first, and then the updates, usually by the same thread.
//! Before each update, that thread lets other threads on its core run first.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::thread;
use std::time::Duration;

use futures_util::task::AtomicWaker;
use tokio::sync::oneshot;
use tokio::task::yield_now;
use tokio::time::{Sleep, sleep};

use crate::world::Stopwatch;

/// How long watchers wait for a gap. They must get an update within 10 ms, unless the dealer is overloaded.
pub(super) const MAX_WAIT: Duration = Duration::from_millis(5);

/// Wakes one watcher.
pub(super) type Wakeup = oneshot::Sender<()>;

/// The watchers of one step.
struct Batch {
    age: Stopwatch,
    watchers: Vec<Wakeup>,
}

/// The watchers who have a new step to read, the oldest step first.
#[derive(Default)]
pub(super) struct Wakeups {
    queue: Mutex<VecDeque<Batch>>,
    /// The task of [`Wakeups::run`], while it waits for a batch.
    on_batch: AtomicWaker,
    /// The same task, while it waits for a gap.
    on_gap: AtomicWaker,
}

impl Wakeups {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Batch>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds watchers to the queue.
    pub fn add(&self, watchers: Vec<Wakeup>) {
        if !watchers.is_empty() {
            self.lock().push_back(Batch { age: Stopwatch::start(), watchers });
            wake_after_ready_tasks(&self.on_batch);
        }
    }

    /// Call this when the dealer is no longer busy.
    pub fn begin_gap(&self) {
        wake_after_ready_tasks(&self.on_gap);
    }

    /// Wakes one watcher at a time while the dealer is not busy, and all who have waited for `max_wait`. Never ends.
    pub async fn run(&self, max_wait: Duration, is_busy: impl Fn() -> bool) {
        // Setting a timer can wake another thread, so a running timer is reused. If it fires early, it is set again.
        let mut timer = pin!(sleep(Duration::ZERO));
        loop {
            let Batch { age, watchers } = poll_fn(|context| self.poll_batch(context)).await;
            let time_left = || max_wait.saturating_sub(age.elapsed());
            for watcher in watchers.into_iter().filter(|watcher| !watcher.is_closed()) {
                poll_fn(|context| self.poll_gap(context, timer.as_mut(), &is_busy, time_left)).await;
                if !time_left().is_zero() {
                    // Linux often queues a thread on the core that woke it. So Postgres, a proxy or a client on this
                    // machine may be waiting for this core. If nobody is waiting, this returns at once.
                    thread::yield_now();
                }
                // The watcher may have left meanwhile.
                let _ = watcher.send(());
                if !time_left().is_zero() {
                    // The watcher sends its update now, and the runtime checks for new requests.
                    yield_now().await;
                }
            }
        }
    }

    /// Ready when the dealer is not busy, or no time is left.
    fn poll_gap(
        &self,
        context: &mut Context<'_>,
        mut timer: Pin<&mut Sleep>,
        is_busy: impl Fn() -> bool,
        time_left: impl Fn() -> Duration,
    ) -> Poll<()> {
        // Register first. Otherwise a gap that begins right after the check would be missed.
        self.on_gap.register(context.waker());
        while is_busy() && !time_left().is_zero() {
            ready!(timer.as_mut().poll(context));
            timer.set(sleep(time_left()));
        }
        self.on_gap.take();
        Poll::Ready(())
    }

    fn poll_batch(&self, context: &Context<'_>) -> Poll<Batch> {
        let mut queue = self.lock();
        if queue.is_empty() {
            self.on_batch.register(context.waker());
        }
        queue.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}

/// Wakes a task after this thread has run its ready tasks. A direct wake-up would compete with the answer to the
/// player, and Tokio would wake a second thread. Tokio defers the wake-up for `yield_now`, so this polls it once.
fn wake_after_ready_tasks(task: &AtomicWaker) {
    if let Some(waker) = task.take() {
        let _ = pin!(yield_now()).poll(&mut Context::from_waker(&waker));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::time::timeout;

    use super::*;

    const NEVER: Duration = Duration::from_hours(1);
    const A_WHILE: Duration = Duration::from_millis(30);
    const TIMEOUT: Duration = Duration::from_secs(30);

    #[derive(Default)]
    struct FakeDealer {
        wakeups: Wakeups,
        is_busy: AtomicBool,
    }

    impl FakeDealer {
        /// A dealer with a command in progress.
        fn start(max_wait: Duration) -> Arc<FakeDealer> {
            let dealer = Arc::new(FakeDealer { is_busy: true.into(), ..FakeDealer::default() });
            let copy = Arc::clone(&dealer);
            tokio::spawn(async move { copy.wakeups.run(max_wait, || copy.is_busy.load(Ordering::Relaxed)).await });
            dealer
        }

        fn add_two_watchers(&self) -> [oneshot::Receiver<()>; 2] {
            let [(wake_first, first), (wake_second, second)] = [oneshot::channel(), oneshot::channel()];
            self.wakeups.add(vec![wake_first, wake_second]);
            [first, second]
        }

        fn end_command(&self) {
            self.is_busy.store(false, Ordering::Relaxed);
            self.wakeups.begin_gap();
        }
    }

    #[tokio::test]
    async fn commands_go_before_watchers() {
        let dealer = FakeDealer::start(NEVER);
        let [mut first, mut second] = dealer.add_two_watchers();
        assert!(timeout(A_WHILE, &mut first).await.is_err(), "a command is in progress");
        let copy = Arc::clone(&dealer);
        let next_command = tokio::spawn(async move {
            first.await.expect("woken");
            copy.is_busy.store(true, Ordering::Relaxed);
        });
        dealer.end_command();
        timeout(TIMEOUT, next_command).await.expect("the gap is used").expect("no panic");
        assert!(timeout(A_WHILE, &mut second).await.is_err(), "a new command has arrived after the first watcher");
        dealer.end_command();
        timeout(TIMEOUT, second).await.expect("the next gap is used").expect("woken");
    }

    #[tokio::test]
    async fn the_answer_to_the_player_goes_before_watchers() {
        let dealer = FakeDealer::start(NEVER);
        sleep(A_WHILE).await;
        let command = tokio::spawn(async move {
            let [mut first, _] = dealer.add_two_watchers();
            dealer.end_command();
            // The task of the connection becomes ready after the command has ended.
            let connection = tokio::spawn(async move { (first.try_recv().is_ok(), first) });
            connection.await.expect("no panic")
        });
        let (was_woken, first) = command.await.expect("no panic");
        assert!(!was_woken, "the watcher was woken before the answer was sent");
        timeout(TIMEOUT, first).await.expect("the gap is used").expect("woken");
    }

    #[tokio::test]
    async fn a_dealer_that_is_always_busy_still_wakes_its_watchers() {
        let dealer = FakeDealer::start(MAX_WAIT);
        // Later batches find the timer of an earlier one.
        for _ in 0..3 {
            let age = Stopwatch::start();
            for watcher in dealer.add_two_watchers() {
                timeout(TIMEOUT, watcher).await.expect("the wait has a limit").expect("woken");
            }
            assert!(age.elapsed() >= MAX_WAIT);
        }
    }
}
