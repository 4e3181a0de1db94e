//! Builds the main pot and side pots, allocates the rake, and splits each pot between its winners (R34 to R37).

use std::cmp::Reverse;

use super::rules::{OddChip, SuitOrder};
use super::values::card::{Card, CardSet, Rank, Suit};
use super::values::chips::Chips;
use super::values::low::Low;
use super::values::seat::{PerSeat, Seat, SeatSet};

/// The main pot or a side pot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Pot {
    /// The total in the pot, including the chips of folded players.
    pub amount: Chips,
    /// The live players who can win the pot.
    pub seats: SeatSet,
}

/// Returns each player's contribution to each pot, starting with the main pot (R34).
///
/// There is one pot for each distinct total that a *live* player has put in. The chips of folded players stay in the
/// pots to which they contributed. Uncalled chips must already have been returned (R21).
pub fn parts(put_in: &PerSeat<Chips>, live: SeatSet) -> Vec<PerSeat<Chips>> {
    let mut parts: Vec<PerSeat<Chips>> = Vec::with_capacity(2);
    let mut floor = Chips::ZERO;
    while let Some(ceiling) = live.iter().map(|seat| put_in[seat]).filter(|&amount| amount > floor).min() {
        parts.push(PerSeat::from_fn(|seat| put_in[seat].min(ceiling).less(floor)));
        floor = ceiling;
    }
    if let Some(last) = parts.last_mut() {
        // Folded players may have put in more than any live player. Add that excess to the last pot.
        for (seat, part) in last.iter_mut() {
            *part += put_in[seat].less(floor);
        }
    }
    parts
}

/// Builds the pots from the players' contributions: the main pot first, then the side pots (R34).
pub fn layers(put_in: &PerSeat<Chips>, live: SeatSet) -> Vec<Pot> {
    let pot = |parts: PerSeat<Chips>| Pot {
        amount: parts.iter().map(|(_, &part)| part).sum(),
        seats: live.iter().filter(|&seat| !parts[seat].is_zero()).collect(),
    };
    parts(put_in, live).into_iter().map(pot).collect()
}

/// Returns the seat with the highest wager and the uncalled part of that wager, which must be given back (R21).
pub fn unmatched(wagers: &PerSeat<Chips>) -> Option<(Seat, Chips)> {
    let (seat, &highest) = wagers.iter().max_by_key(|&(_, &amount)| amount)?;
    let matched = wagers.iter().filter(|&(other, _)| other != seat).map(|(_, &amount)| amount).max()?;
    let excess = highest.less(matched);
    (!excess.is_zero()).then_some((seat, excess))
}

/// Divides the rake between the pots in proportion to their size, rounding down. Leftover chips are taken one per pot,
/// starting with the main pot (R37).
pub fn share_rake(pots: &[Pot], rake: Chips) -> Vec<Chips> {
    let called: Chips = pots.iter().map(|pot| pot.amount).sum();
    let mut parts: Vec<Chips> = pots.iter().map(|pot| pot.amount.share(rake, called)).collect();
    let mut left = rake - parts.iter().copied().sum();
    // Rounding loses less than one chip per pot, so a single pass distributes the remainder.
    for part in &mut parts {
        if !left.is_zero() {
            *part += Chips::ONE;
            left -= Chips::ONE;
        }
    }
    parts
}

/// Attributes a pot's rake to the players in proportion to their contributions, rounding down. The players with the
/// largest remainders are each assigned one of the leftover chips (R37).
///
/// Players with equal remainders take turns at coming first, based on the hand number. The rotation skips all other
/// seats. If it covered all eight, a player who sits after an empty seat would come first more often.
pub(super) fn apportion_rake(rake: Chips, put_in: &PerSeat<Chips>, hand: u64) -> PerSeat<Chips> {
    let pot: Chips = put_in.iter().map(|(_, &chips)| chips).sum();
    let mut parts = PerSeat::from_fn(|seat| put_in[seat].share(rake, pot));
    let left = rake - parts.iter().map(|(_, &part)| part).sum();
    let product = |seat: Seat| i128::from(put_in[seat].units()) * i128::from(rake.units());
    let remainders = PerSeat::from_fn(|seat| product(seat).checked_rem(pot.units().into()).unwrap_or(0));
    let mut order: Vec<Seat> = Seat::all().filter(|&seat| remainders[seat] > 0).collect();
    order.sort_by_key(|&seat| Reverse(remainders[seat]));
    for equal in order.chunk_by_mut(|&one, &other| remainders[one] == remainders[other]) {
        let turn = hand.saturating_sub(1) % equal.len() as u64;
        equal.rotate_left(usize::try_from(turn).unwrap_or(0));
    }
    for (&seat, _) in order.iter().zip(0..left.units()) {
        parts[seat] += Chips::ONE;
    }
    parts
}

/// Attributes a pot's rake to the players in proportion to their contributions, rounding down, as rules revision 1
/// does. Leftover chips are assigned in seat order, one per player (R37).
pub fn rake_of_players(rake: Chips, put_in: &PerSeat<Chips>) -> PerSeat<Chips> {
    let pot: Chips = put_in.iter().map(|(_, &chips)| chips).sum();
    let mut parts = PerSeat::from_fn(|seat| put_in[seat].share(rake, pot));
    let mut left = rake - parts.iter().map(|(_, &part)| part).sum();
    for (seat, part) in parts.iter_mut() {
        if !left.is_zero() && !put_in[seat].is_zero() {
            *part += Chips::ONE;
            left -= Chips::ONE;
        }
    }
    parts
}

/// Returns the seats that hold the lowest hand (R31, R35).
pub fn lowest(hands: impl Iterator<Item = (Seat, Low)> + Clone) -> SeatSet {
    let Some(best) = hands.clone().map(|(_, low)| low).min() else { return SeatSet::EMPTY };
    hands.filter(|&(_, low)| low == best).map(|(seat, _)| seat).collect()
}

/// A winner of a pot, with the cards that the odd-chip rule compares.
pub struct Winner {
    /// The winner's seat.
    pub seat: Seat,
    /// All of the winner's cards, including the common card.
    pub cards: CardSet,
}

/// Splits `amount` evenly between the winners. Odd chips are given out one per winner, in the order that R36 defines.
/// Both `winners` and the result are in seat order.
pub fn split(amount: Chips, winners: &[Winner], odd_chip: OddChip, suits: SuitOrder) -> Vec<(Seat, Chips)> {
    let Some(count) = i64::try_from(winners.len()).ok().and_then(Chips::new) else { return Vec::new() };
    let each = amount.share(Chips::ONE, count);
    let mut odd = amount - each.times(count.units());
    let mut order: Vec<&Winner> = winners.iter().collect();
    if odd_chip == OddChip::HighCard && !odd.is_zero() {
        order.sort_by_cached_key(|winner| std::cmp::Reverse(odd_chip_sort_key(winner.cards, suits)));
    }
    let mut shares: Vec<(Seat, Chips)> = Vec::with_capacity(winners.len());
    for winner in order {
        let extra = odd.min(Chips::ONE);
        odd -= extra;
        shares.push((winner.seat, each + extra));
    }
    shares.sort_by_key(|&(seat, _)| seat);
    shares
}

/// Returns the sort key that decides which winners get odd chips (R36). Tied winners hold the same five ranks. For each
/// rank, from highest to lowest, the key contains the player's best suit. Two players have the same suit for a rank
/// only if both use the common card, and then the next rank decides.
fn odd_chip_sort_key(cards: CardSet, suits: SuitOrder) -> Vec<u8> {
    let mut ranks: Vec<Rank> = Low::of(cards).ranks().collect();
    ranks.sort_unstable_by(|a, b| b.cmp(a));
    let best_suit = |rank: Rank| {
        let held = Suit::ALL.into_iter().map(|suit| Card::new(rank, suit)).filter(|&card| cards.contains(card));
        held.map(|card| suits.standing(card.suit())).max().unwrap_or_default()
    };
    ranks.into_iter().map(best_suit).collect()
}
