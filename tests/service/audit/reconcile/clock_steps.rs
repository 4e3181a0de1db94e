//! Tests a step of the database's clock that dealers follow only when they next read that clock.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::world::World;
use support::command::run;
use support::forged_db::{Operation, Step};
use support::model::player;
use support::test_dealer::{TestDb, chips, context, sealing_key};
use support::wallet_of;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, add_chips, history};

const SECOND: i64 = 1_000_000;

/// The signed time and the `stored_at` of each record in a stream, in seconds.
type Times = &'static [(i64, i64)];

/// The clock is set back by 10 seconds, and the dealer follows 28 seconds later.
const STEP: Times = &[(20, 20), (21, 11), (35, 25), (48, 38), (39, 39)];

/// Makes deposits with these times, and asserts the number of findings.
async fn assert_finding_count(case: &str, wallets: &[Times], expected: usize) {
    let start = World::system().now() - 600 * SECOND;
    let db = TestDb::sqlite();
    let store = db.store().await;

    let mut updates = Vec::new();
    for (number, times) in (0..).zip(wallets) {
        for (seq, (signed_at, stored_at)) in (1..).zip(*times) {
            // Give each record its own millisecond, because real records do not share a timestamp either.
            let [signed_at, stored_at] =
                [signed_at, stored_at].map(|at| start + at * SECOND + (number * 10 + seq) * 1_000);
            let dealer =
                Dealer::new(Arc::clone(&store), World::scripted(signed_at, 1, 1), sealing_key(1), Decks::OsEntropy);
            dealer.deposit(wallet_of(&player(&format!("p{number}"))), chips(1), &context()).await.expect("a deposit");
            updates.push(format!(
                "UPDATE wallet_records SET stored_at = {stored_at} WHERE player = 'p{number}' AND seq = {seq}"
            ));
        }
    }
    store.close().await;
    db.tamper(&updates.join(";")).await;

    let ended = run(&["reconcile", "--database", &db.url()]);

    let found = (ended.out.matches(" s away from").count(), ended.code);
    assert_eq!(found, (expected, Some((expected > 0).into())), "{case}: {}", ended.out);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn step_that_dealers_follow_later_is_no_finding() {
    // Each case has a name, and the times of each wallet's records.
    let cases: [(&str, &[Times]); 8] = [
        ("an hour", &[&[(0, 0), (1, -3_599), (29, -3_571), (-3_570, -3_570)]]),
        ("slow play", &[&[(0, 0), (8, -2), (16, 6), (14, 14)]]),
        ("two steps", &[&[(0, 0), (1, -99), (2, -198), (-197, -197)]]),
        ("forwards and back", &[&[(0, 0), (1, 3_601), (3_630, 3_630), (3_631, 31), (3_659, 59), (60, 60)]]),
        ("a failed reading", &[&[(0, 0), (1, -9), (59, 49), (50, 50)]]),
        ("each step in another wallet", &[&[(0, 0), (1, -9)], &[(28, 18), (19, 19)]]),
        ("one dealer follows at once", &[&[(0, 0), (-9, -9)], &[(29, 19)]]),
        ("two dealers take turns", &[&[(0, 0), (1, -9), (-8, -8), (27, 17), (18, 18), (29, 19)]]),
    ];

    for (case, wallets) in cases {
        assert_finding_count(case, wallets, 0).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn step_excuses_only_what_both_kinds_of_time_show() {
    // Each case has a name, the times of each wallet's records, and the number of findings.
    let cases: [(&str, &[Times], usize); 7] = [
        ("only stored_at", &[&[(0, 0), (1, -9), (2, -8), (3, 3)], &[(0, 0), (1, -9)]], 3),
        ("only signed times", &[&[(0, 0), (11, 1), (12, 2), (3, 3)]], 2),
        ("steps far apart", &[&[(0, 0), (1, -9), (200, 190), (191, 191)]], 2),
        ("a short signed step", &[&[(0, 0), (5, -55), (3, 3)]], 1),
        ("forged before and after a step", &[STEP, &[(-60, -60), (-59, -69), (140, 140), (141, 131)]], 2),
        ("stored_at forged during a step", &[STEP, &[(30, 30), (31, 1)]], 1),
        ("signed time forged during a step", &[STEP, &[(60, 30), (31, 31)]], 1),
    ];

    for (case, wallets, findings) in cases {
        assert_finding_count(case, wallets, findings).await;
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn step_at_a_table_is_no_finding_even_just_after_a_check() {
    let operations: [fn(u8) -> Operation; 2] =
        [|seed| Operation::Hand { table: 1, seed, calls: 1 }, |_| Operation::Change(1, add_chips("ann", 1))];
    for operation in operations {
        let mut owner = DbOwner::sqlite().await;
        let folder = tempfile::tempdir().expect("a folder");
        let state = folder.path().join("audit.state").display().to_string();
        let url = owner.url();

        // After five steps that set up the table, the operation runs at each time of `STEP`. A step's ID is also
        // its time in milliseconds.
        let mut steps = history()[..5].to_vec();
        let mut updates = Vec::new();
        for (seed, (signed_at, stored_at)) in (1..).zip(STEP) {
            steps.push(Step { id: (signed_at * 1_000).try_into().expect("an ID"), operation: operation(seed) });
            let [old, new] = [signed_at, stored_at].map(|at| owner.start.0 + at * SECOND);
            for kind in ["hand", "table", "wallet"] {
                updates.push(format!("UPDATE {kind}_records SET stored_at = {new} WHERE stored_at = {old}"));
            }
        }

        // The first check sees only the operation before the clock is set back.
        owner.write_and_sign(&owner.books(&steps[..6])).await;
        assert_exit(&run(&["reconcile", "--database", &url, "--state", &state, "--full"]), 0, &[]);

        owner.write_and_sign(&owner.books(&steps)).await;
        owner.run(&updates.join(";")).await;

        for options in [&[][..], &["--state", &state], &["--table", "01010101-0101-0101-0101-010101010101"]] {
            let ended = run(&[&["reconcile", "--database", &url], options].concat());
            assert_exit(&ended, 0, &["Other records show that the clock was set back"]);
        }
    }
}
