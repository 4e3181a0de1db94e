//! Exports: all hands that are over, in the order in which they ended. So open hands cost nothing, and no hand appears
//! behind the cursor of an export.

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
use crate::record::{HandRecord, Sealed, Seq, Stream, TableRecord, Tip};
use crate::store::{HandEnd, HandQuery, StoreError};

/// How many hands are read at one time.
const PAGE: usize = 20;

/// How many hands the first search finds, and any search at most. A search may have to read all hands of a player or a
/// currency to find those that ended first. So each finds more than the one before, and there are few of them.
const SEARCH: (u32, u32) = (250, 32_000);

/// How many tables are cached.
const TABLES: usize = 10_000;

/// An export in progress.
#[derive(Clone, Debug)]
pub struct Export {
    query: HandQuery,
    viewer: Viewer,
    /// The last hand that was exported.
    cursor: HandEnd,
    /// The number of the last end that was looked at. Hands of a private table can lie between the cursor and it.
    passed: u64,
    /// The number of the last end that this export includes. `None` before the first page.
    until: Option<u64>,
    /// Hands that were found, and come next.
    found: VecDeque<HandEnd>,
    /// How many hands the next search finds. 0 if there are no more.
    search: u32,
    /// A cache: each table as it was at its last exported hand.
    tables: BTreeMap<TableId, TableAtDeal>,
    needs_table: fn(&HandHistory) -> bool,
    has_actors: bool,
    is_over: bool,
}

#[derive(Clone, Debug)]
struct TableAtDeal {
    tip: Tip,
    name: Arc<str>,
    seat_count: u8,
    sitting_out: SeatSet,
    tournament: Option<Arc<Tournament>>,
}

/// A hand of an export.
pub(crate) struct ExportedHand {
    pub history: HandHistory,
    pub actors: HandActors,
    /// How many seats its table had when it was dealt.
    pub seat_count: u8,
    /// Who sat out then.
    pub sitting_out: SeatSet,
    /// Its level in a tournament, not counting breaks.
    pub level: Option<u32>,
}

impl From<HandHistory> for ExportedHand {
    /// A hand at a table with the most seats, and without breaks.
    fn from(history: HandHistory) -> ExportedHand {
        let level = history.played.opening().level;
        let actors = HandActors::default();
        ExportedHand { history, actors, seat_count: Seat::LAST.number(), sitting_out: SeatSet::default(), level }
    }
}

/// Each hand, or why it cannot be read.
type Batch = Vec<(HandEnd, Result<ExportedHand, DealerError>)>;

/// Whether an error is about what is stored of one hand, so that other hands may be readable.
const fn is_damage(error: &DealerError) -> bool {
    use DealerError::{Corrupt, DeckUnreadable, Store};
    matches!(error, Corrupt(_) | DeckUnreadable { .. } | Store(StoreError::Corrupt(_)))
}

impl Export {
    /// Selects the hands whose table is looked up. That costs up to one read for each hand.
    pub(crate) fn with_tables(self, needs_table: fn(&HandHistory) -> bool) -> Export {
        Export { needs_table, ..self }
    }

    /// Says whether the actors of each hand are wanted. A player's view never has them.
    pub(crate) fn with_actors(self, are_wanted: bool) -> Export {
        Export { has_actors: are_wanted && self.viewer == Viewer::Public, ..self }
    }

    /// The viewer.
    pub const fn viewer(&self) -> &Viewer {
        &self.viewer
    }

    /// The currencies that were asked for.
    pub(crate) const fn currencies(&self) -> &Currencies {
        &self.query.currencies
    }

    /// Where the next export can continue.
    pub const fn place(&self) -> HandEnd {
        self.cursor
    }
}

impl Dealer {
    /// Begins an export, or continues one from its cursor. It includes all hands that are over at its first page.
    pub fn begin_export(&self, query: HandQuery, viewer: Viewer, from: HandEnd) -> Export {
        let (found, tables) = (VecDeque::new(), BTreeMap::new());
        Export {
            query,
            viewer,
            cursor: from,
            passed: from.number,
            until: None,
            found,
            search: SEARCH.0,
            tables,
            needs_table: |_| true,
            has_actors: false,
            is_over: false,
        }
    }

    /// The next hands of an export, as its viewer may see them. A page can be empty. `None` after the last one.
    ///
    /// An export ends early before a hand that its viewer has to wait for as a spectator. It leaves out the
    /// hands that a private table hides from them.
    ///
    /// # Errors
    /// If the store fails, a hand cannot be read, or the record does not contain the cursor that the export began at.
    pub async fn export_page(&self, export: &mut Export) -> Result<Option<Vec<HandHistory>>, DealerError> {
        let before = export.cursor;
        let hands = |batch: Batch| batch.into_iter().map(|(_, hand)| Ok(hand?.history)).collect();
        let page = self.export_batch(export).await.and_then(|batch| batch.map(hands).transpose());
        if page.is_err() {
            // The cursor must not pass hands that the caller did not get.
            (export.cursor, export.found, export.is_over) = (before, VecDeque::new(), false);
            (export.passed, export.search) = (before.number, SEARCH.0);
        }
        page
    }

    /// As [`Dealer::export_page`], but a hand that cannot be read does not stop the export.
    pub(crate) async fn export_batch(&self, export: &mut Export) -> Result<Option<Batch>, DealerError> {
        if export.is_over {
            return Ok(None);
        }
        let _permit = self.state.permits.list().await?;
        let until = if let Some(until) = export.until {
            until
        } else {
            self.check_export_cursor(export.cursor).await?;
            *export.until.insert(self.state.store.last_end().await?)
        };
        if export.found.is_empty() && export.search > 0 {
            let found = self.state.store.ends(&export.query, export.passed, until, export.search).await?;
            export.search = if found.len() < export.search as usize { 0 } else { SEARCH.1.min(export.search * 4) };
            export.found = found.into();
        }
        let page: Vec<HandEnd> = export.found.drain(..export.found.len().min(PAGE)).collect();
        export.is_over = page.is_empty();
        let ids: Vec<HandId> = page.iter().map(|end| end.hand).collect();
        let mut hands = Vec::with_capacity(page.len());
        for (end, records) in page.into_iter().zip(self.records_of_each(&ids).await?) {
            export.passed = end.number;
            match self.exported(export, end.hand, records).await {
                Err(DealerError::HandUnknown(_)) if Box::pin(self.is_private(end.hand, &export.viewer)).await? => {
                    continue;
                }
                Err(DealerError::HandUnknown(_)) => {
                    export.is_over = true;
                    break;
                }
                Err(error) if !is_damage(&error) => return Err(error),
                hand => hands.push((end, hand)),
            }
            export.cursor = end;
        }
        Ok(Some(hands))
    }

    /// Whether the viewer is a stranger to the table of this hand.
    async fn is_private(&self, hand: HandId, viewer: &Viewer) -> Result<bool, DealerError> {
        let table = self.state.load_hand(hand).await?.get().table;
        Ok(guests::check_table(&*self.state.snapshot(table).await?, viewer).is_err())
    }

    /// A hand that has ended.
    async fn exported(
        &self,
        export: &mut Export,
        id: HandId,
        records: Result<Vec<Sealed>, DealerError>,
    ) -> Result<ExportedHand, DealerError> {
        let records = records?;
        let history = self.history_of(id, &records, Duration::ZERO, &export.viewer).await?;
        if history.hand.ended_at.is_none() {
            return Err(DealerError::Corrupt(format!("hand {id}: its last record is missing")));
        }
        let actors =
            if export.has_actors { Box::pin(self.hand_actors(&records)).await? } else { HandActors::default() };
        let Some(first) = records.first().filter(|_| (export.needs_table)(&history)) else {
            return Ok(ExportedHand { actors, ..history.into() });
        };
        let tables = &mut export.tables;
        let (table, tip) = (history.hand.table, HandRecord::decode(&first.bytes)?.start.map(|start| start.table_tip));
        let at_deal = match tables.remove(&table).filter(|cached| Some(cached.tip) == tip) {
            Some(cached) => cached,
            None => self.table_at(table, tip.unwrap_or_default()).await?,
        };
        if tables.len() >= TABLES {
            tables.clear();
        }
        let (table_name, seat_count, sitting_out) =
            (Arc::clone(&at_deal.name), at_deal.seat_count, at_deal.sitting_out);
        let level = at_deal.tournament.as_ref().zip(history.played.opening().level);
        let level = level.map(|(tournament, number)| tournament.level_of_play(number));
        tables.insert(table, at_deal);
        Ok(ExportedHand { history: HandHistory { table_name, ..history }, actors, seat_count, sitting_out, level })
    }

    /// A table as it was at one of its records.
    async fn table_at(&self, table: TableId, tip: Tip) -> Result<TableAtDeal, DealerError> {
        // The hash of the record before is needed to check this one.
        let read = self.state.store.table_records(table, Seq(tip.seq.0.saturating_sub(2)), 2).await?;
        let mut records = read.iter().map(|stored| &stored.record);
        let before = records.clone().find(|record| record.seq.next() == tip.seq).map(Sealed::tip).unwrap_or_default();
        let record = records.find(|record| record.tip() == tip && record.follows(&Stream::Table(table), before));
        let damaged = || DealerError::Corrupt(format!("table {table}: record {} is missing or changed", tip.seq.0));
        let state = TableRecord::decode(&record.ok_or_else(damaged)?.bytes)?.state;
        let sitting_out = Seat::all().filter(|seat| state.is_away(*seat)).collect();
        Ok(TableAtDeal {
            tip,
            name: state.settings.display_name,
            seat_count: state.settings.seat_count,
            sitting_out,
            tournament: state.settings.tournament,
        })
    }

    /// After a failover, the database may have lost the last exported hand, and another one can have its number.
    async fn check_export_cursor(&self, cursor: HandEnd) -> Result<(), DealerError> {
        let began = cursor.hand.began_at();
        if cursor == HandEnd::default() {
            return Ok(());
        }
        let query = HandQuery { from: Some(began), until: Some(Micros(began.0 + 1000)), ..HandQuery::everything() };
        let found = self.state.store.ends(&query, cursor.number.saturating_sub(1), cursor.number, 1).await?;
        if found == [cursor] { Ok(()) } else { Err(DealerError::PlaceUnknown) }
    }
}
