//! The data that the reports store for each settled hand. It is all public, so no deck has to be opened.

use prost::Message;

use super::suspicion;
use crate::engine::{Chips, Event, Hand, PerSeat, pots};
use crate::ledger;
use crate::store::StoreError;
use crate::store::reports::damaged_row_error;

/// The data that the reports need about one hand. It is stored in this protobuf encoding, so any change requires a new
/// `reports::VERSION`.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Facts {
    /// The IDs of the players who were dealt in, in seat order and separated by spaces. An ID never contains a space.
    #[prost(string, tag = "1")]
    players: String,
    /// Each player's share of the rake.
    #[prost(int64, repeated, tag = "2")]
    rake: Vec<i64>,
    /// Each [`ChipFlow`], flattened into three numbers: `from`, `to` and `chips`.
    #[prost(uint64, repeated, tag = "3")]
    flows: Vec<u64>,
    /// The small bet, in chips.
    #[prost(int64, tag = "4")]
    pub small_bet: i64,
    /// The up cards and the players' actions, as encoded by [`suspicion::encode_actions`].
    #[prost(bytes = "vec", tag = "5")]
    pub conduct: Vec<u8>,
    /// How each player's stack changed.
    #[prost(sint64, repeated, tag = "6")]
    gains: Vec<i64>,
}

/// Chips that went from one player to another. Players are indexes into [`Facts::players`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChipFlow {
    /// The player who lost the chips.
    pub from: usize,
    /// The player who won the chips.
    pub to: usize,
    /// The number of chips.
    pub chips: i64,
}

impl Facts {
    /// Extracts the facts from a settled hand and its events.
    pub fn from_hand(hand: &Hand, events: &[Event]) -> Facts {
        let results = ledger::results(hand);
        let moved = chip_flows_by_seat(hand);

        let seats = || (0..).zip(results.iter().map(|result| result.seat));
        let mut flows = Vec::new();
        for (from, loser) in seats() {
            for (to, winner) in seats().filter(|&(_, winner)| !moved[loser][winner].is_zero()) {
                flows.extend([from, to, moved[loser][winner].units().unsigned_abs()]);
            }
        }

        Facts {
            players: results.iter().map(|result| result.player.as_str()).collect::<Vec<_>>().join(" "),
            rake: results.iter().map(|result| result.rake.units()).collect(),
            gains: results.iter().map(ledger::PlayerResult::gain).collect(),
            flows,
            small_bet: hand.stakes().small_bet().units(),
            conduct: suspicion::encode_actions(hand, events),
        }
    }

    /// Returns the IDs of the players who were dealt in, in seat order.
    pub fn players(&self) -> impl Iterator<Item = &str> {
        self.players.split(' ')
    }

    /// Returns each player with their share of the rake.
    pub fn rake(&self) -> impl Iterator<Item = (&str, i64)> {
        self.players().zip(self.rake.iter().copied())
    }

    /// Returns each player with their gain and their share of the rake.
    pub(super) fn player_results(&self) -> impl Iterator<Item = (&str, i64, i64)> {
        self.rake().zip(&self.gains).map(|((player, rake), gain)| (player, *gain, rake))
    }

    /// Replaces these facts with those decoded from `bytes`, reusing the allocations.
    pub(super) fn decode_in_place(&mut self, bytes: &[u8]) -> Result<&Facts, StoreError> {
        self.clear();
        self.merge(bytes).map_err(|_| damaged_row_error())?;
        Ok(self)
    }

    /// Returns a player's gain and share of the rake, or `None` if they were not dealt in.
    pub fn gain_and_rake_of(&self, player: &str) -> Option<(i64, i64)> {
        let index = self.players().position(|id| id == player)?;
        Some((*self.gains.get(index)?, *self.rake.get(index)?))
    }

    /// Returns the chips that each loser lost to each winner.
    pub fn chip_flows(&self) -> impl Iterator<Item = ChipFlow> {
        self.flows.as_chunks().0.iter().filter_map(|&[from, to, chips]| {
            Some(ChipFlow { from: from.try_into().ok()?, to: to.try_into().ok()?, chips: chips.try_into().ok()? })
        })
    }
}

/// Computes the chips that went from each seat to each other seat. In each pot, a loser's chips are divided among the
/// winners and the house, in proportion to what each received from the pot and rounded down. No chips move between
/// players who split a pot.
fn chip_flows_by_seat(hand: &Hand) -> PerSeat<PerSeat<Chips>> {
    let put_in = PerSeat::from_fn(|seat| hand.player(seat).map_or(Chips::ZERO, |player| player.put_in));
    let pots = pots::parts(&put_in, hand.live());
    let mut moved = PerSeat::<PerSeat<Chips>>::default();
    for award in hand.awards() {
        let Some(pot) = pots.get(usize::from(award.pot)) else { continue };
        for (loser, part) in pot.iter().filter(|(seat, _)| award.shares.iter().all(|(winner, _)| winner != seat)) {
            for &(winner, share) in &award.shares {
                moved[loser][winner] += part.share(share, award.amount);
            }
        }
    }
    moved
}
