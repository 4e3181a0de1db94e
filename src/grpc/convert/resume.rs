//! Encodes and decodes the resume tokens of streams. A token holds a position and the hashes at that position.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::dealer::{DealerError, TableCursor};
use crate::evidence::{Head, TreeHash};
use crate::ledger::{HandId, TableId};
use crate::record::{Hash, Seq, Tip};

/// The first byte of a feed token.
const FEED_TOKEN_PREFIX: [u8; 1] = *b"L";

/// Encodes the token that resumes a table's stream after `cursor`.
pub fn encode_table_cursor(table: TableId, cursor: &TableCursor) -> String {
    let hand = cursor.hand.map_or([0; 16], |hand| hand.0);
    encode_resume_token(&[
        &table.0,
        &encode_tip(cursor.table),
        &encode_number(cursor.hands),
        &hand,
        &encode_tip(cursor.hand_tip),
    ])
}

/// Encodes the token that resumes a hand's stream after the given record.
pub fn encode_hand_cursor(hand: HandId, after: Tip) -> String {
    encode_resume_token(&[&hand.0, &encode_tip(after)])
}

/// Encodes the token that resumes the feed after the first `cursor.size` entries.
pub(super) fn encode_log_cursor(cursor: Head) -> String {
    encode_resume_token(&[&FEED_TOKEN_PREFIX, &cursor.size.to_be_bytes(), &cursor.root.0])
}

/// Decodes the resume token of the feed. Returns `None` if `token` is not a feed token.
pub(super) fn decode_log_cursor(token: &str) -> Option<Head> {
    let read_head = |rest: &mut &[u8]| {
        Some(Head { size: u64::from_be_bytes(take_bytes(rest)?), root: TreeHash(take_bytes(rest)?) })
    };
    decode_resume_token(token, FEED_TOKEN_PREFIX, read_head).ok()?
}

/// Decodes the resume token of a table's stream. Returns `None` if the token is empty.
pub fn decode_table_cursor(token: &str, table: TableId) -> Result<Option<TableCursor>, DealerError> {
    decode_resume_token(token, table.0, |rest| {
        let table = take_tip(rest)?;
        let hands = take_number(rest)?;
        let hand = take_bytes(rest)?;
        Some(TableCursor { table, hands, hand: (hand != [0; 16]).then_some(HandId(hand)), hand_tip: take_tip(rest)? })
    })
}

/// Decodes the resume token of a hand's stream. Returns `None` if the token is empty.
pub fn decode_hand_cursor(token: &str, hand: HandId) -> Result<Option<Tip>, DealerError> {
    decode_resume_token(token, hand.0, take_tip)
}

fn encode_resume_token(parts: &[&[u8]]) -> String {
    URL_SAFE_NO_PAD.encode(parts.concat())
}

/// Encodes a sequence number or hand number in four bytes, which is enough for any stream or table.
fn encode_number(number: u64) -> [u8; 4] {
    u32::try_from(number).unwrap_or(u32::MAX).to_be_bytes()
}

fn encode_tip(tip: Tip) -> Vec<u8> {
    [&encode_number(tip.seq.0)[..], &tip.hash.0].concat()
}

/// Decodes a token that begins with the stream's `id`. `parts` parses the rest, and must consume all of it.
fn decode_resume_token<T, const N: usize>(
    token: &str,
    id: [u8; N],
    parts: impl FnOnce(&mut &[u8]) -> Option<T>,
) -> Result<Option<T>, DealerError> {
    if token.is_empty() {
        return Ok(None);
    }
    let bytes = URL_SAFE_NO_PAD.decode(token).map_err(|_| DealerError::PlaceUnknown)?;
    let mut rest = &bytes[..];
    if take_bytes(&mut rest) != Some(id) {
        return Err(DealerError::PlaceUnknown);
    }
    match parts(&mut rest) {
        Some(cursor) if rest.is_empty() => Ok(Some(cursor)),
        _ => Err(DealerError::PlaceUnknown),
    }
}

fn take_bytes<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (first, after) = rest.split_first_chunk()?;
    *rest = after;
    Some(*first)
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    take_bytes(rest).map(|bytes| u64::from(u32::from_be_bytes(bytes)))
}

fn take_tip(rest: &mut &[u8]) -> Option<Tip> {
    Some(Tip { seq: Seq(take_number(rest)?), hash: Hash(take_bytes(rest)?) })
}
