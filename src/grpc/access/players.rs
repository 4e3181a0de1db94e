//! Checks which players a request may specify. A platform may act as any player and request any player's view. A player
//! may do so only for themselves. No other role may request a player's view.

use std::sync::Arc;

use tonic::metadata::MetadataMap;
use tonic::{Request, Status};

use crate::dealer::{DealerError, PLAYER, RequestContext, RequestId, Rights};
use crate::engine::PlayerId;
use crate::grpc::convert::{self, BadRequest};
use crate::grpc::status;
use crate::identity::{Caller, Role};
use crate::ledger::HOUSE;
use crate::record::{PLATFORM, REPEATED};
use crate::{pb, telemetry};

/// The caller of a request, together with the request's headers.
pub(in crate::grpc) struct Requester {
    /// The authenticated caller.
    pub caller: Arc<Caller>,
    /// The headers of the request.
    metadata: MetadataMap,
    is_repeated: bool,
}

/// A request extension that says that a restore repeats the request. Only code in this process can add an extension.
#[derive(Clone)]
pub(in crate::grpc) struct Repeated;

impl Requester {
    /// Whether the caller may see who requested an action, a transfer or a change to a table.
    pub fn can_see_actors(&self) -> bool {
        self.caller.is(Role::Auditor) || self.caller.is(Role::Operator)
    }

    /// Returns the caller's rights to change a table.
    pub fn rights(&self) -> Rights {
        if self.caller.is(Role::TableManager) && !self.caller.is(Role::Platform) {
            Rights::TableManager
        } else {
            Rights::Full
        }
    }

    /// Builds the request context that is stored in a command's record.
    pub fn build_request_context(&self, request_id: &str) -> Result<RequestContext, BadRequest> {
        let id = convert::parse_request_id(request_id);
        telemetry::describe_call(|call| call.is_command(id.as_ref().map_or("", RequestId::as_str)));
        let trace = if self.is_repeated {
            REPEATED.to_owned()
        } else {
            // Store the trace context only if it is valid. Otherwise a caller could forge `REPEATED`.
            convert::parse_traceparent(self.metadata.as_ref()).map_or_default(|span| span.to_string())
        };
        let (actor, caller) = match &self.caller.player {
            Some(player) => (format!("{PLAYER}{player}"), String::new()),
            None => (PLATFORM.to_owned(), self.caller.name.clone()),
        };
        Ok(RequestContext { request_id: id?, actor, caller, trace, hand: None })
    }
}

/// Checks that the caller may specify the players in `request`, and splits the request into a `Requester` and a
/// message. If the caller is a player, an empty `only_player` or `as_player` field defaults to the caller's ID. The
/// check runs before any lookup, so a rejection does not reveal which players or tables exist.
pub(in crate::grpc) fn authorise<T: PlayerFields>(request: Request<T>) -> Result<(Requester, T), Status> {
    let (metadata, mut extensions, mut message) = request.into_parts();
    // `AccessLayer` inserted the caller.
    let caller = extensions
        .remove::<Arc<Caller>>()
        .ok_or_else(|| status::not_authenticated(None, "the caller was not identified".to_owned()))?;

    if let Some(own) = &caller.player {
        if let Some(named) = message.player()
            && !named.is_empty()
        {
            require_own_player_id(own, named)?;
        }
        for read_field in [PlayerFields::only_player, PlayerFields::as_player] {
            if let Some(named) = read_field(&mut message) {
                require_own_player_id(own, named)?;
            }
        }
    } else if !caller.is(Role::Platform) && message.as_player().is_some_and(|named| !named.is_empty()) {
        return Err(status::not_allowed("PLATFORM_ONLY", "only a platform may set as_player".to_owned()));
    }

    if let Some(needed) = message.needed_role().filter(|role| !caller.is(*role)) {
        let second = status::describe_second_role(T::SECOND_ROLE);
        let message = format!("this request needs the role {}{second}", needed.name());
        return Err(status::role_missing(&[needed], message));
    }

    let requester = Requester { caller, metadata, is_repeated: extensions.get::<Repeated>().is_some() };
    if let Some(what) = message.platform_only_action()
        && requester.rights() == Rights::TableManager
    {
        return Err(DealerError::platform_only(what).into());
    }
    Ok((requester, message))
}

fn require_own_player_id(own: &PlayerId, named: &mut String) -> Result<(), Status> {
    if named.is_empty() {
        own.as_str().clone_into(named);
    }
    if named == own.as_str() {
        Ok(())
    } else {
        Err(status::not_allowed("OTHER_PLAYER", format!("you are {own}, and cannot use the id of another player")))
    }
}

/// Gives access to the fields of a request that specify a player.
pub(in crate::grpc) trait PlayerFields {
    /// The role that the method table requires in addition to `needed_role`, so that an error can name both.
    const SECOND_ROLE: Option<Role> = None;

    /// Returns the field for the player who acts, or who owns the wallet.
    fn player(&mut self) -> Option<&mut String> {
        None
    }

    /// Returns the field that filters results by player. An empty value selects everything that the caller may see.
    fn only_player(&mut self) -> Option<&mut String> {
        None
    }

    /// Returns the field for the player whose view is requested. An empty value means the caller's own view.
    fn as_player(&mut self) -> Option<&mut String> {
        None
    }

    /// Returns the role that this request needs in addition to those in the method table, if any.
    fn needed_role(&self) -> Option<Role> {
        None
    }

    /// If only a platform may make this request, returns a description of the action for the error that a table manager
    /// gets. Restrictions that depend on the table are checked through [`Rights`] instead.
    fn platform_only_action(&self) -> Option<&'static str> {
        None
    }
}

macro_rules! fields {
    ($($message:ident { $($kind:ident: [$($field:tt)+])* })*) => {
        $(impl PlayerFields for pb::$message {
            $(fn $kind(&mut self) -> Option<&mut String> {
                Some(&mut self.$($field)+)
            })*
        })*
    };
}

fields! {
    ActRequest { player: [player_id] as_player: [as_player] }
    AddChipsRequest { player: [player_id] }
    CloseTableRequest {}
    CollectRakeRequest {}
    CutRequest { player: [player_id] }
    DealRequest {}
    DepositRequest { player: [player_id] }
    EndLeaseRequest {}
    ExportHandsRequest { only_player: [filter.get_or_insert_default().player_id] as_player: [as_player] }
    GetBooksRequest {}
    GetCardProofsRequest { as_player: [as_player] }
    GetCheckpointRequest {}
    GetHandHistoryRequest { as_player: [as_player] }
    GetHandRecordsRequest {}
    GetHandRequest { as_player: [as_player] }
    GetPairReportRequest {}
    GetPeriodBooksRequest {}
    GetRakeReportRequest {}
    GetServerInfoRequest {}
    GetStatementRequest { only_player: [player_id] }
    GetTableRequest { as_player: [as_player] }
    GetWalletRequest { player: [player_id] }
    ListBalancesRequest {}
    ListCurrenciesRequest { only_player: [player_id] }
    ListDeckKeysRequest {}
    ListDeckOpeningsRequest {}
    ListHandsRequest { only_player: [filter.get_or_insert_default().player_id] }
    ListPaymentsRequest {}
    ListQuickLossesRequest {}
    ListResultsRequest {}
    ListSessionsRequest { only_player: [player_id] }
    ListStaffRecordsRequest {}
    ListSuspiciousPairsRequest {}
    ListTableChangesRequest {}
    ListTablesRequest { as_player: [as_player] }
    ListTransfersRequest { only_player: [player_id] }
    ListWalletsRequest { only_player: [player_id] }
    OpenDeckRequest {}
    PauseTournamentRequest {}
    PayFromHouseRequest { player: [player_id] }
    PayFromPoolRequest { player: [player_id] }
    PayIntoPoolRequest { player: [player_id] }
    PayToHouseRequest { player: [player_id] }
    PledgeCutRequest { player: [player_id] }
    RebuildReportsRequest {}
    ReconcileRequest {}
    ReinstatePlayerRequest { player: [player_id] }
    RenewLeaseRequest {}
    RestoreTokensRequest {}
    ResumePlayRequest {}
    ResumeTournamentRequest {}
    RevokeTokensRequest {}
    ScriptHandRequest {}
    SetCardKeyRequest { player: [player_id] }
    SetConnectedRequest { player: [player_id] }
    SettleRequest {}
    SitInRequest { player: [player_id] }
    SitOutRequest { player: [player_id] }
    StopPlayRequest {}
    SuspendPlayerRequest { player: [player_id] }
    TakeSeatRequest { player: [player_id] }
    UpdateTableRequest {}
    VoidHandRequest {}
    WatchHandRequest { as_player: [as_player] }
    WatchLogRequest {}
    WatchTableRequest { as_player: [as_player] }
}

impl PlayerFields for pb::CreateTableRequest {
    fn platform_only_action(&self) -> Option<&'static str> {
        self.settings.as_ref()?.open_decks.then_some("create a table with open_decks, which shows folded cards")
    }
}

impl PlayerFields for pb::LeaveSeatRequest {
    fn player(&mut self) -> Option<&mut String> {
        Some(&mut self.player_id)
    }

    fn platform_only_action(&self) -> Option<&'static str> {
        self.after_hand.then_some("set after_hand for a player, because that can fold their hand: use play_on")
    }
}

impl PlayerFields for pb::GetEvidenceRequest {
    fn as_player(&mut self) -> Option<&mut String> {
        Some(&mut self.as_player)
    }

    fn needed_role(&self) -> Option<Role> {
        self.open_deck.as_ref().map(|_| Role::Auditor)
    }
}

impl PlayerFields for pb::SeizeChipsRequest {
    const SECOND_ROLE: Option<Role> = Some(Role::Operator);

    fn player(&mut self) -> Option<&mut String> {
        Some(&mut self.player_id)
    }

    fn needed_role(&self) -> Option<Role> {
        Some(Role::Cashier)
    }
}

impl PlayerFields for pb::WithdrawRequest {
    fn player(&mut self) -> Option<&mut String> {
        Some(&mut self.player_id)
    }

    /// Requires the operator role for the house's wallet, which holds the rake, and the cashier role for any other
    /// wallet.
    fn needed_role(&self) -> Option<Role> {
        Some(if self.player_id == HOUSE { Role::Operator } else { Role::Cashier })
    }
}
