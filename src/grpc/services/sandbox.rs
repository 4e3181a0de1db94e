//! Implements `SandboxService`: scripted deals. Only `razz-dealer sandbox` serves it.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use crate::dealer::Dealer;
use crate::grpc::access;
use crate::grpc::convert::{self, ValidateAll};
use crate::pb;
use crate::pb::sandbox_service_server::SandboxService;

pub(super) struct SandboxApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl SandboxService for SandboxApi {
    async fn script_hand(
        &self,
        request: Request<pb::ScriptHandRequest>,
    ) -> Result<Response<pb::ScriptHandResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let (table, hand, script) = (
            convert::parse_table_id(&request.table_id),
            convert::parse_hand_number(request.hand_number),
            convert::parse_script(&request),
        )
            .all()?;
        self.0.script_hand(table, hand, script).await?;
        Ok(Response::new(pb::ScriptHandResponse {}))
    }
}
