//! Tests that tables with damaged records are reported, and do not prevent other tables' hands from being settled when
//! due.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Decks, IdleHands, TableRequest};
use razz_dealer::internal::engine::{Action, Settings, TableCommand, Viewer};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::command::run;
use support::database::tamper;
use support::test_dealer::{TestDealer, act, chips, context, player, sealing_key, seat, settings};
use support::wallet_of;

use super::table::position;

/// More tables than a dealer reads in one query.
const DAMAGED_TABLES: u8 = 101;

fn table_id(number: u8) -> TableId {
    TableId([number; 16])
}

/// Plays a two-player hand that ends with the first fold and is due for settlement a millisecond later.
async fn play_folded_hand(test_dealer: &TestDealer, table: TableId) {
    let settings = Settings { settle_after_ms: 1, ..settings() };
    test_dealer.dealer.create_table(table, settings.into(), &context()).await.expect("a table");
    for number in 1..=2 {
        let sit = TableCommand::TakeSeat { seat: Some(seat(number)), player: player(number), chips: chips(20) };
        test_dealer.dealer.change_table(table, sit, &context()).await.expect("a seat");
    }

    let mut hand = test_dealer
        .dealer
        .play(table, &context(), &TableRequest::Deal { hand: 1 }, &Viewer::Public)
        .await
        .expect("a deal");
    for action in [Action::BringIn, Action::Fold] {
        let seat = hand.view.legal.seat.expect("somebody is to act");
        hand = test_dealer
            .dealer
            .play(table, &context(), &act(&hand, seat, action), &Viewer::Public)
            .await
            .expect("a legal action");
    }
}

async fn open_dealer(path: &std::path::Path) -> TestDealer {
    TestDealer::with_store(Arc::new(SqliteStore::open(path).await.expect("a store")), sealing_key(1), Decks::OsEntropy)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn damaged_tables_do_not_block_other_settlements() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let test_dealer = open_dealer(&path).await;
    for number in 1..=2 {
        test_dealer.dealer.deposit(wallet_of(&player(number)), chips(10_000), &context()).await.expect("a deposit");
    }

    // Only the last table stays undamaged. It is due last, and has the highest ID.
    for number in 1..=DAMAGED_TABLES + 1 {
        play_folded_hand(&test_dealer, table_id(number)).await;
    }
    test_dealer.close().await;

    let intact = table_id(DAMAGED_TABLES + 1);
    let sql = format!(
        "UPDATE hand_records SET bytes = x'00' WHERE hand IN (SELECT hand FROM hands WHERE table_id <> x'{}')",
        format!("{:02x}", DAMAGED_TABLES + 1).repeat(16)
    );
    tamper(&path, &sql).await;

    // A dry run lists both kinds of table.
    let address = path.display().to_string();
    let output = run(&["recover", "--dry-run", "--database", &address]);
    assert_eq!(output.code, Some(1), "{}{}", output.out, output.err);
    for part in [
        format!("table {} hand 1: cannot be read: ", table_id(1)),
        format!("table {intact} hand 1: played out: due for settlement\n"),
        format!("1 are due\n{DAMAGED_TABLES} cannot be read"),
    ] {
        assert!(output.out.contains(&part), "{part:?} is not in: {}", output.out);
    }

    // A dealer settles the intact table's hand.
    let test_dealer = open_dealer(&path).await;
    let mut idle = IdleHands::default();
    let round = test_dealer.dealer.settle_overdue(&mut idle).await.expect("looked at");

    let failed: Vec<TableId> = round.failed.iter().map(|(table, ..)| *table).collect();
    assert_eq!(failed, (1..=DAMAGED_TABLES).map(table_id).collect::<Vec<_>>(), "each damaged table is reported");
    assert_eq!(round.settled, 1);
    let latest = position(&*test_dealer.store, intact).await.latest.expect("a hand");
    assert!(!latest.is_open, "it is settled");

    // A hand whose settlement has just failed is not retried immediately, and not reported again.
    let again = test_dealer.dealer.settle_overdue(&mut idle).await.expect("looked at");
    assert_eq!((again.settled, again.failed.len()), (0, 0));
    test_dealer.close().await;

    let output = run(&["recover", "--database", &address]);
    assert_eq!(output.code, Some(1), "{}{}", output.out, output.err);
    assert!(output.out.contains(&format!("table {} hand 1: cannot be read: ", table_id(1))), "{}", output.out);
}
