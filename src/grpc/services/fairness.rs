//! Implements `FairnessService`: card proofs, and players' card keys and cuts.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::dealer::{Dealer, RequestContext, TableRequest, run_to_completion};
use crate::engine::{TableCommand, Viewer};
use crate::grpc::access;
use crate::grpc::convert::{self, ValidateAll};
use crate::pb;
use crate::pb::fairness_service_server::FairnessService;

pub(super) struct FairnessApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl FairnessService for FairnessApi {
    async fn get_card_proofs(
        &self,
        request: Request<pb::GetCardProofsRequest>,
    ) -> Result<Response<pb::GetCardProofsResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let (hand, viewer) =
            (convert::parse_hand_id(&request.hand_id), convert::parse_viewer(&request.as_player)).all()?;
        let proofs = self.0.card_proofs(hand, &viewer).await?;
        Ok(Response::new(convert::card_proofs_response(&proofs)))
    }

    async fn set_card_key(
        &self,
        request: Request<pb::SetCardKeyRequest>,
    ) -> Result<Response<pb::SetCardKeyResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, player, card_key) = (
            requester.build_request_context(&request.request_id),
            convert::parse_table_id(&request.table_id),
            convert::parse_real_player_id(&request.player_id),
            convert::parse_card_key(&request.card_key),
        )
            .all()?;
        let dealer = Arc::clone(&self.0);
        let command = TableCommand::SetCardKey { player, card_key };
        run_to_completion(async move { dealer.change_table(table, command, &context).await }).await?;
        Ok(Response::new(pb::SetCardKeyResponse {}))
    }

    async fn pledge_cut(
        &self,
        request: Request<pb::PledgeCutRequest>,
    ) -> Result<Response<pb::PledgeCutResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, player, pledge) = (
            requester.build_request_context(&request.request_id),
            convert::parse_table_id(&request.table_id),
            convert::parse_real_player_id(&request.player_id),
            convert::parse_pledge("pledge", &request.pledge),
        )
            .all()?;
        let dealer = Arc::clone(&self.0);
        let command = TableCommand::PledgeCut { player, pledge };
        run_to_completion(async move { dealer.change_table(table, command, &context).await }).await?;
        Ok(Response::new(pb::PledgeCutResponse {}))
    }

    async fn cut(&self, request: Request<pb::CutRequest>) -> Result<Response<pb::CutResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, id, player, cut, next_pledge) = (
            requester.build_request_context(&request.request_id),
            convert::parse_hand_id(&request.hand_id),
            convert::parse_player_id("player_id", &request.player_id),
            convert::parse_cut(&request.cut),
            if request.next_pledge.is_empty() {
                Ok(None)
            } else {
                convert::parse_pledge("next_pledge", &request.next_pledge).map(Some)
            },
        )
            .all()?;

        let (table, hand) = self.0.locate(id).await?;
        let context = RequestContext { hand: Some(id), ..context };
        // A rejection reveals how far the hand has progressed, so pass the caller as the viewer to make
        // `spectator_delay` apply.
        let viewer = requester.caller.player.clone().map_or(Viewer::Public, Viewer::Player);
        self.0.play(table, &context, &TableRequest::Cut { hand, player, cut, next_pledge }, &viewer).await?;
        Ok(Response::new(pb::CutResponse {}))
    }
}
