//! The gRPC server for the contract `razz.dealer.v1`. Each service has a thin file. `convert` reads all requests and
//! writes all answers, and `status` turns all errors into statuses.

mod acceptor;
mod access;
mod audit_service;
mod budget;
mod budget_layer;
mod connection;
mod convert;
mod deadline;
mod dealer_service;
pub mod echo;
mod executor;
mod export;
mod fairness_service;
mod health;
mod history_service;
mod incoming;
mod limits;
mod methods;
mod observe;
mod peer;
mod pieces;
mod reconcile;
mod server_service;
mod status;
mod table_service;
mod tls;
mod transport;
mod wallet_service;
mod watch_service;
mod web;

use std::pin::Pin;
use std::sync::Arc;

use tonic::body::Body;
use tonic::codegen::http::Response;
use tonic::service::Routes;
use tonic_web::GrpcWebLayer;
use tower::ServiceBuilder;
use tower::util::{MapResponseLayer, option_layer};

pub use access::{Callers, ROLES};
pub use budget::MAX_CONNECTION_BYTES;
pub use convert::{BadRequest, ended_hand, hand_history, hands_in_format, head_of_format};
pub use incoming::{ConnectionSettings, Incoming};
pub use limits::{Allowance, Allowances};
pub use status::DOMAIN;
pub use tls::TlsFiles;

use access::AccessLayer;
use budget_layer::BudgetLayer;
use limits::CallerLimits;
use transport::Transport;

use crate::dealer::{Dealer, to_the_end};
use crate::pb;
use crate::pb::audit_service_server::AuditServiceServer;
use crate::pb::dealer_service_server::DealerServiceServer;
use crate::pb::fairness_service_server::FairnessServiceServer;
use crate::pb::history_service_server::HistoryServiceServer;
use crate::pb::server_service_server::ServerServiceServer;
use crate::pb::table_service_server::TableServiceServer;
use crate::pb::wallet_service_server::WalletServiceServer;

/// The largest request, in bytes. Normal requests have less than a tenth of it.
const MAX_REQUEST_BYTES: usize = 64 * 1024;

type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Serves the contract, health checks and reflection (v1 and v1alpha) on this listener until `stop` ends. Open calls
/// are answered before the future ends.
pub fn serve(
    incoming: impl Into<Incoming>,
    dealer: Arc<Dealer>,
    stop: impl Future<Output = ()> + Send + 'static,
) -> BoxFuture<anyhow::Result<()>> {
    // The server has the same type for all callers. Otherwise each of them would compile the whole transport again.
    boxed(incoming.into(), dealer, Box::pin(stop))
}

fn boxed(incoming: Incoming, dealer: Arc<Dealer>, stop: BoxFuture<()>) -> BoxFuture<anyhow::Result<()>> {
    Box::pin(serve_until(incoming, dealer, stop))
}

async fn serve_until(incoming: Incoming, dealer: Arc<Dealer>, stop: BoxFuture<()>) -> anyhow::Result<()> {
    let (reporter, health) = tonic_health::server::health_reporter();
    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(pb::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
            // With this, clients such as grpcurl show the `reason` of an error.
            .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET)
    };
    let dealing = DealerServiceServer::new(dealer_service::Dealing(Arc::clone(&dealer)));
    let tables = TableServiceServer::new(table_service::Tables(Arc::clone(&dealer)));
    let auditing = AuditServiceServer::new(audit_service::Auditing(Arc::clone(&dealer)));
    let fairness = FairnessServiceServer::new(fairness_service::Fairness(Arc::clone(&dealer)));
    let histories = HistoryServiceServer::new(history_service::Histories(Arc::clone(&dealer)));
    let watching = watch_service::Watching(Arc::clone(&dealer));
    let serving = ServerServiceServer::new(server_service::Serving(Arc::clone(&dealer)));
    let feeding = Arc::clone(&dealer).feed_watchers();
    let wallets = WalletServiceServer::new(wallet_service::Wallets(Arc::clone(&dealer)));
    let stop = health::report_until(stop, reporter, dealer);
    let (origins, callers) = (incoming.web_origins(), incoming.callers());
    let limits = incoming.allowances().map(|allowances| Arc::new(CallerLimits::new(allowances)));
    let is_web = !origins.is_empty();
    let routes = Routes::new(health.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(reflection().build_v1()?.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(reflection().build_v1alpha()?.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(dealing.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(tables.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(auditing.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(fairness.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(histories.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(wallets.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(serving.max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(watching);
    let service = ServiceBuilder::new()
        .layer(option_layer(is_web.then(|| web::cors(&origins))))
        .layer(option_layer(is_web.then(|| web::OriginLayer(origins))))
        .layer(option_layer(is_web.then(GrpcWebLayer::new)))
        .layer(MapResponseLayer::new(|response: Response<_>| response.map(Body::new)))
        .layer(observe::Observe)
        .layer(AccessLayer(Arc::clone(&callers)))
        .layer(BudgetLayer(limits))
        .layer(MapResponseLayer::new(status::with_reason))
        .service(routes.prepare());
    tokio::select! {
        () = incoming.serve(Transport::new(service, is_web), stop) => Ok(()),
        () = feeding => Ok(()),
        () = callers.keep_current() => Ok(()),
    }
}
