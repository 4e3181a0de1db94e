//! The rule of quick losses, for one player. `bets` are small bets, each at the stakes of its own hand.

use std::collections::BTreeMap;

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
    /// The chips brought to any table meanwhile.
    pub bought_in: i128,
    /// The loss in chips.
    pub chips: i128,
    /// The loss in small bets.
    pub bets: f64,
    /// The sum of the losses, divided by the root of the sum of their squares.
    pub steadiness: f64,
    /// What the receivers got, as a share of `bets`.
    pub share: f64,
    /// The hands with the largest losses, the largest first.
    pub examples: Vec<HandId>,
    pub(super) receivers: Vec<usize>,
}

/// What has happened since a seating.
#[derive(Default)]
struct Seating {
    at: Micros,
    hands: u32,
    bought_in: i128,
    chips: i128,
    bets: f64,
    squares: f64,
    /// The net bets that each opponent got. It ends at the next seating, so that a hand is stored only once.
    paid: Vec<(usize, f64)>,
    /// The largest losses, the largest first. It ends there too.
    examples: Vec<(f64, HandId)>,
}

#[derive(Default)]
pub(super) struct Player {
    /// Those that are still followed, the oldest first.
    seatings: Vec<Seating>,
    largest: Option<Box<Loss>>,
}

impl Player {
    pub fn sit_down(&mut self, at: Micros, chips: i64) {
        // Of seatings without a hand between them, the first has all buy-ins and the last meets the rule most easily.
        if matches!(self.seatings[..], [.., Seating { hands: 0, .. }, _]) {
            self.seatings.pop();
        }
        self.seatings.reserve_exact(1);
        self.seatings.push(Seating { at, ..Seating::default() });
        self.buy_in(chips);
    }

    pub fn buy_in(&mut self, chips: i64) {
        for seating in &mut self.seatings {
            seating.bought_in += i128::from(chips);
        }
    }

    pub fn pay(&mut self, opponent: usize, bets: f64) {
        let Some(Seating { paid, .. }) = self.seatings.last_mut() else { return };
        match paid.iter_mut().find(|(known, _)| *known == opponent) {
            Some((_, sum)) => *sum += bets,
            None => paid.push((opponent, bets)),
        }
    }

    /// Adds the loss of a hand, after its payments. With a time, it also tests the rule.
    pub fn end_hand(&mut self, hand: HandId, chips: i64, small_bet: i64, at: Option<Micros>) {
        let Some(Seating { examples, .. }) = self.seatings.last_mut() else { return };
        let bets = in_bets(chips, small_bet);
        if bets > examples.get(EXAMPLES - 1).map_or(0.0, |least| least.0) {
            examples.truncate(EXAMPLES - 1);
            examples.insert(examples.partition_point(|larger| larger.0 >= bets), (bets, hand));
        }
        for index in 0..self.seatings.len() {
            let seating = &mut self.seatings[index];
            seating.hands += 1;
            seating.chips += i128::from(chips);
            seating.bets += bets;
            seating.squares += bets * bets;
            if self.largest.as_ref().is_none_or(|largest| seating.chips > largest.chips)
                && let Some(loss) = at.and_then(|at| test(&self.seatings[index..], at))
            {
                self.largest = Some(Box::new(loss));
            }
        }
        self.seatings.retain(|seating| seating.hands < HANDS);
    }

    /// Of the losses that met the rule, the first one with the most chips.
    pub fn largest(&self) -> Option<&Loss> {
        self.largest.as_deref()
    }
}

/// The loss since the first of these seatings, if it meets the rule.
fn test(seatings: &[Seating], ended_at: Micros) -> Option<Loss> {
    let &Seating { at: began_at, hands, bought_in, chips, bets, squares, .. } = seatings.first()?;
    if bets + ROUNDING < MIN_BETS || 2 * chips < bought_in {
        return None;
    }
    let steadiness = bets / squares.sqrt();
    if steadiness + ROUNDING < MIN_STEADINESS {
        return None;
    }
    let (receivers, share) = receivers(seatings, bets)?;
    let mut examples: Vec<_> = seatings.iter().flat_map(|seating| &seating.examples).collect();
    examples.sort_by(|one, other| other.0.total_cmp(&one.0));
    let examples = examples.iter().take(EXAMPLES).map(|example| example.1).collect();
    Some(Loss { began_at, ended_at, hands, bought_in, chips, bets, steadiness, share, examples, receivers })
}

/// The fewest opponents who got enough of a loss, and their share. `None` if it takes too many.
fn receivers(seatings: &[Seating], lost: f64) -> Option<(Vec<usize>, f64)> {
    let mut paid = BTreeMap::<usize, f64>::new();
    for (opponent, bets) in seatings.iter().flat_map(|seating| &seating.paid) {
        *paid.entry(*opponent).or_default() += bets;
    }
    let mut paid: Vec<_> = paid.into_iter().collect();
    paid.sort_by(|one, other| other.1.total_cmp(&one.1));
    let (mut receivers, mut got) = (Vec::new(), 0.0);
    for (opponent, bets) in paid.into_iter().take(MAX_RECEIVERS) {
        receivers.push(opponent);
        got += bets;
        if got / lost + ROUNDING >= MIN_SHARE {
            return Some((receivers, got / lost));
        }
    }
    None
}

#[expect(clippy::cast_precision_loss, reason = "amounts are below 2^53")]
pub(super) fn in_bets(chips: i64, small_bet: i64) -> f64 {
    chips as f64 / small_bet.max(1) as f64
}
