//! Runs the task of each HTTP/2 call.
//!
//! The task of a stream wakes itself whenever it sends a message, because it asks for flow-control capacity and gets it
//! at once. Tokio treats this as a yield, and wakes an idle thread that then has nothing to do. To avoid that, a task
//! that is woken during a poll is polled once more, without the scheduler.
//!
//! The second poll can skip one `yield_now`. Long work that yields, such as a list, has its own task.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::task::AtomicWaker;
use pin_project_lite::pin_project;

/// Spawns each call on the Tokio runtime.
#[derive(Clone, Copy)]
pub(super) struct Executor;

impl<F: Future<Output = ()> + Send + 'static> hyper::rt::Executor<F> for Executor {
    fn execute(&self, call: F) {
        tokio::spawn(Repoll::new(call));
    }
}

/// The waker that a call sees.
#[derive(Default)]
struct Relay {
    is_woken: AtomicBool,
    /// The waker of the task. It is taken out during the first poll, so that a wake-up only sets the flag.
    task: AtomicWaker,
}

impl Relay {
    /// Whether there was a wake-up. Clears the flag.
    fn take_wakeup(&self) -> bool {
        self.is_woken.swap(false, Ordering::SeqCst)
    }
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_woken.store(true, Ordering::SeqCst);
        self.task.wake();
    }
}

pin_project! {
    /// Polls a future a second time if it was woken during the first poll.
    struct Repoll<F> {
        #[pin]
        inner: F,
        relay: Arc<Relay>,
    }
}

impl<F> Repoll<F> {
    fn new(inner: F) -> Repoll<F> {
        Repoll { inner, relay: Arc::default() }
    }
}

impl<F: Future> Future for Repoll<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<F::Output> {
        let mut this = self.project();
        let waker = Waker::from(Arc::clone(this.relay));
        let mut context = Context::from_waker(&waker);
        this.relay.task.take();
        this.relay.take_wakeup();
        if let ready @ Poll::Ready(_) = this.inner.as_mut().poll(&mut context) {
            return ready;
        }
        // Register before reading the flag. Otherwise a wake-up between the two would be lost.
        // From here on, each wake-up reaches the scheduler. So a call that keeps waking itself lets other tasks run.
        this.relay.task.register(task.waker());
        if this.relay.take_wakeup() { this.inner.poll(&mut context) } else { Poll::Pending }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};
    use std::future::poll_fn;
    use std::pin::pin;
    use std::sync::atomic::AtomicU32;

    use super::*;

    /// Counts the wake-ups that reach the scheduler.
    #[derive(Default)]
    struct Scheduler(AtomicU32);

    impl Wake for Scheduler {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    impl Scheduler {
        fn poll<F: Future>(self: &Arc<Self>, task: Pin<&mut F>) -> Poll<F::Output> {
            task.poll(&mut Context::from_waker(&Waker::from(Arc::clone(self))))
        }

        fn take_count(&self) -> u32 {
            self.0.swap(0, Ordering::Relaxed)
        }
    }

    #[test]
    fn only_wakeups_of_the_first_poll_skip_the_scheduler() {
        let (polls, wakeups, scheduler) = (Cell::new(0), Cell::new(0), Arc::<Scheduler>::default());
        let mut task = pin!(Repoll::new(poll_fn(|context| {
            polls.set(polls.get() + 1);
            if polls.get() <= wakeups.get() {
                context.waker().wake_by_ref();
            }
            Poll::<()>::Pending
        })));
        // How often the call wakes itself, how often it is polled, and how often the scheduler is told.
        for (woken, polled, scheduled) in [(0, 1, 0), (1, 2, 0), (1, 2, 0), (100, 2, 1), (0, 1, 0)] {
            polls.set(0);
            wakeups.set(woken);
            assert!(scheduler.poll(task.as_mut()).is_pending());
            assert_eq!((polls.get(), scheduler.take_count()), (polled, scheduled), "{woken} wake-ups");
        }
    }

    #[test]
    fn a_later_wakeup_reaches_the_waker_of_the_latest_poll() {
        let stored = RefCell::new(Waker::noop().clone());
        let mut task = pin!(Repoll::new(poll_fn(|context| {
            stored.replace(context.waker().clone());
            Poll::<()>::Pending
        })));
        let (earlier, latest) = (Arc::<Scheduler>::default(), Arc::<Scheduler>::default());
        assert!(earlier.poll(task.as_mut()).is_pending() && latest.poll(task.as_mut()).is_pending());
        stored.borrow().wake_by_ref();
        assert_eq!((earlier.take_count(), latest.take_count()), (0, 1));
    }

    #[test]
    fn a_call_can_end_in_the_second_poll() {
        let mut results = [Poll::Pending, Poll::Ready("done")].into_iter();
        let task = pin!(Repoll::new(poll_fn(|context| {
            context.waker().wake_by_ref();
            results.next().expect("at most two polls")
        })));
        assert_eq!(Arc::<Scheduler>::default().poll(task), Poll::Ready("done"));
    }
}
