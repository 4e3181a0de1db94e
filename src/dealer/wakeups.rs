//! Wakes watchers in the gaps between commands. Sending an update takes CPU time, and players should not wait for it.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, oneshot};
use tokio::task::yield_now;
use tokio::time::sleep;

use crate::world::Stopwatch;

/// How long watchers wait for a gap. The next check then wakes them anyway. They must get an update within 10 ms.
pub(super) const MAX_WAIT: Duration = Duration::from_millis(4);

/// The pause before the first batch of an empty queue. Meanwhile, the player who has acted gets the answer.
const PAUSE: Duration = Duration::from_millis(1);

/// The pause between two checks for a gap. The timer rounds it up to its next millisecond.
const RECHECK: Duration = Duration::from_micros(1);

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
    added: Notify,
}

impl Wakeups {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Batch>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn pop(&self) -> Option<Batch> {
        self.lock().pop_front()
    }

    /// Adds watchers to the queue.
    pub fn add(&self, watchers: Vec<Wakeup>) {
        if !watchers.is_empty() {
            self.lock().push_back(Batch { age: Stopwatch::start(), watchers });
            self.added.notify_one();
        }
    }

    /// Wakes one watcher at a time while the dealer is not busy, and all who have waited for `max_wait`. Never ends.
    pub async fn run(&self, max_wait: Duration, is_busy: impl Fn() -> bool) {
        loop {
            self.added.notified().await;
            sleep(PAUSE).await;
            while let Some(Batch { age, watchers }) = self.pop() {
                let can_wait = || age.elapsed() < max_wait;
                for watcher in watchers {
                    while is_busy() && can_wait() {
                        sleep(RECHECK).await;
                    }
                    // The watcher may have left.
                    let _ = watcher.send(());
                    if can_wait() {
                        // The watcher sends its update now, and then the runtime reads new requests.
                        yield_now().await;
                    }
                }
            }
        }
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

    /// Queues two watchers at a busy dealer. Returns them, and the flag that keeps the dealer busy.
    fn two_watchers(max_wait: Duration) -> ([oneshot::Receiver<()>; 2], Arc<AtomicBool>) {
        let (wakeups, is_busy) = (Wakeups::default(), Arc::new(AtomicBool::new(true)));
        let [(wake_first, first), (wake_second, second)] = [oneshot::channel(), oneshot::channel()];
        wakeups.add(vec![wake_first, wake_second]);
        let flag = Arc::clone(&is_busy);
        tokio::spawn(async move { wakeups.run(max_wait, || flag.load(Ordering::Relaxed)).await });
        ([first, second], is_busy)
    }

    #[tokio::test]
    async fn commands_go_before_watchers() {
        let ([mut first, mut second], is_busy) = two_watchers(NEVER);
        assert!(timeout(A_WHILE, &mut first).await.is_err(), "a command is in progress");
        let flag = Arc::clone(&is_busy);
        let next_command = tokio::spawn(async move {
            first.await.expect("woken");
            flag.store(true, Ordering::Relaxed);
        });
        is_busy.store(false, Ordering::Relaxed);
        timeout(TIMEOUT, next_command).await.expect("the gap is used").expect("no panic");
        assert!(timeout(A_WHILE, &mut second).await.is_err(), "a new command has arrived after the first watcher");
        is_busy.store(false, Ordering::Relaxed);
        timeout(TIMEOUT, second).await.expect("the next gap is used").expect("woken");
    }

    #[tokio::test]
    async fn a_dealer_that_is_always_busy_still_wakes_its_watchers() {
        for watcher in two_watchers(MAX_WAIT).0 {
            timeout(TIMEOUT, watcher).await.expect("the wait has a limit").expect("woken");
        }
    }
}
