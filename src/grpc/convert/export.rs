//! Formats hands as text for `ExportHands`, and encodes the resume tokens of exports.

use prost::Message;
use sha2::{Digest, Sha256};

use super::fields::{BadRequest, invalid_field};
use super::history::{hand_history, history_with_actors};
use super::pages::{decode_token, encode_token};
use crate::dealer::{ExportedHand, HandHistory};
use crate::engine::{Currencies, Viewer};
use crate::grpc::json::write::JsonWriter;
use crate::history::{EndedHand, csv, phh, pokerstars};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};
use crate::store::HandEnd;
use crate::text;

pub fn parse_export_format(code: i32) -> Result<ExportFormat, BadRequest> {
    let format = ExportFormat::try_from(code).ok().filter(|format| *format != ExportFormat::Unspecified);
    format.ok_or_else(|| {
        let names = (1..).map_while(|code| ExportFormat::try_from(code).ok()).map(|format| format.as_str_name());
        invalid_field("format", format!("one of {}", names.collect::<Vec<_>>().join(", ")))
    })
}

/// Returns the header that an export file begins with. It is empty for all formats except CSV.
pub const fn export_header(format: ExportFormat) -> &'static str {
    if matches!(format, ExportFormat::Csv) { csv::HEADER } else { "" }
}

impl ExportFormat {
    /// Returns a predicate that selects the hands whose text needs the table's name, seats or schedule.
    pub(crate) const fn needs_table_details(self) -> fn(&HandHistory) -> bool {
        match self {
            ExportFormat::Pokerstars => |_| true,
            ExportFormat::Phh => |history| history.played.opening().level.is_some(),
            _ => |_| false,
        }
    }

    /// Whether the format includes who requested each action.
    pub(crate) const fn has_actors(self) -> bool {
        matches!(self, ExportFormat::JsonLines)
    }

    /// Returns the header of an export file that covers `currencies`.
    pub(crate) fn file_header(self, currencies: &Currencies) -> String {
        match (self, currencies) {
            (ExportFormat::Csv, Currencies::All) => csv::header_with_currency(),
            _ => export_header(self).to_owned(),
        }
    }

    /// Formats a hand for an export file that covers `currencies`. Returns `None` if the hand is voided and the
    /// format cannot represent that.
    pub fn format_hand(self, viewer: &Viewer, currencies: &Currencies, hand: ExportedHand) -> Option<String> {
        let ExportedHand { history, actors, seat_count, sitting_out, level } = hand;
        match self {
            ExportFormat::Unspecified => None,
            ExportFormat::JsonLines => history_to_json_line(&history_with_actors(&history, &actors)),
            ExportFormat::Phh => phh::write_table(&ended_hand(history, viewer)?, level),
            ExportFormat::Pokerstars => {
                pokerstars::write(&ended_hand(history, viewer)?, seat_count, sitting_out, level)
            }
            ExportFormat::Csv if *currencies == Currencies::All => {
                Some(csv::write_with_currency(&ended_hand(history, viewer)?))
            }
            ExportFormat::Csv => Some(csv::write(&ended_hand(history, viewer)?)),
        }
    }

    /// Formats a hand in the JSON format of releases up to 0.2.0, which had no actors and no `low_cards`. This lets a
    /// resumed export finish a line that such a release began. Returns `None` if `partial` does not refer to such a
    /// line.
    pub(in crate::grpc) fn format_legacy_hand(
        self,
        history: &HandHistory,
        partial: Option<PartialHand>,
    ) -> Option<String> {
        if self != ExportFormat::JsonLines {
            return None;
        }

        let partial = partial?;
        let mut response = hand_history(history);
        for player in &mut response.hand.as_mut()?.players {
            player.low_cards.clear();
        }
        history_to_json_line(&response).filter(|line| line.len() == partial.length)
    }
}

/// Converts a history into the input of the PHH, `PokerStars` and CSV writers. Returns `None` if the hand is still
/// open.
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

/// Serialises a hand history as one line of proto3 JSON.
fn history_to_json_line(history: &pb::GetHandHistoryResponse) -> Option<String> {
    let json =
        JsonWriter::write_without_zero_values("razz.dealer.v1.GetHandHistoryResponse", history.encode_to_vec().into())
            .ok()?;
    Some([&text::escape_json(&json), "\n"].concat())
}

/// The position that an export has reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ExportCursor {
    /// The last hand that the export has either sent in full or skipped.
    pub after: HandEnd,
    /// The position within the next hand, if part of that hand was sent.
    pub partial: Option<PartialHand>,
    /// Damaged hands that have not been reported yet. If the stream is interrupted, the resumed stream must report
    /// them.
    pub skipped: Option<SkippedHands>,
}

/// A position inside the text of a hand, in bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PartialHand {
    pub sent: usize,
    /// The length of the hand's whole text. If the length differs on resuming, the format or the viewer has changed.
    pub length: usize,
}

/// The damaged hands that an export has skipped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SkippedHands {
    pub first: HandId,
    pub count: u64,
}

/// Encodes the resume token of an export. The token begins with a hash of the filter, because the cursor is valid only
/// for that filter. If no hand was partly sent or skipped, the token has a short form that dealers of all versions
/// accept.
pub fn encode_export_token(filter: Option<&pb::HandFilter>, cursor: ExportCursor) -> String {
    let ExportCursor { after, partial, skipped } = cursor;
    let mut bytes = [&filter_hash(filter)[..], &after.number.to_be_bytes(), &after.hand.0].concat();
    if partial.is_some() || skipped.is_some() {
        let (sent, length) = partial.map_or((0, 0), |partial| (partial.sent as u64, partial.length as u64));
        let (first, count) = skipped.map_or_default(|skipped| (skipped.first, skipped.count));
        bytes.extend([sent, length, count].into_iter().flat_map(u64::to_be_bytes).chain(first.0));
    }
    encode_token('e', &bytes)
}

/// Decodes the resume token of an export. Returns `None` if the token is malformed or belongs to another filter.
pub fn decode_export_token(filter: Option<&pb::HandFilter>, token: &str) -> Option<ExportCursor> {
    if token.is_empty() {
        return Some(ExportCursor::default());
    }
    let bytes = match decode_token::<40>(token, 'e') {
        Ok(short) => [short, [0; 40]].concat(),
        Err(_) => decode_token::<80>(token, 'e').ok()?.to_vec(),
    };
    let number = |at: usize| bytes[at..].first_chunk().copied().map(u64::from_be_bytes);
    let hand = |at: usize| bytes[at..].first_chunk().copied().map(HandId);
    let after = HandEnd { number: number(16)?, hand: hand(24)? };
    let partial = PartialHand { sent: number(40)?.try_into().ok()?, length: number(48)?.try_into().ok()? };
    let skipped = SkippedHands { count: number(56)?, first: hand(64)? };
    let partial = (partial.sent > 0).then_some(partial);
    let skipped = (skipped.count > 0).then_some(skipped);
    bytes.starts_with(&filter_hash(filter)).then_some(ExportCursor { after, partial, skipped })
}

fn filter_hash(filter: Option<&pb::HandFilter>) -> [u8; 16] {
    let hash = Sha256::digest(filter.map_or_default(Message::encode_to_vec));
    std::array::from_fn(|index| hash[index])
}
