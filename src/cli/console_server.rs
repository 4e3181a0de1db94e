//! Puts the console on a listener.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tracing::Instrument;

use crate::console::Console;
use crate::grpc::Site;

/// The default limit of connections from browsers.
pub(super) const MAX_CONNECTIONS: u32 = 1_000;
/// How long open requests may delay the end. A form that is cut off can be sent again: it has a request id.
const GRACE: Duration = Duration::from_secs(2);

/// Serves plain HTTP until it is dropped.
pub(super) async fn serve(listener: TcpListener, console: Arc<Console>) {
    serve_until(Site::new(listener, MAX_CONNECTIONS), console, pending()).await;
}

/// Serves until `stop` ends, and then finishes the open requests.
pub(super) async fn serve_until(site: Site, console: Arc<Console>, stop: impl Future<Output = ()>) {
    let (stopping, stopped) = oneshot::channel::<()>();
    let serving = site.serve(
        Arc::new(move |request| Box::pin(Arc::clone(&console).answer(request))),
        Box::pin(async move { _ = stopped.await }),
    );
    let deadline = async move {
        stop.await;
        drop(stopping);
        tokio::time::sleep(GRACE).await;
    };
    tokio::select! {
        // The span tells these connections from the dealer's own in the log.
        () = Box::pin(serving).instrument(tracing::warn_span!("console")) => {}
        () = deadline => {}
    }
}
