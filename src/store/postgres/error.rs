//! Classifies errors from sqlx and the Postgres server, and converts them to `StoreError`.

use sqlx::postgres::{PgDatabaseError, PgSeverity};

use crate::store::interface::StoreError;

/// Advice for errors that suggest that the dealer is behind a connection pooler but is not configured for one.
const POOLER_ADVICE: &str =
    "if a pooler such as pgbouncer shares connections between transactions, use --database-pooler";

/// The text with which a transaction fails if it has reached another server or database than its connection did.
pub(super) const POOLER_MOVED: &str = "the pooler now leads to another server or database";

/// Advice for when the database role lacks a privilege.
const ROLE_ADVICE: &str = "for `migrate`, `keys rewrap`, `keys retire` and `tlog start --repair`, the role must own \
                     the schema. For all else, it must be a member of razz_dealer. After a restore without rights, run \
                     `migrate` as the role that made the restore. A read-only login for `reconcile` needs \
                     `GRANT SELECT ON ALL TABLES IN SCHEMA public` again after each `migrate`";

/// Advice for a table whose row security applies to the database role.
const ROW_SECURITY_ADVICE: &str = "row security can hide records, such as a suspension. Turn it off with `ALTER TABLE \
    ... DISABLE ROW LEVEL SECURITY`, or exempt this login with `ALTER ROLE ... BYPASSRLS`";

/// Advice for a server that fails the TLS checks of a URL without `sslmode`.
const DEFAULT_SSLMODE_ADVICE: &str = "Without sslmode, a server on another machine needs TLS and a trusted certificate \
    for its name (sslmode=verify-full). On a private network without TLS, add sslmode=disable to the URL, or set \
    PGSSLMODE=disable";

/// Advice for a certificate that libpq accepts but rustls rejects.
const CERTIFICATE_ADVICE: &str = "The server needs an X.509 version 3 certificate that has its host name in \
    subjectAltName and is not marked as a CA. Create one with `openssl req -new -key server.key -subj /CN=HOST -addext \
    subjectAltName=DNS:HOST | openssl x509 -req -copy_extensions copy -days 365 -CA ca.crt -CAkey ca.key -out \
    server.crt`";

/// Substrings of rustls errors, each with the advice to append to the error.
const TLS_ADVICE: [(&str, &str); 7] = [
    ("UnsupportedSignatureAlgorithm", crate::network::trust::SIGNATURE_ADVICE),
    ("UnsupportedCertVersion", CERTIFICATE_ADVICE),
    ("CaUsedAsEndEntity", CERTIFICATE_ADVICE),
    ("not valid for name", CERTIFICATE_ADVICE),
    ("UnknownIssuer", "Set sslrootcert to the certificate of the CA that signed the server's certificate"),
    ("BadSignature", "Set sslrootcert to the certificate of the CA that signed the server's certificate"),
    ("HandshakeFailure", "The server must offer TLS 1.2 or newer, with an RSA, P-256, P-384, P-521 or Ed25519 key"),
];

/// The reason why a statement failed.
#[derive(Clone, Debug)]
pub(in crate::store) enum Failure {
    /// The server rejected the data, for example because of a constraint. Nothing was written.
    Rejected(StoreError),
    /// Another session won a race, a deadlock occurred, or a standby cancelled a read that held up its recovery.
    /// Nothing was written, and the statement can be retried.
    Raced(String),
    /// Another session holds a lock that the statement needs. Nothing was written.
    Locked,
    /// The statement is known not to have taken effect.
    NotExecuted(StoreError),
    /// The server refuses the statement itself, whatever its parameters.
    Refused(Refusal, StoreError),
    /// The statement did not take effect, and others on the same session would fail too. The session is read-only, has
    /// reached another server, has outdated prepared statements, or was ended before the statement began.
    UnusableSession(StoreError),
    /// The connection was lost or stopped responding, so the outcome is unknown.
    Lost(String),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::store) enum Refusal {
    MissingPrivilege,
    Unsupported,
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Failure::Rejected(error)
            | Failure::NotExecuted(error)
            | Failure::Refused(_, error)
            | Failure::UnusableSession(error) => error.fmt(f),
            Failure::Raced(why) => write!(f, "the statement conflicted with another session: {why}"),
            Failure::Locked => f.write_str("another session holds a lock"),
            Failure::Lost(why) => f.write_str(why),
        }
    }
}

impl From<sqlx::Error> for Failure {
    fn from(error: sqlx::Error) -> Failure {
        match &error {
            sqlx::Error::Database(database) => classify_server_error(database.downcast_ref()),
            sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_) => {
                Failure::NotExecuted(StoreError::Corrupt(error.to_string()))
            }
            _ => Failure::Lost(error.to_string()),
        }
    }
}

impl Failure {
    pub fn silent() -> Failure {
        Failure::Lost("the database did not respond in time".to_owned())
    }

    /// Whether a pooler has sent the transaction to another server. It then does so for all of its connections.
    pub fn has_pooler_moved(&self) -> bool {
        matches!(self, Failure::UnusableSession(StoreError::Unreachable(why)) if why == POOLER_MOVED)
    }

    /// Whether other statements may fail too. A lock, a race, a damaged row or a rejected value affects only this one.
    pub const fn may_be_outage(&self) -> bool {
        match self {
            Failure::Rejected(error)
            | Failure::NotExecuted(error)
            | Failure::Refused(_, error)
            | Failure::UnusableSession(error) => error.is_outage(),
            Failure::Raced(_) | Failure::Locked => false,
            Failure::Lost(_) => true,
        }
    }

    /// Converts the failure of a read. A read changes nothing, so a lost connection is just `Unreachable`.
    pub fn into_read_error(self) -> StoreError {
        match self {
            Failure::Rejected(error)
            | Failure::NotExecuted(error)
            | Failure::Refused(_, error)
            | Failure::UnusableSession(error) => error,
            Failure::Raced(_) | Failure::Locked | Failure::Lost(_) => StoreError::Unreachable(self.to_string()),
        }
    }

    /// Converts the failure of a commit. A lost connection is logged and becomes `OutcomeUnknown`.
    pub fn into_commit_error(self) -> StoreError {
        match self {
            Failure::Rejected(error)
            | Failure::NotExecuted(error)
            | Failure::Refused(_, error)
            | Failure::UnusableSession(error) => error,
            Failure::Raced(_) => StoreError::Conflict,
            // A held lock is not an outage, because other commands can still proceed.
            Failure::Locked => StoreError::Busy,
            Failure::Lost(why) => {
                tracing::error!(
                    why,
                    "the connection to the database was lost during a commit; its outcome is not known"
                );
                StoreError::OutcomeUnknown
            }
        }
    }
}

fn classify_server_error(database: &PgDatabaseError) -> Failure {
    // 25P03: the server ended a transaction that was idle for too long. 53300: the server has too many connections,
    // which a pooler reports on the first statement.
    if ["25P03", "53300"].contains(&database.code()) {
        return Failure::UnusableSession(StoreError::Unreachable(database.message().to_owned()));
    }

    // The outcome is unknown: the server may have committed before it shut down, or before a pooler gave up on it.
    if matches!(database.severity(), PgSeverity::Fatal | PgSeverity::Panic) || database.code().starts_with("08") {
        return Failure::Lost(database.message().to_owned());
    }

    let message = || database.message().to_owned();
    match (database.code(), database.constraint().unwrap_or_default()) {
        ("22P02", _) if database.message().contains(POOLER_MOVED) => {
            Failure::UnusableSession(StoreError::Unreachable(POOLER_MOVED.to_owned()))
        }
        // The session is read-only, or its prepared statements are gone.
        (code @ ("25006" | "26000" | "42P05"), _) => {
            Failure::UnusableSession(error_for_sqlstate(code, database.message()))
        }
        // A change of the schema has outdated a prepared statement.
        (code @ "0A000", _) if database.routine() == Some("RevalidateCachedQuery") => {
            Failure::UnusableSession(error_for_sqlstate(code, database.message()))
        }
        ("0A000", _) => {
            let why = format!("{} (this server does not support the statement)", message());
            Failure::Refused(Refusal::Unsupported, StoreError::Unreachable(why))
        }
        ("23514", "balance_too_low") => Failure::Rejected(StoreError::BalanceTooLow),
        ("23514", "chip_limit") => Failure::Rejected(StoreError::ChipLimit),
        ("42501", _) if database.routine() == Some("check_enable_rls") => {
            Failure::NotExecuted(StoreError::Unusable(format!("{}: {ROW_SECURITY_ADVICE}", message())))
        }
        ("42501", _) if database.message().contains("razz_cashier") => Failure::Rejected(StoreError::NotCashier),
        (code @ "42501", _) => {
            Failure::Refused(Refusal::MissingPrivilege, error_for_sqlstate(code, database.message()))
        }
        ("23505", "table_requests" | "wallet_requests" | "staff_requests") => {
            Failure::Rejected(StoreError::DuplicateRequest)
        }
        // The same keys have other names during a `REINDEX CONCURRENTLY`, or if an operator has rebuilt them.
        ("23505", _) if database.detail().is_some_and(is_about_request_key) => {
            Failure::Rejected(StoreError::DuplicateRequest)
        }
        // Two sessions inserted the same row or deadlocked, or a read conflicted with a standby's recovery.
        ("23505" | "40001" | "40P01", _) => Failure::Raced(message()),
        ("40003", _) => Failure::Lost(message()),
        ("55P03", _) => Failure::Locked,
        // The partition for the row's month does not exist yet. `maintain` creates it. The message is no guide, because
        // the server may translate it.
        ("23514", "") if database.routine() == Some("ExecFindPartition") => {
            Failure::Rejected(StoreError::Unreachable(format!("{}; it will be created soon", message())))
        }
        // A damaged page or index, or a number or time that is out of range. Such a value must be a stored one, because
        // the dealer limits its parameters.
        ("XX001" | "XX002" | "22003" | "22008", _) => Failure::Rejected(StoreError::Corrupt(message())),
        (code, _) if code.starts_with("23") || code == "RZ001" => {
            Failure::Rejected(StoreError::RejectedChange(database.message().to_owned()))
        }
        // One row may have caused these errors, so the rest of its batch is tried again.
        (code, _) if ["22", "54", "XX"].iter().any(|class| code.starts_with(class)) => {
            Failure::Rejected(error_for_sqlstate(code, database.message()))
        }
        (code, _) => Failure::NotExecuted(error_for_sqlstate(code, database.message())),
    }
}

/// Whether the detail of a unique violation names a key that ends with the request ID. In every language, the detail
/// contains `(columns)=(values)`.
fn is_about_request_key(detail: &str) -> bool {
    detail.split_once(")=(").is_some_and(|(columns, _)| columns.ends_with(", request_id"))
}

/// Converts a server error that does not indicate damaged data. A transient error becomes `Unreachable`, and one
/// that an operator must fix becomes `Unusable`.
fn error_for_sqlstate(code: &str, message: &str) -> StoreError {
    match code {
        "57014" => StoreError::Unreachable(format!("{message} (--database-timeout-ms)")),
        // Signs of a pooler: a clash with another client's prepared statements, or an unsupported startup parameter.
        "42P05" | "26000" => StoreError::Unusable(format!("{message}: {POOLER_ADVICE}")),
        "08P01" if message.contains("startup parameter") => StoreError::Unusable(format!("{message}: {POOLER_ADVICE}")),
        "42501" => StoreError::Unusable(format!("{message}: {ROLE_ADVICE}")),
        // A standby rejects some writes with an internal error, whose message is never translated.
        "XX000" if message.ends_with("during recovery") => {
            StoreError::Unusable(format!("{message}: this server is a standby, so send writes to the primary"))
        }
        "XX000" => StoreError::Unreachable(format!("{message}: see the server's log for this internal error")),
        // The database's encoding lacks a character, or the character is NUL.
        "22P05" | "22021" => StoreError::UnstorableText(message.to_owned()),
        // The server cannot represent a value, or has reached a limit, such as that of its transaction IDs.
        _ if code.starts_with("22") || code.starts_with("54") => StoreError::Unusable(message.to_owned()),
        // The server is read-only, or something is wrong or missing: the role, password, database, schema or table.
        "3D000" | "3F000" | "25006" => StoreError::Unusable(message.to_owned()),
        _ if code.starts_with("28") || code.starts_with("42") => StoreError::Unusable(message.to_owned()),
        _ => StoreError::Unreachable(message.to_owned()),
    }
}

/// The reason why a connection could not be opened.
pub(in crate::store) struct ConnectError {
    pub error: StoreError,
    pub kind: ConnectErrorKind,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::store) enum ConnectErrorKind {
    /// The server, the role, the database or a pooler allows no more connections.
    Limit,
    /// The login was refused for another reason, or its credentials cannot be used.
    Refused,
    /// No server answered.
    Unanswered,
}

impl ConnectError {
    pub fn unanswered(why: Option<&str>) -> ConnectError {
        let error = StoreError::Unreachable(why.unwrap_or("the server does not respond").to_owned());
        ConnectError { error, kind: ConnectErrorKind::Unanswered }
    }

    /// Converts the error of an attempt that used `verify-full` only because no `sslmode` is set.
    pub fn with_default_sslmode(cause: sqlx::Error) -> ConnectError {
        let needs_advice = is_tls_failure(&cause);
        let mut failed = ConnectError::from(cause);
        if needs_advice && let StoreError::Unusable(why) = &mut failed.error {
            *why = format!("{why}. {DEFAULT_SSLMODE_ADVICE}");
        }
        failed
    }
}

impl From<sqlx::Error> for ConnectError {
    fn from(cause: sqlx::Error) -> ConnectError {
        let error = connect_error(&cause);
        let kind = match cause.as_database_error() {
            // pgbouncer has no code for its limit, but names the setting.
            Some(refusal) if refusal.code().as_deref() == Some("53300") => ConnectErrorKind::Limit,
            Some(refusal) if refusal.message().contains("max_client_conn") => ConnectErrorKind::Limit,
            None if matches!(error, StoreError::Unreachable(_)) => ConnectErrorKind::Unanswered,
            _ => ConnectErrorKind::Refused,
        };
        ConnectError { error, kind }
    }
}

impl From<ConnectError> for StoreError {
    fn from(failed: ConnectError) -> StoreError {
        failed.error
    }
}

fn is_tls_failure(error: &sqlx::Error) -> bool {
    match error {
        sqlx::Error::Tls(_) => true,
        sqlx::Error::Io(io) => io.kind() == std::io::ErrorKind::InvalidData,
        _ => false,
    }
}

/// Converts the error of a failed connection attempt, when no statement was in progress.
pub(super) fn connect_error(error: &sqlx::Error) -> StoreError {
    match error {
        sqlx::Error::Database(database) => {
            let database: &PgDatabaseError = database.downcast_ref();
            error_for_sqlstate(database.code(), database.message())
        }
        sqlx::Error::Tls(_) | sqlx::Error::Configuration(_) => StoreError::Unusable(error.to_string()),
        // TLS errors, such as a rejected certificate, are reported as `InvalidData`.
        sqlx::Error::Io(io) if io.kind() == std::io::ErrorKind::InvalidData => {
            let why = io.to_string();
            let advice = TLS_ADVICE.iter().find(|(pattern, _)| why.contains(pattern));
            StoreError::Unusable(advice.map_or_else(|| why.clone(), |(_, advice)| format!("{why}. {advice}")))
        }
        _ => StoreError::Unreachable(error.to_string()),
    }
}
