//! Runs each HTTP/2 call in its own task, beside the task of its connection.

use std::cell::Cell;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::future::{AbortHandle, Abortable};
use parking_lot::Mutex;
use pin_project_lite::pin_project;

struct CallTask {
    abort: AbortHandle,
    /// Whether the connection must not run during the next poll of the call.
    excludes_connection: Cell<bool>,
}

tokio::task_local! {
    static CALL_TASK: CallTask;
}

/// Returns a handle that cancels the current call, or `None` for HTTP/1.1.
pub(super) fn current_abort_handle() -> Option<AbortHandle> {
    CALL_TASK.try_with(|task| task.abort.clone()).ok()
}

/// Makes a short response leave in one piece, if flow control allows it. Await this just before returning the response.
///
/// hyper queues the headers and the body in one poll of the call, but in two steps. The connection runs on another
/// thread, and could otherwise send the headers and read the client's reaction between those steps.
pub(super) async fn send_headers_with_body() {
    if CALL_TASK.try_with(|task| task.excludes_connection.set(true)).is_ok() {
        tokio::task::yield_now().await;
    }
}

/// Starts the calls of one connection.
#[derive(Clone, Default)]
pub(super) struct CallExecutor {
    /// Held while the connection is polled.
    connection_lock: Arc<Mutex<()>>,
}

impl CallExecutor {
    /// Runs the connection to its end, except while a call has excluded it with [`send_headers_with_body`].
    pub fn run_connection<F: Future>(&self, mut connection: Pin<&mut F>) -> impl Future<Output = F::Output> + Unpin {
        std::future::poll_fn(move |cx| {
            let _guard = self.connection_lock.lock();
            connection.as_mut().poll(cx)
        })
    }
}

impl<F: Future<Output = ()> + Send + 'static> hyper::rt::Executor<F> for CallExecutor {
    fn execute(&self, call: F) {
        let (abort, registration) = AbortHandle::new_pair();
        let task = CallTask { abort, excludes_connection: Cell::new(false) };
        let call = CallFuture { call, connection_lock: Arc::clone(&self.connection_lock) };
        tokio::spawn(CALL_TASK.scope(task, Abortable::new(call, registration)));
    }
}

pin_project! {
    struct CallFuture<F> {
        #[pin]
        call: F,
        connection_lock: Arc<Mutex<()>>,
    }
}

impl<F: Future> Future for CallFuture<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let _guard = CALL_TASK.with(|task| task.excludes_connection.take()).then(|| this.connection_lock.lock());
        this.call.poll(cx)
    }
}
