//! A simulated player's rough estimate of the odds of winning. It ignores suits and dead cards.

use std::sync::LazyLock;

use crate::engine::{CardSet, Street};

const RANKS: u8 = 13;
const RANK_SETS: usize = 1 << RANKS;
/// A simulated player assumes that an opponent's first two cards are no higher than this rank.
const PLAYABLE_RANKS: u8 = 10;

/// The mean score at the showdown for each set of ranks. Lower is better.
struct Scores {
    /// The scores for a player whose cards are all known.
    known: Vec<f64>,
    /// The scores for a player who also has two unknown down cards, which are assumed to be within `PLAYABLE_RANKS`.
    guessed: Vec<f64>,
}

/// The score tables, indexed by the number of cards still to be dealt.
static SCORES: LazyLock<Vec<Scores>> = LazyLock::new(|| {
    let known = std::iter::successors(Some((0..RANK_SETS).map(score_ranks).collect::<Vec<_>>()), |s| {
        Some(scores_before_draw(s, RANKS))
    });
    known
        .take(5)
        .map(|known| Scores {
            guessed: scores_before_draw(&scores_before_draw(&known, PLAYABLE_RANKS), PLAYABLE_RANKS),
            known,
        })
        .collect()
});

/// Scores a set of ranks, mainly by the highest of its five lowest ranks. If the set has fewer than five ranks, each
/// missing one counts as worse than a king.
fn score_ranks(ranks: usize) -> f64 {
    let lowest = (0..RANKS).filter(|rank| ranks >> rank & 1 == 1).chain(RANKS..);
    lowest.zip([0.0, 0.01, 0.04, 0.15, 0.9]).map(|(rank, weight)| f64::from(rank) * weight).sum()
}

/// Computes the mean score of each set of ranks before one more card is drawn. The card comes from the lowest `ranks`
/// ranks, and `after` holds the scores after the draw.
fn scores_before_draw(after: &[f64], ranks: u8) -> Vec<f64> {
    let mean = |held: usize| {
        let left = |rank: u8| if held >> rank & 1 == 1 { 3.0 } else { 4.0 };
        (0..ranks).map(|rank| left(rank) * after[held | 1 << rank]).sum::<f64>() / (0..ranks).map(left).sum::<f64>()
    };
    (0..RANK_SETS).map(mean).collect()
}

/// Estimates the odds that a player who holds `own` loses to an opponent who shows `board`.
pub(super) fn odds_against_board(street: Street, own: CardSet, board: CardSet) -> f64 {
    let to_come = Street::Seventh as usize - street as usize;
    let own = SCORES[to_come].known[usize::from(own.ranks())];
    let other = SCORES[to_come.max(1)].guessed[usize::from(board.ranks())];
    ((own - other) / [1.0, 1.1, 1.3, 1.5, 1.6][to_come]).exp()
}
