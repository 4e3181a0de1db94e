//! Exports finished hands in the order in which they ended. In this order, an export never has to track open hands, and
//! a hand that ends later always comes after the export's cursor.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::attribution::HandActors;
use super::histories::HandHistory;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::guests;
use crate::engine::{Currencies, Micros, Seat, SeatSet, Tournament, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::{ChainedRecord, HandRecord, Seq, Stream, TableRecord, Tip};
use crate::store::{HandEnd, HandQuery};

/// The number of hands read per page.
const PAGE: usize = 20;

/// The result limit of the first search. The limit grows with each search, up to `MAX_SEARCH_LIMIT`, so that few
/// searches are needed, because each one may scan all hands of a player or currency.
const INITIAL_SEARCH_LIMIT: u32 = 250;
const MAX_SEARCH_LIMIT: u32 = 32_000;

/// The maximum number of cached tables.
const MAX_CACHED_TABLES: usize = 10_000;

/// An export in progress.
#[derive(Clone, Debug)]
pub struct Export {
    query: HandQuery,
    viewer: Viewer,
    /// The last hand that was exported.
    cursor: HandEnd,
    /// The `HandEnd::number` of the last hand examined. This is ahead of `cursor` if hands of a private table were
    /// skipped.
    last_examined: u64,
    /// The highest `HandEnd::number` that this export includes, or `None` before the first page.
    until: Option<u64>,
    /// Hands that a search has found but that have not been exported yet.
    found: VecDeque<HandEnd>,
    /// The result limit of the next search, or 0 if there are no more hands.
    search_limit: u32,
    /// A cache of each table's state as of its last exported hand.
    tables: BTreeMap<TableId, TableAtDeal>,
    needs_table: fn(&HandHistory) -> bool,
    has_actors: bool,
    is_finished: bool,
}

#[derive(Clone, Debug)]
struct TableAtDeal {
    tip: Tip,
    name: Arc<str>,
    seat_count: u8,
    sitting_out: SeatSet,
    tournament: Option<Arc<Tournament>>,
}

/// A hand in an export.
pub struct ExportedHand {
    pub history: HandHistory,
    pub(crate) actors: HandActors,
    /// The number of seats at the table when the hand was dealt.
    pub seat_count: u8,
    /// The seats whose players were away when the hand was dealt, as defined by `TableState::is_away`.
    pub sitting_out: SeatSet,
    /// The hand's tournament level, not counting breaks.
    pub level: Option<u32>,
}

impl From<HandHistory> for ExportedHand {
    /// Converts a history without looking up its table. Assumes that the table has the maximum number of seats, and
    /// that a tournament has no breaks.
    fn from(history: HandHistory) -> ExportedHand {
        let level = history.played.opening().level;
        let actors = HandActors::default();
        ExportedHand { history, actors, seat_count: Seat::LAST.number(), sitting_out: SeatSet::default(), level }
    }
}

/// A page of an export. Each entry is either the exported hand or the error from reading it.
type ExportBatch = Vec<(HandEnd, Result<ExportedHand, DealerError>)>;

/// Returns whether the error concerns only one hand's stored data, so that other hands may still be readable.
const fn is_hand_corruption(error: &DealerError) -> bool {
    use DealerError::{Corrupt, DeckUnreadable, Store};
    matches!(error, Corrupt(_) | DeckUnreadable { .. }) || matches!(error, Store(error) if error.is_damage())
}

impl Export {
    /// Sets the predicate that decides whether to look up a hand's table. Each lookup can cost a read from the store.
    pub(crate) fn with_table_lookup(self, needs_table: fn(&HandHistory) -> bool) -> Export {
        Export { needs_table, ..self }
    }

    /// Sets whether to include who is responsible for each event. A player's view never includes this.
    pub(crate) fn with_actors(self, include: bool) -> Export {
        Export { has_actors: include && self.viewer == Viewer::Public, ..self }
    }

    /// The viewer that the hands are exported for.
    pub const fn viewer(&self) -> &Viewer {
        &self.viewer
    }

    /// The requested currencies.
    pub(crate) const fn currencies(&self) -> &Currencies {
        &self.query.currencies
    }

    /// The cursor from which a later export can resume.
    pub const fn place(&self) -> HandEnd {
        self.cursor
    }
}

#[doc(hidden)]
impl Dealer {
    /// Starts an export, or resumes one from the cursor `from`. The export covers all hands that have ended by the time
    /// its first page is read.
    pub fn begin_export(&self, query: HandQuery, viewer: Viewer, from: HandEnd) -> Export {
        let found = VecDeque::new();
        let tables = BTreeMap::new();
        Export {
            query,
            viewer,
            cursor: from,
            last_examined: from.number,
            until: None,
            found,
            search_limit: INITIAL_SEARCH_LIMIT,
            tables,
            needs_table: |_| true,
            has_actors: false,
            is_finished: false,
        }
    }

    /// Returns the next page of an export, as its viewer may see it, or `None` after the last page. A page can be
    /// empty.
    ///
    /// The export ends early if it reaches a hand that the spectator delay still hides from the viewer. It skips hands
    /// at private tables that the viewer may not see.
    ///
    /// # Errors
    /// If the store fails, or the event log does not contain the export's starting cursor. An unreadable hand does not
    /// stop the export.
    pub async fn export_batch(&self, export: &mut Export) -> Result<Option<ExportBatch>, DealerError> {
        if export.is_finished {
            return Ok(None);
        }

        let _permit = self.state.permits.acquire_list().await?;
        let page = self.take_next_hand_ends(export).await?;
        export.is_finished = page.is_empty();
        let ids: Vec<HandId> = page.iter().map(|end| end.hand).collect();

        let mut hands = Vec::with_capacity(page.len());
        for (end, records) in page.into_iter().zip(self.read_hand_records(&ids).await?) {
            // This export searches on from `last_examined`. A later export resumes from `cursor`, which moves only to
            // hands that are in the batch.
            export.last_examined = end.number;
            match self.export_hand(export, end.hand, records).await {
                Err(DealerError::HandUnknown(_)) => {
                    if Box::pin(self.is_private_hand(end.hand, &export.viewer)).await? {
                        continue;
                    }
                    // The spectator delay still hides this hand. Finish with `cursor` before the hand, so that a later
                    // export includes it.
                    export.is_finished = true;
                    break;
                }
                Err(error) if !is_hand_corruption(&error) => return Err(error),
                hand_or_corruption => {
                    hands.push((end, hand_or_corruption));
                    export.cursor = end;
                }
            }
        }

        Ok(Some(hands))
    }

    /// Takes the next page of hands from `export.found`, and first searches for more if none are left.
    async fn take_next_hand_ends(&self, export: &mut Export) -> Result<Vec<HandEnd>, DealerError> {
        // The first batch fixes the end of the export.
        let until = if let Some(until) = export.until {
            until
        } else {
            self.check_export_cursor(export.cursor).await?;
            *export.until.insert(self.state.store.last_end().await?)
        };

        if export.found.is_empty() && export.search_limit > 0 {
            let found = self.state.store.ends(&export.query, export.last_examined, until, export.search_limit).await?;
            let is_last_search = found.len() < export.search_limit as usize;
            export.search_limit = if is_last_search { 0 } else { MAX_SEARCH_LIMIT.min(export.search_limit * 4) };
            export.found = found.into();
        }

        Ok(export.found.drain(..export.found.len().min(PAGE)).collect())
    }

    /// Returns whether the hand was played at a private table that the viewer has no access to.
    async fn is_private_hand(&self, hand: HandId, viewer: &Viewer) -> Result<bool, DealerError> {
        let table = self.state.load_hand(hand).await?.as_borrowed().table;
        Ok(guests::check_table_access(&*self.state.snapshot(table).await?, viewer).is_err())
    }

    /// Builds the export of one finished hand from its records.
    async fn export_hand(
        &self,
        export: &mut Export,
        id: HandId,
        records: Result<Vec<ChainedRecord>, DealerError>,
    ) -> Result<ExportedHand, DealerError> {
        let records = records?;
        let history = self.build_history(id, &records, Duration::ZERO, &export.viewer).await?;
        if history.hand.ended_at.is_none() {
            return Err(DealerError::Corrupt(format!("hand {id}: its last record is missing")));
        }

        let actors = if export.has_actors {
            Box::pin(self.attribute_hand_records(&records)).await?
        } else {
            HandActors::default()
        };
        let first_record = match records.first() {
            Some(first_record) if (export.needs_table)(&history) => first_record,
            _ => return Ok(ExportedHand { actors, ..history.into() }),
        };

        let at_deal = self.table_at_deal(&mut export.tables, history.hand.table, first_record).await?;
        let level = match (&at_deal.tournament, history.played.opening().level) {
            (Some(tournament), Some(number)) => Some(tournament.display_level_number(number)),
            _ => None,
        };
        let history = HandHistory { table_name: Arc::clone(&at_deal.name), ..history };
        Ok(ExportedHand { history, actors, seat_count: at_deal.seat_count, sitting_out: at_deal.sitting_out, level })
    }

    /// Returns the table as it was when the hand with this first record was dealt, and caches it.
    async fn table_at_deal<'a>(
        &self,
        cache: &'a mut BTreeMap<TableId, TableAtDeal>,
        table: TableId,
        first_record: &ChainedRecord,
    ) -> Result<&'a TableAtDeal, DealerError> {
        let tip_at_deal = HandRecord::decode(&first_record.bytes)?.start.map(|start| start.table_tip);
        let at_deal = match cache.remove(&table).filter(|cached| Some(cached.tip) == tip_at_deal) {
            Some(cached) => cached,
            None => self.load_table_at(table, tip_at_deal.unwrap_or_default()).await?,
        };

        if cache.len() >= MAX_CACHED_TABLES {
            cache.clear();
        }
        Ok(&*cache.entry(table).or_insert(at_deal))
    }

    /// Loads the state of a table as of the record `tip`.
    async fn load_table_at(&self, table: TableId, tip: Tip) -> Result<TableAtDeal, DealerError> {
        // Also read the previous record, whose hash is needed to verify this one.
        let read = self.state.store.table_records(table, Seq(tip.seq.0.saturating_sub(2)), 2).await?;
        let mut records = read.iter().map(|stored| &stored.record);
        let before = records.clone().find(|record| record.seq.next() == tip.seq).map_or_default(ChainedRecord::tip);
        let record = records.find(|record| record.tip() == tip && record.follows(&Stream::Table(table), before));
        let Some(record) = record else {
            return Err(DealerError::Corrupt(format!("table {table}: record {} is missing or changed", tip.seq.0)));
        };

        let state = TableRecord::decode(&record.bytes)?.state;
        let sitting_out = Seat::all().filter(|seat| state.is_away(*seat)).collect();
        Ok(TableAtDeal {
            tip,
            name: state.settings.display_name,
            seat_count: state.settings.seat_count,
            sitting_out,
            tournament: state.settings.tournament,
        })
    }

    /// Checks that the cursor is still valid. After a failover, the database may have lost the last exported hand and
    /// given its `HandEnd::number` to another hand.
    async fn check_export_cursor(&self, cursor: HandEnd) -> Result<(), DealerError> {
        let began = cursor.hand.began_at();
        if cursor == HandEnd::default() {
            return Ok(());
        }
        let query =
            HandQuery { from: Some(began), until: Some(Micros(began.0 + 1000)), ..HandQuery::match_all_hands() };
        let found = self.state.store.ends(&query, cursor.number.saturating_sub(1), cursor.number, 1).await?;
        if found == [cursor] { Ok(()) } else { Err(DealerError::PlaceUnknown) }
    }
}
