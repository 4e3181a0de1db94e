//! Tests promise 3 for stored decks while their encryption keys are added, replaced and retired. If a key is missing,
//! the error includes its ID, and a wrong card is never shown.

use std::assert_matches;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use razz_dealer::internal::dealer::{DealerError, Decks, TableRequest};
use razz_dealer::internal::fairness::{SealingKeys, seal};
use razz_dealer::internal::store::{ResealedDeck, SealedDeck, Store, StoreError, StoredDeck};
use razz_dealer::pb;
use support::command::{OutputWithTimeout, Process, RunOutput, ServeProcess, command, run};
use support::fleet::Fleet;
use support::on_both_stores;
use support::test_dealer::{TABLE, TestDb, TestDealer, act, context, sealing_key, settings, viewer};
use support::wait::eventually;

on_both_stores!(
    hidden_cards_are_unreadable_without_deck_key,
    rewrapped_decks_are_readable_without_old_key,
    only_a_known_unused_key_can_be_retired,
    retired_key_cannot_encrypt_decks,
    concurrent_rewraps_leave_all_decks_readable,
    keys_list_shows_deck_counts_per_key,
    deck_key_list_includes_missing_and_retired_keys
);

/// Writes a key file in the format of `keys new`, with one key for each of `bytes`, and returns its path.
pub fn write_key_file(folder: &tempfile::TempDir, name: &str, bytes: &[u8]) -> String {
    let path = folder.path().join(name);
    let line =
        |byte: &u8| format!("razz-dealer-key v1 {} {}\n", sealing_key(*byte).id(), format!("{byte:02x}").repeat(32));
    fs::write(&path, bytes.iter().map(line).collect::<String>()).expect("written");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("set");
    path.display().to_string()
}

fn run_keys(args: &[&str]) -> RunOutput {
    run(&[&["keys"], args].concat())
}

fn check_keys(args: &[&str], code: i32, expected: &str) -> String {
    let ended = run_keys(args);
    assert_eq!(ended.code, Some(code), "{args:?}: {}{}", ended.out, ended.err);
    assert!((ended.out.clone() + &ended.err).contains(expected), "{expected:?} is not in: {}{}", ended.out, ended.err);
    ended.out
}

fn expect_unreadable(result: Result<razz_dealer::internal::dealer::HandResponse, DealerError>) -> String {
    match result {
        Err(DealerError::DeckUnreadable { hand: 1, why, .. }) => why,
        other => panic!("{other:?}"),
    }
}

async fn hidden_cards_are_unreadable_without_deck_key(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 3).await;
    let dealt =
        dealer.dealer.play(TABLE, &context(), &TableRequest::Deal { hand: 1 }, &viewer(1)).await.expect("dealt");
    dealer.close().await;

    // Without the key, any call that needs a card of this hand fails with the key's ID in the error. Other calls still
    // work.
    let dealer = TestDealer::open(db, SealingKeys::new(sealing_key(2), [sealing_key(3)])).await;
    let why = expect_unreadable(dealer.dealer.hand(dealt.id, &viewer(1)).await);
    assert!(why.contains(&sealing_key(1).id().to_string()) && why.contains("to --key-file"), "{why}");
    let (seat, action) =
        razz_dealer::internal::lab::players::Bots::new(1).choose(&dealt.view).expect("somebody must open");
    expect_unreadable(dealer.play(act(&dealt, seat, action)).await);
    dealer
        .dealer
        .hand(dealt.id, &razz_dealer::internal::engine::Viewer::Public)
        .await
        .expect("the public view needs no key");
    dealer.close().await;

    // With the key at any position in the list, the hand has the same cards as before.
    for keys in [SealingKeys::from(sealing_key(1)), SealingKeys::new(sealing_key(2), [sealing_key(3), sealing_key(1)])]
    {
        let dealer = TestDealer::open(db, keys).await;
        let again = dealer.dealer.hand(dealt.id, &viewer(1)).await.expect("readable");
        assert_eq!(again.view.seats, dealt.view.seats);
        dealer.close().await;
    }

    // The hand can be voided without its key.
    let dealer = TestDealer::open(db, sealing_key(9)).await;
    dealer.play(TableRequest::Void { hand: 1, reason: "the key is lost".into() }).await.expect("every chip goes back");
    dealer.close().await;
}

async fn rewrapped_decks_are_readable_without_old_key(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    for _ in 0..3 {
        dealer.play_hand().await;
    }
    let dealt =
        dealer.dealer.play(TABLE, &context(), &TableRequest::Deal { hand: 4 }, &viewer(2)).await.expect("dealt");
    dealer.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (old, new) = (write_key_file(&folder, "old", &[1]), write_key_file(&folder, "new", &[2]));
    let url = db.url();

    // Without the old key, no deck can be re-encrypted. The command reports this and exits with code 1.
    check_keys(
        &["rewrap", "--database", &url, "--key-file", &new],
        1,
        &format!("4 decks were not changed, the first is that of table {TABLE} hand "),
    );

    let both = format!("{new}:{old}");
    if let TestDb::Postgres(Fleet { database, .. }) = db {
        // The dealer's database role is not allowed to change a deck.
        check_keys(&["rewrap", "--database", &database.dealer_url(), "--key-file", &both], 2, "permission denied");
    }
    check_keys(&["rewrap", "--database", &url, "--key-file", &both], 0, "4 decks were encrypted");
    check_keys(&["rewrap", "--database", &url, "--key-file", &new], 0, "0 decks were encrypted");

    let dealer = TestDealer::open(db, sealing_key(2)).await;
    let again = dealer.dealer.hand(dealt.id, &viewer(2)).await.expect("readable under the new key alone");
    assert_eq!(again.view.seats, dealt.view.seats);
    dealer.close().await;
}

/// Re-encrypts every deck with `sealing_key(byte)`, skipping any deck that another task has changed in the meantime.
async fn rewrap(store: &dyn Store, byte: u8) {
    for StoredDeck { hand, number, deck, .. } in store.decks(None, 100).await.expect("decks") {
        let secret =
            SealingKeys::new(sealing_key(1), [sealing_key(2), sealing_key(3)]).open(hand.0, number, &deck.sealed);
        let sealed = seal(&sealing_key(byte), [byte; 24], hand.0, number, &secret.expect("it opens"));
        let new = SealedDeck { key_id: sealing_key(byte).id().to_vec(), sealed };
        if deck.key_id != new.key_id {
            let resealed = store.reseal_decks(&[ResealedDeck { hand, old: deck, new }]).await;
            assert_matches!(resealed, Ok(0 | 1));
        }
    }
}

async fn concurrent_rewraps_leave_all_decks_readable(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    for _ in 0..8 {
        dealer.play_hand().await;
    }
    dealer.close().await;
    let store = db.owner_store().await;

    tokio::join!(rewrap(&*store, 2), rewrap(&*store, 3), rewrap(&*store, 2), rewrap(&*store, 3));

    let decks = store.decks(None, 100).await.expect("decks");
    assert_eq!(decks.len(), 8);
    for StoredDeck { hand, number, deck, .. } in decks {
        assert_ne!(deck.key_id, sealing_key(1).id().0, "the deck is still sealed with the old key");
        SealingKeys::new(sealing_key(2), [sealing_key(3)])
            .open(hand.0, number, &deck.sealed)
            .expect("it is sealed with a new one");
        assert_eq!(store.deck(hand).await.expect("a deck"), Some(deck));
    }
    store.close().await;
}

async fn only_a_known_unused_key_can_be_retired(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    dealer.close().await;
    let url = db.url();
    let id = sealing_key(1).id().to_string();

    check_keys(&["retire", "--database", &url, &id], 1, "1 decks use it. The newest deck is among them");

    // The key is still the current one, so `rewrap` would not help, and the error suggests a rotation.
    let folder = tempfile::tempdir().expect("a folder");
    check_keys(
        &["retire", "--database", &url, "--key-file", &write_key_file(&folder, "own", &[1]), &id],
        1,
        "keys rotate deck",
    );

    // An argument that is not a key ID might be a secret key, so the error must not echo it. An ID that has never
    // encrypted a deck is treated as a typo.
    let secret_key = "ab".repeat(32);
    let refused = run_keys(&["retire", "--database", &url, &secret_key]);
    assert!(refused.code == Some(2) && refused.err.contains("32 hexadecimal digits"), "{}", refused.err);
    assert!(!refused.err.contains("abab"), "{}", refused.err);
    check_keys(&["retire", "--database", &url, &sealing_key(8).id().to_string()], 1, "no deck has ever used it");
}

async fn retired_key_cannot_encrypt_decks(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (new, old) = (write_key_file(&folder, "new", &[2]), write_key_file(&folder, "old", &[1]));
    let both = format!("{new}:{old}");
    let url = db.url();
    let id = sealing_key(1).id().to_string();
    // On Postgres, the dealer keeps running. On SQLite it must stop, because only one process can have the file open.
    let dealer = if matches!(db, TestDb::Postgres(_)) {
        Some(dealer)
    } else {
        dealer.close().await;
        None
    };

    check_keys(&["rewrap", "--database", &url, "--key-file", &both], 0, "1 decks were encrypted");
    // `keys list` shows the old key even without its key file.
    let free = format!("key {id}: decks: 0, for open hands: 0; not available, no longer needed: it can be retired");
    check_keys(&["list", "--database", &url], 0, &free);
    check_keys(&["retire", "--database", &url, &id], 0, "is retired");
    check_keys(&["retire", "--database", &url, &id], 0, "is retired");
    // `rewrap` refuses to encrypt stored decks with the retired key.
    check_keys(&["rewrap", "--database", &url, "--key-file", &format!("{old}:{new}")], 2, "is retired");

    // A dealer cannot deal with the retired key, but can with a new one.
    let dealer = match dealer {
        Some(dealer) => dealer,
        None => TestDealer::open(db, sealing_key(1)).await,
    };
    match dealer.play(TableRequest::Deal { hand: 2 }).await {
        Err(DealerError::Store(StoreError::KeyRetired)) => {}
        other => panic!("{other:?}"),
    }
    assert_eq!(dealer.next_hand().await, 2, "nothing was dealt");
    dealer.close().await;

    let dealer =
        TestDealer::with_store(db.store().await, SealingKeys::new(sealing_key(2), [sealing_key(1)]), Decks::OsEntropy);
    dealer.deal().await;
    dealer.close().await;

    // The dealer refuses to start if its first key is retired.
    let url = if let TestDb::Postgres(fleet) = db { fleet.database.dealer_url() } else { url };
    let refused = run(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--key-file", &old]);
    assert_eq!(refused.code, Some(2), "{}", refused.err);
    assert!(refused.err.contains(&id) && refused.err.contains("was retired"), "{}", refused.err);
}

async fn keys_list_shows_deck_counts_per_key(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    dealer.deal().await;
    dealer.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let files = write_key_file(&folder, "several", &[2, 1]);
    let url = db.url();
    let args = ["list", "--database", &url, "--key-file", &files];

    check_keys(&args, 0, &format!("key {}: decks: 2, for open hands: 1; available\n", sealing_key(1).id()));
    check_keys(&args, 0, &format!("key {}: decks: 0, for open hands: 0; current\n", sealing_key(2).id()));

    let listing = check_keys(&[&args[..], &["--json"]].concat(), 0, "");
    let listing: serde_json::Value = serde_json::from_str(&listing).expect("JSON");
    let one = listing["keys"].as_array().expect("a list").iter().find(|one| one["decks"] == 2).expect("the old key");
    assert_eq!(
        (&one["key_id"], &one["in_use"]),
        (&serde_json::json!(sealing_key(1).id().to_string()), &serde_json::json!(1))
    );
}

/// `ListDeckKeys` returns the dealer's loaded keys in their configured order, and then the other keys sorted by ID.
async fn deck_key_list_includes_missing_and_retired_keys(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.deal().await;
    dealer.close().await;

    // Key 1 is retired, the open hand needs key 2, and the dealer has loaded keys 4 and 3.
    let folder = tempfile::tempdir().expect("a folder");
    let url = db.url();
    let both = write_key_file(&folder, "both", &[2, 1]);
    let own = write_key_file(&folder, "own", &[4, 3]);
    check_keys(&["rewrap", "--database", &url, "--key-file", &both], 0, "1 decks were encrypted");
    check_keys(&["retire", "--database", &url, &sealing_key(1).id().to_string()], 0, "is retired");

    let listed =
        |byte: u8| pb::DeckKey { key_id: sealing_key(byte).id().to_string(), loaded: byte > 2, retired: byte == 1 };
    let mut expected = [4, 3, 2, 1].map(listed);
    expected[2..].sort_by(|one, other| one.key_id.cmp(&other.key_id));

    let url = if let TestDb::Postgres(fleet) = db { fleet.database.dealer_url() } else { url };
    let args = ["serve", "--listen", "127.0.0.1:0", "--database", &url, "--key-file", &own, "--log-json"];
    let serve = ServeProcess::spawn(command(&args));
    let mut client = serve.client().await;

    // Each case has the requested page size, and the number of keys on a full page.
    for (page_size, length) in [(0, 4), (1, 1), (3, 3), (4, 4)] {
        let mut page_token = String::new();
        for part in expected.chunks(length) {
            let list = pb::ListDeckKeysRequest { page_size, page_token };
            let page = client.server.list_deck_keys(list).await.expect("a page").into_inner();
            assert_eq!(page.keys, part, "pages of {page_size}");
            page_token = page.next_page_token;
        }
        assert_eq!(page_token, "", "the last of the pages of {page_size}");
    }
    serve.kill();
}

/// If an open hand needs a key that is missing, the dealer logs the key's ID at startup and keeps running.
#[tokio::test]
async fn serve_logs_missing_deck_key_at_startup() {
    let db = TestDb::sqlite();
    let dealer = TestDealer::with_table(&db, settings(), 3).await;
    dealer.deal().await;
    dealer.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let other = write_key_file(&folder, "other", &[2]);
    let log = folder.path().join("log");

    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", &db.url(), "--key-file", &other]);
    serve.stderr(fs::File::create(&log).expect("a file"));
    let mut serve = Process::spawn(serve);
    let log_text = eventually("a line about the key", async || {
        let log_text = fs::read_to_string(&log).expect("the log");
        assert!(serve.is_running(), "it serves: {log_text}");
        if log_text.contains("need a key") { Ok(log_text) } else { Err(log_text) }
    })
    .await;

    let line = log_text
        .lines()
        .find(|line| line.contains("open hands need a key that this dealer does not have"))
        .expect("told");
    assert!(line.contains(&sealing_key(1).id().to_string()) && line.contains("hands=1"), "{line}");
}

/// Keys in `RAZZ_KEYS` work like keys in a file.
#[test]
fn serve_reads_deck_keys_from_environment() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = folder.path().join("x.db").display().to_string();
    let line = |byte: u8| format!("razz-dealer-key v1 {} {}", sealing_key(byte).id(), format!("{byte:02x}").repeat(32));
    let serve = |keys: &str| {
        let mut command =
            command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json", "--log", "trace"]);
        command.env("RAZZ_KEYS", keys);
        ServeProcess::spawn(command)
    };

    assert_eq!(serve(&format!("{}; {}", line(5), line(6))).terminate(), Some(0));
    assert!(!folder.path().join("x.db.key").exists(), "no key file is made if keys are given");

    // An empty `RAZZ_KEYS` is ignored, so the dealer uses the key file next to the database.
    assert_eq!(serve("").terminate(), Some(0));
    assert!(folder.path().join("x.db.key").exists());

    // A damaged key is rejected, and is not echoed.
    let mut bad = command(&["serve", "--listen", "127.0.0.1:0", "--database", &url]);
    bad.env("RAZZ_KEYS", line(5).replace("05", "07"));
    let ended = bad.output_with_timeout().expect("it ends");
    let err = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(2), "{err}");
    assert!(err.contains("RAZZ_KEYS") && !err.contains("0707"), "{err}");
}
