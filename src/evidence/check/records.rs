//! Checks 3 to 7 of `docs/audit/evidence-format.md`: the records are well formed, describe a finished hand, and prove
//! the cards that they reveal.

use std::sync::Arc;

use super::Failure;
use crate::engine::{Card, DeckOrigin, Event, Opening, Seat, SeatSet};
use crate::fairness::{HandRef, OpenedDeck, OpenedFrom, Root};
use crate::ledger::{HandId, Seq};
use crate::record::{HandRecord, HandStart};
use crate::replay::{HandCards, InvalidRecord, check_opening};

/// The decoded records of a finished hand, not yet checked against the rules.
pub(super) struct Records {
    pub(super) all: Vec<HandRecord>,
    pub(super) opening: Arc<Opening>,
    pub(super) start: HandStart,
    pub(super) cards: HandCards,
}

impl Records {
    pub(super) fn decode(hand: HandId, stored: &[Vec<u8>]) -> Result<Records, Failure> {
        let decode = |(seq, bytes): (u64, &Vec<u8>)| {
            HandRecord::decode(bytes).map_err(|why| Failure::BadRecord(InvalidRecord::unread(Seq(seq), &why)))
        };
        let all = (1..).zip(stored).map(decode).collect::<Result<Vec<HandRecord>, Failure>>()?;

        let (Some(Event::HandOpened(opening)), Some(start), Some(mut cards)) = all
            .first()
            .map_or((None, None, None), |first| (first.events.first(), first.start, HandCards::begin(hand, first)))
        else {
            return Err(Failure::BadRecord(InvalidRecord::new(Seq(1), &"it does not open the hand")));
        };
        check_opening(opening).map_err(|what| Failure::BadRecord(InvalidRecord::new(Seq(1), &what)))?;

        all[1..].iter().for_each(|record| cards.take(record));
        match all.last().and_then(|last| last.events.last()) {
            Some(Event::HandSettled { .. } | Event::HandVoided { .. }) => {
                Ok(Records { opening: Arc::clone(opening), start, cards, all })
            }
            _ => Err(Failure::NotEnded),
        }
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &Event> {
        self.all.iter().flat_map(|record| &record.events)
    }

    pub(super) fn revealed_cards(&self) -> impl Iterator<Item = (u8, Card)> {
        self.events().flat_map(Event::iter_revealed)
    }

    pub(super) fn seats_from_events(&self, seat_of: impl Fn(&Event) -> Option<Seat>) -> SeatSet {
        self.events().filter_map(seat_of).collect()
    }

    pub(super) const fn hand_ref(&self) -> HandRef {
        self.cards.of
    }

    pub(super) const fn root(&self) -> Root {
        Root(self.cards.bond.root)
    }

    /// Checks the proofs in the records, and returns the cards that they prove.
    pub(super) fn verify_proofs(&self) -> Result<Vec<(u8, Card)>, Failure> {
        self.check_proof_placement()?;
        let mut proved = Vec::new();
        let proof = self.cards.multiproof();
        // Only a hand that was voided during play may lack the proof, because the dealer can void a hand without the
        // deck's key.
        let is_played_out = |event: &Event| matches!(event, Event::PotAwarded(_) | Event::HandSettled { .. });
        if !proof.nodes.is_empty() || self.events().any(is_played_out) {
            proof.verify(self.hand_ref(), self.root()).map_err(Failure::proof_error_mapper("the revealed cards"))?;
            proved.extend(self.revealed_cards());
        }
        if let Some(deck) = self.cards.opened_deck() {
            proved.extend(self.verify_deck(&deck, "the deck in the records")?);
        }
        Ok(proved)
    }

    pub(super) fn verify_deck(&self, deck: &OpenedDeck, part: &str) -> Result<Vec<(u8, Card)>, Failure> {
        if matches!(deck.from, OpenedFrom::Script { .. }) != (self.cards.bond.origin == DeckOrigin::Scripted) {
            return Err(Failure::WrongDeckOrigin);
        }
        deck.verify(self.hand_ref(), self.root()).map_err(Failure::proof_error_mapper(part))?;
        Ok((0..).zip(deck.order.iter().copied()).collect())
    }

    /// Returns the index of the record in which play ends. Looking for an award is not enough, because without antes
    /// all but one player can fold and leave no pot to award.
    fn last_play_record_index(&self) -> Option<usize> {
        let mut folds = 0;
        self.all.iter().position(|record| {
            folds += record.events.iter().filter(|event| matches!(event, Event::Folded { .. })).count();
            let ends_play = |event: &Event| matches!(event, Event::PotAwarded(_) | Event::HandVoided { .. });
            folds + 1 == self.opening.dealt_in.len() || record.events.iter().any(ends_play)
        })
    }

    /// Checks that proofs appear only in the expected records. A proof anywhere else would go unverified, and could
    /// hide data.
    fn check_proof_placement(&self) -> Result<(), Failure> {
        let end = self.last_play_record_index();
        for (index, record) in self.all.iter().enumerate() {
            let misplaced = |what: &str| Err(Failure::MisplacedProof(InvalidRecord::new(Seq(index as u64 + 1), &what)));
            if !record.proof.nodes.is_empty() && end != Some(index) {
                return misplaced("it has a proof of the cards, but it does not end the play");
            }
            let settles = record.events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
            if record.proof.deck.is_some() && !(settles && self.opening.settings.open_decks) {
                return misplaced("it opens the deck, but it is no settlement at a table with open decks");
            }
        }
        Ok(())
    }
}
