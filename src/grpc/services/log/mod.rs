//! Implements `LogService`: checkpoints, the feed, and evidence.

mod evidence;
mod feed;

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::dealer::{Dealer, DealerError};
use crate::grpc::{access, convert};
use crate::pb;
use crate::pb::log_service_server::LogService;

pub(super) struct LogApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl LogService for LogApi {
    async fn get_checkpoint(
        &self,
        request: Request<pb::GetCheckpointRequest>,
    ) -> Result<Response<pb::GetCheckpointResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let log = self.0.log();
        let latest = log.checkpoint(convert::parse_old_size(request.old_size)?).await.map_err(DealerError::from)?;
        Ok(Response::new(convert::checkpoint_response(latest, log.verifiers())))
    }

    type WatchLogStream = feed::ResponseStream;

    async fn watch_log(&self, request: Request<pb::WatchLogRequest>) -> Result<Response<feed::ResponseStream>, Status> {
        feed::watch_log(&self.0, request).await.map(Response::new)
    }

    async fn get_evidence(
        &self,
        request: Request<pb::GetEvidenceRequest>,
    ) -> Result<Response<pb::GetEvidenceResponse>, Status> {
        evidence::get_evidence(&self.0, request).await.map(Response::new)
    }
}
