//! While another session keeps a row locked, the dealer still does all work that does not need that row (R38).

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::internal::dealer::{Decks, Presence, TableRequest};
use razz_dealer::internal::engine::{Clock, Settings, TableCommand, TableSettings, Viewer};
use razz_dealer::internal::ledger::TableId;
use sqlx::{Connection, PgConnection};
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{HOUR_MS, TABLE, TestDb, TestDealer, chips, context, player, sealing_key, settings};
use support::wait::eventually;
use tokio::time::sleep;

const PLAYERS_AT_LOCKED_TABLE: u8 = 8;

async fn dealer_with_players(
    db: &TestDb,
    settings: impl Into<TableSettings>,
    players: u8,
) -> (TestDealer, Arc<FaultyStore>) {
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
    dealer.set_up_table(settings, players).await;
    (dealer, store)
}

/// Plays and settles a hand during which `players` ask to leave, so that their seats are due to be freed.
async fn leave_after_a_hand(dealer: &mut TestDealer, players: &[u8]) {
    dealer.play_out(dealer.deal().await).await;
    for player in players.iter().copied().map(player) {
        dealer.change(TableCommand::LeaveSeat { player, after_hand: true }).await.expect("leaves later");
    }
    dealer.play(TableRequest::Settle { hand: 1 }).await.expect("settled");
}

async fn hold_lock(db: &TestDb, sql: &'static str) -> PgConnection {
    let mut held = PgConnection::connect(&db.url()).await.expect("the server");
    sqlx::raw_sql(sql).execute(&mut held).await.expect("locked");
    held
}

/// Actions and time-outs queue up behind every wait for the lock, so the dealer must give up after one wait.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_waits_only_once_for_a_locked_table() {
    let db = TestDb::postgres().await;
    let (mut dealer, store) = dealer_with_players(&db, settings(), 3).await;
    leave_after_a_hand(&mut dealer, &[1, 2, 3]).await;
    let held = hold_lock(&db, "BEGIN; SELECT FROM tables FOR UPDATE").await;
    store.table_commits.store(0, Ordering::Relaxed);

    dealer.dealer.do_due().await;
    assert_eq!(store.table_commits.load(Ordering::Relaxed), 1);

    held.close().await.expect("released");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_wallet_does_not_block_next_deal() {
    let db = TestDb::postgres().await;
    let (mut dealer, _) =
        dealer_with_players(&db, TableSettings { deal_after_ms: Some(0), ..settings().into() }, 4).await;
    leave_after_a_hand(&mut dealer, &[1]).await;
    let held = hold_lock(&db, "BEGIN; SELECT FROM wallets FOR UPDATE").await;

    dealer.dealer.do_due().await;
    assert_eq!(dealer.next_hand().await, 3, "hand 2 has been dealt");

    held.close().await.expect("released");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_table_does_not_delay_disconnects_at_other_tables() {
    let db = TestDb::postgres().await;
    let clock = Clock { time_to_act_ms: HOUR_MS, time_bank_ms: 0, reconnect_ms: HOUR_MS };
    let (test_dealer, store) =
        dealer_with_players(&db, Settings { clock, ..settings() }, PLAYERS_AT_LOCKED_TABLE).await;
    let held = hold_lock(&db, "BEGIN; SELECT FROM tables FOR UPDATE").await;

    let dealer = &test_dealer.dealer;
    let other = TableId([4; 16]);
    dealer.create_table(other, Settings { clock, ..settings() }.into(), &context()).await.expect("a table");
    let take = TableCommand::TakeSeat { seat: None, player: player(1), chips: chips(500) };
    dealer.change_table(other, take, &context()).await.expect("a seat");

    let shown = async |table| dealer.table(table, &Viewer::Public).await.expect("the table");
    let before = shown(other).await.tip;
    store.table_commits.store(0, Ordering::Relaxed);
    // Everybody at the locked table disconnects, and then the player at the other table.
    for (table, number) in (1..=PLAYERS_AT_LOCKED_TABLE).map(|number| (TABLE, number)).chain([(other, 1)]) {
        Presence::new(Arc::clone(dealer), table, player(number), || false).update(&shown(table).await);
        sleep(Duration::from_millis(10)).await;
    }

    eventually("the report of the lost connection", async || shown(other).await.tip != before).await;
    assert!(
        store.table_commits.load(Ordering::Relaxed) < u64::from(PLAYERS_AT_LOCKED_TABLE),
        "it has waited for all players of the locked table"
    );
    held.close().await.expect("released");
}
