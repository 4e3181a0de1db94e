//! Represents API calls and their expected errors as values, so that a test can list, send and retry them.

use std::pin::Pin;

use prost::Message;
use razz_dealer::client::{Client, reason};
use razz_dealer::pb;
use support::requests::fresh;
use support::scene::Scene;
use tonic::Status;
use tonic_types::StatusExt;

use super::promise::{Promise, is_named_by};

/// The response in its `Debug` format, or the error status.
pub type Answer = Result<String, Status>;
pub type Answering = Pin<Box<dyn Future<Output = Answer> + Send>>;

pub struct Call {
    /// The name of the RPC.
    pub name: &'static str,
    pub send: Box<dyn Fn(Client, String) -> Answering>,
}

/// Builds a `Call` for a command. The request ID is set each time the call is sent.
macro_rules! change {
    ($service:ident.$rpc:ident($request:expr)) => {{
        let request = $request;
        let send = move |mut client: razz_dealer::client::Client, id: String| {
            let mut request = request.clone();
            request.request_id = id;
            let answer =
                async move { client.$service.$rpc(request).await.map(|answer| format!("{:?}", answer.get_ref())) };
            Box::pin(answer) as $crate::api::calls::Answering
        };
        $crate::api::calls::Call { name: stringify!($rpc), send: Box::new(send) }
    }};
}
pub(crate) use change;

/// Builds a `Call` that sends the request unchanged, without setting a request ID.
macro_rules! read {
    ($service:ident.$rpc:ident($request:expr)) => {{
        let request = $request;
        let send = move |mut client: razz_dealer::client::Client, _: String| {
            let request = request.clone();
            let answer =
                async move { client.$service.$rpc(request).await.map(|answer| format!("{:?}", answer.get_ref())) };
            Box::pin(answer) as $crate::api::calls::Answering
        };
        $crate::api::calls::Call { name: stringify!($rpc), send: Box::new(send) }
    }};
}
pub(crate) use read;

impl Call {
    pub async fn send(&self, scene: &Scene, id: &str) -> Answer {
        (self.send)(scene.client.clone(), id.to_owned()).await
    }
}

/// An expected error: its reason, metadata, invalid fields and message substrings. The expected status code and details
/// are read from the comments in the proto files.
pub struct Refusal {
    pub reason: &'static str,
    pub facts: Vec<(&'static str, String)>,
    /// The path of each invalid field, with a substring of the violation's description.
    pub fields: Vec<(String, String)>,
    pub words: Vec<String>,
}

/// Builds a `Refusal`. Usage: `refusal!("REASON" { "metadataKey": value, ... }, "message substring", ...)`.
macro_rules! refusal {
    ($reason:literal $({ $($name:literal: $value:expr),* })? $(, $words:expr)*) => {
        $crate::api::calls::Refusal {
            reason: $reason,
            facts: vec![$($(($name, $value.to_string())),*)?],
            fields: Vec::new(),
            words: vec![$($words.to_string()),*],
        }
    };
}
pub(crate) use refusal;

/// Returns an expected `FIELD_INVALID` error for one field, whose description must contain `expected`.
pub fn wrong(field: &str, expected: &str) -> Refusal {
    Refusal { fields: vec![(field.to_owned(), expected.to_owned())], ..refusal!("FIELD_INVALID") }
}

/// Returns the `Turn` in the details of `status`, if there is one.
pub fn turn(status: &Status) -> Option<pb::Turn> {
    let details = tonic_types::pb::Status::decode(status.details()).expect("details").details;
    let turn = details.into_iter().find(|detail| detail.type_url == "type.googleapis.com/razz.dealer.v1.Turn")?;
    Some(pb::Turn::decode(&*turn.value).expect("a turn"))
}

impl Refusal {
    /// Asserts that the call failed with this error, and returns the status.
    pub fn check(&self, name: &str, answer: Answer) -> Status {
        let status = answer.expect_err(name);
        let (said, promise) = (status.message(), Promise::of(self.reason));
        assert_eq!(reason(&status), self.reason, "{name}: {status}");
        assert!(promise.is_of(status.code()), "{name}: {:?} is not {promise:?}", status.code());
        assert!(is_named_by(name, self.reason), "the comment of {name} does not name {}", self.reason);
        let info = status.get_details_error_info().expect("a reason");
        assert_eq!(info.domain, "razz.dealer.v1");
        for fact in &promise.facts {
            assert!(info.metadata.contains_key(fact), "{name}: {fact} is not in {info:?}");
        }
        for (fact, value) in &self.facts {
            assert_eq!(info.metadata.get(*fact), Some(value), "{name}: the fact {fact} of {said}");
        }
        let wrong = status.get_details_bad_request().map(|wrong| wrong.field_violations);
        assert_eq!(wrong.is_some(), promise.wrong_fields, "{name}: {wrong:?}");
        let wrong = wrong.unwrap_or_default();
        assert_eq!(wrong.len(), self.fields.len(), "{name}: {wrong:?}");
        for (wrong, (field, expected)) in wrong.iter().zip(&self.fields) {
            assert!(
                wrong.field == *field && wrong.description.contains(expected),
                "{name}: {field} {expected} {wrong:?}"
            );
        }
        assert_eq!(status.get_details_retry_info().is_some(), promise.delay, "{name}");
        let has_turn = promise.turn && !said.contains("waits for the players' cuts");
        assert!(turn(&status).is_some() || !has_turn, "{name}: {} carries the turn", self.reason);
        for words in &self.words {
            assert!(said.contains(words), "{name}: {words:?} is not in {said:?}");
        }
        status
    }
}

/// Checks that each call fails with its expected error and changes nothing. Rejected calls are not recorded, so a retry
/// with the same request ID must fail in the same way.
pub async fn check_all(scene: &mut Scene, rows: Vec<(Call, Refusal)>) {
    let before = scene.state().await;
    let hand = before.table.as_ref().and_then(|table| table.hand.as_ref());
    for (call, refusal) in rows {
        let id = fresh();
        let status = refusal.check(call.name, call.send(scene, &id).await);
        if let Some(turn) = turn(&status) {
            assert_eq!(Some(&turn), hand.and_then(|hand| hand.turn.as_ref()), "{} {}", call.name, refusal.reason);
        }
        assert_eq!(scene.state().await, before, "{} {} changed something", call.name, refusal.reason);
        refusal.check(call.name, call.send(scene, &id).await);
    }
    assert_eq!(scene.state().await, before);
}
