//! The quick-loss rule, applied to one player's hands at similar stakes. Amounts named `bets` are in small bets, using
//! the stakes of each hand.

use std::cmp::Reverse;

use crate::engine::Micros;
use crate::ledger::HandId;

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
    pub(super) receivers: Vec<usize>,
}

/// A player's loss in one hand. A win is a negative loss.
pub(super) struct HandLoss<'a> {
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
pub(super) struct Movement {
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
pub(super) struct LossWindows(Vec<LossWindow>);

impl LossWindows {
    pub fn open_window(&mut self, at: Micros) {
        self.0.reserve_exact(1);
        self.0.push(LossWindow { at, ..LossWindow::default() });
    }

    /// Returns a copy of the windows whose hands all have a small bet of at most `small_bet`, or `None` if there is no
    /// such window.
    pub fn clone_up_to_stakes(&self, small_bet: i64) -> Option<LossWindows> {
        let first = self.0.iter().position(|window| window.highest_small_bet <= small_bet)?;
        Some(LossWindows(self.0[first..].to_vec()))
    }

    pub fn add_movement(&mut self, movement: Movement) {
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
