//! Hands as text, in the formats of `ExportHands`.

use std::sync::LazyLock;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, SerializeOptions};
use sha2::{Digest, Sha256};

use super::fields::{BadRequest, wrong};
use super::hand_history;
use super::pages::{token, token_bytes};
use crate::dealer::HandHistory;
use crate::engine::Viewer;
use crate::history::{EndedHand, csv, phh, pokerstars};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};
use crate::store::HandEnd;

pub fn export_format(code: i32) -> Result<ExportFormat, BadRequest> {
    let format = ExportFormat::try_from(code).ok().filter(|format| *format != ExportFormat::Unspecified);
    format.ok_or_else(|| {
        let names = (1..).map_while(|code| ExportFormat::try_from(code).ok()).map(|format| format.as_str_name());
        wrong("format", format!("one of {}", names.collect::<Vec<_>>().join(", ")))
    })
}

/// What the first part of a file begins with.
pub const fn head_of_format(format: ExportFormat) -> &'static str {
    if matches!(format, ExportFormat::Csv) { csv::HEADER } else { "" }
}

/// The text of each hand. They can be written to a file one after the other. PHH and `PokerStars` text cannot say that
/// a hand was voided, so they leave out such hands.
pub fn hands_in_format(format: ExportFormat, viewer: &Viewer, hands: Vec<HandHistory>) -> Vec<String> {
    let write = |history: HandHistory| match format {
        ExportFormat::Unspecified => None,
        ExportFormat::JsonLines => in_json(&hand_history(&history)).map(|json| json + "\n"),
        ExportFormat::Phh => phh::write_table(&ended_hand(history, viewer)?),
        ExportFormat::Pokerstars => pokerstars::write(&ended_hand(history, viewer)?),
        ExportFormat::Csv => Some(csv::write(&ended_hand(history, viewer)?)),
    };
    hands.into_iter().filter_map(write).collect()
}

/// A hand for the other formats. `None` if it is still played.
pub fn ended_hand(history: HandHistory, viewer: &Viewer) -> Option<EndedHand> {
    let HandHistory { hand, events, known, played, table_name } = history;
    Some(EndedHand {
        id: hand.id,
        table: hand.table,
        table_name,
        began_at: hand.began_at,
        ended_at: hand.ended_at?,
        hand: played,
        story: events,
        viewer: viewer.clone(),
        known,
    })
}

static HISTORY: LazyLock<Option<MessageDescriptor>> = LazyLock::new(|| {
    let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).ok()?;
    pool.get_message_by_name("razz.dealer.v1.GetHandHistoryResponse")
});

/// The message as proto3 JSON, on one line.
fn in_json(history: &pb::GetHandHistoryResponse) -> Option<String> {
    let message = DynamicMessage::decode(HISTORY.clone()?, history.encode_to_vec().as_slice()).ok()?;
    let mut text = serde_json::Serializer::new(Vec::new());
    message.serialize_with_options(&mut text, &SerializeOptions::new()).ok()?;
    String::from_utf8(text.into_inner()).ok()
}

/// A token that continues an export after this hand. It begins with a hash of the filter, because the cursor means
/// nothing for other hands.
pub fn export_token(filter: Option<&pb::HandFilter>, cursor: HandEnd) -> String {
    token('e', &[&filter_hash(filter)[..], &cursor.number.to_be_bytes(), &cursor.hand.0].concat())
}

/// The cursor in a token. `None` if it is not one of this filter.
pub fn export_cursor(filter: Option<&pb::HandFilter>, token: &str) -> Option<HandEnd> {
    if token.is_empty() {
        return Some(HandEnd::default());
    }
    let bytes = token_bytes::<40>(token, 'e').ok()?;
    let (hash, cursor) = bytes.split_first_chunk()?;
    let (number, hand) = cursor.split_first_chunk()?;
    let cursor = HandEnd { number: u64::from_be_bytes(*number), hand: HandId(hand.try_into().ok()?) };
    (*hash == filter_hash(filter)).then_some(cursor)
}

fn filter_hash(filter: Option<&pb::HandFilter>) -> [u8; 16] {
    let hash = Sha256::digest(filter.map(Message::encode_to_vec).unwrap_or_default());
    std::array::from_fn(|index| hash[index])
}
