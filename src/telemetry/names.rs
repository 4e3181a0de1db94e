//! The names of all spans, metrics and attributes.

use std::borrow::Cow;

/// The version of OpenTelemetry's semantic conventions that defines the names `rpc.*` and `error.*`.
pub(super) const SCHEMA_URL: &str = "https://opentelemetry.io/schemas/1.45.0";

/// The name of the service, unless `OTEL_SERVICE_NAME` sets another one.
pub(super) const SERVICE: &str = "razz-dealer";

/// Span names. A call's span is named after its method.
pub(super) mod span {
    /// The span in which a command waits for earlier commands to its table.
    pub const QUEUE: &str = "queue";
    /// The span in which a command is evaluated against the cached table to produce a new record.
    pub const DECIDE: &str = "decide";
    /// The span that covers committing a record, including the wait for the previous batch.
    pub const COMMIT: &str = "commit";
    /// The span that covers one transaction with the records of many commands.
    pub const BATCH: &str = "commit batch";
}

/// Metric names.
pub(super) mod metric {
    pub const CALL_DURATION: &str = "rpc.server.call.duration";
    pub const REFUSALS: &str = "razz.refusals";
    pub const BATCH_SIZE: &str = "razz.commit.batch.size";
    pub const COMMIT_DURATION: &str = "razz.commit.duration";
    pub const CONFLICTS: &str = "razz.commit.conflicts";
    pub const HANDS_FINISHED: &str = "razz.hands.finished";
    pub const HANDS_OPEN: &str = "razz.hands.open";
    pub const PLAYERS_SEATED: &str = "razz.players.seated";
    pub const STREAMS_OPEN: &str = "razz.streams.open";
    pub const CLOCKS_EXPIRED: &str = "razz.clocks.expired";
    pub const CHIPS_IN_PLAY: &str = "razz.chips.in_play";
    pub const CACHE_SIZE: &str = "razz.cache.size";
    pub const CACHE_TABLES: &str = "razz.cache.tables";
    pub const READY: &str = "razz.ready";
    pub const ROOM_HELD: &str = "razz.room.held";
    pub const LEASE_LAPSED: &str = "razz.lease.lapsed";
    pub const PLAY_STOPPED: &str = "razz.play.stopped";
    pub const RAKE: &str = "razz.rake";
    pub const CASH_RAKE: &str = "razz.cash.rake";
    pub const CASH_IN_PLAY: &str = "razz.cash.in_play";
    pub const SETTLEMENTS_FAILED: &str = "razz.settlements.failed";
    pub const CONNECTIONS_CLOSED: &str = "razz.connections.closed";
    pub const CERTIFICATE_EXPIRY: &str = "razz.certificate.expiry";
    pub const CREDENTIAL_EXPIRY: &str = "razz.credential.expiry";
    pub const CREDENTIALS_EXPIRING: &str = "razz.credentials.expiring";
    pub const DROPPED_LINES: &str = "razz.stderr.dropped_lines";
    pub const LOG_SIZE: &str = "razz.log.size";
    pub const LOG_SIGNED_SIZE: &str = "razz.log.signed_size";
    pub const LOG_LAG: &str = "razz.log.lag";
    pub const LOG_FORKED: &str = "razz.log.forked";
    pub const LOG_KEYS: &str = "razz.log.keys";
    pub const REPORT_LAG: &str = "razz.report.lag";
    pub const WEBHOOK_BACKLOG: &str = "razz.webhook.backlog";
    pub const WEBHOOK_LAG: &str = "razz.webhook.lag";
    pub const WEBHOOK_POSTS: &str = "razz.webhook.posts";
}

/// Attribute keys for spans, metrics and the resource.
pub(super) mod attribute {
    pub const SYSTEM: &str = "rpc.system.name";
    pub const METHOD: &str = "rpc.method";
    pub const STATUS: &str = "rpc.status_code";
    /// The earlier name of `STATUS`, which released dashboards and alerts use. Its value is always a gRPC status.
    pub const OLD_STATUS: &str = "rpc.response.status_code";
    pub const SERVER_ADDRESS: &str = "server.address";
    pub const SERVER_PORT: &str = "server.port";
    pub const ERROR: &str = "error.type";
    /// The name of a cash currency, or `(default)`.
    pub const CURRENCY: &str = "currency";
    /// Why a call was rejected (the name of an `ErrorReason`) or a connection was closed (the name of a
    /// `ConnectionFault`).
    pub const REASON: &str = "reason";
    /// The outcome of a hand (`settled` or `voided`), of an expired clock (`timed_out` or `restarted`), or of a webhook
    /// delivery (`accepted` or `failed`).
    pub const OUTCOME: &str = "outcome";
    /// The name of a webhook, never its URL.
    pub const WEBHOOK: &str = "webhook";
    /// The role of a caller, never the caller's name.
    pub const ROLE: &str = "role";

    pub const TABLE: &str = "razz.table";
    pub const HAND: &str = "razz.hand";
    pub const HAND_ID: &str = "razz.hand_id";
    pub const CALLER: &str = "razz.caller";
    pub const PLAYER: &str = "razz.player";
    pub const REQUEST_ID: &str = "razz.request_id";
    pub const EXPECTED_SEQ: &str = "razz.expected_seq";
    pub const CAUSE: &str = "razz.cause";
    pub const ACTION: &str = "razz.action";
    /// How a call ended: `OK`, the reason for its rejection, or its status code.
    pub const CALL_OUTCOME: &str = "razz.outcome";

    /// The number of commands in a batch.
    pub const BATCH_SIZE: &str = "razz.commit.batch.size";

    pub const VERSION: &str = "service.version";
    pub const INSTANCE: &str = "service.instance.id";
}

/// The protocol of a call. gRPC-Web counts as gRPC, and JSON calls and server-sent events count as Connect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RpcSystem {
    Grpc,
    Connect,
}

impl RpcSystem {
    /// Returns the value of `rpc.system.name`.
    pub(super) const fn name(self) -> &'static str {
        match self {
            RpcSystem::Grpc => "grpc",
            RpcSystem::Connect => "connectrpc",
        }
    }

    /// Returns the value of `rpc.status_code` for one of the `STATUSES`. Connect writes its error codes in lower case.
    pub(super) fn status_code(self, status: &'static str) -> Cow<'static, str> {
        match (self, status) {
            (RpcSystem::Grpc, _) | (_, "OK") => status.into(),
            (RpcSystem::Connect, "CANCELLED") => "canceled".into(),
            (RpcSystem::Connect, _) => status.to_ascii_lowercase().into(),
        }
    }
}

/// The placeholder for the name of any unknown method. If the requested name were recorded, any caller could create an
/// unlimited number of time series.
pub(super) const OTHER_METHOD: &str = "_OTHER";

/// The names of the gRPC status codes, indexed by number.
pub(super) const STATUSES: [&str; 17] = [
    "OK",
    "CANCELLED",
    "UNKNOWN",
    "INVALID_ARGUMENT",
    "DEADLINE_EXCEEDED",
    "NOT_FOUND",
    "ALREADY_EXISTS",
    "PERMISSION_DENIED",
    "RESOURCE_EXHAUSTED",
    "FAILED_PRECONDITION",
    "ABORTED",
    "OUT_OF_RANGE",
    "UNIMPLEMENTED",
    "INTERNAL",
    "UNAVAILABLE",
    "DATA_LOSS",
    "UNAUTHENTICATED",
];

/// The status codes that indicate a server error. All others count as normal responses.
pub(super) const SERVER_ERRORS: [&str; 6] =
    ["UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS"];
