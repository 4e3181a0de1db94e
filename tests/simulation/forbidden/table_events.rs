//! Tests that a table rejects the events and hands that cannot have happened in its state.

use std::sync::Arc;

use razz_dealer::internal::engine::LeaveCause::{Asked, Closed, Idle};
use razz_dealer::internal::engine::TableEvent::{
    self, ChipsAdded, ClosesAfterHand, RanOutOfChips, SeatLeft, SeatTaken, SettingsChanged, TableCreated,
};
use razz_dealer::internal::engine::{
    Currency, Event, Hand, Micros, Rejection, Stops, Table, TableSettings, Tournament,
};
use support::test_dealer::{player, seat};

use super::house::{
    DEALER, House, PLATFORM, RAKE, STACK, WAGER, add, cash, cash_settings, collect, deck, eliminated, leave, open_deck,
    paused_tournament, pledge, sit, sit_out, tournament, tournament_settings,
};
use super::{ALLOWED, message};

/// A history and its next event.
type Case = fn() -> (House, TableEvent);

/// Restores the table without its latest hand, as an audit does if that hand is damaged.
fn forget_hand(mut house: House) -> House {
    let table = &house.table;
    house.table = Table::restore(table.state().clone(), *table.chips(), table.next_number() - 1, Hand::default());
    house
}

/// Returns `event` as if another player had caused it in the same seat.
fn as_player(number: u8, mut event: TableEvent) -> TableEvent {
    if let SeatTaken { player: id, .. } | ChipsAdded { player: id, .. } | SeatLeft { player: id, .. } = &mut event {
        *id = player(number);
    }
    event
}

fn change_currency() -> TableEvent {
    SettingsChanged(TableSettings { currency: Currency::new("cup").expect("a currency"), ..cash_settings() })
}

fn change_start_time() -> TableEvent {
    let mut settings = tournament_settings(Stops::default());
    let schedule = settings.tournament.as_mut().expect("a tournament");
    *schedule = Arc::new(Tournament::new(Micros(0), schedule.levels().to_vec()).expect("a schedule"));
    SettingsChanged(settings)
}

fn run_out(number: u8) -> TableEvent {
    RanOutOfChips { seat: seat(number) }
}

/// Events that differ from a rejected one in a single respect. The cases in `actors` are accepted too.
const ACCEPTED: &[Case] = &[
    || (tournament(), change_start_time()),
    || (forget_hand(tournament().play_all_in()), leave(2, 0, eliminated(1, WAGER))),
    || (cash().play().deal(PLATFORM), open_deck(1)),
];

const REJECTED: &[Case] = &[
    || (cash(), TableCreated),
    || (cash(), change_currency()),
    || (tournament(), SettingsChanged(cash_settings())),
    || (paused_tournament(), change_start_time()),
    || (cash(), as_player(3, sit(2, STACK))),
    || (cash(), as_player(2, sit(3, STACK))),
    || (cash(), add(3, 1)),
    || (cash(), as_player(1, add(2, 1))),
    || (cash(), as_player(1, leave(2, STACK, Asked))),
    || (cash().deal(PLATFORM), leave(2, STACK, Asked)),
    || (cash(), leave(2, STACK + 1, Asked)),
    || (cash(), leave(2, STACK - 1, Asked)),
    || (cash(), leave(2, STACK, Idle)),
    || (cash(), leave(2, STACK, Closed)),
    || (cash().play_all_in(), leave(2, 0, eliminated(1, WAGER))),
    || (tournament().play(), leave(2, STACK - WAGER, eliminated(1, STACK))),
    || (tournament().play_all_in(), leave(2, 0, Asked)),
    || (tournament().play_all_in(), leave(2, 0, eliminated(2, WAGER))),
    || (tournament().play_all_in(), leave(2, 0, eliminated(1, WAGER + 1))),
    || (forget_hand(tournament().play_all_in()), leave(2, 0, eliminated(2, WAGER))),
    || (cash(), run_out(2)),
    || (cash().play_all_in().by(DEALER, &run_out(2)), run_out(2)),
    || (cash().play_all_in().set(|it| it.sit_out_limit_ms = 0), run_out(2)),
    || (cash(), sit_out(3)),
    || (cash(), pledge(3)),
    || (cash().set(|it| it.cut_time_ms = 0), pledge(2)),
    || (cash().play(), collect(RAKE + 1)),
    || (cash().deal(PLATFORM), open_deck(1)),
    || (cash().play(), open_deck(0)),
    || (cash().play(), open_deck(2)),
];

#[test]
fn table_rejects_an_event_that_contradicts_its_state() {
    for (cases, is_accepted) in [(ACCEPTED, true), (REJECTED, false)] {
        for (index, history) in cases.iter().enumerate() {
            let (mut house, event) = history();
            let refusal = format!("{} does not fit the seats of the table", event.name());

            let applied = house.table.apply(&event, house.now());

            assert_eq!(message(applied), if is_accepted { ALLOWED } else { &refusal }, "case {index}");
        }
    }
}

#[test]
fn table_rejects_a_hand_that_it_could_not_have_dealt() {
    let blocked = "HandOpened does not fit the seats of the table";
    let cases: [(fn() -> House, _); 5] = [
        (|| cash().deal(PLATFORM), blocked),
        (|| cash().then(&ClosesAfterHand), blocked),
        (|| cash().play_all_in().then(&sit(3, STACK)), ALLOWED),
        (|| tournament().play_all_in().then(&sit(3, STACK)), blocked),
        (|| cash().then(&pledge(1)), "a cut_pledge of HandOpened does not fit the seats of the table"),
    ];

    for (index, (history, expected)) in cases.into_iter().enumerate() {
        let mut house = history();
        let opened = Event::HandOpened(Arc::new(house.next_opening()));
        assert_eq!(message(house.table.apply_to_hand(&opened)), expected, "case {index}");
    }
}

#[test]
fn r43_paused_table_refuses_to_deal() {
    let house = paused_tournament();

    let dealt = house.table.deal_at(house.now(), 1, &deck(), house.next_opening().bond);

    assert_eq!(dealt, Err(Rejection::ClockStopped.into()));
}
