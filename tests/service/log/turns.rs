//! Tests how dealers advance the signed log on real databases: what they hash and sign, and when they refuse to
//! (promise 5).

use std::sync::Arc;

use razz_dealer::dealer::TableRequest;
use razz_dealer::evidence::{Checkpoint, Head, Leaf, Signer, Subject};
use razz_dealer::ledger::Seq;
use razz_dealer::record::Hash;
use razz_dealer::store::Store;
use razz_dealer::tlog::{Log, LogError};
use sqlx::{Connection, Executor, PgConnection};
use support::database::{run, tamper};
use support::house::{Ground, House, chips, context, player, settings};
use support::witness::{KEY, Logged};

support::on_both! {
    each_record_has_one_leaf_and_a_proof,
    proofs_hold_across_three_levels_of_tiles,
    a_key_is_replaced_without_a_gap,
}

fn log_of(store: &Arc<dyn Store>, keys: &[&Signer]) -> Log {
    Log::new(Arc::clone(store), keys.iter().copied().cloned().collect())
}

async fn checkpoint(log: &Log) -> Checkpoint {
    log.checkpoint(0).await.expect("a checkpoint").checkpoint
}

async fn deposit(house: &House) {
    house.dealer.deposit(player(1), chips(5), &context()).await.expect("play goes on");
}

async fn logged(ground: &Ground) -> Logged {
    match ground {
        Ground::File(_) => Logged::in_file(ground.url().as_ref()).await,
        Ground::Server(_) => Logged::on_server(&ground.url()).await,
    }
}

async fn each_record_has_one_leaf_and_a_proof(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    let log = log_of(&house.store, &[&KEY]);
    house.whole_hand().await;
    log.catch_up().await.expect("hashed");
    assert_eq!(log.checkpoint(0).await, Err(LogError::NotSigned), "only `start` signs the first checkpoint");
    assert_eq!([log.start().await, log.start().await], [Ok(true), Ok(false)]);

    let hand = house.deal().await;
    house.play(TableRequest::Void { hand: 2, reason: "over".into() }).await.expect("voided");
    let hash = house.store.hand(hand.id).await.expect("read").records.pop().expect("a record").hash;
    let voided = Leaf { subject: Subject::Hand { table: support::house::TABLE, number: 2, hand: hand.id }, hash };
    assert_eq!(log.prove(&voided).await, Err(LogError::NotLoggedYet));
    // An open hand has no leaf.
    house.deal().await;
    log.catch_up().await.expect("hashed");
    for (index, bytes) in (0..).zip(log.leaves(0..log.status().size).await.expect("the leaves")) {
        let proof = log.prove(&Leaf::decode(&bytes).expect("a leaf")).await.expect("a proof");
        assert_eq!((proof.index(), proof.proves(&bytes)), (index, true));
    }
    let changed = Leaf { hash: Hash([1; 32]), ..voided.clone() };
    assert_eq!(log.prove(&changed).await, Err(LogError::Differs(voided.subject)));
    house.close().await;
    logged(ground).await.is_complete();
}

/// More than 256² leaves, so that the tree has subtrees at level 2.
const MANY: u64 = 66_000;

async fn proofs_hold_across_three_levels_of_tiles(ground: &Ground) {
    let leaf = |seq| Leaf { subject: Subject::Wallet { player: player(1), seq: Seq(seq) }, hash: Hash([0; 32]) };
    let insert = |leaf: &str| {
        format!(
            "WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {MANY}) \
             INSERT INTO tlog_leaves SELECT n, {leaf} FROM numbers"
        )
    };
    ground.store().await.close().await;
    match ground {
        Ground::File(_) => tamper(ground.url().as_ref(), &insert("unhex(printf('57027031%016x%064x', n, 0))")).await,
        Ground::Server(_) => {
            run(&ground.url(), &insert("razz_leaf('W', 'p1', n, decode(repeat('0', 64), 'hex'))")).await;
        }
    }
    let store = ground.store().await;
    // The second `Log` acts as a new process, which continues from the stored hashes.
    log_of(&store, &[&KEY]).start().await.expect("started");
    let log = log_of(&store, &[&KEY]);
    log.catch_up().await.expect("hashed");
    let (head, all) = (checkpoint(&log).await.head(), (0..MANY).map(|seq| leaf(seq).encode()).collect::<Vec<_>>());
    assert_eq!(head, Head { size: MANY, root: super::tree::root(&all) });
    for size in [1, 255, 256, 257, 10_000, 65_535, 65_536, 65_537, MANY - 1] {
        let old = log.tree_at(size).await.expect("read").expect("so many leaves").head();
        assert!(head.extends(old, &log.checkpoint(size).await.expect("a proof").consistency), "from {size}");
        assert_eq!(log.prove(&leaf(size)).await.map(|proof| proof.index()), Ok(size));
    }
    assert_eq!(log.tree_at(MANY + 1).await, Ok(None));
    store.close().await;
}

async fn a_key_is_replaced_without_a_gap(ground: &Ground) {
    let house = House::seated(ground, settings(), 2).await;
    let next = Signer::new(KEY.verifier().name(), &[8; 32]).expect("a key");
    let [old, both, new] = [&[&*KEY][..], &[&KEY, &next], &[&next]].map(|keys| log_of(&house.store, keys));
    old.start().await.expect("started");
    assert!(matches!(new.start().await, Err(LogError::OtherKey(_))));
    // Each step lists the dealer's log, whether a deposit is made before it advances, and whether each key has then
    // signed all leaves.
    let steps = [
        (&new, true, [false, false]),
        (&old, false, [true, false]),
        (&both, false, [true, true]),
        (&old, false, [true, true]),
        (&new, true, [false, true]),
    ];
    for (step, (log, plays, expected)) in steps.into_iter().enumerate() {
        if plays {
            deposit(&house).await;
        }
        log.catch_up().await.expect("hashed");
        let latest = checkpoint(log).await;
        let has_signed = |key: &Signer| latest.verify([key.verifier()]).is_ok();
        let is_current = latest.head().size == log.status().size;
        assert_eq!([&KEY, &next].map(|key| is_current && has_signed(key)), expected, "step {step}");
    }
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_late_commit_is_not_skipped_and_a_rollback_leaves_no_leaf() {
    let ground = Ground::server().await;
    let house = House::seated(&ground, settings(), 2).await;
    let log = log_of(&house.store, &[&KEY]);
    log.start().await.expect("started");
    let mut slow = PgConnection::connect(&ground.dealer_url()).await.expect("the server");
    for end in ["ROLLBACK", "COMMIT"] {
        let begin = "BEGIN; INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
                     VALUES ('slow', 1, '', '', 5, sha256(''), '')";
        slow.execute(begin).await.expect("begun");
        deposit(&house).await;
        log.catch_up().await.expect("hashed");
        slow.execute(end).await.expect("ended");
    }
    log.catch_up().await.expect("hashed");
    logged(&ground).await.is_complete();
    house.close().await;
}

/// What a dealer does the next time it advances the log.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Reaction {
    Signs,
    OnlyHashes,
    Stops,
}

async fn reaction(log: &Log) -> Reaction {
    match log.catch_up().await {
        Err(LogError::Forked(_)) if log.status().is_forked => Reaction::Stops,
        Ok(()) if log.status().signed_size == log.status().size => Reaction::Signs,
        Ok(()) => Reaction::OnlyHashes,
        Err(error) => panic!("{error}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_dealer_signs_a_log_that_it_knows_to_be_rewritten() {
    use Reaction::{OnlyHashes, Signs, Stops};
    let ground = Ground::server().await;
    let house = House::seated(&ground, settings(), 2).await;
    let as_owner = async |sql: &str| run(&ground.url(), sql).await;
    let copy = |from: &str, to: &str| {
        let one = |table| format!("DELETE FROM {to}_{table}; INSERT INTO {to}_{table} SELECT * FROM {from}_{table};");
        ["leaves", "head"].map(one).concat()
    };
    for table in ["leaves", "head"] {
        let like = |name| format!("CREATE TABLE {name}_{table} (LIKE tlog_{table});");
        as_owner(&format!("ALTER TABLE tlog_{table} DISABLE TRIGGER USER; {}{}", like("old"), like("new"))).await;
    }
    let running = log_of(&house.store, &[&KEY]);
    running.start().await.expect("started");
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
    for (sql, of_running, of_new) in cases {
        for (is_running, expected) in [(false, of_new), (true, of_running)] {
            deposit(&house).await;
            assert_eq!(reaction(&running).await, Signs, "the true log is back");
            as_owner(&format!("{}{sql}", copy("tlog", "new"))).await;
            let new = log_of(&house.store, &[&KEY]);
            assert_eq!(reaction(if is_running { &running } else { &new }).await, expected, "{sql}, {is_running}");
            as_owner(&copy("new", "tlog")).await;
        }
    }
    house.close().await;
}
