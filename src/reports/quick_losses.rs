//! Finds players who quickly and steadily lose their buy-ins to a few other players.
//!
//! `docs/audit/fraud.md` describes the limits.
//! After changing the rule, update the tables on that page with
//! `cargo bench -p razz-dealer-bench --bench cheaters -- quick-losses`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use super::facts::Facts;
use super::period::DAY;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros};
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;
use crate::store::reports::{SeatChange, Selection, Slice};

/// How long before the start of a period the report looks for players sitting down. Without this overlap, chip dumping
/// that spans midnight could be missed by both daily reports.
const LOOK_BACK: i64 = DAY;

/// A player whose losses meet the quick-loss rule.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLoss {
    /// The ID of the player who lost.
    pub player: String,
    /// The smallest set of players who together received at least 80% of the loss, largest share first.
    pub receivers: Vec<String>,
    /// The largest loss that met the rule.
    pub loss: Loss,
}

/// The quick losses found in a period.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLosses {
    /// The number of hands in the period.
    pub hands: i64,
    /// The losses, sorted by descending chips and then by player ID.
    pub losses: Vec<QuickLoss>,
}

/// Finds quick losses in hands and seat changes, which must be added in time order.
#[derive(Default)]
pub struct QuickLossFinder {
    /// The start of the period. Earlier hands count towards a loss, but only a hand within the period triggers a test
    /// of the rule.
    start: Micros,
    hands: i64,
    /// Maps each player ID to its index in `players`.
    numbers: HashMap<String, usize>,
    players: Vec<(String, LossTracker)>,
}

impl QuickLossFinder {
    /// Adds a seat change.
    pub fn add_seat_change(&mut self, at: Micros, table: TableId, player: &str, change: SeatChange, chips: i64) {
        let number = self.player_index(player);
        self.players[number].1.apply_seat_change(at, table, change, chips);
    }

    /// Adds a settled hand.
    pub fn add_hand(&mut self, at: Micros, table: TableId, id: HandId, facts: &Facts) {
        let at = (at >= self.start).then_some(at);
        self.hands += i64::from(at.is_some());
        let dealt_in: Vec<_> =
            facts.player_results().map(|(player, gain, _)| (self.player_index(player), gain)).collect();
        let mut paid = Vec::with_capacity(dealt_in.len());
        for (index, &(number, gain)) in dealt_in.iter().enumerate() {
            paid.clear();
            for flow in facts.chip_flows().filter(|flow| flow.from == index || flow.to == index) {
                let (other, chips) = if flow.from == index { (flow.to, flow.chips) } else { (flow.from, -flow.chips) };
                paid.extend(dealt_in.get(other).map(|&(opponent, _)| (opponent, chips)));
            }
            let loss = HandLoss { id, at, small_bet: facts.small_bet, chips: gain.saturating_neg(), paid: &paid };
            self.players[number].1.add_hand(table, &loss);
        }
    }

    /// Returns the players who met the rule.
    pub fn finish(self) -> QuickLosses {
        let listed = self.players.iter().filter_map(|(id, player)| {
            let mut loss = player.largest.as_deref()?.clone();
            let receivers = loss.receivers.drain(..).map(|number| self.players[number].0.clone()).collect();
            Some(QuickLoss { player: id.clone(), receivers, loss })
        });
        let mut losses: Vec<_> = listed.collect();
        losses.sort_by(|one, other| other.loss.chips.cmp(&one.loss.chips).then_with(|| one.player.cmp(&other.player)));
        QuickLosses { hands: self.hands, losses }
    }

    fn player_index(&mut self, player: &str) -> usize {
        self.numbers.get(player).copied().unwrap_or_else(|| {
            self.numbers.insert(player.to_owned(), self.players.len());
            self.players.push((player.to_owned(), LossTracker::default()));
            self.players.len() - 1
        })
    }

    fn add_hands_and_seat_changes(&mut self, slice: &Slice) -> Result<(), StoreError> {
        enum Row<'a> {
            Hand(HandId, &'a [u8]),
            Seat((&'a str, SeatChange, i64)),
        }

        let hands = slice.hand_locations()?.into_iter().zip(slice.facts()?);
        let mut rows: Vec<_> = hands.map(|((place, hand), bytes)| (place, Row::Hand(hand, bytes))).collect();
        rows.extend(slice.seat_change_locations()?.into_iter().zip(slice.seat_changes()?.into_iter().map(Row::Seat)));
        rows.sort_by_key(|(place, _)| *place);

        let mut facts = Facts::default();
        for (([at, _], table), row) in rows {
            match row {
                Row::Hand(hand, bytes) => self.add_hand(Micros(at), table, hand, facts.decode_in_place(bytes)?),
                Row::Seat((player, change, chips)) => self.add_seat_change(Micros(at), table, player, change, chips),
            }
        }
        Ok(())
    }
}

impl Snapshot<'_> {
    /// Returns the players who meet the quick-loss rule. The rule is tested after each hand that they played in the
    /// period.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn quick_losses(&self, currency: &Currency, period: &Period) -> Result<QuickLosses, StoreError> {
        let start = period.0.start;
        let longer = Period::new(Some(Micros(start.0 - LOOK_BACK)), Some(period.0.end));
        let selection = Selection { has_places: true, ..self.build_selection(currency, None, &longer) };
        Ok(self
            .fold_slices(
                &selection,
                QuickLossFinder { start, ..QuickLossFinder::default() },
                QuickLossFinder::add_hands_and_seat_changes,
            )
            .await?
            .finish())
    }
}

// Sorts one player's hands and buy-ins into ranges of similar stakes, so that the rule tests each range separately.
//
// There is one range for each size of small bet that the player has played at, and it extends upwards from that size.
// A range never depends on a lower range, so play at lower stakes cannot hide a loss. Each range also has an upper
// limit, so that many tiny losses cannot make one large loss look steady.

/// The ratio of the highest to the lowest small bet in a range of stakes.
const MAX_STAKES_RATIO: i64 = 10;

#[derive(Default)]
struct LossTracker {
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
    fn apply_seat_change(&mut self, at: Micros, table: TableId, change: SeatChange, chips: i64) {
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

// The quick-loss rule, applied to one player's hands at similar stakes. Amounts named `bets` are in small bets, using
// the stakes of each hand.

/// The number of hands that are tracked each time the player sits down.
const WINDOW_HANDS: u32 = 100;
const MIN_BETS: f64 = 50.0;
const MIN_STEADINESS: f64 = 3.5;
const MAX_RECEIVERS: usize = 3;
const MIN_SHARE: f64 = 0.8;
const MAX_EXAMPLES: usize = 5;
/// A tolerance, so that a value exactly at its threshold counts despite floating-point rounding.
const TOLERANCE: f64 = 1e-9;

/// A loss that meets the rule.
#[derive(Clone, PartialEq, Debug)]
pub struct Loss {
    /// When the player sat down.
    pub began_at: Micros,
    /// When the last hand was settled.
    pub ended_at: Micros,
    /// The number of hands over which the loss occurred.
    pub hands: u32,
    /// The chips brought to the tables of these hands, except those that the player had cashed out there before.
    pub bought_in: i128,
    /// The loss in chips.
    pub chips: i128,
    /// The loss in small bets.
    pub bets: f64,
    /// How evenly the loss is spread over the hands. It is the sum of the losses per hand, divided by the square root
    /// of the sum of their squares.
    pub steadiness: f64,
    /// The fraction of `chips` that went to the few opponents who received most of the loss.
    pub share: f64,
    /// The hands with the largest losses in chips, largest first.
    pub examples: Vec<HandId>,
    /// The receivers' player indexes, which `QuickLossFinder::finish` converts to IDs.
    receivers: Vec<usize>,
}

/// A player's loss in one hand. A win is a negative loss.
struct HandLoss<'a> {
    pub id: HandId,
    /// When the hand was settled. `None` if the hand precedes the report's period, in which case it does not trigger a
    /// test of the rule.
    pub at: Option<Micros>,
    pub small_bet: i64,
    pub chips: i64,
    /// Each opponent's player index, with the chips lost to that opponent. Chips won from an opponent are negative.
    pub paid: &'a [(usize, i64)],
}

/// Chips that a player brings to a table. A cash-out is negative.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Movement {
    /// How often the player has left a seat, including by this movement. So a cash-out sorts after all earlier buy-ins,
    /// and before all later ones.
    pub departures: u64,
    pub chips: i128,
}

/// The running totals of a player's hands, counted from one occasion on which the player sat down.
#[derive(Clone, Default)]
struct LossWindow {
    at: Micros,
    hands: u32,
    highest_small_bet: i64,
    chips: i128,
    bets: f64,
    squares: f64,
    /// The net chips that each opponent received. Covers only hands before the next window opens, so that each hand is
    /// stored once.
    paid: Vec<(usize, i64)>,
    /// The largest losses, largest first. Like `paid`, covers only hands before the next window opens.
    examples: Vec<(i64, HandId)>,
    /// The buy-ins and cash-outs. Like `paid`, covers only the time before the next window opens.
    movements: Vec<Movement>,
}

/// The windows that are still open, oldest first.
#[derive(Default)]
struct LossWindows(Vec<LossWindow>);

impl LossWindows {
    fn open_window(&mut self, at: Micros) {
        self.0.reserve_exact(1);
        self.0.push(LossWindow { at, ..LossWindow::default() });
    }

    /// Returns a copy of the windows whose hands all have a small bet of at most `small_bet`, or `None` if there is no
    /// such window.
    fn clone_up_to_stakes(&self, small_bet: i64) -> Option<LossWindows> {
        let first = self.0.iter().position(|window| window.highest_small_bet <= small_bet)?;
        Some(LossWindows(self.0[first..].to_vec()))
    }

    fn add_movement(&mut self, movement: Movement) {
        if let Some(window) = self.0.last_mut() {
            window.movements.push(movement);
        }
    }

    /// Adds a hand to all windows, and replaces `largest` if a larger loss meets the rule.
    pub fn add_hand(&mut self, hand: &HandLoss, largest: &mut Option<Box<Loss>>) {
        let Some(LossWindow { paid, examples, .. }) = self.0.last_mut() else { return };
        add_payments(paid, hand.paid);
        if hand.chips > examples.get(MAX_EXAMPLES - 1).map_or(0, |least| least.0) {
            examples.truncate(MAX_EXAMPLES - 1);
            examples.insert(examples.partition_point(|larger| larger.0 >= hand.chips), (hand.chips, hand.id));
        }

        let bets = ratio(hand.chips.into(), hand.small_bet.into());
        for index in 0..self.0.len() {
            let window = &mut self.0[index];
            window.hands += 1;
            window.highest_small_bet = window.highest_small_bet.max(hand.small_bet);
            window.chips += i128::from(hand.chips);
            window.bets += bets;
            window.squares += bets * bets;

            if window.chips > largest.as_ref().map_or(0, |largest| largest.chips)
                && let Some(loss) = hand.at.and_then(|at| detect_quick_loss(&self.0[index..], at))
            {
                *largest = Some(Box::new(loss));
            }
        }

        self.0.retain(|window| window.hands < WINDOW_HANDS);
    }
}

/// Returns the loss in the first of `windows`, if it meets the rule.
fn detect_quick_loss(windows: &[LossWindow], ended_at: Micros) -> Option<Loss> {
    let &LossWindow { at: began_at, hands, chips, bets, squares, .. } = windows.first()?;
    let steadiness = bets / squares.sqrt();
    if bets + TOLERANCE < MIN_BETS || steadiness + TOLERANCE < MIN_STEADINESS {
        return None;
    }
    let bought_in = new_money(windows);
    if 2 * chips < bought_in {
        return None;
    }

    let (receivers, share) = find_main_chip_recipients(windows, chips)?;
    let mut examples: Vec<_> = windows.iter().flat_map(|window| &window.examples).collect();
    examples.sort_by_key(|example| Reverse(example.0));
    let examples = examples.iter().take(MAX_EXAMPLES).map(|example| example.1).collect();
    Some(Loss { began_at, ended_at, hands, bought_in, chips, bets, steadiness, share, examples, receivers })
}

/// Returns the chips that the player needed for all buy-ins, if each one was paid from earlier cash-outs first. That is
/// the highest value that the sum of the movements reaches.
fn new_money(windows: &[LossWindow]) -> i128 {
    let mut movements: Vec<_> = windows.iter().flat_map(|window| &window.movements).collect();
    movements.sort_unstable();

    let (mut sum, mut highest) = (0, 0);
    for movement in movements {
        sum += movement.chips;
        highest = sum.max(highest);
    }
    highest
}

/// Returns the smallest set of opponents who together received at least `MIN_SHARE` of a loss, and the fraction that
/// they received. Returns `None` if the set would have more than `MAX_RECEIVERS` opponents.
fn find_main_chip_recipients(windows: &[LossWindow], lost: i128) -> Option<(Vec<usize>, f64)> {
    let mut paid = Vec::new();
    for window in windows {
        add_payments(&mut paid, &window.paid);
    }
    paid.sort_by_key(|(_, chips)| Reverse(*chips));
    let mut receivers = Vec::new();
    let mut received = 0;
    for (opponent, chips) in paid.into_iter().take(MAX_RECEIVERS) {
        receivers.push(opponent);
        received += i128::from(chips);
        if ratio(received, lost) + TOLERANCE >= MIN_SHARE {
            return Some((receivers, ratio(received, lost)));
        }
    }
    None
}

/// Adds `payments` to `sums`. Opponents are kept in the order in which they were first paid, so that a tie between them
/// never depends on hands outside the window.
fn add_payments(sums: &mut Vec<(usize, i64)>, payments: &[(usize, i64)]) {
    for &(opponent, chips) in payments {
        match sums.iter_mut().find(|(known, _)| *known == opponent) {
            Some((_, sum)) => *sum = sum.saturating_add(chips),
            None => sums.push((opponent, chips)),
        }
    }
}

#[expect(clippy::cast_precision_loss, reason = "a ratio need not be exact")]
fn ratio(part: i128, whole: i128) -> f64 {
    part as f64 / whole.max(1) as f64
}
