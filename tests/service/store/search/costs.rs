//! Tests that the cost of reading a page depends on the page size, not on the size of the database. Cost is measured in
//! rows on Postgres, and in file pages on SQLite.

use razz_dealer::engine::{Currencies, Currency, Micros};
use razz_dealer::ledger::HandId;
use razz_dealer::store::{HandQuery, LobbyFilter, Store, WalletFilter};
use razz_dealer::world::World;
use support::database::run;
use support::house::Ground;
use support::model::player;

use super::{Made, fill, matches, only, table};

const PAGE: u32 = 20;

/// Returns two database sizes in hands, one ten times the other. `tests/run --long` uses larger sizes.
fn sizes() -> [u32; 2] {
    let most = std::env::var("RAZZ_SEARCH_HANDS").map_or(32_000, |hands| hands.parse().expect("a number"));
    [most / 10, most]
}

#[derive(Debug)]
enum Page {
    Hands(HandQuery),
    Export(HandQuery),
    Tables(LobbyFilter),
    Wallets(&'static str),
}

/// Generates `count` hands, of which one uses the default currency. The first quarter use a currency that is no longer
/// played, and 40 hands spread over the rest use a rare one.
fn hands(count: u32) -> Vec<Made> {
    let start = World::system().now() - 1_000_000_000;
    let made = |number: u32| {
        let (table, currency, players) = match number {
            _ if number < count / 4 => (number % 3, "old", ["ann", "eve"]),
            _ if number == count / 2 + 1 => (3, "", ["ann", "cid"]),
            _ if number.is_multiple_of(count / 53) => (4 + number % 2, "rare", ["bob", "dan"]),
            _ => (6 + number % 30, "play", ["ann", "bob"]),
        };
        let id = HandId::first_at(Micros(start + i64::from(number) * 1_000));
        Made { id, ended: u64::from(number) + 1, table, currency, players }
    };
    (0..count).map(made).collect()
}

fn pages(hands: &[Made]) -> Vec<Page> {
    let of = |currencies, name: Option<&str>| HandQuery { currencies, player: name.map(player), ..Default::default() };
    let at = |number, name| HandQuery { table: Some(table(number)), ..of(only(""), name) };
    let [from, until] = [0, 50].map(|later| Some(hands[hands.len() / 2 + later].id.began_at()));
    let mut queries = vec![at(1, None), at(3, Some("ann")), at(6, Some("cid"))];
    queries.extend(["", "old", "rare", "none"].map(|currency| of(only(currency), None)));
    queries.extend(["", "old", "rare"].map(|currency| of(only(currency), Some("ann"))));
    queries.extend([None, Some("eve"), Some("dan")].map(|name| of(Currencies::All, name)));
    queries.extend([of(only("play"), Some("eve")), HandQuery { from, until, ..of(only("play"), None) }]);
    let lobbies = [("", true), ("", false), ("old", true), ("cup-1", true), ("cup-1", false)];
    let lobby = |(name, closed)| Page::Tables(LobbyFilter { currencies: only(name), closed, ..Default::default() });
    let of_hands = queries.into_iter().flat_map(|query| [Page::Hands(query.clone()), Page::Export(query)]);
    let of_ann = LobbyFilter { player: Some(player("ann")), currencies: Currencies::All, ..Default::default() };
    of_hands
        .chain([Page::Tables(of_ann)])
        .chain(lobbies.map(lobby))
        .chain(["", "old", "cup-1"].map(Page::Wallets))
        .collect()
}

async fn read(store: &dyn Store, page: &Page, hands: &[Made]) {
    let ids = |query| matches(hands, query).map(|hand| hand.id);
    match page {
        Page::Hands(query) => {
            let found = store.hands(query, None, PAGE).await.expect("hands");
            assert!(ids(query).collect::<Vec<_>>().iter().rev().take(PAGE as usize).eq(&found), "{page:?}");
        }
        Page::Export(query) => {
            let found = store.ends(query, 0, store.last_end().await.expect("a number"), PAGE).await.expect("ends");
            assert!(ids(query).take(PAGE as usize).eq(found.iter().map(|end| end.hand)), "{page:?}");
        }
        Page::Tables(filter) => drop(store.lobby(filter, None, PAGE).await.expect("tables")),
        Page::Wallets(currency) => {
            let filter = WalletFilter::Currency(Currency::new(currency).unwrap_or_default());
            store.wallet_lists().expect("lists").list_wallets(&filter, None, PAGE).await.expect("wallets");
        }
    }
}

async fn check(ground: &Ground, hands: &[Made], most: i64) {
    let (mut before, mut costs) = (ground.reads().await, Vec::new());
    for page in pages(hands) {
        let store = ground.store().await;
        read(&*store, &page, hands).await;
        store.close().await;
        let after = ground.reads().await;
        costs.push((after - std::mem::replace(&mut before, after), page));
    }
    println!("{} hands: {:?}", hands.len(), costs.iter().map(|(cost, _)| cost).collect::<Vec<_>>());
    costs.retain(|(cost, _)| !(1..=most).contains(cost));
    assert!(costs.is_empty(), "with {} hands: {costs:#?}", hands.len());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_page_reads_few_rows_with_and_without_statistics() {
    for size in sizes() {
        let (ground, hands) = (Ground::server().await, hands(size));
        fill(&ground, &hands, size / 10).await;
        check(&ground, &hands, 1_500).await;
        run(&ground.url(), "ANALYZE").await;
        check(&ground, &hands, 1_500).await;
    }
}

/// The read counter covers the whole process, so concurrent tests would distort the result.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn a_page_reads_little_of_the_file() {
    for size in sizes() {
        let (ground, hands) = (Ground::file(), hands(size));
        fill(&ground, &hands, size / 10).await;
        check(&ground, &hands, 250).await;
    }
}
