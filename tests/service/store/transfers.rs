//! Tests the paginated lists of transfers by wallet, by table, or by both.

use std::time::Duration;

use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::ledger::{Seq, Transfer, TransferKind};
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::store::{Commit, Store, StoredTransfer, TransferQuery, TransferScope};
use support::model::{Model, chips, seat};
use support::wallet_of;

use super::{SharedStore, read_all_pages};

/// Waits briefly and then commits a command, so that it gets a distinct timestamp. `SQLite`'s clock has millisecond
/// resolution.
async fn commit_after_delay(store: &dyn Store, model: &mut Model, make: impl Fn(&Model) -> Commit) {
    tokio::time::sleep(Duration::from_millis(2)).await;
    model.commit(store, make(model)).await.expect("committed");
}

/// Moves one player's chips to two tables, each of which also has another player. Returns each filter with its expected
/// transfers, oldest first.
async fn create_transfers(store: &dyn Store) -> Vec<(TransferScope, Vec<Transfer>)> {
    let mut first = Model::with_players(store, 1, &[100, 50]).await;
    let player = first.player(1);
    commit_after_delay(store, &mut first, |model| model.deposit(1, "in", 29)).await;
    commit_after_delay(store, &mut first, |model| model.add_chips(1, "add", 9)).await;
    commit_after_delay(store, &mut first, |model| model.sit_out(2, "no chip moves")).await;
    let mut second = Model::with_players(store, 2, &[70]).await;
    second.wallets.insert(wallet_of(&player), first.wallet(&wallet_of(&player)));
    let sit = TableCommand::TakeSeat { seat: Some(seat(5)), player: player.clone(), chips: chips(20) };
    commit_after_delay(store, &mut second, |model| model.change("sit", &sit)).await;
    first.wallets.insert(wallet_of(&player), second.wallet(&wallet_of(&player)));
    commit_after_delay(store, &mut first, |model| model.leave(1, "leave")).await;
    commit_after_delay(store, &mut first, |model| model.withdraw(1, "withdraw", 4)).await;

    let of = |player, units, kind| Transfer::for_wallet(&player, chips(units), kind);
    let of_player = |units, kind| of(wallet_of(&player), units, kind);
    let table = first.id;
    let other = second.id;
    // Record 1 created the table, so the buy-ins start at record 2.
    let bought_in = of_player(100, TransferKind::BuyIn { table, seq: Seq(2), seat: seat(1) });
    let neighbour = of(wallet_of(&first.player(2)), 50, TransferKind::BuyIn { table, seq: Seq(3), seat: seat(2) });
    let added = of_player(9, TransferKind::BuyIn { table, seq: Seq(4), seat: seat(1) });
    let left = of_player(100 + 9, TransferKind::CashOut { table, seq: Seq(6), seat: seat(1) });
    let host = of(wallet_of(&second.player(1)), 70, TransferKind::BuyIn { table: other, seq: Seq(2), seat: seat(1) });
    let elsewhere = of_player(20, TransferKind::BuyIn { table: other, seq: Seq(3), seat: seat(5) });
    let deposit = of_player(100, TransferKind::Deposit);
    let more = of_player(29, TransferKind::Deposit);
    let withdrawn = of_player(4, TransferKind::Withdrawal);

    let at = |table| TransferScope::Wallet { key: wallet_of(&player), table: Some(table) };
    let clones = |all: &[&Transfer]| all.iter().map(|&one| one.clone()).collect::<Vec<_>>();
    vec![
        (at(table), clones(&[&bought_in, &added, &left])),
        (at(other), clones(&[&elsewhere])),
        (TransferScope::Table(table), clones(&[&bought_in, &neighbour, &added, &left])),
        (TransferScope::Table(other), clones(&[&host, &elsewhere])),
        (
            TransferScope::wallet(wallet_of(&player)),
            clones(&[&deposit, &bought_in, &more, &added, &elsewhere, &left, &withdrawn]),
        ),
    ]
}

async fn list_transfers(store: &dyn Store, query: &TransferQuery, limit: usize) -> Vec<StoredTransfer> {
    let position = |one: &StoredTransfer| query.of.position(one);
    read_all_pages(limit, position, async |after, limit| store.transfers(query, after, limit).await).await
}

pub(super) async fn transfers_are_listed_in_both_orders(store: SharedStore) {
    for (of, mut expected) in create_transfers(&*store).await {
        for oldest_first in [true, false] {
            let query = TransferQuery { oldest_first, ..TransferQuery::all(of.clone()) };
            for limit in 1..=8 {
                let listed = list_transfers(&*store, &query, limit).await;
                let listed: Vec<Transfer> = listed.into_iter().map(|stored| stored.transfer).collect();
                assert_eq!(listed, expected, "{query:?} in pages of {limit}");
            }
            expected.reverse();
        }
    }
}

pub(super) async fn transfers_are_filtered_by_time_range(store: SharedStore) {
    for (of, _) in create_transfers(&*store).await {
        let all = list_transfers(&*store, &TransferQuery::all(of.clone()), 50).await;
        let times = all.iter().map(|one| one.stored.stored_at);
        let mut times: Vec<Option<Micros>> = times.map(Some).collect();
        times.extend([None, Some(Micros(i64::MIN)), Some(Micros(i64::MAX))]);

        for (from, until) in times.iter().flat_map(|from| times.iter().map(|until| (*from, *until))) {
            let is_between = |one: &&StoredTransfer| {
                let at = one.stored.stored_at;
                from.is_none_or(|from| at >= from) && until.is_none_or(|until| at < until)
            };
            let mut expected: Vec<StoredTransfer> = all.iter().filter(is_between).cloned().collect();

            for oldest_first in [true, false] {
                let query = TransferQuery { of: of.clone(), from, until, oldest_first };
                assert_eq!(list_transfers(&*store, &query, 2).await, expected, "{query:?}");
                expected.reverse();
            }
        }
    }
}

pub(super) async fn transfer_pages_are_stable_when_transfers_are_added(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[100, 100]).await;
    model.commit(&*store, model.deposit(1, "more", 100)).await.expect("deposited");
    let player = model.player(1);
    let at_table = TransferScope::Wallet { key: wallet_of(&player), table: Some(model.id) };

    for (round, of) in
        [TransferScope::wallet(wallet_of(&player)), TransferScope::Table(model.id), at_table].into_iter().enumerate()
    {
        for number in 0..5 {
            let add = model.add_chips(1, &format!("{round} {number}"), 1);
            model.commit(&*store, add).await.expect("added");
        }
        let query = TransferQuery { oldest_first: false, ..TransferQuery::all(of) };
        let before = list_transfers(&*store, &query, 50).await;

        let mut seen: Vec<StoredTransfer> = Vec::new();
        while seen.len() < before.len() {
            let after = seen.last().map(|last| query.of.position(last));
            seen.extend(store.transfers(&query, after, 2).await.expect("a page"));
            let add = model.add_chips(1, &format!("{round} after {}", seen.len()), 1);
            model.commit(&*store, add).await.expect("added");
        }

        assert_eq!(seen, before, "{query:?}");
    }
}
