//! Serves the API within this process, for commands that open a database directly. The calls are validated and recorded
//! as they would be by a server without access control, but no limit for callers applies.

use std::sync::Arc;

use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use tokio::io::{DuplexStream, duplex};
use tonic::codegen::http::Request;
use tower::ServiceExt;

use super::services::build_api_routes;
use crate::dealer::Dealer;
use crate::grpc::access::{Callers, Repeated, RevocationPoller};
use crate::identity::Caller;
use crate::record::RECOVER;

const BUFFER_BYTES: usize = 256 * 1024;

/// Who makes the calls. Both may do everything.
#[derive(Clone, Copy)]
pub(crate) enum LocalCaller {
    Anybody,
    /// The records name `recover` as their caller, and are marked as repeated.
    Restore,
}

/// Returns a function that opens a connection to the dealer's services. No other process can reach them.
pub(crate) fn serve_in_process(dealer: &Arc<Dealer>, caller: LocalCaller) -> impl Fn() -> DuplexStream + Send + use<> {
    let revocations = RevocationPoller::new(Arc::clone(dealer), Arc::new(Callers::anybody()));
    let routes = build_api_routes(dealer, Arc::new(revocations)).prepare();

    move || {
        let service = routes.clone().map_request(move |mut request: Request<hyper::body::Incoming>| {
            let mut identity = Caller::anybody();
            if let LocalCaller::Restore = caller {
                RECOVER.clone_into(&mut identity.name);
                request.extensions_mut().insert(Repeated);
            }
            request.extensions_mut().insert(Arc::new(identity));
            request
        });
        let (client, server) = duplex(BUFFER_BYTES);
        let server = TokioIo::new(server);
        tokio::spawn(
            http2::Builder::new(TokioExecutor::new()).serve_connection(server, TowerToHyperService::new(service)),
        );
        client
    }
}
