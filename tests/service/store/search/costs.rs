//! Tests that the cost of reading a page depends on the page size, not on the size of the database. Cost is measured in
//! rows on Postgres, and in file pages on SQLite.

use razz_dealer::internal::engine::{Currencies, Currency, Micros};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::store::{HandQuery, LobbyFilter, PaymentQuery, PlayerTransferQuery, Store, WalletFilter};
use razz_dealer::internal::world::World;
use support::database::run;
use support::model::player;
use support::test_dealer::TestDb;

use super::{SyntheticHand, insert_hands, matching_hands, one_currency, table_id};

const PAGE_SIZE: u32 = 20;

/// Returns two database sizes in hands, one ten times the other. `tests/run --long` uses larger sizes.
fn hand_counts() -> [u32; 2] {
    let most = std::env::var("RAZZ_SEARCH_HANDS").map_or(32_000, |hands| hands.parse().expect("a number"));
    [most / 10, most]
}

#[derive(Debug)]
enum PageQuery {
    Hands(HandQuery),
    Export(HandQuery),
    Tables(LobbyFilter),
    Wallets(&'static str),
    Payments(&'static str),
    PlayerTransfers { oldest_first: bool },
}

/// Generates `count` hands, of which one uses the default currency. The first quarter use a currency that is no longer
/// played, and 40 hands spread over the rest use a rare one.
fn generate_hands(count: u32) -> Vec<SyntheticHand> {
    let start = World::system().now() - 1_000_000_000;
    let build_hand = |number: u32| {
        let (table, currency, players) = match number {
            _ if number < count / 4 => (number % 3, "old", ["ann", "eve"]),
            _ if number == count / 2 + 1 => (3, "", ["ann", "cid"]),
            // Of these 53 hands, the first quarter has already gone to the old currency.
            _ if number.is_multiple_of(count / 53) => (4 + number % 2, "rare", ["bob", "dan"]),
            _ => (6 + number % 30, "play", ["ann", "bob"]),
        };
        let id = HandId::first_at(Micros(start + i64::from(number) * 1_000));
        SyntheticHand { id, ended: u64::from(number) + 1, table, currency, players }
    };
    (0..count).map(build_hand).collect()
}

/// Inserts `count` deposits. Fay has most of them, but as in a room with tournaments, most wallets have only one.
async fn insert_payments(db: &TestDb, count: u32) {
    let (hash, time) = match db {
        TestDb::Sqlite(_) => ("zeroblob(32)", "n"),
        TestDb::Postgres(_) => ("sha256('')", "to_timestamp(n)"),
    };
    let wallet = format!(
        "CASE WHEN n <= 25 THEN 'fay' WHEN n % {} = 0 THEN 'fay rare' WHEN n % 3 = 0 THEN 'fay play' \
         ELSE 'guest-' || n || ' cup-0' END",
        count / 30
    );
    db.tamper(&format!(
        "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {count}) \
         INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes, stored_at) \
         SELECT {wallet}, n, '', 'r' || n, 1, {hash}, {hash}, {time} FROM numbers; \
         INSERT INTO wallets (player, seq, hash, balance) \
         SELECT DISTINCT player, 1, {hash}, 0 FROM wallet_records WHERE player LIKE 'fay%'"
    ))
    .await;
}

fn page_queries(hands: &[SyntheticHand]) -> Vec<PageQuery> {
    let of = |currencies, name: Option<&str>| HandQuery { currencies, player: name.map(player), ..Default::default() };
    let at = |number, name| HandQuery { table: Some(table_id(number)), ..of(one_currency(""), name) };
    let [from, until] = [0, 50].map(|later| Some(hands[hands.len() / 2 + later].id.began_at()));
    let mut queries = vec![at(1, None), at(3, Some("ann")), at(6, Some("cid"))];
    queries.extend(["", "old", "rare", "none"].map(|currency| of(one_currency(currency), None)));
    queries.extend(["", "old", "rare"].map(|currency| of(one_currency(currency), Some("ann"))));
    queries.extend([None, Some("eve"), Some("dan")].map(|name| of(Currencies::All, name)));
    queries
        .extend([of(one_currency("play"), Some("eve")), HandQuery { from, until, ..of(one_currency("play"), None) }]);

    let lobbies = [("", true), ("", false), ("old", true), ("cup-1", true), ("cup-1", false)];
    let lobby = |(name, closed)| {
        PageQuery::Tables(LobbyFilter { currencies: one_currency(name), closed, ..Default::default() })
    };
    let hand_pages = queries.into_iter().flat_map(|query| [PageQuery::Hands(query.clone()), PageQuery::Export(query)]);
    let ann_tables = LobbyFilter { player: Some(player("ann")), currencies: Currencies::All, ..Default::default() };

    hand_pages
        .chain([PageQuery::Tables(ann_tables)])
        .chain(lobbies.map(lobby))
        .chain(["", "old", "cup-1"].map(PageQuery::Wallets))
        .chain(["", "play", "rare"].map(PageQuery::Payments))
        .chain([false, true].map(|oldest_first| PageQuery::PlayerTransfers { oldest_first }))
        .collect()
}

async fn read_page(store: &dyn Store, page: &PageQuery, hands: &[SyntheticHand]) {
    let ids = |query| matching_hands(hands, query).map(|hand| hand.id);
    match page {
        PageQuery::Hands(query) => {
            let found = store.hands(query, None, PAGE_SIZE).await.expect("hands");
            assert!(ids(query).collect::<Vec<_>>().iter().rev().take(PAGE_SIZE as usize).eq(&found), "{page:?}");
        }
        PageQuery::Export(query) => {
            let found = store.ends(query, 0, store.last_end().await.expect("a number"), PAGE_SIZE).await.expect("ends");
            assert!(ids(query).take(PAGE_SIZE as usize).eq(found.iter().map(|end| end.hand)), "{page:?}");
        }
        PageQuery::Tables(filter) => drop(store.lobby(filter, None, PAGE_SIZE).await.expect("tables")),
        PageQuery::Wallets(currency) => {
            let filter = WalletFilter::Currency(Currency::new(currency).unwrap_or_default());
            store.parts().wallet_lists.list_wallets(&filter, None, PAGE_SIZE).await.expect("wallets");
        }
        PageQuery::Payments(currency) => {
            let currencies = one_currency(currency);
            let query = PaymentQuery { currencies, from: None, until: None, oldest_first: false, includes_house: true };
            let found = store.parts().wallet_lists.payments(&query, None, PAGE_SIZE).await.expect("payments");
            assert_eq!(found.len(), PAGE_SIZE as usize, "{page:?}");
        }
        &PageQuery::PlayerTransfers { oldest_first } => {
            let query = PlayerTransferQuery { owner: player("fay"), from: None, until: None, oldest_first };
            let found = store.parts().wallet_lists.player_transfers(&query, None, PAGE_SIZE).await.expect("transfers");
            let is_in_order =
                found.is_sorted_by(|one, next| (one.stored.stored_at < next.stored.stored_at) == oldest_first);
            assert!(is_in_order && found.len() == PAGE_SIZE as usize, "{page:?}");
        }
    }
}

async fn check_page_costs(db: &TestDb, hands: &[SyntheticHand], max_cost: i64) {
    let mut before = db.read_count().await;
    let mut costs = Vec::new();

    for page in page_queries(hands) {
        let store = db.store().await;
        read_page(&*store, &page, hands).await;
        store.close().await;
        let after = db.read_count().await;
        costs.push((after - std::mem::replace(&mut before, after), page));
    }

    println!("{} hands: {:?}", hands.len(), costs.iter().map(|(cost, _)| cost).collect::<Vec<_>>());
    costs.retain(|(cost, _)| !(1..=max_cost).contains(cost));
    assert!(costs.is_empty(), "with {} hands: {costs:#?}", hands.len());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn paged_queries_read_few_rows_on_postgres() {
    const MAX_ROWS: i64 = 1_500;

    for size in hand_counts() {
        let db = TestDb::postgres().await;
        let hands = generate_hands(size);
        insert_hands(&db, &hands, size / 10).await;
        insert_payments(&db, size / 2).await;

        check_page_costs(&db, &hands, MAX_ROWS).await;

        // The planner may choose other plans once it has statistics.
        run(&db.url(), "ANALYZE").await;
        check_page_costs(&db, &hands, MAX_ROWS).await;
    }
}

/// The read counter covers the whole process, so concurrent tests would distort the result.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn paged_queries_read_little_of_the_sqlite_file() {
    const MAX_FILE_PAGES: i64 = 250;

    for size in hand_counts() {
        let db = TestDb::sqlite();
        let hands = generate_hands(size);
        insert_hands(&db, &hands, size / 10).await;
        insert_payments(&db, size / 2).await;

        check_page_costs(&db, &hands, MAX_FILE_PAGES).await;
    }
}
