//! In-process calls for `recover --resume`. They go through the services' own handlers, so they are validated and
//! hashed like a platform's requests, and a platform's later retry is recognised.

use std::sync::Arc;

use tonic::{Request, Status};

use super::dealer::DealerApi;
use super::fairness::FairnessApi;
use super::server::ServerApi;
use super::staff::StaffApi;
use super::table::TableApi;
use super::wallet::WalletApi;
use crate::dealer::Dealer;
use crate::grpc::access::{Callers, Repeated, RevocationPoller};
use crate::grpc::convert::BadRequest;
use crate::grpc::layers::connect::read_json::{Members, to_message};
use crate::identity::Caller;
use crate::pb;
use crate::pb::dealer_service_server::DealerService;
use crate::pb::fairness_service_server::FairnessService;
use crate::pb::server_service_server::ServerService;
use crate::pb::staff_service_server::StaffService;
use crate::pb::table_service_server::TableService;
use crate::pb::wallet_service_server::WalletService;

/// Calls a dealer in this process, as a named caller who may do everything. Its records are marked as repeated.
pub(crate) struct StaffClient {
    caller: Arc<Caller>,
    fairness: FairnessApi,
    hands: DealerApi,
    server: ServerApi,
    staff: StaffApi,
    tables: TableApi,
    wallets: WalletApi,
}

macro_rules! calls {
    ($($name:ident($request:ident) = $service:ident.$method:ident,)+) => {
        /// A request that a restore may repeat.
        #[derive(Clone, Debug, PartialEq)]
        pub(crate) enum Call {
            $($name(Box<pb::$request>),)+
        }

        impl Call {
            pub const NAMES: &[&str] = &[$(stringify!($name)),+];

            /// Reads the request of the method `name`. Returns `None` if that is not in [`Call::NAMES`].
            pub fn from_json(name: &str, members: Members<'_>) -> Option<Result<Call, BadRequest>> {
                match name {
                    $(stringify!($name) => {
                        Some(to_message(stringify!($request), members).map(Box::new).map(Call::$name))
                    })+
                    _ => None,
                }
            }

            pub const fn name(&self) -> &'static str {
                match self {
                    $(Call::$name(_) => stringify!($name),)+
                }
            }
        }

        impl StaffClient {
            pub async fn send(&self, call: Call) -> Result<(), Status> {
                match call {
                    $(Call::$name(request) => drop(self.$service.$method(self.wrap(*request)).await?),)+
                }
                Ok(())
            }
        }
    };
}

// `ResumePlay` is left out, because a restore always leaves play stopped.
calls! {
    SuspendPlayer(SuspendPlayerRequest) = staff.suspend_player,
    ReinstatePlayer(ReinstatePlayerRequest) = staff.reinstate_player,
    SeizeChips(SeizeChipsRequest) = staff.seize_chips,
    RevokeTokens(RevokeTokensRequest) = staff.revoke_tokens,
    RestoreTokens(RestoreTokensRequest) = staff.restore_tokens,
    PauseTournament(PauseTournamentRequest) = staff.pause_tournament,
    ResumeTournament(ResumeTournamentRequest) = staff.resume_tournament,
    Deposit(DepositRequest) = wallets.deposit,
    Withdraw(WithdrawRequest) = wallets.withdraw,
    PayFromHouse(PayFromHouseRequest) = wallets.pay_from_house,
    PayToHouse(PayToHouseRequest) = wallets.pay_to_house,
    PayIntoPool(PayIntoPoolRequest) = wallets.pay_into_pool,
    PayFromPool(PayFromPoolRequest) = wallets.pay_from_pool,
    CollectRake(CollectRakeRequest) = wallets.collect_rake,
    LeaveSeat(LeaveSeatRequest) = tables.leave_seat,
    SetCardKey(SetCardKeyRequest) = fairness.set_card_key,
    UpdateTable(UpdateTableRequest) = tables.update_table,
    CloseTable(CloseTableRequest) = tables.close_table,
    EndLease(EndLeaseRequest) = server.end_lease,
    Settle(SettleRequest) = hands.settle,
    VoidHand(VoidHandRequest) = hands.void_hand,
}

impl StaffClient {
    pub fn new(dealer: Arc<Dealer>, caller: &str) -> StaffClient {
        let revocations = Arc::new(RevocationPoller::new(Arc::clone(&dealer), Arc::new(Callers::anybody())));
        StaffClient {
            caller: Arc::new(Caller { name: caller.to_owned(), ..Caller::anybody() }),
            fairness: FairnessApi(Arc::clone(&dealer)),
            hands: DealerApi(Arc::clone(&dealer)),
            server: ServerApi(Arc::clone(&dealer)),
            tables: TableApi(Arc::clone(&dealer)),
            wallets: WalletApi(Arc::clone(&dealer)),
            staff: StaffApi { dealer, revocations },
        }
    }

    fn wrap<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        request.extensions_mut().insert(Arc::clone(&self.caller));
        request.extensions_mut().insert(Repeated);
        request
    }

    pub async fn read_balance(&self, player: &str, currency: &str) -> Result<i64, Status> {
        let request = pb::GetWalletRequest { player_id: player.to_owned(), currency: currency.to_owned() };
        Ok(self.wallets.get_wallet(self.wrap(request)).await?.into_inner().wallet.unwrap_or_default().balance)
    }

    pub async fn read_table(&self, table_id: &str) -> Result<pb::Table, Status> {
        let request = pb::GetTableRequest { table_id: table_id.to_owned(), ..Default::default() };
        Ok(self.tables.get_table(self.wrap(request)).await?.into_inner().table.unwrap_or_default())
    }

    /// Reads all tables that match the filter. Fails if a damaged table may be among them.
    pub async fn read_tables(&self, mut filter: pb::ListTablesRequest) -> Result<Vec<pb::Table>, Status> {
        let mut tables = Vec::new();
        loop {
            let page = self.tables.list_tables(self.wrap(filter.clone())).await?.into_inner();
            for table_id in page.tables.into_iter().map(|table| table.table_id).chain(page.damaged_table_ids) {
                tables.push(self.read_table(&table_id).await?);
            }

            filter.page_token = page.next_page_token;
            if filter.page_token.is_empty() {
                return Ok(tables);
            }
        }
    }

    pub async fn update_table(&self, request: pb::UpdateTableRequest) -> Result<pb::Table, Status> {
        Ok(self.tables.update_table(self.wrap(request)).await?.into_inner().table.unwrap_or_default())
    }
}
