//! Implements `ServerService`: information about the server and the caller, the list of deck keys, and the lease.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::authorise_list;
use crate::dealer::{Dealer, DealerError, run_to_completion};
use crate::grpc::access;
use crate::grpc::convert::{self, ValidateAll};
use crate::pb;
use crate::pb::server_service_server::ServerService;

pub(super) struct ServerApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl ServerService for ServerApi {
    async fn get_server_info(
        &self,
        request: Request<pb::GetServerInfoRequest>,
    ) -> Result<Response<pb::GetServerInfoResponse>, Status> {
        let (requester, _) = access::authorise(request)?;
        let room_id = self.0.log().room_id().await.map_err(DealerError::from)?;
        Ok(Response::new(convert::server_info(&requester.caller, &self.0, room_id)))
    }

    async fn list_deck_keys(
        &self,
        request: Request<pb::ListDeckKeysRequest>,
    ) -> Result<Response<pb::ListDeckKeysResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (after, size) =
            (convert::decode_key_token(&request.page_token), convert::parse_page_size(request.page_size)).all()?;
        Ok(tokens.issue_in(Response::new(convert::deck_keys_response(&self.0.deck_keys().await?, after, size))))
    }

    async fn renew_lease(
        &self,
        request: Request<pb::RenewLeaseRequest>,
    ) -> Result<Response<pb::RenewLeaseResponse>, Status> {
        access::authorise(request)?;
        let dealer = Arc::clone(&self.0);
        // In a large room, ending a lapse can take longer than the caller waits.
        run_to_completion(async move { dealer.renew_lease().await }).await?;
        Ok(Response::new(pb::RenewLeaseResponse {}))
    }

    async fn end_lease(&self, request: Request<pb::EndLeaseRequest>) -> Result<Response<pb::EndLeaseResponse>, Status> {
        let (requester, _) = access::authorise(request)?;
        let dealer = Arc::clone(&self.0);
        run_to_completion(async move { dealer.end_lease().await }).await?;
        tracing::warn!(caller = requester.caller.name.as_str(), "the platform's lease was ended");
        Ok(Response::new(pb::EndLeaseResponse {}))
    }
}
