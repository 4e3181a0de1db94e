//! `serve` creates a deck key only for a database without decks.

use std::fs;
use std::path::{Path, PathBuf};

use support::command::{ServeProcess, command, run};
use support::six_max::SixMaxTable;
use support::test_dealer::HOUR_MS;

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
