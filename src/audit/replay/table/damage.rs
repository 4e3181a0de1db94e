//! Resumes a table's replay after a damaged record or hand. The damage has already been reported, so the stored state
//! is accepted as it is. This keeps the damage from hiding later problems.

use crate::engine::{Chips, Hand, Table};
use crate::ledger::{TableId, Transfer};
use crate::record::{ChainedRecord, TableRecord};
use crate::replay::{PlayedHand, PlayedTable};
use crate::store::AuditedHand;

/// Rebuilds a table after an invalid record, from the state in that record and the chips that its transfers moved.
/// Returns `None` if there is no state to continue from.
pub fn rebuild_table_after_bad_record(
    id: TableId,
    before: Option<PlayedTable>,
    sealed: &ChainedRecord,
    moved: &[Transfer],
) -> Option<PlayedTable> {
    let before = before.map(|before| before.table);
    let record = TableRecord::decode(&sealed.bytes).ok();
    let state = record.map(|record| record.state).or_else(|| Some(before.as_ref()?.state().clone()))?;
    let mut chips = before.as_ref().map_or_else(Default::default, |before| *before.chips());
    for transfer in moved {
        let from = transfer.kind.seat().map_or(&mut chips.rake, |seat| &mut chips.seats[seat]);
        *from = checked_add_or_zero(*from, -transfer.gain());
    }
    let (hands, hand) = before.map_or((0, Hand::default()), |before| (before.next_number() - 1, before.hand().clone()));
    Some(PlayedTable { id, table: Table::restore(state, chips, hands, hand), tip: sealed.tip() })
}

/// Rebuilds a table after an invalid hand. Applies the hand's stored results to its starting stacks, or to the table's
/// previous stacks if the starting stacks are unknown.
pub fn rebuild_table_after_bad_hand(before: &Table, stored: &AuditedHand, played: Option<&PlayedHand>) -> Table {
    let mut chips = *before.chips();
    for dealt in played.iter().flat_map(|played| &played.hand.opening().dealt_in) {
        chips.seats[dealt.seat] = dealt.stack;
    }
    for result in &stored.results {
        chips.seats[result.seat] = checked_add_or_zero(chips.seats[result.seat], result.gain());
        chips.rake = checked_add_or_zero(chips.rake, result.rake.units());
    }
    Table::restore(before.state().clone(), chips, stored.number, Hand::default())
}

/// Adds `more` to `chips`, or returns zero if damaged amounts put the sum out of range. The final balance check then
/// reports the difference.
fn checked_add_or_zero(chips: Chips, more: i64) -> Chips {
    chips.units().checked_add(more).and_then(Chips::new).unwrap_or_default()
}
