//! Finds pairs of players who treat each other unlike everybody else, from public actions alone.
//!
//! `conduct` is what is stored of a hand, and `duel` its part between the last two players. `sign` says what is counted
//! in duels, `model` what count to expect, and `chance` how unlikely the real one is. `docs/audit/fraud.md`
//! has the method and its limits. After a change, update its table with
//! `cargo bench -p razz-dealer-bench --bench cheaters`.

mod chance;
mod conduct;
mod detector;
mod duel;
mod model;
mod sign;

use crate::ledger::HandId;
pub use conduct::observe;
pub use detector::Detector;

/// What the detector has found in a period.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Verdict {
    /// How many hands were examined.
    pub hands: u64,
    /// How many pairs met often enough to be tested.
    pub tested_pairs: u64,
    /// The most suspicious first.
    pub pairs: Vec<SuspiciousPair>,
}

/// Two players who treat each other unlike everybody else.
#[derive(Clone, PartialEq, Debug)]
pub struct SuspiciousPair {
    /// The one who lost more chips to the other.
    pub player: String,
    /// The other one.
    pub other: String,
    /// How many hands both were dealt into.
    pub hands: u64,
    /// The chips that went from `player` to `other`.
    pub lost: i64,
    /// The chips that went the other way.
    pub won: i64,
    /// At most one of each kind, the strongest first.
    pub suspicions: Vec<Suspicion>,
}

/// Something unusual about two players. A reason to look, never a proof.
#[derive(Clone, PartialEq, Debug)]
pub struct Suspicion {
    /// What it suggests.
    pub kind: Kind,
    /// The suspicion in words, with its numbers.
    pub text: String,
    /// The share of `hands` that show what the text says, from 0 to 1.
    pub value: f64,
    /// The share that their play against others predicts.
    pub usual: f64,
    /// How many hands it rests on.
    pub hands: u64,
    /// The estimated chance that any of the tested pairs looks this unusual if all are honest.
    pub chance: f64,
    /// The hands to look at first.
    pub examples: Vec<HandId>,
}

/// How players can help each other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// One loses to the other on purpose.
    ChipDumping,
    /// They bet less against each other than against others.
    SoftPlay,
}
