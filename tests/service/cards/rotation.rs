//! Tests `keys rotate deck`. Whatever happens to a run, the key file must open every deck, and no key may be lost.

use std::assert_matches;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use razz_dealer::internal::fairness::{SealingKeys, sealed_with};
use razz_dealer::internal::keyfile;
use support::command::{Process, RunOutput, ServeProcess, command};
use support::kills::{RENAMES, SYNCS, kill_at_call, run_until_write};
use support::six_max::{SixMaxTable, send_ok, set_up_table};
use support::test_dealer::{HOUR_MS, TestDb, TestDealer, sealing_key, settings};
use support::wait::TIMEOUT;
use tempfile::TempDir;

use super::keys::write_key_file;

support::on_both_stores!(
    deck_rotation_can_be_killed_at_each_write: ["needs strace: tests/run", "needs Postgres: tests/run"],
    deck_rotation_refuses_unsuitable_key_files,
    rotation_after_a_restore_replaces_the_key,
    rotation_after_a_restore_replaces_the_key_without_the_file_of_old_keys,
    replaced_key_does_not_encrypt_even_if_it_is_first,
    dealer_with_only_replaced_keys_does_not_start,
    damaged_rotation_file_stops_the_dealer_and_the_rotation,
);

/// A database with two decks of `sealing_key(1)`, and a file with that key.
struct Room<'a> {
    db: &'a TestDb,
    folder: TempDir,
    key_file: PathBuf,
}

impl Room<'_> {
    async fn new(db: &TestDb) -> Room<'_> {
        let mut dealer = TestDealer::with_table(db, settings(), 2).await;
        dealer.play_hand().await;
        dealer.play_hand().await;
        dealer.close().await;

        let folder = tempfile::tempdir().expect("a folder");
        let key_file = write_key_file(&folder, "deck.key", &[1]).into();
        Room { db, folder, key_file }
    }

    fn command(&self, more: &[&str]) -> Command {
        let mut rotate = command(&["keys", "rotate", "deck", "--database", &self.db.url()]);
        rotate.env("RAZZ_KEY_FILE", &self.key_file).args(more);
        rotate
    }

    /// Rotates, and checks the exit code and the message. A refused run must leave the key file as it was.
    #[track_caller]
    fn rotate(&self, more: &[&str], code: i32, expected: &str) {
        let before = fs::read(&self.key_file).expect("the key file");
        assert_ended(&finish(self.command(more)), code, expected);
        assert_eq!(fs::read(&self.key_file).expect("the key file") == before, code != 0);
    }

    fn keys(&self) -> SealingKeys {
        keyfile::load(&self.key_file).expect("a valid file").expect("a key file")
    }

    /// Plays a hand like a dealer that was restarted with `keys`.
    async fn play_hand(&self, keys: SealingKeys) {
        let mut dealer = TestDealer::open(self.db, keys).await;
        dealer.play_hand().await;
        dealer.close().await;
    }

    /// Takes every step of one rotation, and returns the ID of the only key that is left.
    async fn rotate_fully(&self) -> String {
        if let TestDb::Postgres(_) = self.db {
            self.rotate(&[], 0, "Step 1 of 3");
            self.rotate(&["--restarted"], 0, "Step 2 of 3");
            self.play_hand(self.keys()).await;
        }
        self.rotate(&[], 0, "The rotation is complete");

        let [id] = ids(&self.key_file).try_into().expect("one key");
        id
    }

    /// Returns the room after the restore of a backup whose decks need `sealing_key(1)`. The empty database `restored`
    /// takes the backup's place, and the old keys are appended to the key file.
    async fn restore_into(self, restored: &TestDb) -> Room<'_> {
        Room::new(restored).await;
        let text = [self.key_file.clone(), old_file(&self.key_file)].map(|file| fs::read(file).expect("a file"));
        fs::write(&self.key_file, text.concat()).expect("written");
        Room { db: restored, folder: self.folder, key_file: self.key_file }
    }

    fn serve_command(&self, key_file: &Path) -> Command {
        let mut serve =
            command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &self.db.dealer_url()]);
        serve.env("RAZZ_KEY_FILE", key_file);
        serve
    }

    /// Returns the ID of each deck's key, oldest deck first.
    async fn keys_of_decks(&self) -> Vec<String> {
        let store = self.db.store().await;
        let decks = store.decks(None, 100).await.expect("decks");
        store.close().await;
        decks.iter().map(|stored| sealed_with(&stored.deck.sealed).expect("a sealed deck").to_string()).collect()
    }

    /// Asserts that the key file opens every deck, and that all keys in `seen` still exist. Adds the current ones.
    async fn assert_nothing_is_lost(&self, seen: &mut BTreeSet<String>) {
        let store = self.db.store().await;
        let decks = store.decks(None, 100).await.expect("decks");
        store.close().await;
        assert!(decks.len() >= 2);
        for stored in decks {
            self.keys().open(stored.hand.0, stored.number, &stored.deck.sealed).expect("the key file opens it");
        }

        let kept = BTreeSet::from_iter([ids(&self.key_file), ids(&old_file(&self.key_file))].concat());
        assert!(kept.is_superset(seen), "{kept:?} lacks one of {seen:?}");
        *seen = kept;
    }
}

fn old_file(key_file: &Path) -> PathBuf {
    key_file.with_added_extension("old")
}

fn rotation_file(key_file: &Path) -> PathBuf {
    key_file.with_added_extension("rotation")
}

async fn create_database_like(kind: &TestDb) -> TestDb {
    if let TestDb::Postgres(_) = kind { TestDb::postgres().await } else { TestDb::sqlite() }
}

fn ids(file: &Path) -> Vec<String> {
    keyfile::load(file).expect("a valid file").iter().flat_map(SealingKeys::ids).map(|id| id.to_string()).collect()
}

fn finish(command: Command) -> RunOutput {
    Process::spawn(command).finish(TIMEOUT)
}

#[track_caller]
fn assert_ended(ended: &RunOutput, code: i32, expected: &str) {
    let text = format!("{}{}", ended.out, ended.err);
    assert!(ended.code == Some(code) && text.contains(expected), "{:?}, expected {expected:?}: {text}", ended.code);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn each_step_on_postgres_waits_for_the_previous_one() {
    let db = TestDb::postgres().await;
    let room = Room::new(&db).await;
    let old = sealing_key(1).id().to_string();

    room.rotate(&["--restarted"], 1, "omit --restarted");
    room.rotate(&[], 0, "Step 1 of 3");
    let new = ids(&room.key_file)[1].clone();
    let keys_of_step_1 = room.keys();
    assert_eq!(keys_of_step_1.current().id().to_string(), old);
    room.rotate(&[], 1, "with --restarted");

    room.rotate(&["--restarted"], 0, "Step 2 of 3");
    assert_eq!(ids(&room.key_file), [new.clone(), old.clone()]);
    room.rotate(&["--restarted"], 1, "the newest deck does not use it");

    // One of two dealers was not restarted.
    room.play_hand(room.keys()).await;
    room.play_hand(keys_of_step_1).await;
    room.rotate(&[], 1, "the newest deck does not use it");

    room.play_hand(room.keys()).await;
    let mut as_dealer = command(&["keys", "rotate", "deck", "--database", &db.dealer_url()]);
    as_dealer.env("RAZZ_KEY_FILE", &room.key_file);
    assert_ended(&finish(as_dealer), 2, "needs the schema owner's login");
    room.rotate(&[], 0, "The rotation is complete");

    assert_eq!((ids(&room.key_file), ids(&old_file(&room.key_file))), (vec![new], vec![old]));
    room.assert_nothing_is_lost(&mut BTreeSet::new()).await;
    let store = db.store().await;
    assert_eq!(store.old_keys().await.expect("keys"), [(sealing_key(1).id().to_vec(), true)].into());
    store.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn room_without_decks_does_not_return_to_its_old_key() {
    let db = TestDb::postgres().await;
    let folder = tempfile::tempdir().expect("a folder");
    let room = Room { db: &db, key_file: write_key_file(&folder, "deck.key", &[1]).into(), folder };

    room.rotate(&[], 0, "Step 1 of 3");
    room.rotate(&["--restarted"], 0, "Step 2 of 3");

    room.rotate(&["--restarted"], 1, "the newest deck does not use it");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_run_rotates_the_default_key_of_a_stopped_sqlite_dealer() {
    let db = TestDb::sqlite();
    let mut room = Room::new(&db).await;
    // The default key file is a link to a read-only file.
    let real_file = std::mem::replace(&mut room.key_file, format!("{}.key", db.url()).into());
    fs::set_permissions(&real_file, PermissionsExt::from_mode(0o400)).expect("its mode");
    symlink(&real_file, &room.key_file).expect("a link");
    let rotate = || finish(command(&["keys", "rotate", "deck", "--database", &db.url()]));

    let serve = db.serve();
    assert_ne!(rotate().code, Some(0));
    assert_eq!((ids(&real_file).len(), old_file(&real_file).exists()), (1, false));
    serve.kill();
    assert_ended(&rotate(), 0, "2 decks were encrypted");
    let second = ids(&real_file).concat();
    assert_ended(&rotate(), 0, "The rotation is complete");

    assert_eq!(ids(&old_file(&real_file)), [sealing_key(1).id().to_string(), second]);
    assert!(room.key_file.is_symlink() && ids(&real_file).len() == 1);
    for file in [&real_file, &old_file(&real_file)] {
        assert_eq!(fs::metadata(file).expect("a file").permissions().mode() & 0o777, 0o400);
    }
    room.assert_nothing_is_lost(&mut BTreeSet::new()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn old_key_stays_while_a_damaged_deck_needs_it() {
    let db = TestDb::sqlite();
    let room = Room::new(&db).await;
    db.tamper("UPDATE hands SET sealed = CAST(substr(sealed, 1, 17) || zeroblob(length(sealed) - 17) AS BLOB)").await;

    let ended = finish(room.command(&[]));

    assert_ended(&ended, 1, "because decks still use it");
    assert_eq!(ids(&room.key_file)[1..], [sealing_key(1).id().to_string()]);
}

async fn deck_rotation_refuses_unsuitable_key_files(db: &TestDb) {
    let room = Room::new(db).await;
    let own = room.key_file.display().to_string();
    let foreign = write_key_file(&room.folder, "foreign", &[2]);

    room.rotate(&["--key-file", &foreign], 2, "which is not in");
    room.rotate(&["--key-file", &own, "--key-file", &foreign], 2, "names several files");
    room.rotate(&["--key-file", &format!("{own}.missing")], 2, "deck.key.missing");
    let other_run = File::open(room.folder.path()).expect("the folder");
    other_run.lock().expect("locked");
    room.rotate(&[], 2, "another command is changing");

    assert_eq!(ids(foreign.as_ref()), [sealing_key(2).id().to_string()]);
    assert_eq!(fs::read_dir(room.folder.path()).expect("the folder").count(), 2);
}

async fn deck_rotation_can_be_killed_at_each_write(kind: &TestDb) {
    let is_postgres = matches!(kind, TestDb::Postgres(_));
    // Each step has its options, and the number of keys in the file afterwards.
    let steps: &[(&[&str], usize)] =
        if is_postgres { &[(&[], 2), (&["--restarted"], 2), (&["--restarted"], 1)] } else { &[(&[], 1)] };
    // `None` stands for the writes to Postgres. SQLite's writes are syncs.
    let kinds_of_write = &[Some(SYNCS), Some(RENAMES), None][..if is_postgres { 3 } else { 2 }];

    for calls in kinds_of_write {
        for nth in 1.. {
            let db = create_database_like(kind).await;
            let room = Room::new(&db).await;
            let mut seen = BTreeSet::from([sealing_key(1).id().to_string()]);
            let mut was_killed = false;

            for (options, keys) in steps {
                let first = match calls {
                    Some(calls) => finish(kill_at_call(&room.command(options), calls, nth)),
                    None => run_until_write(&db, room.command(options), nth).await,
                };
                room.assert_nothing_is_lost(&mut seen).await;
                if first.code.is_none() {
                    was_killed = true;
                    let second = finish(room.command(options));
                    assert_matches!(second.code, Some(0 | 1), "{calls:?} {nth}: {}", second.err);
                    room.assert_nothing_is_lost(&mut seen).await;
                }
                assert_eq!(ids(&room.key_file).len(), *keys, "{calls:?} {nth} {options:?}: {}", first.err);
                room.play_hand(room.keys()).await;
            }

            assert_ne!(room.keys().current().id(), sealing_key(1).id());
            if !was_killed {
                assert!(nth > 2, "each rotation has at least two writes of {calls:?}");
                break;
            }
        }
    }
}

async fn rotation_after_a_restore_replaces_the_key(db: &TestDb) {
    let restored = create_database_like(db).await;
    let room = Room::new(db).await;
    let second = room.rotate_fully().await;
    let room = room.restore_into(&restored).await;

    let third = room.rotate_fully().await;

    assert_eq!(ids(&old_file(&room.key_file)), [sealing_key(1).id().to_string(), second]);
    assert!(room.keys_of_decks().await.iter().all(|key| *key == third));
    room.assert_nothing_is_lost(&mut BTreeSet::new()).await;
}

/// The second key is appended too. No deck of the backup uses it, so it looks like one that step 1 has added.
async fn rotation_after_a_restore_replaces_the_key_without_the_file_of_old_keys(db: &TestDb) {
    let restored = create_database_like(db).await;
    let room = Room::new(db).await;
    let earlier = [sealing_key(1).id().to_string(), room.rotate_fully().await, room.rotate_fully().await];
    let room = room.restore_into(&restored).await;
    fs::remove_file(old_file(&room.key_file)).expect("removed");

    let newest = room.rotate_fully().await;

    assert!(!earlier.contains(&newest));
    assert_eq!(BTreeSet::from_iter(ids(&old_file(&room.key_file))), earlier.into());
}

/// Version 0.9.0 has written no `deck.key.rotation`.
#[tokio::test(flavor = "multi_thread")]
async fn rotation_without_a_record_replaces_the_key_of_a_restored_sqlite_room() {
    let [db, restored] = [TestDb::sqlite(), TestDb::sqlite()];
    let room = Room::new(&db).await;
    let second = room.rotate_fully().await;
    let room = room.restore_into(&restored).await;
    _ = fs::remove_file(rotation_file(&room.key_file));

    let third = room.rotate_fully().await;

    assert_ne!(third, second);
}

/// After step 2 of version 0.9.0, the files are the same as after a whole rotation and a restore.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn step_3_without_a_record_finishes_but_claims_no_new_key() {
    let db = TestDb::postgres().await;
    let room = Room::new(&db).await;
    room.rotate(&[], 0, "Step 1 of 3");
    room.rotate(&["--restarted"], 0, "Step 2 of 3");
    _ = fs::remove_file(rotation_file(&room.key_file));
    room.play_hand(room.keys()).await;
    let new = room.keys().current().id().to_string();

    room.rotate(&[], 0, "To replace that key, run this command again");

    assert_eq!(ids(&room.key_file), [new]);
    room.assert_nothing_is_lost(&mut BTreeSet::new()).await;
    room.rotate(&[], 0, "Step 1 of 3");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn rotation_whose_step_1_left_no_record_finishes() {
    let db = TestDb::postgres().await;
    let room = Room::new(&db).await;
    write_key_file(&room.folder, "deck.key", &[1, 2]);

    room.rotate(&["--restarted"], 0, "Step 2 of 3");
    room.play_hand(room.keys()).await;
    room.rotate(&[], 0, "The rotation is complete");

    assert_eq!(ids(&room.key_file), [sealing_key(2).id().to_string()]);
}

async fn replaced_key_does_not_encrypt_even_if_it_is_first(db: &TestDb) {
    let room = Room::new(db).await;
    write_key_file(&room.folder, "deck.key.old", &[1]);
    write_key_file(&room.folder, "deck.key", &[1, 2]);
    let [old, new] = [1, 2].map(|byte| sealing_key(byte).id().to_string());
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);

    let serve = ServeProcess::spawn(room.serve_command(&room.key_file));
    let mut client = serve.client().await;
    set_up_table(&mut client, &mut table).await;
    send_ok(&mut client, &table.deal(1)).await;
    serve.kill();
    let after_deal = room.keys_of_decks().await;
    let mut rewrap = command(&["keys", "rewrap", "--database", &db.url()]);
    rewrap.env("RAZZ_KEY_FILE", &room.key_file);
    let rewrapped = finish(rewrap);

    assert_eq!(after_deal, [old.as_str(), &old, &new]);
    assert_ended(&rewrapped, 0, &format!("2 decks were encrypted with key {new}"));
}

async fn dealer_with_only_replaced_keys_does_not_start(db: &TestDb) {
    let room = Room::new(db).await;
    let old_keys = write_key_file(&room.folder, "deck.key.old", &[1]);

    let refusals = [room.key_file.as_path(), old_keys.as_ref()].map(|file| finish(room.serve_command(file)));
    let audit = finish(command(&["reconcile", "--check-decks", "--database", &db.url(), "--key-file", &old_keys]));

    for refusal in &refusals {
        assert_ended(refusal, 2, "a rotation has replaced all of these deck keys");
    }
    assert_eq!(audit.code, Some(0), "a replaced key still decrypts: {}", audit.err);
}

async fn damaged_rotation_file_stops_the_dealer_and_the_rotation(db: &TestDb) {
    let room = Room::new(db).await;
    let secret = fs::read_to_string(&room.key_file).expect("the key file");
    fs::write(rotation_file(&room.key_file), format!("\n{secret}")).expect("written");

    let refusals = [room.command(&[]), room.serve_command(&room.key_file)].map(finish);

    for refusal in &refusals {
        assert_ended(refusal, 2, "deck.key.rotation: line 2 is damaged");
        assert!(!refusal.err.contains(secret.trim_end()), "{}", refusal.err);
    }
}
