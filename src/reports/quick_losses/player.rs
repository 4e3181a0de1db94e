//! Sorts one player's hands and buy-ins into ranges of similar stakes, so that the rule tests each range separately.
//!
//! There is one range for each size of small bet that the player has played at, and it extends upwards from that size.
//! A range never depends on a lower range, so play at lower stakes cannot hide a loss. Each range also has an upper
//! limit, so that many tiny losses cannot make one large loss look steady.

use std::collections::BTreeMap;

use super::rule::{HandLoss, Loss, LossWindows, Movement};
use crate::engine::Micros;
use crate::ledger::TableId;
use crate::store::reports::SeatChange;

/// The ratio of the highest to the lowest small bet in a range of stakes.
const MAX_STAKES_RATIO: i64 = 10;

#[derive(Default)]
pub(super) struct LossTracker {
    seats: BTreeMap<TableId, Seat>,
    /// How often the player has left a seat.
    departures: u64,
    /// The stakes ranges, lowest first.
    ranges: Vec<StakesRange>,
    /// The largest loss, measured in chips, that met the rule. Of equal losses, the earliest is kept.
    pub largest: Option<Box<Loss>>,
}

#[derive(Default)]
struct Seat {
    /// When the seat was taken, or `None` if that was before the first row that the report reads.
    taken_at: Option<Micros>,
    /// The buy-ins, in order. Those with no departure between them are added up.
    buy_ins: Vec<Movement>,
    /// Set when the player has left.
    cash_out: Option<Movement>,
}

#[derive(Default)]
struct StakesRange {
    lowest: i64,
    /// The tables at which the player has played a hand at these stakes.
    counted: BTreeMap<TableId, Counted>,
    windows: LossWindows,
}

/// The chips of a seat that have already been added to the windows of a range.
#[derive(Clone, Default)]
struct Counted {
    bought_in: i128,
    cashed_out: i128,
}

impl LossTracker {
    pub fn apply_seat_change(&mut self, at: Micros, table: TableId, change: SeatChange, chips: i64) {
        let buy_in = Movement { departures: self.departures, chips: chips.into() };
        match change {
            SeatChange::Taken => {
                // Remove vacated seats now rather than when the player leaves, because the player's last hand may be
                // sorted after their departure.
                self.seats.retain(|id, seat| *id != table && seat.cash_out.is_none());
                for range in &mut self.ranges {
                    range.counted.retain(|id, _| self.seats.contains_key(id));
                }
                self.seats.insert(table, Seat { taken_at: Some(at), buy_ins: vec![buy_in], cash_out: None });
            }
            SeatChange::ChipsAdded => self.seats.entry(table).or_default().add_buy_in(buy_in),
            SeatChange::Left => {
                self.departures += 1;
                let seat = self.seats.entry(table).or_default();
                seat.cash_out = Some(Movement { departures: self.departures, chips: -i128::from(chips) });
                for range in &mut self.ranges {
                    if let Some(counted) = range.counted.get_mut(&table) {
                        seat.count_cash_out(counted, &mut range.windows);
                    }
                }
            }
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
                if let Some(at) = seat.taken_at.filter(|_| !range.counted.contains_key(&table)) {
                    range.windows.open_window(at);
                }
                let counted = range.counted.entry(table).or_default();
                seat.count_buy_ins(counted, &mut range.windows);
                seat.count_cash_out(counted, &mut range.windows);
            }
            range.windows.add_hand(hand, &mut self.largest);
        }
    }
}

impl Seat {
    fn add_buy_in(&mut self, buy_in: Movement) {
        match self.buy_ins.last_mut() {
            Some(last) if last.departures == buy_in.departures => last.chips += buy_in.chips,
            _ => self.buy_ins.push(buy_in),
        }
    }

    fn count_buy_ins(&self, counted: &mut Counted, windows: &mut LossWindows) {
        let mut total = 0;
        for buy_in in &self.buy_ins {
            total += buy_in.chips;
            if total > counted.bought_in {
                windows.add_movement(Movement { chips: total - counted.bought_in, ..*buy_in });
                counted.bought_in = total;
            }
        }
    }

    /// Chips that were added after the last hand were not counted as a buy-in, so they do not count here either.
    fn count_cash_out(&self, counted: &mut Counted, windows: &mut LossWindows) {
        let Some(cash_out) = self.cash_out else { return };
        let unplayed = self.buy_ins.iter().map(|buy_in| buy_in.chips).sum::<i128>() - counted.bought_in;
        let total = -cash_out.chips - unplayed;
        if total > counted.cashed_out {
            windows.add_movement(Movement { chips: counted.cashed_out - total, ..cash_out });
            counted.cashed_out = total;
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
