//! A line of the list, which is a JSON request with its method, original caller and original time.

use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use crate::history::rfc3339;
use crate::record::{Micros, Origin};
use crate::restore::LISTED_PREFIX;
use crate::sha256::sha256;
use crate::store::loss::RecordRow;

/// The number of bytes whose hexadecimal digits end the request ID of a listed change.
const REQUEST_ID_BYTES: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(super) enum Call {
    Deposit,
    Withdraw,
    PayFromHouse,
    PayToHouse,
    PayIntoPool,
    PayFromPool,
    SeizeChips,
    SuspendPlayer,
    ReinstatePlayer,
    RevokeTokens,
    RestoreTokens,
    PauseTournament,
    ResumeTournament,
    LeaveSeat,
    SetCardKey,
    UpdateTable,
    CloseTable,
    VoidHand,
    EndLease,
}

/// The fields that a call does not have are empty, and are not printed.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Line {
    pub call: Call,
    #[serde(skip_serializing_if = "is_default")]
    pub player_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub name: String,
    #[serde(skip_serializing_if = "is_default")]
    pub table_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub hand_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub card_key: String,
    #[serde(skip_serializing_if = "is_default")]
    pub settings: Option<Box<Value>>,
    #[serde(skip_serializing_if = "is_default")]
    pub update_mask: &'static str,
    #[serde(skip_serializing_if = "is_default")]
    pub after_hand: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub currency: String,
    #[serde(skip_serializing_if = "is_default")]
    pub amount: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub r#type: &'static str,
    #[serde(skip_serializing_if = "is_default")]
    pub reference: String,
    #[serde(skip_serializing_if = "is_default")]
    pub case_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub reason: String,
    #[serde(skip_serializing_if = "is_default")]
    pub block_withdrawals: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub allow_no_wallet: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub request_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub by: String,
    #[serde(skip_serializing_if = "is_default", serialize_with = "serialize_time")]
    pub time: Micros,
}

impl Line {
    /// Returns a line that repeats a part of a table's or a hand's record. One record can need several lines, as when a
    /// close unseats all players, so `kind` and `subject` tell their request IDs apart.
    pub fn for_record(call: Call, kind: &str, subject: &str, row: &RecordRow, origin: &Origin) -> Line {
        let digest = sha256(&[&row.hash, subject.as_bytes()]);
        let request_id = format!("{LISTED_PREFIX}{kind}-{}", hex::encode(&digest[..REQUEST_ID_BYTES]));
        let by = if origin.caller.is_empty() { &origin.actor } else { &origin.caller };
        Line::new(call, request_id, by.clone(), row.stored_at)
    }

    pub fn new(call: Call, request_id: String, by: String, time: Micros) -> Line {
        Line {
            call,
            player_id: String::new(),
            name: String::new(),
            table_id: String::new(),
            hand_id: String::new(),
            card_key: String::new(),
            settings: None,
            update_mask: "",
            after_hand: false,
            currency: String::new(),
            amount: 0,
            r#type: "",
            reference: String::new(),
            case_id: String::new(),
            reason: String::new(),
            block_withdrawals: false,
            allow_no_wallet: false,
            request_id,
            by,
            time,
        }
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Always writes six decimals, so that times can be compared as text. Only a damaged time can be out of range.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "what serde passes")]
fn serialize_time<S: serde::Serializer>(time: &Micros, serializer: S) -> Result<S::Ok, S::Error> {
    let text = Timestamp::from_microsecond(time.0).map_or_else(|_| rfc3339(*time), |time| format!("{time:.6}"));
    serializer.serialize_str(&text)
}
