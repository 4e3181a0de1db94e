//! Implements `TableService`: tables, the lobby and seats.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::lists::{authorise_list, build_size_limited_page, convert_in_chunks};
use super::wallet::read_wallet_after_commit;
use crate::dealer::{
    Dealer, DealerError, RequestContext, Rights, TableChanged, TableRequest, TableResponse, run_to_completion,
};
use crate::engine::{PlayerId, TableCommand, TableEvent};
use crate::grpc::access::{self, Requester};
use crate::grpc::convert::{self, BadRequest, ValidateAll};
use crate::grpc::status::dealer;
use crate::ledger::{TableId, WalletKey};
use crate::pb;
use crate::pb::table_service_server::TableService;

pub(super) struct TableApi(pub Arc<Dealer>);

impl TableApi {
    fn table_to_proto(&self, table: &TableResponse) -> pb::Table {
        convert::table_to_proto(table, self.0.interruptions())
    }

    async fn run_command(
        &self,
        table: TableId,
        command: TableCommand,
        context: RequestContext,
    ) -> Result<TableChanged, DealerError> {
        self.run_command_with_rights(Rights::Full, table, TableRequest::Table(command), context).await
    }

    async fn run_command_with_rights(
        &self,
        rights: Rights,
        table: TableId,
        request: TableRequest,
        context: RequestContext,
    ) -> Result<TableChanged, DealerError> {
        let dealer = Arc::clone(&self.0);
        run_to_completion(async move { dealer.change_table_with_rights(rights, table, &request, &context).await }).await
    }

    /// Reads the player's wallet in the table's currency.
    async fn read_wallet_in_table_currency(
        &self,
        player: &PlayerId,
        changed: &TableChanged,
    ) -> Result<Option<pb::Wallet>, DealerError> {
        let key = WalletKey::new(player, &changed.table.state.settings.currency);
        Ok(Some(convert::wallet_to_proto(&read_wallet_after_commit(&self.0, &key).await?)))
    }
}

/// Parses the fields that all seat requests share.
fn parse_seat_request(
    request_id: &str,
    requester: &Requester,
    table: &str,
    player: &str,
) -> Result<(RequestContext, TableId, PlayerId), BadRequest> {
    (requester.build_request_context(request_id), convert::parse_table_id(table), convert::parse_real_player_id(player))
        .all()
}

#[tonic::async_trait]
impl TableService for TableApi {
    async fn create_table(
        &self,
        request: Request<pb::CreateTableRequest>,
    ) -> Result<Response<pb::CreateTableResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, settings) = (
            requester.build_request_context(&request.request_id),
            convert::parse_table_id(&request.table_id),
            convert::parse_settings(request.settings.as_ref()),
        )
            .all()?;

        let dealer = Arc::clone(&self.0);
        let hashed = convert::settings_for_request_hash(&request, &settings);
        let checked = convert::check_new_table(&settings);
        let settings = Box::pin(dealer.apply_outage_default(settings)).await?;
        let table = run_to_completion(async move {
            dealer.create_table_with_hash_input(table, &settings, &hashed, checked, &context).await
        })
        .await?;
        Ok(Response::new(pb::CreateTableResponse { table: Some(self.table_to_proto(&table)) }))
    }

    async fn get_table(&self, request: Request<pb::GetTableRequest>) -> Result<Response<pb::GetTableResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let (table, viewer) =
            (convert::parse_table_id(&request.table_id), convert::parse_viewer(&request.as_player)).all()?;
        let table = self.0.table(table, &viewer).await?;
        Ok(Response::new(pb::GetTableResponse { table: Some(self.table_to_proto(&table)) }))
    }

    async fn list_tables(
        &self,
        request: Request<pb::ListTablesRequest>,
    ) -> Result<Response<pb::ListTablesResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (filter, before, size) = (
            convert::parse_lobby_filter(&request),
            convert::decode_lobby_token(&request.page_token),
            convert::parse_page_size(request.page_size),
        )
            .all()?;

        let filter = &filter;
        let now = self.0.time();
        build_size_limited_page(size, |size| async move {
            let (lobby, damaged) = self.0.lobby_page(filter, before, size, now).await?;
            Ok(pb::ListTablesResponse {
                tables: convert_in_chunks(&lobby.tables, |table| convert::table_summary(table, now)).await,
                next_page_token: lobby.next.map_or_default(convert::encode_lobby_token),
                damaged_table_ids: damaged.iter().map(ToString::to_string).collect(),
            })
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    async fn update_table(
        &self,
        request: Request<pb::UpdateTableRequest>,
    ) -> Result<Response<pb::UpdateTableResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, update) = (
            requester.build_request_context(&request.request_id),
            convert::parse_table_id(&request.table_id),
            convert::parse_update(&request),
        )
            .all()?;

        let rights = requester.rights();
        let table = if request.sit_players_out {
            let dealer = Arc::clone(&self.0);
            run_to_completion(Box::pin(async move { dealer.sit_out_and_update(rights, table, update, &context).await }))
                .await?
        } else {
            self.run_command_with_rights(rights, table, TableRequest::Update(update), context).await?.table
        };
        Ok(Response::new(pb::UpdateTableResponse { table: Some(self.table_to_proto(&table)) }))
    }

    async fn close_table(
        &self,
        request: Request<pb::CloseTableRequest>,
    ) -> Result<Response<pb::CloseTableResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table) =
            (requester.build_request_context(&request.request_id), convert::parse_table_id(&request.table_id)).all()?;

        let closed = if request.after_hand {
            self.run_command(table, TableCommand::CloseAfterHand, context).await
        } else {
            let dealer = Arc::clone(&self.0);
            run_to_completion(async move { dealer.close_empty_table(table, &context).await }).await
        };

        let closed = closed.map_err(dealer::convert_close_error)?;
        Ok(Response::new(pb::CloseTableResponse { table: Some(self.table_to_proto(&closed.table)) }))
    }

    async fn take_seat(&self, request: Request<pb::TakeSeatRequest>) -> Result<Response<pb::TakeSeatResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let ((context, table, player), seat, chips, name) = (
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id),
            convert::parse_seat(request.seat),
            convert::parse_chips("buy_in", request.buy_in, 1),
            convert::parse_display_name(&request.display_name),
        )
            .all()?;

        let command = match name {
            name if request.sitting_out => {
                TableCommand::TakeSeatSittingOut { seat, player: player.clone(), chips, name }
            }
            Some(name) => TableCommand::TakeSeatAs { seat, player: player.clone(), chips, name },
            None => TableCommand::TakeSeat { seat, player: player.clone(), chips },
        };
        let taken = self.run_command(table, command, context).await?;

        let seat = match taken.event {
            Some(TableEvent::SeatTaken { seat, .. }) => i32::from(seat.number()),
            _ => 0,
        };
        let table = Some(self.table_to_proto(&taken.table));
        let wallet = self.read_wallet_in_table_currency(&player, &taken).await?;
        Ok(Response::new(pb::TakeSeatResponse { table, wallet, seat }))
    }

    async fn add_chips(&self, request: Request<pb::AddChipsRequest>) -> Result<Response<pb::AddChipsResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let ((context, table, player), chips) = (
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id),
            convert::parse_chips("amount", request.amount, 1),
        )
            .all()?;
        let added = self.run_command(table, TableCommand::AddChips { player: player.clone(), chips }, context).await;
        let added = added.map_err(|error| dealer::convert_add_chips_error(error, chips))?;
        let table = Some(self.table_to_proto(&added.table));
        let wallet = self.read_wallet_in_table_currency(&player, &added).await?;
        Ok(Response::new(pb::AddChipsResponse { table, wallet }))
    }

    async fn leave_seat(
        &self,
        request: Request<pb::LeaveSeatRequest>,
    ) -> Result<Response<pb::LeaveSeatResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, player) =
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id)?;

        let command = convert::parse_departure(&request, player.clone())?;
        let left =
            self.run_command_with_rights(requester.rights(), table, TableRequest::Table(command), context).await?;

        let amount = match left.event {
            Some(TableEvent::SeatLeft { chips, .. }) => chips.units(),
            _ => 0,
        };
        let table = Some(self.table_to_proto(&left.table));
        let wallet = self.read_wallet_in_table_currency(&player, &left).await?;
        Ok(Response::new(pb::LeaveSeatResponse { table, wallet, amount }))
    }

    async fn sit_out(&self, request: Request<pb::SitOutRequest>) -> Result<Response<pb::SitOutResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, player) =
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id)?;
        let command = TableCommand::SetSittingOut { player, sitting_out: true };
        let changed = self.run_command(table, command, context).await?;
        Ok(Response::new(pb::SitOutResponse { table: Some(self.table_to_proto(&changed.table)) }))
    }

    async fn sit_in(&self, request: Request<pb::SitInRequest>) -> Result<Response<pb::SitInResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table, player) =
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id)?;
        let command = TableCommand::SetSittingOut { player, sitting_out: false };
        let changed = self.run_command(table, command, context).await?;
        Ok(Response::new(pb::SitInResponse { table: Some(self.table_to_proto(&changed.table)) }))
    }

    async fn set_connected(
        &self,
        request: Request<pb::SetConnectedRequest>,
    ) -> Result<Response<pb::SetConnectedResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let ((context, table, player), connected) = (
            parse_seat_request(&request.request_id, &requester, &request.table_id, &request.player_id),
            convert::parse_connected(request.connected),
        )
            .all()?;
        self.run_command(table, TableCommand::SetConnected { player, connected }, context).await?;
        Ok(Response::new(pb::SetConnectedResponse {}))
    }
}
