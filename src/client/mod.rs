//! A gRPC client for the dealer, used by the command line, the console and the tests.

mod address;
mod bearer;
mod diagnosis;
mod follow;
mod health;
mod pool;
mod problem;
mod request;
mod view;

use std::error::Error;
use std::time::Duration;

use tonic::client::Grpc;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Code, Status};
use tonic_types::StatusExt;

use crate::pb::audit_service_client::AuditServiceClient;
use crate::pb::dealer_service_client::DealerServiceClient;
use crate::pb::fairness_service_client::FairnessServiceClient;
use crate::pb::history_service_client::HistoryServiceClient;
use crate::pb::log_service_client::LogServiceClient;
use crate::pb::report_service_client::ReportServiceClient;
use crate::pb::server_service_client::ServerServiceClient;
use crate::pb::staff_service_client::StaffServiceClient;
use crate::pb::table_service_client::TableServiceClient;
use crate::pb::wallet_service_client::WalletServiceClient;
use crate::pb::watch_service_client::WatchServiceClient;

pub use address::{Address, Tls};
pub use bearer::Bearer;
pub(crate) use diagnosis::{Diagnosis, as_failed_call, diagnose};
pub use follow::{EventTimes, follow, follow_times};
pub use health::{Health, check_health};
pub(crate) use pool::{Lease, Pool};
pub(crate) use problem::{InvalidField, Problem, ProblemKind};
pub use request::{FailedCall, Request, SuccessfulCall};
pub use view::view_of;

/// The connect timeout of lazily connected clients.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The size limit for a message with all events of a hand. If raises are not capped, such a message can exceed the
/// default limit of 4 MiB.
const MAX_HISTORY_BYTES: usize = 1 << 30;

/// A channel that adds the bearer token to each call.
type Connection = InterceptedService<Channel, Bearer>;

/// A client for all of the dealer's services, sharing one connection.
#[derive(Clone, Debug)]
pub struct Client {
    /// Deals, plays and settles hands.
    pub dealer: DealerServiceClient<Connection>,
    /// Manages tables and seats.
    pub tables: TableServiceClient<Connection>,
    /// Manages wallets and transfers.
    pub wallets: WalletServiceClient<Connection>,
    /// Fetches card proofs and sets card keys.
    pub fairness: FairnessServiceClient<Connection>,
    /// Reads the histories of past hands.
    pub histories: HistoryServiceClient<Connection>,
    /// Opens decks and runs reconciliations.
    pub audits: AuditServiceClient<Connection>,
    /// Reads checkpoints, the feed and evidence.
    pub log: LogServiceClient<Connection>,
    /// Fetches reports on rake, sessions, pairs of players and the books.
    pub reports: ReportServiceClient<Connection>,
    /// Reads the caller's identity, and lists the deck keys.
    pub server: ServerServiceClient<Connection>,
    /// Streams live updates of tables and hands.
    pub watch: WatchServiceClient<Connection>,
    /// Manages suspensions, revocations and pauses, and lists their staff records.
    pub staff: StaffServiceClient<Connection>,
    /// An untyped client, for calls whose responses are only partly decoded.
    raw: Grpc<Connection>,
}

impl Client {
    /// Connects to a dealer immediately.
    ///
    /// # Errors
    /// Fails if the connection cannot be established.
    pub async fn connect(addr: impl Into<Address>) -> Result<Client, tonic::transport::Error> {
        let addr = addr.into();
        let channel = addr.endpoint.clone().connect().await?;
        Ok(new_client(InterceptedService::new(channel, addr.bearer())))
    }

    /// Creates a client that connects at its first call, and reconnects after a lost connection. Must be called within
    /// a Tokio runtime.
    pub fn lazy(addr: impl Into<Address>) -> Client {
        let addr = addr.into();
        let channel = addr.endpoint.clone().connect_timeout(CONNECT_TIMEOUT).connect_lazy();
        new_client(InterceptedService::new(channel, addr.bearer()))
    }
}

fn new_client(channel: Connection) -> Client {
    Client {
        dealer: DealerServiceClient::new(channel.clone()),
        staff: StaffServiceClient::new(channel.clone()),
        tables: TableServiceClient::new(channel.clone()),
        wallets: WalletServiceClient::new(channel.clone()),
        fairness: FairnessServiceClient::new(channel.clone()),
        histories: HistoryServiceClient::new(channel.clone()).max_decoding_message_size(MAX_HISTORY_BYTES),
        audits: AuditServiceClient::new(channel.clone()),
        log: LogServiceClient::new(channel.clone()).max_decoding_message_size(MAX_HISTORY_BYTES),
        reports: ReportServiceClient::new(channel.clone()),
        server: ServerServiceClient::new(channel.clone()),
        watch: WatchServiceClient::new(channel.clone()).max_decoding_message_size(MAX_HISTORY_BYTES),
        raw: Grpc::new(channel).max_decoding_message_size(MAX_HISTORY_BYTES),
    }
}

/// Returns the name of the status's `razz.dealer.v1.ErrorReason` without its prefix, or an empty string if the status
/// has no reason.
pub fn reason(status: &Status) -> String {
    status.get_details_error_info().map(|info| info.reason).unwrap_or_default()
}

/// Returns the status message if `error` is a gRPC status.
pub fn status_message(error: &(dyn Error + 'static)) -> Option<String> {
    error.downcast_ref::<Status>().map(|status| status.message().to_owned())
}

/// Returns the value of `name` in the status's `ErrorInfo` metadata.
pub fn error_info_value(status: &Status, name: &str) -> Option<String> {
    status.get_details_error_info()?.metadata.get(name).cloned()
}

/// Returns whether `error` means that the dealer is unreachable or overloaded, or that the connection was lost during a
/// call.
pub fn is_unavailable(error: &(dyn Error + 'static)) -> bool {
    let status = error.downcast_ref::<Status>();
    error.is::<tonic::transport::Error>()
        || status.is_some_and(|status| FailedCall::from(status.clone()).again)
        || error.downcast_ref::<FailedCall>().is_some_and(|failed| failed.again)
}

/// Replaces a transport error during a call with a readable message. A status that the dealer sent is recognised by
/// having no source error, and is returned unchanged.
pub(crate) fn explain_connection_loss(status: Status, address: &Address) -> Status {
    if status.source().is_none() || !is_unavailable(&status) {
        return status;
    }
    Status::unavailable(format!("the connection to the service at {address} was lost"))
}

/// The error of a failed call.
#[derive(Debug)]
pub enum CallError {
    /// The dealer rejected the request, with this message.
    Refused(String),
    /// The call failed for a reason other than an invalid request.
    Failed(anyhow::Error),
}

impl From<Status> for CallError {
    fn from(status: Status) -> CallError {
        match status.code() {
            Code::InvalidArgument | Code::NotFound | Code::AlreadyExists | Code::FailedPrecondition | Code::Aborted => {
                CallError::Refused(status.message().to_owned())
            }
            _ => CallError::Failed(status.into()),
        }
    }
}
