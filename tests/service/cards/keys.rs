//! Tests promise 3 for stored decks while their encryption keys are added, replaced and retired. If a key is missing,
//! the error includes its ID, and a wrong card is never shown.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use razz_dealer::dealer::{DealerError, Decks, TableRequest};
use razz_dealer::fairness::{SealingKeys, seal};
use razz_dealer::pb;
use razz_dealer::store::{SealedDeck, Store, StoreError, StoredDeck};
use support::command::{Ended, OutputInTime, Running, Serve, command, run};
use support::fleet::Fleet;
use support::house::{Ground, House, TABLE, act, context, key, settings, viewer};
use support::on_both;
use support::wait::eventually;

on_both!(
    a_hand_needs_its_own_key,
    rewrapped_decks_need_the_old_key_no_more,
    a_needed_key_is_not_retired,
    a_retired_key_seals_nothing,
    many_rewraps_at_once_end_well,
    the_list_says_what_rests_where,
    a_service_lists_loaded_missing_and_retired_keys
);

/// Writes a key file in the format of `keys new`, with one key for each of `bytes`, and returns its path.
pub fn key_file(folder: &tempfile::TempDir, name: &str, bytes: &[u8]) -> String {
    let path = folder.path().join(name);
    let line = |byte: &u8| format!("razz-dealer-key v1 {} {}\n", key(*byte).id(), format!("{byte:02x}").repeat(32));
    fs::write(&path, bytes.iter().map(line).collect::<String>()).expect("written");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("set");
    path.display().to_string()
}

fn keys(args: &[&str]) -> Ended {
    run(&[&["keys"], args].concat())
}

fn ended(args: &[&str], code: i32, says: &str) -> String {
    let ended = keys(args);
    assert_eq!(ended.code, Some(code), "{args:?}: {}{}", ended.out, ended.err);
    assert!((ended.out.clone() + &ended.err).contains(says), "{says:?} is not in: {}{}", ended.out, ended.err);
    ended.out
}

fn unreadable(answer: Result<razz_dealer::dealer::HandAnswer, DealerError>) -> String {
    match answer {
        Err(DealerError::DeckUnreadable { hand: 1, why }) => why,
        other => panic!("{other:?}"),
    }
}

async fn a_hand_needs_its_own_key(ground: &Ground) {
    let house = House::seated(ground, settings(), 3).await;
    let dealt = house.dealer.play(TABLE, &context(), &TableRequest::Deal { hand: 1 }, &viewer(1)).await.expect("dealt");
    house.close().await;

    // Without the key, any call that needs a card of this hand fails with the key's ID in the error. Other calls still
    // work.
    let house = House::over(ground, SealingKeys::new(key(2), [key(3)])).await;
    let why = unreadable(house.dealer.hand(dealt.id, &viewer(1)).await);
    assert!(why.contains(&key(1).id().to_string()) && why.contains("to --key-file"), "{why}");
    let (seat, action) = razz_dealer::lab::players::Bots::new(1).choose(&dealt.view).expect("somebody must open");
    unreadable(house.play(act(&dealt, seat, action)).await);
    house.dealer.hand(dealt.id, &razz_dealer::engine::Viewer::Public).await.expect("the public view needs no key");
    house.close().await;

    // With the key at any position in the list, the hand has the same cards as before.
    for keys in [SealingKeys::from(key(1)), SealingKeys::new(key(2), [key(3), key(1)])] {
        let house = House::over(ground, keys).await;
        let again = house.dealer.hand(dealt.id, &viewer(1)).await.expect("readable");
        assert_eq!(again.view.seats, dealt.view.seats);
        house.close().await;
    }
    let house = House::over(ground, key(9)).await;
    house.play(TableRequest::Void { hand: 1, reason: "the key is lost".into() }).await.expect("every chip goes back");
    house.close().await;
}

async fn rewrapped_decks_need_the_old_key_no_more(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    for _ in 0..3 {
        house.whole_hand().await;
    }
    let dealt = house.dealer.play(TABLE, &context(), &TableRequest::Deal { hand: 4 }, &viewer(2)).await.expect("dealt");
    house.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (old, new) = (key_file(&folder, "old", &[1]), key_file(&folder, "new", &[2]));
    let url = ground.url();
    // Without the old key, no deck can be re-encrypted. The command reports this and exits with code 1.
    ended(
        &["rewrap", "--database", &url, "--key-file", &new],
        1,
        &format!("4 decks were not changed, the first is that of table {TABLE} hand "),
    );
    let both = format!("{new}:{old}");
    if let Ground::Server(Fleet { database, .. }) = ground {
        // The dealer's database role is not allowed to change a deck.
        ended(&["rewrap", "--database", &database.dealer(), "--key-file", &both], 2, "permission denied");
    }
    ended(&["rewrap", "--database", &url, "--key-file", &both], 0, "4 decks were encrypted");
    ended(&["rewrap", "--database", &url, "--key-file", &new], 0, "0 decks were encrypted");
    let house = House::over(ground, key(2)).await;
    let again = house.dealer.hand(dealt.id, &viewer(2)).await.expect("readable under the new key alone");
    assert_eq!(again.view.seats, dealt.view.seats);
    house.close().await;
}

/// Re-encrypts every deck with `key(byte)`, skipping any deck that another task has changed in the meantime.
async fn rewrap(store: &dyn Store, byte: u8) {
    for StoredDeck { hand, number, deck, .. } in store.decks(None, 100).await.expect("decks") {
        let secret = SealingKeys::new(key(1), [key(2), key(3)]).open(hand.0, number, &deck.sealed);
        let sealed = seal(&key(byte), [byte; 24], hand.0, number, &secret.expect("it opens"));
        let new = SealedDeck { key_id: key(byte).id().to_vec(), sealed };
        if deck.key_id != new.key_id {
            let resealed = store.reseal_deck(hand, &deck, &new).await;
            assert!(matches!(resealed, Ok(()) | Err(StoreError::Conflict)), "{resealed:?}");
        }
    }
}

async fn many_rewraps_at_once_end_well(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    for _ in 0..8 {
        house.whole_hand().await;
    }
    house.close().await;
    let store = ground.owner_store().await;
    tokio::join!(rewrap(&*store, 2), rewrap(&*store, 3), rewrap(&*store, 2), rewrap(&*store, 3));
    let decks = store.decks(None, 100).await.expect("decks");
    assert_eq!(decks.len(), 8);
    for StoredDeck { hand, number, deck, .. } in decks {
        assert_ne!(deck.key_id, key(1).id().0, "the deck is still sealed with the old key");
        SealingKeys::new(key(2), [key(3)]).open(hand.0, number, &deck.sealed).expect("it is sealed with a new one");
        assert_eq!(store.deck(hand).await.expect("a deck"), Some(deck));
    }
    store.close().await;
}

async fn a_needed_key_is_not_retired(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    house.close().await;
    let (url, id) = (ground.url(), key(1).id().to_string());
    ended(&["retire", "--database", &url, &id], 1, "1 decks use it. The newest deck is among them");
    // The key is still the current one, so `rewrap` would not help, and the error suggests `keys new`.
    let folder = tempfile::tempdir().expect("a folder");
    ended(&["retire", "--database", &url, "--key-file", &key_file(&folder, "own", &[1]), &id], 1, "keys new");
    // An argument that is not a key ID might be a secret key, so the error must not echo it. An ID that has never
    // encrypted a deck is treated as a typo.
    let slip = "ab".repeat(32);
    let refused = keys(&["retire", "--database", &url, &slip]);
    assert!(refused.code == Some(2) && refused.err.contains("32 hexadecimal digits"), "{}", refused.err);
    assert!(!refused.err.contains("abab"), "{}", refused.err);
    ended(&["retire", "--database", &url, &key(8).id().to_string()], 1, "no deck has ever used it");
}

async fn a_retired_key_seals_nothing(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (new, old) = (key_file(&folder, "new", &[2]), key_file(&folder, "old", &[1]));
    let both = format!("{new}:{old}");
    let (url, id) = (ground.url(), key(1).id().to_string());
    // On Postgres, the dealer keeps running. On SQLite it must stop, because only one process can have the file open.
    let house = if matches!(ground, Ground::Server(_)) {
        Some(house)
    } else {
        house.close().await;
        None
    };
    ended(&["rewrap", "--database", &url, "--key-file", &both], 0, "1 decks were encrypted");
    // `keys list` shows the old key even without its key file.
    let free = format!("key {id}: decks: 0, for open hands: 0; not available, no longer needed: it can be retired");
    ended(&["list", "--database", &url], 0, &free);
    ended(&["retire", "--database", &url, &id], 0, "is retired");
    ended(&["retire", "--database", &url, &id], 0, "is retired");
    // `rewrap` refuses to encrypt stored decks with the retired key.
    ended(&["rewrap", "--database", &url, "--key-file", &format!("{old}:{new}")], 2, "is retired");
    let house = match house {
        Some(house) => house,
        None => House::over(ground, key(1)).await,
    };
    match house.play(TableRequest::Deal { hand: 2 }).await {
        Err(DealerError::Store(StoreError::KeyRetired)) => {}
        other => panic!("{other:?}"),
    }
    assert_eq!(house.next_hand().await, 2, "nothing was dealt");
    house.close().await;
    let house = House::with(ground.store().await, SealingKeys::new(key(2), [key(1)]), Decks::OsEntropy);
    house.deal().await;
    house.close().await;
    // The dealer refuses to start if its first key is retired.
    let url = if let Ground::Server(fleet) = ground { fleet.database.dealer() } else { url };
    let refused = run(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--key-file", &old]);
    assert_eq!(refused.code, Some(2), "{}", refused.err);
    assert!(refused.err.contains(&id) && refused.err.contains("was retired"), "{}", refused.err);
}

async fn the_list_says_what_rests_where(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    house.deal().await;
    house.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (files, url) = (key_file(&folder, "several", &[2, 1]), ground.url());
    let args = ["list", "--database", &url, "--key-file", &files];
    ended(&args, 0, &format!("key {}: decks: 2, for open hands: 1; available\n", key(1).id()));
    ended(&args, 0, &format!("key {}: decks: 0, for open hands: 0; current\n", key(2).id()));
    let told = ended(&[&args[..], &["--json"]].concat(), 0, "");
    let told: serde_json::Value = serde_json::from_str(&told).expect("JSON");
    let one = told["keys"].as_array().expect("a list").iter().find(|one| one["decks"] == 2).expect("the old key");
    assert_eq!((&one["key_id"], &one["in_use"]), (&serde_json::json!(key(1).id().to_string()), &serde_json::json!(1)));
}

/// `ListDeckKeys` returns the dealer's loaded keys in their configured order, and then the other keys sorted by ID.
async fn a_service_lists_loaded_missing_and_retired_keys(ground: &Ground) {
    let house = House::seated(ground, settings(), 3).await;
    house.deal().await;
    house.close().await;
    // Key 1 is retired, the open hand needs key 2, and the dealer has loaded keys 4 and 3.
    let (folder, url) = (tempfile::tempdir().expect("a folder"), ground.url());
    let (both, own) = (key_file(&folder, "both", &[2, 1]), key_file(&folder, "own", &[4, 3]));
    ended(&["rewrap", "--database", &url, "--key-file", &both], 0, "1 decks were encrypted");
    ended(&["retire", "--database", &url, &key(1).id().to_string()], 0, "is retired");
    let listed = |byte: u8| pb::DeckKey { key_id: key(byte).id().to_string(), loaded: byte > 2, retired: byte == 1 };
    let mut expected = [4, 3, 2, 1].map(listed);
    expected[2..].sort_by(|one, other| one.key_id.cmp(&other.key_id));

    let url = if let Ground::Server(fleet) = ground { fleet.database.dealer() } else { url };
    let args = ["serve", "--listen", "127.0.0.1:0", "--database", &url, "--key-file", &own, "--log-json"];
    let serve = Serve::spawn(command(&args));
    let mut client = serve.client().await;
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
async fn a_service_tells_which_key_is_missing() {
    let ground = Ground::file();
    let house = House::seated(&ground, settings(), 3).await;
    house.deal().await;
    house.close().await;
    let folder = tempfile::tempdir().expect("a folder");
    let (other, log) = (key_file(&folder, "other", &[2]), folder.path().join("log"));
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", &ground.url(), "--key-file", &other]);
    serve.stderr(fs::File::create(&log).expect("a file"));
    let mut serve = Running::spawn(serve);
    let told = eventually("a line about the key", async || {
        let told = fs::read_to_string(&log).expect("the log");
        assert!(serve.is_running(), "it serves: {told}");
        if told.contains("need a key") { Ok(told) } else { Err(told) }
    })
    .await;
    let line =
        told.lines().find(|line| line.contains("open hands need a key that this dealer does not have")).expect("told");
    assert!(line.contains(&key(1).id().to_string()) && line.contains("hands=1"), "{line}");
}

/// Keys in `RAZZ_KEYS` work like keys in a file.
#[test]
fn keys_come_from_the_environment_too() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = folder.path().join("x.db").display().to_string();
    let line = |byte: u8| format!("razz-dealer-key v1 {} {}", key(byte).id(), format!("{byte:02x}").repeat(32));
    let serve = |keys: &str| {
        let mut command =
            command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json", "--log", "trace"]);
        command.env("RAZZ_KEYS", keys);
        Serve::spawn(command)
    };
    assert_eq!(serve(&format!("{}; {}", line(5), line(6))).terminate(), Some(0));
    assert!(!folder.path().join("x.db.key").exists(), "no key file is made if keys are given");
    // An empty `RAZZ_KEYS` is ignored, so the dealer uses the key file next to the database.
    assert_eq!(serve("").terminate(), Some(0));
    assert!(folder.path().join("x.db.key").exists());
    let mut bad = command(&["serve", "--listen", "127.0.0.1:0", "--database", &url]);
    bad.env("RAZZ_KEYS", line(5).replace("05", "07"));
    let ended = bad.output_in_time().expect("it ends");
    let err = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(2), "{err}");
    assert!(err.contains("RAZZ_KEYS") && !err.contains("0707"), "{err}");
}
