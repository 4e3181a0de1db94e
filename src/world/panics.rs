//! Determines which panics the process survives.
//!
//! Work for one call, connection or table runs inside [`catch_panics`], so a panic fails only that work. Any
//! other panic makes `serve` exit, so a background task cannot die unnoticed. New tasks get this behaviour
//! automatically.
//!
//! Such work must not leave inconsistent state when it unwinds. Locks and permits are released by guards, and a
//! cached table is replaced as a whole after its commit.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};

use pin_project_lite::pin_project;

thread_local! {
    static WILL_BE_CAUGHT: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether a panic in the current code would be caught and handled.
pub(crate) fn will_be_caught() -> bool {
    WILL_BE_CAUGHT.get()
}

fn run_with_caught_flag<T>(is_caught: bool, work: impl FnOnce() -> T) -> std::thread::Result<T> {
    let previous = WILL_BE_CAUGHT.replace(is_caught);
    let result = catch_unwind(AssertUnwindSafe(work));
    WILL_BE_CAUGHT.set(previous);
    result
}

/// Runs `work`, and returns `None` if it panics. The panic hook will already have reported the panic.
pub(crate) fn run_catching_panics<T>(work: impl FnOnce() -> T) -> Option<T> {
    run_with_caught_flag(true, work).ok()
}

/// Like [`run_catching_panics`], but for a future.
pub(crate) fn catch_panics<F: Future>(work: F) -> CatchFuture<F> {
    CatchFuture { work }
}

/// Wraps a future that the caller will spawn and await. A panic in the future counts as caught if the caller runs
/// inside `catch_panics`.
pub(crate) fn inherit_panic_catching<F: Future>(work: F) -> InheritCatchFuture<F> {
    InheritCatchFuture { is_caught: will_be_caught(), work }
}

pin_project! {
    /// The future returned by [`catch_panics`].
    pub(crate) struct CatchFuture<F> {
        #[pin]
        work: F,
    }
}

impl<F: Future> Future for CatchFuture<F> {
    type Output = Option<F::Output>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        run_catching_panics(|| self.project().work.poll(context)).map_or(Poll::Ready(None), |polled| polled.map(Some))
    }
}

pin_project! {
    /// The future returned by [`inherit_panic_catching`].
    pub(crate) struct InheritCatchFuture<F> {
        is_caught: bool,
        #[pin]
        work: F,
    }
}

impl<F: Future> Future for InheritCatchFuture<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        run_with_caught_flag(*this.is_caught, || this.work.poll(context)).unwrap_or_else(|panic| resume_unwind(panic))
    }
}
