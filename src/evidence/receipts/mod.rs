//! The receipts of a player's cutting programs, and what they prove. `docs/audit/cut-format.md` specifies them.

mod grade;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use grade::{TableHandNumber, Tally};
use serde_json::Value;

pub(crate) use self::grade::{CutGrade, DowngradeReason, UncutReason};
use super::json::format_error_expecting;
use crate::engine::{PlayerId, Pledge, Seat};
use crate::evidence::json::{Fields, FormatResult};
use crate::ledger::{HandId, TableId};
use crate::record::Hash;

/// The size limit of a receipts file, in KiB. It allows about 900,000 hands.
pub(crate) const MAX_KIB: usize = 256 * 1024;

/// The receipts from one or more files.
#[derive(Default)]
pub(crate) struct Receipts {
    /// The receipts of each hand. Receipts for hands that the house never showed are stored under the key `None`.
    by_hand: BTreeMap<Option<HandId>, Vec<Receipt>>,
    ids: BTreeMap<TableHandNumber, BTreeSet<HandId>>,
    /// Maps each pledge to the opening (the hash of a hand's first record) that it was used with. The value is `None`
    /// if the pledge was used with several different openings.
    openings: BTreeMap<Pledge, Option<Hash>>,
    /// The inclusive ranges of hand numbers in which the house showed a player as not playing.
    not_counted: BTreeMap<(TableId, PlayerId), Vec<(u64, u64)>>,
    torn_lines: usize,
}

impl Receipts {
    pub const NONE: &Receipts = &Receipts {
        by_hand: BTreeMap::new(),
        ids: BTreeMap::new(),
        openings: BTreeMap::new(),
        not_counted: BTreeMap::new(),
        torn_lines: 0,
    };

    /// Adds the receipts in a file. Lines that a crash left incomplete are only counted. Any other line that is not a
    /// receipt is an error.
    pub fn add_file(&mut self, text: &str) -> Result<(), String> {
        let lines = text.split('\n').map(|line| line.trim_matches([' ', '\t', '\r', '\u{feff}']));
        for (number, line) in (1_u64..).zip(lines).filter(|(_, line)| !line.is_empty()) {
            match serde_json::from_str(line) {
                // Treat an invalid line as incomplete only if it has at most one `table_id`. With two, it could hide a
                // complete receipt, for example after files were joined with `cat`.
                Err(_) if line.starts_with(['{', '\0']) && line.matches("\"table_id\"").count() < 2 => {
                    self.torn_lines += 1;
                }
                json => {
                    let receipt = json
                        .map_err(|_| format_error_expecting("one JSON object in each line"))
                        .and_then(Receipt::read);
                    self.add_receipt(receipt.map_err(|why| format!("line {number} is not a receipt: {why}"))?);
                }
            }
        }
        Ok(())
    }

    fn add_receipt(&mut self, receipt: Receipt) {
        if let ReceiptKind::NotCounted(first, last) = receipt.kind {
            let ranges = self.not_counted.entry((receipt.table, receipt.player)).or_default();
            let adjacent = ranges.pop_if(|before| before.1 + 1 == first);
            ranges.push((adjacent.map_or(first, |before| before.0), last));
            return;
        }
        if let ReceiptKind::Cut(_, opening, pledge) = &receipt.kind {
            self.openings.entry(pledge.clone()).or_insert(Some(*opening)).take_if(|first| first != opening);
        }
        self.ids.entry((receipt.table, receipt.number)).or_default().extend(receipt.hand());
        self.by_hand.entry(receipt.hand()).or_insert_with(|| Vec::with_capacity(1)).push(receipt);
    }

    /// Returns all receipts for single hands, leaving out those of kind `NotCounted`.
    pub fn all(&self) -> impl Iterator<Item = &Receipt> {
        self.by_hand.values().flatten()
    }

    pub fn for_hand(&self, hand: HandId) -> &[Receipt] {
        self.by_hand.get(&Some(hand)).map_or(&[], Vec::as_slice)
    }

    /// Returns the hands that the house never showed: they have receipts, but none with a hand ID.
    pub fn hands_without_id(&self) -> impl Iterator<Item = TableHandNumber> {
        self.ids.iter().filter(|(_, ids)| ids.is_empty()).map(|(at, _)| *at)
    }

    pub fn has_hand_number(&self, at: TableHandNumber) -> bool {
        self.ids.contains_key(&at)
    }

    pub fn players(&self) -> BTreeSet<&PlayerId> {
        self.all().map(|receipt| &receipt.player).chain(self.not_counted.keys().map(|(_, player)| player)).collect()
    }

    /// Returns the first and last hand of each range in which the house showed a player as not playing.
    pub fn not_playing_range_bounds(&self) -> impl Iterator<Item = TableHandNumber> {
        self.not_counted.iter().flat_map(|(&(table, _), ranges)| {
            ranges.iter().flat_map(move |&(first, last)| [(table, first), (table, last)])
        })
    }

    pub fn was_shown_as_not_playing(&self, player: &PlayerId, (table, number): TableHandNumber) -> bool {
        let mut ranges = self.not_counted.get(&(table, player.clone())).into_iter().flatten();
        ranges.any(|&(first, last)| (first..=last).contains(&number))
    }

    pub const fn torn_line_count(&self) -> usize {
        self.torn_lines
    }

    /// Whether any receipt has a different hand ID for the same table and hand number.
    fn has_conflicting_id(&self, at: TableHandNumber, hand: HandId) -> bool {
        self.ids.get(&at).is_some_and(|ids| ids.iter().any(|id| *id != hand))
    }
}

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

    fn read(line: Value) -> FormatResult<Receipt> {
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
