//! Tests a dealer that lacks a deck key. `serve` creates one only for a database without decks, and a call that
//! another dealer may be able to answer must be retried.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::dealer::{Decks, TableRequest};
use support::command::{ServeProcess, command, run};
use support::errors::reason;
use support::faults::{Fault, FaultyStore};
use support::fleet::Fleet;
use support::requests::get_hand;
use support::six_max::{SixMaxTable, decode_view, send_ok, set_up_table, void_latest_hand};
use support::test_dealer::{HOUR_MS, TestDb, TestDealer, sealing_key, settings};
use tonic::Code;

fn serve_command(database: &Path) -> std::process::Command {
    command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &database.display().to_string()])
}

/// Deals a hand, and moves the key file away. Returns the table, the key's usual path and its new one.
async fn deal_and_move_key(database: &Path) -> (SixMaxTable, PathBuf, PathBuf) {
    let serve = ServeProcess::spawn(serve_command(database));
    let mut client = serve.client().await;
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);
    for request in table.setup_requests() {
        request.send(&mut client).await.expect("seated");
    }
    table.deal(1).send(&mut client).await.expect("dealt");
    serve.kill();

    let [key, backup] = ["key", "backup"].map(|extension| database.with_added_extension(extension));
    fs::rename(&key, &backup).expect("moved");
    (table, key, backup)
}

#[tokio::test]
async fn missing_deck_key_stops_the_start_until_it_is_back() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("razz.db");
    let (table, key, backup) = deal_and_move_key(&database).await;

    let refusal = run(&["serve", "--listen", "127.0.0.1:0", "--database", &database.display().to_string()]);
    let was_created = key.exists();
    fs::rename(&backup, &key).expect("restored");
    let serve = ServeProcess::spawn(serve_command(&database));

    assert_eq!((refusal.code, was_created), (Some(2), false), "{}", refusal.err);
    assert!(refusal.err.contains("Restore it from a backup"), "{}", refusal.err);
    assert!(refusal.err.contains(&format!("`razz-dealer keys new {}`", key.display())), "{}", refusal.err);
    table.get_hand(&mut serve.client().await, &table.player(1)).await.expect("the hole cards");
}

#[tokio::test]
async fn lost_deck_key_can_be_replaced_on_purpose() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("razz.db");
    let (_, key, _) = deal_and_move_key(&database).await;

    let created = run(&["keys", "new", &key.display().to_string()]);
    let serve = ServeProcess::spawn(serve_command(&database));

    assert_eq!(created.code, Some(0), "{}", created.err);
    serve.wait_for_log("open hands need a key that this dealer does not have");
}

#[test]
fn database_without_decks_gets_a_new_key() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("razz.db");
    ServeProcess::spawn(serve_command(&database)).kill();
    fs::remove_file(database.with_added_extension("key")).expect("lost");

    let serve = ServeProcess::spawn(serve_command(&database));

    assert!(serve.log().contains("created the deck key"), "{}", serve.log());
}

/// Starts a dealer whose only key is a new one, which no deck uses.
fn serve_with_another_key(fleet: &Fleet) -> ServeProcess {
    let key = fleet.path("another.key").display().to_string();
    assert_eq!(run(&["keys", "new", &key]).code, Some(0));
    let url = fleet.database.dealer_url();
    ServeProcess::spawn(command(&[
        "serve",
        "--listen",
        "127.0.0.1:0",
        "--log-json",
        "--database",
        &url,
        "--key-file",
        &key,
    ]))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn action_at_a_dealer_that_missed_the_key_can_be_retried_at_another() {
    let fleet = Fleet::create().await;
    let [with_key, without_key] = [fleet.serve(), serve_with_another_key(&fleet)];
    let mut client = with_key.client().await;
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);
    set_up_table(&mut client, &mut table).await;
    let dealt = send_ok(&mut client, &table.deal(1)).await.hand.expect("a hand");
    let action = decode_view(&dealt).legal.offers().next().expect("somebody must open").action;
    let request = table.act(&dealt, action, "");

    let refused = request.send(&mut without_key.client().await).await.expect_err("no key");
    let retried = send_ok(&mut client, &request).await;

    assert_eq!((refused.code(), reason(&refused).as_str()), (Code::Unavailable, "DECK_UNREADABLE"));
    assert_eq!(retried.seq, dealt.seq + 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn lost_key_leaves_the_dealer_ready_and_its_error_names_the_remedy() {
    let fleet = Fleet::create().await;
    let before_loss = fleet.serve();
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);
    set_up_table(&mut before_loss.client().await, &mut table).await;
    send_ok(&mut before_loss.client().await, &table.deal(1)).await;
    before_loss.kill();
    let serve = serve_with_another_key(&fleet);
    let mut client = serve.client().await;

    let refused = table.get_hand(&mut client, &table.player(1)).await.expect_err("no key");
    let health = run(&["health", "--connect", &serve.addr().to_string()]);
    void_latest_hand(&mut client, &table).await;
    send_ok(&mut client, &table.deal(2)).await;

    assert!(refused.message().contains("to --key-file. If that key is lost, void the hand"), "{refused:?}");
    assert_eq!(health.code, Some(0), "{}{}", health.out, health.err);
    serve.wait_for_log("open hands need a key that this dealer does not have");
    table.get_hand(&mut client, &table.player(1)).await.expect("the next hand's cards");
}

/// Returns the ID of a finished hand whose down cards were never shown, so that a player's view of it needs the key.
async fn deal_and_void(dealer: &TestDealer) -> String {
    let hand = dealer.deal().await.view.number;
    dealer.play(TableRequest::Void { hand, reason: "a test".into() }).await.expect("voided").id.to_string()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn missing_key_is_final_for_old_hands_and_for_commands_that_open_the_database() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!() };
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    store.clock_offset.store(-2 * i64::from(HOUR_MS) * 1000, Ordering::Relaxed);
    let dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
    dealer.set_up_table(settings(), 2).await;
    let old = deal_and_void(&dealer).await;
    store.clock_offset.store(0, Ordering::Relaxed);
    let recent = deal_and_void(&dealer).await;
    deal_and_void(&dealer).await;
    dealer.close().await;
    let serve = fleet.serve();
    let mut client = serve.client().await;

    let for_old = client.dealer.get_hand(get_hand(&old, "p1")).await.expect_err("no key");
    let for_recent = client.dealer.get_hand(get_hand(&recent, "p1")).await.expect_err("no key");
    let shown = run(&["show", &recent, "--as-player", "p1", "--database", &db.url(), "--key-file", &fleet.key_file()]);

    for (refused, code) in [(for_old, Code::DataLoss), (for_recent, Code::Unavailable)] {
        assert_eq!((refused.code(), reason(&refused).as_str()), (code, "DECK_UNREADABLE"));
    }
    assert!(shown.code == Some(2) && shown.err.contains("requires this database's key"), "{}", shown.err);
}
