//! Finds a page of hands without scanning all the hands that do not match.
//!
//! No index covers every filter: a hand's currency is stored only on its table, and exports are ordered by when hands
//! ended. The best index depends on the data, so a search alternates between all applicable indexes until one of them
//! completes the page. This costs a few times as much as the best index alone, and each statement reads a bounded
//! number of rows.
//!
//! More indexes would add writes to every hand. With the existing indexes, the costs are as follows
//! (`tests/service/store/search/costs.rs` counts the reads):
//! - The cost of a page in a rare currency grows with the page size and the number of tables in that currency.
//! - An export reads about as many hands as it writes. A resumed export reads either the hands that have ended since
//!   it stopped or the hands that match its filter, whichever are fewer.
//! - If two filters each match many hands but few hands match both, the search costs as much as the more selective
//!   filter alone.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

use async_trait::async_trait;

use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::store::interface::{HandEnd, HandQuery, StoreError};

/// The maximum number of rows in one step. The step size starts at the page size and doubles each round.
const MAX_ROWS_PER_STEP: u32 = 4_096;
/// The maximum number of tables in one step. In Postgres, each table costs a lookup in every monthly partition.
const MAX_TABLES_PER_STEP: u32 = 256;
/// The maximum number of player results in a hand, which is one per seat.
const MAX_RESULTS_PER_HAND: u32 = 8;

/// A table's creation time and ID.
pub(in crate::store) type TableKey = (Micros, TableId);

/// The attributes of a hand that are compared with a `HandQuery`.
pub(in crate::store) struct HandAttributes {
    pub hand: HandId,
    pub table: Option<TableId>,
    /// The table's currency. A hand whose table is missing gets the default currency, so that lists still show it.
    pub currency: String,
    /// The hand's end number. `None` if the hand is open, or if the requested player has no result in it.
    pub ended: Option<i64>,
}

/// The index scans that a search uses. Each method reads about as many rows as it returns.
#[async_trait]
pub(in crate::store) trait HandIndexes: Sync {
    /// Lists hands newest first. If `player` is set, lists only the hands in which that player has a result.
    async fn hands_by_time(&self, player: Option<&PlayerId>, ids: &Range<HandId>, limit: u32) -> ScanResult<HandId>;

    /// Lists the newest hands of each table in `tables`. Hand IDs must be at least `first`, and below the hand ID that
    /// is paired with the table. `limit` applies per table.
    async fn hands_at_tables(
        &self,
        tables: &[(TableId, HandId)],
        first: HandId,
        limit: u32,
    ) -> ScanResult<(TableId, HandId)>;

    /// Lists finished hands by end number, with one row for each player in a hand. Hands outside `ids` may be omitted.
    async fn hands_by_end_number(
        &self,
        numbers: &RangeInclusive<u64>,
        ids: &Range<HandId>,
        limit: u32,
    ) -> ScanResult<HandEnd>;

    /// Lists the tables in a currency, newest first.
    async fn tables_in_currency(
        &self,
        currency: &Currency,
        before: Option<TableKey>,
        limit: u32,
    ) -> ScanResult<TableKey>;

    /// Lists the tables that a wallet has transferred chips to or from, by descending ID. A table appears once per
    /// transfer.
    async fn tables_of_wallet(&self, wallet: &WalletKey, before: Option<TableId>, limit: u32) -> ScanResult<TableId>;

    /// Lists the open hands at the tables where a player sits.
    async fn open_hands_of(&self, player: &PlayerId) -> ScanResult<HandId>;

    /// Loads the filter attributes of `hands`, which must be sorted.
    async fn hand_attributes(&self, hands: &[HandId], player: Option<&PlayerId>) -> ScanResult<HandAttributes>;
}

pub(in crate::store) type ScanResult<T> = Result<Vec<T>, StoreError>;

/// See [`crate::store::HandLists::hands`].
pub(in crate::store) async fn find_newest_hands(
    store: &dyn HandIndexes,
    query: &HandQuery,
    ids: Range<HandId>,
    limit: u32,
) -> ScanResult<HandId> {
    let mut search = Search::new(store, query, ids, Page::Newest(BTreeSet::new()), limit);
    if let Some(player) = &query.player {
        // Read the open hands before the results, so that a hand that ends in between is not missed.
        search.add_matching_hands(store.open_hands_of(player).await?, None).await?;
    }
    Ok(search.find_matching_hands().await?.into_iter().map(|end| end.hand).collect())
}

/// See [`crate::store::HandLists::ends`].
pub(in crate::store) async fn find_ended_hands(
    store: &dyn HandIndexes,
    query: &HandQuery,
    numbers: [u64; 2],
    limit: u32,
) -> ScanResult<HandEnd> {
    let (first, end) = query.ids(None);
    let [after, until] = numbers;
    let page = Page::Ended { numbers: after.saturating_add(1)..=until, found: BTreeMap::new() };
    Search::new(store, query, first..end, page, limit).find_matching_hands().await
}

/// The best matches so far.
enum Page {
    Newest(BTreeSet<HandId>),
    Ended {
        /// The range of end numbers that have not been examined and could still be on the page.
        numbers: RangeInclusive<u64>,
        /// The matches by end number. In a damaged database, several hands can share a number. The page must include
        /// all of them, because the next page begins after that number.
        found: BTreeMap<u64, BTreeSet<HandId>>,
    },
}

struct Search<'a> {
    store: &'a dyn HandIndexes,
    query: &'a HandQuery,
    limit: u32,
    page: Page,
    /// The range of hand IDs that have not been examined and could still be on the page. All index scans share this
    /// range, so progress in one scan saves work in the others.
    ids: Range<HandId>,
    /// The tables that may have more matches, each with the oldest hand examined there.
    tables: Vec<(TableId, HandId)>,
    last_table: Option<TableKey>,
    has_all_tables: bool,
}

impl<'a> Search<'a> {
    fn new(store: &'a dyn HandIndexes, query: &'a HandQuery, ids: Range<HandId>, page: Page, limit: u32) -> Search<'a> {
        let tables = Vec::from_iter(query.table.map(|id| (id, ids.end)));
        let has_all_tables = query.table.is_some();
        Search { store, query, limit, page, ids, tables, last_table: None, has_all_tables }
    }

    async fn find_matching_hands(mut self) -> ScanResult<HandEnd> {
        let query = self.query;
        let mut step = self.limit.min(MAX_ROWS_PER_STEP);
        let time_narrows = matches!(self.page, Page::Newest(_)) || query.from.is_some() || query.until.is_some();
        let walks_time = query.player.is_some() || query.table.is_none() && time_narrows;
        let walks_tables = query.table.is_some() || query.currency().is_some();

        while !self.is_done() {
            self.scan_by_end_number(step).await?;
            if walks_time && !self.is_done() {
                self.scan_by_time(step).await?;
            }
            if walks_tables && !self.is_done() {
                self.scan_by_tables(step).await?;
            }
            step = (step * 2).min(MAX_ROWS_PER_STEP);
        }

        Ok(match self.page {
            Page::Newest(found) => found.into_iter().rev().map(|hand| HandEnd { number: 0, hand }).collect(),
            Page::Ended { found, .. } => found
                .into_iter()
                .flat_map(|(number, hands)| hands.into_iter().map(move |hand| HandEnd { number, hand }))
                .collect(),
        })
    }

    fn is_done(&self) -> bool {
        let has_no_ends = matches!(&self.page, Page::Ended { numbers, .. } if numbers.is_empty());
        self.limit == 0 || self.ids.is_empty() || has_no_ends
    }

    async fn scan_by_end_number(&mut self, step: u32) -> Result<(), StoreError> {
        let Page::Ended { numbers, .. } = &self.page else { return Ok(()) };
        let mut limit = (step + 1) * MAX_RESULTS_PER_HAND;
        // An end number has several rows, and the limit may cut off some rows of the last one. The next scan therefore
        // resumes at that number. If all rows have the first number of the range, raise the limit to make progress.
        let (mut ends, next) = loop {
            let ends = self.store.hands_by_end_number(numbers, &self.ids, limit).await?;
            match ends.get(limit as usize - 1).map(|last| last.number) {
                Some(next) if next == *numbers.start() => limit *= 2,
                next => break (ends, next),
            }
        };
        ends.dedup();

        // A hand with few players has few rows, so the scan may have returned more than `step` hands. Leave the extra
        // hands for the next step.
        let next = ends.get(step as usize).map(|end| end.number).filter(|next| next > numbers.start()).or(next);
        let hands = ends.iter().filter(|end| next.is_none_or(|next| end.number < next)).map(|end| end.hand);
        self.add_matching_hands(hands.collect(), self.query.player.as_ref()).await?;

        match (&mut self.page, next) {
            (Page::Ended { numbers, .. }, Some(next)) => *numbers = next..=*numbers.end(),
            _ => self.ids.end = self.ids.start,
        }
        Ok(())
    }

    async fn scan_by_time(&mut self, step: u32) -> Result<(), StoreError> {
        let player = self.query.player.as_ref();
        let hands = self.store.hands_by_time(player, &self.ids, step).await?;
        let next = hands.get(step as usize - 1).copied();
        self.add_matching_hands(hands, player).await?;
        self.ids.end = next.unwrap_or(self.ids.start);
        Ok(())
    }

    async fn scan_by_tables(&mut self, step: u32) -> Result<(), StoreError> {
        let room = step.min(MAX_TABLES_PER_STEP).saturating_sub(row_count(&self.tables));
        if !self.has_all_tables && room > 0 {
            self.load_more_tables(room).await?;
        }
        for (_, before) in &mut self.tables {
            *before = self.ids.end.min(*before);
        }

        let each = step.div_ceil(row_count(&self.tables).max(1));
        let mut hands = self.store.hands_at_tables(&self.tables, self.ids.start, each).await?;
        self.add_matching_hands(hands.iter().map(|(_, hand)| *hand).collect(), self.query.player.as_ref()).await?;

        hands.sort_unstable();
        let full = hands.chunk_by(|one, next| one.0 == next.0).filter(|of_table| row_count(of_table) == each);
        self.tables = full.map(|of_table| of_table[0]).filter(|(_, oldest)| *oldest > self.ids.start).collect();
        if self.has_all_tables {
            self.ids.end = self.tables.iter().map(|(_, before)| *before).max().unwrap_or(self.ids.start);
        }
        Ok(())
    }

    async fn load_more_tables(&mut self, limit: u32) -> Result<(), StoreError> {
        let Some(currency) = self.query.currency() else { return Ok(()) };
        let mut keys = match &self.query.player {
            None => self.store.tables_in_currency(currency, self.last_table, limit).await?,
            // A player must buy in before playing, so every table that they played at appears in their wallet's
            // transfers.
            Some(player) => {
                let wallet = WalletKey::new(player, currency);
                let before = self.last_table.map(|(_, id)| id);
                self.store
                    .tables_of_wallet(&wallet, before, limit)
                    .await?
                    .into_iter()
                    .map(|id| (Micros(0), id))
                    .collect()
            }
        };

        (self.has_all_tables, self.last_table) = (row_count(&keys) < limit, keys.last().copied());
        keys.dedup();
        self.tables.extend(keys.into_iter().map(|(_, id)| (id, self.ids.end)));
        Ok(())
    }

    /// Adds the matching hands to the page. If `player` is set, a hand must also have a result for that player.
    async fn add_matching_hands(
        &mut self,
        mut hands: Vec<HandId>,
        player: Option<&PlayerId>,
    ) -> Result<(), StoreError> {
        hands.retain(|hand| self.ids.contains(hand));
        if hands.is_empty() {
            return Ok(());
        }

        hands.sort_unstable();
        for attributes in self.store.hand_attributes(&hands, player).await? {
            if self.query.table.is_none_or(|table| attributes.table == Some(table))
                && self.query.currency().is_none_or(|currency| attributes.currency == currency.as_str())
                && (player.is_none() || attributes.ended.is_some())
            {
                self.add_hand_to_page(&attributes);
            }
        }
        Ok(())
    }

    /// Adds a match to the page. Once the page is full, narrows the search to the hands that could still displace the
    /// page's last entry.
    fn add_hand_to_page(&mut self, attributes: &HandAttributes) {
        let limit = self.limit as usize;
        match &mut self.page {
            Page::Newest(found) => {
                found.insert(attributes.hand);
                if found.len() > limit {
                    found.pop_first();
                }
                if found.len() == limit
                    && let Some(oldest) = found.first()
                {
                    self.ids.start = *oldest;
                }
            }
            Page::Ended { numbers, found } => {
                let number = attributes.ended.and_then(|number| u64::try_from(number).ok());
                let Some(number) = number.filter(|number| numbers.contains(number)) else { return };

                found.entry(number).or_default().insert(attributes.hand);
                if found.len() > limit {
                    found.pop_last();
                }
                if found.len() == limit
                    && let Some((last, _)) = found.last_key_value()
                {
                    *numbers = *numbers.start()..=*last;
                }
            }
        }
    }
}

fn row_count<T>(rows: &[T]) -> u32 {
    u32::try_from(rows.len()).unwrap_or(u32::MAX)
}
