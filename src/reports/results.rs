//! What each player brought, took away and won, in a period or at a table.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::Snapshot;
use super::facts::Facts;
use crate::store::StoreError;
use crate::store::reports::{SeatChange, Selection, Slice, Sum};

/// The figures of one player, or of all.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Figures {
    /// The chips that came to seats.
    pub bought_in: i128,
    /// The chips that left seats.
    pub cashed_out: i128,
    /// The gain in hands, after the rake.
    pub result: i128,
    /// The hands, and their rake.
    pub played: Sum,
}

/// The results of all players.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Results {
    /// The highest result first, and equal ones by id.
    pub rows: Vec<(String, Figures)>,
    /// Each hand counts once.
    pub total: Figures,
}

#[derive(Default)]
struct Tally {
    players: HashMap<String, Figures>,
    hands: i64,
}

impl Tally {
    fn add(&mut self, slice: &Slice) -> Result<(), StoreError> {
        let mut facts = Facts::default();
        for bytes in slice.facts()? {
            self.hands += 1;
            for (player, gain, rake) in facts.read(bytes)?.results() {
                self.change(player, |own| {
                    own.result += i128::from(gain);
                    own.played += Sum { rake: rake.into(), hands: 1 };
                });
            }
        }
        // Leaving without chips is no transfer, and gives nobody a row.
        for (player, change, chips) in slice.seats()?.into_iter().filter(|(.., chips)| *chips != 0) {
            self.change(player, |own| match change {
                SeatChange::Taken | SeatChange::ChipsAdded => own.bought_in += i128::from(chips),
                SeatChange::Left => own.cashed_out += i128::from(chips),
            });
        }
        Ok(())
    }

    /// Copies the id only for a new player.
    fn change(&mut self, player: &str, change: impl FnOnce(&mut Figures)) {
        match self.players.get_mut(player) {
            Some(own) => change(own),
            None => change(self.players.entry(player.to_owned()).or_default()),
        }
    }

    fn finish(self) -> Results {
        let mut rows: Vec<_> = self.players.into_iter().collect();
        rows.sort_unstable_by(|one, other| other.1.result.cmp(&one.1.result).then_with(|| one.0.cmp(&other.0)));
        let sum = |figure: fn(&Figures) -> i128| rows.iter().map(|(_, own)| figure(own)).sum::<i128>();
        let total = Figures {
            bought_in: sum(|own| own.bought_in),
            cashed_out: sum(|own| own.cashed_out),
            result: sum(|own| own.result),
            played: Sum { rake: sum(|own| own.played.rake), hands: self.hands },
        };
        Results { rows, total }
    }
}

impl Snapshot<'_> {
    /// The results of all who played a hand, bought in or cashed out.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn results(&self, selection: &Selection) -> Result<Results, StoreError> {
        Ok(self.fold(selection, Tally::default(), Tally::add).await?.finish())
    }
}

/// What was selected, and from which generation of the reports.
type Key = (Selection, Option<i64>);

/// The latest results that had a further page. Without them, each page would read all hands again.
#[derive(Default)]
pub(crate) struct KeptResults(Mutex<Option<(Key, Arc<Results>)>>);

impl KeptResults {
    pub fn get(&self, snapshot: &Snapshot<'_>, selection: &Selection) -> Option<Arc<Results>> {
        let key = (selection.clone(), snapshot.coverage.generation);
        self.0.lock().as_ref().filter(|kept| kept.0 == key).map(|kept| Arc::clone(&kept.1))
    }

    pub fn keep(&self, snapshot: &Snapshot<'_>, selection: &Selection, results: &Arc<Results>) {
        *self.0.lock() = Some(((selection.clone(), snapshot.coverage.generation), Arc::clone(results)));
    }
}
