//! Computes every player's chips at one time. It counts the same transfers and hands as the books, so the sums agree.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;

use super::totals::{Owners, TotalPart};
use super::{Balances, Coverage, Period, ReadTime, Snapshot};
use crate::engine::{Currency, Micros};
use crate::ledger::{PRIZE_POOL, Party};
use crate::store::StoreError;
use crate::store::reports::Figure;

/// The number of reports that callers can page through at the same time without evicting each other's.
const CACHED_REPORTS: usize = 4;

pub struct BalancesReport {
    pub currency: Currency,
    pub at: Micros,
    pub read_at: ReadTime,
    pub coverage: Coverage,
    /// The chips of each player, keyed by ID.
    pub players: BTreeMap<String, Balances>,
    /// The sums of all players, and the chips in the prize pool.
    pub total: Balances,
}

impl BalancesReport {
    /// Takes a player's gain from a hand or a transfer out of their chips.
    pub(crate) fn remove_gain(&mut self, player: &str, figure: Figure, gain: i128) {
        match self.players.get_mut(player) {
            None if player == PRIZE_POOL => self.total.in_prize_pool -= gain,
            Some(chips) => chips.add_gain(player, figure, -gain),
            None => self.players.entry(player.to_owned()).or_default().add_gain(player, figure, -gain),
        }
    }

    fn is_for(&self, currency: &Currency, at: Micros) -> bool {
        self.currency == *currency && self.at == at
    }
}

impl Snapshot<'_> {
    /// Sums each player's transfers and hands before the time `at`, and finishes the snapshot.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn into_balances(
        mut self,
        currency: &Currency,
        at: Micros,
        read_at: ReadTime,
    ) -> Result<BalancesReport, StoreError> {
        // Each player has their chips, and the number of their transfers.
        let mut found = BTreeMap::<String, (Balances, i64)>::new();
        let mut add = |TotalPart { player, figure, subtotal, .. }: TotalPart<'_>| {
            let (chips, transfers) = found.entry(player.to_owned()).or_default();
            chips.add_gain(player, figure, subtotal.amount);
            *transfers += if figure == Figure::Results { 0 } else { subtotal.entries };
        };
        self.read_total_parts(currency, Owners::Each, &Period::new(Some(at), Some(at)), false, &mut add).await?;

        let mut total = found.get(PRIZE_POOL).map_or_default(|(chips, _)| *chips);
        found.retain(|player, (chips, transfers)| {
            Party::of(player) == Party::Player && (*transfers > 0 || chips.at_seats != 0)
        });
        let players: BTreeMap<_, _> = found.into_iter().map(|(player, (chips, _))| (player, chips)).collect();

        for chips in players.values() {
            total += *chips;
        }
        Ok(BalancesReport { currency: currency.clone(), at, read_at, coverage: self.finish().await?, players, total })
    }
}

/// Keeps the newest reports that have several pages. Without it, each page would read every player's totals again.
#[derive(Default)]
pub(crate) struct BalancesCache(Mutex<VecDeque<Arc<BalancesReport>>>);

impl BalancesCache {
    /// Returns a report that was read at the time `read_since` or later.
    pub fn get(&self, currency: &Currency, at: Micros, read_since: Micros) -> Option<Arc<BalancesReport>> {
        self.0.lock().iter().find(|report| report.is_for(currency, at) && report.read_at.now >= read_since).cloned()
    }

    pub fn insert(&self, report: Arc<BalancesReport>) {
        let mut reports = self.0.lock();
        reports.retain(|older| !older.is_for(&report.currency, report.at));
        reports.push_front(report);
        reports.truncate(CACHED_REPORTS);
    }
}
