//! The calls of `recover --resume`. They go through the API, so they are validated and hashed like a platform's
//! requests, and a platform's later retry is recognised.

use crate::client::{Call as _, Client, Pager, Status};
use crate::grpc::{BadRequest, JsonMembers, json_to_message};
use crate::pb;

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
            pub fn from_json(name: &str, members: JsonMembers<'_>) -> Option<Result<Call, BadRequest>> {
                match name {
                    $(stringify!($name) => {
                        Some(json_to_message(stringify!($request), members).map(Box::new).map(Call::$name))
                    })+
                    _ => None,
                }
            }

            pub const fn name(&self) -> &'static str {
                match self {
                    $(Call::$name(_) => stringify!($name),)+
                }
            }

            pub async fn send(self, mut client: Client) -> Result<(), Status> {
                match self {
                    $(Call::$name(request) => drop(Box::pin(client.$service.$method(*request)).await?),)+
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
    Settle(SettleRequest) = dealer.settle,
    VoidHand(VoidHandRequest) = dealer.void_hand,
}

pub(super) async fn read_table(client: &Client, table_id: &str) -> Result<pb::Table, Status> {
    let request = pb::GetTableRequest { table_id: table_id.to_owned(), ..Default::default() };
    Ok(request.send(client.clone()).await?.table.unwrap_or_default())
}

/// Reads all tables that match the filter. Fails if a damaged table may be among them.
pub(super) async fn read_tables(client: &Client, filter: pb::ListTablesRequest) -> Result<Vec<pb::Table>, Status> {
    let mut tables = Vec::new();
    let mut pager = Pager::new(filter);
    while let Some(page) = pager.next(|request| request.send(client.clone())).await? {
        for table_id in page.tables.into_iter().map(|table| table.table_id).chain(page.damaged_table_ids) {
            tables.push(read_table(client, &table_id).await?);
        }
    }
    Ok(tables)
}
