//! Collects the card data in a hand's records: the seat that each card was dealt to, and the proof of all revealed
//! cards.

use super::InvalidRecord;
use crate::engine::{Event, Opening, Positions, RecordedDeck, Seat};
use crate::fairness::{
    HandRef, Multiproof, Node, OpenedDeck, OpenedFrom, ProofError, Revealed, Root, SaltsKey, Seed, order,
};
use crate::ledger::HandId;
use crate::record::{ChainedRecord, HandRecord, OpenDeck};

/// The cards of a hand, as far as its records reveal them.
#[derive(Clone, Debug)]
pub struct HandCards {
    /// The hand to which the deck commitment belongs.
    pub of: HandRef,
    /// The commitment to the deck.
    pub bond: RecordedDeck,
    /// Each dealt position with the seat that received it, in dealing order.
    dealt: Vec<(u8, Seat)>,
    shown: Vec<Revealed>,
    nodes: Vec<Node>,
    deck: Option<OpenDeck>,
    /// The order of dealing, if the deck was cut.
    pub(crate) positions: Option<Positions>,
}

impl HandCards {
    /// Collects the cards from all records of one hand, which must be in order.
    ///
    /// # Errors
    /// [`InvalidRecord`] if a record cannot be decoded, or no record opens the hand.
    pub fn of(hand: HandId, records: &[ChainedRecord]) -> Result<HandCards, InvalidRecord> {
        let mut cards: Option<HandCards> = None;
        for sealed in records {
            let record = HandRecord::decode(&sealed.bytes).map_err(|why| InvalidRecord::unread(sealed.seq, &why))?;
            match &mut cards {
                Some(cards) => cards.take(&record),
                None => cards = HandCards::begin(hand, &record),
            }
        }
        cards.ok_or_else(|| InvalidRecord::new(crate::ledger::Seq(1), &"the hand is not opened"))
    }

    /// Collects the cards from a hand's first record. Returns `None` if the record does not open a hand.
    pub fn begin(hand: HandId, record: &HandRecord) -> Option<HandCards> {
        let Some(Event::HandOpened(opening)) = record.events.first() else { return None };
        let mut cards = HandCards::empty(hand, opening);
        cards.take(record);
        Some(cards)
    }

    /// Adds the cards and proof data of the hand's next record.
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

    fn empty(hand: HandId, opening: &Opening) -> HandCards {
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

    /// Returns the seat that a deck position was dealt to, or `None` for the common card and for undealt positions.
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

    /// Returns the proof of all revealed cards. Returns `None` if play has not ended, or if the hand was voided while
    /// the key to its deck was unavailable.
    pub fn proof(&self) -> Option<Multiproof> {
        (!self.nodes.is_empty()).then(|| self.multiproof())
    }

    /// Returns all revealed cards, with any proof nodes that the records contain.
    pub(crate) fn multiproof(&self) -> Multiproof {
        let mut cards = self.shown.clone();
        cards.sort_unstable_by_key(|shown| shown.position);
        Multiproof { cards, nodes: self.nodes.clone() }
    }

    /// Returns the whole deck, if the settlement made it public.
    pub fn opened_deck(&self) -> Option<OpenedDeck> {
        self.deck.as_ref().map(expand_open_deck)
    }

    /// Verifies the proofs in `record`: the proof of all revealed cards, and the whole deck if it was made public. The
    /// record must already have been added with `take`.
    ///
    /// # Errors
    /// [`ProofError`] if a proof does not match the root that was recorded before the first card was dealt.
    pub fn verify(&self, record: &HandRecord) -> Result<(), ProofError> {
        let root = Root(self.bond.root);
        if let Some(proof) = self.proof().filter(|_| !record.proof.nodes.is_empty()) {
            proof.verify(self.of, root)?;
        }
        match &record.proof.deck {
            Some(deck) => expand_open_deck(deck).verify(self.of, root),
            None => Ok(()),
        }
    }
}

fn expand_open_deck(deck: &OpenDeck) -> OpenedDeck {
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
