//! What the records of a hand say about its cards: where each was dealt, and the proof of all that were revealed.

use super::Wrong;
use crate::engine::{DeckBond, Event, Opening, Positions, Seat};
use crate::fairness::{
    HandRef, Multiproof, Node, OpenedDeck, OpenedFrom, ProofError, Revealed, Root, SaltsKey, Seed, order,
};
use crate::ledger::HandId;
use crate::record::{HandRecord, OpenDeck, Sealed};

/// The cards of a hand, as far as its records reveal them.
#[derive(Clone, Debug)]
pub struct HandCards {
    /// The hand that the commitment is for.
    pub of: HandRef,
    /// The commitment to the deck.
    pub bond: DeckBond,
    /// Which seat each position was dealt to, in the order dealt.
    dealt: Vec<(u8, Seat)>,
    shown: Vec<Revealed>,
    nodes: Vec<Node>,
    deck: Option<OpenDeck>,
    /// The order of dealing, if the deck was cut.
    pub(crate) positions: Option<Positions>,
}

impl HandCards {
    /// From the records of one hand, the first one first.
    ///
    /// # Errors
    /// [`Wrong`] if one cannot be read, or the first one opens no hand.
    pub fn of(hand: HandId, records: &[Sealed]) -> Result<HandCards, Wrong> {
        let mut cards: Option<HandCards> = None;
        for sealed in records {
            let record = HandRecord::decode(&sealed.bytes).map_err(|why| Wrong::unread(sealed.seq, &why))?;
            match &mut cards {
                Some(cards) => cards.take(&record),
                None => cards = HandCards::begin(hand, &record),
            }
        }
        cards.ok_or_else(|| Wrong::new(crate::ledger::Seq(1), &"the hand is not opened"))
    }

    /// From the first record of a hand. `None` if it opens no hand.
    pub fn begin(hand: HandId, record: &HandRecord) -> Option<HandCards> {
        let Some(Event::HandOpened(opening)) = record.events.first() else { return None };
        let mut cards = HandCards::before_the_first(hand, opening);
        cards.take(record);
        Some(cards)
    }

    /// Adds one more record.
    pub fn take(&mut self, record: &HandRecord) {
        for event in &record.events {
            match event {
                Event::CardDealt { seat, position, .. } => self.dealt.push((*position, *seat)),
                Event::DeckCut { positions } => self.positions = Some(positions.clone()),
                _ => {}
            }
        }
        let shown = record.revealed().into_iter().zip(&record.proof.salts);
        self.shown.extend(shown.map(|((position, card), &salt)| Revealed { position, card, salt }));
        self.nodes.extend(&record.proof.nodes);
        if let Some(deck) = &record.proof.deck {
            self.deck = Some(deck.clone());
        }
    }

    fn before_the_first(hand: HandId, opening: &Opening) -> HandCards {
        HandCards {
            of: HandRef(hand.0),
            bond: opening.bond,
            dealt: Vec::new(),
            shown: Vec::new(),
            nodes: Vec::new(),
            deck: None,
            positions: None,
        }
    }

    /// The seat that a position was dealt to; `None` for the common card and for what was never dealt.
    pub fn seat_of(&self, position: u8) -> Option<Seat> {
        self.dealt.iter().find(|(dealt, _)| *dealt == position).map(|(_, seat)| *seat)
    }

    /// Whether any card was dealt.
    pub(crate) const fn has_cards(&self) -> bool {
        !self.dealt.is_empty()
    }

    /// Whether the card at a position was revealed.
    pub fn is_open(&self, position: u8) -> bool {
        self.shown.iter().any(|shown| shown.position == position)
    }

    /// The proof of all revealed cards. `None` until the play is over, and if a hand was voided without its key.
    pub fn proof(&self) -> Option<Multiproof> {
        (!self.nodes.is_empty()).then(|| self.multiproof())
    }

    /// All revealed cards, with the nodes that the records have, if any.
    pub(crate) fn multiproof(&self) -> Multiproof {
        let mut cards = self.shown.clone();
        cards.sort_unstable_by_key(|shown| shown.position);
        Multiproof { cards, nodes: self.nodes.clone() }
    }

    /// The whole deck, if the settlement has opened it to everybody.
    pub fn opened_deck(&self) -> Option<OpenedDeck> {
        self.deck.as_ref().map(opened)
    }

    /// Checks what this record proves: all revealed cards, and a deck that was opened to everybody. The record must
    /// have been taken before.
    ///
    /// # Errors
    /// [`ProofError`] if it does not match the root that was recorded before the first card.
    pub fn verify(&self, record: &HandRecord) -> Result<(), ProofError> {
        let root = Root(self.bond.root);
        if let Some(proof) = self.proof().filter(|_| !record.proof.nodes.is_empty()) {
            proof.verify(self.of, root)?;
        }
        match &record.proof.deck {
            Some(deck) => opened(deck).verify(self.of, root),
            None => Ok(()),
        }
    }
}

fn opened(deck: &OpenDeck) -> OpenedDeck {
    match deck {
        OpenDeck::Seed(seed) => {
            let seed = Seed::new(*seed);
            OpenedDeck { order: order(&seed).order().to_vec(), from: OpenedFrom::Seed(seed) }
        }
        OpenDeck::Script { order, salts_key } => {
            OpenedDeck { order: order.clone(), from: OpenedFrom::Script { salts: SaltsKey::new(*salts_key) } }
        }
    }
}
