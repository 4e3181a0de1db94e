//! Chooses cards for hands that reach the showdown without being shown. In PHH such a hand loses, but the engine
//! evaluates all hands (R31). The hand must therefore be given losing cards, which are taken from the cards that the
//! file never mentions.

use super::{Game, showdown_actions};
use crate::engine::{Card, CardSet, Deck, Low, PerSeat, Player, Rank, Seat, SeatSet};
use crate::history::phh::{LineResult, ParsedHand, Problem};

/// The maximum number of choices that the search tries. Eight players use the whole deck, so the search may have to
/// backtrack.
const MAX_STEPS: u32 = 20_000;

/// The number of cards of each rank, packed into four bits per rank. Suits do not matter for a low.
#[derive(Clone, Copy, Default)]
struct RankCounts(u64);

impl RankCounts {
    /// A mask of the highest bit of each four-bit count. A count is at most 4, so it never uses this bit.
    const SPARE_BITS: u64 = 0x8888_8888_8888_8888;

    const fn with_rank(self, rank: Rank) -> RankCounts {
        RankCounts(self.0 + (1 << (4 * rank.index())))
    }

    /// Subtracts `other`, or returns `None` if there are too few cards of some rank. A shortage is detected because the
    /// subtraction borrows from that rank's spare bit.
    fn checked_sub(self, other: RankCounts) -> Option<RankCounts> {
        let rest = (self.0 | RankCounts::SPARE_BITS) - other.0;
        (rest & RankCounts::SPARE_BITS == RankCounts::SPARE_BITS).then_some(RankCounts(rest & !RankCounts::SPARE_BITS))
    }
}

/// Returns a deck in which no unknown card decides a pot. No such deck exists if a player mucks a hand that cannot
/// lose. In that case, returns an arbitrary deck, and the comparison with the file reports the muck.
///
/// # Errors
/// If the file does not say who wins a pot.
pub(super) fn choose_hidden_cards(parsed: &ParsedHand, game: &Game, checks_order: bool) -> LineResult<Deck> {
    let mut showdown = Showdown::new(parsed, game, checks_order);
    let mut chosen = Vec::new();
    if let Some(seat) = showdown.find_winner_with_hidden_cards()? {
        // This player wins a pot because all opponents in it have mucked. Give the winner the best cards, so that it is
        // easiest to find losing cards for the opponents. The winner must still lose any pot that a known hand claims.
        let best = showdown.list_losing_rank_sets(seat).into_iter().min_by_key(|(_, low)| *low);
        let Some((ranks, low)) = best else { return Err(showdown.unknown_cards_error(seat)) };
        showdown.lows[seat] = Some(low);
        chosen.push((seat, ranks));
    }

    let Some(losers) = showdown.choose_losing_ranks(&chosen) else {
        // Some hidden hand may win. Unless all of them were mucked, the winner is therefore unknown.
        let not_mucked = parsed.hidden.iter().find(|(seat, _)| !showdown.muckers.contains(*seat));
        return match not_mucked {
            Some((_, unknown_cards_error)) => Err(unknown_cards_error.clone()),
            None => Ok(game.deck.clone()),
        };
    };

    chosen.extend(losers);
    Ok(showdown.deck_with_ranks(&chosen).unwrap_or_else(|| game.deck.clone()))
}

/// A seat, and the possible sets of ranks for its unknown cards. Each set is paired with the low that it would make.
type Choices = (Seat, Vec<(RankCounts, Low)>);

/// Picks one choice for each hand, so that the `free` cards suffice for all hands together. Uses backtracking, and
/// starts with the hand that has the fewest choices.
fn assign_ranks(hands: &[&Choices], free: RankCounts, steps: &mut u32) -> Option<Vec<(Seat, RankCounts)>> {
    let possible = |hand: &Choices| hand.1.iter().filter(|(ranks, _)| free.checked_sub(*ranks).is_some()).count();
    let Some((seat, choices)) = hands.iter().min_by_key(|hand| possible(hand)) else { return Some(Vec::new()) };
    let others: Vec<&Choices> = hands.iter().copied().filter(|hand| hand.0 != *seat).collect();
    for &(ranks, _) in choices {
        let Some(rest) = free.checked_sub(ranks) else { continue };
        *steps = steps.checked_sub(1)?;
        if let Some(mut found) = assign_ranks(&others, rest, steps) {
            found.push((*seat, ranks));
            return Some(found);
        }
    }
    None
}

struct Showdown<'a> {
    parsed: &'a ParsedHand,
    game: &'a Game,
    checks_order: bool,
    /// The seats in each contested pot.
    pots: Vec<SeatSet>,
    muckers: SeatSet,
    /// The low of each hand that is known and not mucked.
    lows: PerSeat<Option<Low>>,
    /// The cards that the file never mentions, from low to high.
    fillers: Vec<Card>,
}

impl<'a> Showdown<'a> {
    fn new(parsed: &'a ParsedHand, game: &'a Game, checks_order: bool) -> Showdown<'a> {
        let live = game.hand.live();
        let mucks = |seat: &Seat| showdown_actions(&parsed.recorded, *seat).any(|show| show.cards.is_none());
        let mut showdown = Showdown {
            parsed,
            game,
            checks_order,
            pots: game.hand.pots().iter().map(|pot| pot.seats).filter(|seats| seats.len() > 1).collect(),
            muckers: live.iter().filter(mucks).collect(),
            lows: PerSeat::default(),
            fillers: Card::all().filter(|&card| parsed.fillers.contains(card)).collect(),
        };

        for seat in live.iter().filter(|seat| !mucks(seat)) {
            let is_known = showdown.unknown_positions(seat).is_empty();
            showdown.lows[seat] = is_known.then(|| Low::of(showdown.known_cards(seat)));
        }
        showdown
    }

    fn unknown_positions(&self, seat: Seat) -> Vec<usize> {
        let down = self.game.hand.down_cards(seat, &self.game.deck).into_iter();
        down.filter(|&(_, card)| self.parsed.fillers.contains(card)).map(|(position, _)| position.into()).collect()
    }

    fn known_cards(&self, seat: Seat) -> CardSet {
        let hand = &self.game.hand;
        let down = hand.down_cards(seat, &self.game.deck).into_iter().map(|(_, card)| card);
        let board = hand.player(seat).into_iter().flat_map(Player::board);
        down.chain(board).chain(hand.common()).filter(|&card| !self.parsed.fillers.contains(card)).collect()
    }

    fn unknown_cards_error(&self, seat: Seat) -> (usize, Problem) {
        let hidden = &self.parsed.hidden;
        hidden.iter().find(|(other, _)| *other == seat).unwrap_or(&hidden[0]).1.clone()
    }

    /// Returns the player whose cards are unknown but who wins a pot because all opponents muck. There is at most one
    /// such player, because everyone in a side pot is also in all earlier pots.
    fn find_winner_with_hidden_cards(&self) -> LineResult<Option<Seat>> {
        let shows = |seat| showdown_actions(&self.parsed.recorded, seat).any(|show| show.cards.is_some());
        let mut winner = None;
        for pot in &self.pots {
            let claimants: SeatSet = pot.iter().filter(|&seat| !self.muckers.contains(seat)).collect();
            let Some(unseen) = claimants.iter().find(|&seat| self.lows[seat].is_none()) else { continue };
            if claimants.len() == 1 {
                winner = Some(unseen);
            } else if !claimants.iter().any(|seat| self.lows[seat].is_some() && shows(seat)) {
                return Err(self.unknown_cards_error(unseen));
            }
        }
        Ok(winner)
    }

    /// Shares the cards that the file never mentions, less those already `taken`, among the remaining hidden hands so
    /// that all of them lose. Returns `None` if the search finds no way to do so.
    fn choose_losing_ranks(&self, taken: &[(Seat, RankCounts)]) -> Option<Vec<(Seat, RankCounts)>> {
        let losers = self.parsed.hidden.iter().map(|(seat, _)| *seat).filter(|&seat| self.lows[seat].is_none());
        let choices: Vec<Choices> = losers.map(|seat| (seat, self.list_losing_rank_sets(seat))).collect();

        let unmentioned = self.fillers.iter().fold(RankCounts::default(), |ranks, card| ranks.with_rank(card.rank()));
        let free = taken.iter().try_fold(unmentioned, |free, (_, ranks)| free.checked_sub(*ranks))?;

        let mut steps_left = MAX_STEPS;
        assign_ranks(&choices.iter().collect::<Vec<_>>(), free, &mut steps_left)
    }

    /// Returns the low that the hand of `seat` must lose to. Any worse hand loses every pot that is claimed by a known
    /// hand. If the showdown order is checked, a player may muck only against hands that were shown earlier (R30).
    fn low_to_lose_to(&self, seat: Seat) -> Option<Low> {
        let earlier: SeatSet = self.game.hand.show_order().take_while(|&other| other != seat).collect();
        let follows_order = self.checks_order && self.muckers.contains(seat);
        let best = |pot: &SeatSet| {
            let known = || pot.iter().filter_map(|other| Some((other, self.lows[other]?)));
            let before = known().filter(|&(other, _)| follows_order && earlier.contains(other));
            before.map(|(_, low)| low).min().or_else(|| known().map(|(_, low)| low).min())
        };
        self.pots.iter().filter(|pot| pot.contains(seat)).filter_map(best).max()
    }

    /// Lists the sets of ranks that the unknown cards of `seat` can have for the hand to lose. Sets with low cards come
    /// first, because the other losing hands have the least need for low cards.
    fn list_losing_rank_sets(&self, seat: Seat) -> Vec<(RankCounts, Low)> {
        let bound = self.low_to_lose_to(seat);
        let mut choices = Vec::new();
        list_rank_choices(
            &self.fillers,
            self.unknown_positions(seat).len(),
            self.known_cards(seat),
            RankCounts(0),
            &mut choices,
        );
        choices.retain(|&(_, low)| bound.is_none_or(|bound| low > bound));
        choices
    }

    fn deck_with_ranks(&self, chosen: &[(Seat, RankCounts)]) -> Option<Deck> {
        let mut order = self.game.deck.order().map(|card| (!self.parsed.fillers.contains(card)).then_some(card));
        let mut free = self.fillers.clone();
        for &(seat, mut ranks) in chosen {
            for position in self.unknown_positions(seat) {
                let without = |card: &Card| ranks.checked_sub(RankCounts(0).with_rank(card.rank()));
                let (index, rest) = free.iter().enumerate().find_map(|(index, card)| Some((index, without(card)?)))?;
                (order[position], ranks) = (Some(free.remove(index)), rest);
            }
        }
        let cards: Vec<Card> = order.into_iter().filter_map(|card| card.or_else(|| free.pop())).collect();
        Deck::new(cards.try_into().ok()?)
    }
}

/// Lists each way to add `count` ranks from the `free` cards to `cards`. `added` holds the ranks chosen so far.
fn list_rank_choices(
    free: &[Card],
    count: usize,
    cards: CardSet,
    added: RankCounts,
    choices: &mut Vec<(RankCounts, Low)>,
) {
    if count == 0 {
        choices.push((added, Low::of(cards)));
        return;
    }
    for (index, &card) in free.iter().enumerate() {
        if index == 0 || free[index - 1].rank() != card.rank() {
            list_rank_choices(&free[index + 1..], count - 1, cards.with(card), added.with_rank(card.rank()), choices);
        }
    }
}
