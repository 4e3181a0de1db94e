//! The receipts of a player's cutting programs, and what they prove. `docs/audit/cut-format.md` specifies them.

mod grade;
mod line;
mod tally;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::grade::{Cause, Grade, Uncut};
pub(crate) use self::line::{Receipt, Seen};
pub(crate) use self::tally::{Numbered, Tally};
use super::fields::expected;
use crate::engine::{PlayerId, Pledge};
use crate::ledger::{HandId, TableId};
use crate::record::Hash;

/// The most that a file of receipts may have, in KiB. That is about 900,000 hands.
pub(crate) const MAX_KIB: usize = 256 * 1024;

/// The lines of one or more files.
#[derive(Default)]
pub(crate) struct Receipts {
    /// `None` has those of hands that were not shown.
    by_hand: BTreeMap<Option<HandId>, Vec<Receipt>>,
    ids: BTreeMap<Numbered, BTreeSet<HandId>>,
    /// The opening of each pledge. `None` if it has several.
    openings: BTreeMap<Pledge, Option<Hash>>,
    /// The first and last number of each range in which a player was shown as not playing.
    not_counted: BTreeMap<(TableId, PlayerId), Vec<(u64, u64)>>,
    torn: usize,
}

impl Receipts {
    pub const NONE: &Receipts = &Receipts {
        by_hand: BTreeMap::new(),
        ids: BTreeMap::new(),
        openings: BTreeMap::new(),
        not_counted: BTreeMap::new(),
        torn: 0,
    };

    /// Adds the text of a file. The error names the first line that is neither a receipt nor torn.
    pub fn add_file(&mut self, text: &str) -> Result<(), String> {
        let lines = text.split('\n').map(|line| line.trim_matches([' ', '\t', '\r', '\u{feff}']));
        for (number, line) in (1_u64..).zip(lines).filter(|(_, line)| !line.is_empty()) {
            match serde_json::from_str(line) {
                // A torn line must not hide a whole receipt, as after `cat`.
                Err(_) if line.starts_with(['{', '\0']) && line.matches("\"table_id\"").count() < 2 => self.torn += 1,
                json => {
                    let receipt = json.map_err(|_| expected("one JSON object in each line")).and_then(Receipt::read);
                    self.add(receipt.map_err(|why| format!("line {number} is not a receipt: {why}"))?);
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, receipt: Receipt) {
        if let Seen::NotCounted(first, last) = receipt.seen {
            let ranges = self.not_counted.entry((receipt.table, receipt.player)).or_default();
            let adjacent = ranges.pop_if(|before| before.1 + 1 == first);
            ranges.push((adjacent.map_or(first, |before| before.0), last));
            return;
        }
        if let Seen::Cut(_, opening, pledge) = &receipt.seen {
            self.openings.entry(pledge.clone()).or_insert(Some(*opening)).take_if(|first| first != opening);
        }
        self.ids.entry((receipt.table, receipt.number)).or_default().extend(receipt.hand());
        self.by_hand.entry(receipt.hand()).or_insert_with(|| Vec::with_capacity(1)).push(receipt);
    }

    /// All lines except those with a range.
    pub fn all(&self) -> impl Iterator<Item = &Receipt> {
        self.by_hand.values().flatten()
    }

    pub fn of(&self, hand: HandId) -> &[Receipt] {
        self.by_hand.get(&Some(hand)).map_or(&[], Vec::as_slice)
    }

    /// The hands whose id is in no receipt.
    pub fn not_shown(&self) -> impl Iterator<Item = Numbered> {
        self.ids.iter().filter(|(_, ids)| ids.is_empty()).map(|(at, _)| *at)
    }

    pub fn has_number(&self, at: Numbered) -> bool {
        self.ids.contains_key(&at)
    }

    pub fn players(&self) -> BTreeSet<&PlayerId> {
        self.all().map(|receipt| &receipt.player).chain(self.not_counted.keys().map(|(_, player)| player)).collect()
    }

    /// The first and last hand of each range that is not counted.
    pub fn range_ends(&self) -> impl Iterator<Item = Numbered> {
        self.not_counted.iter().flat_map(|(&(table, _), ranges)| {
            ranges.iter().flat_map(move |&(first, last)| [(table, first), (table, last)])
        })
    }

    pub fn was_shown_as_not_playing(&self, player: &PlayerId, (table, number): Numbered) -> bool {
        let mut ranges = self.not_counted.get(&(table, player.clone())).into_iter().flatten();
        ranges.any(|&(first, last)| (first..=last).contains(&number))
    }

    pub const fn torn(&self) -> usize {
        self.torn
    }

    /// Whether a receipt has another id under this table and number.
    fn has_rival(&self, at: Numbered, hand: HandId) -> bool {
        self.ids.get(&at).is_some_and(|ids| ids.iter().any(|id| *id != hand))
    }
}
