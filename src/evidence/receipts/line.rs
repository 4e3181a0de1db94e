//! Parses and formats one line of a receipts file.

use serde_json::Value;

use crate::engine::{PlayerId, Pledge, Seat};
use crate::evidence::fields::{Fields, FormatResult, format_error_expecting};
use crate::ledger::{HandId, TableId};
use crate::record::Hash;

/// What a player's cutting program saved about one hand, or about a range of hands that the player did not play.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Receipt {
    pub table: TableId,
    pub number: u64,
    pub player: PlayerId,
    pub seat: Seat,
    pub kind: ReceiptKind,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ReceiptKind {
    /// The program never saw this hand, but inferred it from a gap in the hand numbers.
    NotShown,
    /// The program saw the hand, but did not cut.
    Hand(HandId),
    /// The program sent a cut for the hand. Holds the hand's ID, the hash of its first record, and the pledge.
    Cut(HandId, Hash, Pledge),
    /// After the program had cut, the house showed a different hash for the hand's first record. Holds that hash.
    OtherOpening(HandId, Hash),
    /// An inclusive range of hand numbers in which the house showed the player as not playing. Where possible, the
    /// receipt's own `number` repeats that of an earlier receipt, so that a verifier without support for ranges does
    /// not count an extra hand.
    NotCounted(u64, u64),
}

impl Receipt {
    pub const fn hand(&self) -> Option<HandId> {
        match self.kind {
            ReceiptKind::NotShown | ReceiptKind::NotCounted(..) => None,
            ReceiptKind::Hand(id) | ReceiptKind::Cut(id, ..) | ReceiptKind::OtherOpening(id, _) => Some(id),
        }
    }

    /// Returns the hash that the house showed for the hand's first record.
    pub const fn opening(&self) -> Option<Hash> {
        match self.kind {
            ReceiptKind::NotShown | ReceiptKind::Hand(_) | ReceiptKind::NotCounted(..) => None,
            ReceiptKind::Cut(_, opening, _) | ReceiptKind::OtherOpening(_, opening) => Some(opening),
        }
    }

    pub const fn pledge(&self) -> Option<&Pledge> {
        if let ReceiptKind::Cut(_, _, pledge) = &self.kind { Some(pledge) } else { None }
    }

    pub(super) fn read(line: Value) -> FormatResult<Receipt> {
        let mut fields = Fields::from_value(line, "a JSON object")?;
        let table = TableId(fields.take_uuid("table_id")?);
        let number = read_hand_number(&mut fields, "hand_number")?;
        let player = PlayerId::new(&fields.take_string("player_id")?);
        let player = player.ok_or_else(|| format_error_expecting("\"player_id\" to be a player's id"))?;
        let seat = fields.take_value("seat")?.as_u64().and_then(|number| Seat::new(number.try_into().ok()?));
        let seat = seat.ok_or_else(|| format_error_expecting("\"seat\" to be a whole number from 1 to 8"))?;

        let hand = fields.take_optional("hand_id", Fields::take_uuid)?.map(HandId);
        let mut hash = |name| fields.take_optional(name, Fields::take_hex::<32>);
        let kind = match (hand, hash("opening")?, hash("pledge")?, hash("other_opening")?) {
            (None, None, None, None) => ReceiptKind::NotShown,
            (Some(id), None, None, None) => ReceiptKind::Hand(id),
            (Some(id), Some(opening), Some(pledge), None) => ReceiptKind::Cut(id, Hash(opening), Pledge::new(pledge)),
            (Some(id), None, None, Some(other)) => ReceiptKind::OtherOpening(id, Hash(other)),
            _ => {
                return Err(format_error_expecting(
                    "\"hand_id\" with both \"opening\" and \"pledge\", or with \"other_opening\"",
                ));
            }
        };

        let mut bound = |name| fields.take_optional(name, read_hand_number);
        let kind = match (kind, bound("not_counted_from")?, bound("not_counted_to")?) {
            (kind, None, None) => kind,
            (ReceiptKind::NotShown, Some(first), Some(last)) if first <= last => ReceiptKind::NotCounted(first, last),
            _ => {
                return Err(format_error_expecting(
                    "a range from \"not_counted_from\" to \"not_counted_to\", without \"hand_id\"",
                ));
            }
        };

        Ok(Receipt { table, number, player, seat, kind })
    }
}

fn read_hand_number(fields: &mut Fields, name: &str) -> FormatResult<u64> {
    let number = fields.take_value(name)?.as_u64().filter(|number| (1..1 << 31).contains(number));
    number.ok_or_else(|| format_error_expecting(&format!("\"{name}\" to be a whole number from 1")))
}

/// Formats the receipt as one line of JSON, without a line feed.
impl std::fmt::Display for Receipt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, r#"{{"table_id":"{}","hand_number":{}"#, self.table, self.number)?;
        if let Some(id) = self.hand() {
            write!(f, r#","hand_id":"{id}""#)?;
        }
        write!(f, r#","player_id":{},"seat":{}"#, Value::from(self.player.as_str()), self.seat)?;
        match &self.kind {
            ReceiptKind::NotShown | ReceiptKind::Hand(_) => f.write_str("}"),
            ReceiptKind::Cut(_, opening, pledge) => {
                write!(f, r#","opening":"{opening}","pledge":"{}"}}"#, hex::encode(pledge.bytes()))
            }
            ReceiptKind::NotCounted(first, last) => {
                write!(f, r#","not_counted_from":{first},"not_counted_to":{last}}}"#)
            }
            ReceiptKind::OtherOpening(_, other) => write!(f, r#","other_opening":"{other}"}}"#),
        }
    }
}
