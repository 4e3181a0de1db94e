//! Tests that a table remembers at most 100 of the players who left within its return window. A script for this would
//! be too long.

use razz_dealer::internal::engine::{
    Chips, Micros, PlayerId, Preset, Rejection, Settings, Stakes, Table, TableCommand, TableSettings,
};

const MINUTE: i64 = 60_000_000;

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("a small amount")
}

fn player(number: i64) -> PlayerId {
    PlayerId::new(&format!("p{number}")).expect("a player id")
}

fn change_table(table: &mut Table, command: &TableCommand, now: Micros) -> Result<(), Rejection> {
    let event = table.decide(command, now)?.expect("an event");
    table.apply(&event, now).expect("what was decided");
    Ok(())
}

fn sit_down(table: &mut Table, number: i64, units: i64, now: Micros) -> Result<(), Rejection> {
    change_table(table, &TableCommand::TakeSeat { seat: None, player: player(number), chips: chips(units) }, now)
}

fn leave(table: &mut Table, number: i64, now: Micros) {
    change_table(table, &TableCommand::LeaveSeat { player: player(number), after_hand: false }, now).expect("gone");
}

#[test]
fn full_departure_list_drops_the_smallest_stack() {
    const MAX_DEPARTURES: usize = 100;
    const POOREST_PLAYER: i64 = 7;
    const LAST_PLAYER: i64 = 100;
    const STACK: i64 = 50;
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("valid stakes");
    let hand = Settings::new(stakes, Preset::Pokerstars.rules());
    let settings = TableSettings { return_window_ms: 60_000, ..hand.into() };
    let mut table = Table::new(settings, Micros(0));

    // One player more leaves than the list can hold. Player n leaves at microsecond n.
    for number in 0..=LAST_PLAYER {
        let stack = if number == POOREST_PLAYER { STACK - 10 } else { STACK };
        sit_down(&mut table, number, stack, Micros(number)).expect("a free seat");
        leave(&mut table, number, Micros(number));
    }
    assert_eq!(table.state().departures.len(), MAX_DEPARTURES);

    // The poorest player was dropped, and may return with one chip. The first to leave must still bring a whole stack.
    let now = Micros(LAST_PLAYER + 1);
    sit_down(&mut table, POOREST_PLAYER, 1, now).expect("a free seat");
    let refused = Rejection::BuyInOutOfRange { chips: chips(STACK - 1), min: chips(STACK), max: None };
    assert_eq!(sit_down(&mut table, 0, STACK - 1, now), Err(refused));

    // The table forgets a player who returns.
    sit_down(&mut table, 0, STACK, now).expect("a free seat");
    assert_eq!(table.state().departures.len(), MAX_DEPARTURES - 1);

    // It also forgets expired departures. At this time, only the last player's return window is still open.
    leave(&mut table, POOREST_PLAYER, Micros(MINUTE + LAST_PLAYER - 1));
    let left: Vec<PlayerId> = table.state().departures.iter().map(|left| left.player.clone()).collect();
    assert_eq!(left, [player(LAST_PLAYER), player(POOREST_PLAYER)]);
}
