//! The service's responses, in the form in which two runs are compared.

use razz_dealer::pb;
use serde_json::Value;

/// A response that one viewer received.
#[derive(Clone)]
pub struct RecordedResponse {
    pub viewer: String,
    pub kind: &'static str,
    pub body: Body,
}

/// The message or error in a response.
#[derive(Clone, PartialEq, Debug)]
pub enum Body {
    Error(String),
    Hand(pb::Hand),
    Table(pb::Table),
    TableStream(pb::WatchTableResponse),
    HandStream(pb::WatchHandResponse),
    History(pb::GetHandHistoryResponse),
    Hands(pb::ListHandsResponse),
    Proofs(pb::GetCardProofsResponse),
    Export(String),
    Entry(pb::LogEntry),
    Checkpoint(pb::GetCheckpointResponse),
    /// The evidence file, and whether it is confidential.
    Evidence(Value, bool),
    Records(pb::GetHandRecordsResponse),
    Openings(pb::ListDeckOpeningsResponse),
}

macro_rules! bodies {
    ($($message:ident: |$answer:ident| $body:expr;)*) => {
        $(impl From<pb::$message> for Body {
            fn from($answer: pb::$message) -> Body {
                $body
            }
        })*
    };
}

bodies! {
    ActResponse: |answer| Body::Hand(answer.hand.expect("a hand"));
    DealResponse: |answer| Body::Hand(answer.hand.expect("a hand"));
    GetHandResponse: |answer| Body::Hand(answer.hand.expect("a hand"));
    SettleResponse: |answer| Body::Hand(answer.hand.expect("a hand"));
    AddChipsResponse: |answer| Body::Table(answer.table.expect("a table"));
    GetTableResponse: |answer| Body::Table(answer.table.expect("a table"));
    WatchTableResponse: |answer| Body::TableStream(answer);
    WatchHandResponse: |answer| Body::HandStream(answer);
    GetHandHistoryResponse: |answer| Body::History(answer);
    ListHandsResponse: |answer| Body::Hands(answer);
    GetCardProofsResponse: |answer| Body::Proofs(answer);
    ExportHandsResponse: |answer| Body::Export(answer.text);
    LogEntry: |answer| Body::Entry(answer);
    GetCheckpointResponse: |answer| Body::Checkpoint(answer);
    GetEvidenceResponse: |answer| Body::Evidence(answer.evidence.parse().expect("JSON"), answer.confidential);
    GetHandRecordsResponse: |answer| Body::Records(answer);
    ListDeckOpeningsResponse: |answer| Body::Openings(answer);
}

impl Body {
    /// Returns the hand that the message contains, if any.
    pub fn hand(&self) -> Option<&pb::Hand> {
        match self {
            Body::Hand(hand) => Some(hand),
            Body::Table(table) => table.hand.as_ref(),
            Body::TableStream(update) => update.table.as_ref()?.hand.as_ref(),
            Body::HandStream(update) => update.hand.as_ref(),
            Body::History(history) => history.hand.as_ref(),
            _ => None,
        }
    }
}
