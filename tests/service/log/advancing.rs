//! Tests how dealers advance the signed log on real databases: what they hash and sign, and when they refuse to
//! (promise 5).

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::evidence::{Checkpoint, Head, Leaf, Signer, Subject};
use razz_dealer::internal::ledger::Seq;
use razz_dealer::internal::record::Hash;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::tlog::{Log, LogError};
use sqlx::{Connection, Executor, PgConnection};
use support::database::{run, tamper};
use support::test_dealer::{TestDb, TestDealer, chips, context, player, settings};
use support::wallet_of;
use support::witness::{KEY, LogSnapshot};

support::on_both_stores! {
    each_log_entry_has_one_leaf_and_valid_proof,
    proofs_verify_across_three_tile_levels,
    log_key_can_be_rotated_without_interrupting_signing,
}

fn log_with_keys(store: &Arc<dyn Store>, keys: &[&Signer]) -> Log {
    Log::new(Arc::clone(store), keys.iter().copied().cloned().collect())
}

async fn latest_checkpoint(log: &Log) -> Checkpoint {
    log.checkpoint(0).await.expect("a checkpoint").checkpoint
}

async fn make_deposit(dealer: &TestDealer) {
    dealer.dealer.deposit(wallet_of(&player(1)), chips(5), &context()).await.expect("play goes on");
}

async fn read_logged(db: &TestDb) -> LogSnapshot {
    match db {
        TestDb::Sqlite(_) => LogSnapshot::from_sqlite(db.url().as_ref()).await,
        TestDb::Postgres(_) => LogSnapshot::from_postgres(&db.url()).await,
    }
}

async fn each_log_entry_has_one_leaf_and_valid_proof(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    let log = log_with_keys(&dealer.store, &[&KEY]);

    dealer.play_hand().await;
    log.catch_up().await.expect("hashed");
    assert_eq!(log.checkpoint(0).await, Err(LogError::NotSigned), "only `start` signs the first checkpoint");
    assert_eq!([log.sign_first_checkpoint().await, log.sign_first_checkpoint().await], [Ok(true), Ok(false)]);

    // A finished hand has no proof until the log has advanced.
    let hand = dealer.deal().await;
    dealer.play(TableRequest::Void { hand: 2, reason: "over".into() }).await.expect("voided");
    let hash = dealer.store.hand(hand.id).await.expect("read").records.pop().expect("a record").hash;
    let voided = Leaf { subject: Subject::Hand { table: support::test_dealer::TABLE, number: 2, hand: hand.id }, hash };
    assert_eq!(log.prove_inclusion(&voided).await, Err(LogError::NotLoggedYet));

    // An open hand has no leaf.
    dealer.deal().await;
    log.catch_up().await.expect("hashed");
    for (index, bytes) in (0..).zip(log.leaves(0..log.status().size).await.expect("the leaves")) {
        let proof = log.prove_inclusion(&Leaf::decode(&bytes).expect("a leaf")).await.expect("a proof");
        assert_eq!((proof.index(), proof.proves(&bytes)), (index, true));
    }

    // A leaf with another hash has none.
    let changed = Leaf { hash: Hash([1; 32]), ..voided.clone() };
    assert_eq!(log.prove_inclusion(&changed).await, Err(LogError::Differs(voided.subject)));

    dealer.close().await;
    read_logged(db).await.assert_complete();
}

/// More than 256² leaves, so that the tree has subtrees at level 2.
const LEAF_COUNT: u64 = 66_000;

async fn proofs_verify_across_three_tile_levels(db: &TestDb) {
    let leaf =
        |seq| Leaf { subject: Subject::Wallet { key: wallet_of(&player(1)), seq: Seq(seq) }, hash: Hash([0; 32]) };
    // The SQL below writes the same leaves as `leaf`, which is much faster than making deposits.
    let insert = |leaf: &str| {
        format!(
            "WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {LEAF_COUNT}) \
             INSERT INTO tlog_leaves SELECT n, {leaf} FROM numbers"
        )
    };
    db.store().await.close().await;
    match db {
        TestDb::Sqlite(_) => tamper(db.url().as_ref(), &insert("unhex(printf('57027031%016x%064x', n, 0))")).await,
        TestDb::Postgres(_) => {
            run(&db.url(), &insert("razz_leaf('W', 'p1', n, decode(repeat('0', 64), 'hex'))")).await;
        }
    }

    let store = db.store().await;
    // The second `Log` acts as a new process, which continues from the stored hashes.
    log_with_keys(&store, &[&KEY]).sign_first_checkpoint().await.expect("started");
    let log = log_with_keys(&store, &[&KEY]);
    log.catch_up().await.expect("hashed");

    let head = latest_checkpoint(&log).await.head();
    let all = (0..LEAF_COUNT).map(|seq| leaf(seq).encode()).collect::<Vec<_>>();
    assert_eq!(head, Head { size: LEAF_COUNT, root: super::tree::reference_root(&all) });

    // The sizes lie on both sides of the tile boundaries at 256 and 256².
    for size in [1, 255, 256, 257, 10_000, 65_535, 65_536, 65_537, LEAF_COUNT - 1] {
        let old = log.tree_at(size).await.expect("read").expect("so many leaves").head();
        assert!(head.extends(old, &log.checkpoint(size).await.expect("a proof").consistency), "from {size}");
        assert_eq!(log.prove_inclusion(&leaf(size)).await.map(|proof| proof.index()), Ok(size));
    }
    assert_eq!(log.tree_at(LEAF_COUNT + 1).await, Ok(None));
    store.close().await;
}

async fn log_key_can_be_rotated_without_interrupting_signing(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 2).await;
    let next = Signer::new(KEY.verifier().name(), &[8; 32]).expect("a key");
    let [old, both, new] = [&[&*KEY][..], &[&KEY, &next], &[&next]].map(|keys| log_with_keys(&dealer.store, keys));
    old.sign_first_checkpoint().await.expect("started");
    assert_matches!(new.sign_first_checkpoint().await, Err(LogError::OtherKey(_)));

    // Each step lists the dealer's log, whether a deposit is made before it advances, and whether each key has then
    // signed all leaves.
    let steps = [
        (&new, true, [false, false]),
        (&old, false, [true, false]),
        (&both, false, [true, true]),
        (&old, false, [true, true]),
        (&new, true, [false, true]),
    ];

    for (step, (log, deposits_first, expected)) in steps.into_iter().enumerate() {
        if deposits_first {
            make_deposit(&dealer).await;
        }
        log.catch_up().await.expect("hashed");

        let latest = latest_checkpoint(log).await;
        let has_signed = |key: &Signer| latest.verify([key.verifier()]).is_ok();
        let is_current = latest.head().size == log.status().size;
        assert_eq!([&KEY, &next].map(|key| is_current && has_signed(key)), expected, "step {step}");
    }
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn slow_transaction_enters_signed_log_only_if_it_commits() {
    let db = TestDb::postgres().await;
    let dealer = TestDealer::with_table(&db, settings(), 2).await;
    let log = log_with_keys(&dealer.store, &[&KEY]);
    log.sign_first_checkpoint().await.expect("started");
    let mut slow = PgConnection::connect(&db.dealer_url()).await.expect("the server");

    // The log advances past a later deposit while the slow transaction is open.
    for end in ["ROLLBACK", "COMMIT"] {
        let begin = "BEGIN; INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
                     VALUES ('slow', 1, '', '', 5, sha256(''), '')";
        slow.execute(begin).await.expect("begun");
        make_deposit(&dealer).await;
        log.catch_up().await.expect("hashed");
        slow.execute(end).await.expect("ended");
    }

    log.catch_up().await.expect("hashed");
    read_logged(&db).await.assert_complete();
    dealer.close().await;
}

/// What a dealer does the next time it advances the log.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Reaction {
    Signs,
    OnlyHashes,
    Stops,
}

async fn advance_and_classify(log: &Log) -> Reaction {
    match log.catch_up().await {
        Err(LogError::Forked(_)) if log.status().is_forked => Reaction::Stops,
        Ok(()) if log.status().signed_size == log.status().size => Reaction::Signs,
        Ok(()) => Reaction::OnlyHashes,
        Err(error) => panic!("{error}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_stops_signing_when_it_detects_rewritten_log() {
    use Reaction::{OnlyHashes, Signs, Stops};
    let db = TestDb::postgres().await;
    let dealer = TestDealer::with_table(&db, settings(), 2).await;
    let as_owner = async |sql: &str| run(&db.url(), sql).await;
    let copy = |from: &str, to: &str| {
        let one = |table| format!("DELETE FROM {to}_{table}; INSERT INTO {to}_{table} SELECT * FROM {from}_{table};");
        ["leaves", "head"].map(one).concat()
    };

    // The tables `old_*` keep an early state of the log, and `new_*` keep the true state during each case.
    for table in ["leaves", "head"] {
        let like = |name| format!("CREATE TABLE {name}_{table} (LIKE tlog_{table});");
        as_owner(&format!("ALTER TABLE tlog_{table} DISABLE TRIGGER USER; {}{}", like("old"), like("new"))).await;
    }

    let running = log_with_keys(&dealer.store, &[&KEY]);
    running.sign_first_checkpoint().await.expect("started");
    as_owner(&copy("tlog", "old")).await;

    let change = "UPDATE tlog_leaves SET leaf = set_byte(leaf, 20, 255 - get_byte(leaf, 20)) WHERE n = 1;";
    let hash_again = format!("{change} UPDATE tlog_head SET size = 0, root = sha256('')");
    // Each case lists the owner's SQL, and the reactions of a running dealer and of a newly started dealer. Where the
    // new dealer signs a rewritten log, only an external log watcher can detect that.
    let cases = [
        (copy("old", "tlog"), Stops, Signs),
        (change.to_owned(), Signs, Stops),
        ("DELETE FROM tlog_leaves WHERE n = 1".to_owned(), Signs, Stops),
        (hash_again.clone(), Stops, Stops),
        (format!("{hash_again}, checkpoint = NULL"), Stops, OnlyHashes),
        ("UPDATE tlog_head SET checkpoint = NULL".to_owned(), OnlyHashes, OnlyHashes),
        ("UPDATE tlog_head SET checkpoint = regexp_replace(checkpoint, '\n', '\n1')".to_owned(), Stops, Stops),
        // A failover can lose the newest head.
        (
            "UPDATE tlog_head SET (size, root, checkpoint) = (SELECT size, root, checkpoint FROM old_head)".to_owned(),
            Signs,
            Signs,
        ),
    ];

    for (sql, expected_running, expected_new) in cases {
        for (is_running, expected) in [(false, expected_new), (true, expected_running)] {
            make_deposit(&dealer).await;
            assert_eq!(advance_and_classify(&running).await, Signs, "the true log is back");

            as_owner(&format!("{}{sql}", copy("tlog", "new"))).await;
            let new = log_with_keys(&dealer.store, &[&KEY]);
            assert_eq!(
                advance_and_classify(if is_running { &running } else { &new }).await,
                expected,
                "{sql}, {is_running}"
            );

            as_owner(&copy("new", "tlog")).await;
        }
    }
    dealer.close().await;
}
