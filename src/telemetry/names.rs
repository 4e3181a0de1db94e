//! All names of spans, metrics and attributes.

/// The version of OpenTelemetry's semantic conventions that defines the names `rpc.*` and `error.*`.
pub(super) const SCHEMA_URL: &str = "https://opentelemetry.io/schemas/1.45.0";

/// The name of the service, unless `OTEL_SERVICE_NAME` sets another one.
pub(super) const SERVICE: &str = "razz-dealer";

/// Names of spans. The span of a call has the name of its method.
pub(super) mod span {
    /// Decides a command: from the cached table to the new record.
    pub const DECIDE: &str = "decide";
    /// Commits the record. This includes the wait for the batch before it.
    pub const COMMIT: &str = "commit";
    /// One transaction with the records of many commands.
    pub const BATCH: &str = "commit batch";
}

/// Metrics.
pub(super) mod metric {
    pub const CALL_DURATION: &str = "rpc.server.call.duration";
    pub const REFUSALS: &str = "razz.refusals";
    pub const BATCH_SIZE: &str = "razz.commit.batch.size";
    pub const COMMIT_DURATION: &str = "razz.commit.duration";
    pub const CONFLICTS: &str = "razz.commit.conflicts";
    pub const HANDS_FINISHED: &str = "razz.hands.finished";
    pub const HANDS_OPEN: &str = "razz.hands.open";
    pub const CLOCKS_EXPIRED: &str = "razz.clocks.expired";
    pub const CHIPS_IN_PLAY: &str = "razz.chips.in_play";
    pub const CACHE_SIZE: &str = "razz.cache.size";
    pub const CACHE_TABLES: &str = "razz.cache.tables";
    pub const READY: &str = "razz.ready";
    pub const RAKE: &str = "razz.rake";
    pub const SETTLEMENTS_FAILED: &str = "razz.settlements.failed";
    pub const CONNECTIONS_CLOSED: &str = "razz.connections.closed";
    pub const CERTIFICATE_EXPIRY: &str = "razz.certificate.expiry";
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

/// Attributes of spans and metrics, and of the resource.
pub(super) mod attribute {
    pub const SYSTEM: &str = "rpc.system.name";
    pub const METHOD: &str = "rpc.method";
    pub const STATUS: &str = "rpc.response.status_code";
    pub const ERROR: &str = "error.type";
    /// Why a call was refused: a name of `ErrorReason`. Or why a connection was closed: a name of `Fault`.
    pub const REASON: &str = "reason";
    /// How a hand ended: `settled` or `voided`. Or what an expired clock led to: `timed_out` or `restarted`.
    /// Or how a post to a webhook ended: `accepted` or `failed`.
    pub const OUTCOME: &str = "outcome";
    /// The name of a webhook, never its URL.
    pub const WEBHOOK: &str = "webhook";

    pub const TABLE: &str = "razz.table";
    pub const HAND: &str = "razz.hand";
    pub const ACTION: &str = "razz.action";
    /// How a call ended: `OK`, the reason for its refusal, or its status.
    pub const CALL_OUTCOME: &str = "razz.outcome";

    /// The number of commands in a batch.
    pub const BATCH_SIZE: &str = "razz.commit.batch.size";

    pub const VERSION: &str = "service.version";
    pub const INSTANCE: &str = "service.instance.id";
}

/// The value of `rpc.system.name`.
pub(super) const GRPC: &str = "grpc";

/// Used for all methods that do not exist. With their real names, any caller could create an endless number of time
/// series.
pub(super) const OTHER_METHOD: &str = "_OTHER";

/// The gRPC statuses, in the order of their numbers.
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

/// The statuses that mean an error of the server. All others are normal answers.
pub(super) const ERRORS: [&str; 6] =
    ["UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS"];
