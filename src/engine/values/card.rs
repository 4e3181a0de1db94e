//! Cards, sets of cards and decks. The ace is always low (R28), so it is the first rank.

use std::fmt::{self, Write as _};
use std::str::FromStr;

use zeroize::Zeroize;

/// A card's rank, in Razz order: the ace is lowest and the king is highest (R10, R28).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Rank(u8);

impl Rank {
    /// The ace, which is the lowest rank.
    pub const ACE: Rank = Rank(0);
    const LETTERS: [char; 13] = ['A', '2', '3', '4', '5', '6', '7', '8', '9', 'T', 'J', 'Q', 'K'];
    const WORDS: [&'static str; 13] =
        ["ace", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "jack", "queen", "king"];

    /// Returns the rank with this index, from 0 for the ace to 12 for the king, or `None` if it is out of range.
    pub const fn new(index: u8) -> Option<Rank> {
        if index < 13 { Some(Rank(index)) } else { None }
    }

    /// Returns the rank's index, from 0 for the ace to 12 for the king.
    pub const fn index(self) -> u8 {
        self.0
    }

    /// Returns the rank's symbol: `A`, `2` to `9`, `T`, `J`, `Q` or `K`.
    pub const fn letter(self) -> char {
        Self::LETTERS[self.0 as usize]
    }

    /// Returns the rank's English name in the singular, such as `ace` or `six`.
    pub const fn word(self) -> &'static str {
        Self::WORDS[self.0 as usize]
    }
}

/// A card's suit. Suits matter only for the bring-in (R11) and, under some house rules, for odd chips (R36).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Suit {
    /// Clubs, written `c`.
    Clubs,
    /// Diamonds, written `d`.
    Diamonds,
    /// Hearts, written `h`.
    Hearts,
    /// Spades, written `s`.
    Spades,
}

impl Suit {
    /// All four suits, in alphabetical order.
    pub const ALL: [Suit; 4] = [Suit::Clubs, Suit::Diamonds, Suit::Hearts, Suit::Spades];

    const fn letter(self) -> char {
        match self {
            Suit::Clubs => 'c',
            Suit::Diamonds => 'd',
            Suit::Hearts => 'h',
            Suit::Spades => 's',
        }
    }
}

/// One of the 52 cards (R1).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Card(u8);

impl Card {
    /// The number of cards in a deck, which has no jokers (R1).
    pub const COUNT: usize = 52;

    /// Returns the card with the given rank and suit.
    pub const fn new(rank: Rank, suit: Suit) -> Card {
        Card(rank.0 * 4 + suit as u8)
    }

    /// Returns the card with this index, or `None` if the index is above 51. Cards are ordered by rank, starting with
    /// the ace, and then by suit, starting with clubs.
    pub const fn from_index(index: u8) -> Option<Card> {
        if (index as usize) < Card::COUNT { Some(Card(index)) } else { None }
    }

    /// Returns the card's index, from 0 to 51. This is the inverse of [`Card::from_index`].
    pub const fn index(self) -> u8 {
        self.0
    }

    /// The card's rank.
    pub const fn rank(self) -> Rank {
        Rank(self.0 / 4)
    }

    /// The card's suit.
    pub const fn suit(self) -> Suit {
        Suit::ALL[(self.0 % 4) as usize]
    }

    /// Returns all 52 cards in index order.
    pub fn all() -> impl Iterator<Item = Card> {
        (0..52).map(Card)
    }

    /// Returns the same text as `to_string`, at a fraction of its cost. A response has dozens of cards.
    pub(crate) fn to_text(self) -> String {
        let mut text = String::with_capacity(2);
        text.push(self.rank().letter());
        text.push(self.suit().letter());
        text
    }
}

impl Zeroize for Card {
    fn zeroize(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Display for Card {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_char(self.rank().letter())?;
        f.write_char(self.suit().letter())
    }
}

impl fmt::Debug for Card {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Debug for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.letter())
    }
}

/// The error for a string that cannot be parsed as a card.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NotACard;

impl fmt::Display for NotACard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not a card: expected a rank (A23456789TJQK) and a suit (cdhs), as in Td")
    }
}

impl std::error::Error for NotACard {}

impl FromStr for Card {
    type Err = NotACard;

    fn from_str(text: &str) -> Result<Card, NotACard> {
        let mut letters = text.chars();
        let (Some(rank), Some(suit), None) = (letters.next(), letters.next(), letters.next()) else {
            return Err(NotACard);
        };
        let rank = Rank::LETTERS.iter().position(|&letter| letter == rank).ok_or(NotACard)?;
        let suit = Suit::ALL.into_iter().find(|candidate| candidate.letter() == suit).ok_or(NotACard)?;
        Ok(Card::new(Rank(u8::try_from(rank).map_err(|_| NotACard)?), suit))
    }
}

/// A set of cards, stored as a 64-bit mask with 16 bits for each suit.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct CardSet(u64);

impl CardSet {
    /// The empty set.
    pub const EMPTY: CardSet = CardSet(0);

    const fn card_bit(card: Card) -> u64 {
        1 << (card.suit() as u32 * 16 + card.rank().0 as u32)
    }

    /// Adds a card, and returns `false` if it was already in the set.
    pub const fn insert(&mut self, card: Card) -> bool {
        let bit = Self::card_bit(card);
        let new = self.0 & bit == 0;
        self.0 |= bit;
        new
    }

    /// Returns a copy of the set with `card` added.
    #[must_use]
    pub const fn with(self, card: Card) -> CardSet {
        CardSet(self.0 | Self::card_bit(card))
    }

    /// Whether the set contains `card`.
    pub const fn contains(self, card: Card) -> bool {
        self.0 & Self::card_bit(card) != 0
    }

    /// Returns the number of cards in the set.
    pub const fn len(self) -> u32 {
        self.0.count_ones()
    }

    /// Whether the set is empty.
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the ranks present in one suit, as a mask in which bit `n` is the rank with index `n`.
    pub const fn ranks_of(self, suit: Suit) -> u16 {
        lowest_suit_bits(self.0 >> (suit as u32 * 16))
    }

    /// Returns the ranks present in any suit, as a mask in which bit `n` is the rank with index `n`.
    pub const fn ranks(self) -> u16 {
        let halves = self.0 | self.0 >> 32;
        lowest_suit_bits(halves | halves >> 16)
    }
}

/// Extracts the lowest 13 bits, which hold the ranks of one suit.
const fn lowest_suit_bits(bits: u64) -> u16 {
    (bits & 0x1fff) as u16
}

impl FromIterator<Card> for CardSet {
    fn from_iter<I: IntoIterator<Item = Card>>(cards: I) -> CardSet {
        cards.into_iter().fold(CardSet::EMPTY, CardSet::with)
    }
}

impl fmt::Debug for CardSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(Card::all().filter(|&card| self.contains(card))).finish()
    }
}

/// The order of the 52 cards for one deal. The `Debug` output hides the cards, so that they cannot leak early (promise
/// 3 in `docs/guarantees.md`).
#[derive(Clone, PartialEq, Eq)]
pub struct Deck([Card; Card::COUNT]);

impl Deck {
    /// Creates a deck in the given order. Returns `None` unless each of the 52 cards appears exactly once (R3).
    pub fn new(order: [Card; Card::COUNT]) -> Option<Deck> {
        let all: CardSet = order.iter().copied().collect();
        (all.len() as usize == Card::COUNT).then_some(Deck(order))
    }

    /// Creates a deck that begins with the cards in `top`. The cards that `top` does not specify are used, lowest
    /// first, for each `None` entry and then for the rest of the deck. Returns `None` if a card appears twice, or if
    /// `top` has more than 52 entries.
    pub(crate) fn starting_with(top: &[Option<Card>]) -> Option<Deck> {
        let given: CardSet = top.iter().copied().flatten().collect();
        let mut others = Card::all().filter(|&card| !given.contains(card));
        let mut cards: Vec<Card> = top.iter().map(|card| card.or_else(|| others.next())).collect::<Option<_>>()?;
        cards.extend(others);
        Deck::new(cards.try_into().ok()?)
    }

    /// Returns the card at `position`, where 0 is the top card, or `None` if the position is out of range.
    pub fn card(&self, position: u8) -> Option<Card> {
        self.0.get(usize::from(position)).copied()
    }

    /// Returns all cards, indexed by position.
    pub const fn order(&self) -> &[Card; Card::COUNT] {
        &self.0
    }
}

/// Wipes the card order from memory.
impl Drop for Deck {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl fmt::Debug for Deck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Deck(hidden)")
    }
}
