//! Tests `keys rotate log`. The log must keep its name, and always have a key that can continue it.

use std::assert_matches;
use std::fs;

use razz_dealer::internal::evidence::Signer;
use support::command::{Process, ServeProcess};
use support::kills::{RENAMES, SYNCS, kill_at_call};
use support::test_dealer::TestDb;
use support::wait::TIMEOUT;

use super::restored_room::{LOG_NAME, Room};
use super::{TestDir, add_leaves, assert_contains, run_expecting, stop_dealer, wait_until_signed};

support::on_both_stores!(
    log_of_a_restored_room_continues_through_a_rotation: slow,
    log_rotation_can_be_killed_at_each_write: ["needs strace: tests/run", "needs Postgres: tests/run"],
    log_rotation_refuses_the_key_of_another_log,
    replaced_key_verifies_a_backup_but_gets_no_successor,
);

pub const ROTATE: &str = "keys rotate log";

pub fn printed_key(output: &str) -> String {
    output.lines().find_map(|line| line.strip_prefix("new verifier key: ")).expect(output).to_owned()
}

pub fn verifiers(room: &Room, file: &str) -> Vec<String> {
    room.signers(file).iter().map(|key| key.verifier().to_string()).collect()
}

async fn log_of_a_restored_room_continues_through_a_rotation(db: &TestDb) {
    let room = Room::new(db);
    let [first, second] = [room.release(), room.release()];
    room.files.remove("tlog.key.pub");
    let mut size = 0;
    let mut restart_and_watch = async |key: &str| {
        let serve = room.serve();
        add_leaves(&serve, 1).await;
        size += 1;
        wait_until_signed(&serve, size).await;
        room.run(&format!("tlog watch --once --out seen --connect {} --verifier-key {key}", serve.addr()), 0);
        stop_dealer(serve);
    };
    restart_and_watch(&second).await;

    let new = printed_key(&room.run(ROTATE, 0).out);
    let both = room.files.read("tlog.key");
    let too_early = room.run(ROTATE, 1);
    assert_eq!((printed_key(&too_early.out), room.files.read("tlog.key")), (new.clone(), both));
    restart_and_watch(&second).await;
    room.run(ROTATE, 0);
    restart_and_watch(&new).await;

    assert!(room.is_signed_by(&new).await && !room.is_signed_by(&second).await);
    assert_eq!(verifiers(&room, "tlog.key.old"), [room.root.as_str()]);
    assert_contains(&room.files.read("tlog.key.pub"), &[&room.root, &first, &second, &new]);

    // The restore of an older backup needs the old key again. The next run drops that one, although it is the last.
    let rotated = room.files.read("tlog.key");
    fs::write(room.files.path("tlog.key"), rotated.clone() + &room.files.read("tlog.key.old")).expect("written");
    room.run(ROTATE, 0);
    assert_eq!(room.files.read("tlog.key"), rotated);
}

async fn replaced_key_verifies_a_backup_but_gets_no_successor(db: &TestDb) {
    // Only the replaced key has signed this database, like a backup from before the rotation.
    let room = Room::new(db);
    let current = room.files.new_key("current.key", LOG_NAME);
    fs::rename(room.files.path("tlog.key"), room.files.path("tlog.key.old")).expect("renamed");
    fs::rename(room.files.path("current.key"), room.files.path("tlog.key")).expect("renamed");
    room.run("recover --hold", 0);

    let without_old = room.run("recover --resume nothing.jsonl", 2);
    let only_old = room.run("recover --resume nothing.jsonl --tlog-key-file tlog.key.old", 2);
    let both = room.files.read("tlog.key") + &room.files.read("tlog.key.old");
    fs::write(room.files.path("tlog.key"), both).expect("written");
    let resumed = room.run("recover --resume nothing.jsonl", 0);

    assert_contains(&without_old.err, &["the key file and then its .old file"]);
    assert_contains(&only_old.err, &["a rotation has replaced all of these log keys"]);
    let new = printed_key(&resumed.out);
    assert_eq!(room.files.read("tlog.key.pub"), format!("{current}\n{new}\n"));
    assert!(room.is_signed_by(&new).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn default_log_key_can_be_rotated_beside_a_running_dealer() {
    let files = TestDir::new();
    let rotate = |code| run_expecting(&["keys", "rotate", "log", "--database", &files.path_arg("x.db")], code).out;
    let restart = async |serve: ServeProcess, size| {
        stop_dealer(serve);
        let serve = files.serve();
        add_leaves(&serve, 1).await;
        wait_until_signed(&serve, size).await;
        serve
    };
    let serve = restart(files.serve(), 1).await;
    let old = files.read("x.db.tlog-key.pub");

    let new = printed_key(&rotate(0));
    rotate(1);
    let serve = restart(serve, 2).await;
    rotate(0);
    stop_dealer(restart(serve, 3).await);

    assert_eq!(files.read("x.db.tlog-key.pub"), format!("{new}\n{old}"));
}

async fn log_rotation_refuses_the_key_of_another_log(db: &TestDb) {
    let room = Room::new(db);
    let other = room.files.new_key("other.key", LOG_NAME);

    let refused = room.run("keys rotate log --tlog-key-file other.key", 2);

    assert_contains(&refused.err, &["no key in other.key has signed"]);
    assert_eq!(verifiers(&room, "other.key"), [other]);
}

async fn log_rotation_can_be_killed_at_each_write(db: &TestDb) {
    let room = Room::new(db);
    let mut seen = vec![room.root.clone()];
    // After each run, the key file can continue the log, and every key is in it or in the file with the old keys.
    let mut check = async || {
        let current = verifiers(&room, "tlog.key");
        let kept = [current.clone(), verifiers(&room, "tlog.key.old")].concat();
        assert!(seen.iter().all(|key| kept.contains(key)), "{kept:?} lacks one of {seen:?}");
        seen = kept;

        let checkpoint = room.checkpoint().await;
        assert!(checkpoint.verify(room.signers("tlog.key").iter().map(Signer::verifier)).is_ok());
        assert_eq!(checkpoint.origin(), LOG_NAME);
        current
    };

    for calls in [SYNCS, RENAMES] {
        for nth in 1.. {
            let before = check().await;
            let mut was_killed = false;

            for _step in 1..=2 {
                let first = Process::spawn(kill_at_call(&room.command(ROTATE), calls, nth)).finish(TIMEOUT);
                check().await;
                if first.code.is_none() {
                    was_killed = true;
                    let second = Process::spawn(room.command(ROTATE)).finish(TIMEOUT);
                    assert_matches!(second.code, Some(0 | 1), "{calls} {nth}: {}", second.err);
                }
                let public = room.files.read("tlog.key.pub");
                assert!(check().await.iter().all(|key| public.contains(key)), "{calls} {nth}: {public}");
                room.sign().await;
            }

            assert!(!check().await.contains(&before[0]), "{calls} {nth}: the old key is still there");
            // If the last step was killed after its last change, the second run has begun another rotation.
            if check().await.len() == 2 {
                room.run(ROTATE, 0);
            }
            if !was_killed {
                assert!(nth > 2, "each step has at least two writes of {calls}");
                break;
            }
        }
    }
}
