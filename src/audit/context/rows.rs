//! Reads numbered rows from the store, one page at a time.

use std::collections::VecDeque;
use std::pin::Pin;

use tokio::sync::mpsc;

use super::findings::Findings;
use crate::audit::data::FindingLocation;
use crate::store::StoreError;

/// The number of rows read per page.
pub const PAGE: u32 = 500;

/// A pending read of one page.
type PageFuture<'a, T> = Pin<Box<dyn Future<Output = Result<Vec<T>, StoreError>> + Send + 'a>>;

/// A paginated reader that returns rows in the order of their numbers.
pub struct Rows<'a, T> {
    source: PageSource<'a, T>,
    page: VecDeque<T>,
    /// The number of the last row fetched, even if the caller has not consumed it yet.
    last: u64,
}

enum PageSource<'a, T> {
    /// Each page is read when it is needed.
    OnDemand(Pager<'a, T>),
    /// The next page is prefetched while the current one is checked.
    Prefetched(mpsc::Receiver<Page<T>>),
}

struct Page<T> {
    rows: Result<Vec<T>, StoreError>,
    /// The number after which the next page begins.
    last: u64,
}

struct Pager<'a, T> {
    /// Reads the rows after the given number, up to the given limit.
    read: Box<dyn Fn(u64, u32) -> PageFuture<'a, T> + Send + Sync + 'a>,
    number: fn(&T) -> u64,
    /// The number of rows per page.
    limit: u32,
    /// The most rows that are read at once, unless they are irregular.
    part: u32,
    /// The number of rows of the current page that have been read.
    position: u32,
    last: u64,
    is_exhausted: bool,
    /// The number of consecutive rows that could not be read.
    unreadable: u32,
}

impl<'a, T> Rows<'a, T> {
    /// Creates a reader for the rows after number `last`, with `limit` rows per page.
    pub fn new(
        last: u64,
        limit: u32,
        number: fn(&T) -> u64,
        read: impl Fn(u64, u32) -> PageFuture<'a, T> + Send + Sync + 'a,
    ) -> Rows<'a, T> {
        let read = Box::new(read);
        let pager = Pager { read, number, limit, part: limit, position: 0, last, is_exhausted: false, unreadable: 0 };
        Rows { source: PageSource::OnDemand(pager), page: VecDeque::new(), last }
    }

    /// Uses `rows`, if they are known, instead of reading any. They must be all the rows.
    pub fn with_all_rows(mut self, rows: Option<Vec<T>>) -> Rows<'a, T> {
        if let (Some(rows), PageSource::OnDemand(pager)) = (rows, &mut self.source) {
            pager.is_exhausted = true;
            self.last = rows.last().map_or(self.last, pager.number);
            self.page = rows.into();
        }
        self
    }

    /// Reads each page in parts of this many rows, to need less memory. The pages stay the same, because the text of a
    /// finding about surplus rows names the end of one.
    pub fn in_parts_of(mut self, part: u32) -> Rows<'a, T> {
        if let PageSource::OnDemand(pager) = &mut self.source {
            pager.part = part;
        }
        self
    }

    /// Continues as if the rows up to the number `last` had been read. Their numbers must be consecutive, and no row
    /// may have been read yet.
    pub fn skip_to(&mut self, last: u64) {
        if let PageSource::OnDemand(pager) = &mut self.source {
            pager.position = u32::try_from((last - self.last) % u64::from(pager.limit)).expect("less than the limit");
            (pager.last, self.last) = (last, last);
        }
    }

    /// Starts prefetching one page ahead. The returned future does the reading, so it must be polled while the rows are
    /// in use.
    pub fn read_ahead(&mut self) -> impl Future<Output = !> + use<'a, T> {
        let (sender, pages) = mpsc::channel(1);
        let source = std::mem::replace(&mut self.source, PageSource::Prefetched(pages));
        async move {
            if let PageSource::OnDemand(mut pager) = source {
                while let Ok(permit) = sender.reserve().await
                    && let Some(page) = pager.next_page().await
                {
                    permit.send(page);
                }
            }
            drop(sender);
            std::future::pending().await
        }
    }

    /// Returns the next row if it satisfies `condition`. Unreadable rows are reported and skipped.
    pub async fn next_row(
        &mut self,
        findings: &mut Findings,
        at: &FindingLocation,
        condition: impl Fn(&T) -> bool,
    ) -> Result<Option<T>, StoreError> {
        while findings.report_if_corrupt(at, self.fill_page().await)?.is_none() {}

        let is_match = self.page.front().is_some_and(condition);
        Ok(if is_match { self.page.pop_front() } else { None })
    }

    /// Returns the highest row number fetched so far, after fetching the next page if the current one is used up.
    /// If that page is unreadable, reports it and returns 0. No row may be asked for afterwards.
    pub async fn highest_number(&mut self, findings: &mut Findings, at: &FindingLocation) -> Result<u64, StoreError> {
        while findings.report_if_corrupt(at, self.fill_page().await)?.is_some() {
            if !matches!(&self.source, PageSource::OnDemand(pager) if pager.position > 0 && !pager.is_exhausted) {
                return Ok(self.last);
            }
            self.page.clear();
        }
        Ok(0)
    }

    /// Fetches the next page if the current one is used up.
    async fn fill_page(&mut self) -> Result<(), StoreError> {
        if !self.page.is_empty() {
            return Ok(());
        }
        let page = match &mut self.source {
            PageSource::OnDemand(pager) => pager.next_page().await,
            PageSource::Prefetched(pages) => pages.recv().await,
        };
        if let Some(Page { rows, last }) = page {
            self.last = last;
            self.page = rows?.into();
        }
        Ok(())
    }
}

impl<T> Pager<'_, T> {
    /// Reads the next part, if the page goes on after it. Returns `None` if the rest of the page must be read at once:
    /// either a row is corrupt, or the next part would skip a row that has the same number as the one before it.
    async fn next_part(&mut self) -> Option<Page<T>> {
        if self.position + self.part >= self.limit {
            return None;
        }
        let mut rows = match (self.read)(self.last, self.part + 1).await {
            Ok(rows) => rows,
            Err(StoreError::Corrupt(_)) => return None,
            Err(error) => {
                self.is_exhausted = true;
                return Some(Page { rows: Err(error), last: self.last });
            }
        };

        let next = rows.split_off(rows.len().min(self.part as usize)).first().map(self.number);
        let last = rows.last().map_or(self.last, self.number);
        if next == Some(last) {
            return None;
        }
        (self.last, self.is_exhausted, self.unreadable) = (last, next.is_none(), 0);
        self.position += self.part;
        Some(Page { rows: Ok(rows), last })
    }

    /// Reads the next page, or a part of it. If the page contains corrupt data, retries with only its first row.
    async fn next_page(&mut self) -> Option<Page<T>> {
        if self.is_exhausted {
            return None;
        }

        if let Some(part) = self.next_part().await {
            return Some(part);
        }

        let mut limit = self.limit - std::mem::take(&mut self.position);
        let mut rows = (self.read)(self.last, limit).await;
        if matches!(rows, Err(StoreError::Corrupt(_))) {
            limit = 1;
            rows = (self.read)(self.last, limit).await;
        }

        match &rows {
            Ok(rows) => {
                self.is_exhausted = rows.len() < limit as usize;
                self.last = rows.last().map_or(self.last, self.number);
                self.unreadable = 0;
            }
            Err(StoreError::Corrupt(_)) => {
                // The corrupt row's number is unknown, so advance by one. If that does not skip the row, it is read
                // again.
                self.last += 1;
                self.unreadable += 1;
                self.is_exhausted = self.unreadable == PAGE;
            }
            Err(_) => self.is_exhausted = true,
        }
        Some(Page { rows, last: self.last })
    }
}
