//! Collects the hands of a period, and then tests every pair of players for signs of cheating.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::heads_up::HeadsUpSpot;
use super::model::{Comparison, Model, to_float};
use super::signal::FraudSignal;
use super::{Kind, Suspicion, SuspiciousPair, Verdict};
use crate::engine::Seat;
use crate::ledger::HandId;
use crate::reports::facts::Facts;

/// The minimum number of heads-up spots for a pair to be tested.
const MIN_SPOTS: usize = 10;
/// The highest [`Suspicion::chance`] that is reported.
const MAX_REPORTED_CHANCE: f64 = 0.05;
const MAX_EXAMPLES: usize = 5;

/// Detects suspicious pairs of players in the hands of a period. The hands are added in time order. The detector uses
/// 44 bytes of memory per heads-up spot and 32 bytes per pair.
#[derive(Default)]
pub struct Detector {
    hands: u64,
    /// Maps each player ID to a number, assigned in order of appearance.
    numbers: HashMap<String, u32>,
    ids: Vec<String>,
    /// The totals of each pair, keyed by its player numbers in ascending order.
    totals: HashMap<[u32; 2], PairTotals>,
    spots: Vec<HeadsUpSpot>,
}

/// The totals over all hands that a pair shared.
#[derive(Default)]
struct PairTotals {
    hands: u64,
    /// The chips that each player lost to the other.
    lost: [i64; 2],
}

/// Specifies one test of a pair of players: the signal, which of the two is tested, and at which stakes.
#[derive(Clone, Copy)]
struct PairTest {
    signal: FraudSignal,
    side: usize,
    /// The lowest [`HeadsUpSpot::magnitude`] that the test includes. `None` means all stakes.
    min_magnitude: Option<u8>,
}

impl PairTest {
    /// Whether this test's result replaces that of an earlier test of the same pair. If both players appear to dump
    /// chips, the result at the higher stakes decides who is reported as the loser.
    fn supersedes(self, earlier: PairTest) -> bool {
        earlier.min_magnitude != self.min_magnitude
            && earlier.side != self.side
            && earlier.signal.kind() == self.signal.kind()
    }
}

const fn is_testable(spots: usize) -> bool {
    spots >= MIN_SPOTS
}

/// The suspicions against each pair.
type SuspicionsByPair = BTreeMap<[u32; 2], Vec<(PairTest, Suspicion)>>;

impl Detector {
    /// Adds a hand. It is skipped unless it has 2 to 8 different players.
    pub fn add_hand(&mut self, hand: HandId, facts: &Facts) {
        let Some(players) = self.intern_player_ids(facts) else { return };
        self.hands += 1;
        for (index, &one) in players.iter().enumerate() {
            for &other in &players[..index] {
                self.pair_totals_mut(one, other).hands += 1;
            }
        }
        for flow in facts.chip_flows() {
            if let (Some(&from), Some(&to)) = (players.get(flow.from), players.get(flow.to)) {
                let lost = &mut self.pair_totals_mut(from, to).lost[usize::from(from > to)];
                *lost = lost.saturating_add(flow.chips);
            }
        }
        self.spots.extend(HeadsUpSpot::from_hand(hand, facts, &players));
    }

    fn pair_totals_mut(&mut self, one: u32, other: u32) -> &mut PairTotals {
        self.totals.entry([one.min(other), one.max(other)]).or_default()
    }

    fn intern_player_ids(&mut self, facts: &Facts) -> Option<Vec<u32>> {
        let mut players = Vec::with_capacity(Seat::COUNT);
        for id in facts.players().take(Seat::COUNT + 1) {
            players.push(self.intern_player_id(id).filter(|number| !players.contains(number))?);
        }
        (2..=Seat::COUNT).contains(&players.len()).then_some(players)
    }

    fn intern_player_id(&mut self, id: &str) -> Option<u32> {
        if let Some(&number) = self.numbers.get(id) {
            return Some(number);
        }
        let number = self.ids.len().try_into().ok()?;
        self.numbers.insert(id.to_owned(), number);
        self.ids.push(id.to_owned());
        Some(number)
    }

    /// Tests all pairs and returns the verdict. The same hands always give the same verdict.
    pub fn into_verdict(mut self) -> Verdict {
        self.spots.sort_unstable_by_key(|spot| (spot.pair(), spot.hand));

        // Low-stakes hands could dilute a pair's signals, or make the suspicious play look like a player's normal
        // style. So repeat the tests for each order of magnitude of the stakes, excluding the hands at lower stakes.
        let mut magnitudes = BTreeSet::new();
        magnitudes.extend(self.spots.iter().map(|spot| spot.magnitude));
        let tested: Vec<usize> =
            magnitudes.iter().map(|&min_magnitude| self.count_testable_pairs(min_magnitude)).collect();
        let tests = to_float(
            tested.iter().sum::<usize>() * FraudSignal::ALL.map(FraudSignal::sides_to_test).iter().sum::<usize>(),
        );

        let mut found = SuspicionsByPair::new();
        for (index, min_magnitude) in magnitudes.into_iter().enumerate() {
            self.spots.retain(|spot| spot.magnitude >= min_magnitude);
            self.test_pairs_for_fraud((index > 0).then_some(min_magnitude), tests, &mut found);
        }

        let mut pairs: Vec<_> =
            found.into_iter().map(|(pair, suspicions)| self.build_suspicious_pair(pair, suspicions)).collect();
        pairs.sort_by(|one, other| one.suspicions[0].chance.total_cmp(&other.suspicions[0].chance));
        Verdict { hands: self.hands, tested_pairs: tested.first().map_or(0, |&count| count as u64), pairs }
    }

    fn spots_by_pair(&self) -> impl Iterator<Item = &[HeadsUpSpot]> {
        self.spots.chunk_by(|one, next| one.pair() == next.pair())
    }

    /// Counts the pairs that have enough heads-up spots at or above the given magnitude of stakes.
    fn count_testable_pairs(&self, min_magnitude: u8) -> usize {
        let counts =
            self.spots_by_pair().map(|spots| spots.iter().filter(|spot| spot.magnitude >= min_magnitude).count());
        counts.filter(|&count| is_testable(count)).count()
    }

    /// Tests the pairs on the remaining heads-up spots. `tests` is the number of tests in the whole report.
    fn test_pairs_for_fraud(&self, min_magnitude: Option<u8>, tests: f64, found: &mut SuspicionsByPair) {
        let all_pairs: Vec<&[HeadsUpSpot]> = self.spots_by_pair().collect();
        let testable_pairs: Vec<&[HeadsUpSpot]> =
            all_pairs.iter().copied().filter(|spots| is_testable(spots.len())).collect();

        for signal in FraudSignal::ALL {
            let model = Model::fit(signal, &all_pairs, self.ids.len());
            let candidates =
                testable_pairs.iter().flat_map(|&spots| (0..signal.sides_to_test()).map(move |side| (spots, side)));
            for (spots, side) in candidates {
                // Test only the net loser for chip dumping, because two reckless players may trade big pots honestly.
                if signal.kind() == Kind::ChipDumping && !self.has_net_loss(spots, side) {
                    continue;
                }

                let Some(comparison) = model.compare_with_prediction(spots, side) else { continue };
                // Apply the Bonferroni correction, which is valid even though the tests depend on each other.
                let chance = comparison.chance * tests;
                if chance <= MAX_REPORTED_CHANCE {
                    let test = PairTest { signal, side, min_magnitude };
                    let suspicions = found.entry(spots[0].pair()).or_default();
                    suspicions.retain(|(earlier, _)| !test.supersedes(*earlier));
                    suspicions.push((test, self.build_suspicion(test, spots, &comparison, chance)));
                }
            }
        }
    }

    /// Whether the player on this `side` of the pair has a net loss, measured either in chips or in small bets. With
    /// mixed stakes, the two measures can disagree.
    pub(super) fn has_net_loss(&self, spots: &[HeadsUpSpot], side: usize) -> bool {
        let chips = self.totals[&spots[0].pair()].lost;
        let bets = |side: usize| spots.iter().map(|spot| u64::from(spot.sides[side].lost)).sum::<u64>();
        chips[side] > chips[1 - side] || bets(side) > bets(1 - side)
    }

    fn build_suspicion(
        &self,
        PairTest { signal, side, min_magnitude }: PairTest,
        spots: &[HeadsUpSpot],
        comparison: &Comparison,
        chance: f64,
    ) -> Suspicion {
        let &Comparison { hits, trials, usual, .. } = comparison;
        let ids = spots[0].pair().map(|number| &self.ids[number as usize]);
        let (suspect, opponent) = (ids[side], ids[1 - side]);
        let hit_rate = to_float(hits) / to_float(trials);
        let stakes_clause =
            min_magnitude.map(|min_magnitude| format!(" at a small bet of {} or more", power_of_ten(min_magnitude)));
        let text = format!(
            "{} in {hits} of {trials} heads-up pots ({:.0}%){}. Their play against others predicts {:.1}%.",
            signal.describe(suspect, opponent),
            100.0 * hit_rate,
            stakes_clause.unwrap_or_default(),
            100.0 * usual,
        );

        let examples = example_hands(signal, spots, side);
        Suspicion { kind: signal.kind(), text, value: hit_rate, usual, hands: trials as u64, chance, examples }
    }

    fn build_suspicious_pair(&self, pair: [u32; 2], found: Vec<(PairTest, Suspicion)>) -> SuspiciousPair {
        let mut suspicions: Vec<_> = found.into_iter().map(|(_, suspicion)| suspicion).collect();
        suspicions.sort_by(|one, other| one.chance.total_cmp(&other.chance));
        let strongest = suspicions.remove(0);
        let other_kind = suspicions.into_iter().find(|suspicion| suspicion.kind != strongest.kind);
        let PairTotals { hands, lost } = self.totals[&pair];
        let loser = usize::from(lost[1] > lost[0]);
        let [player, other] = [loser, 1 - loser].map(|side| self.ids[pair[side] as usize].clone());
        let suspicions = std::iter::once(strongest).chain(other_kind).collect();
        SuspiciousPair { player, other, hands, lost: lost[loser], won: lost[1 - loser], suspicions }
    }
}

/// Picks the hands that show a signal best: the largest losses for chip dumping, and the pots that were heads-up
/// earliest for soft play. Newer hands win ties.
fn example_hands(signal: FraudSignal, spots: &[HeadsUpSpot], side: usize) -> Vec<HandId> {
    let mut spots_with_signal: Vec<&HeadsUpSpot> =
        spots.iter().filter(|spot| signal.is_signal_present(spot, side) == Some(true)).collect();
    // `lost` counts small bets, and `magnitude` is the order of magnitude of the small bet.
    let rough_chips_lost = |spot: &HeadsUpSpot| u128::from(spot.sides[side].lost) * power_of_ten(spot.magnitude);
    match signal.kind() {
        Kind::ChipDumping => spots_with_signal.sort_by_key(|spot| Reverse((rough_chips_lost(spot), spot.hand))),
        Kind::SoftPlay => spots_with_signal.sort_by_key(|spot| (spot.street, Reverse(spot.hand))),
    }
    spots_with_signal.iter().take(MAX_EXAMPLES).map(|spot| spot.hand).collect()
}

fn power_of_ten(magnitude: u8) -> u128 {
    10_u128.pow(magnitude.into())
}
