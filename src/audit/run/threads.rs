//! Runs futures on threads of their own.

use futures_util::future::{BoxFuture, join_all};
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::audit::context::Pace;

/// Awaits all `futures`, and returns their results in order. If the pace has several threads, each future gets one.
///
/// The futures borrow the audit's inputs, so they cannot be tasks. The caller's task is blocked until all have ended.
pub async fn join_on_threads<T: Send>(pace: Pace, futures: Vec<BoxFuture<'_, T>>) -> Vec<T> {
    let runtime = Handle::current();
    if pace.threads == 1 || futures.len() <= 1 || runtime.runtime_flavor() != RuntimeFlavor::MultiThread {
        return join_all(futures).await;
    }

    tokio::task::block_in_place(|| {
        std::thread::scope(|scope| {
            let threads: Vec<_> = futures.into_iter().map(|future| scope.spawn(|| runtime.block_on(future))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|it| std::panic::resume_unwind(it))).collect()
        })
    })
}
