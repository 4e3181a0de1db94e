//! Implements `ServerService`: information about the server and the caller, and the list of deck keys.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::authorise_list;
use crate::dealer::Dealer;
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
        Ok(Response::new(convert::server_info(&requester.caller, self.0.is_play_stopped(), self.0.is_sandbox())))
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
}
