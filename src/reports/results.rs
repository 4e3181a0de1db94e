//! Reports each player's buy-ins, cash-outs and winnings, for a period or a table.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::Snapshot;
use super::facts::Facts;
use crate::store::StoreError;
use crate::store::reports::{SeatChange, Selection, Slice, Sum};

/// The totals of one player, or of all players.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PlayerTotals {
    /// The chips brought to tables, including top-ups.
    pub bought_in: i128,
    /// The chips taken away from tables.
    pub cashed_out: i128,
    /// The net winnings from hands, after rake.
    pub result: i128,
    /// The number of hands played, and their rake.
    pub played: Sum,
}

/// The results of all players.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Results {
    /// Each player's ID and totals, sorted by descending result and then by ID.
    pub rows: Vec<(String, PlayerTotals)>,
    /// The totals of all players, in which each hand counts once.
    pub total: PlayerTotals,
}

#[derive(Default)]
struct ResultsBuilder {
    players: HashMap<String, PlayerTotals>,
    hands: i64,
}

impl ResultsBuilder {
    fn add_hands_and_seat_changes(&mut self, slice: &Slice) -> Result<(), StoreError> {
        let mut facts = Facts::default();
        for bytes in slice.facts()? {
            self.hands += 1;
            for (player, gain, rake) in facts.decode_in_place(bytes)?.player_results() {
                self.update_player(player, |player_totals| {
                    player_totals.result += i128::from(gain);
                    player_totals.played += Sum { rake: rake.into(), hands: 1 };
                });
            }
        }

        // Skip changes of zero chips. Leaving with no chips is not a transfer, so it must not create a row.
        for (player, change, chips) in slice.seat_changes()?.into_iter().filter(|(.., chips)| *chips != 0) {
            self.update_player(player, |player_totals| match change {
                SeatChange::Taken | SeatChange::ChipsAdded => player_totals.bought_in += i128::from(chips),
                SeatChange::Left => player_totals.cashed_out += i128::from(chips),
            });
        }
        Ok(())
    }

    /// Applies `change` to a player's totals. Allocates the ID only for a new player.
    fn update_player(&mut self, player: &str, change: impl FnOnce(&mut PlayerTotals)) {
        match self.players.get_mut(player) {
            Some(player_totals) => change(player_totals),
            None => change(self.players.entry(player.to_owned()).or_default()),
        }
    }

    fn finish(self) -> Results {
        let mut rows: Vec<_> = self.players.into_iter().collect();
        rows.sort_unstable_by(|one, other| other.1.result.cmp(&one.1.result).then_with(|| one.0.cmp(&other.0)));
        let sum = |figure: fn(&PlayerTotals) -> i128| {
            rows.iter().map(|(_, player_totals)| figure(player_totals)).sum::<i128>()
        };
        let total = PlayerTotals {
            bought_in: sum(|player_totals| player_totals.bought_in),
            cashed_out: sum(|player_totals| player_totals.cashed_out),
            result: sum(|player_totals| player_totals.result),
            played: Sum { rake: sum(|player_totals| player_totals.played.rake), hands: self.hands },
        };
        Results { rows, total }
    }
}

impl Snapshot<'_> {
    /// Returns the results of all players who played a hand, bought in or cashed out.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn results(&self, selection: &Selection) -> Result<Results, StoreError> {
        Ok(self
            .fold_slices(selection, ResultsBuilder::default(), ResultsBuilder::add_hands_and_seat_changes)
            .await?
            .finish())
    }
}

/// Identifies cached results by their selection and by the generation of the reports, which changes with each rebuild.
type CacheKey = (Selection, i64);

/// Caches the results of the most recent query that has more pages to come. Without the cache, each page would read all
/// hands again.
#[derive(Default)]
pub(crate) struct ResultsCache(Mutex<Option<(CacheKey, Arc<Results>)>>);

impl ResultsCache {
    pub fn get(&self, snapshot: &Snapshot<'_>, selection: &Selection) -> Option<Arc<Results>> {
        let key = (selection.clone(), snapshot.coverage.generation);
        self.0.lock().as_ref().filter(|cached| cached.0 == key).map(|cached| Arc::clone(&cached.1))
    }

    pub fn insert(&self, snapshot: &Snapshot<'_>, selection: &Selection, results: &Arc<Results>) {
        *self.0.lock() = Some(((selection.clone(), snapshot.coverage.generation), Arc::clone(results)));
    }
}
