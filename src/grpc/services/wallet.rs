//! `WalletService`: players' money outside the tables.

use std::sync::Arc;

use tonic::{Request, Response, Status};

use super::pieces::each;
use crate::dealer::{Dealer, DealerError, WalletAnswer, to_the_end};
use crate::engine::{PlayerId, TableCommand, TableEvent};
use crate::grpc::access;
use crate::grpc::convert::{self, All};
use crate::ledger::HOUSE;
use crate::pb;
use crate::pb::wallet_service_server::WalletService;

pub(super) struct Wallets(pub Arc<Dealer>);

#[tonic::async_trait]
impl WalletService for Wallets {
    async fn deposit(&self, request: Request<pb::DepositRequest>) -> Result<Response<pb::DepositResponse>, Status> {
        let (requester, request) = access::open(request)?;
        let (context, player, amount) = (
            requester.context(&request.request_id),
            convert::player_id("player_id", &request.player_id),
            convert::chips("amount", request.amount, 1),
        )
            .all()?;
        let dealer = Arc::clone(&self.0);
        let wallet = to_the_end(async move { dealer.deposit(player, amount, &context).await }).await?;
        Ok(Response::new(pb::DepositResponse { wallet: Some(convert::wallet(&wallet)) }))
    }

    async fn withdraw(&self, request: Request<pb::WithdrawRequest>) -> Result<Response<pb::WithdrawResponse>, Status> {
        let (requester, request) = access::open(request)?;
        let (context, player, amount) = (
            requester.context(&request.request_id),
            convert::player_id("player_id", &request.player_id),
            convert::chips("amount", request.amount, 1),
        )
            .all()?;
        let dealer = Arc::clone(&self.0);
        let wallet = to_the_end(async move { dealer.withdraw(player, amount, &context).await }).await?;
        Ok(Response::new(pb::WithdrawResponse { wallet: Some(convert::wallet(&wallet)) }))
    }

    async fn get_wallet(
        &self,
        request: Request<pb::GetWalletRequest>,
    ) -> Result<Response<pb::GetWalletResponse>, Status> {
        let (_, request) = access::open(request)?;
        let player = convert::player_id("player_id", &request.player_id)?;
        let wallet = self.0.wallet(&player).await?;
        Ok(Response::new(pb::GetWalletResponse { wallet: Some(convert::wallet(&wallet)) }))
    }

    async fn list_transfers(
        &self,
        request: Request<pb::ListTransfersRequest>,
    ) -> Result<Response<pb::ListTransfersResponse>, Status> {
        let (_, request) = access::open(request)?;
        let (query, after, size) = (
            convert::transfer_query(&request),
            convert::transfer_page(&request.page_token),
            convert::page_size(request.page_size),
        )
            .all()?;
        let page = self.0.transfers(&query, after, size).await?;
        let transfers = each(&page.transfers, convert::transfer).await.into_iter().collect::<Result<_, _>>()?;
        let next_page_token = page.next.map(convert::transfer_token).unwrap_or_default();
        Ok(Response::new(pb::ListTransfersResponse { transfers, next_page_token }))
    }

    async fn collect_rake(
        &self,
        request: Request<pb::CollectRakeRequest>,
    ) -> Result<Response<pb::CollectRakeResponse>, Status> {
        let (requester, request) = access::open(request)?;
        let (context, table) = (requester.context(&request.request_id), convert::table_id(&request.table_id)).all()?;
        let dealer = Arc::clone(&self.0);
        let collected =
            to_the_end(async move { dealer.change_table(table, TableCommand::CollectRake, &context).await }).await?;
        let amount = match collected.event {
            Some(TableEvent::RakeCollected { chips }) => chips.units(),
            _ => 0,
        };
        let wallet = match PlayerId::new(HOUSE) {
            Some(house) => Some(convert::wallet(&wallet_after(&self.0, &house).await?)),
            None => None,
        };
        Ok(Response::new(pb::CollectRakeResponse { amount, wallet }))
    }
}

/// The wallet of a player after a command that has moved its chips.
pub(super) async fn wallet_after(dealer: &Dealer, player: &PlayerId) -> Result<WalletAnswer, DealerError> {
    dealer.wallet(player).await.map_err(DealerError::after_commit)
}
