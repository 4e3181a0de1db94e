//! Builds the deck of a scripted hand during the deal, because which seat gets which position depends on who is still
//! in. Cards that have been dealt keep their positions. Every command is decided twice: first to learn which positions
//! it deals, then with the script's cards in those positions.

use razz_dealer::internal::engine::{Card, CardSet, Deck, Event, PerSeat, Seat};

/// The cards that the script specifies, and the positions of the cards dealt so far.
#[derive(Clone)]
pub struct DeckBuilder {
    specified: PerSeat<Vec<Option<Card>>>,
    common: Option<Card>,
    placed: [Option<Card>; Card::COUNT],
    /// The number of cards dealt to each seat.
    held: PerSeat<usize>,
    dealt: usize,
    is_cut: bool,
}

impl DeckBuilder {
    pub fn new() -> DeckBuilder {
        DeckBuilder {
            specified: PerSeat::default(),
            common: None,
            placed: [None; Card::COUNT],
            held: PerSeat::default(),
            dealt: 0,
            is_cut: false,
        }
    }

    /// Returns a copy for the next hand, with the same specified cards and nothing dealt.
    pub fn for_next_hand(&self) -> DeckBuilder {
        DeckBuilder { specified: self.specified.clone(), common: self.common, ..DeckBuilder::new() }
    }

    pub fn set_cards(&mut self, seat: Seat, cards: Vec<Option<Card>>) -> Result<(), String> {
        if cards.len() > 7 {
            return Err(format!("seat {seat} gets 7 cards at most"));
        }
        self.specified[seat] = cards;
        self.check_no_duplicates()
    }

    pub fn set_common_card(&mut self, card: Card) -> Result<(), String> {
        self.common = Some(card);
        self.check_no_duplicates()
    }

    fn specified_cards(&self) -> impl Iterator<Item = Card> + '_ {
        self.specified.iter().flat_map(|(_, cards)| cards.iter().flatten().copied()).chain(self.common)
    }

    fn check_no_duplicates(&self) -> Result<(), String> {
        let mut seen = CardSet::EMPTY;
        let again = self.specified_cards().find(|&card| !seen.insert(card));
        again.map_or(Ok(()), |card| Err(format!("{card} is stated twice")))
    }

    /// Puts the script's cards into the positions that `events` deal. Where the script specifies no card, uses the
    /// highest free one: by rank, then spades, hearts, diamonds, clubs.
    pub fn place_cards(&mut self, events: &[Event]) -> Result<(), String> {
        for event in events {
            self.is_cut |= matches!(event, Event::DeckCut { .. });
            let (position, specified) = match event {
                Event::CardDealt { seat, position, .. } => {
                    let held = self.held[*seat];
                    self.held[*seat] += 1;
                    (*position, self.specified[*seat].get(held).copied().flatten())
                }
                Event::CommonCardDealt { position, .. } => (*position, self.common),
                _ => continue,
            };

            let place = usize::from(position);
            if self.placed[place].is_some() || !self.is_cut && place != self.dealt {
                return Err(format!("R3: card {position} of the deck is dealt, but card {} is next", self.dealt));
            }

            let card =
                specified.or_else(|| self.highest_free_card()).ok_or("all free cards are stated for other seats")?;
            if self.placed.contains(&Some(card)) {
                return Err(format!("R3: {card} is dealt twice"));
            }

            self.placed[place] = Some(card);
            self.dealt += 1;
        }
        Ok(())
    }

    fn highest_free_card(&self) -> Option<Card> {
        let specified: CardSet = self.specified_cards().collect();
        let mut cards: Vec<Card> = Card::all().collect();
        cards.reverse();
        cards.into_iter().find(|&card| !specified.contains(card) && !self.placed.contains(&Some(card)))
    }

    /// Returns a complete deck with the dealt cards in their positions.
    pub fn deck(&self) -> Deck {
        let mut rest = Card::all().filter(|&card| !self.placed.contains(&Some(card)));
        let order = self.placed.map(|card| card.or_else(|| rest.next()).expect("52 cards for 52 places"));
        Deck::new(order).expect("each card has one place")
    }

    /// Returns the number of cards dealt so far.
    pub const fn cards_dealt(&self) -> usize {
        self.dealt
    }
}
