//! Sorts one player's hands and buy-ins into ranges of similar stakes, so that the rule tests each range separately.
//!
//! There is one range for each size of small bet that the player has played at, and it extends upwards from that size.
//! A range never depends on a lower range, so play at lower stakes cannot hide a loss. Each range also has an upper
//! limit, so that many tiny losses cannot make one large loss look steady.

use std::collections::BTreeMap;

use super::rule::{HandLoss, Loss, LossWindows};
use crate::engine::Micros;
use crate::ledger::TableId;
use crate::store::reports::SeatChange;

/// The ratio of the highest to the lowest small bet in a range of stakes.
const MAX_STAKES_RATIO: i64 = 10;

#[derive(Default)]
pub(super) struct LossTracker {
    seats: BTreeMap<TableId, Seat>,
    /// The stakes ranges, lowest first.
    ranges: Vec<StakesRange>,
    /// The largest loss, measured in chips, that met the rule. Of equal losses, the earliest is kept.
    pub largest: Option<Box<Loss>>,
}

#[derive(Default)]
struct Seat {
    /// When the seat was taken, or `None` if that was before the first row that the report reads.
    taken_at: Option<Micros>,
    bought_in: i128,
    has_left: bool,
}

#[derive(Default)]
struct StakesRange {
    lowest: i64,
    /// The tables at which the player has played a hand at these stakes. Each value is the total of that table's
    /// buy-ins that has already been added to `windows`.
    counted: BTreeMap<TableId, i128>,
    windows: LossWindows,
}

impl LossTracker {
    pub fn apply_seat_change(&mut self, at: Micros, table: TableId, change: SeatChange, chips: i64) {
        match change {
            SeatChange::Taken => {
                // Remove vacated seats now rather than when the player leaves, because the player's last hand may be
                // sorted after their departure.
                self.seats.retain(|id, seat| *id != table && !seat.has_left);
                for range in &mut self.ranges {
                    range.counted.retain(|id, _| self.seats.contains_key(id));
                }
                self.seats.insert(table, Seat { taken_at: Some(at), bought_in: chips.into(), has_left: false });
            }
            SeatChange::ChipsAdded => self.seats.entry(table).or_default().bought_in += i128::from(chips),
            SeatChange::Left => self.seats.entry(table).or_default().has_left = true,
        }
    }

    pub fn add_hand(&mut self, table: TableId, hand: &HandLoss) {
        if let Err(index) = self.ranges.binary_search_by_key(&hand.small_bet, |range| range.lowest) {
            self.ranges.reserve_exact(1);
            self.ranges.insert(index, StakesRange::new(hand.small_bet, self.ranges.get(index)));
        }

        let seat = self.seats.get(&table);
        for range in self.ranges.iter_mut().filter(|range| range.contains(hand.small_bet)) {
            // A table's stakes are known only from its hands. So when a player sits down or buys in, count that at the
            // table's next hand.
            if let Some(seat) = seat {
                let counted = range.counted.insert(table, seat.bought_in);
                if let (None, Some(at)) = (counted, seat.taken_at) {
                    range.windows.open_window(at);
                }
                range.windows.add_buy_in(seat.bought_in - counted.unwrap_or(0));
            }
            range.windows.add_hand(hand, &mut self.largest);
        }
    }
}

impl StakesRange {
    /// Creates a range that starts at `lowest`. It copies those windows of the next higher range whose stakes also fit
    /// the new range, so that a loss is still tracked when the player moves to lower stakes.
    fn new(lowest: i64, higher: Option<&StakesRange>) -> StakesRange {
        let continued = higher.and_then(|higher| {
            let windows = higher.windows.clone_up_to_stakes(lowest.saturating_mul(MAX_STAKES_RATIO))?;
            Some(StakesRange { lowest, counted: higher.counted.clone(), windows })
        });
        continued.unwrap_or_else(|| StakesRange { lowest, ..StakesRange::default() })
    }

    fn contains(&self, small_bet: i64) -> bool {
        (self.lowest..=self.lowest.saturating_mul(MAX_STAKES_RATIO)).contains(&small_bet)
    }
}
