//! Describes low hands in words, as a dealer would announce them (R33).

use super::card::Rank;
use super::low::{Low, LowClass};

const fn plural_parts(rank: Rank) -> (&'static str, &'static str) {
    // "Six" is the only rank that adds "es" in the plural.
    (rank.word(), if rank.index() == 5 { "es" } else { "s" })
}

fn join_rank_names(ranks: &[Rank]) -> String {
    ranks.iter().map(|rank| rank.word()).collect::<Vec<_>>().join("-")
}

/// Describes a low hand in words, such as `9-7-6-5-A (nine-seven low)` or `pair of aces, ten-nine-eight`.
pub fn low_in_words(low: Low) -> String {
    let ranks: Vec<Rank> = low.ranks().collect();
    let plural_name = |rank: Rank| {
        let (word, ending) = plural_parts(rank);
        format!("{word}{ending}")
    };
    let with_rest = |groups: String, rest: &[Rank]| {
        if rest.is_empty() { groups } else { format!("{groups}, {}", join_rank_names(rest)) }
    };
    match (low.class(), ranks.as_slice()) {
        (LowClass::Unpaired, all) => {
            let letters = all.iter().map(|rank| rank.letter().to_string()).collect::<Vec<_>>().join("-");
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
        // Unreachable, because every paired class includes the ranks of its groups.
        (_, _) => String::new(),
    }
}
