//! Tests the recovery of hands left behind by a crash or by a caller that forgot them (promise 2 of
//! docs/guarantees.md). An open hand waits for its players. A played-out hand waits for `Settle` until its
//! `settle_after` has passed, and then a dealer settles it automatically, exactly once.

mod clock;
mod damaged;
mod own;
mod table;

use std::time::Duration;

use razz_dealer::pb;
use support::command::{Ended, run};
use support::house::{AN_HOUR, Ground};
use support::sixes::{next, sent};

use table::{Table, positions, settlements};

/// Runs `razz-dealer recover` to completion.
fn recover(ground: &Ground, more: &[&str]) -> Ended {
    run(&[&["recover", "--database", &ground.dealer_url()], more].concat())
}

fn says(ended: &Ended, parts: &[&str]) {
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    for part in parts {
        assert!(ended.out.contains(part), "{part:?} is not in: {}", ended.out);
    }
}

/// The service is killed with a hand waiting for a player, a hand waiting to be settled, and a table without a hand.
async fn open_hands_wait(ground: &Ground) {
    let serve = ground.serve();
    let mut client = serve.client().await;
    let mut tables = [1, 2, 3].map(|number| Table::new(number, AN_HOUR));
    for table in &mut tables {
        table.seat(&mut client).await;
    }
    let dealt = sent(&mut client, &tables[0].sixes.deal(1)).await;
    let opening = next(&mut tables[0].sixes, &mut tables[0].bots, &dealt);
    tables[0].last = Some(sent(&mut client, &opening).await);
    tables[1].play_out(&mut client).await;
    let shown = [0, 1].map(|number: usize| tables[number].latest().clone());
    serve.kill();

    let before = positions(ground, &tables).await;
    let told = |number: usize, words: &str| {
        format!("{}  table {} hand 1: {words}", shown[number].hand_id, tables[number].sixes.id)
    };
    let waits = told(0, &format!("waits for seat {}\n", shown[0].turn.as_ref().expect("somebody's turn").seat));
    let later = told(1, "played out: due for settlement in 35");
    let counts = "1 wait for a player, 1 are played out and wait for Settle, 0 are due\n0 settled";
    let dry = recover(ground, &["--dry-run"]);
    says(&dry, &[&waits, &later, counts, "0 settled (dry run)\n"]);
    assert!(!dry.out.contains(&tables[2].sixes.id), "a table without a hand is not listed: {}", dry.out);
    says(&recover(ground, &[]), &[&waits, &later, counts]);
    assert_eq!(positions(ground, &tables).await, before, "no hand is settled before it is due");

    let serve = ground.serve();
    let mut client = serve.client().await;
    tokio::time::sleep(Duration::from_millis(1_500)).await;
    for (table, shown) in tables.iter().zip(&shown) {
        let now = table.sixes.hand(&mut client, "").await.expect("a hand");
        // Allow a second's difference, because a new dealer computes `settle_time` from the age of the last record.
        let seconds = |hand: &pb::Hand| hand.settle_time.map_or(0, |time| time.seconds);
        assert!((seconds(&now) - seconds(shown)).abs() <= 1, "{now:?}");
        let now = pb::Hand { settle_time: shown.settle_time, ..now };
        assert_eq!(&now, shown, "the hand has not changed");
    }
    tables[0].play_out(&mut client).await;
    for table in &mut tables[..2] {
        table.settle(&mut client).await;
    }
    assert_eq!(serve.terminate(), Some(0));
    says(&recover(ground, &["--dry-run"]), &["0 wait for a player, 0 are played out", "0 are due"]);
    for table in &tables[..2] {
        let settled = settlements(&*ground.store().await, table.id()).await;
        assert_eq!(settled, [("platform".to_owned(), table.settled.clone())]);
    }
    ground.reconcile().await;
}

/// After a crash, the `recover` command settles a hand exactly once, and not before it is due.
async fn the_command_settles_what_is_due(ground: &Ground) {
    const AFTER: u32 = 8_000;
    let serve = ground.serve();
    let mut client = serve.client().await;
    let mut tables = [Table::new(1, AFTER), Table::new(2, AN_HOUR)];
    // Play the hand with the short `settle_after` last, so that it is not yet due at the first check.
    for table in tables.iter_mut().rev() {
        table.seat(&mut client).await;
        table.play_out(&mut client).await;
    }
    serve.kill();
    let before = positions(ground, &tables).await;
    says(&recover(ground, &[]), &["played out: due for settlement in", "0 settled\n"]);
    assert_eq!(positions(ground, &tables).await, before, "no hand is settled before it is due");
    tokio::time::sleep(Duration::from_millis(u64::from(AFTER))).await;
    says(&recover(ground, &["--dry-run"]), &["played out: due for settlement", "1 are due", "dry run"]);
    assert_eq!(positions(ground, &tables).await, before, "a dry run changes nothing");
    says(&recover(ground, &[]), &["1 are due", "1 settled\n"]);
    says(&recover(ground, &[]), &["0 are due", "0 settled\n"]);
    let store = ground.store().await;
    let own = ("dealer".to_owned(), "settle".to_owned());
    assert_eq!(settlements(&*store, tables[0].id()).await, [own]);
    assert_eq!(settlements(&*store, tables[1].id()).await, [], "this hand has an hour");
    store.close().await;
    ground.reconcile().await;
    // A `Settle` call for the settled hand still succeeds, and play continues at the table.
    let serve = ground.serve();
    let mut client = serve.client().await;
    let [table, _] = &mut tables;
    table.settle(&mut client).await;
    table.play_out(&mut client).await;
    assert_eq!(table.latest().hand_number, 2);
    assert_eq!(serve.terminate(), Some(0));
    ground.reconcile().await;
}

/// The service is killed with one hand in play and one played out. Voiding them restores every player's stack. The
/// `void` command and the `VoidHand` call are equivalent, and only the first to arrive takes effect.
async fn a_voided_hand_gives_every_chip_back(ground: &Ground) {
    let serve = ground.serve();
    let mut client = serve.client().await;
    let mut tables = [Table::new(1, AN_HOUR), Table::new(2, AN_HOUR)];
    let mut fronts = Vec::new();
    for table in &mut tables {
        table.seat(&mut client).await;
        fronts.push(table.chips(&mut client).await);
        let mut done = sent(&mut client, &table.sixes.deal(1)).await;
        for _ in 0..5 {
            done = sent(&mut client, &next(&mut table.sixes, &mut table.bots, &done)).await;
        }
        table.last = Some(done);
    }
    tables[1].play_out(&mut client).await;
    serve.kill();
    let serve = ground.serve();
    let mut client = serve.client().await;
    for (table, front) in tables.iter_mut().zip(&fronts) {
        let (hand_id, reason) = (table.latest().hand_id.clone(), "again".to_owned());
        let told = run(&["void", &hand_id, "--reason", "a crash", "--connect", &serve.addr().to_string()]);
        assert_eq!((told.out, told.code), (format!("hand {hand_id} is void: a crash\n"), Some(0)), "{}", told.err);
        let void = pb::VoidHandRequest { hand_id, reason, request_id: "void".to_owned() };
        let voided = client.dealer.void_hand(void.clone()).await.expect("voided").into_inner();
        assert_eq!(client.dealer.void_hand(void).await.expect("again").into_inner(), voided);
        let hand = voided.hand.expect("a hand");
        assert_eq!((hand.status(), hand.void_reason.as_str()), (pb::HandStatus::Voided, "a crash"));
        assert_eq!(&table.chips(&mut client).await, front, "every chip is back");
        table.play_out(&mut client).await;
    }
    assert_eq!(serve.terminate(), Some(0));
    ground.reconcile().await;
}

support::on_both! {
    open_hands_wait: ["needs an idle machine: tests/run", "needs Postgres and an idle machine: tests/run"],
    the_command_settles_what_is_due:
        ["needs an idle machine: tests/run", "needs Postgres and an idle machine: tests/run"],
    a_voided_hand_gives_every_chip_back,
}
