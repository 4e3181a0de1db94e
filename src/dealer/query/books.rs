//! Serves the reports that sum transfers: the books, statements and balances.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::tz::TimeZone;

use super::reports::{ReportQuery, WithCoverage};
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::reports::{BalancesReport, PeriodBooks, ReadTime, Snapshot, current_books};
use crate::store::CallReads;
use crate::store::reports::Books;

pub(crate) struct BalancesQuery {
    pub currency: Currency,
    pub at: Micros,
    /// The position of the requested page, or `None` for the first page.
    pub page: Option<BalancesPage>,
    pub size: usize,
}

pub(crate) struct BalancesPage {
    /// When the first page was read. No later page comes from an older report.
    pub first_read_at: Micros,
    /// The ID of the last player on the previous page.
    pub after: String,
}

impl Dealer {
    pub(crate) async fn books(&self, currencies: &Currencies) -> Result<BTreeMap<String, Books>, DealerError> {
        let _books_permit = self.state.permits.acquire_books().await?;
        let _permit = self.state.permits.acquire_report().await?;
        Ok(current_books(self.store(), currencies).await?)
    }

    /// Returns the books of the room, or the statement of `player`. With `zone`, they have a row for each day.
    pub(crate) async fn period_books(
        &self,
        query: &ReportQuery,
        player: Option<&PlayerId>,
        zone: Option<TimeZone>,
    ) -> WithCoverage<PeriodBooks> {
        // A statement reads only one player's totals, so a player need not wait for an accountant.
        let _books_permit = if player.is_none() { Some(self.state.permits.acquire_books().await?) } else { None };
        let (mut snapshot, read_at) = self.snapshot_for_books().await?;

        let _permit = self.state.permits.acquire_report().await?;
        let mut books = PeriodBooks::with_read_time(query.period.clone(), zone, read_at);
        snapshot.fill_in_books(&mut books, &query.currency, player).await?;
        Ok((books, snapshot.finish().await?))
    }

    pub(crate) async fn player_balances(&self, query: &BalancesQuery) -> Result<Arc<BalancesReport>, DealerError> {
        if let Some(page) = &query.page
            && let Some(cached) = self.reports.balances.get(&query.currency, query.at, page.first_read_at)
        {
            return Ok(cached);
        }

        let _books_permit = self.state.permits.acquire_books().await?;
        let (snapshot, read_at) = self.snapshot_for_books().await?;
        let _permit = self.state.permits.acquire_report().await?;
        let report = Arc::new(snapshot.into_balances(&query.currency, query.at, read_at).await?);

        if report.players.len() > query.size {
            // A call that uses the cache reads nothing, so it would confirm nothing.
            CallReads::current().confirm(&*self.state.store).await?;
            self.reports.balances.insert(Arc::clone(&report));
        }
        Ok(report)
    }

    /// Takes a current snapshot, even for a later page. The stored totals cannot be read as they were earlier.
    async fn snapshot_for_books(&self) -> Result<(Snapshot<'_>, ReadTime), DealerError> {
        let read_at = {
            let _permit = self.state.permits.acquire_report().await?;
            ReadTime { now: self.state.now(), replayed: self.reports.store().last_replayed_commit().await? }
        };
        Ok((self.current_report_snapshot().await?, read_at))
    }
}
