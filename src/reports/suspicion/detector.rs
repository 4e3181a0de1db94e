//! Collects the hands of a period, and then tests every pair.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::chance::real;
use super::duel::Duel;
use super::model::{Comparison, Model};
use super::sign::Sign;
use super::{Kind, Suspicion, SuspiciousPair, Verdict};
use crate::engine::Seat;
use crate::ledger::HandId;
use crate::reports::facts::Facts;

/// The minimum number of heads-up spots for a pair to be tested.
const FEWEST_DUELS: usize = 10;
/// The highest [`Suspicion::chance`] that is reported.
const HIGHEST_CHANCE: f64 = 0.05;
const EXAMPLES: usize = 5;

/// Detects suspicious pairs in the hands of a period, which are added in time order. It stores 44 bytes per heads-up
/// spot and 32 per pair.
#[derive(Default)]
pub struct Detector {
    hands: u64,
    /// Maps each player ID to a number, assigned in order of appearance.
    numbers: HashMap<String, u32>,
    ids: Vec<String>,
    /// The totals of each pair, keyed by its player numbers in ascending order.
    totals: HashMap<[u32; 2], Totals>,
    duels: Vec<Duel>,
}

/// The totals over all hands that a pair shared.
#[derive(Default)]
struct Totals {
    hands: u64,
    /// The chips that each player lost to the other.
    lost: [i64; 2],
}

/// One test of a pair.
#[derive(Clone, Copy)]
struct Test {
    sign: Sign,
    side: usize,
    /// The lowest [`Duel::magnitude`] that the test includes. `None` means all stakes.
    floor: Option<u8>,
}

/// The suspicions against each pair.
type Found = BTreeMap<[u32; 2], Vec<(Test, Suspicion)>>;

impl Detector {
    /// Adds a hand. It is skipped unless it has 2 to 8 different players.
    pub fn add(&mut self, hand: HandId, facts: &Facts) {
        let Some(players) = self.players(facts) else { return };
        self.hands += 1;
        for (index, &one) in players.iter().enumerate() {
            for &other in &players[..index] {
                self.totals_of(one, other).hands += 1;
            }
        }
        for flow in facts.flows() {
            if let (Some(&from), Some(&to)) = (players.get(flow.from), players.get(flow.to)) {
                let lost = &mut self.totals_of(from, to).lost[usize::from(from > to)];
                *lost = lost.saturating_add(flow.chips);
            }
        }
        self.duels.extend(Duel::of(hand, facts, &players));
    }

    fn totals_of(&mut self, one: u32, other: u32) -> &mut Totals {
        self.totals.entry([one.min(other), one.max(other)]).or_default()
    }

    fn players(&mut self, facts: &Facts) -> Option<Vec<u32>> {
        let mut players = Vec::with_capacity(Seat::COUNT);
        for id in facts.players().take(Seat::COUNT + 1) {
            players.push(self.number(id).filter(|number| !players.contains(number))?);
        }
        (2..=Seat::COUNT).contains(&players.len()).then_some(players)
    }

    fn number(&mut self, id: &str) -> Option<u32> {
        if let Some(&number) = self.numbers.get(id) {
            return Some(number);
        }
        let number = self.ids.len().try_into().ok()?;
        self.numbers.insert(id.to_owned(), number);
        self.ids.push(id.to_owned());
        Some(number)
    }

    /// Tests all pairs and returns the verdict, which is deterministic for the same hands.
    pub fn finish(mut self) -> Verdict {
        self.duels.sort_unstable_by_key(|duel| (duel.pair(), duel.hand));
        // Low-stakes hands could dilute a pair's signals, or make them look normal for a player. So repeat the tests
        // for each order of magnitude of the stakes, excluding the hands below it.
        let mut floors = BTreeSet::new();
        floors.extend(self.duels.iter().map(|duel| duel.magnitude));
        let tested: Vec<usize> = floors.iter().map(|&floor| self.testable_pairs(floor)).collect();
        let tests = real(tested.iter().sum::<usize>() * Sign::ALL.map(Sign::sides).iter().sum::<usize>());
        let mut found = Found::new();
        for (index, floor) in floors.into_iter().enumerate() {
            self.duels.retain(|duel| duel.magnitude >= floor);
            self.test_pairs((index > 0).then_some(floor), tests, &mut found);
        }
        let mut pairs: Vec<_> = found.into_iter().map(|(pair, suspicions)| self.pair(pair, suspicions)).collect();
        pairs.sort_by(|one, other| one.suspicions[0].chance.total_cmp(&other.suspicions[0].chance));
        Verdict { hands: self.hands, tested_pairs: tested.first().map_or(0, |&count| count as u64), pairs }
    }

    fn duels_by_pair(&self) -> impl Iterator<Item = &[Duel]> {
        self.duels.chunk_by(|one, next| one.pair() == next.pair())
    }

    /// Counts the pairs that have enough heads-up spots at or above the given magnitude of stakes.
    fn testable_pairs(&self, floor: u8) -> usize {
        let counts = self.duels_by_pair().map(|duels| duels.iter().filter(|duel| duel.magnitude >= floor).count());
        counts.filter(|&count| count >= FEWEST_DUELS).count()
    }

    /// Tests the pairs on the remaining heads-up spots. `tests` is the number of tests in the whole report.
    fn test_pairs(&self, floor: Option<u8>, tests: f64, found: &mut Found) {
        let all: Vec<&[Duel]> = self.duels_by_pair().collect();
        let tested: Vec<&[Duel]> = all.iter().copied().filter(|duels| duels.len() >= FEWEST_DUELS).collect();
        for sign in Sign::ALL {
            let model = Model::fit(sign, &all, self.ids.len());
            for (duels, side) in tested.iter().flat_map(|&duels| (0..sign.sides()).map(move |side| (duels, side))) {
                // Test only the net loser for chip dumping, because two reckless players may trade big pots honestly.
                if sign.kind() == Kind::ChipDumping && !self.is_loser(duels, side) {
                    continue;
                }
                let Some(comparison) = model.compare(duels, side) else { continue };
                // Apply the Bonferroni correction, which is valid even though the tests depend on each other.
                let chance = comparison.chance * tests;
                if chance <= HIGHEST_CHANCE {
                    let (test, known) = (Test { sign, side, floor }, found.entry(duels[0].pair()).or_default());
                    // If both players appear to dump chips, the result at the higher stakes decides who is reported as
                    // the loser.
                    known.retain(|(old, _)| old.floor == floor || old.side == side || old.sign.kind() != sign.kind());
                    known.push((test, self.suspicion(test, duels, &comparison, chance)));
                }
            }
        }
    }

    /// Whether this side has a net loss in chips or in small bets. With mixed stakes, the two measures can disagree.
    fn is_loser(&self, duels: &[Duel], side: usize) -> bool {
        let chips = self.totals[&duels[0].pair()].lost;
        let bets = |side: usize| duels.iter().map(|duel| u64::from(duel.sides[side].lost)).sum::<u64>();
        chips[side] > chips[1 - side] || bets(side) > bets(1 - side)
    }

    fn suspicion(
        &self,
        Test { sign, side, floor }: Test,
        duels: &[Duel],
        comparison: &Comparison,
        chance: f64,
    ) -> Suspicion {
        let &Comparison { hits, trials, usual, .. } = comparison;
        let ids = duels[0].pair().map(|number| &self.ids[number as usize]);
        let value = real(hits) / real(trials);
        let stakes = floor.map(|floor| format!(" at a small bet of {} or more", power_of_ten(floor)));
        let text = format!(
            "{} in {hits} of {trials} heads-up pots ({:.0}%){}. Their play against others predicts {:.1}%.",
            sign.words(ids[side], ids[1 - side]),
            100.0 * value,
            stakes.unwrap_or_default(),
            100.0 * usual,
        );
        let mut shown: Vec<&Duel> = duels.iter().filter(|duel| sign.shown(duel, side) == Some(true)).collect();
        let rough_chips = |duel: &Duel| u128::from(duel.sides[side].lost) * power_of_ten(duel.magnitude);
        match sign.kind() {
            Kind::ChipDumping => shown.sort_by_key(|duel| Reverse((rough_chips(duel), duel.hand))),
            Kind::SoftPlay => shown.sort_by_key(|duel| (duel.street, Reverse(duel.hand))),
        }
        let examples = shown.iter().take(EXAMPLES).map(|duel| duel.hand).collect();
        Suspicion { kind: sign.kind(), text, value, usual, hands: trials as u64, chance, examples }
    }

    fn pair(&self, pair: [u32; 2], found: Vec<(Test, Suspicion)>) -> SuspiciousPair {
        let mut suspicions: Vec<_> = found.into_iter().map(|(_, suspicion)| suspicion).collect();
        suspicions.sort_by(|one, other| one.chance.total_cmp(&other.chance));
        let strongest = suspicions.remove(0);
        let other_kind = suspicions.into_iter().find(|suspicion| suspicion.kind != strongest.kind);
        let Totals { hands, lost } = self.totals[&pair];
        let loser = usize::from(lost[1] > lost[0]);
        let [player, other] = [loser, 1 - loser].map(|side| self.ids[pair[side] as usize].clone());
        let suspicions = std::iter::once(strongest).chain(other_kind).collect();
        SuspiciousPair { player, other, hands, lost: lost[loser], won: lost[1 - loser], suspicions }
    }
}

fn power_of_ten(magnitude: u8) -> u128 {
    10_u128.pow(magnitude.into())
}
