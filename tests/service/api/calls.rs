//! Represents API calls and their expected errors as values, so that a test can list, send and retry them.

use std::pin::Pin;

use prost::Message;
use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::errors::reason;
use support::requests::fresh_id;
use support::test_server::TestServer;
use tonic::Status;
use tonic_types::StatusExt;

use super::documented_errors::{DocumentedError, rpc_documents_reason};

/// The response in its `Debug` format, or the error status.
pub type CallResult = Result<String, Status>;
pub type CallFuture = Pin<Box<dyn Future<Output = CallResult> + Send>>;

pub struct Call {
    /// The name of the RPC.
    pub name: &'static str,
    pub send: Box<dyn Fn(Client, String) -> CallFuture>,
}

/// Builds a `Call` for a command. The request ID is set each time the call is sent.
macro_rules! change {
    ($service:ident.$rpc:ident($request:expr)) => {{
        let request = $request;
        let send = move |mut client: razz_dealer::internal::client::Client, id: String| {
            let mut request = request.clone();
            request.request_id = id;
            let result =
                async move { client.$service.$rpc(request).await.map(|result| format!("{:?}", result.get_ref())) };
            Box::pin(result) as $crate::api::calls::CallFuture
        };
        $crate::api::calls::Call { name: stringify!($rpc), send: Box::new(send) }
    }};
}
pub(crate) use change;

/// Builds a `Call` that sends the request unchanged, without setting a request ID.
macro_rules! read {
    ($service:ident.$rpc:ident($request:expr)) => {{
        let request = $request;
        let send = move |mut client: razz_dealer::internal::client::Client, _: String| {
            let request = request.clone();
            let result =
                async move { client.$service.$rpc(request).await.map(|result| format!("{:?}", result.get_ref())) };
            Box::pin(result) as $crate::api::calls::CallFuture
        };
        $crate::api::calls::Call { name: stringify!($rpc), send: Box::new(send) }
    }};
}
pub(crate) use read;

impl Call {
    pub async fn send(&self, server: &TestServer, id: &str) -> CallResult {
        (self.send)(server.client.clone(), id.to_owned()).await
    }
}

/// An expected error: its reason, metadata, invalid fields and message substrings. The expected status code and details
/// are read from the comments in the proto files.
pub struct Refusal {
    pub reason: &'static str,
    pub metadata: Vec<(&'static str, String)>,
    /// The path of each invalid field, with a substring of the violation's description.
    pub fields: Vec<(String, String)>,
    pub message_parts: Vec<String>,
}

/// Builds a `Refusal`. Usage: `refusal!("REASON" { "metadataKey": value, ... }, "message substring", ...)`.
macro_rules! refusal {
    ($reason:literal $({ $($name:literal: $value:expr),* })? $(, $words:expr)*) => {
        $crate::api::calls::Refusal {
            reason: $reason,
            metadata: vec![$($(($name, $value.to_string())),*)?],
            fields: Vec::new(),
            message_parts: vec![$($words.to_string()),*],
        }
    };
}
pub(crate) use refusal;

/// Returns an expected `FIELD_INVALID` error for one field, whose description must contain `expected`.
pub fn invalid_field(field: &str, expected: &str) -> Refusal {
    Refusal { fields: vec![(field.to_owned(), expected.to_owned())], ..refusal!("FIELD_INVALID") }
}

/// Returns the `Turn` in the details of `status`, if there is one.
pub fn turn_detail(status: &Status) -> Option<pb::Turn> {
    let details = tonic_types::pb::Status::decode(status.details()).expect("details").details;
    let turn = details.into_iter().find(|detail| detail.type_url == "type.googleapis.com/razz.dealer.v1.Turn")?;
    Some(pb::Turn::decode(&*turn.value).expect("a turn"))
}

impl Refusal {
    /// Asserts that the call failed with this error, and returns the status.
    pub fn check(&self, name: &str, result: CallResult) -> Status {
        let status = result.expect_err(name);
        let message = status.message();
        let documented = DocumentedError::for_reason(self.reason);
        assert_eq!(reason(&status), self.reason, "{name}: {status}");
        assert!(documented.has_code(status.code()), "{name}: {:?} is not {documented:?}", status.code());
        assert!(rpc_documents_reason(name, self.reason), "the comment of {name} does not name {}", self.reason);

        let info = status.get_details_error_info().expect("a reason");
        assert_eq!(info.domain, "razz.dealer.v1");
        for key in &documented.metadata {
            assert!(info.metadata.contains_key(key), "{name}: {key} is not in {info:?}");
        }
        for (key, value) in &self.metadata {
            assert_eq!(info.metadata.get(*key), Some(value), "{name}: the fact {key} of {message}");
        }
        let is_committed = self.metadata.iter().any(|(key, _)| *key == "committed");
        assert_eq!(info.metadata.contains_key("committed"), is_committed, "{name}: {info:?}");

        let violations = status.get_details_bad_request().map(|details| details.field_violations);
        assert_eq!(violations.is_some(), documented.has_bad_request, "{name}: {violations:?}");
        let violations = violations.unwrap_or_default();
        assert_eq!(violations.len(), self.fields.len(), "{name}: {violations:?}");
        for (violation, (field, expected)) in violations.iter().zip(&self.fields) {
            assert!(
                violation.field == *field && violation.description.contains(expected),
                "{name}: {field} {expected} {violation:?}"
            );
        }

        assert_eq!(status.get_details_retry_info().is_some(), documented.has_retry_info, "{name}");
        let has_turn = documented.has_turn && !message.contains("waits for the players' cuts");
        assert!(turn_detail(&status).is_some() || !has_turn, "{name}: {} carries the turn", self.reason);

        for part in &self.message_parts {
            assert!(message.contains(part), "{name}: {part:?} is not in {message:?}");
        }
        status
    }
}

/// Checks that each call fails with its expected error and changes nothing. Rejected calls are not recorded, so a retry
/// with the same request ID must fail in the same way.
pub async fn check_all(server: &mut TestServer, rows: Vec<(Call, Refusal)>) {
    let before = server.snapshot().await;
    let hand = before.table.as_ref().and_then(|table| table.hand.as_ref());

    for (call, refusal) in rows {
        let id = fresh_id();
        let status = refusal.check(call.name, call.send(server, &id).await);
        if let Some(turn) = turn_detail(&status) {
            assert_eq!(Some(&turn), hand.and_then(|hand| hand.turn.as_ref()), "{} {}", call.name, refusal.reason);
        }
        assert_eq!(server.snapshot().await, before, "{} {} changed something", call.name, refusal.reason);
        refusal.check(call.name, call.send(server, &id).await);
    }

    assert_eq!(server.snapshot().await, before);
}
