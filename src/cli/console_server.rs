//! Serves the console on a TCP listener.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tracing::Instrument;

use crate::console::Console;
use crate::grpc::PageServer;

/// The default maximum number of browser connections.
pub(super) const MAX_CONNECTIONS: u32 = 1_000;
/// How long shutdown waits for in-flight requests. A form that is cut off is safe to resubmit, because it carries a
/// request ID.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(2);

/// Serves the console over plain HTTP until the future is dropped.
pub(super) async fn serve(listener: TcpListener, console: Arc<Console>) {
    serve_until(PageServer::new(listener, MAX_CONNECTIONS), console, pending()).await;
}

/// Serves the console until `stop` completes, and then gives in-flight requests a short time to finish.
pub(super) async fn serve_until(site: PageServer, console: Arc<Console>, stop: impl Future<Output = ()>) {
    let (stopping, stopped) = oneshot::channel::<()>();
    let serving = site.serve(
        Arc::new(move |request| Box::pin(Arc::clone(&console).handle_request(request))),
        Box::pin(async move { _ = stopped.await }),
    );
    let deadline = async move {
        stop.await;
        drop(stopping);
        tokio::time::sleep(SHUTDOWN_GRACE).await;
    };
    tokio::select! {
        // The span distinguishes the console's connections from the dealer's in log lines.
        () = Box::pin(serving).instrument(tracing::warn_span!("console")) => {}
        () = deadline => {}
    }
}
