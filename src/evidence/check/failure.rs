//! The ways in which evidence can fail verification.

use crate::engine::Seat;
use crate::fairness::{HandoverError, ProofError, Root};
use crate::replay::{CardConflict, RuleViolation, ViolationKind, Wrong};

/// The first check that an evidence file failed. The error message may quote text from the file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error("the signature of the checkpoint is false")]
    FalseSignature,
    #[error(
        "none of your keys has signed it, so nothing is proved. After a change of keys or a restore, you need the \
         house's older key too. If the house has never published the key {named}, the file is forged"
    )]
    OtherKey { named: String },
    #[error("the proof does not show these records in the log: the file was changed, or the stored records were")]
    NotInLog,
    #[error(transparent)]
    BadRecord(Wrong),
    #[error("the last record neither settles nor voids the hand")]
    NotEnded,
    #[error(transparent)]
    MisplacedProof(Wrong),
    #[error("{part}: {error}")]
    Proof { part: String, error: ProofError },
    #[error("the deck was not made as the first record says")]
    WrongDeckOrigin,
    #[error(transparent)]
    WrongCut(Wrong),
    #[error("record 1 is not what the house showed to your program: {0}. Keep this file and your receipts")]
    NotYourCut(String),
    #[error("the hand was dealt from the deck with root {signed}, not {given}")]
    OtherRoot { signed: Root, given: Root },
    #[error("{0} is for another hand or another root")]
    OtherHand(String),
    #[error("position {0} is in the deck, but it was never dealt")]
    NotDealt(u8),
    #[error("position {position} was due to seat {seat}, which is not the seat of the file's player")]
    WrongSeat { position: u8, seat: Seat },
    #[error("the sealed cards are not those that were due to seat {0}")]
    WrongSealedCards(Seat),
    #[error("the sealed cards: {0}")]
    Sealed(HandoverError),
    #[error(transparent)]
    Conflict(#[from] CardConflict),
    #[error(transparent)]
    Foul(#[from] RuleViolation),
    #[error(transparent)]
    WrongActor(Wrong),
    #[error("the house has signed two versions of {0}")]
    TwoVersions(String),
}

impl Failure {
    /// Returns the name of the failed check, which all verifier implementations share.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Failure::FalseSignature | Failure::OtherKey { .. } => "NOT_SIGNED",
            Failure::NotInLog => "NOT_IN_LOG",
            Failure::BadRecord(_) => "BAD_RECORD",
            Failure::NotEnded => "NOT_ENDED",
            Failure::MisplacedProof(_) => "MISPLACED_PROOF",
            Failure::Proof { error, .. } => error.name(),
            Failure::WrongDeckOrigin => "WRONG_DECK_ORIGIN",
            Failure::WrongCut(_) => "WRONG_CUT",
            Failure::NotYourCut(_) => "NOT_YOUR_CUT",
            Failure::OtherRoot { .. } => "ROOT_MISMATCH",
            Failure::OtherHand(_) => "OTHER_HAND",
            Failure::NotDealt(_) => "NOT_DEALT",
            Failure::WrongSeat { .. } | Failure::WrongSealedCards(_) => "WRONG_SEAT",
            Failure::Sealed(error) => error.name(),
            Failure::Conflict(CardConflict::TwoCards(_)) => "CARD_MISMATCH",
            Failure::Conflict(CardConflict::TwoPositions(..)) => "REPEATED_CARD",
            Failure::Foul(RuleViolation { kind: ViolationKind::Deal, .. }) => "WRONG_DEAL",
            Failure::Foul(RuleViolation { kind: ViolationKind::Payment, .. }) => "WRONG_PAYMENT",
            Failure::Foul(RuleViolation { kind: ViolationKind::Rules, .. }) => "AGAINST_RULES",
            Failure::WrongActor(_) => "WRONG_ACTOR",
            Failure::TwoVersions(_) => "TWO_VERSIONS",
        }
    }

    /// Whether the check failed because a newer version wrote a record. Such evidence is reported as unreadable rather
    /// than invalid.
    pub(crate) const fn is_newer_format(&self) -> bool {
        matches!(self, Failure::BadRecord(Wrong { newer: Some(_), .. }))
    }

    /// Returns a closure for `map_err` that attributes a proof error to `part` of the file.
    pub(super) fn proof_error_in(part: &str) -> impl FnOnce(ProofError) -> Failure {
        move |error| Failure::Proof { part: part.to_owned(), error }
    }
}
