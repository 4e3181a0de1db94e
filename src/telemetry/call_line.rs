//! Writes the one log line of a call that was slow or did not succeed.
//!
//! A line never has the action, because a rejected one shows what a player meant to do. Text from callers is passed
//! only in string fields, which both log formats escape.

use std::time::Duration;

use opentelemetry::trace::TraceId;
use tracing::Level;
use uuid::Uuid;

use super::details::{CallDetails, PeerAddress, Wait};
use super::names::SERVER_ERRORS;
use super::throttle::{LineClass, Topic};
use crate::world::test_timeouts::slow_call_threshold;

/// A unary call that takes longer is logged.
const SLOW_CALL: Duration = Duration::from_millis(500);

/// The most characters of a caller's text that a line quotes. That is less than any token with its signature.
const MAX_QUOTED_CHARS: usize = 100;

/// The kind of a call, which decides which of its endings are normal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CallKind {
    Command,
    Read,
    /// A stream that is meant to be read to its end.
    FiniteStream,
    /// A stream that its client is meant to cancel.
    EndlessStream,
    /// A health check, which is never logged.
    Probe,
}

/// Why a call gets a line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Incident {
    NotAuthenticated,
    Denied,
    Rejected,
    ReadRejected,
    Failed,
    Abandoned,
    Slow,
    StreamEnded,
}

impl Incident {
    const fn message_and_class(self) -> (&'static str, LineClass) {
        match self {
            Incident::NotAuthenticated => ("authentication failed", LineClass::Unauthenticated),
            Incident::Denied => ("call denied", LineClass::Rejected),
            Incident::Rejected => ("command rejected", LineClass::Rejected),
            Incident::ReadRejected => ("read rejected", LineClass::Reads),
            Incident::Failed => ("call failed", LineClass::SlowOrFailed),
            Incident::Abandoned => ("call abandoned", LineClass::SlowOrFailed),
            Incident::Slow => ("slow call", LineClass::SlowOrFailed),
            Incident::StreamEnded => ("stream ended by the dealer", LineClass::Streams),
        }
    }
}

pub(super) struct EndedCall<'a> {
    pub method: &'static str,
    pub kind: CallKind,
    /// Whether the response's body had begun.
    pub has_responded: bool,
    /// The name of the gRPC status code.
    pub status: &'static str,
    pub took: Duration,
    pub timeout: Option<Duration>,
    pub peer: Option<PeerAddress>,
    pub trace_id: Option<TraceId>,
    pub details: &'a CallDetails,
}

pub(super) fn to_micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

impl EndedCall<'_> {
    pub fn outcome(&self) -> &'static str {
        self.details.reason.unwrap_or(self.status)
    }

    const fn is_stream(&self) -> bool {
        matches!(self.kind, CallKind::FiniteStream | CallKind::EndlessStream)
    }

    fn is_slow(&self) -> bool {
        !self.is_stream() && self.took > slow_call_threshold(SLOW_CALL) + self.details.intended_wait
    }

    fn incident(&self) -> Option<Incident> {
        let only_if_slow = self.is_slow().then_some(Incident::Slow);
        match self.status {
            _ if self.kind == CallKind::Probe => None,
            "OK" => only_if_slow,
            "CANCELLED" | "DEADLINE_EXCEEDED" if self.kind == CallKind::EndlessStream && self.has_responded => None,
            "CANCELLED" | "DEADLINE_EXCEEDED" => Some(Incident::Abandoned),
            _ if self.details.is_routine => only_if_slow,
            _ if self.is_stream() && self.has_responded => Some(Incident::StreamEnded),
            "UNAUTHENTICATED" => Some(Incident::NotAuthenticated),
            "PERMISSION_DENIED" | "RESOURCE_EXHAUSTED" => Some(Incident::Denied),
            status if SERVER_ERRORS.contains(&status) => Some(Incident::Failed),
            _ if self.kind == CallKind::Command => Some(Incident::Rejected),
            // A read of something that does not exist is routine.
            "NOT_FOUND" if !self.is_stream() => only_if_slow,
            _ => Some(Incident::ReadRejected),
        }
    }

    /// Whether this is the end of a stream whose credential has expired or was withdrawn since it began.
    pub fn has_outlived_credential(&self) -> bool {
        self.status == "UNAUTHENTICATED" && self.is_stream() && self.has_responded
    }

    /// Whether a healthy room has such calls, so that the line is no warning.
    fn is_expected(&self, incident: Incident) -> bool {
        match incident {
            Incident::Rejected | Incident::ReadRejected => !self.is_slow(),
            // The caller has left before the dealer was slow, for example by closing a page.
            Incident::Abandoned => self.status == "CANCELLED" && (self.took <= SLOW_CALL || self.has_responded),
            Incident::StreamEnded => self.status != "RESOURCE_EXHAUSTED" && !SERVER_ERRORS.contains(&self.status),
            Incident::NotAuthenticated | Incident::Denied | Incident::Failed | Incident::Slow => false,
        }
    }

    /// Returns the error's cause, or else what a slow call spent most of its time on.
    fn cause(&self, incident: Incident) -> Option<&'static str> {
        let details = self.details;
        let is_about_time = matches!(incident, Incident::Slow | Incident::Abandoned)
            || (incident == Incident::Failed && self.is_slow());
        if details.cause.is_some() || !is_about_time {
            return details.cause;
        }

        if incident == Incident::Failed && details.lock.is_some() {
            return Some("ROW_LOCKED");
        }

        let commit = if details.lock.is_some() { "ROW_LOCKED" } else { "SLOW_COMMIT" };
        let causes = [(Wait::Queue, "QUEUED"), (Wait::Read, "SLOW_READ"), (Wait::Commit, commit)];
        let (wait, cause) = causes.into_iter().max_by_key(|(wait, _)| details.time_in(*wait))?;
        (details.time_in(wait) > self.took / 3).then_some(cause)
    }

    /// Returns what distinguishes the calls of a platform, so that one player or table does not hide the others.
    fn subject(&self) -> String {
        let CallDetails { player, table, .. } = self.details;
        player.clone().or_else(|| table.map(|id| Uuid::from_bytes(id).to_string())).unwrap_or_default()
    }

    pub fn needs_line(&self) -> bool {
        self.incident().is_some()
    }

    /// Writes the line, unless there have been too many like it.
    pub fn log(&self) {
        let Some(incident) = self.incident() else { return };
        let details = self.details;
        let (message, class) = incident.message_and_class();
        let cause = self.cause(incident);

        let is_expected = self.is_expected(incident);
        let is_enabled = if is_expected { tracing::enabled!(Level::INFO) } else { tracing::enabled!(Level::WARN) };
        let sender = details.caller.clone().unwrap_or_else(|| network_name(self.peer));
        let topic = Topic { rpc: Some(self.method), outcome: Some(self.outcome()), cause, is_info: is_expected };
        if !is_enabled || !class.admit_for_caller(&sender, topic, &self.subject()) {
            return;
        }

        // An address is personal data, so it is logged only if no valid credential identifies the caller.
        let peer = self.peer.filter(|_| incident == Incident::NotAuthenticated || details.caller.is_none());
        // The level of a line must be a constant.
        macro_rules! log_at {
            ($level:expr) => {
                tracing::event!(
                    $level,
                    rpc = self.method,
                    status = self.status,
                    outcome = self.outcome(),
                    cause,
                    error = details.error,
                    field = details.field.as_deref().map(shorten),
                    path = details.path.as_deref().map(shorten),
                    content_type = details.content_type.as_deref().map(shorten),
                    origin = details.origin.as_deref().map(shorten),
                    lock = details.lock,
                    caller = details.caller,
                    peer = peer.map(|peer| display(peer.address)),
                    key_id = details.key_id,
                    player = details.player,
                    request_id = details.request_id,
                    table = details.table.map(|id| display(Uuid::from_bytes(id))),
                    hand = details.hand,
                    hand_id = details.hand_id.map(|id| display(Uuid::from_bytes(id))),
                    expected_seq = details.expected_seq,
                    seq = details.seq,
                    trace_id = self.trace_id.map(display),
                    timeout_micros = self.timeout.filter(|_| incident == Incident::Abandoned).map(to_micros),
                    micros = to_micros(self.took),
                    queue_micros = to_micros(details.time_in(Wait::Queue)),
                    read_micros = to_micros(details.time_in(Wait::Read)),
                    commit_micros = to_micros(details.time_in(Wait::Commit)),
                    "{message}"
                )
            };
        }
        if is_expected {
            log_at!(Level::INFO);
        } else {
            log_at!(Level::WARN);
        }
    }
}

fn shorten(text: &str) -> &str {
    text.char_indices().nth(MAX_QUOTED_CHARS).map_or(text, |(end, _)| &text[..end])
}

fn network_name(peer: Option<PeerAddress>) -> String {
    peer.map_or_default(|peer| peer.network.to_string())
}

/// Logs a token that a console has rejected. The dealer's own line has only the console's address.
pub(crate) fn log_failed_sign_in(peer: Option<PeerAddress>, error: &str) {
    let topic = Topic { outcome: Some("NOT_AUTHENTICATED"), ..Topic::default() };
    if LineClass::Unauthenticated.admit_for_caller(&network_name(peer), topic, error) {
        tracing::warn!(error, peer = peer.map(|peer| display(peer.address)), "authentication failed at the console");
    }
}

/// Logs a request that a console has denied because of its `Host` or `Origin`.
pub(crate) fn log_denied_page(peer: Option<PeerAddress>, error: &str, host: &str, origin: &str) {
    let topic = Topic { outcome: Some("NOT_ALLOWED"), ..Topic::default() };
    if LineClass::Unauthenticated.admit_for_caller(&network_name(peer), topic, error) {
        let peer = peer.map(|peer| tracing::field::display(peer.address));
        tracing::warn!(error, host = shorten(host), origin = shorten(origin), peer, "request denied at the console");
    }
}

/// Logs a request that the HTTP library has refused, so that it never became a call.
pub(crate) fn log_refused_request(peer: Option<PeerAddress>, error: &'static str) {
    let topic = Topic { outcome: Some("REQUEST_UNREADABLE"), ..Topic::default() };
    if LineClass::Unauthenticated.admit_for_caller(&network_name(peer), topic, error) {
        tracing::warn!(error, peer = peer.map(|peer| display(peer.address)), "request refused");
    }
}

#[cfg(test)]
mod tests {
    use super::CallKind::{Command, EndlessStream, FiniteStream, Probe, Read};
    use super::Incident::{Abandoned, Denied, Failed, NotAuthenticated, ReadRejected, Rejected, Slow, StreamEnded};
    use super::*;

    #[test]
    fn only_unusual_endings_get_a_line() {
        #[rustfmt::skip]
        let cases = [
            // kind         responded status                millis
            (Command,       true,     "OK",                 500,   None),
            (Command,       true,     "OK",                 501,   Some(Slow)),
            (Command,       false,    "ABORTED",            1,     Some(Rejected)),
            (Command,       false,    "RESOURCE_EXHAUSTED", 1,     Some(Denied)),
            (Command,       false,    "DEADLINE_EXCEEDED",  100,   Some(Abandoned)),
            (Read,          false,    "NOT_FOUND",          1,     None),
            (Read,          false,    "NOT_FOUND",          501,   Some(Slow)),
            (Read,          false,    "INVALID_ARGUMENT",   1,     Some(ReadRejected)),
            (EndlessStream, false,    "NOT_FOUND",          1,     Some(ReadRejected)),
            (Read,          false,    "DATA_LOSS",          1,     Some(Failed)),
            (FiniteStream,  true,     "OK",                 9_000, None),
            (FiniteStream,  true,     "CANCELLED",          9_000, Some(Abandoned)),
            (EndlessStream, true,     "CANCELLED",          9_000, None),
            (EndlessStream, false,    "CANCELLED",          9_000, Some(Abandoned)),
            (EndlessStream, false,    "UNAUTHENTICATED",    1,     Some(NotAuthenticated)),
            (EndlessStream, true,     "UNAUTHENTICATED",    9_000, Some(StreamEnded)),
            (Probe,         false,    "CANCELLED",          9_000, None),
        ];

        for (kind, has_responded, status, millis, expected) in cases {
            let call = EndedCall {
                method: "",
                kind,
                has_responded,
                status,
                took: Duration::from_millis(millis),
                timeout: None,
                peer: None,
                trace_id: None,
                details: &CallDetails::default(),
            };

            assert_eq!(call.incident(), expected, "{kind:?} with {status} after {millis} ms");
        }
    }
}
