//! Tests the recovery of hands left behind by a crash or by a caller that forgot them (promise 2 of
//! docs/guarantees.md). An open hand waits for its players. A played-out hand waits for `Settle` until its
//! `settle_after` has passed, and then a dealer settles it automatically, exactly once.

mod automatic;
mod clock;
mod damaged;
mod restore;
mod resume;
mod table;

use std::time::Duration;

use razz_dealer::pb;
use support::command::{RunOutput, run};
use support::six_max::{next_request, send_ok};
use support::test_dealer::{HOUR_MS, TestDb};

use table::{BotTable, positions, settlements};

/// Runs `razz-dealer recover` to completion.
fn run_recover(db: &TestDb, more: &[&str]) -> RunOutput {
    run(&[&["recover", "--database", &db.dealer_url()], more].concat())
}

fn assert_prints(ended: &RunOutput, parts: &[&str]) {
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    for part in parts {
        assert!(ended.out.contains(part), "{part:?} is not in: {}", ended.out);
    }
}

/// The service is killed with a hand waiting for a player, a hand waiting to be settled, and a table without a hand.
async fn recover_command_leaves_hands_open_until_they_are_due(db: &TestDb) {
    let serve = db.serve();
    let mut client = serve.client().await;
    let mut tables = [1, 2, 3].map(|number| BotTable::new(number, HOUR_MS));
    for table in &mut tables {
        table.seat_players(&mut client).await;
    }

    let dealt = send_ok(&mut client, &tables[0].six_max.deal(1)).await;
    let opening = next_request(&mut tables[0].six_max, &mut tables[0].bots, &dealt);
    tables[0].last = Some(send_ok(&mut client, &opening).await);
    tables[1].play_out(&mut client).await;
    let shown = [0, 1].map(|number: usize| tables[number].latest_hand().clone());
    serve.kill();

    let before = positions(db, &tables).await;
    let line = |number: usize, words: &str| {
        format!("{}  table {} hand 1: {words}", shown[number].hand_id, tables[number].six_max.id)
    };
    let waits = line(0, &format!("waits for seat {}\n", shown[0].turn.as_ref().expect("somebody's turn").seat));
    // A little less than an hour is left, so the number of seconds begins with 35.
    let later = line(1, "played out: due for settlement in 35");
    let counts = "1 wait for a player, 1 are played out and wait for Settle, 0 are due\n0 settled";

    let dry = run_recover(db, &["--dry-run"]);
    assert_prints(&dry, &[&waits, &later, counts, "0 settled (dry run)\n"]);
    assert!(!dry.out.contains(&tables[2].six_max.id), "a table without a hand is not listed: {}", dry.out);
    assert_prints(&run_recover(db, &[]), &[&waits, &later, counts]);
    assert_eq!(positions(db, &tables).await, before, "no hand is settled before it is due");

    // A new dealer also leaves the hands as they were.
    let serve = db.serve();
    let mut client = serve.client().await;
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    for (table, shown) in tables.iter().zip(&shown) {
        let now = table.six_max.get_hand(&mut client, "").await.expect("a hand");
        // Allow a second's difference, because a new dealer computes `settle_time` from the age of the last record.
        let seconds = |hand: &pb::Hand| hand.settle_time.map_or(0, |time| time.seconds);
        assert!((seconds(&now) - seconds(shown)).abs() <= 1, "{now:?}");
        let now = pb::Hand { settle_time: shown.settle_time, ..now };
        assert_eq!(&now, shown, "the hand has not changed");
    }

    // The platform can still finish and settle them.
    tables[0].play_out(&mut client).await;
    for table in &mut tables[..2] {
        table.settle(&mut client).await;
    }
    assert_eq!(serve.terminate(), Some(0));

    assert_prints(&run_recover(db, &["--dry-run"]), &["0 wait for a player, 0 are played out", "0 are due"]);
    for table in &tables[..2] {
        let settled = settlements(&*db.store().await, table.id()).await;
        assert_eq!(settled, [("platform".to_owned(), table.settle_request_id.clone())]);
    }
    db.reconcile().await;
}

/// After a crash, the `recover` command settles a hand exactly once, and not before it is due.
async fn recover_command_settles_only_hands_that_are_due(db: &TestDb) {
    const SETTLE_AFTER_MS: u32 = 8_000;
    let serve = db.serve();
    let mut client = serve.client().await;
    let mut tables = [BotTable::new(1, SETTLE_AFTER_MS), BotTable::new(2, HOUR_MS)];
    // Play the hand with the short `settle_after` last, so that it is not yet due at the first check.
    for table in tables.iter_mut().rev() {
        table.seat_players(&mut client).await;
        table.play_out(&mut client).await;
    }
    serve.kill();

    let before = positions(db, &tables).await;
    assert_prints(&run_recover(db, &[]), &["played out: due for settlement in", "0 settled\n"]);
    assert_eq!(positions(db, &tables).await, before, "no hand is settled before it is due");

    tokio::time::sleep(Duration::from_millis(u64::from(SETTLE_AFTER_MS))).await;
    assert_prints(&run_recover(db, &["--dry-run"]), &["played out: due for settlement", "1 are due", "dry run"]);
    assert_eq!(positions(db, &tables).await, before, "a dry run changes nothing");
    assert_prints(&run_recover(db, &[]), &["1 are due", "1 settled\n"]);
    assert_prints(&run_recover(db, &[]), &["0 are due", "0 settled\n"]);

    let store = db.store().await;
    let own = ("dealer".to_owned(), "settle".to_owned());
    assert_eq!(settlements(&*store, tables[0].id()).await, [own]);
    assert_eq!(settlements(&*store, tables[1].id()).await, [], "this hand has an hour");
    store.close().await;
    db.reconcile().await;

    // A `Settle` call for the settled hand still succeeds, and play continues at the table.
    let serve = db.serve();
    let mut client = serve.client().await;
    let [table, _] = &mut tables;
    table.settle(&mut client).await;
    table.play_out(&mut client).await;
    assert_eq!(table.latest_hand().hand_number, 2);
    assert_eq!(serve.terminate(), Some(0));
    db.reconcile().await;
}

/// The service is killed with one hand in play and one played out. Voiding them restores every player's stack. The
/// `void` command and the `VoidHand` call are equivalent, and only the first to arrive takes effect.
async fn voiding_hand_after_crash_restores_all_stacks(db: &TestDb) {
    let serve = db.serve();
    let mut client = serve.client().await;
    let mut tables = [BotTable::new(1, HOUR_MS), BotTable::new(2, HOUR_MS)];
    let mut starting_stacks = Vec::new();

    for table in &mut tables {
        table.seat_players(&mut client).await;
        starting_stacks.push(table.chips(&mut client).await);
        let mut done = send_ok(&mut client, &table.six_max.deal(1)).await;
        for _ in 0..5 {
            done = send_ok(&mut client, &next_request(&mut table.six_max, &mut table.bots, &done)).await;
        }
        table.last = Some(done);
    }
    tables[1].play_out(&mut client).await;
    serve.kill();

    let serve = db.serve();
    let mut client = serve.client().await;
    for (table, stacks) in tables.iter_mut().zip(&starting_stacks) {
        let hand_id = table.latest_hand().hand_id.clone();
        let reason = "again".to_owned();

        let output = run(&["void", &hand_id, "--reason", "a crash", "--connect", &serve.addr().to_string()]);
        assert_eq!(
            (output.out, output.code),
            (format!("hand {hand_id} is void: a crash\n"), Some(0)),
            "{}",
            output.err
        );

        // A later call, and its retry, keep the command's reason.
        let void = pb::VoidHandRequest { hand_id, reason, request_id: "void".to_owned() };
        let voided = client.dealer.void_hand(void.clone()).await.expect("voided").into_inner();
        assert_eq!(client.dealer.void_hand(void).await.expect("again").into_inner(), voided);
        let hand = voided.hand.expect("a hand");
        assert_eq!((hand.status(), hand.void_reason.as_str()), (pb::HandStatus::Voided, "a crash"));
        assert_eq!(&table.chips(&mut client).await, stacks, "every chip is back");

        table.play_out(&mut client).await;
    }

    assert_eq!(serve.terminate(), Some(0));
    db.reconcile().await;
}

support::on_both_stores! {
    recover_command_leaves_hands_open_until_they_are_due:
        ["needs an idle machine: tests/run", "needs Postgres and an idle machine: tests/run"],
    recover_command_settles_only_hands_that_are_due:
        ["needs spare CPU time: tests/run", "needs Postgres and spare CPU time: tests/run"],
    voiding_hand_after_crash_restores_all_stacks,
}
