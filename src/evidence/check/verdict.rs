//! The ways in which evidence can fail verification, and the warnings about a proved hand.

use std::fmt;

use crate::engine::{Chips, DeckOrigin, Hand, Outcome, Seat};
use crate::fairness::{HandoverError, ProofError, Root};
use crate::ledger::Seq;
use crate::record::HandRecord;
use crate::replay::{
    CLOCK_SET_BACK, CardConflict, InvalidRecord, LatestTimestamp, PLAYER_CAME_BACK, RuleViolation, TimingAnomaly,
    ViolationKind, check_hand_actor,
};

/// The first check that an evidence file failed. The error message may quote text from the file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error("the checkpoint's signature is invalid")]
    FalseSignature,
    #[error(
        "none of your keys has signed the file's checkpoint, so nothing is proved. If the house has changed its keys \
         or restored a backup, you need its older or newer key too. If the house has never published the key {named}, \
         the file is forged"
    )]
    OtherKey { named: String },
    #[error("the proof that these records are in the log is invalid: the file or the stored records were changed")]
    NotInLog,
    #[error(transparent)]
    BadRecord(InvalidRecord),
    #[error("the hand is incomplete: its last record neither settles nor voids it")]
    NotEnded,
    #[error(transparent)]
    MisplacedProof(InvalidRecord),
    #[error("{part}: {error}")]
    Proof { part: String, error: ProofError },
    #[error("the opened deck and the first record disagree on whether the deck was shuffled or scripted")]
    WrongDeckOrigin,
    #[error(transparent)]
    WrongCut(InvalidRecord),
    #[error("record 1 is not what the house showed to your program: {0}. Keep this file and your receipts")]
    NotYourCut(String),
    #[error("the hand's signed deck root is {signed}, but you expected {given}")]
    OtherRoot { signed: Root, given: Root },
    #[error("{0} does not belong to this hand: it has a different hand ID or deck root")]
    OtherHand(String),
    #[error("the file claims the card at deck position {0}, but the records show that this card was never dealt")]
    NotDealt(u8),
    #[error("the file gives its player the card at deck position {position}, but that card was dealt to seat {seat}")]
    WrongSeat { position: u8, seat: Seat },
    #[error("the sealed cards are wrong: their deck positions differ from those dealt face down to seat {0}")]
    WrongSealedCards(Seat),
    #[error("the sealed cards cannot be opened: {0}")]
    Sealed(HandoverError),
    #[error(transparent)]
    Conflict(#[from] CardConflict),
    #[error(transparent)]
    RuleViolation(#[from] RuleViolation),
    #[error(transparent)]
    WrongActor(InvalidRecord),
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
            Failure::RuleViolation(RuleViolation { kind: ViolationKind::Deal, .. }) => "WRONG_DEAL",
            Failure::RuleViolation(RuleViolation { kind: ViolationKind::Payment, .. }) => "WRONG_PAYMENT",
            Failure::RuleViolation(RuleViolation { kind: ViolationKind::Rules, .. }) => "AGAINST_RULES",
            Failure::WrongActor(_) => "WRONG_ACTOR",
            Failure::TwoVersions(_) => "TWO_VERSIONS",
        }
    }

    /// Whether the check failed because a newer version wrote a record. Such evidence is reported as unreadable rather
    /// than invalid.
    pub(crate) const fn is_newer_format(&self) -> bool {
        matches!(self, Failure::BadRecord(InvalidRecord { newer: Some(_), .. }))
    }

    /// Returns a closure for `map_err` that attributes a proof error to `part` of the file.
    pub(super) fn proof_error_mapper(part: &str) -> impl FnOnce(ProofError) -> Failure {
        move |error| Failure::Proof { part: part.to_owned(), error }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Warning {
    ScriptedDeck,
    Mistimed(Seq, TimingAnomaly),
    /// The hand was voided after a pot was awarded. Lists the amount that each winner had won.
    VoidedWin(Vec<(Seat, Chips)>),
}

/// Checks who requested each record (check 12), and returns the warnings for the hand. The records must already have
/// passed `check_hand_follows_rules`.
pub(super) fn check_record_origins(records: &[HandRecord]) -> Result<Vec<Warning>, Failure> {
    let mut hand = Hand::default();
    let mut previous_at = None;
    let mut warnings = Vec::new();
    let mut timeline = LatestTimestamp::default();

    for (seq, record) in (1..).map(Seq).zip(records) {
        check_hand_actor(&hand, record).map_err(|why| Failure::WrongActor(InvalidRecord::new(seq, &why)))?;

        // The hand's records do not show whether a player was entitled to extra time for reconnecting.
        let extra_ms = 0;
        let mistimed = previous_at
            .and_then(|at| TimingAnomaly::detect_in_record(&hand, [records[0].origin.at, at], record, extra_ms));
        previous_at = Some(record.origin.at);
        let step_back = timeline.observe_timestamp(record.origin.at);
        if let Some(anomaly) = mistimed.or(step_back) {
            warnings.push(Warning::Mistimed(seq, anomaly));
        }

        for event in &record.events {
            hand.apply(event).map_err(|why| Failure::BadRecord(InvalidRecord::new(seq, &why)))?;
        }
    }

    if hand.opening().bond.origin == DeckOrigin::Scripted {
        warnings.insert(0, Warning::ScriptedDeck);
    }
    if matches!(hand.outcome(), Some(Outcome::Voided(_))) && !hand.awards().is_empty() {
        warnings.push(voided_win_warning(&hand));
    }
    Ok(warnings)
}

/// Returns the warning that lists how much each seat had been awarded before the hand was voided.
fn voided_win_warning(hand: &Hand) -> Warning {
    let shares = |seat| hand.awards().iter().flat_map(|award| &award.shares).filter(move |share| share.0 == seat);
    let winners = Seat::all().filter(|seat| shares(*seat).next().is_some());
    Warning::VoidedWin(winners.map(|seat| (seat, shares(seat).map(|(_, chips)| *chips).sum())).collect())
}

impl Warning {
    /// Returns the name of the warning, which all verifier implementations share.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Warning::ScriptedDeck => "scripted deck",
            Warning::Mistimed(_, mistimed) => mistimed.name(),
            Warning::VoidedWin(_) => "voided after the win",
        }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: ", self.name())?;
        match self {
            Warning::ScriptedDeck => {
                f.write_str("the deck was not random: the house chose its order. Only a test or a demo should do that.")
            }
            Warning::Mistimed(Seq(seq), mistimed @ TimingAnomaly::TimeOut { .. }) => {
                write!(
                    f,
                    "record {seq}: {mistimed}. {PLAYER_CAME_BACK}. `reconcile` checks whether the player was away."
                )
            }
            Warning::Mistimed(Seq(seq), mistimed) => write!(f, "record {seq}: {mistimed}. {CLOCK_SET_BACK}."),
            Warning::VoidedWin(winners) => {
                let won: Vec<String> = winners.iter().map(|(seat, won)| format!("seat {seat} had won {won}")).collect();
                write!(f, "{}, and nothing was paid. An operator may void a hand until it is settled.", won.join(", "))
            }
        }
    }
}
