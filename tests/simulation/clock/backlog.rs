//! Tests of R38 and R40 when thousands of clocks expire at the same time. A long timer queue does not count as an
//! outage while it makes progress.

use razz_dealer::engine::{Action, TableCommand};
use razz_dealer::ledger::TableId;

use super::room::{Room, player, settings};
use super::{order, with_clock};

/// Each table takes a millisecond, so the last one waits four seconds in the queue.
const TABLES: usize = 4_000;

fn tables() -> impl Iterator<Item = TableId> {
    (0..TABLES as u128).map(|number| TableId(number.to_be_bytes()))
}

/// Returns a room in which all clocks expired together and the dealer has processed half of them. The room's current
/// table is the last in the queue.
async fn halfway() -> Room {
    let mut room = Room::new(settings(), 1, 0).await;
    room.store.data().skips_totals = true;
    for (number, table) in (1..).zip(tables()) {
        let reconnect_ms = if number == TABLES { 4_500 } else { 0 };
        room.open_table(table, with_clock(1_000, reconnect_ms), 2).await;
        room.deal().await;
    }
    room.store.data().skips_totals = false;
    room.store.data().check_totals(&"the set-up");
    room.wait(15_500).await;
    room.pause(500);
    room.store.data().position_millis = tables().map(|table| (table, 1)).collect();
    tokio::spawn(room.dealer(0).run_clock());
    serve(&room, TABLES / 2).await;
    room
}

/// Lets the dealer read about `count` tables, or fewer if the queue runs out.
async fn serve(room: &Room, count: usize) {
    let end = room.store.data().positions + count as u64;
    for _ in (0..count).take_while(|_| room.store.data().positions < end) {
        tokio::task::yield_now().await;
    }
}

/// Processes the rest of the queue. Returns the number of time-outs and the number of clock restarts.
async fn finish(mut room: Room) -> [usize; 2] {
    serve(&room, TABLES).await;
    let mut events = Vec::new();
    for table in tables() {
        room.table = table;
        events.extend(room.told(1));
    }
    ["timed out", "restarted"].map(|what| events.iter().filter(|event| event.ends_with(what)).count())
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r38_a_long_queue_gives_nobody_their_time_again() {
    let mut room = halfway().await;
    // Seating a player sets the timer of a table that is still in the queue.
    room.sit(3).await;
    assert_eq!(finish(room).await, [TABLES, 0]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r38_a_late_action_during_a_long_queue_uses_the_time_bank() {
    let mut room = halfway().await;
    let seen = room.hand().await;
    let [first, ..] = order(&room).await;
    room.act(0, &seen, Action::BringIn).await.expect("it comes before the time-out");
    assert_eq!(room.told(1), [format!("{first} used 1000"), format!("{first} brings in")]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r40_a_queue_that_stalls_times_nobody_else_out() {
    let room = halfway().await;
    room.pause(1_000);
    let [timed_out, restarted] = finish(room).await;
    assert_eq!(timed_out + restarted, TABLES);
    // The dealer processes tables in batches, so the stall begins slightly after the middle of the queue.
    assert!((TABLES / 2..TABLES / 2 + 200).contains(&timed_out), "{timed_out} players were timed out");
}

/// Another dealer moves the deadline to just after the queue ends, and the database stalls at that moment.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r40_time_in_the_queue_does_not_excuse_a_later_stall() {
    let mut room = halfway().await;
    let [first, ..] = order(&room).await;
    room.start();
    let (context, lost) = (room.context(), TableCommand::SetConnected { player: player(first), connected: false });
    room.dealer(1).change_table(room.table, lost, &context).await.expect("changed");
    room.store.data().position_millis.insert(room.table, 1_500);
    assert_eq!(finish(room).await, [TABLES - 1, 1]);
}

#[tokio::test]
async fn r38_the_dealer_with_the_timer_does_not_read_a_table_during_a_long_turn() {
    let mut room = Room::new(with_clock(60_000, 0), 1, 3).await;
    room.deal().await;
    let before = room.store.data().positions;
    room.wait(74_000).await;
    assert_eq!(room.store.data().positions, before);
    room.wait(1_000).await;
    assert!(room.told(1)[1].ends_with("timed out"));
}
