//! Converts the requests and responses of `ListDeckOpenings` and `GetHandRecords`.

use super::fields::{BadRequest, ValidateAll, parse_hand_id, parse_table_id};
use super::pages::{decode_token, encode_token, parse_optional};
use super::scalars::saturating_i32;
use crate::dealer::{DeckOpening, OpeningFilter, OpeningPage, RecordPage};
use crate::pb;
use crate::pb::timestamp;
use crate::record::ChainedRecord;

pub fn parse_opening_filter(request: &pb::ListDeckOpeningsRequest) -> Result<OpeningFilter, BadRequest> {
    let (table, hand) =
        (parse_optional(&request.table_id, parse_table_id), parse_optional(&request.hand_id, parse_hand_id)).all()?;
    Ok(OpeningFilter { table, hand })
}

/// Returns the prefix of the page token, which depends on whether the request has a filter. With a filter, the cursor
/// is the sequence number of a table record. Without one, it is an index in the signed log.
fn token_prefix(request: &pb::ListDeckOpeningsRequest) -> char {
    if request.table_id.is_empty() && request.hand_id.is_empty() { 'o' } else { 'p' }
}

/// Decodes the page token into a cursor. The page lists the decks that were opened before that cursor.
pub fn decode_opening_token(request: &pb::ListDeckOpeningsRequest) -> Result<Option<u64>, BadRequest> {
    parse_optional(&request.page_token, |token| decode_token(token, token_prefix(request)).map(u64::from_be_bytes))
}

pub fn deck_openings_response(
    request: &pb::ListDeckOpeningsRequest,
    page: OpeningPage,
) -> pb::ListDeckOpeningsResponse {
    pb::ListDeckOpeningsResponse {
        openings: page.openings.into_iter().map(deck_opening_to_proto).collect(),
        next_page_token: page.next.map_or_default(|next| encode_token(token_prefix(request), &next.to_be_bytes())),
        quiet_available: true,
        damaged_table_ids: page.damaged.iter().map(ToString::to_string).collect(),
    }
}

fn deck_opening_to_proto(opening: DeckOpening) -> pb::DeckOpening {
    pb::DeckOpening {
        hand_id: opening.hand.map_or_default(|hand| hand.to_string()),
        table_id: opening.table.to_string(),
        hand_number: saturating_i32(opening.number),
        time: Some(timestamp(opening.origin.at)),
        opened_by: opening.auditor.to_string(),
        caller_name: opening.origin.caller,
        reason: opening.reason.to_string(),
        quiet: opening.quiet,
        request_id: opening.origin.request_id,
        seq: saturating_i32(opening.seq.0),
    }
}

/// Decodes a page token into the number of records to skip at the start of the hand.
pub fn decode_record_token(token: &str) -> Result<u64, BadRequest> {
    parse_optional(token, |token| decode_token(token, 'r').map(u64::from_be_bytes)).map(Option::unwrap_or_default)
}

pub fn hand_records_response(page: RecordPage) -> pb::GetHandRecordsResponse {
    let records = page.records.into_iter().map(|ChainedRecord { seq, hash, bytes }| pb::StoredRecord {
        seq: saturating_i32(seq.0),
        record_hash: hash.0.to_vec(),
        record: bytes,
    });
    pb::GetHandRecordsResponse {
        records: records.collect(),
        next_page_token: page.next.map_or_default(|next| encode_token('r', &next.to_be_bytes())),
    }
}
