//! Implements `AuditService`: opening decks, reading stored records, and reconciling the database.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::{authorise_list, build_size_limited_page};
use super::reconcile;
use crate::dealer::{Dealer, DeckRequest, RequestContext};
use crate::grpc::access;
use crate::grpc::convert::{self, ValidateAll};
use crate::identity::Role;
use crate::pb;
use crate::pb::audit_service_server::AuditService;

pub(super) struct AuditApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl AuditService for AuditApi {
    async fn open_deck(&self, request: Request<pb::OpenDeckRequest>) -> Result<Response<pb::OpenDeckResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, hand, auditor, reason) = (
            requester.build_request_context(&request.request_id),
            convert::parse_hand_id(&request.hand_id),
            convert::parse_staff_name("opened_by", &request.opened_by),
            convert::parse_reason(&request.reason),
        )
            .all()?;
        let (table, number) = self.0.locate(hand).await?;
        let context = RequestContext { hand: Some(hand), ..context };
        let deck = DeckRequest { auditor, reason, quiet: request.quiet, context };
        Ok(Response::new(convert::open_deck_response(&self.0.open_deck_with_options(table, number, deck).await?)))
    }

    async fn list_deck_openings(
        &self,
        request: Request<pb::ListDeckOpeningsRequest>,
    ) -> Result<Response<pb::ListDeckOpeningsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (filter, size, before) = (
            convert::parse_opening_filter(&request),
            convert::parse_page_size(request.page_size),
            convert::decode_opening_token(&request),
        )
            .all()?;

        let request = &request;
        build_size_limited_page(size, |size| async move {
            Ok(convert::deck_openings_response(request, self.0.deck_openings(filter, before, size).await?))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    async fn get_hand_records(
        &self,
        request: Request<pb::GetHandRecordsRequest>,
    ) -> Result<Response<pb::GetHandRecordsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (hand, size, skip) = (
            convert::parse_hand_id(&request.hand_id),
            convert::parse_page_size(request.page_size),
            convert::decode_record_token(&request.page_token),
        )
            .all()?;
        Ok(tokens.issue_in(Response::new(convert::hand_records_response(self.0.hand_records(hand, skip, size).await?))))
    }

    async fn list_table_changes(
        &self,
        request: Request<pb::ListTableChangesRequest>,
    ) -> Result<Response<pb::ListTableChangesResponse>, Status> {
        let (requester, request, tokens) = authorise_list(request)?;
        let (table, size, from) = (
            convert::parse_table_id(&request.table_id),
            convert::parse_page_size(request.page_size),
            convert::decode_change_token(&request.page_token),
        )
            .all()?;

        let is_auditor = requester.caller.is(Role::Auditor);
        build_size_limited_page(size, |size| async move {
            Ok(convert::table_changes_response(table, &self.0.table_changes(table, from, size).await?, is_auditor))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    type ReconcileStream = reconcile::ResponseStream;

    async fn reconcile(
        &self,
        request: Request<pb::ReconcileRequest>,
    ) -> Result<Response<Self::ReconcileStream>, Status> {
        let (_, request) = access::authorise(request)?;
        Ok(Response::new(reconcile::start_reconciliation(Arc::clone(&self.0), &request)?))
    }
}
