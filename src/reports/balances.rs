//! Computes every player's chips at one time. It counts the same transfers and hands as the books, so the sums agree.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;

use super::{Balances, Coverage, Period, ReadTime, Snapshot};
use crate::engine::{Currency, Micros};
use crate::ledger::HOUSE;
use crate::store::StoreError;

/// The number of reports that callers can page through at the same time without evicting each other's.
const CACHED_REPORTS: usize = 4;

pub(crate) struct BalancesReport {
    pub currency: Currency,
    pub at: Micros,
    pub read_at: ReadTime,
    pub coverage: Coverage,
    /// The chips of each player, keyed by ID.
    pub players: BTreeMap<String, Balances>,
    pub total: Balances,
}

impl BalancesReport {
    fn is_for(&self, currency: &Currency, at: Micros) -> bool {
        self.currency == *currency && self.at == at
    }
}

impl Snapshot<'_> {
    /// Sums each player's transfers and hands before the time `at`, and finishes the snapshot.
    pub(crate) async fn into_balances(
        self,
        currency: &Currency,
        at: Micros,
        read_at: ReadTime,
    ) -> Result<BalancesReport, StoreError> {
        let before = Period::new(None, Some(at));
        let mut players = BTreeMap::<String, Balances>::new();

        for sum in self.store.sum_transfers_by_wallet(currency, before.0.end).await? {
            let chips = Balances { in_wallets: sum.gain, at_seats: -sum.gain_from_seats, ..Balances::default() };
            players.insert(sum.player, chips);
        }
        players.remove(HOUSE);

        for (player, totals) in self.results(&self.build_selection(currency, None, &before)).await?.rows {
            if totals.result != 0 {
                players.entry(player).or_default().at_seats += totals.result;
            }
        }

        let mut total = Balances::default();
        for chips in players.values() {
            total += *chips;
        }
        Ok(BalancesReport { currency: currency.clone(), at, read_at, coverage: self.finish().await?, players, total })
    }
}

/// Keeps the newest reports that have several pages. Without it, each page would read all transfers and hands again.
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
