//! The method table, which lists the kind of each method and who may call it. Tests compare it with the proto files.

use std::collections::HashMap;
use std::sync::LazyLock;

use Kind::{
    Books, Export, Health, HealthWatch, History, List, Lobby, Read, Reflection, Renewal, ReportStream, SlowReport,
    Unary, Watch,
};

use crate::identity::Role;
use crate::identity::Role::{Auditor, Cashier, Operator, Platform, Player, Reader, TableManager};

const ALL_ROLES: &[Role] = &[Platform, Player, Cashier, Auditor, Operator, TableManager, Reader];
const ANALYSTS: &[Role] = &[Platform, Auditor, Operator, TableManager, Reader];
const BOOKKEEPERS: &[Role] = &[Platform, Cashier, Auditor, Operator, TableManager, Reader];
const VIEWERS: &[Role] = &[Platform, Player, Auditor, Operator, TableManager, Reader];
const MANAGERS: &[Role] = &[Platform, TableManager];

/// The methods of the package `razz.dealer.v1`.
const METHODS: &[(&str, Kind, &[Role])] = &[
    ("AuditService/GetHandRecords", List, &[Auditor]),
    ("AuditService/ListDeckOpenings", List, &[Auditor]),
    ("AuditService/ListTableChanges", List, &[Auditor, Operator]),
    ("AuditService/OpenDeck", Unary, &[Auditor]),
    ("AuditService/Reconcile", ReportStream, &[Auditor, Operator]),
    ("DealerService/Act", Unary, &[Platform, Player]),
    ("DealerService/Deal", Unary, MANAGERS),
    ("DealerService/GetHand", Read, VIEWERS),
    ("DealerService/Settle", Unary, MANAGERS),
    ("DealerService/VoidHand", Unary, &[Operator]),
    ("FairnessService/Cut", Unary, &[Platform, Player]),
    ("FairnessService/GetCardProofs", Read, VIEWERS),
    ("FairnessService/PledgeCut", Unary, &[Platform, Player]),
    ("FairnessService/SetCardKey", Unary, &[Platform, Player]),
    ("HistoryService/ExportHands", Export, VIEWERS),
    ("HistoryService/GetHandHistory", History, VIEWERS),
    ("HistoryService/ListHands", List, VIEWERS),
    ("LogService/GetCheckpoint", Read, ALL_ROLES),
    ("LogService/GetEvidence", List, VIEWERS),
    ("LogService/WatchLog", Watch, ANALYSTS),
    ("ReportService/GetBooks", Books, BOOKKEEPERS),
    ("ReportService/GetPairReport", SlowReport, ANALYSTS),
    // Unlike `GetBooks`, this shows the rake of any period, which a cashier may not see.
    ("ReportService/GetPeriodBooks", Books, ANALYSTS),
    ("ReportService/GetRakeReport", SlowReport, ANALYSTS),
    ("ReportService/GetStatement", SlowReport, VIEWERS),
    ("ReportService/ListBalances", Books, ANALYSTS),
    ("ReportService/ListQuickLosses", SlowReport, ANALYSTS),
    ("ReportService/ListResults", SlowReport, ANALYSTS),
    ("ReportService/ListSessions", SlowReport, VIEWERS),
    ("ReportService/ListSuspiciousPairs", SlowReport, ANALYSTS),
    ("ReportService/RebuildReports", Unary, &[Operator]),
    ("ServerService/EndLease", Unary, &[Platform, Operator]),
    ("ServerService/GetServerInfo", Read, ALL_ROLES),
    ("ServerService/ListDeckKeys", Unary, &[Operator]),
    ("ServerService/RenewLease", Renewal, &[Platform]),
    ("StaffService/ListStaffRecords", List, &[Platform, Auditor, Operator, TableManager]),
    ("StaffService/PauseTournament", Unary, MANAGERS),
    ("StaffService/ReinstatePlayer", Unary, &[Platform, Operator]),
    ("StaffService/RestoreTokens", Unary, &[Operator]),
    ("StaffService/ResumePlay", Unary, &[Platform, Operator]),
    ("StaffService/ResumeTournament", Unary, MANAGERS),
    ("StaffService/RevokeTokens", Unary, &[Operator]),
    // A seizure also needs the cashier role.
    ("StaffService/SeizeChips", Unary, &[Operator]),
    ("StaffService/StopPlay", Unary, &[Platform, Operator]),
    ("StaffService/SuspendPlayer", Unary, &[Platform, Operator]),
    ("TableService/AddChips", Unary, &[Platform, Player, TableManager]),
    ("TableService/CloseTable", Unary, MANAGERS),
    ("TableService/CreateTable", Unary, MANAGERS),
    ("TableService/GetTable", Read, VIEWERS),
    ("TableService/LeaveSeat", Unary, &[Platform, Player, TableManager]),
    ("TableService/ListTables", Lobby, VIEWERS),
    ("TableService/SetConnected", Unary, &[Platform]),
    ("TableService/SitIn", Unary, &[Platform, Player]),
    ("TableService/SitOut", Unary, &[Platform, Player]),
    ("TableService/TakeSeat", Unary, &[Platform, Player, TableManager]),
    ("TableService/UpdateTable", Unary, MANAGERS),
    ("WalletService/CollectRake", Unary, &[Operator]),
    ("WalletService/Deposit", Unary, &[Cashier]),
    ("WalletService/GetWallet", Read, ALL_ROLES),
    ("WalletService/ListCurrencies", List, ALL_ROLES),
    ("WalletService/ListPayments", List, BOOKKEEPERS),
    ("WalletService/ListTransfers", List, ALL_ROLES),
    ("WalletService/ListWallets", List, ALL_ROLES),
    ("WalletService/PayFromHouse", Unary, &[Cashier]),
    ("WalletService/PayFromPool", Unary, &[Cashier]),
    ("WalletService/PayIntoPool", Unary, &[Cashier]),
    ("WalletService/PayToHouse", Unary, &[Cashier]),
    // Only an operator may withdraw from the house's wallet, and only a cashier from any other wallet.
    ("WalletService/Withdraw", Unary, &[Cashier, Operator]),
    ("WatchService/WatchHand", Watch, VIEWERS),
    ("WatchService/WatchTable", Watch, VIEWERS),
];

/// The standard gRPC methods. Health checks need no authentication, because load balancers have no token. Reflection
/// needs no particular role, because it reveals only what is in the proto files.
const STANDARD_METHODS: &[(&str, Kind, AllowedCallers)] = &[
    ("grpc.health.v1.Health/Check", Health, AllowedCallers::Anybody),
    ("grpc.health.v1.Health/Watch", HealthWatch, AllowedCallers::Anybody),
    ("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Reflection, AllowedCallers::Authenticated),
    ("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Reflection, AllowedCallers::Authenticated),
];

/// The roles that may call each method. Calls to unlisted methods are rejected, except for health checks, reflection
/// and a sandbox's `ScriptHand`. A player may not specify another player in a request.
pub const ROLES: &[(&str, &[Role])] = &{
    let mut roles = [("", ALL_ROLES); METHODS.len()];
    let mut row = 0;
    while row < METHODS.len() {
        roles[row] = (METHODS[row].0, METHODS[row].2);
        row += 1;
    }
    roles
};

/// The cost class of a method, which determines the limits that apply to its calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// One request and one response, with no special limit. All commands are of this kind.
    Unary,
    /// A renewal of the lease. It is exempt from its caller's limits, because players can use up those of a gateway.
    Renewal,
    /// A read with a small response.
    Read,
    /// A read of one hand. Its response is usually small, but grows with the number of actions.
    History,
    /// A read with a large response that is needed for play, such as the list of tables.
    Lobby,
    /// A read of past data with a large response. It is aborted if the caller cancels the call.
    List,
    /// Like `List`, but for reports, which can take minutes.
    SlowReport,
    /// A report that sums all transfers. The dealer runs one at a time, so further ones wait before they take the
    /// permits of a `SlowReport`.
    Books,
    /// An endless stream of messages that are usually small.
    Watch,
    /// A finite stream of large messages.
    Export,
    /// A finite stream of small messages.
    ReportStream,
    /// A health check.
    Health,
    /// An endless stream of health reports.
    HealthWatch,
    /// An endless stream of requests, with large responses.
    Reflection,
}

impl Kind {
    /// Whether the response can have several messages.
    pub const fn is_stream(self) -> bool {
        self.is_endless() || matches!(self, Export | ReportStream)
    }

    /// Whether the response continues until one side closes the stream.
    pub const fn is_endless(self) -> bool {
        matches!(self, Watch | HealthWatch | Reflection)
    }

    /// Whether the call is unary and its response can be large. Such a call must be safe to run twice.
    pub const fn has_large_response(self) -> bool {
        matches!(self, History | Lobby | List | SlowReport | Books)
    }

    pub const fn is_health(self) -> bool {
        matches!(self, Health | HealthWatch)
    }
}

/// Who may call a method.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AllowedCallers {
    /// Any caller, even without a token.
    Anybody,
    /// Callers with any role.
    Authenticated,
    /// Callers with one of these roles.
    Roles(&'static [Role]),
    /// No caller, because the method does not exist.
    Nobody,
}

/// An entry of the method table.
#[derive(Clone, Copy)]
pub(super) struct Method {
    /// The full name, such as `razz.dealer.v1.DealerService/Act`, or `None` if the method does not exist.
    pub name: Option<&'static str>,
    pub kind: Kind,
    pub allowed: AllowedCallers,
}

impl Method {
    /// Returns the role that every request needs in addition to an allowed one. The method's handler checks it.
    pub fn second_role(&self) -> Option<Role> {
        (self.name == Some("razz.dealer.v1.StaffService/SeizeChips")).then_some(Cashier)
    }
}

static BY_NAME: LazyLock<HashMap<String, (Kind, AllowedCallers)>> = LazyLock::new(|| {
    let own = METHODS
        .iter()
        .map(|&(name, kind, roles)| (format!("razz.dealer.v1.{name}"), (kind, AllowedCallers::Roles(roles))));
    own.chain(STANDARD_METHODS.iter().map(|&(name, kind, allowed)| (name.to_owned(), (kind, allowed)))).collect()
});

/// Looks up a method by its request path.
pub(super) fn lookup_method(path: &str) -> Method {
    match path.strip_prefix('/').and_then(|name| BY_NAME.get_key_value(name)) {
        Some((name, &(kind, allowed))) => Method { name: Some(name), kind, allowed },
        // A load balancer may try a newer health method. It needs no token to learn that the method does not exist.
        None if path.starts_with("/grpc.health.v1.Health/") => {
            Method { name: None, kind: Health, allowed: AllowedCallers::Anybody }
        }
        None => Method { name: None, kind: Unary, allowed: AllowedCallers::Nobody },
    }
}

/// Like [`lookup_method`], but also finds the sandbox-only method `ScriptHand`. Table managers may not call that
/// method, because scripting a hand reveals its hole cards.
pub(super) fn lookup_sandbox_method(path: &str) -> Method {
    const SCRIPT_HAND: &str = "razz.dealer.v1.SandboxService/ScriptHand";
    if path.strip_prefix('/') == Some(SCRIPT_HAND) {
        Method { name: Some(SCRIPT_HAND), kind: Unary, allowed: AllowedCallers::Roles(&[Platform]) }
    } else {
        lookup_method(path)
    }
}

#[cfg(test)]
mod tests {
    use prost_reflect::DescriptorPool;
    use tonic_reflection::pb::{v1, v1alpha};

    use super::*;

    #[test]
    fn method_table_matches_proto_descriptors() {
        let mut pool = DescriptorPool::decode(crate::pb::FILE_DESCRIPTOR_SET).expect("descriptors");
        for files in [tonic_health::pb::FILE_DESCRIPTOR_SET, v1::FILE_DESCRIPTOR_SET, v1alpha::FILE_DESCRIPTOR_SET] {
            pool.decode_file_descriptor_set(files).expect("descriptors");
        }

        let mut declared = HashMap::new();
        for service in pool.services() {
            for method in service.methods() {
                declared.insert(format!("{}/{}", service.full_name(), method.name()), method.is_server_streaming());
            }
        }

        assert_eq!(declared, BY_NAME.iter().map(|(name, (kind, _))| (name.clone(), kind.is_stream())).collect());
    }
}
