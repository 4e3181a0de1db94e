//! Collects the card data in a hand's records: the seat that each card was dealt to, and the proof of all revealed
//! cards.

use super::InvalidRecord;
use crate::engine::{Card, CardSet, Deck, Event, Hand, Low, Opening, Player, Positions, RecordedDeck, Seat};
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

/// The known cards of a deck. No position has two cards, and no card is at two positions.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct KnownDeck([Option<Card>; Card::COUNT]);

/// The reason why a set of cards cannot come from one deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum CardConflict {
    #[error("position {0} has two different cards")]
    TwoCards(u8),
    #[error("positions {0} and {1} have the same card, so the dealer used an invalid deck")]
    TwoPositions(u8, u8),
}

impl KnownDeck {
    pub(crate) const UNKNOWN: KnownDeck = KnownDeck([None; Card::COUNT]);

    /// Builds a partial deck from cards and their positions. The same pair may appear more than once. Positions outside
    /// the deck are ignored.
    pub(crate) fn from_cards(cards: impl IntoIterator<Item = (u8, Card)>) -> Result<KnownDeck, CardConflict> {
        let mut known = KnownDeck::UNKNOWN;
        for (position, card) in cards {
            if known.0.get_mut(usize::from(position)).is_some_and(|slot| *slot.get_or_insert(card) != card) {
                return Err(CardConflict::TwoCards(position));
            }
        }
        let mut positions = [None; Card::COUNT];
        for (position, card) in known.cards() {
            if let Some(first) = positions[usize::from(card.index())].replace(position) {
                return Err(CardConflict::TwoPositions(first, position));
            }
        }
        Ok(known)
    }

    pub(crate) fn card(&self, position: u8) -> Option<Card> {
        self.0.get(usize::from(position)).copied().flatten()
    }

    pub(crate) fn cards(&self) -> impl Iterator<Item = (u8, Card)> {
        (0..).zip(self.0).filter_map(|(position, card)| Some((position, card?)))
    }

    /// Returns the cards whose position is unknown, sorted by rank.
    fn unseen_cards(&self) -> Vec<Card> {
        let seen: CardSet = self.cards().map(|(_, card)| card).collect();
        Card::all().filter(|&card| !seen.contains(card)).collect()
    }

    /// Returns an arbitrary complete deck that has the known cards in their positions.
    pub(super) fn arbitrary_deck(&self) -> Deck {
        let mut unseen = self.unseen_cards().into_iter();
        let order: Vec<Card> = self.0.iter().filter_map(|card| card.or_else(|| unseen.next())).collect();
        let Some(deck) = order.try_into().ok().and_then(Deck::new) else { unreachable!("no card is known twice") };
        deck
    }

    /// Like [`KnownDeck::arbitrary_deck`], but fills in the unknown down cards of `seat` to give it the worst possible
    /// hand.
    pub(super) fn worst_deck_for(&self, hand: &Hand, seat: Seat) -> Deck {
        let down = || hand.player(seat).into_iter().flat_map(Player::down);
        let hidden: Vec<u8> = down().filter(|&position| self.card(position).is_none()).collect();
        let held = down().filter_map(|position| self.card(position)).fold(hand.open_cards(seat), CardSet::with);
        let mut guessed = self.clone();
        let worst = worst_hand(held, &self.unseen_cards(), hidden.len());
        let added = Card::all().filter(|&card| worst.contains(card) && !held.contains(card));
        for (position, card) in hidden.into_iter().zip(added) {
            guessed.0[usize::from(position)] = Some(card);
        }
        guessed.arbitrary_deck()
    }
}

/// Returns the worst hand that can be made by adding `count` of the `unseen` cards to `held`. Suits do not matter, so
/// each rank is tried only once.
fn worst_hand(held: CardSet, unseen: &[Card], count: usize) -> CardSet {
    if count == 0 {
        return held;
    }
    let starts = 0..(unseen.len() + 1).saturating_sub(count);
    let first_of_rank = starts.filter(|&at| at == 0 || unseen[at - 1].rank() != unseen[at].rank());
    let hands = first_of_rank.map(|at| worst_hand(held.with(unseen[at]), &unseen[at + 1..], count - 1));
    hands.max_by_key(|&cards| Low::of(cards)).unwrap_or(held)
}
