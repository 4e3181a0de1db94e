//! Kills `recover --resume` at each of its writes, and runs it again.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use support::kills::run_until_write;
use support::requests::{TABLE, player};
use support::test_dealer::TestDb;

use super::room::{Contents, IN_WALLET, Room, STACK, assert_exit, payment};

support::on_both_stores!(
    resume_can_be_killed_at_each_write: ["needs strace: tests/run", "needs Postgres: tests/run"],
);

/// The stop, the void, the five lines, the checkpoint and the release each need a write of their own.
const MIN_WRITES: u32 = 9;

fn lost_requests() -> Vec<Value> {
    let (suspect, case) = (player(2), "fraud-17");
    vec![
        json!({"call": "LeaveSeat", "playerId": player(1), "tableId": TABLE, "requestId": "lost-departure-1"}),
        payment("Withdraw", 1, 400, "out"),
        json!({"call": "SuspendPlayer", "playerId": suspect, "caseId": case, "reason": "Fraud", "requestId": "open"}),
        json!({"call": "SeizeChips", "playerId": suspect, "caseId": case, "reason": "Fraud", "requestId": "seize",
               "amount": IN_WALLET + 100}),
        payment("Deposit", 3, 50, "refund"),
    ]
}

async fn resume_can_be_killed_at_each_write(backup: &TestDb) {
    let (room, _) = Room::with_open_hand(backup).await;
    room.hold(backup);
    let old_checkpoint = Contents::read(backup).await.log.checkpoint;
    let lines = lost_requests();
    let mut names = BTreeSet::new();

    for nth in 1.. {
        let db = room.copy(backup).await;
        let first = run_until_write(&db, room.resume_command(&db, &lines), nth).await;
        let after_kill = Contents::read(&db).await;
        let second = room.resume(&db, &lines);

        // Only a database that is still held can be resumed. If this one is not, the first run has done everything.
        let was_held = second.code == Some(0);
        assert!(
            was_held || second.err.contains("A restore ended its last hold"),
            "{nth}: {}{}",
            second.out,
            second.err
        );
        let end = Contents::read(&db).await;
        assert_eq!(end.balances, [IN_WALLET + STACK - 400, STACK - 100, 50], "killed at write {nth}");
        assert_eq!((end.open_hands, end.staff_records), (0, 1), "killed at write {nth}");
        assert_ne!(end.log.checkpoint, old_checkpoint);

        // Each copy has its own history, so none may sign under the old name, or under that of another run.
        for signed in [was_held.then_some(after_kill), Some(end)].into_iter().flatten() {
            let is_new = signed.log.checkpoint != old_checkpoint;
            let name = signed.checkpoint().origin().to_owned();
            assert!(!is_new || (name != super::LOG_NAME && names.insert(name)), "killed at write {nth}: {signed:?}");
        }
        db.reconcile().await;

        if first.code.is_some() {
            assert_exit(&first, 0, &["5 of 5 requests are done"]);
            assert!(nth > MIN_WRITES && !was_held, "the run ended after {nth} writes");
            break;
        }
    }
}
