//! The receipts of a player's cutting programs, and what they prove. `docs/audit/cut-format.md` specifies them.

mod grade;
mod line;
mod tally;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::grade::{CutGrade, DowngradeReason, UncutReason};
pub(crate) use self::line::{Receipt, ReceiptKind};
pub(crate) use self::tally::{TableHandNumber, Tally};
use super::fields::format_error_expecting;
use crate::engine::{PlayerId, Pledge};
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
