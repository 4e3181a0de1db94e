//! The rule of quick losses, for one player at similar stakes. `bets` are small bets, each at the stakes of its hand.

use std::cmp::Reverse;

use crate::engine::Micros;
use crate::ledger::HandId;

/// How many hands are followed from each seating.
const HANDS: u32 = 100;
const MIN_BETS: f64 = 50.0;
const MIN_STEADINESS: f64 = 3.5;
const MAX_RECEIVERS: usize = 3;
const MIN_SHARE: f64 = 0.8;
const EXAMPLES: usize = 5;
/// A figure that is exactly at its limit counts, however its sum was rounded.
const ROUNDING: f64 = 1e-9;

/// A loss that meets the rule.
#[derive(Clone, PartialEq, Debug)]
pub struct Loss {
    /// The seating.
    pub began_at: Micros,
    /// The settlement of the last hand.
    pub ended_at: Micros,
    /// How many hands it took.
    pub hands: u32,
    /// The chips brought to the tables of these hands.
    pub bought_in: i128,
    /// The loss in chips.
    pub chips: i128,
    /// The loss in small bets.
    pub bets: f64,
    /// The sum of the losses, divided by the root of the sum of their squares.
    pub steadiness: f64,
    /// What the receivers got, as a share of `chips`.
    pub share: f64,
    /// The hands with the largest losses in chips, the largest first.
    pub examples: Vec<HandId>,
    /// The receivers' numbers, until the finder replaces them with ids.
    pub(super) receivers: Vec<usize>,
}

/// What a player lost in one hand. A win is a negative loss.
pub(super) struct HandLoss<'a> {
    pub id: HandId,
    /// The time of its settlement. `None` before the period, where the rule is not tested.
    pub at: Option<Micros>,
    pub small_bet: i64,
    pub chips: i64,
    /// The chips that went to each opponent.
    pub paid: &'a [(usize, i64)],
}

/// The hands since a seating.
#[derive(Clone, Default)]
struct Window {
    at: Micros,
    hands: u32,
    highest_small_bet: i64,
    bought_in: i128,
    chips: i128,
    bets: f64,
    squares: f64,
    /// The net chips that each opponent got. It ends where the next window opens, so that a hand is stored only once.
    paid: Vec<(usize, i64)>,
    /// The largest losses, the largest first. It ends there too.
    examples: Vec<(i64, HandId)>,
}

/// The windows that are still open, the oldest first.
#[derive(Default)]
pub(super) struct Windows(Vec<Window>);

impl Windows {
    pub fn open(&mut self, at: Micros) {
        self.0.reserve_exact(1);
        self.0.push(Window { at, ..Window::default() });
    }

    /// A copy of the windows that have no hand above this small bet, if there are any.
    pub fn up_to(&self, small_bet: i64) -> Option<Windows> {
        let first = self.0.iter().position(|window| window.highest_small_bet <= small_bet)?;
        Some(Windows(self.0[first..].to_vec()))
    }

    pub fn buy_in(&mut self, chips: i128) {
        for window in &mut self.0 {
            window.bought_in += chips;
        }
    }

    /// Adds a hand, and replaces `largest` if a loss of more chips now meets the rule.
    pub fn add_hand(&mut self, hand: &HandLoss, largest: &mut Option<Box<Loss>>) {
        let Some(Window { paid, examples, .. }) = self.0.last_mut() else { return };
        add_payments(paid, hand.paid);
        if hand.chips > examples.get(EXAMPLES - 1).map_or(0, |least| least.0) {
            examples.truncate(EXAMPLES - 1);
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
                && let Some(loss) = hand.at.and_then(|at| test(&self.0[index..], at))
            {
                *largest = Some(Box::new(loss));
            }
        }
        self.0.retain(|window| window.hands < HANDS);
    }
}

/// The loss in the first of these windows, if it meets the rule.
fn test(windows: &[Window], ended_at: Micros) -> Option<Loss> {
    let &Window { at: began_at, hands, bought_in, chips, bets, squares, .. } = windows.first()?;
    if bets + ROUNDING < MIN_BETS || 2 * chips < bought_in {
        return None;
    }
    let steadiness = bets / squares.sqrt();
    if steadiness + ROUNDING < MIN_STEADINESS {
        return None;
    }
    let (receivers, share) = receivers(windows, chips)?;
    let mut examples: Vec<_> = windows.iter().flat_map(|window| &window.examples).collect();
    examples.sort_by_key(|example| Reverse(example.0));
    let examples = examples.iter().take(EXAMPLES).map(|example| example.1).collect();
    Some(Loss { began_at, ended_at, hands, bought_in, chips, bets, steadiness, share, examples, receivers })
}

/// The fewest opponents who got enough of a loss, and their share. `None` if it takes too many.
fn receivers(windows: &[Window], lost: i128) -> Option<(Vec<usize>, f64)> {
    let mut paid = Vec::new();
    for window in windows {
        add_payments(&mut paid, &window.paid);
    }
    paid.sort_by_key(|(_, chips)| Reverse(*chips));
    let (mut receivers, mut got) = (Vec::new(), 0);
    for (opponent, chips) in paid.into_iter().take(MAX_RECEIVERS) {
        receivers.push(opponent);
        got += i128::from(chips);
        if ratio(got, lost) + ROUNDING >= MIN_SHARE {
            return Some((receivers, ratio(got, lost)));
        }
    }
    None
}

/// Keeps opponents in the order of their first payment, so that no hand outside a window decides a tie.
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
