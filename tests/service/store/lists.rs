//! Tests the paginated lists of tables and open hands.

use std::time::Duration;

use razz_dealer::internal::engine::{Settings, TableCommand, TableSettings};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::{Commit, OpenHand, PlayTotals, Row};
use support::model::{Model, chips, settings};
use support::test_dealer::HOUR_MS;

use super::{SharedStore, read_all_pages};

pub(super) async fn tables_are_listed_by_id(store: SharedStore) {
    let mut ids = Vec::new();
    for number in [300, 5, 1, 7, 2] {
        ids.push(Model::with_players(&*store, number, &[100]).await.id);
    }
    ids.sort();

    for limit in 1..=6 {
        let tables = read_all_pages(
            limit,
            |table: &Row<TableId, _>| table.key,
            async |after, limit| store.tables(after, limit).await,
        )
        .await;

        assert_eq!(tables.iter().map(|table| table.key).collect::<Vec<_>>(), ids, "in pages of {limit}");
        for table in tables {
            let alone = store.table(table.key).await.expect("a table").expect("the table");
            assert_eq!(table.row, Ok(alone));
        }
    }

    // No table has this ID, which sorts between those of tables 7 and 300.
    let between = TableId([1; 16]);
    let next = store.tables(Some(between), 1).await.expect("a page").first().map(|table| table.key);
    assert_eq!(next, ids.last().copied(), "the one before need not exist");
}

pub(super) async fn open_hands_are_listed_and_counted(store: SharedStore) {
    let mut models = Vec::new();
    for number in [4, 1, 3, 2] {
        models.push(Model::with_open_hand(&*store, number).await);
    }
    let mut voided = models.remove(0);
    voided.commit(&*store, voided.void("void")).await.expect("voided");
    let first = &mut models[0];
    first.commit(&*store, first.act("act")).await.expect("acted");
    models.sort_by_key(|model| model.id);

    // Three hands are still open, each between two stacks of 1,000 chips.
    assert_eq!(store.in_play().await, Ok(PlayTotals { hands: 3, chips: 3 * 2 * 1_000, seats: 4 * 2 }));
    for limit in 1..=4 {
        let open = read_all_pages(
            limit,
            |open: &OpenHand| open.table,
            async |after, limit| store.open_hands(after, limit).await,
        )
        .await;

        assert_eq!(open.len(), models.len(), "in pages of {limit}");
        for (open, model) in open.iter().zip(&models) {
            let hand = model.hand.expect("a hand");
            assert_eq!((open.table, open.hand, open.number, open.seq), (model.id, hand.id, 1, hand.tip.seq));
            assert!(open.idle < Duration::from_mins(1), "{:?}", open.idle);
        }
    }

    // The idle time grows. The check allows 5 ms for the resolution of the database's clock.
    tokio::time::sleep(Duration::from_millis(50)).await;
    let idle = store.open_hands(None, 1).await.expect("a page")[0].idle;
    assert!(idle >= Duration::from_millis(45), "{idle:?}");
}

pub(super) async fn hands_overdue_for_settlement_are_listed(store: SharedStore) {
    let mut overdue = Vec::new();
    // `settle_after_ms` is how long a hand may wait to be settled. 0 means no limit.
    for (number, settle_after_ms) in [(1, 0), (2, 1), (3, HOUR_MS), (4, 1)] {
        let mut model = Model::with_players(&*store, number, &[100, 100]).await;
        let rules = TableCommand::ChangeSettings(Settings { settle_after_ms, ..settings() }.into());
        model.commit(&*store, model.change("rules", &rules)).await.expect("changed");
        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        if settle_after_ms == 1 {
            overdue.push(model.id);
        }
    }

    tokio::time::sleep(Duration::from_millis(20)).await;
    for limit in 1..=3 {
        let key = |hand: &OpenHand| hand.table;
        let found = read_all_pages(limit, key, async |after, limit| store.overdue_hands(after, limit).await).await;
        assert_eq!(found.iter().map(key).collect::<Vec<_>>(), overdue, "in pages of {limit}");
    }
}

/// A table is idle if a dealer should have released a leaving player, dealt the next hand or handled a seat without
/// chips, but none has.
async fn check_idle_tables(store: SharedStore) {
    let mut idle = Vec::new();
    // Each case says whether a player is leaving, the table is closed, and the next hand is due immediately.
    let cases =
        [(true, true, false), (true, false, false), (false, false, true), (false, true, true), (false, false, false)];
    for (number, (leaves, closed, deals)) in (1..).zip(cases) {
        let mut model = Model::with_players(&*store, number, &[100, 100]).await;
        let deal_after_ms = deals.then_some(0);
        let auto_deal = TableCommand::ChangeSettings(TableSettings { deal_after_ms, ..settings().into() });
        model.commit(&*store, model.change("auto_deal", &auto_deal)).await.expect("changed");

        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        if leaves {
            let leave = TableCommand::LeaveSeat { player: model.player(1), after_hand: true };
            model.commit(&*store, model.change("leave", &leave)).await.expect("it leaves after the hand");
        }
        model.commit(&*store, model.void("void")).await.expect("voided");
        if closed {
            model.commit(&*store, model.change("close", &TableCommand::Close)).await.expect("closed");
        }

        let early = store.idle_tables(None, 10).await.expect("a list");
        assert!(!early.contains(&model.id), "its dealer may still be there");
        if leaves || (deals && !closed) {
            idle.push(model.id);
        }
    }

    // Each case says whether the table frees seats, and whether the hand in which a player loses all their chips has
    // ended.
    for (number, (frees_seats, has_ended)) in (6..).zip([(true, true), (true, false), (false, true)]) {
        let mut model = Model::with_players(&*store, number, &[20, 20]).await;
        let deal_after_ms = Some(HOUR_MS);
        let sit_out_limit_ms = if frees_seats { HOUR_MS } else { 0 };
        let slow = TableCommand::ChangeSettings(TableSettings { deal_after_ms, sit_out_limit_ms, ..settings().into() });
        model.commit(&*store, model.change("slow", &slow)).await.expect("changed");

        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        model.play_out(&*store).await;
        if has_ended {
            let Commit::End(mut end) = model.settle("settle") else { panic!("not an end") };
            // Whatever the cards were, the first player wins both stacks.
            for (result, won) in end.results.iter_mut().zip([40, 0]) {
                (result.put_in, result.won, result.rake) = (chips(20), chips(won), chips(0));
            }
            store.commit(model.epoch, Commit::End(end)).await.expect("settled");
        }

        if frees_seats && has_ended {
            idle.push(model.id);
        }
    }

    // A table counts as idle two seconds after its last record.
    tokio::time::sleep(Duration::from_millis(2_100)).await;
    for limit in 1..=4 {
        let found =
            read_all_pages(limit, |table: &TableId| *table, async |after, limit| store.idle_tables(after, limit).await);
        assert_eq!(found.await, idle, "in pages of {limit}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn idle_tables_are_listed_on_sqlite() {
    let (store, _resources) = super::sqlite::fresh().await;
    check_idle_tables(store).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn idle_tables_are_listed_on_postgres() {
    let (store, _resources) = super::postgres::fresh().await;
    check_idle_tables(store).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, pgbouncer and an idle machine: tests/run"]
async fn idle_tables_are_listed_through_pooler() {
    let (store, _resources) = super::pooled::fresh().await;
    check_idle_tables(store).await;
}
