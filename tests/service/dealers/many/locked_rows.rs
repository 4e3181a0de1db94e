//! While another session keeps a row locked, the dealer still does all work that does not need that row (R38).

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::dealer::{Decks, Presence, TableRequest};
use razz_dealer::engine::{Clock, Settings, TableCommand, TableSettings, Viewer};
use razz_dealer::ledger::TableId;
use sqlx::{Connection, PgConnection};
use support::faults::{Fault, Faulty};
use support::house::{AN_HOUR, Ground, House, TABLE, chips, context, key, player, settings};
use support::wait::eventually;
use tokio::time::sleep;

async fn seated(ground: &Ground, settings: impl Into<TableSettings>, players: u8) -> (House, Arc<Faulty>) {
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let house = House::with(store.clone(), key(1), Decks::OsEntropy);
    house.sit(settings, players).await;
    (house, store)
}

/// Plays and settles a hand during which `players` ask to leave, so that their seats are due to be freed.
async fn leave_after_a_hand(house: &mut House, players: &[u8]) {
    house.play_out(house.deal().await).await;
    for player in players.iter().copied().map(player) {
        house.change(TableCommand::LeaveSeat { player, after_hand: true }).await.expect("leaves later");
    }
    house.play(TableRequest::Settle { hand: 1 }).await.expect("settled");
}

async fn lock(ground: &Ground, sql: &'static str) -> PgConnection {
    let mut held = PgConnection::connect(&ground.url()).await.expect("the server");
    sqlx::raw_sql(sql).execute(&mut held).await.expect("locked");
    held
}

/// Actions and time-outs queue up behind every wait for the lock, so the dealer must give up after one wait.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn the_dealer_waits_only_once_for_a_locked_table() {
    let ground = Ground::server().await;
    let (mut house, store) = seated(&ground, settings(), 3).await;
    leave_after_a_hand(&mut house, &[1, 2, 3]).await;
    let held = lock(&ground, "BEGIN; SELECT FROM tables FOR UPDATE").await;
    store.changes.store(0, Ordering::Relaxed);
    house.dealer.do_due().await;
    assert_eq!(store.changes.load(Ordering::Relaxed), 1);
    held.close().await.expect("released");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_locked_wallet_does_not_stop_the_next_deal() {
    let ground = Ground::server().await;
    let (mut house, _) = seated(&ground, TableSettings { deal_after_ms: Some(0), ..settings().into() }, 4).await;
    leave_after_a_hand(&mut house, &[1]).await;
    let held = lock(&ground, "BEGIN; SELECT FROM wallets FOR UPDATE").await;
    house.dealer.do_due().await;
    assert_eq!(house.next_hand().await, 3);
    held.close().await.expect("released");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_locked_table_does_not_hide_lost_connections_at_other_tables() {
    let ground = Ground::server().await;
    let clock = Clock { time_to_act_ms: AN_HOUR, time_bank_ms: 0, reconnect_ms: AN_HOUR };
    let (house, store) = seated(&ground, Settings { clock, ..settings() }, 8).await;
    let held = lock(&ground, "BEGIN; SELECT FROM tables FOR UPDATE").await;
    let (dealer, other) = (&house.dealer, TableId([4; 16]));
    dealer.create_table(other, Settings { clock, ..settings() }.into(), &context()).await.expect("a table");
    let take = TableCommand::TakeSeat { seat: None, player: player(1), chips: chips(500) };
    dealer.change_table(other, take, &context()).await.expect("a seat");

    let shown = async |table| dealer.table(table, &Viewer::Public).await.expect("the table");
    let before = shown(other).await.tip;
    store.changes.store(0, Ordering::Relaxed);
    for (table, number) in (1..=8).map(|number| (TABLE, number)).chain([(other, 1)]) {
        Presence::new(Arc::clone(dealer), table, player(number), || false).update(&shown(table).await);
        sleep(Duration::from_millis(10)).await;
    }
    eventually("the report of the lost connection", async || shown(other).await.tip != before).await;
    assert!(store.changes.load(Ordering::Relaxed) < 8, "it has waited for all players of the locked table");
    held.close().await.expect("released");
}
