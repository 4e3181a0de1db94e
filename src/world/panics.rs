//! Determines which panics the process survives.
//!
//! Work for one call, connection or table runs inside [`contain`], so a panic fails only that work. Any other panic
//! makes `serve` exit, so a background task cannot die unnoticed. New tasks get this behaviour automatically.
//!
//! Contained work must not leave inconsistent state when it unwinds. Locks and permits are released by guards, and a
//! cached table is replaced as a whole after its commit.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};

use pin_project_lite::pin_project;

thread_local! {
    static IS_CONTAINED: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether a panic in the current code would be caught and handled.
pub(crate) fn is_contained() -> bool {
    IS_CONTAINED.get()
}

fn run_with_containment<T>(is_contained: bool, work: impl FnOnce() -> T) -> std::thread::Result<T> {
    let previous = IS_CONTAINED.replace(is_contained);
    let result = catch_unwind(AssertUnwindSafe(work));
    IS_CONTAINED.set(previous);
    result
}

/// Runs `work`, and returns `None` if it panics. The panic hook will already have reported the panic.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
    run_with_containment(true, work).ok()
}

/// Like [`catch`], but for a future.
pub(crate) fn contain<F: Future>(work: F) -> Contained<F> {
    Contained { work }
}

/// Wraps a future that the caller will spawn and await. A panic in the future counts as contained if the caller runs
/// inside `contain`.
pub(crate) fn inherit<F: Future>(work: F) -> Inherited<F> {
    Inherited { is_contained: is_contained(), work }
}

pin_project! {
    /// The future returned by [`contain`].
    pub(crate) struct Contained<F> {
        #[pin]
        work: F,
    }
}

impl<F: Future> Future for Contained<F> {
    type Output = Option<F::Output>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        catch(|| self.project().work.poll(context)).map_or(Poll::Ready(None), |polled| polled.map(Some))
    }
}

pin_project! {
    /// The future returned by [`inherit`].
    pub(crate) struct Inherited<F> {
        is_contained: bool,
        #[pin]
        work: F,
    }
}

impl<F: Future> Future for Inherited<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        run_with_containment(*this.is_contained, || this.work.poll(context))
            .unwrap_or_else(|panic| resume_unwind(panic))
    }
}
