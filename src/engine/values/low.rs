//! Evaluates ace-to-five low hands (R28), in which straights and flushes do not count and any pair is worse than no
//! pair.
//!
//! Most seven-card hands contain five distinct ranks, and are evaluated with a lookup table. Only the others are
//! computed at run time.

use std::sync::LazyLock;

use super::card::{Card, CardSet, Rank, Suit};

/// The value of a low hand of one to seven cards. If there are more than five cards, the best five count. The better
/// hand has the *lower* value. Two values are comparable only if both hands have the same number of cards, or both have
/// at least five.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Low(u32);

/// The category of a low hand (R28), ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum LowClass {
    /// No two cards have the same rank.
    Unpaired,
    /// One pair.
    OnePair,
    /// Two pair.
    TwoPair,
    /// Three of a kind.
    Trips,
    /// Three of a kind and a pair.
    FullHouse,
    /// Four of a kind.
    Quads,
}

/// The bit offset of the class within a `Low`. The bits below it hold five ranks of four bits each.
const CLASS_SHIFT: u32 = 20;

/// The value of every unpaired hand, indexed by the bitmask of its ranks. A value holds the five lowest ranks, with the
/// highest of them in the most significant bits.
static UNPAIRED: [u32; 1 << 13] = unpaired_lookup_table();

#[expect(clippy::large_stack_arrays, reason = "the table is built at compile time, never on a stack")]
const fn unpaired_lookup_table() -> [u32; 1 << 13] {
    let mut table = [0; 1 << 13];
    let mut ranks = 0;
    while ranks < table.len() {
        let mut value = 0;
        let mut taken = 0;
        let mut rank = 0;
        // Start with the lowest rank, so that the highest ends up in the most significant bits.
        while rank < 13 && taken < 5 {
            if ranks & (1 << rank) != 0 {
                value |= (rank + 1) << (4 * taken);
                taken += 1;
            }
            rank += 1;
        }

        table[ranks] = value;
        ranks += 1;
    }
    table
}

/// Every low of five cards, from best to worst.
static IN_ORDER: LazyLock<Vec<Low>> = LazyLock::new(|| {
    let mut lows = Vec::new();
    add_lows(&mut lows, &mut Vec::new(), 0);
    lows.sort_unstable();
    lows
});

/// Adds the low of each way to fill up `cards` to five with ranks from the index `lowest` on. Suits do not matter.
fn add_lows(lows: &mut Vec<Low>, cards: &mut Vec<Card>, lowest: u8) {
    if cards.len() == 5 {
        return lows.push(Low::of(cards.iter().copied().collect()));
    }
    let Some(rank) = Rank::new(lowest) else { return };

    let before = cards.len();
    for suit in Suit::ALL.into_iter().take(5 - before) {
        cards.push(Card::new(rank, suit));
        add_lows(lows, cards, lowest + 1);
    }
    cards.truncate(before);
    add_lows(lows, cards, lowest + 1);
}

impl Low {
    /// Evaluates `cards` as a low hand.
    pub fn of(cards: CardSet) -> Low {
        let ranks = cards.ranks();
        let different = ranks.count_ones();
        if different >= 5 || different == cards.len() {
            return Low(UNPAIRED[usize::from(ranks)]);
        }
        Low::evaluate_paired(cards)
    }

    #[cold]
    fn evaluate_paired(cards: CardSet) -> Low {
        let used_by_rank = Low::choose_paired_cards(cards);

        // Pack the ranks into four bits each, in the order of comparison: larger groups first, then higher ranks.
        let mut packed_ranks = 0;
        for copies in [4, 3, 2, 1] {
            for rank in (0..13u8).rev().filter(|&rank| used_by_rank[usize::from(rank)] == copies) {
                packed_ranks = packed_ranks << 4 | u32::from(rank + 1);
            }
        }

        let groups_of = |copies: u8| used_by_rank.iter().map(|&count| u8::from(count == copies)).sum::<u8>();
        let class = match (groups_of(4), groups_of(3), groups_of(2)) {
            (1, _, _) => LowClass::Quads,
            (_, 1, 1) => LowClass::FullHouse,
            (_, 1, _) => LowClass::Trips,
            (_, _, 2) => LowClass::TwoPair,
            _ => LowClass::OnePair,
        };
        Low((class as u32) << CLASS_SHIFT | packed_ranks)
    }

    /// Returns how many cards of each rank the best low of a paired hand uses.
    fn choose_paired_cards(cards: CardSet) -> [u8; 13] {
        let mut held_by_rank = [0u8; 13];
        for suit in Suit::ALL {
            for (rank, count) in held_by_rank.iter_mut().enumerate() {
                *count += u8::from(cards.ranks_of(suit) & (1 << rank) != 0);
            }
        }

        // Take one card of each rank. Then fill up the hand with second copies, lowest rank first, followed by third
        // and fourth copies. This gives the best possible class, and the lowest ranks within it.
        let mut used_by_rank = held_by_rank.map(|count| count.min(1));
        let mut missing = cards.len().min(5) - cards.ranks().count_ones();
        for copies in 2..=4 {
            for (count, &held) in used_by_rank.iter_mut().zip(&held_by_rank) {
                if missing > 0 && held >= copies && *count == copies - 1 {
                    *count = copies;
                    missing -= 1;
                }
            }
        }
        used_by_rank
    }

    /// Returns the place of the best low in `cards` among all lows, from 1 for the best to 6,175. Returns `None` if
    /// there are fewer than five cards.
    #[doc(hidden)]
    pub fn rank_of(cards: CardSet) -> Option<u16> {
        let index = (cards.len() >= 5).then(|| IN_ORDER.binary_search(&Low::of(cards)))?.ok()?;
        u16::try_from(index + 1).ok()
    }

    /// Returns the category of the hand.
    pub const fn class(self) -> LowClass {
        match self.0 >> CLASS_SHIFT {
            0 => LowClass::Unpaired,
            1 => LowClass::OnePair,
            2 => LowClass::TwoPair,
            3 => LowClass::Trips,
            4 => LowClass::FullHouse,
            _ => LowClass::Quads,
        }
    }

    /// Returns the ranks in the order in which they are compared: one rank for each pair or larger group, followed by
    /// the unpaired ranks from highest to lowest.
    pub fn ranks(self) -> impl DoubleEndedIterator<Item = Rank> {
        let value = self.0;
        (0..5u32).rev().filter_map(move |place| {
            let nibble = (value >> (4 * place)) & 0xf;
            u8::try_from(nibble).ok()?.checked_sub(1).and_then(Rank::new)
        })
    }

    /// Returns the cards of `held` that form the best low, in the order of [`Low::ranks`]. Among cards of the same
    /// rank, those that come first in `held` are chosen, so a newly dealt card never replaces one of equal rank.
    pub(crate) fn best_cards(held: impl Iterator<Item = Card> + Clone) -> impl Iterator<Item = Card> {
        let low = Low::of(held.clone().collect());
        let group_sizes: &[usize] = match low.class() {
            LowClass::Unpaired => &[1, 1, 1, 1, 1],
            LowClass::OnePair => &[2, 1, 1, 1],
            LowClass::TwoPair => &[2, 2, 1],
            LowClass::Trips => &[3, 1, 1],
            LowClass::FullHouse => &[3, 2],
            LowClass::Quads => &[4, 1],
        };
        let groups = low.ranks().zip(group_sizes);
        groups.flat_map(move |(rank, &size)| held.clone().filter(move |card| card.rank() == rank).take(size))
    }
}

const fn word_and_plural_suffix(rank: Rank) -> (&'static str, &'static str) {
    // "Six" is the only rank that adds "es" in the plural.
    (rank.word(), if rank.index() == 5 { "es" } else { "s" })
}

fn join_rank_names(ranks: &[Rank]) -> String {
    ranks.iter().map(|rank| rank.word()).collect::<Vec<_>>().join("-")
}

/// Describes a low hand as a dealer would announce it (R33), such as `9-7-6-5-A (nine-seven low)` or
/// `pair of aces, ten-nine-eight`.
pub fn low_in_words(low: Low) -> String {
    let ranks: Vec<Rank> = low.ranks().collect();
    let plural_name = |rank: Rank| {
        let (word, ending) = word_and_plural_suffix(rank);
        format!("{word}{ending}")
    };
    let with_rest = |groups: String, rest: &[Rank]| {
        if rest.is_empty() { groups } else { format!("{groups}, {}", join_rank_names(rest)) }
    };

    match (low.class(), ranks.as_slice()) {
        (LowClass::Unpaired, all) => {
            let letters = all.iter().flat_map(|rank| ['-', rank.letter()]).skip(1).collect::<String>();
            match all {
                [first, second, _, _, _] => format!("{letters} ({}-{} low)", first.word(), second.word()),
                _ => letters,
            }
        }
        (LowClass::OnePair, [pair, rest @ ..]) => with_rest(format!("pair of {}", plural_name(*pair)), rest),
        (LowClass::TwoPair, [high, low, rest @ ..]) => {
            with_rest(format!("two pair, {} and {}", plural_name(*high), plural_name(*low)), rest)
        }
        (LowClass::Trips, [trips, rest @ ..]) => with_rest(format!("three {}", plural_name(*trips)), rest),
        (LowClass::FullHouse, [trips, pair, ..]) => {
            format!("full house, {} over {}", plural_name(*trips), plural_name(*pair))
        }
        (LowClass::Quads, [quads, rest @ ..]) => with_rest(format!("four {}", plural_name(*quads)), rest),
        // Unreachable, because `ranks` always contains the rank of each pair or larger group.
        (_, _) => String::new(),
    }
}
