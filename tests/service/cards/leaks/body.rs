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
    ($($message:ident: |$response:ident| $body:expr;)*) => {
        $(impl From<pb::$message> for Body {
            fn from($response: pb::$message) -> Body {
                $body
            }
        })*
    };
}

bodies! {
    ActResponse: |response| Body::Hand(response.hand.expect("a hand"));
    DealResponse: |response| Body::Hand(response.hand.expect("a hand"));
    GetHandResponse: |response| Body::Hand(response.hand.expect("a hand"));
    SettleResponse: |response| Body::Hand(response.hand.expect("a hand"));
    AddChipsResponse: |response| Body::Table(response.table.expect("a table"));
    GetTableResponse: |response| Body::Table(response.table.expect("a table"));
    WatchTableResponse: |response| Body::TableStream(response);
    WatchHandResponse: |response| Body::HandStream(response);
    GetHandHistoryResponse: |response| Body::History(response);
    ListHandsResponse: |response| Body::Hands(response);
    GetCardProofsResponse: |response| Body::Proofs(response);
    ExportHandsResponse: |response| Body::Export(response.text);
    LogEntry: |response| Body::Entry(response);
    GetCheckpointResponse: |response| Body::Checkpoint(response);
    GetEvidenceResponse: |response| Body::Evidence(response.evidence.parse().expect("JSON"), response.confidential);
    GetHandRecordsResponse: |response| Body::Records(response);
    ListDeckOpeningsResponse: |response| Body::Openings(response);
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
