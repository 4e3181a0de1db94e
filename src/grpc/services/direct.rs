//! In-process API calls, for subcommands that open a database directly. The calls are validated and recorded as they
//! would be by a server without access control.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::audit::AuditApi;
use super::history::HistoryApi;
use super::log::LogApi;
use crate::dealer::{Dealer, DealerError};
use crate::identity::Caller;
use crate::pb;
use crate::pb::audit_service_server::AuditService;
use crate::pb::history_service_server::HistoryService;
use crate::pb::log_service_server::LogService;

/// Calls the services of a dealer in this process, without a network connection.
pub(crate) struct InProcessApi(pub Arc<Dealer>);

type RpcResult<T> = Result<Response<T>, Status>;

impl InProcessApi {
    /// Hashes and signs all committed entries of the signed log. A running server does this automatically.
    pub async fn catch_up_log(&self) -> Result<(), Status> {
        Ok(self.0.log().catch_up().await.map_err(DealerError::from)?)
    }

    pub async fn get_checkpoint(&self, request: pb::GetCheckpointRequest) -> RpcResult<pb::GetCheckpointResponse> {
        LogApi(Arc::clone(&self.0)).get_checkpoint(unrestricted_request(request)).await
    }

    pub async fn get_evidence(&self, request: pb::GetEvidenceRequest) -> RpcResult<pb::GetEvidenceResponse> {
        LogApi(Arc::clone(&self.0)).get_evidence(unrestricted_request(request)).await
    }

    pub async fn list_hands(&self, request: pb::ListHandsRequest) -> RpcResult<pb::ListHandsResponse> {
        HistoryApi(Arc::clone(&self.0)).list_hands(unrestricted_request(request)).await
    }

    pub async fn open_deck(&self, request: pb::OpenDeckRequest) -> RpcResult<pb::OpenDeckResponse> {
        AuditApi(Arc::clone(&self.0)).open_deck(unrestricted_request(request)).await
    }

    pub async fn list_deck_openings(
        &self,
        request: pb::ListDeckOpeningsRequest,
    ) -> RpcResult<pb::ListDeckOpeningsResponse> {
        AuditApi(Arc::clone(&self.0)).list_deck_openings(unrestricted_request(request)).await
    }
}

fn unrestricted_request<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.extensions_mut().insert(Arc::new(Caller::anybody()));
    request
}
