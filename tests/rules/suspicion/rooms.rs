//! Runs the detector of suspicious pairs on simulated rooms. The `cheaters` benchmark also uses this module.

use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::suspicion::{Detector, Kind, Verdict};
use support::room::{Plan, Relationship};

pub const CHEATERS: [(Relationship, Kind); 3] = [
    (Relationship::DumpByFolding, Kind::ChipDumping),
    (Relationship::DumpByCalling, Kind::ChipDumping),
    (Relationship::SoftPlay, Kind::SoftPlay),
];

/// Returns a room with ten pairs of each `Relationship`. If `cheating` is 0, all pairs are honest friends.
pub fn room(seed: u64, shared_hands: usize, cheating: f64) -> Plan {
    let bonds = [
        Relationship::DumpByFolding,
        Relationship::DumpByCalling,
        Relationship::SoftPlay,
        Relationship::Friends,
        Relationship::UnequalFriends,
    ];
    Plan { seed, players: 200, hands: 100_000, pairs: bonds.repeat(10), shared_hands, cheating }
}

pub fn facts(plan: &Plan) -> impl Iterator<Item = Facts> {
    plan.simulate_hands().map(|(hand, events)| Facts::from_hand(&hand, &events))
}

/// Runs the detector on `hands`, using each hand's index as its ID.
pub fn examine(hands: impl IntoIterator<Item = Facts>) -> Verdict {
    let mut detector = Detector::default();
    for (index, facts) in (0_u128..).zip(hands) {
        detector.add_hand(HandId(index.to_be_bytes()), &facts);
    }
    detector.into_verdict()
}

#[derive(Default, Debug)]
pub struct Score {
    /// For each entry of [`CHEATERS`], the number of pairs that were flagged for the right kind of cheating.
    pub found: [usize; 3],
    /// The number of honest pairs that were flagged.
    pub honest: usize,
}

/// Runs the detector on each room, and adds up the scores.
pub fn score(plans: impl IntoIterator<Item = Plan>) -> Score {
    let mut score = Score::default();
    for plan in plans {
        for pair in examine(facts(&plan)).pairs {
            let bond = plan.relationship(&pair.player, &pair.other).filter(|_| plan.cheating > 0.0);
            let has = |kind| pair.suspicions.iter().any(|suspicion| suspicion.kind == kind);
            match CHEATERS.iter().position(|cheater| Some(cheater.0) == bond) {
                Some(index) => score.found[index] += usize::from(has(CHEATERS[index].1)),
                None => score.honest += 1,
            }
        }
    }
    score
}
