//! Tests of R38 and R40 when thousands of clocks expire at the same time. A long timer queue does not count as an
//! outage while it makes progress.

use razz_dealer::internal::engine::{Action, TableCommand};
use razz_dealer::internal::ledger::TableId;

use super::room::{NO_PLAYERS, ONE_DEALER, Room, THREE_PLAYERS, TURN_MS, player, settings};
use super::{turn_order, with_clock, with_time_bank};

/// Each table takes a millisecond, so the last one waits four seconds in the queue.
const TABLE_COUNT: usize = 4_000;

fn table_ids() -> impl Iterator<Item = TableId> {
    (0..TABLE_COUNT as u128).map(|number| TableId(number.to_be_bytes()))
}

/// Returns a room in which all clocks expired together and the dealer has processed half of them. The room's current
/// table is the last in the queue.
async fn room_halfway_through_backlog() -> Room {
    let mut room = Room::new(settings(), ONE_DEALER, NO_PLAYERS).await;
    room.store.data().skips_totals = true;
    for (number, table) in (1..).zip(table_ids()) {
        let reconnect_ms = if number == TABLE_COUNT { 4_500 } else { 0 };
        room.open_table(table, with_clock(1_000, reconnect_ms), 2).await;
        room.deal().await;
    }
    room.store.data().skips_totals = false;
    room.store.data().check_totals(&"the set-up");

    // Each turn ends after the time to act and a time bank of one second. No timer runs in the last half second.
    room.wait(TURN_MS + 500).await;
    room.pause(500);
    room.store.data().position_millis = table_ids().map(|table| (table, 1)).collect();
    tokio::spawn(room.dealer(0).run_clock());
    process_tables(&room, TABLE_COUNT / 2).await;
    room
}

/// Lets the dealer read about `count` tables, or fewer if the queue runs out.
async fn process_tables(room: &Room, count: usize) {
    let end = room.store.data().position_reads + count as u64;
    for _ in (0..count).take_while(|_| room.store.data().position_reads < end) {
        tokio::task::yield_now().await;
    }
}

/// Processes the rest of the queue. Returns the number of time-outs and the number of clock restarts.
async fn drain_backlog(mut room: Room) -> [usize; 2] {
    process_tables(&room, TABLE_COUNT).await;
    let mut events = Vec::new();
    for table in table_ids() {
        room.table = table;
        events.extend(room.hand_events(1));
    }
    ["timed out", "restarted"].map(|what| events.iter().filter(|event| event.ends_with(what)).count())
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r38_timer_backlog_does_not_restart_clocks() {
    let mut room = room_halfway_through_backlog().await;

    // Seating a player sets the timer of a table that is still in the queue.
    room.sit(3).await;

    let [timed_out, restarted] = drain_backlog(room).await;
    assert_eq!((timed_out, restarted), (TABLE_COUNT, 0));
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r38_late_action_during_timer_backlog_uses_time_bank() {
    let mut room = room_halfway_through_backlog().await;
    let seen = room.hand().await;
    let [first, ..] = turn_order(&room).await;

    room.act(0, &seen, Action::BringIn).await.expect("it comes before the time-out");

    // The player loses their whole time bank of one second.
    assert_eq!(room.hand_events(1), [format!("{first} used 1000"), format!("{first} brings in")]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r40_stall_during_timer_backlog_restarts_remaining_action_clocks() {
    let room = room_halfway_through_backlog().await;

    room.pause(1_000);
    let [timed_out, restarted] = drain_backlog(room).await;

    assert_eq!(timed_out + restarted, TABLE_COUNT);
    // The dealer processes tables in batches, so the stall begins slightly after the middle of the queue.
    assert!((TABLE_COUNT / 2..TABLE_COUNT / 2 + 200).contains(&timed_out), "{timed_out} players were timed out");
}

/// Another dealer moves the deadline to just after the queue ends, and the database stalls at that moment.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn r40_database_stall_after_timer_backlog_restarts_clock() {
    let mut room = room_halfway_through_backlog().await;
    let [first, ..] = turn_order(&room).await;

    room.start_dealer();
    let context = room.context();
    let lost = TableCommand::SetConnected { player: player(first), connected: false };
    room.dealer(1).change_table(room.table, lost, &context).await.expect("changed");
    room.store.data().position_millis.insert(room.table, 1_500);

    let [timed_out, restarted] = drain_backlog(room).await;
    assert_eq!((timed_out, restarted), (TABLE_COUNT - 1, 1));
}

#[tokio::test]
async fn r38_dealer_does_not_poll_table_during_long_turn() {
    let mut room = Room::new(with_time_bank(60_000), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let before = room.store.data().position_reads;

    // Wait until a second before the time bank runs out.
    room.wait(TURN_MS + 59_000).await;
    assert_eq!(room.store.data().position_reads, before);

    room.wait(1_000).await;
    assert!(room.hand_events(1)[1].ends_with("timed out"));
}
