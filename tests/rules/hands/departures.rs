//! Tests that a table remembers at most 100 of the players who left within its return window. A script for this would
//! be too long.

use razz_dealer::engine::{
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

#[test]
fn full_departure_list_drops_the_smallest_stack() {
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("valid stakes");
    let hand = Settings::new(stakes, Preset::Pokerstars.rules());
    let settings = TableSettings { return_window_ms: 60_000, ..hand.into() };
    let mut table = Table::new(settings, Micros(0));

    for number in 0..=100 {
        sit_down(&mut table, number, if number == 7 { 40 } else { 50 }, Micros(number)).expect("a free seat");
        change_table(
            &mut table,
            &TableCommand::LeaveSeat { player: player(number), after_hand: false },
            Micros(number),
        )
        .expect("gone");
    }

    assert_eq!(table.state().departures.len(), 100);

    sit_down(&mut table, 7, 1, Micros(101)).expect("a free seat");
    let refused = Rejection::BuyInOutOfRange { chips: chips(49), min: chips(50), max: None };
    assert_eq!(sit_down(&mut table, 0, 49, Micros(101)), Err(refused));

    // The table forgets players who return, and players whose return window has expired.
    sit_down(&mut table, 0, 50, Micros(101)).expect("a free seat");
    assert_eq!(table.state().departures.len(), 99);

    change_table(&mut table, &TableCommand::LeaveSeat { player: player(7), after_hand: false }, Micros(MINUTE + 99))
        .expect("gone");
    let left: Vec<PlayerId> = table.state().departures.iter().map(|left| left.player.clone()).collect();
    assert_eq!(left, [player(100), player(7)]);
}
