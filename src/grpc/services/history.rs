//! Implements `HistoryService`: listing, reading and exporting past hands.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::export;
use super::lists::{authorise_list, build_size_limited_page, convert_in_chunks};
use crate::dealer::{Dealer, DealerError, ListedHand};
use crate::grpc::convert::{self, ValidateAll};
use crate::grpc::{access, status};
use crate::pb;
use crate::pb::history_service_server::HistoryService;

pub(super) struct HistoryApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl HistoryService for HistoryApi {
    async fn list_hands(
        &self,
        request: Request<pb::ListHandsRequest>,
    ) -> Result<Response<pb::ListHandsResponse>, Status> {
        let (requester, request, tokens) = authorise_list(request)?;
        let (query, after, size) = (
            convert::parse_hand_filter(request.filter.as_ref()),
            convert::decode_hand_token(&request.page_token),
            convert::parse_page_size(request.page_size),
        )
            .all()?;

        let query = &query;
        let sees_actors = requester.can_see_actors();
        build_size_limited_page(size, |size| async move {
            let (page, damaged, voids) = self.0.hand_page(query, after, size).await?;
            let summary = |listed: &ListedHand| pb::HandSummary {
                voided_by: if sees_actors { voids.get(&listed.hand.id).map(convert::actor_to_proto) } else { None },
                ..convert::hand_summary(listed)
            };
            Ok(pb::ListHandsResponse {
                hands: convert_in_chunks(&page.hands, summary).await,
                next_page_token: page.next.map_or_default(convert::encode_hand_token),
                damaged_hand_ids: damaged.iter().map(ToString::to_string).collect(),
            })
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    async fn get_hand_history(
        &self,
        request: Request<pb::GetHandHistoryRequest>,
    ) -> Result<Response<pb::GetHandHistoryResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (hand, viewer) =
            (convert::parse_hand_id(&request.hand_id), convert::parse_viewer(&request.as_player)).all()?;

        if requester.can_see_actors() && request.as_player.is_empty() {
            let (history, actors) = self.0.history_with_actors(hand).await?;
            return Ok(Response::new(convert::history_with_actors(&history, &actors)));
        }

        let history = self.0.hand_history(hand, &viewer).await;
        if let Some(player) = &requester.caller.player {
            let is_hidden = match &history {
                Ok(history) => history.played.seat_of(player).is_none(),
                // Treat an unknown hand like another player's hand, so that the error does not reveal whether it
                // exists. Any other error is returned below.
                Err(error) => matches!(error, DealerError::HandUnknown(_)),
            };
            if is_hidden {
                return Err(status::not_dealt_in_status());
            }
        }
        Ok(Response::new(convert::hand_history(&history?)))
    }

    type ExportHandsStream = export::ResponseStream;

    async fn export_hands(
        &self,
        request: Request<pb::ExportHandsRequest>,
    ) -> Result<Response<Self::ExportHandsStream>, Status> {
        let (requester, request) = access::authorise(request)?;
        Ok(Response::new(export::start_export(&self.0, &request, requester.can_see_actors())?))
    }
}
