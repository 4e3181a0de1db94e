//! The list queries of the in-memory store: the lobby, transfers and hands.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use razz_dealer::internal::engine::{Chips, Currencies, PlayerId};
use razz_dealer::internal::ledger::{HandId, Seq, TableId, TransferKind, WalletKey};
use razz_dealer::internal::record::{Micros, Tip};
use razz_dealer::internal::store::reports::Books;
use razz_dealer::internal::store::{
    CurrencyLists, CurrencyUse, HandEnd, HandQuery, HandWithRecords, ListedTable, LobbyFilter, PaymentQuery,
    PlayerTransferQuery, Row, StoreError, StoredTransfer, StoredWallet, TransferCursor, TransferQuery, TransferScope,
    WalletFilter, WalletLists,
};

use super::data::{HandRow, TableRow};
use super::{Data, MemoryStore, page};

pub fn lobby(
    data: &Data,
    filter: &LobbyFilter,
    before: Option<(Micros, TableId)>,
    limit: u32,
) -> Vec<Row<(Micros, TableId), ListedTable>> {
    let created_at = |table: &TableRow| table.records.first().map_or(Micros(0), |first| first.stored_at);
    let mut found: Vec<_> = data.tables.iter().map(|(id, table)| ((created_at(table), *id), table)).collect();
    found.retain(|(key, table)| before.is_none_or(|before| *key < before) && matches_lobby_filter(filter, table));
    found.sort_by_key(|(key, _)| Reverse(*key));

    let row = |(key, table): ((Micros, TableId), &TableRow)| {
        let record = table.records.last().expect("a table has a record").record.clone();
        let previous = table.records.iter().rev().nth(1).map_or(Tip::default(), |before| before.record.tip());
        Row { key, row: Ok(ListedTable { created_at: key.0, previous, record }) }
    };
    page(found.into_iter().map(row), limit)
}

fn matches_lobby_filter(filter: &LobbyFilter, table: &TableRow) -> bool {
    let players: Vec<_> = table.players.iter().filter_map(|(_, player)| player.as_ref()).collect();
    assert!(filter.tables.is_empty(), "no command lists tables by their IDs");
    (filter.closed || !table.is_closed)
        && filter.currencies.single_currency().is_none_or(|currency| table.currency == *currency)
        && (!filter.free_seat || players.len() < usize::from(table.seat_count))
        && (table.frees_seats && !table.currency.is_default()
            || filter.min_small_bet.map(Chips::units).is_none_or(|least| table.small_bet >= least)
                && filter.max_small_bet.map(Chips::units).is_none_or(|most| table.small_bet <= most))
        && filter.player.as_ref().is_none_or(|player| players.contains(&player))
        && filter
            .viewer
            .as_ref()
            .zip(table.guests.as_ref())
            .is_none_or(|(viewer, guests)| guests.contains(viewer) || players.contains(&viewer))
}

pub fn transfers(data: &Data, query: &TransferQuery, after: Option<Seq>, limit: u32) -> Vec<StoredTransfer> {
    let belongs = |stored: &&StoredTransfer| {
        let at = stored.transfer.kind.table().map(|(table, _)| table);
        let is_selected = match &query.of {
            TransferScope::Wallet { key: player, table } => {
                stored.transfer.wallet() == *player && table.is_none_or(|table| at == Some(table))
            }
            TransferScope::Table(table) => at == Some(*table),
        };
        let position = query.of.position(stored);
        let stored_at = stored.stored.stored_at;
        let follows = |after| if query.oldest_first { position > after } else { position < after };
        is_selected
            && after.is_none_or(follows)
            && query.from.is_none_or(|from| stored_at >= from)
            && query.until.is_none_or(|until| stored_at < until)
    };

    let all = data.wallets.values().flat_map(|wallet| &wallet.records);
    let mut found: Vec<&StoredTransfer> = all.filter(belongs).collect();
    found.sort_by_key(|stored| query.of.position(stored));
    if !query.oldest_first {
        found.reverse();
    }
    page(found.into_iter().cloned(), limit)
}

/// Returns whether a hand matches the query, ignoring the query's time range.
fn matches_hand_query(data: &Data, query: &HandQuery, id: HandId, hand: &HandRow) -> bool {
    let plays = |player: &PlayerId| {
        let is_open = data.tables[&hand.table].latest.is_some_and(|latest| latest.id == id && latest.is_open);
        let sits = |(_, seated): (_, &Option<PlayerId>)| seated.as_ref() == Some(player);
        hand.results.iter().any(|result| result.player == *player)
            || is_open && data.tables[&hand.table].players.iter().any(sits)
    };
    query.table.is_none_or(|table| hand.table == table)
        && query.currency().is_none_or(|currency| data.tables[&hand.table].currency == *currency)
        && query.player.as_ref().is_none_or(plays)
}

pub fn hands(data: &Data, query: &HandQuery, after: Option<HandId>, limit: u32) -> Vec<HandId> {
    let (first, end) = query.ids(after);
    let found = data
        .hands
        .iter()
        .filter(|(id, hand)| **id >= first && **id < end && matches_hand_query(data, query, **id, hand));
    page(found.map(|(id, _)| *id).rev(), limit)
}

/// Returns the matching hand ends whose numbers are above `numbers.start` and at most `numbers.end`.
pub fn ends(data: &Data, query: &HandQuery, numbers: Range<u64>, limit: u32) -> Vec<HandEnd> {
    let (first, end) = query.ids(None);
    let all = (1..).zip(&data.ended).map(|(number, hand)| HandEnd { number, hand: *hand });
    let found = all.filter(|ended| numbers.contains(&(ended.number - 1)) && (first..end).contains(&ended.hand));
    page(found.filter(|ended| matches_hand_query(data, query, ended.hand, &data.hands[&ended.hand])), limit)
}

pub fn records_of(data: &Data, hands: &[HandId]) -> Vec<HandWithRecords> {
    let records = |hand: &HandRow| hand.records.iter().map(|stored| stored.record.clone()).collect();
    let all = data.hands.iter().filter(|(id, _)| hands.contains(id));
    all.map(|(id, hand)| (*id, records(hand))).collect()
}

#[async_trait]
impl WalletLists for MemoryStore {
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&WalletKey>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError> {
        let WalletFilter::Owner(owner) = filter else { unimplemented!("a command needs no other filter") };
        let data = self.data();
        let wallets = data.wallets.iter().filter(|(key, _)| key.owner() == *owner && Some(*key) > after);
        Ok(page(wallets.map(|(key, row)| StoredWallet { key: key.clone(), tip: row.tip, balance: row.balance }), limit))
    }

    async fn player_transfers(
        &self,
        _: &PlayerTransferQuery,
        _: Option<&TransferCursor>,
        _: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        unimplemented!("no command lists transfers")
    }

    async fn payments(
        &self,
        query: &PaymentQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let PaymentQuery {
            currencies: Currencies::All,
            from: None,
            until: Some(until),
            oldest_first: false,
            includes_house: false,
        } = query
        else {
            unimplemented!("only an audit lists payments")
        };
        let key = |cursor: TransferCursor| (cursor.stored_at, cursor.wallet, cursor.seq);
        let key_of = |row: &StoredTransfer| key(TransferCursor::from_transfer(row));

        let mut rows: Vec<_> = self.data().payments().filter(|row| row.stored.stored_at < *until).cloned().collect();
        rows.retain(|row| after.is_none_or(|after| key_of(row) < key(after.clone())));
        rows.sort_by_key(key_of);
        Ok(page(rows.into_iter().rev(), limit))
    }
}

#[async_trait]
impl CurrencyLists for MemoryStore {
    async fn currency_names(&self) -> Result<Vec<String>, StoreError> {
        unimplemented!("{NO_CURRENCIES}")
    }

    async fn currency_uses(&self, _: &[String], _: u32) -> Result<Vec<CurrencyUse>, StoreError> {
        unimplemented!("{NO_CURRENCIES}")
    }

    async fn first_table_records(&self, _: &[String], _: u32) -> Result<Vec<(String, Vec<u8>)>, StoreError> {
        unimplemented!("{NO_CURRENCIES}")
    }

    async fn chips_in_play(&self) -> Result<Vec<(String, u64)>, StoreError> {
        unimplemented!("{NO_CURRENCIES}")
    }
}

const NO_CURRENCIES: &str = "the simulation declares no currencies, and has no metrics";

impl Data {
    fn payments(&self) -> impl Iterator<Item = &StoredTransfer> {
        let rows = self.wallets.values().flat_map(|wallet| &wallet.records);
        rows.filter(|row| matches!(row.transfer.kind, TransferKind::Deposit | TransferKind::Withdrawal))
    }

    /// Returns the current books. All wallets count as players' wallets, and all chips at tables as those of seats.
    pub(super) fn books(&self) -> BTreeMap<String, Books> {
        let mut by_currency = BTreeMap::<String, Books>::new();
        for StoredTransfer { transfer, .. } in self.payments() {
            let books = by_currency.entry(transfer.currency.to_string()).or_insert_with(|| {
                let total = self.total(&transfer.currency);
                Books { in_wallets: total.in_wallets, at_seats: total.at_tables, ..Books::default() }
            });
            books.deposits += i128::from(transfer.gain().max(0));
            books.withdrawals -= i128::from(transfer.gain().min(0));
        }
        by_currency
    }
}
