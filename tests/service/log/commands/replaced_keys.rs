//! Tests a log key that a rotation has replaced, and that the restore of an older backup needs again.

use std::fs;

use support::command::ServeProcess;
use support::test_dealer::TestDb;

use super::old_keys::keys_in_console_link;
use super::restored_room::Room;
use super::rotation::{ROTATE, printed_key, verifiers};
use super::{TestDir, add_leaves, assert_contains, run_expecting, stop_dealer, wait_until_signed};

support::on_both_stores!(
    dropping_an_appended_key_does_not_publish_it_again,
    dealer_neither_signs_with_nor_trusts_an_appended_key,
    appended_key_stays_replaced_without_the_file_of_old_keys,
    appended_key_stays_replaced_without_the_rotation_file,
    tlog_commands_neither_print_nor_sign_with_an_appended_key,
    appended_key_stays_until_the_restore_has_ended,
    published_old_key_is_still_trusted_after_a_restore,
    key_that_is_withdrawn_during_its_rotation_is_not_published_again,
    rotation_that_was_begun_without_a_record_finishes,
    rotation_continues_after_a_restore_between_its_steps,
);

/// Rotates the log key, and returns the database to its earlier checkpoint, as a backup would. Returns the new root's
/// verifier key.
async fn rotate_and_load_older_backup(room: &Room<'_>) -> String {
    let store = room.db.store().await;
    let older = store.parts().log.read_log_state().await.expect("the log").checkpoint.expect("a checkpoint");
    store.close().await;

    let new = printed_key(&room.run(ROTATE, 0).out);
    room.sign().await;
    room.run(ROTATE, 0);

    room.db.tamper(&format!("UPDATE tlog_head SET checkpoint = '{older}'")).await;
    new
}

fn append_old_keys(room: &Room<'_>) {
    let both = room.files.read("tlog.key") + &room.files.read("tlog.key.old");
    fs::write(room.files.path("tlog.key"), both).expect("written");
}

/// Removes the room's first verifier key from every file that publishes it, as after a theft.
fn withdraw_first_key(room: &Room<'_>) {
    let beside_database = ["tlog-key.pub", "tlog-key.pub.old"].map(|end| format!("{}.{end}", room.db.url()).into());
    for path in beside_database.into_iter().chain([room.files.path("tlog.key.pub")]) {
        if let Ok(text) = fs::read_to_string(&path) {
            fs::write(&path, text.replace(&format!("{}\n", room.root), "")).expect("written");
        }
    }
}

/// Returns a room whose first key was stolen, replaced and withdrawn, and then appended for a backup that it has
/// signed. Also returns the verifier key of the root that has replaced it.
async fn load_backup_of_stolen_key(db: &TestDb) -> (Room<'_>, String) {
    let room = Room::new(db);
    let new = rotate_and_load_older_backup(&room).await;
    withdraw_first_key(&room);
    append_old_keys(&room);
    (room, new)
}

/// Ends a restore, and returns the new log's verifier key. There must be only one.
fn resume(room: &Room<'_>) -> String {
    room.run("recover --hold", 0);
    let output = room.run("recover --resume nothing.jsonl", 0).out;
    assert_eq!(output.matches("new verifier key: ").count(), 1, "{output}");
    printed_key(&output)
}

/// Asserts that a dealer signs only with `derived`, and that its console trusts only that key and `root_key`.
async fn assert_dealer_uses_only(room: &Room<'_>, root_key: &str, derived: &str) {
    let serve = room.serve();
    add_leaves(&serve, 1).await;
    wait_until_signed(&serve, 1).await;
    let trusted = keys_in_console_link(&serve);
    stop_dealer(serve);

    assert_eq!(trusted, [derived, root_key]);
    assert!(room.is_signed_by(derived).await);
    let store = room.db.store().await;
    let note = store.parts().log.read_log_state().await.expect("the log").checkpoint.expect("a checkpoint");
    store.close().await;
    assert_eq!(note.lines().filter(|line| line.starts_with('—')).count(), 1, "the signatures of {note}");
}

async fn dropping_an_appended_key_does_not_publish_it_again(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;
    let derived = resume(&room);

    let dropped = room.run(ROTATE, 0);

    assert_eq!(room.files.read("tlog.key.pub"), format!("{new}\n{derived}\n"));
    assert_eq!(verifiers(&room, "tlog.key"), [new]);
    assert_contains(&dropped.out, &["This run has not replaced that key"]);
    assert_contains(&room.run(ROTATE, 0).out, &["Step 1 of 2"]);
}

async fn dealer_neither_signs_with_nor_trusts_an_appended_key(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;

    let derived = resume(&room);

    assert_dealer_uses_only(&room, &new, &derived).await;
}

async fn appended_key_stays_replaced_without_the_file_of_old_keys(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;
    room.files.remove("tlog.key.old");

    let derived = resume(&room);

    assert_dealer_uses_only(&room, &new, &derived).await;
    room.run(ROTATE, 0);
    assert_eq!((verifiers(&room, "tlog.key"), verifiers(&room, "tlog.key.old")), (vec![new], vec![room.root.clone()]));
}

/// A rotation by version 0.9.0 has left only `tlog.key.old`.
async fn appended_key_stays_replaced_without_the_rotation_file(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;
    _ = fs::remove_file(room.files.path("tlog.key.rotation"));

    let derived = resume(&room);

    assert_dealer_uses_only(&room, &new, &derived).await;
    room.run(ROTATE, 0);
    assert_eq!(room.files.read("tlog.key.pub"), format!("{new}\n{derived}\n"));
}

async fn tlog_commands_neither_print_nor_sign_with_an_appended_key(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;
    db.tamper("UPDATE tlog_head SET checkpoint = NULL").await;

    let printed = room.run("tlog verifier-key --all", 0);
    let only_old = room.run("tlog start --tlog-key-file tlog.key.old", 2);
    room.run("tlog start", 0);
    let to_withdraw = room.run("tlog verifier-key tlog.key.old --all", 0);

    assert_eq!(printed.out.trim_end(), new);
    assert_contains(&only_old.err, &["a rotation has replaced all of these log keys"]);
    assert!(room.is_signed_by(&new).await && !room.is_signed_by(&room.root).await);
    assert_eq!(to_withdraw.out.trim_end(), room.root);
    assert_contains(&to_withdraw.err, &["a rotation has replaced these keys"]);
}

async fn appended_key_stays_until_the_restore_has_ended(db: &TestDb) {
    let (room, new) = load_backup_of_stolen_key(db).await;

    let refused = room.run(ROTATE, 1);

    assert_contains(&refused.err, &["Finish the restore first"]);
    assert_eq!(verifiers(&room, "tlog.key"), [new, room.root.clone()]);
}

async fn published_old_key_is_still_trusted_after_a_restore(db: &TestDb) {
    let room = Room::new(db);
    rotate_and_load_older_backup(&room).await;
    room.run("recover --hold", 0);

    room.run("recover --resume nothing.jsonl --tlog-key-file tlog.key --tlog-key-file tlog.key.old", 0);
    let options = "--log-json --listen 127.0.0.1:0 --console 127.0.0.1:0 --old-verifier-key tlog.key.pub";
    let serve = ServeProcess::spawn(room.command(&format!("serve {options}")));

    assert!(keys_in_console_link(&serve).contains(&room.root));
}

async fn key_that_is_withdrawn_during_its_rotation_is_not_published_again(db: &TestDb) {
    let room = Room::new(db);
    let new = printed_key(&room.run(ROTATE, 0).out);
    withdraw_first_key(&room);

    room.run(ROTATE, 1);
    room.sign().await;
    room.run(ROTATE, 0);

    assert_eq!(room.files.read("tlog.key.pub"), format!("{new}\n"));
}

/// Version 0.9.0 has written no `tlog.key.rotation`, and published the old verifier keys only in step 2.
async fn rotation_that_was_begun_without_a_record_finishes(db: &TestDb) {
    let room = Room::new(db);
    let new = printed_key(&room.run(ROTATE, 0).out);
    _ = fs::remove_file(room.files.path("tlog.key.rotation"));
    room.files.remove("tlog.key.pub");
    room.sign().await;

    let finished = room.run(ROTATE, 0);

    assert_contains(&finished.out, &["The rotation is complete"]);
    assert_contains(&room.files.read("tlog.key.pub"), &[&room.root, &new]);
    assert_eq!(verifiers(&room, "tlog.key"), [new]);
}

async fn rotation_continues_after_a_restore_between_its_steps(db: &TestDb) {
    let room = Room::new(db);
    let new = printed_key(&room.run(ROTATE, 0).out);
    room.release();

    let finished = room.run(ROTATE, 0);

    assert_contains(&finished.out, &["The rotation is complete"]);
    assert_eq!(verifiers(&room, "tlog.key"), [new]);
}

#[test]
fn dealer_does_not_publish_a_replaced_default_key() {
    let files = TestDir::new();
    let rotate = || run_expecting(&["keys", "rotate", "log", "--database", &files.path_arg("x.db")], 0).out;
    stop_dealer(files.serve());
    let new = printed_key(&rotate());
    // A dealer signs with all of its keys before it exits.
    stop_dealer(files.serve());
    rotate();
    fs::write(files.path("x.db.tlog-key.pub"), format!("{new}\n")).expect("written");
    fs::write(files.path("x.db.tlog-key"), files.read("x.db.tlog-key") + &files.read("x.db.tlog-key.old"))
        .expect("written");

    stop_dealer(files.serve());

    assert_eq!(files.read("x.db.tlog-key.pub"), format!("{new}\n"));
}
