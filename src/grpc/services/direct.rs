//! In-process API calls, for subcommands that open a database directly. The calls are validated and recorded like those
//! to a server without access control.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::audit::Auditing;
use super::history::Histories;
use super::log::Logging;
use crate::dealer::{Dealer, DealerError};
use crate::identity::Caller;
use crate::pb;
use crate::pb::audit_service_server::AuditService;
use crate::pb::history_service_server::HistoryService;
use crate::pb::log_service_server::LogService;

/// Calls the services of a dealer in this process, without a network connection.
pub(crate) struct Direct(pub Arc<Dealer>);

type Answer<T> = Result<Response<T>, Status>;

impl Direct {
    /// Hashes and signs all committed entries of the signed log. A running server does this automatically.
    pub async fn catch_up_log(&self) -> Result<(), Status> {
        Ok(self.0.log().catch_up().await.map_err(DealerError::from)?)
    }

    pub async fn get_checkpoint(&self, ask: pb::GetCheckpointRequest) -> Answer<pb::GetCheckpointResponse> {
        Logging(Arc::clone(&self.0)).get_checkpoint(from_anybody(ask)).await
    }

    pub async fn get_evidence(&self, ask: pb::GetEvidenceRequest) -> Answer<pb::GetEvidenceResponse> {
        Logging(Arc::clone(&self.0)).get_evidence(from_anybody(ask)).await
    }

    pub async fn list_hands(&self, ask: pb::ListHandsRequest) -> Answer<pb::ListHandsResponse> {
        Histories(Arc::clone(&self.0)).list_hands(from_anybody(ask)).await
    }

    pub async fn open_deck(&self, ask: pb::OpenDeckRequest) -> Answer<pb::OpenDeckResponse> {
        Auditing(Arc::clone(&self.0)).open_deck(from_anybody(ask)).await
    }

    pub async fn list_deck_openings(&self, ask: pb::ListDeckOpeningsRequest) -> Answer<pb::ListDeckOpeningsResponse> {
        Auditing(Arc::clone(&self.0)).list_deck_openings(from_anybody(ask)).await
    }
}

fn from_anybody<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.extensions_mut().insert(Arc::new(Caller::anybody()));
    request
}
