//! Tests each reason for which a dealer refuses to extend, sign or prove a damaged log (promise 5).

use razz_dealer::internal::evidence::{Checkpoint, Signer};
use razz_dealer::internal::tlog::{Log, LogError, Progress};
use support::witness::KEY;

use super::signed_db::{OVER_ONE_TILE, SignedDb};

/// Changes a leaf under the stored hash, which a dealer does not read in order to extend the log.
const CHANGE_OLD_LEAF: &str = "UPDATE tlog_leaves SET leaf = x'00' WHERE n = 1";
const CHANGE_LAST_LEAF: &str = "UPDATE tlog_leaves SET leaf = x'00' WHERE n = 259";
const DELETE_LAST_LEAF: &str = "DELETE FROM tlog_leaves WHERE n = 259";
const ERASE_CHECKPOINT: &str = "UPDATE tlog_head SET checkpoint = NULL";

fn forked(why: &str) -> LogError {
    LogError::Forked(why.to_owned())
}

/// Returns the error for a log that lacks the intact tree. `source` says how the dealer knows that tree.
fn lost_tree(db: &SignedDb, source: &str) -> LogError {
    let root = db.books.head(OVER_ONE_TILE).root;
    forked(&format!("it does not have the {OVER_ONE_TILE} leaves with the root {root} that {source}"))
}

#[tokio::test]
async fn new_dealer_does_not_extend_a_damaged_log() {
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let truncate = format!("{DELETE_LAST_LEAF}; UPDATE tlog_head SET {}", db.head_columns(OVER_ONE_TILE - 1));
    let cases = [
        ("", Ok(Progress::Done)),
        (DELETE_LAST_LEAF, Err(lost_tree(&db, "its head covers"))),
        (CHANGE_LAST_LEAF, Err(lost_tree(&db, "its head covers"))),
        (&truncate, Err(lost_tree(&db, "the stored checkpoint covers"))),
        ("DELETE FROM tlog_leaves WHERE n = 257", Err(forked("leaf 257 is missing"))),
        ("DELETE FROM tlog_hashes", Err(forked("hash 0 of level 1 is missing"))),
        (
            "UPDATE tlog_head SET checkpoint = replace(checkpoint, char(10) || '260', char(10) || '259')",
            Err(forked("the signature of the stored checkpoint is false")),
        ),
    ];

    for (damage, expected) in cases {
        db.restore_and_run(damage).await;
        let log = db.new_log();

        let result = log.run_once().await;

        assert_eq!(result, expected, "{damage}");
        assert_eq!(log.status().is_forked, expected.is_err(), "{damage}");
    }
}

#[tokio::test]
async fn running_dealer_extends_only_the_log_that_it_has_seen() {
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let running = db.new_log();
    running.run_once().await.expect("an intact log");
    let rewind_head = format!("{ERASE_CHECKPOINT}, {}", db.head_columns(OVER_ONE_TILE - 1));
    let fork = Err(lost_tree(&db, "this dealer has seen"));
    // Each case has the damage to the leaves, whether another dealer hashes them first, and the result.
    let cases = [
        (DELETE_LAST_LEAF, false, &fork),
        (CHANGE_LAST_LEAF, false, &fork),
        (CHANGE_LAST_LEAF, true, &fork),
        ("", false, &Ok(Progress::Done)),
    ];

    for (damage, is_rehashed, expected) in cases {
        db.restore_and_run(&format!("{rewind_head}; {damage}")).await;
        if is_rehashed {
            db.new_log().run_once().await.expect("hashed");
        }

        let result = running.run_once().await;

        assert_eq!(&result, expected, "{damage}, {is_rehashed}");
        assert_eq!(running.status().is_forked, expected.is_err(), "{damage}, {is_rehashed}");
    }
}

#[tokio::test]
async fn first_signature_requires_all_leaves_and_hashes_to_agree() {
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let cases = [
        ("", Ok(true)),
        (CHANGE_OLD_LEAF, Err(lost_tree(&db, "its head covers"))),
        (
            "INSERT INTO tlog_hashes VALUES (1, 1, zeroblob(32))",
            Err(forked("its hashes of level 1 are not those of its leaves")),
        ),
    ];

    for (damage, expected) in cases {
        db.restore_and_run(&format!("{ERASE_CHECKPOINT}; {damage}")).await;
        let log = db.new_log();
        log.run_once().await.expect("the newest leaves are intact");

        let result = log.sign_first_checkpoint().await;

        assert_eq!(result, expected, "{damage}");
    }
}

#[tokio::test]
async fn signed_log_cannot_be_restarted_without_a_key_of_a_new_name() {
    let db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let name = KEY.verifier().name();
    let same_name = Signer::new(name, &[8; 32]).expect("a key");
    let cases = [
        (vec![], LogError::NotSigned, LogError::NotSigned),
        (vec![same_name], LogError::OtherKey(name.to_owned()), LogError::NameTaken),
    ];

    for (keys, start_error, reset_error) in cases {
        let log = Log::new(db.store.clone(), keys);

        assert_eq!(log.sign_first_checkpoint().await, Err(start_error));
        assert_eq!(log.reset().await, Err(reset_error));
    }
}

#[tokio::test]
async fn leaf_is_proved_only_if_the_checkpoint_covers_it_once() {
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let leaf = db.books.leaves[0].clone();
    let differs = LogError::Differs(leaf.subject.clone());
    let unreadable = "trust me".parse::<Checkpoint>().expect_err("no checkpoint");
    let cases = [
        ("DELETE FROM tlog_leaves WHERE n = 0", differs.clone()),
        ("INSERT INTO tlog_leaves SELECT 260, leaf FROM tlog_leaves WHERE n = 0", differs.clone()),
        ("UPDATE tlog_leaves SET leaf = unhex(hex(leaf) || '00') WHERE n = 0", differs),
        ("UPDATE tlog_leaves SET n = 260 WHERE n = 0", LogError::NotLoggedYet),
        (CHANGE_OLD_LEAF, forked("the stored checkpoint does not cover leaf 0")),
        (ERASE_CHECKPOINT, LogError::NotSigned),
        (
            "UPDATE tlog_head SET checkpoint = 'trust me'",
            forked(&format!("the stored checkpoint cannot be read: {unreadable}")),
        ),
    ];

    for (damage, expected) in cases {
        db.restore_and_run(damage).await;

        let result = db.new_log().prove_inclusion(&leaf).await;

        assert_eq!(result, Err(expected), "{damage}");
    }
}

#[tokio::test]
async fn failed_inclusion_proof_stops_the_log_and_its_consistency_proofs() {
    const SIZE: u64 = OVER_ONE_TILE as u64;
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    db.run(CHANGE_OLD_LEAF).await;
    let log = db.new_log();
    log.run_once().await.expect("the newest leaves are intact");

    let error = log.prove_inclusion(&db.books.leaves[0]).await.expect_err("the next leaf has changed");

    assert_eq!(error, forked("the stored checkpoint does not cover leaf 0"));
    let fork = forked("a leaf or a hash near leaf 0 was changed");
    assert_eq!(log.run_once().await, Err(fork.clone()));
    for (old_size, needs_proof) in [(0, false), (1, true), (SIZE, true), (SIZE + 1, false)] {
        assert_eq!(log.checkpoint(old_size).await.err(), needs_proof.then(|| fork.clone()), "from {old_size}");
    }
}
