//! Implements `DealerService`: dealing, playing, settling and voiding hands.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::dealer::{Dealer, RequestContext, TableRequest};
use crate::engine::Viewer;
use crate::grpc::access;
use crate::grpc::convert::{self, ValidateAll};
use crate::pb;
use crate::pb::dealer_service_server::DealerService;

pub(super) struct DealerApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl DealerService for DealerApi {
    async fn deal(&self, request: Request<pb::DealRequest>) -> Result<Response<pb::DealResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, hand) = (
            requester.build_request_context(&request.request_id),
            convert::parse_table_id(&request.table_id),
            convert::parse_hand_number(request.hand_number),
        )
            .all()?;
        let deal = if request.during_pause { TableRequest::DealInPause { hand } } else { TableRequest::Deal { hand } };
        let hand = self.0.play(table, &context, &deal, &Viewer::Public).await?;
        Ok(Response::new(pb::DealResponse { hand: Some(convert::hand_to_proto(&hand)) }))
    }

    async fn act(&self, request: Request<pb::ActRequest>) -> Result<Response<pb::ActResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, id, player, action, seq, viewer) = (
            requester.build_request_context(&request.request_id),
            convert::parse_hand_id(&request.hand_id),
            convert::parse_player_id("player_id", &request.player_id),
            convert::parse_action(request.action),
            convert::parse_expected_seq(request.expected_seq),
            convert::parse_viewer(&request.as_player),
        )
            .all()?;
        let (table, hand) = self.0.locate(id).await?;
        let context = RequestContext { hand: Some(id), ..context };
        let act = TableRequest::Act { hand, player, action, expected_seq: Some(seq) };
        let hand = self.0.play(table, &context, &act, &viewer).await?;
        Ok(Response::new(pb::ActResponse { hand: Some(convert::hand_to_proto(&hand)) }))
    }

    async fn settle(&self, request: Request<pb::SettleRequest>) -> Result<Response<pb::SettleResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, id) =
            (requester.build_request_context(&request.request_id), convert::parse_hand_id(&request.hand_id)).all()?;
        let (table, hand) = self.0.locate(id).await?;
        let context = RequestContext { hand: Some(id), ..context };
        let hand = self.0.play(table, &context, &TableRequest::Settle { hand }, &Viewer::Public).await?;
        Ok(Response::new(pb::SettleResponse { hand: Some(convert::hand_to_proto(&hand)) }))
    }

    async fn void_hand(&self, request: Request<pb::VoidHandRequest>) -> Result<Response<pb::VoidHandResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, id, reason) = (
            requester.build_request_context(&request.request_id),
            convert::parse_hand_id(&request.hand_id),
            convert::parse_reason(&request.reason),
        )
            .all()?;
        let (table, hand) = self.0.locate(id).await?;
        let context = RequestContext { hand: Some(id), ..context };
        let hand = self.0.play(table, &context, &TableRequest::Void { hand, reason }, &Viewer::Public).await?;
        Ok(Response::new(pb::VoidHandResponse { hand: Some(convert::hand_to_proto(&hand)) }))
    }

    async fn get_hand(&self, request: Request<pb::GetHandRequest>) -> Result<Response<pb::GetHandResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let (hand, viewer) =
            (convert::parse_hand_id(&request.hand_id), convert::parse_viewer(&request.as_player)).all()?;
        let hand = self.0.hand(hand, &viewer).await?;
        Ok(Response::new(pb::GetHandResponse { hand: Some(convert::hand_to_proto(&hand)) }))
    }
}
