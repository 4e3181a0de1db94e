//! A gRPC client for the dealer, used by the command line, the console and the tests.

mod address;
mod bearer;
mod calls;
mod currencies;
mod diagnosis;
mod errors;
mod follow;
mod health;
mod pool;
mod request;
mod view;

use std::future::ready;
use std::time::Duration;

pub use address::{Address, Tls};
pub use bearer::Bearer;
pub(crate) use calls::{Call, ListCall, Pager};
pub(crate) use currencies::RoomCurrencies;
pub(crate) use diagnosis::{Diagnosis, as_failed_call, diagnose};
pub(crate) use errors::{
    CallError, FailedCall, InvalidField, Problem, ProblemKind, explain_connection_loss, is_connection_loss,
    is_unavailable, status_message,
};
pub(crate) use follow::{EventTimes, follow_times};
use hyper_util::rt::TokioIo;
pub(crate) use internal::*;
pub(crate) use pool::{Lease, Pool};
pub(crate) use request::SuccessfulCall;
use tokio::io::DuplexStream;
use tonic::client::Grpc;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
pub(crate) use tonic::{Code, Status};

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

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::errors::Reason;
    pub use super::follow::follow;
    pub use super::health::{Health, check_health};
    pub use super::request::Request;
    pub use super::view::view_of;
}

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
    #[doc(hidden)]
    pub fn lazy(addr: impl Into<Address>) -> Client {
        let addr = addr.into();
        let channel = addr.endpoint.clone().connect_timeout(CONNECT_TIMEOUT).connect_lazy();
        new_client(InterceptedService::new(channel, addr.bearer()))
    }

    /// Creates a client of a dealer in this process. `connect` opens a connection to it.
    pub(crate) fn in_process(connect: impl Fn() -> DuplexStream + Send + 'static) -> Client {
        let connector = tower::service_fn(move |_| ready(Ok::<_, !>(TokioIo::new(connect()))));
        let channel = Endpoint::from_static("http://localhost").connect_with_connector_lazy(connector);
        new_client(InterceptedService::new(channel, Bearer::new(None)))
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
