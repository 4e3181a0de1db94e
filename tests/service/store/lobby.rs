//! Tests the lobby, a filtered list of tables with the newest first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::engine::{PlayerId, Settings, Stakes, TableCommand, TableSettings};
use razz_dealer::internal::ledger::{TableId, TransferKind, WalletKey};
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::replay::{PlayedTable, PlayedWallet};
use razz_dealer::internal::store::{Commit, ListedTable, LobbyFilter, Row, Store};
use support::model::{Model, chips, player, request_key, seat, settings, transfer};
use support::wallet_of;
use tokio::task::JoinSet;

use super::{SharedStore, read_all_pages};

type LobbyRow = Row<(Micros, TableId), ListedTable>;

/// A table that the lobby is expected to contain.
struct ExpectedTable {
    number: u16,
    small_bet: i64,
    seat_count: u8,
    players: &'static [&'static str],
    closed: bool,
}

/// The test tables in creation order, which differs from the order of their IDs.
const TABLES: [ExpectedTable; 7] = [
    ExpectedTable { number: 5, small_bet: 10, seat_count: 8, players: &[], closed: false },
    ExpectedTable { number: 2, small_bet: 10, seat_count: 2, players: &["ann", "bob"], closed: false },
    ExpectedTable { number: 7, small_bet: 20, seat_count: 2, players: &["ann"], closed: false },
    ExpectedTable { number: 1, small_bet: 20, seat_count: 2, players: &["ann", "bob"], closed: true },
    ExpectedTable { number: 4, small_bet: 40, seat_count: 8, players: &["bob"], closed: true },
    ExpectedTable { number: 6, small_bet: 40, seat_count: 3, players: &["bob", "ann"], closed: false },
    ExpectedTable { number: 3, small_bet: 10, seat_count: 8, players: &[], closed: true },
];

impl ExpectedTable {
    /// Creates the table in `store`. `wallets` carries the players' wallets from one table to the next.
    async fn create(&self, store: &dyn Store, wallets: &mut BTreeMap<WalletKey, PlayedWallet>) {
        let mut model = Model::new(store, self.number).await;
        model.wallets = std::mem::take(wallets);
        model.commit(store, model.create("create")).await.expect("created");

        let stakes = Stakes::new(chips(2), chips(3), chips(self.small_bet)).expect("stakes");
        let settings = TableSettings { seat_count: self.seat_count, ..Settings { stakes, ..settings() }.into() };
        let change = model.change("settings", &TableCommand::ChangeSettings(settings));
        model.commit(store, change).await.expect("changed");

        // Seat and remove a player, who must then not match the player filter.
        seat_player(store, &mut model, 1, "guest").await;
        let leave = TableCommand::LeaveSeat { player: player("guest"), after_hand: false };
        model.commit(store, model.change("leave", &leave)).await.expect("left");

        for (number, name) in (1..).zip(self.players) {
            seat_player(store, &mut model, number, name).await;
        }
        if self.closed {
            model.commit(store, model.change("close", &TableCommand::Close)).await.expect("closed");
        }
        *wallets = model.wallets;
    }

    fn matches(&self, filter: &LobbyFilter) -> bool {
        let sits = |player: &PlayerId| self.players.contains(&player.as_str());
        (filter.closed || !self.closed)
            && (!filter.free_seat || self.players.len() < usize::from(self.seat_count))
            && filter.min_small_bet.is_none_or(|least| chips(self.small_bet) >= least)
            && filter.max_small_bet.is_none_or(|most| chips(self.small_bet) <= most)
            && filter.player.as_ref().is_none_or(sits)
    }
}

pub(super) async fn seat_player(store: &dyn Store, model: &mut Model, number: u8, name: &str) {
    let player = player(name);
    let amount = chips(100);
    let request = request_key(&format!("for table {}", model.id));
    let deposit = transfer(&model.wallet(&wallet_of(&player)), &request, amount, TransferKind::Deposit);
    model.commit(store, Commit::Transfer(Box::new(deposit))).await.expect("deposited");
    let take = TableCommand::TakeSeat { seat: Some(seat(number)), player, chips: amount };
    model.commit(store, model.change(name, &take)).await.expect("seated");
}

async fn list_lobby(store: &dyn Store, filter: &LobbyFilter, limit: usize) -> Vec<LobbyRow> {
    read_all_pages(limit, |row: &LobbyRow| row.key, async |before, limit| store.lobby(filter, before, limit).await)
        .await
}

/// Returns every combination of lobby filters.
fn filter_combinations() -> Vec<LobbyFilter> {
    let bets = [None, Some(chips(10)), Some(chips(20)), Some(chips(21))];
    let mut filters = vec![LobbyFilter::default()];
    let mut vary = |change: &dyn Fn(&LobbyFilter) -> Vec<LobbyFilter>| {
        filters = filters.iter().flat_map(change).collect();
    };
    vary(&|one| [false, true].map(|free_seat| LobbyFilter { free_seat, ..one.clone() }).into());
    vary(&|one| [false, true].map(|closed| LobbyFilter { closed, ..one.clone() }).into());
    vary(&|one| bets.map(|min_small_bet| LobbyFilter { min_small_bet, ..one.clone() }).into());
    vary(&|one| bets.map(|max_small_bet| LobbyFilter { max_small_bet, ..one.clone() }).into());
    let players = [None, Some("ann"), Some("bob"), Some("guest")];
    vary(&|one| players.map(|name| LobbyFilter { player: name.map(player), ..one.clone() }).into());
    filters
}

pub(super) async fn lobby_lists_matching_tables_newest_first(store: SharedStore) {
    let mut wallets = BTreeMap::new();
    for known in &TABLES {
        known.create(&*store, &mut wallets).await;
        // Give each table a distinct timestamp. SQLite's clock has millisecond resolution.
        tokio::time::sleep(Duration::from_millis(2)).await;
    }

    let all = LobbyFilter { closed: true, ..LobbyFilter::default() };
    for (listed, known) in list_lobby(&*store, &all, 50).await.into_iter().zip(TABLES.iter().rev()) {
        let (created_at, id) = listed.key;
        let table = listed.row.expect("a table");
        let state = PlayedTable::read(id, &table.record, table.previous).expect("its last record").state;
        let players = state.seats.iter().filter_map(|(_, seat)| seat.as_ref().map(|occupant| occupant.player.as_str()));
        assert_eq!(players.collect::<Vec<_>>(), known.players);
        assert_eq!((state.settings.hand.stakes.small_bet(), state.closed), (chips(known.small_bet), known.closed));
        assert_eq!(table.created_at, created_at);
    }

    let newest_first: Vec<u16> = TABLES.iter().rev().map(|known| known.number).collect();
    for limit in 1..=8 {
        assert_eq!(table_numbers(&list_lobby(&*store, &all, limit).await), newest_first, "in pages of {limit}");
    }

    let ids: Vec<_> = list_lobby(&*store, &all, 50).await.iter().map(|row| row.key.1).collect();
    let some = LobbyFilter { tables: vec![ids[3], TableId([7; 16]), ids[0], ids[3]], ..all.clone() };
    assert_eq!(table_numbers(&list_lobby(&*store, &some, 1).await), [newest_first[0], newest_first[3]]);

    for filter in filter_combinations() {
        let expected: Vec<u16> =
            TABLES.iter().rev().filter(|known| known.matches(&filter)).map(|known| known.number).collect();
        for limit in [2, 50] {
            assert_eq!(
                table_numbers(&list_lobby(&*store, &filter, limit).await),
                expected,
                "{filter:?} in pages of {limit}"
            );
        }
    }
}

/// Returns the number of each table, which the model puts into the first two bytes of its ID.
fn table_numbers(listed: &[LobbyRow]) -> Vec<u16> {
    listed.iter().map(|row| u16::from_be_bytes([row.key.1.0[0], row.key.1.0[1]])).collect()
}

pub(super) async fn lobby_pages_are_stable_when_tables_are_added(store: SharedStore) {
    // Create the tables concurrently, so that some may share a timestamp.
    let mut created = JoinSet::new();
    for number in 1..=12 {
        let store = Arc::clone(&store);
        created.spawn(async move { Model::with_players(&*store, number, &[]).await });
    }
    created.join_all().await;

    let open = LobbyFilter::default();
    let before = list_lobby(&*store, &open, 50).await;
    assert!(before.len() == 12 && before.is_sorted_by(|newer, older| newer.key > older.key), "{before:?}");

    for limit in [1, 2, 5] {
        let before = list_lobby(&*store, &open, 50).await;
        let mut seen = Vec::<LobbyRow>::new();
        // Each page size has its own range of numbers for new tables.
        let mut number = u16::try_from(100 * limit).expect("small");
        loop {
            let page = store.lobby(&open, seen.last().map(|row| row.key), limit).await.expect("a page");
            if page.is_empty() {
                break;
            }
            seen.extend(page);

            // Add a newer table after each page.
            tokio::time::sleep(Duration::from_millis(2)).await;
            Model::with_players(&*store, number, &[]).await;
            number += 1;
        }

        assert_eq!(seen, before, "in pages of {limit}");
        assert_eq!(
            table_numbers(&list_lobby(&*store, &open, 1).await)[0],
            number - 1,
            "the next time, it is the first one"
        );
    }
}
