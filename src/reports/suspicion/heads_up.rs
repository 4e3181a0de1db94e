//! Extracts the part of a hand in which only two players remain. Only in that part is it clear which opponent an action
//! is aimed at.

use super::conduct::{self, BET, CALL, CHECK, FOLD, RAISE, STREET, TIME_OUT};
use crate::engine::{Seat, Street};
use crate::ledger::HandId;
use crate::reports::facts::Facts;

/// Ace to eight are low cards.
const LOW_RANKS: u8 = 8;
/// The number of distinct values that [`HeadsUpSpot::encode_situation`] returns.
pub(super) const SITUATIONS: usize = 5 * 3 * 3;

/// The part of a hand in which two players face each other alone. A hand has such a spot if fourth street or a later
/// street began with only these two, or if one raised the other while they were alone on third street.
pub(super) struct HeadsUpSpot {
    pub hand: HandId,
    /// The two players, with the lower player number first.
    pub sides: [Side; 2],
    /// The first street from fourth street on that began with only these two players, or third street if there was
    /// none.
    pub street: Street,
    /// The size class of the hand: 0 for two players dealt in, 1 for up to five, and 2 for more.
    table_size: u8,
    /// The order of magnitude of the small bet: 0 for up to 9 chips, 1 for up to 99, and so on.
    pub magnitude: u8,
}

/// One player's actions in a heads-up spot.
#[derive(Clone, Copy, Default)]
pub(super) struct Side {
    pub player: u32,
    /// The amount lost to the opponent, in whole small bets.
    pub lost: u8,
    /// The number of low cards on the player's board on [`HeadsUpSpot::street`]. Cards of the same rank count once.
    low_cards: u8,
    /// How often the player called or raised while showing fewer low cards than the opponent. The whole hand counts,
    /// not only the spot.
    pub chases: u8,
    /// Whether the player bet or raised on fourth street or later, on a street that began heads-up. The first such
    /// street is [`HeadsUpSpot::street`].
    pub bet: bool,
    /// Whether the player raised while heads-up.
    pub raised: bool,
    pub folded: bool,
}

impl HeadsUpSpot {
    /// Extracts the heads-up spot from a hand. `players` holds the number that the detector assigned to each player.
    /// Returns `None` if the hand has no such spot, or if either of the two players timed out.
    pub fn from_hand(hand: HandId, facts: &Facts, players: &[u32]) -> Option<HeadsUpSpot> {
        let two = last_two_players(&facts.conduct, players.len())?;
        let mut sides = two.map(|index| Side { player: players[index], ..Side::default() });
        let street = collect_heads_up_actions(&facts.conduct, players.len(), two, &mut sides)?;
        for flow in facts.chip_flows().filter(|flow| two.contains(&flow.from) && two.contains(&flow.to)) {
            let bets = flow.chips / facts.small_bet.max(1);
            sides[usize::from(flow.from == two[1])].lost = bets.try_into().unwrap_or(u8::MAX);
        }
        sides.sort_by_key(|side| side.player);
        let table_size = u8::from(players.len() > 2) + u8::from(players.len() > 5);
        let magnitude = facts.small_bet.max(1).ilog10().try_into().ok()?;
        Some(HeadsUpSpot { hand, sides, street, table_size, magnitude })
    }

    pub fn pair(&self) -> [u32; 2] {
        self.sides.map(|side| side.player)
    }

    /// Encodes how the spot began, from the viewpoint of the player on `side`. The code combines the street, the table
    /// size, and which player had the better board.
    pub fn encode_situation(&self, side: usize) -> u8 {
        let own = self.sides[side].low_cards;
        let other = self.sides[1 - side].low_cards;
        (self.street as u8 * 3 + self.table_size) * 3 + u8::from(own >= other) + u8::from(own > other)
    }
}

/// Returns the indexes of the two players who remained after all others had folded.
fn last_two_players(conduct: &[u8], players: usize) -> Option<[usize; 2]> {
    let mut folded = [false; Seat::COUNT];
    for (index, _) in conduct::decode_actions(conduct).filter(|&(_, code)| code == FOLD).take(players.checked_sub(2)?) {
        folded[index] = true;
    }
    let mut left = (0..players.min(Seat::COUNT)).filter(|&index| !folded[index]);
    match (left.next(), left.next(), left.next()) {
        (Some(one), Some(other), None) => Some([one, other]),
        _ => None,
    }
}

/// Fills `sides` with the actions of the last two players in the hand. Returns the value for [`HeadsUpSpot::street`],
/// or `None` if they had no heads-up spot or if either of them timed out.
fn collect_heads_up_actions(conduct: &[u8], mut live: usize, two: [usize; 2], sides: &mut [Side; 2]) -> Option<Street> {
    let mut street = Street::Third;
    let mut began_heads_up = false;
    let mut first_street = None;
    let mut ranks = [0_u8; 2];
    let mut low_cards = [0_u8; 2];

    for (index, code) in conduct::decode_actions(conduct) {
        match (code, two.iter().position(|&one| one == index)) {
            (STREET, _) => (street, began_heads_up) = (street.next()?, live == 2),
            (FOLD, None) => live = live.checked_sub(1)?,
            (TIME_OUT, Some(_)) => return None,
            (..LOW_RANKS, Some(own)) => {
                low_cards[own] += u8::from(ranks[own] >> code & 1 == 0);
                ranks[own] |= 1 << code;
            }
            (FOLD | CHECK | CALL | BET | RAISE, Some(own)) => {
                if first_street.is_none() {
                    [sides[0].low_cards, sides[1].low_cards] = low_cards;
                    first_street = began_heads_up.then_some(street);
                }

                let side = &mut sides[own];
                let is_behind = low_cards[own] < low_cards[1 - own];
                side.chases = side.chases.saturating_add(u8::from(is_behind && matches!(code, CALL | RAISE)));
                side.bet |= began_heads_up && matches!(code, BET | RAISE);
                side.raised |= live == 2 && code == RAISE;
                side.folded |= code == FOLD;
            }
            _ => {}
        }
    }

    if first_street.is_none() && sides.iter().any(|side| side.raised) {
        return Some(Street::Third);
    }
    first_street
}
