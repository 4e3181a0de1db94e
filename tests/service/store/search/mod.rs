//! Tests hand searches on synthetic hands, which have only the rows that the list queries read.

mod costs;

use std::collections::BTreeSet;
use std::fmt::Write;

use razz_dealer::internal::engine::{Currencies, Currency, Micros};
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::store::{HandEnd, HandQuery};
use razz_dealer::internal::world::World;
use support::model::player;
use support::on_both_stores;
use support::test_dealer::TestDb;

on_both_stores!(filtered_hand_queries_return_same_results_as_in_memory_search: slow);

struct SyntheticHand {
    id: HandId,
    ended: u64,
    table: u32,
    currency: &'static str,
    players: [&'static str; 2],
}

fn table_id(number: u32) -> TableId {
    TableId(u128::from(number).to_be_bytes())
}

fn one_currency(currency: &str) -> Currencies {
    Currencies::One(Currency::new(currency).unwrap_or_default())
}

fn matching_hands<'a>(hands: &'a [SyntheticHand], query: &HandQuery) -> impl Iterator<Item = &'a SyntheticHand> {
    let (first, end) = query.ids(None);
    hands.iter().filter(move |hand| {
        query.currency().is_none_or(|wanted| wanted.as_str() == hand.currency)
            && query.player.as_ref().is_none_or(|wanted| hand.players.contains(&wanted.as_str()))
            && query.table.is_none_or(|wanted| wanted == table_id(hand.table))
            && (first..end).contains(&hand.id)
    })
}

/// Inserts the hands, their tables and a buy-in for each seat. Also inserts `tournaments` extra wallets, and as many
/// closed tournament tables that ann has left.
async fn insert_hands(db: &TestDb, hands: &[SyntheticHand], tournaments: u32) {
    let (blob, hash, column, value) = match db {
        TestDb::Sqlite(_) => ("x", "zeroblob(32)", ", wake_after", ", 0"),
        TestDb::Postgres(_) => ("", "sha256('')", "", ""),
    };
    let id = |bytes: [u8; 16]| format!("{blob}'{:032x}'", u128::from_be_bytes(bytes));
    let key = |name: &str, currency: &str| format!("{name} {currency}").trim().to_owned();
    let mut sql = "BEGIN;".to_owned();
    let mut insert = |into: &str, rows: Vec<String>| {
        for rows in rows.chunks(1_000) {
            write!(sql, "INSERT INTO {into} VALUES ({});", rows.join("), (")).expect("text");
        }
    };

    let cups = (1_000..1_000 + tournaments).map(|number| (number, format!("cup-{}", number % 2), true));
    let tables: BTreeSet<_> =
        hands.iter().map(|entry| (entry.table, entry.currency.to_owned(), false)).chain(cups).collect();
    let row = |(at, currency, closed): &(_, _, _)| {
        format!("{}, 1, {hash}, 10, 8, {closed}, false, '{currency}'", id(table_id(*at).0))
    };
    insert(
        "tables (id, seq, hash, small_bet, seat_count, closed, leaving, currency)",
        tables.iter().map(row).collect(),
    );

    let seats = hands.iter().flat_map(|hand| hand.players.map(|name| (name, hand.currency, hand.table)));
    let seats: BTreeSet<_> = seats.chain((1_000..1_000 + tournaments).map(|at| ("ann", "cup-0", at))).collect();
    let row = |(seq, &(name, currency, at)): (u32, _)| {
        format!("'{}', {seq}, '', '', -1, {}, {seq}, 1, {hash}, {hash}", key(name, currency), id(table_id(at).0))
    };
    let columns = "player, seq, actor, request_id, amount, table_id, table_seq, seat, hash, bytes";
    insert(&format!("wallet_records ({columns})"), (1..).zip(&seats).map(row).collect());

    let cup_wallets = (0..tournaments).map(|number| format!("{number} cup-{}", number * 2 / tournaments));
    let wallets: BTreeSet<_> = seats.iter().map(|(name, currency, _)| key(name, currency)).chain(cup_wallets).collect();
    insert(
        "wallets (player, seq, hash, balance)",
        wallets.iter().map(|key| format!("'{key}', 1, {hash}, 0")).collect(),
    );

    let row = |(number, hand): (u32, &SyntheticHand)| {
        format!("{}, {}, {number}, {blob}'', {blob}''{value}", id(hand.id.0), id(table_id(hand.table).0))
    };
    insert(&format!("hands (hand, table_id, number, key_id, sealed{column})"), (1..).zip(hands).map(row).collect());
    let row = |entry: &SyntheticHand, seat: usize| {
        format!("{}, {seat}, '{}', 0, 0, 0, {}", id(entry.id.0), entry.players[seat - 1], entry.ended)
    };
    let rows = hands.iter().flat_map(|hand| [row(hand, 1), row(hand, 2)]).collect();
    insert("hand_players (hand, seat, player, put_in, won, rake, ended)", rows);

    db.store().await.close().await;
    db.tamper(&(sql + "COMMIT")).await;
}

/// Returns 120 hands, oldest first. Play moves on to new tables over time, and bob and cid play rarely.
fn random_hands() -> Vec<SyntheticHand> {
    let rng = World::scripted(0, 0, 5);
    let now = World::system().now();
    let build_hand = |number: u8| {
        let [at, one, other, late]: [u8; 4] = rng.random().expect("dice");
        let table = u32::from(at % 3 + number / 20);
        SyntheticHand {
            // Spread the hands over 27 days, so that they usually span two months.
            id: HandId::first_at(Micros(now - i64::from(120 - number) * 19_000_000_000)),
            // The end numbers are out of order and have gaps and duplicates, as older dealers left them after a
            // database move.
            ended: if (60..72).contains(&number) { 7 } else { u64::from(number) * 2 + u64::from(late % 40) + 1 },
            table,
            currency: ["", "play", "cup", "play"][table as usize % 4],
            players: [if one < 200 { "ann" } else { "bob" }, if other < 30 { "cid" } else { "dan" }],
        }
    };

    (0..120).map(build_hand).collect()
}

/// Returns a query for every combination of period, table, player and currency.
fn query_combinations(hands: &[SyntheticHand]) -> Vec<HandQuery> {
    let [early, late] = [50, 90].map(|index| Some(hands[index].id.began_at()));

    let mut queries = Vec::new();
    for (from, until) in [(None, None), (early, None), (early, late)] {
        for table in [None, Some(table_id(3))] {
            for name in [None, Some("ann"), Some("cid")] {
                for currencies in [one_currency(""), one_currency("play"), one_currency("cup"), Currencies::All] {
                    queries.push(HandQuery { currencies, player: name.map(player), table, from, until });
                }
            }
        }
    }
    queries
}

async fn filtered_hand_queries_return_same_results_as_in_memory_search(db: &TestDb) {
    /// The export stops at this end number, which leaves out some of the newest hands.
    const LAST_END: u64 = 230;
    const PAGE_SIZES: [u32; 5] = [1, 2, 3, 7, 20];
    let hands = random_hands();
    insert_hands(db, &hands, 0).await;
    let store = db.store().await;

    for (query, limit) in query_combinations(&hands).into_iter().zip(PAGE_SIZES.into_iter().cycle()) {
        let oldest_first: Vec<_> = matching_hands(&hands, &query).map(|hand| hand.id).collect();
        let mut ends: Vec<_> =
            matching_hands(&hands, &query).map(|entry| HandEnd { number: entry.ended, hand: entry.id }).collect();
        ends.retain(|end| end.number <= LAST_END);
        ends.sort_by_key(|end| end.number);

        // The list has the newest hands first, and ends with an empty page.
        let mut before = None;
        for page in oldest_first.rchunks(limit as usize).chain([&[][..]]) {
            let found = store.hands(&query, before, limit).await.expect("a page");
            assert!(found.iter().rev().eq(page), "{query:?} in pages of {limit}");
            before = found.last().copied();
        }

        // The export never splits hands with the same end number across pages.
        let numbers = ends.chunk_by(|one, next| one.number == next.number).collect::<Vec<_>>();
        let mut after = 0;
        for page in numbers.chunks(limit as usize).chain([&[][..]]) {
            let found = store.ends(&query, after, LAST_END, limit).await.expect("a page");
            assert_eq!(found, page.concat(), "{query:?} in pages of {limit}");
            after = found.last().map_or(0, |end| end.number);
        }
    }
    store.close().await;
}
