//! Implements the API's gRPC services, one per module. Each handler converts its request, calls the dealer, and
//! converts the result.

mod audit;
mod dealer;
mod export;
mod fairness;
pub(super) mod health;
mod history;
mod lists;
mod log;
mod report;
mod sandbox;
mod server;
mod staff;
mod table;
mod wallet;
mod watch;

use std::sync::Arc;

use tonic::service::Routes;

use super::access::RevocationPoller;
use super::net::memory::MAX_REQUEST_BYTES;
use crate::dealer::Dealer;
use crate::pb;
use crate::pb::audit_service_server::AuditServiceServer;
use crate::pb::dealer_service_server::DealerServiceServer;
use crate::pb::fairness_service_server::FairnessServiceServer;
use crate::pb::history_service_server::HistoryServiceServer;
use crate::pb::log_service_server::LogServiceServer;
use crate::pb::report_service_server::ReportServiceServer;
use crate::pb::sandbox_service_server::SandboxServiceServer;
use crate::pb::server_service_server::ServerServiceServer;
use crate::pb::staff_service_server::StaffServiceServer;
use crate::pb::table_service_server::TableServiceServer;
use crate::pb::wallet_service_server::WalletServiceServer;

const LIMIT: usize = MAX_REQUEST_BYTES;

/// Builds the routes of all services, including reflection but without health checks.
pub(super) fn build_routes(dealer: &Arc<Dealer>, revocations: Arc<RevocationPoller>) -> anyhow::Result<Routes> {
    let reflection = || {
        let builder = tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(pb::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
            // These descriptors let clients such as grpcurl show the `reason` of an error.
            .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET);
        if dealer.is_sandbox() {
            builder.register_encoded_file_descriptor_set(pb::SANDBOX_DESCRIPTOR_SET)
        } else {
            builder
        }
    };

    Ok(build_api_routes(dealer, revocations)
        .add_service(reflection().build_v1()?.max_decoding_message_size(LIMIT))
        .add_service(reflection().build_v1alpha()?.max_decoding_message_size(LIMIT)))
}

/// Like [`build_routes`], but without reflection, whose descriptors take longer to read than a short command runs.
pub(super) fn build_api_routes(dealer: &Arc<Dealer>, revocations: Arc<RevocationPoller>) -> Routes {
    let shared = || Arc::clone(dealer);
    let staff = staff::StaffApi { dealer: shared(), revocations };
    let mut routes = Routes::default();
    if dealer.is_sandbox() {
        routes = routes
            .add_service(SandboxServiceServer::new(sandbox::SandboxApi(shared())).max_decoding_message_size(LIMIT));
    }

    routes
        .add_service(DealerServiceServer::new(dealer::DealerApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(TableServiceServer::new(table::TableApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(AuditServiceServer::new(audit::AuditApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(FairnessServiceServer::new(fairness::FairnessApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(HistoryServiceServer::new(history::HistoryApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(LogServiceServer::new(log::LogApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(ReportServiceServer::new(report::ReportApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(WalletServiceServer::new(wallet::WalletApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(ServerServiceServer::new(server::ServerApi(shared())).max_decoding_message_size(LIMIT))
        .add_service(StaffServiceServer::new(staff).max_decoding_message_size(LIMIT))
        .add_service(watch::WatchApi(shared()))
}
