//! Tests the keys of the log that a restore starts, and the commands that must find them.

use razz_dealer::internal::evidence::{Checkpoint, Head, Signer};
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::tlog::{keys_for_checkpoint, keys_for_release};
use support::test_dealer::{TestDb, TestDealer, settings};

use super::old_keys::keys_in_console_link;
use super::restored_room::{LOG_NAME, Room};
use super::{add_leaves, assert_contains, stop_dealer, wait_until_signed};

support::on_both_stores!(
    dealer_and_commands_use_the_key_of_the_latest_restore: slow,
    held_database_is_never_signed_under_its_stored_name,
    start_if_unused_signs_only_an_unused_database,
);

/// 2027-01-31T12:00:00.000250Z
const RELEASE: Micros = Micros(1_801_396_800_000_250);

fn root(name: &str) -> [Signer; 1] {
    [Signer::new(name, &std::array::from_fn(|index| u8::try_from(index).expect("below 32"))).expect("a key")]
}

/// The example is that of `docs/audit/log-format.md`. Its seed was computed with Python's `hmac`.
#[test]
fn derived_key_matches_the_documented_example() {
    let name = "poker.example/razz/1/2027-01-31T12:00:00.000250Z";
    let digits = "d74866e9ef698d017953a15eeb612dd7f82242680f42a610082f5b16a8717f3b";
    let seed = std::array::from_fn(|index| u8::from_str_radix(&digits[2 * index..][..2], 16).expect("a byte"));

    let derived = keys_for_release(&root(LOG_NAME), RELEASE);

    assert_eq!(derived[0].verifier(), Signer::new(name, &seed).expect("a key").verifier());
}

#[test]
fn keys_of_a_release_continue_its_checkpoint_for_any_name_and_time() {
    let names =
        [LOG_NAME.to_owned(), format!("{LOG_NAME}/2026-01-01T00:00:00.000000Z"), "x".repeat(255), "é".repeat(127)];
    for name in names {
        for time in [RELEASE, Micros(0), Micros(1_000_000), Micros(i64::MIN), Micros(i64::MAX)] {
            let keys = keys_for_release(&root(&name), time);
            let checkpoint = Checkpoint::sign(Head::default(), &keys);

            let found = keys_for_checkpoint(&root(&name), checkpoint.as_deref());

            assert_eq!(found[0].verifier(), keys[0].verifier(), "{name} {time:?}");
            assert_ne!(found[0].verifier().name(), name);
        }
    }
}

#[test]
fn only_the_exact_name_of_a_release_selects_derived_keys() {
    let other_names = [
        LOG_NAME,
        "poker.example/razz/2",
        "poker.example/razz/1/2",
        "poker.example/razz/1/restore-20270131-120000",
        "poker.example/razz/1/2027-01-31T12:00:00Z",
        "poker.example/razz/1/2027-01-31T12:00:00.250Z",
        "poker.example/razz/1/2027-01-31t12:00:00.000250z",
        "poker.example/razz/1/2027-01-31T12:00:00.0002501Z",
        "poker.example/razz/1/x/2027-01-31T12:00:00.000250Z",
        "poker.example/razz/2/2027-01-31T12:00:00.000250Z",
    ];

    for name in other_names {
        let checkpoint = Checkpoint::sign(Head::default(), &root(name));

        let found = keys_for_checkpoint(&root(LOG_NAME), checkpoint.as_deref());

        assert_eq!(found[0].verifier(), root(LOG_NAME)[0].verifier(), "{name}");
    }
}

async fn dealer_and_commands_use_the_key_of_the_latest_restore(db: &TestDb) {
    let room = Room::new(db);
    let serve = room.serve();
    room.run(&format!("tlog watch --once --out old --connect {} --verifier-key {}", serve.addr(), room.root), 0);
    stop_dealer(serve);

    let [first, second] = [room.release(), room.release()];
    let serve = room.serve();
    add_leaves(&serve, 1).await;
    wait_until_signed(&serve, 1).await;

    let all = [second.as_str(), &room.root, &first];
    assert_eq!(keys_in_console_link(&serve), all);
    assert_eq!(room.run("tlog verifier-key --all", 0).out.lines().collect::<Vec<_>>(), all);
    assert_eq!(room.run("tlog verifier-key tlog.key", 0).out.trim_end(), second);
    let alarm = room.run(&format!("tlog watch --once --out old --connect {}", serve.addr()), 1);
    assert_contains(&alarm.err, &["the origin of the log has changed", "has restored its database"]);
    room.run(&format!("tlog watch --once --out new --connect {} --verifier-key {second}", serve.addr()), 0);
    stop_dealer(serve);

    let audit = room.run(&format!("reconcile --checkpoint old --verifier-key {second}"), 2);
    assert_contains(&audit.err, &["need the older verifier key"]);
    room.run("reconcile --checkpoint old --verifier-key tlog.key.pub", 0);
    assert_contains(&room.run("tlog start", 0).out, &["was already started"]);
    assert!(room.is_signed_by(&second).await);
    if let TestDb::Sqlite(_) = db {
        assert_contains(&room.run("backup --out copy.db", 0).out, &["tlog.key: the key of the log"]);
    }
}

async fn held_database_is_never_signed_under_its_stored_name(db: &TestDb) {
    let room = Room::new(db);
    // The table's entries are not signed yet.
    TestDealer::with_table(db, settings(), 2).await.close().await;
    room.run("recover --hold", 0);
    let stored = room.checkpoint().await;
    room.files.new_key("same-name.key", LOG_NAME);

    assert_contains(&room.run("tlog start", 0).err, &["recover --resume"]);
    assert_eq!(room.checkpoint().await, stored);

    let mut names = vec![LOG_NAME.to_owned()];
    for start in ["tlog start --tlog-key-file same-name.key", "tlog start", "tlog start --repair"] {
        assert_contains(&room.run(start, 0).err, &["the room is held"]);
        let name = room.checkpoint().await.origin().to_owned();
        assert!(name.starts_with(LOG_NAME) && !names.contains(&name), "{start}: {name}");
        names.push(name);
    }
    room.run("recover --resume nothing.jsonl", 0);
}

async fn start_if_unused_signs_only_an_unused_database(db: &TestDb) {
    let room = Room::new(db);
    let erase = "UPDATE tlog_head SET checkpoint = NULL";
    db.tamper(erase).await;

    room.run("tlog start --if-unused", 0);
    assert!(room.is_signed_by(&room.root).await);
    assert_eq!(room.run("tlog start --if-unused", 0).err, "");

    TestDealer::with_table(db, settings(), 2).await.close().await;
    db.tamper(erase).await;
    assert_contains(&room.run("tlog start --if-unused", 0).err, &["already in use"]);
    assert_contains(&room.run("tlog verifier-key", 0).err, &["has no checkpoint"]);
}
