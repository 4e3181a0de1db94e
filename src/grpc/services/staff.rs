//! Implements `StaffService`: suspensions, seizures, revocations, pauses, stops, and their records.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::{authorise_list, build_size_limited_page};
use super::wallet::{BookedPayment, read_booked_payment};
use crate::dealer::{Dealer, DealerError, RequestContext, run_to_completion};
use crate::grpc::access::{self, RevocationPoller};
use crate::grpc::convert::{self, BadRequest, ValidateAll, staff};
use crate::pb;
use crate::pb::staff_service_server::StaffService;
use crate::store::staff::StaffKind;

pub(super) struct StaffApi {
    pub dealer: Arc<Dealer>,
    pub revocations: Arc<RevocationPoller>,
}

impl StaffApi {
    async fn change_suspension(
        &self,
        kind: StaffKind,
        player: &str,
        case_id: &str,
        reason: &str,
        allow_no_wallet: bool,
        context: Result<RequestContext, BadRequest>,
    ) -> Result<(pb::StaffRecord, Vec<pb::OpenCase>), Status> {
        let (context, player, reason, case_id) = (
            context,
            convert::parse_real_player_id(player),
            staff::parse_reason(kind, reason),
            staff::parse_case_id(case_id),
        )
            .all()?;

        let dealer = Arc::clone(&self.dealer);
        let request = context.staff_request(kind, player.as_str(), &reason, case_id);
        let (record, open) =
            run_to_completion(async move { dealer.change_suspension(&player, &request, allow_no_wallet).await })
                .await?;
        Ok((staff::staff_record_to_proto(record), staff::open_cases_to_proto(open)))
    }

    async fn change_revocation(
        &self,
        kind: StaffKind,
        name: &str,
        reason: &str,
        context: Result<RequestContext, BadRequest>,
    ) -> Result<pb::StaffRecord, Status> {
        let (context, name, reason) =
            (context, staff::parse_caller_name(name), staff::parse_reason(kind, reason)).all()?;
        let dealer = Arc::clone(&self.dealer);
        let request = context.staff_request(kind, &name, &reason, "");
        let record = run_to_completion(async move { dealer.change_revocation(&request).await }).await?;
        // Apply the change on this dealer immediately. Other dealers see it at their next poll.
        self.revocations.apply_new_revocations().await.map_err(DealerError::after_commit)?;
        Ok(staff::staff_record_to_proto(record))
    }

    async fn change_pause(
        &self,
        kind: StaffKind,
        table: &str,
        reason: &str,
        context: Result<RequestContext, BadRequest>,
    ) -> Result<(pb::Table, pb::StaffRecord), Status> {
        let (context, table, reason) =
            (context, convert::parse_table_id(table), staff::parse_reason(kind, reason)).all()?;
        let dealer = Arc::clone(&self.dealer);
        let request = context.staff_request(kind, &table.to_string(), &reason, "");
        let (table, record) =
            run_to_completion(Box::pin(async move { dealer.pause_or_resume(table, &request).await })).await?;
        Ok((convert::table_to_proto(&table, self.dealer.interruptions()), staff::staff_record_to_proto(record)))
    }

    async fn change_play_status(
        &self,
        kind: StaffKind,
        reason: &str,
        context: Result<RequestContext, BadRequest>,
    ) -> Result<(pb::StaffRecord, bool), Status> {
        let (context, reason) = (context, staff::parse_reason(kind, reason)).all()?;
        let request = context.staff_request(kind, "", &reason, "");

        let dealer = Arc::clone(&self.dealer);
        let (record, is_stopped) =
            run_to_completion(Box::pin(async move { dealer.stop_or_resume_play(&request).await })).await?;
        Ok((staff::staff_record_to_proto(record), is_stopped))
    }
}

#[tonic::async_trait]
impl StaffService for StaffApi {
    async fn suspend_player(
        &self,
        request: Request<pb::SuspendPlayerRequest>,
    ) -> Result<Response<pb::SuspendPlayerResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let kind = if request.block_withdrawals { StaffKind::Freeze } else { StaffKind::Suspend };
        let pb::SuspendPlayerRequest { player_id, case_id, reason, allow_no_wallet, .. } = request;
        let (record, open_cases) =
            self.change_suspension(kind, &player_id, &case_id, &reason, allow_no_wallet, context).await?;
        Ok(Response::new(pb::SuspendPlayerResponse { record: Some(record), open_cases }))
    }

    async fn reinstate_player(
        &self,
        request: Request<pb::ReinstatePlayerRequest>,
    ) -> Result<Response<pb::ReinstatePlayerResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let pb::ReinstatePlayerRequest { player_id, case_id, reason, .. } = request;
        let (record, open_cases) =
            self.change_suspension(StaffKind::Reinstate, &player_id, &case_id, &reason, false, context).await?;
        Ok(Response::new(pb::ReinstatePlayerResponse { record: Some(record), open_cases }))
    }

    async fn seize_chips(
        &self,
        request: Request<pb::SeizeChipsRequest>,
    ) -> Result<Response<pb::SeizeChipsResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, (wallet_key, chips), case_id, reason) = (
            requester.build_request_context(&request.request_id),
            staff::parse_seized_chips(&request),
            staff::parse_case_id(&request.case_id).map(str::to_owned),
            staff::parse_reason(StaffKind::Seize, &request.reason),
        )
            .all()?;

        let (dealer, caller) = (Arc::clone(&self.dealer), context.caller.clone());
        let seize = async move { dealer.seize(&wallet_key, chips, &case_id, &reason, &context).await };
        let (record, payment) = run_to_completion(Box::pin(seize)).await?;

        let BookedPayment { wallet, transfer, .. } = read_booked_payment(&self.dealer, payment, &caller).await?;
        let record = Some(staff::staff_record_to_proto(record));
        Ok(Response::new(pb::SeizeChipsResponse { record, wallet, transfer }))
    }

    async fn revoke_tokens(
        &self,
        request: Request<pb::RevokeTokensRequest>,
    ) -> Result<Response<pb::RevokeTokensResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let record = self.change_revocation(StaffKind::Revoke, &request.name, &request.reason, context).await?;
        Ok(Response::new(pb::RevokeTokensResponse { record: Some(record) }))
    }

    async fn restore_tokens(
        &self,
        request: Request<pb::RestoreTokensRequest>,
    ) -> Result<Response<pb::RestoreTokensResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let record = self.change_revocation(StaffKind::Restore, &request.name, &request.reason, context).await?;
        Ok(Response::new(pb::RestoreTokensResponse { record: Some(record) }))
    }

    async fn pause_tournament(
        &self,
        request: Request<pb::PauseTournamentRequest>,
    ) -> Result<Response<pb::PauseTournamentResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let (table, record) = self.change_pause(StaffKind::Pause, &request.table_id, &request.reason, context).await?;
        Ok(Response::new(pb::PauseTournamentResponse { table: Some(table), record: Some(record) }))
    }

    async fn resume_tournament(
        &self,
        request: Request<pb::ResumeTournamentRequest>,
    ) -> Result<Response<pb::ResumeTournamentResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let (table, record) = self.change_pause(StaffKind::Resume, &request.table_id, &request.reason, context).await?;
        Ok(Response::new(pb::ResumeTournamentResponse { table: Some(table), record: Some(record) }))
    }

    async fn stop_play(&self, request: Request<pb::StopPlayRequest>) -> Result<Response<pb::StopPlayResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let (record, play_stopped) = self.change_play_status(StaffKind::Stop, &request.reason, context).await?;
        Ok(Response::new(pb::StopPlayResponse { record: Some(record), play_stopped }))
    }

    async fn resume_play(
        &self,
        request: Request<pb::ResumePlayRequest>,
    ) -> Result<Response<pb::ResumePlayResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let (record, play_stopped) = self.change_play_status(StaffKind::Reopen, &request.reason, context).await?;
        Ok(Response::new(pb::ResumePlayResponse { record: Some(record), play_stopped }))
    }

    async fn list_staff_records(
        &self,
        request: Request<pb::ListStaffRecordsRequest>,
    ) -> Result<Response<pb::ListStaffRecordsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (subject, size, before) = (
            staff::parse_subject(&request.subject),
            convert::parse_page_size(request.page_size),
            staff::decode_page_token(&request.page_token),
        )
            .all()?;

        let subject = &*subject;
        build_size_limited_page(size, |size| async move {
            let records = self.dealer.staff_records(subject, before, size).await?;
            Ok(staff::records_response(records, self.dealer.list_open_cases(subject).await?))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }
}
