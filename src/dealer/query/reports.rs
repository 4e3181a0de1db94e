//! Serves reports. This module brings a report up to date, acquires permits for its reads, and splits it into pages.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use jiff::tz::TimeZone;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::engine::{Currencies, Currency, Micros, PlayerId, TableEvent};
use crate::ledger::TableId;
use crate::record::TableRecord;
use crate::reports::quick_losses::QuickLosses;
use crate::reports::suspicion::{Detector, Verdict};
use crate::reports::{
    BalancesReport, Coverage, Grouping, PairReport, Period, PeriodBooks, RakeReport, ReadTime, Results, RoomCurrency,
    Session, Snapshot, current_books,
};
use crate::store::reports::{Books, Selection, damaged_row_error};
use crate::store::{CallReads, WalletFilter};
use crate::telemetry::{LineClass, Wait};
use crate::world::Stopwatch;
use crate::world::panics::run_catching_panics;

/// How long a report on a standby waits for the primary's dealers, which update the reports every two seconds.
const STANDBY_TIMEOUT: Duration = Duration::from_secs(10);
const STANDBY_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The parameters common to all reports.
#[derive(Clone)]
pub(crate) struct ReportQuery {
    pub currency: Currency,
    pub period: Period,
    /// The position of the requested page, or `None` for the first page.
    pub page: Option<ReportPage>,
    pub size: usize,
}

/// The position of a report's second or later page. Except in the books, all pages are computed from the same log
/// entries, so a row derived from those entries has the same offset in every request.
#[derive(Clone, Copy)]
pub(crate) struct ReportPage {
    pub coverage: Coverage,
    pub offset: usize,
    /// The table in the previous page's last row, if that table has no hands. See [`ReportQuery::seek_to_page_start`].
    pub after: Option<TableId>,
}

impl ReportQuery {
    /// Finds the start of the page by table ID instead of by offset. A table without hands is listed only while it has
    /// uncollected rake, so its offset can change between pages. Such tables come last in the report, ordered by ID.
    pub fn seek_to_page_start(&mut self, report: &RakeReport) {
        if let Some(ReportPage { offset, after: Some(table), .. }) = &mut self.page {
            let after = table.to_string();
            *offset = report.rows.partition_point(|row| row.sum.hands > 0 || row.name <= after);
        }
    }

    /// Returns the rows of the requested page.
    pub fn page_rows<'a, T>(&self, rows: &'a mut [T]) -> &'a mut [T] {
        let range = self.page_index_range(rows.len());
        &mut rows[range]
    }

    /// Returns the index range of the requested page in a report with `rows` rows.
    pub fn page_index_range(&self, rows: usize) -> Range<usize> {
        let end = self.page_end().min(rows);
        self.page.map_or(0, |page| page.offset.min(end))..end
    }

    /// Returns the position of the next page, or `None` if a report with `rows` rows has no more pages.
    pub fn next_page(&self, rows: usize, coverage: Coverage) -> Option<ReportPage> {
        (self.page_end() < rows).then_some(ReportPage { coverage, offset: self.page_end(), after: None })
    }

    fn page_end(&self) -> usize {
        self.page.map_or(0, |page| page.offset).saturating_add(self.size)
    }
}

pub(super) type WithCoverage<T> = Result<(T, Coverage), DealerError>;

impl Dealer {
    pub(crate) async fn rake_report(&self, query: &ReportQuery, by: &Grouping) -> WithCoverage<RakeReport> {
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        Ok((snapshot.rake(&query.currency, &query.period, by).await?, snapshot.finish().await?))
    }

    /// Returns a player's sessions up to the requested page. Hand totals are computed only for those on that page.
    pub(crate) async fn sessions(&self, query: &ReportQuery, player: &PlayerId) -> WithCoverage<Vec<Session>> {
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        // One more session shows whether there is a next page.
        let limit = query.page_end().saturating_add(1);
        let mut sessions = snapshot.sessions(&query.currency, player, &query.period, limit).await?;
        snapshot.fill_in_results(player, query.page_rows(&mut sessions)).await?;
        Ok((sessions, snapshot.finish().await?))
    }

    pub(crate) async fn pair_report(&self, query: &ReportQuery, players: [&PlayerId; 2]) -> WithCoverage<PairReport> {
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        Ok((snapshot.pair_report(&query.currency, players, &query.period).await?, snapshot.finish().await?))
    }

    pub(crate) async fn suspicious_pairs(&self, query: &ReportQuery) -> WithCoverage<Verdict> {
        let _search_permit = self.state.permits.acquire_search().await?;
        let snapshot = self.report_snapshot(query).await?;
        let mut scan = snapshot.scan_hands(&query.currency, &query.period);
        let mut detector = Detector::default();
        loop {
            // Acquiring a permit for each read lets other calls interleave, and stops the search if its caller has
            // gone.
            let _permit = self.state.permits.acquire_report().await?;
            let Some(hands) = scan.next_hands().await? else { break };
            for (row, facts) in &hands {
                detector.add_hand(row.hand, facts);
            }
        }
        let verdict = spawn_blocking(|| run_catching_panics(|| detector.into_verdict())).await.ok().flatten();
        Ok((verdict.ok_or_else(damaged_row_error)?, snapshot.finish().await?))
    }

    pub(crate) async fn quick_losses(&self, query: &ReportQuery) -> WithCoverage<QuickLosses> {
        let _search_permit = self.state.permits.acquire_search().await?;
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        Ok((snapshot.quick_losses(&query.currency, &query.period).await?, snapshot.finish().await?))
    }

    /// Waits until the reports include everything committed so far. Returns `false` if that fails or takes minutes.
    pub(crate) async fn wait_for_reports(&self) -> bool {
        const ATTEMPTS: u32 = 100;
        for _ in 0..ATTEMPTS {
            if self.reports.catch_up().await.is_some() {
                return true;
            }
        }
        false
    }

    pub(crate) async fn rebuild_reports(&self) -> Result<(), DealerError> {
        let _permit = self.state.permits.acquire_report().await?;
        Ok(self.reports.rebuild().await?)
    }

    /// Brings the reports up to date, and takes a snapshot.
    async fn current_report_snapshot(&self) -> Result<Snapshot<'_>, DealerError> {
        let wanted = {
            // The update runs in a task of its own, whose reads belong to no call.
            let _wait = Wait::Read.begin();
            match self.reports.catch_up().await {
                None => self.wait_for_reports_of_primary().await?,
                size => size,
            }
        };

        let _permit = self.state.permits.acquire_report().await?;
        Ok(self.reports.take_snapshot(wanted).await?)
    }

    /// On a standby, waits until the reports cover its present log, and returns that size. Only the primary's dealers
    /// can update them, so in a busy room they would otherwise always have pending entries.
    async fn wait_for_reports_of_primary(&self) -> Result<Option<u64>, DealerError> {
        let store = self.reports.store();
        let wanted = {
            let _permit = self.state.permits.acquire_report().await?;
            if store.last_replayed_commit().await?.is_none() {
                return Ok(None);
            }
            self.reports.read_log_size().await?
        };

        let waiting = Stopwatch::start();
        loop {
            let permit = self.state.permits.acquire_report().await?;
            if store.report_cursor().await?.head.size >= wanted || waiting.elapsed() > STANDBY_TIMEOUT {
                return Ok(Some(wanted));
            }
            drop(permit);
            sleep(STANDBY_POLL_INTERVAL).await;
        }
    }

    /// Takes a snapshot that covers the same entries as the query's first page.
    async fn report_snapshot(&self, query: &ReportQuery) -> Result<Snapshot<'_>, DealerError> {
        let Some(page) = query.page else { return self.current_report_snapshot().await };

        let _permit = self.state.permits.acquire_report().await?;
        let snapshot = self.reports.take_snapshot(Some(page.coverage.entries)).await?;
        snapshot.rewind(page.coverage).ok_or_else(|| {
            let expected = "no token: the reports were discarded after it was issued, so start from the first page";
            DealerError::Invalid(InvalidFields::one("page_token", expected))
        })
    }
}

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

/// The number of player names read per query. It is small because reading one name loads a record with a table's whole
/// state.
const NAMES_PER_READ: usize = 100;

pub(crate) struct ResultsWithNames {
    pub currency: Currency,
    pub results: Arc<Results>,
    /// The names of the players on this page, keyed by player ID.
    pub names: BTreeMap<String, String>,
}

impl Dealer {
    pub(crate) async fn results(&self, query: &ReportQuery, table: Option<TableId>) -> WithCoverage<ResultsWithNames> {
        let currency = self.currency_of_results(&query.currency, table).await?;
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        let selection = snapshot.build_selection(&currency, table, &query.period);
        let results = match query.page.and_then(|_| self.reports.results.get(&snapshot, &selection)) {
            Some(cached) => cached,
            None => Arc::new(snapshot.results(&selection).await?),
        };
        let page = query.page_index_range(results.rows.len());
        if page.end < results.rows.len() {
            self.reports.results.insert(&snapshot, &selection, &results);
        }
        let players: Vec<&str> = results.rows[page].iter().map(|row| row.0.as_str()).collect();
        let names = self.player_names(&selection, &players).await?;
        Ok((ResultsWithNames { currency, results, names }, snapshot.finish().await?))
    }

    async fn currency_of_results(&self, requested: &Currency, table: Option<TableId>) -> Result<Currency, DealerError> {
        let Some(table) = table else { return Ok(requested.clone()) };
        let _permit = self.state.permits.acquire_read().await?;
        let actual = self.state.snapshot(table).await?.table.state().settings.currency.clone();
        if requested.is_default() || *requested == actual {
            return Ok(actual);
        }
        let expected = "the currency of the table, or nothing".to_owned();
        Err(DealerError::Invalid(InvalidFields::one("currency", expected)))
    }

    async fn player_names(
        &self,
        selection: &Selection,
        players: &[&str],
    ) -> Result<BTreeMap<String, String>, DealerError> {
        let mut names = BTreeMap::new();
        for players in players.chunks(NAMES_PER_READ) {
            let store = self.reports.store();
            for bytes in store.seat_taken_records(selection, players).await? {
                match TableRecord::decode(&bytes).map(|record| record.event) {
                    Ok(TableEvent::SeatTaken { player, name: Some(name), .. }) => {
                        names.insert(player.to_string(), name.as_str().to_owned());
                    }
                    // A missing name does not affect the totals, so only log a warning.
                    Err(why) if LineClass::Storage.admit("NAME_UNREADABLE", "") => tracing::warn!(
                        "omitting a player's name from the results, because a record cannot be read: {why}"
                    ),
                    _ => {}
                }
            }
        }
        Ok(names)
    }

    /// Lists the currencies by name. With `owner`, only the declared ones and those of that player's wallets count,
    /// because a player must not learn the currency of a private table.
    pub(crate) async fn currencies(
        &self,
        owner: Option<&PlayerId>,
        only: Option<&Currency>,
    ) -> Result<Vec<RoomCurrency>, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let parts = self.store().parts();

        let wanted: BTreeSet<Currency> = match (owner, only) {
            (None, None) => return Ok(self.catalogue.list_all(parts.currencies).await?),
            (None, Some(only)) => [only.clone()].into(),
            (Some(owner), _) => {
                let wallets =
                    parts.wallet_lists.list_wallets(&WalletFilter::Owner(owner.clone()), None, u32::MAX).await?;
                let own = wallets.iter().map(|wallet| wallet.key.currency());
                own.chain(self.catalogue.declared().iter().cloned())
                    .filter(|it| only.is_none_or(|only| it == only))
                    .collect()
            }
        };
        Ok(self.catalogue.list(parts.currencies, wanted).await?)
    }
}
