//! Implements `ReportService`: reports for the back office.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::{authorise_list, build_size_limited_page};
use crate::dealer::{Dealer, ReportQuery};
use crate::grpc::convert::{ValidateAll, books, reports};
use crate::grpc::{access, convert};
use crate::pb;
use crate::pb::report_service_server::ReportService;

pub(super) struct ReportApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl ReportService for ReportApi {
    async fn get_rake_report(
        &self,
        request: Request<pb::GetRakeReportRequest>,
    ) -> Result<Response<pb::GetRakeReportResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let (query, by) = (query, reports::parse_grouping(&request)).all()?;
        let (report, coverage) = self.0.rake_report(&query, &by).await?;
        Ok(tokens.issue_in(Response::new(reports::rake_response(query, &by, report, coverage))))
    }

    async fn list_results(
        &self,
        request: Request<pb::ListResultsRequest>,
    ) -> Result<Response<pb::ListResultsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let (query, table) = (query, reports::parse_table_filter(&request)).all()?;
        let (results, coverage) = self.0.results(&query, table).await?;
        Ok(tokens.issue_in(Response::new(reports::results_response(&query, &results, coverage))))
    }

    async fn list_sessions(
        &self,
        request: Request<pb::ListSessionsRequest>,
    ) -> Result<Response<pb::ListSessionsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let (player, query) = (convert::parse_player_id("player_id", &request.player_id), query).all()?;
        let (sessions, coverage) = self.0.sessions(&query, &player).await?;
        Ok(tokens.issue_in(Response::new(reports::sessions_response(&query, &player, sessions, coverage))))
    }

    async fn get_pair_report(
        &self,
        request: Request<pb::GetPairReportRequest>,
    ) -> Result<Response<pb::GetPairReportResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let (players, query) = (reports::parse_player_pair(&request), query).all()?;
        let (report, coverage) = self.0.pair_report(&query, players.each_ref()).await?;
        Ok(tokens.issue_in(Response::new(reports::pair_response(&query, players.each_ref(), report, coverage))))
    }

    async fn list_suspicious_pairs(
        &self,
        request: Request<pb::ListSuspiciousPairsRequest>,
    ) -> Result<Response<pb::ListSuspiciousPairsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token)?;
        let (verdict, coverage) = self.0.suspicious_pairs(&query).await?;
        build_size_limited_page(convert::parse_page_size(request.page_size)?, |size| {
            let query = ReportQuery { size: size as usize, ..query.clone() };
            std::future::ready(Ok(reports::suspicious_pairs_response(&query, verdict.clone(), coverage)))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    async fn list_quick_losses(
        &self,
        request: Request<pb::ListQuickLossesRequest>,
    ) -> Result<Response<pb::ListQuickLossesResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token)?;
        let (found, coverage) = self.0.quick_losses(&query).await?;
        Ok(tokens.issue_in(Response::new(reports::quick_losses_response(&query, found, coverage))))
    }

    async fn get_books(&self, request: Request<pb::GetBooksRequest>) -> Result<Response<pb::GetBooksResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let currencies = books::parse_books_request(&request)?;
        Ok(Response::new(books::books_response(&currencies, self.0.books(&currencies).await?)))
    }

    async fn get_period_books(
        &self,
        request: Request<pb::GetPeriodBooksRequest>,
    ) -> Result<Response<pb::GetPeriodBooksResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let (query, zone) = (query, reports::parse_time_zone(&request.time_zone)).all()?;

        let (report, coverage) = self.0.period_books(&query, None, request.by_day.then_some(zone)).await?;
        Ok(tokens.issue_in(Response::new(books::period_books_response(&query, &report, coverage))))
    }

    async fn get_statement(
        &self,
        request: Request<pb::GetStatementRequest>,
    ) -> Result<Response<pb::GetStatementResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let times = [request.start_time, request.end_time];
        let query = reports::parse_report_query(&request.currency, times, request.page_size, &request.page_token);
        let player = books::parse_statement_player(&request.player_id);
        let (player, query, zone) = (player, query, reports::parse_time_zone(&request.time_zone)).all()?;

        let (report, coverage) = self.0.period_books(&query, Some(&player), request.by_day.then_some(zone)).await?;
        Ok(tokens.issue_in(Response::new(books::statement_response(&query, &player, &report, coverage))))
    }

    async fn list_balances(
        &self,
        request: Request<pb::ListBalancesRequest>,
    ) -> Result<Response<pb::ListBalancesResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let query = books::parse_balances_query(&request)?;

        let report = self.0.player_balances(&query).await?;
        Ok(tokens.issue_in(Response::new(books::balances_response(&query, &report))))
    }

    async fn rebuild_reports(
        &self,
        request: Request<pb::RebuildReportsRequest>,
    ) -> Result<Response<pb::RebuildReportsResponse>, Status> {
        let (requester, _) = access::authorise(request)?;
        self.0.rebuild_reports().await?;
        tracing::info!(caller = requester.caller.name, "the reports were discarded and are being rebuilt");
        Ok(Response::new(pb::RebuildReportsResponse {}))
    }
}
