//! Warnings about a proved hand: facts that may indicate fraud, but may also have an innocent cause.

use std::fmt;

use super::Failure;
use crate::engine::{Chips, DeckOrigin, Hand, Outcome, Seat};
use crate::ledger::Seq;
use crate::record::HandRecord;
use crate::replay::{
    CLOCK_SET_BACK, InvalidRecord, LatestTimestamp, PLAYER_CAME_BACK, TimingAnomaly, check_hand_actor,
};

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
