//! Validates simple request fields, such as IDs, names, amounts and viewers.
//!
//! The IDs that a ticket would quote are added to the call's details here, so that only valid ones reach the log.
//!
//! Validates several fields of a request together, so that one error reports all invalid fields.

use std::sync::Arc;

use tonic::codegen::http::HeaderMap;

pub(crate) use crate::dealer::InvalidFields as BadRequest;
use crate::dealer::RequestId;
use crate::engine::{Action, CardKey, Chips, Currency, Cut, PlayerId, PlayerName, Pledge, Seat, Viewer};
use crate::fairness::check_card_key;
use crate::ledger::{HOUSE, HandId, PRIZE_POOL, TableId};
use crate::pb::{ActionType, Coded};
use crate::telemetry;

/// The maximum length of the `reason` field of a request, in characters.
const REASON_MAX: usize = 200;
/// The maximum length of a person's name, in characters.
const NAME_MAX: usize = 64;

pub fn parse_request_id(text: &str) -> Result<RequestId, BadRequest> {
    let expected = "1 to 64 printable ASCII characters: a new ID for each call, and the same ID for its retries";
    RequestId::new(text).ok_or_else(|| invalid_field("request_id", expected))
}

/// Returns the caller's tracing span, if the request has exactly one valid `traceparent` header.
pub fn parse_traceparent(headers: &HeaderMap) -> Option<telemetry::Caller> {
    let mut given = headers.get_all("traceparent").iter();
    let (Some(only), None) = (given.next(), given.next()) else { return None };
    let state: Vec<&str> = headers.get_all("tracestate").iter().filter_map(|value| value.to_str().ok()).collect();
    telemetry::Caller::read(only.to_str().ok()?.trim(), &state.join(","))
}

/// Parses a non-nil UUID. Only the canonical spelling is accepted, so that callers can compare IDs as strings.
pub(super) fn parse_uuid(field: &str, text: &str) -> Result<[u8; 16], BadRequest> {
    let id = uuid::Uuid::try_parse(text).ok().filter(|id| !id.is_nil() && id.to_string() == text);
    let expected = "a UUID in lower case, such as 0198c0de-0000-7000-8000-00000000000a";
    id.map(uuid::Uuid::into_bytes).ok_or_else(|| invalid_field(field, expected))
}

pub fn parse_table_id(text: &str) -> Result<TableId, BadRequest> {
    let id = parse_uuid("table_id", text)?;
    telemetry::describe_call(|call| call.table = Some(id));
    Ok(TableId(id))
}

pub fn parse_hand_id(text: &str) -> Result<HandId, BadRequest> {
    let id = parse_uuid("hand_id", text)?;
    telemetry::describe_call(|call| call.hand_id = Some(id));
    Ok(HandId(id))
}

pub fn parse_player_id(field: &str, text: &str) -> Result<PlayerId, BadRequest> {
    let expected = "1 to 64 printable ASCII characters without spaces";
    let player = PlayerId::new(text).ok_or_else(|| invalid_field(field, expected))?;
    if matches!(field, "player_id" | "filter.player_id" | "as_player") {
        telemetry::describe_call(|call| _ = call.player.get_or_insert_with(|| text.to_owned()));
    }
    Ok(player)
}

/// Parses the `player_id` of a request that only reads wallets, and so may name the prize pool.
pub fn parse_owner_id(text: &str) -> Result<PlayerId, BadRequest> {
    PlayerId::new_owner(text).filter(|_| text == PRIZE_POOL).map_or_else(|| parse_player_id("player_id", text), Ok)
}

/// Parses a currency. An empty string means the default currency.
pub fn parse_currency(field: &str, text: &str) -> Result<Currency, BadRequest> {
    Currency::new(text).ok_or_else(|| invalid_field(field, Currency::EXPECTED))
}

/// Parses a player's display name. Returns `None` for an empty string.
pub fn parse_display_name(text: &str) -> Result<Option<PlayerName>, BadRequest> {
    if text.is_empty() {
        return Ok(None);
    }
    PlayerName::new(text).map(Some).ok_or_else(|| invalid_field("display_name", PlayerName::EXPECTED))
}

/// Parses the `player_id` of a request that needs a real player. The reserved ID `house` is rejected.
pub fn parse_real_player_id(text: &str) -> Result<PlayerId, BadRequest> {
    let player = parse_player_id("player_id", text)?;
    if text == HOUSE {
        Err(invalid_field("player_id", "a player; \"house\" is the wallet of the house"))
    } else {
        Ok(player)
    }
}

/// Parses a seat number. Returns `None` for 0, which lets the dealer choose the seat.
pub fn parse_seat(number: i32) -> Result<Option<Seat>, BadRequest> {
    if number == 0 {
        return Ok(None);
    }
    let seat = u8::try_from(number).ok().and_then(Seat::new);
    seat.map(Some).ok_or_else(|| invalid_field("seat", "a seat from 1 to 8, or no value for the lowest free seat"))
}

/// Parses an amount of chips from `min` to 10^15.
pub fn parse_chips(field: &str, units: i64, min: i64) -> Result<Chips, BadRequest> {
    let chips = Chips::new(units).filter(|chips| chips.units() >= min);
    chips.ok_or_else(|| invalid_field(field, format!("from {min} to {} chips, not {units}", Chips::MAX)))
}

pub fn parse_hand_number(number: i32) -> Result<u64, BadRequest> {
    let number = u64::try_from(number).ok().filter(|number| *number > 0);
    number.ok_or_else(|| invalid_field("hand_number", "the table's next_hand_number"))
}

pub fn parse_expected_seq(number: i32) -> Result<u64, BadRequest> {
    let seq = u64::try_from(number).ok().filter(|seq| *seq > 0);
    telemetry::describe_call(|call| call.expected_seq = seq);
    seq.ok_or_else(|| invalid_field("expected_seq", "the seq of the hand that the player saw"))
}

pub fn parse_action(code: i32) -> Result<Action, BadRequest> {
    Action::of_code(code).ok_or_else(|| {
        let names = (1..).map_while(|code| ActionType::try_from(code).ok()).map(|action| action.as_str_name());
        invalid_field("action", format!("one of {}", names.collect::<Vec<_>>().join(", ")))
    })
}

pub(super) fn parse_text(field: &str, text: &str, max_chars: usize) -> Result<Arc<str>, BadRequest> {
    let fits = (1..=max_chars).contains(&text.chars().count()) && !text.chars().any(char::is_control);
    if fits {
        Ok(text.into())
    } else {
        Err(invalid_field(field, format!("1 to {max_chars} characters without control characters")))
    }
}

/// Validates the name by which the platform identifies a member of its staff.
pub fn parse_staff_name(field: &str, name: &str) -> Result<Arc<str>, BadRequest> {
    parse_text(field, name, NAME_MAX)
}

/// Validates the reason that is recorded with a command.
pub fn parse_reason(reason: &str) -> Result<Arc<str>, BadRequest> {
    parse_text("reason", reason, REASON_MAX)
}

/// Parses a player's card key. Returns `None` if `bytes` is empty.
pub fn parse_card_key(bytes: &[u8]) -> Result<Option<CardKey>, BadRequest> {
    if bytes.is_empty() {
        return Ok(None);
    }
    let key = bytes.try_into().map(CardKey::new);
    let key = key.map_err(|_| invalid_field("card_key", "a public X25519 key of 32 bytes, or none"))?;
    check_card_key(&key).map_err(|why| invalid_field("card_key", format!("a usable key ({why})")))?;
    Ok(Some(key))
}

pub fn parse_cut(bytes: &[u8]) -> Result<Cut, BadRequest> {
    bytes.try_into().map(Cut).map_err(|_| invalid_field("cut", format!("the 32 pledged bytes, not {}", bytes.len())))
}

pub fn parse_pledge(field: &str, bytes: &[u8]) -> Result<Pledge, BadRequest> {
    bytes.try_into().map(Pledge::new).map_err(|_| {
        let expected = format!("the SHA-256 of \"razz.pledge.v1\" and a new cut: 32 bytes, not {}", bytes.len());
        invalid_field(field, expected)
    })
}

/// Parses `as_player` into the viewer of the response. An empty string selects the public view.
pub fn parse_viewer(as_player: &str) -> Result<Viewer, BadRequest> {
    if as_player.is_empty() { Ok(Viewer::Public) } else { parse_player_id("as_player", as_player).map(Viewer::Player) }
}

/// Requires `connected` to be set explicitly, so that omitting the field cannot mark a player as disconnected.
pub fn parse_connected(given: Option<bool>) -> Result<bool, BadRequest> {
    given.ok_or_else(|| invalid_field("connected", "true or false"))
}

/// Returns the error for one invalid field, given its path in the request and a description of the expected value.
pub(super) fn invalid_field(field: &str, expected: impl Into<String>) -> BadRequest {
    BadRequest::one(field, expected)
}

/// A tuple of field validation results that can be combined into one result.
pub trait ValidateAll {
    /// The tuple of validated values.
    type Values;

    /// Returns the values if every field is valid.
    ///
    /// # Errors
    /// [`BadRequest`] with every invalid field.
    fn all(self) -> Result<Self::Values, BadRequest>;
}

macro_rules! all {
    ($($value:ident)+) => {
        impl<$($value),+> ValidateAll for ($(Result<$value, BadRequest>,)+) {
            type Values = ($($value,)+);

            #[allow(non_snake_case, reason = "each value is named like its type")]
            fn all(self) -> Result<Self::Values, BadRequest> {
                let ($($value,)+) = self;
                let mut invalid_field = BadRequest::default();
                $(let $value = $value.map_err(|error| invalid_field.fields.extend(error.fields));)+
                match ($($value,)+) {
                    ($(Ok($value),)+) => Ok(($($value,)+)),
                    _ => Err(invalid_field),
                }
            }
        }
    };
}

all! { A B }
all! { A B C }
all! { A B C D }
all! { A B C D E }
all! { A B C D E F }
all! { A B C D E F G }
all! { A B C D E F G H }
all! { A B C D E F G H I }
all! { A B C D E F G H I J }
all! { A B C D E F G H I J K }
