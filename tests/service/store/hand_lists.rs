//! Tests listing hands by player, table and time, in both start order and end order.

use std::time::Duration;

use razz_dealer::internal::engine::PlayerId;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::store::{HandEnd, HandQuery, Store};
use support::model::{Model, player};

use super::lobby::seat_player;
use super::{SharedStore, read_all_pages};

/// A hand that the lists are expected to contain.
#[derive(Clone)]
struct ExpectedHand {
    id: HandId,
    table: TableId,
    players: [PlayerId; 2],
}

impl ExpectedHand {
    fn matches(&self, query: &HandQuery) -> bool {
        let at = self.id.began_at();
        query.player.as_ref().is_none_or(|player| self.players.contains(player))
            && query.table.is_none_or(|table| self.table == table)
            && query.from.is_none_or(|from| at >= from)
            && query.until.is_none_or(|until| at < until)
    }
}

/// Creates a table and seats the two players in `names`.
async fn create_table(store: &dyn Store, number: u16, names: [&str; 2], from: Option<&mut Model>) -> Model {
    let mut model = Model::new(store, number).await;
    model.wallets = from.map_or_default(|other| std::mem::take(&mut other.wallets));
    model.commit(store, model.create("create")).await.expect("created");
    for (seat, name) in (1..).zip(names) {
        seat_player(store, &mut model, seat, name).await;
    }
    model
}

/// Deals the next hand.
async fn deal(store: &dyn Store, model: &mut Model, names: [&str; 2]) -> ExpectedHand {
    // Give each hand a distinct timestamp, because hands dealt in the same millisecond have no defined order.
    tokio::time::sleep(Duration::from_millis(2)).await;
    let request = format!("deal {}", model.table.next_number());
    model.commit(store, model.deal(&request)).await.expect("dealt");
    ExpectedHand { id: model.hand.expect("a hand").id, table: model.id, players: names.map(player) }
}

async fn list_hands(store: &dyn Store, query: &HandQuery, limit: usize) -> Vec<HandId> {
    read_all_pages(limit, |hand: &HandId| *hand, async |after, limit| store.hands(query, after, limit).await).await
}

async fn list_ended_hands(store: &dyn Store, query: &HandQuery, limit: usize) -> Vec<HandId> {
    let until = store.last_end().await.expect("a number");
    let page = async |after: Option<u64>, limit| store.ends(query, after.unwrap_or(0), until, limit).await;
    let ends = read_all_pages(limit, |end: &HandEnd| end.number, page).await;
    ends.into_iter().map(|end| end.hand).collect()
}

/// Returns a query for every combination of filters.
fn query_combinations(known: &[ExpectedHand]) -> Vec<HandQuery> {
    let mut queries = vec![HandQuery::default()];
    let mut vary = |change: &dyn Fn(&HandQuery) -> Vec<HandQuery>| {
        queries = queries.iter().flat_map(change).collect();
    };
    let players = [None, Some("ann"), Some("bob"), Some("cid"), Some("nobody")];
    vary(&|one| players.map(|name| HandQuery { player: name.map(player), ..one.clone() }).into());
    let tables = [None, Some(known[0].table), Some(known[1].table), Some(TableId([9; 16]))];
    vary(&|one| tables.map(|table| HandQuery { table, ..one.clone() }).into());
    let times = [None, Some(known[1].id.began_at()), Some(known[3].id.began_at())];
    vary(&|one| times.map(|from| HandQuery { from, ..one.clone() }).into());
    vary(&|one| times.map(|until| HandQuery { until, ..one.clone() }).into());
    queries
}

pub(super) async fn hands_are_filtered_and_listed_by_time(store: SharedStore) {
    let here = ["ann", "bob"];
    let there = ["ann", "cid"];
    let mut one = create_table(&*store, 2, here, None).await;
    let mut other = create_table(&*store, 1, there, Some(&mut one)).await;
    one.wallets.clone_from(&other.wallets);

    let mut known = vec![deal(&*store, &mut one, here).await, deal(&*store, &mut other, there).await];
    other.commit(&*store, other.void("void")).await.expect("voided");
    one.play_out(&*store).await;
    one.commit(&*store, one.settle("settle")).await.expect("settled");
    // These two hands stay open for the rest of the test.
    known.push(deal(&*store, &mut other, there).await);
    known.push(deal(&*store, &mut one, here).await);

    for query in query_combinations(&known) {
        let found = |of: &[&ExpectedHand]| of.iter().filter(|hand| hand.matches(&query)).map(|hand| hand.id).collect();
        let newest_first: Vec<HandId> = found(&known.iter().rev().collect::<Vec<_>>());
        // The second hand ended before the first.
        let as_ended: Vec<HandId> = found(&[&known[1], &known[0]]);
        for limit in [1, 3, 50] {
            assert_eq!(list_hands(&*store, &query, limit).await, newest_first, "{query:?} in pages of {limit}");
            assert_eq!(list_ended_hands(&*store, &query, limit).await, as_ended, "{query:?} in pages of {limit}");
        }
    }

    // `records_of` returns the hands oldest first, and skips an unknown ID.
    let ids: Vec<HandId> = known.iter().rev().map(|hand| hand.id).chain([HandId([9; 16])]).collect();
    let records = store.records_of(&ids).await.expect("records");
    assert_eq!(records.len(), known.len());
    for ((id, records), known) in records.into_iter().zip(&known) {
        assert_eq!((id, records), (known.id, store.hand(known.id).await.expect("a hand").records));
    }
}

pub(super) async fn hand_pages_are_stable_when_hands_are_added(store: SharedStore) {
    let names = ["ann", "bob"];
    let mut model = create_table(&*store, 1, names, None).await;
    for round in 0..6 {
        deal(&*store, &mut model, names).await;
        model.commit(&*store, model.void(&format!("void {round}"))).await.expect("voided");
    }

    for query in [HandQuery::default(), HandQuery { player: Some(player("bob")), ..HandQuery::default() }] {
        for limit in [1, 2, 4] {
            let before = list_hands(&*store, &query, 50).await;
            let mut seen: Vec<HandId> = Vec::new();
            loop {
                let page = store.hands(&query, seen.last().copied(), limit).await.expect("a page");
                if page.is_empty() {
                    break;
                }
                seen.extend(page);

                // Add a hand after each page.
                let new = deal(&*store, &mut model, names).await;
                let request = format!("void {:?}", new.id);
                assert_eq!(store.hands(&query, None, 1).await, Ok(vec![new.id]), "the next time, it is the first one");
                model.commit(&*store, model.void(&request)).await.expect("voided");
            }

            assert_eq!(seen, before, "in pages of {limit}");
        }
    }
}
