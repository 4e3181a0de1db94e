//! Carries the steps of one table to its watchers, each step from one place in the record to the next.

use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use tokio::sync::broadcast::error::TryRecvError;
use tokio::sync::{broadcast, oneshot};

use super::DealerError;
use super::place::TablePlace;
use super::step::Step;
use super::wakeups::{Wakeup, Wakeups};

/// How many steps wait for a slow watcher.
const WAITING: usize = 256;

/// The steps of one table.
pub(super) struct Channel {
    steps: broadcast::Sender<Arc<Step>>,
    sent: Mutex<Sent>,
    /// Held while steps are read from the store.
    pub reading: tokio::sync::Mutex<()>,
}

struct Sent {
    /// Where the last step has ended.
    place: TablePlace,
    /// The watchers who have read all steps, and wait for the next one.
    waiting: Vec<Wakeup>,
}

impl Channel {
    pub fn new(now: TablePlace) -> Channel {
        let sent = Mutex::new(Sent { place: now, waiting: Vec::new() });
        Channel { steps: broadcast::Sender::new(WAITING), sent, reading: tokio::sync::Mutex::default() }
    }

    fn lock(&self) -> MutexGuard<'_, Sent> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Where the last step has ended.
    pub fn sent(&self) -> TablePlace {
        self.lock().place
    }

    /// Sends a step if it begins where the last one has ended.
    pub fn send(&self, step: Step, wakeups: &Wakeups) -> bool {
        let mut sent = self.lock();
        if sent.place != step.from {
            return false;
        }
        sent.place = step.to;
        // Nobody may listen any more.
        let _ = self.steps.send(Arc::new(step));
        wakeups.add(mem::take(&mut sent.waiting));
        true
    }

    /// Whether somebody listens.
    pub fn has_watchers(&self) -> bool {
        self.steps.receiver_count() > 0
    }

    /// The steps from now on.
    pub fn subscribe(self: &Arc<Channel>) -> Subscription {
        let mut sent = self.lock();
        // At a silent table, nothing else removes the watchers who have left.
        if sent.waiting.len() > 2 * self.steps.receiver_count() {
            sent.waiting.retain(|watcher| !watcher.is_closed());
        }
        Subscription { steps: self.steps.subscribe(), channel: Arc::downgrade(self), woken: None }
    }
}

/// One watcher's end of a channel. It does not wait on `steps`, because that would wake all watchers at once.
pub(super) struct Subscription {
    steps: broadcast::Receiver<Arc<Step>>,
    channel: Weak<Channel>,
    /// Set while the watcher is in the list of the channel, or in the queue of [`Wakeups`].
    woken: Option<oneshot::Receiver<()>>,
}

impl Subscription {
    /// Waits for the next step. No step is lost if the wait is cancelled.
    pub async fn next(&mut self) -> Result<Arc<Step>, DealerError> {
        loop {
            if let Some(woken) = &mut self.woken {
                // This fails if the channel is gone, which the next lines notice.
                let _ = woken.await;
                self.woken = None;
            }
            let channel = self.channel.upgrade().ok_or(DealerError::Closed)?;
            // With this lock, no step can arrive before the watcher is in the list.
            let mut sent = channel.lock();
            match self.steps.try_recv() {
                Ok(step) => return Ok(step),
                Err(TryRecvError::Lagged(_)) => return Err(DealerError::TooSlow),
                Err(TryRecvError::Closed) => return Err(DealerError::Closed),
                Err(TryRecvError::Empty) => {
                    let (wakeup, woken) = oneshot::channel();
                    sent.waiting.push(wakeup);
                    self.woken = Some(woken);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn watchers_of_a_silent_table_do_not_pile_up() {
        let channel = Arc::new(Channel::new(TablePlace::default()));
        let mut stays = channel.subscribe();
        for _ in 0..100 {
            // Each heartbeat cancels a wait.
            assert!(stays.next().now_or_never().is_none());
            assert!(channel.subscribe().next().now_or_never().is_none());
        }
        let waiting = &channel.lock().waiting;
        assert!(waiting.len() < 10);
        assert_eq!(waiting.iter().filter(|watcher| !watcher.is_closed()).count(), 1);
    }

    #[test]
    fn a_waiting_watcher_hears_that_its_channel_has_ended() {
        let channel = Arc::new(Channel::new(TablePlace::default()));
        let mut watcher = channel.subscribe();
        assert!(watcher.next().now_or_never().is_none());
        drop(channel);
        assert!(matches!(watcher.next().now_or_never(), Some(Err(DealerError::Closed))));
    }
}
