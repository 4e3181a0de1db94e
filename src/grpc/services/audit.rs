//! `AuditService`: whole decks, and the database checked against itself.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::reconcile;
use crate::dealer::{Dealer, RequestContext};
use crate::grpc::access;
use crate::grpc::convert::{self, All};
use crate::pb;
use crate::pb::audit_service_server::AuditService;

pub(super) struct Auditing(pub Arc<Dealer>);

#[tonic::async_trait]
impl AuditService for Auditing {
    async fn open_deck(&self, request: Request<pb::OpenDeckRequest>) -> Result<Response<pb::OpenDeckResponse>, Status> {
        let (requester, request) = access::open(request)?;
        let (context, hand, opened_by, reason) = (
            requester.context(&request.request_id),
            convert::hand_id(&request.hand_id),
            convert::name("opened_by", &request.opened_by),
            convert::reason(&request.reason),
        )
            .all()?;
        let (table, number) = self.0.locate(hand).await?;
        let context = RequestContext { hand: Some(hand), ..context };
        let opened = self.0.open_deck(table, number, opened_by, reason, &context).await?;
        Ok(Response::new(convert::opened_deck(&opened)))
    }

    type ReconcileStream = reconcile::Answers;

    async fn reconcile(
        &self,
        request: Request<pb::ReconcileRequest>,
    ) -> Result<Response<Self::ReconcileStream>, Status> {
        let (_, request) = access::open(request)?;
        let only = match request.table_id.as_str() {
            "" => None,
            id => Some(convert::table_id(id)?),
        };
        Ok(Response::new(reconcile::start(Arc::clone(&self.0), only)?))
    }
}
