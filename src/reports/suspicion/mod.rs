//! Finds pairs of players who play differently against each other than against everyone else. The detector uses only
//! public actions.
//!
//! `conduct` encodes the stored actions of a hand. `heads_up` extracts the heads-up spot, which is the part of the hand
//! in which only two players remain. `signal` defines the signals that are counted in those spots, and `model` predicts
//! the counts and computes how unlikely the actual ones are.
//!
//! `docs/audit/fraud.md` describes the limits. After changing the method, update the rates on that page with
//! `cargo bench -p razz-dealer-bench --bench cheaters`.

mod conduct;
mod detector;
mod heads_up;
mod model;
mod signal;

pub use conduct::encode_actions;
pub use detector::Detector;

use crate::ledger::HandId;

/// The detector's results for a period.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Verdict {
    /// How many hands were examined.
    pub hands: u64,
    /// The number of pairs that played heads-up often enough to be tested.
    pub tested_pairs: u64,
    /// The suspicious pairs, most suspicious first.
    pub pairs: Vec<SuspiciousPair>,
}

/// Two players who play differently against each other than against everyone else.
#[derive(Clone, PartialEq, Debug)]
pub struct SuspiciousPair {
    /// The ID of the pair's net loser, who lost at least as many chips to `other` as they won back.
    pub player: String,
    /// The ID of the other player.
    pub other: String,
    /// The number of hands that both players were dealt into.
    pub hands: u64,
    /// The chips that went from `player` to `other`.
    pub lost: i64,
    /// The chips that went from `other` to `player`.
    pub won: i64,
    /// The suspicions against the pair, strongest first, with at most one of each kind.
    pub suspicions: Vec<Suspicion>,
}

/// An unusual pattern in the play of two players. It is a reason to investigate, never proof of cheating.
#[derive(Clone, PartialEq, Debug)]
pub struct Suspicion {
    /// The kind of cheating that the pattern suggests.
    pub kind: Kind,
    /// A description of the pattern, including its numbers.
    pub text: String,
    /// The fraction of `hands` that show the pattern, from 0 to 1.
    pub value: f64,
    /// The fraction predicted from the two players' play against others.
    pub usual: f64,
    /// The number of hands on which the suspicion is based.
    pub hands: u64,
    /// The estimated probability that any tested pair would look this unusual if all pairs were honest.
    pub chance: f64,
    /// The hands to review first.
    pub examples: Vec<HandId>,
}

/// A kind of collusion between two players.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// One player deliberately loses to the other.
    ChipDumping,
    /// The players bet less against each other than against others.
    SoftPlay,
}

#[cfg(test)]
mod tests;
