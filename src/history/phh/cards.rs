//! Parses the cards in PHH actions.

use crate::engine::Card;

/// A card as written in an action. Its rank, its suit or both may be `?`.
#[derive(Clone, Copy, Debug)]
pub enum CardPattern {
    Known(Card),
    /// A completely unknown card, written `??`.
    Unknown,
    /// A card with an unknown suit, such as `K?`. Only the rank of the inner card is meaningful.
    RankOf(Card),
    /// A card with an unknown rank, such as `?s`. Only the suit of the inner card is meaningful.
    SuitOf(Card),
}

impl CardPattern {
    fn parse(name: &str) -> Option<CardPattern> {
        let with_ace_of_clubs = |letter| name.replace('?', letter).parse().ok();
        match name.as_bytes() {
            b"??" => Some(CardPattern::Unknown),
            [_, b'?'] => with_ace_of_clubs("c").map(CardPattern::RankOf),
            [b'?', _] => with_ace_of_clubs("A").map(CardPattern::SuitOf),
            _ => name.parse().ok().map(CardPattern::Known),
        }
    }

    pub const fn known_card(self) -> Option<Card> {
        if let CardPattern::Known(card) = self { Some(card) } else { None }
    }

    /// Whether `card` matches the known rank and suit.
    pub fn matches(self, card: Card) -> bool {
        match self {
            CardPattern::Known(known) => known == card,
            CardPattern::Unknown => true,
            CardPattern::RankOf(other) => other.rank() == card.rank(),
            CardPattern::SuitOf(other) => other.suit() == card.suit(),
        }
    }
}

/// Parses cards such as `6dKd??`. On failure, returns the text that is not a card.
pub fn parse_cards(mut cards: &str) -> Result<Vec<CardPattern>, &str> {
    let mut read = Vec::new();
    while !cards.is_empty() {
        let name;
        (name, cards) = cards.split_at(cards.char_indices().nth(2).map_or(cards.len(), |(end, _)| end));
        read.push(CardPattern::parse(name).ok_or(name)?);
    }
    Ok(read)
}
