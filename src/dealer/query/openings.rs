//! Lists deck openings: who opened which deck, when and why.
//!
//! The reports list the records that opened a deck. Records that they have not counted yet are read backwards and
//! decoded, so the list is also complete during a rebuild. A search of one table goes by sequence number, and a search
//! of all tables follows the signed log. Each call reads a limited number of records.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::yield_now;
use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::TableEvent;
use crate::evidence::{Leaf, Subject};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{ChainedRecord, Origin, TableRecord};
use crate::replay::PlayedHand;
use crate::store::reports::OpeningRow;
use crate::telemetry::LineClass;

/// The number of records or leaves read per batch. Other calls get to run between batches.
const BATCH: u32 = 1000;
/// The maximum number of batches that one call reads.
const MAX_BATCHES: u32 = 50;
/// The number of queued leaves appended to the log per batch.
const APPEND_BATCH: u32 = 10_000;
/// The maximum number of attempts to drain the log's queue, and the delay between attempts while another dealer is
/// draining it.
const APPEND_TRIES: (u32, Duration) = (100, Duration::from_millis(20));

/// Selects the deck openings to list.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OpeningFilter {
    pub table: Option<TableId>,
    pub hand: Option<HandId>,
}

/// A deck opening, as stored in a table record.
pub(crate) struct DeckOpening {
    pub table: TableId,
    /// The sequence number of the opening's record in the table's stream.
    pub seq: Seq,
    pub number: u64,
    /// The ID of the hand, or `None` if the hand is missing.
    pub hand: Option<HandId>,
    pub auditor: Arc<str>,
    pub reason: Arc<str>,
    pub quiet: bool,
    pub origin: Origin,
}

/// A page of deck openings. A page can be empty even if more pages follow.
pub(crate) struct OpeningPage {
    /// The openings, newest first.
    pub openings: Vec<DeckOpening>,
    /// The cursor to pass as `before` to get the next page, or `None` on the last page.
    pub next: Option<u64>,
    /// The tables with an unreadable record, which might have been an opening.
    pub damaged: BTreeSet<TableId>,
}

/// The range of records to search. Cursors are sequence numbers if `table` is set, and log indexes otherwise.
struct SearchRange {
    table: Option<TableId>,
    hand_number: Option<u64>,
    cursors: Range<u64>,
}

/// A table record with its cursor and table ID. The record is `None` if it is missing.
type ScannedRecord = (u64, TableId, Option<ChainedRecord>);

impl Dealer {
    /// Returns a page of the deck openings before the cursor `before`, newest first.
    ///
    /// # Errors
    /// If the filter's table or hand is unknown, or the store fails.
    pub(crate) async fn deck_openings(
        &self,
        filter: OpeningFilter,
        before: Option<u64>,
        limit: u32,
    ) -> Result<OpeningPage, DealerError> {
        let search = {
            let _permit = self.state.permits.acquire_list().await?;
            self.resolve_search_range(filter, before).await?
        };

        // An entry that the reports could not read might have been an opening, so they are then of no use.
        let reports = self.reports.take_snapshot(Some(0)).await.ok().filter(|it| it.coverage().unreadable == 0);
        let counted = reports.as_ref().map_or(0, |reports| reports.coverage().entries);

        let unread = search.cursors.start..search.cursors.end.min(before.unwrap_or(u64::MAX));
        let page = self.read_opening_page(&SearchRange { cursors: unread, ..search }, counted, limit).await?;
        if let Some(reports) = reports {
            reports.finish().await?;
        }
        Ok(page)
    }

    /// Reads the newest openings in a range. The reports include the first `counted` entries of the log.
    async fn read_opening_page(
        &self,
        search: &SearchRange,
        counted: u64,
        limit: u32,
    ) -> Result<OpeningPage, DealerError> {
        let mut openings = Vec::new();
        let mut damaged = BTreeSet::new();
        let mut unread = search.cursors.clone();
        for _ in 0..MAX_BATCHES {
            if unread.is_empty() {
                break;
            }
            yield_now().await;
            let _permit = self.state.permits.acquire_list().await?;
            let records = match search.table {
                Some(table) if !self.is_record_counted(table, Seq(unread.end - 1), counted).await? => {
                    self.scan_table_records(table, take_newest_batch(&mut unread, 0)).await?
                }
                None if unread.end > counted => self.scan_log_records(take_newest_batch(&mut unread, counted)).await?,
                table => {
                    let wanted = if search.hand_number.is_some() { BATCH } else { limit + 1 };
                    self.take_counted_openings(table, &mut unread, wanted).await?
                }
            };

            for (cursor, table, record) in records.into_iter().rev() {
                let Some(opening) = decode_opening(table, record, &mut damaged) else { continue };
                if search.hand_number.is_some_and(|wanted| wanted != opening.number) {
                    continue;
                }

                if openings.len() >= limit as usize {
                    // The page is full. `before` is exclusive, so add 1 to start the next page with this opening.
                    return Ok(OpeningPage { openings, next: Some(cursor + 1), damaged });
                }
                openings.push(DeckOpening { hand: self.state.store.hand_id(table, opening.number).await?, ..opening });
            }
        }

        let next = if unread.is_empty() { None } else { Some(unread.end) };
        Ok(OpeningPage { openings, next, damaged })
    }

    /// Whether the reports include a table's record. They then include all its earlier ones, which precede it in the
    /// log.
    async fn is_record_counted(&self, table: TableId, seq: Seq, counted: u64) -> Result<bool, DealerError> {
        let leaves = self.log().log_store().find_leaves(&Subject::Table { table, seq }).await?;
        Ok(leaves.iter().any(|leaf| leaf.index < counted))
    }

    /// Reads the records of the newest openings that the reports have in `unread`, and shortens `unread` to the rest.
    async fn take_counted_openings(
        &self,
        table: Option<TableId>,
        unread: &mut Range<u64>,
        limit: u32,
    ) -> Result<Vec<ScannedRecord>, DealerError> {
        let rows = self.reports.store().deck_openings(table, unread.clone(), limit).await?;
        let cursor_of = |row: &OpeningRow| if table.is_some() { row.seq.0 } else { row.index };
        unread.end = rows.get(limit as usize - 1).map_or(unread.start, cursor_of);

        let subjects: Vec<_> = rows.iter().map(|row| Subject::Table { table: row.table, seq: row.seq }).collect();
        let records = rows.iter().zip(self.log().log_store().load_subject_records(&subjects).await?);
        Ok(records.rev().map(|(row, linked)| (cursor_of(row), row.table, linked.map(|it| it.record))).collect())
    }

    async fn resolve_search_range(
        &self,
        filter: OpeningFilter,
        before: Option<u64>,
    ) -> Result<SearchRange, DealerError> {
        let store = &self.state.store;
        let (table, hand_number, start_after) = match (filter.hand, filter.table) {
            (Some(id), _) => {
                // Decode only the first record, so that openings can be found even for a damaged hand.
                let records = self.state.read_hand_records(id).await?.records;
                let first = records.first().ok_or(DealerError::HandUnknown(id))?;
                let (begun, _) = PlayedHand::begin(id, first).map_err(|why| DealerError::from_hand_error(id, &why))?;
                (begun.start.table, Some(begun.hand.number()), begun.start.table_tip.seq)
            }
            (None, Some(table)) => (table, None, Seq(0)),
            (None, None) => {
                // A search of all tables follows the signed log, so bring the log up to date for the first page.
                if before.is_none() {
                    self.append_queued_leaves().await?;
                }
                let leaves = self.log().log_store().read_log_state().await?.leaves;
                return Ok(SearchRange { table: None, hand_number: None, cursors: 0..leaves });
            }
        };

        let newest = store.position(table, None).await?.ok_or(DealerError::TableUnknown(table))?.table.seq;
        // If the filter's hand was not played at the filter's table, the range is empty.
        let is_other_table = filter.table.is_some_and(|requested| requested != table);
        let last = if is_other_table { start_after } else { newest };
        Ok(SearchRange { table: Some(table), hand_number, cursors: start_after.next().0..last.next().0 })
    }

    /// Appends all queued leaves to the log, so that an opening is listed as soon as it is committed.
    async fn append_queued_leaves(&self) -> Result<(), DealerError> {
        let log = self.log().log_store();
        let (tries, pause) = APPEND_TRIES;
        for _ in 0..tries {
            if !log.read_log_state().await?.has_queued {
                return Ok(());
            }
            match log.append_queued_leaves(APPEND_BATCH).await? {
                0 => sleep(pause).await,
                moved if moved < APPEND_BATCH.into() => return Ok(()),
                _ => {}
            }
        }
        Err(DealerError::Busy)
    }

    async fn scan_table_records(&self, table: TableId, seqs: Range<u64>) -> Result<Vec<ScannedRecord>, DealerError> {
        let count = u32::try_from(seqs.end - seqs.start).unwrap_or(BATCH);
        let stored = self.state.store.table_records(table, Seq(seqs.start - 1), count).await?;
        let mut records = stored.into_iter().map(|stored| stored.record).peekable();
        Ok(seqs.map(|seq| (seq, table, records.next_if(|record| record.seq.0 == seq))).collect())
    }

    async fn scan_log_records(&self, indexes: Range<u64>) -> Result<Vec<ScannedRecord>, DealerError> {
        let log = self.log().log_store();
        let mut indexed_tables = Vec::new();
        let mut subjects = Vec::new();
        for leaf in log.leaves(indexes).await? {
            if let Ok(Leaf { subject: subject @ Subject::Table { table, .. }, .. }) = Leaf::decode(&leaf.bytes) {
                indexed_tables.push((leaf.index, table));
                subjects.push(subject);
            }
        }
        let records = indexed_tables.into_iter().zip(log.load_subject_records(&subjects).await?);
        Ok(records.map(|((index, table), linked)| (index, table, linked.map(|linked| linked.record))).collect())
    }
}

/// Splits up to `BATCH` cursors off the end of `unread`, but none below `lowest`.
fn take_newest_batch(unread: &mut Range<u64>, lowest: u64) -> Range<u64> {
    let batch = unread.start.max(lowest).max(unread.end.saturating_sub(BATCH.into()))..unread.end;
    unread.end = batch.start;
    batch
}

fn decode_table_record(table: TableId, chained: &ChainedRecord) -> Option<TableRecord> {
    let seq = chained.seq.0;
    TableRecord::decode(&chained.bytes)
        .inspect_err(|error| {
            if LineClass::Storage.admit("TABLE_UNREADABLE", &table.to_string()) {
                tracing::error!(%table, seq, %error, "skipping an unreadable record while listing openings");
            }
        })
        .ok()
}

/// Returns the record's deck opening, if it has one, with the hand ID unset. Adds the table to `damaged` if the record
/// is missing or unreadable.
fn decode_opening(
    table: TableId,
    record: Option<ChainedRecord>,
    damaged: &mut BTreeSet<TableId>,
) -> Option<DeckOpening> {
    let decoded = record.and_then(|chained| Some((chained.seq, decode_table_record(table, &chained)?)));
    let Some((seq, TableRecord { origin, event, .. })) = decoded else {
        damaged.insert(table);
        return None;
    };

    let TableEvent::DeckOpened { hand, auditor, reason, quiet } = event else { return None };
    Some(DeckOpening { table, seq, number: hand, hand: None, auditor, reason, quiet, origin })
}
