//! Checks that any field or event added in format 4 or 5 raises a record to that format, so that no older dealer
//! misreads it. Without these additions, the golden records keep their bytes.

use std::sync::Arc;

use prost::Message;
use razz_dealer::engine::{
    Currency, Event, LeaveCause, Level, Micros, Occupant, Opening, PlayerName, Stakes, Stops, TableEvent, Tournament,
};
use razz_dealer::ledger::{Transfer, TransferKind};
use razz_dealer::pb::record as pb;
use razz_dealer::record::TableRecord;

use super::lives::{chips, player, seat};
use super::{Record, golden};

fn cup() -> Currency {
    Currency::new("cup_7-a").expect("a currency")
}

fn name() -> PlayerName {
    PlayerName::new("Jürgen 山田").expect("a name")
}

fn tournament() -> Arc<Tournament> {
    let stakes = |ante| Stakes::new(chips(ante), chips(3), chips(10)).ok();
    let levels = [(stakes(1), u32::MAX), (None, 1), (stakes(2), 0)];
    let levels = levels.map(|(stakes, length_ms)| Level { stakes, length_ms });
    Arc::new(Tournament::new(Micros(-7), levels.to_vec()).expect("a schedule"))
}

fn with_clocks() -> [Record; 3] {
    let resumed = Stops { version: 2, pause_time: None, paused_ms: 1 };
    [(true, Stops::default()), (false, resumed), (false, Stops { pause_time: Some(Micros(0)), ..resumed })].map(
        |(is_on, stops)| {
            let schedule = Arc::unwrap_or_clone(tournament()).with_clock(is_on, stops);
            table(|record| record.state.settings.tournament = Some(Arc::new(schedule)))
        },
    )
}

fn with_guests() -> [Record; 4] {
    let (player_id, chips) = (player("alice"), chips(9));
    [
        table(|record| record.state.settings.self_service = true),
        table(|record| record.state.settings.guests = Some([].into())),
        table(|record| record.state.settings.guests = Some([player("bob"), player("ann")].into())),
        event(TableEvent::SeatTaken { seat: seat(1), player: player_id, chips, name: None, sitting_out: true }),
    ]
}

fn opening(edit: fn(&mut Opening)) -> Record {
    let mut record = golden::opening();
    let Event::HandOpened(opening) = &mut record.events[0] else { panic!("no opening") };
    edit(Arc::make_mut(opening));
    Record::Hand(record)
}

fn table(edit: impl FnOnce(&mut TableRecord)) -> Record {
    let mut record = golden::departure();
    edit(&mut record);
    Record::Table(Box::new(record))
}

fn occupant(edit: fn(&mut Occupant)) -> Record {
    table(|record| edit(record.state.seats[seat(1)].as_mut().expect("a player")))
}

fn event(event: TableEvent) -> Record {
    table(|record| record.event = event)
}

fn left(cause: LeaveCause) -> Record {
    event(TableEvent::SeatLeft { seat: seat(3), player: player("bob"), chips: chips(0), cause })
}

fn transfer(edit: fn(&mut Transfer)) -> Record {
    let mut record = golden::buy_in();
    edit(&mut record.transfer);
    Record::Wallet(record)
}

/// Returns variants of the golden records, each with one addition from format 4.
pub fn of_format_4() -> Vec<Record> {
    vec![
        opening(|opening| opening.currency = cup()),
        opening(|opening| opening.level = Some(1)),
        opening(|opening| opening.dealt_in[1].name = Some(name())),
        table(|record| record.state.settings.currency = cup()),
        table(|record| record.state.settings.tournament = Some(tournament())),
        table(|record| record.state.settings.sit_out_limit_ms = 1),
        table(|record| record.state.closing = true),
        table(|record| {
            record.state.seats[seat(1)].as_mut().expect("a player").name = Some(name());
            let (player, name) = (player("alice"), Some(name()));
            record.event = TableEvent::SeatTaken { seat: seat(1), player, chips: chips(9), name, sitting_out: false };
        }),
        occupant(|occupant| occupant.name = Some(name())),
        occupant(|occupant| (occupant.leaving, occupant.plays_on) = (true, true)),
        // A timestamp of 0 still counts as set.
        occupant(|occupant| occupant.sat_out_at = Some(Micros(0))),
        occupant(|occupant| occupant.ran_out_at = Some(Micros(0))),
        event(TableEvent::LeavesAfterPlay { seat: seat(1), removed: false }),
        event(TableEvent::LeavesAfterPlay { seat: seat(1), removed: true }),
        event(TableEvent::RanOutOfChips { seat: seat(1) }),
        event(TableEvent::ClosesAfterHand),
        left(LeaveCause::Idle),
        left(LeaveCause::Closed),
        left(LeaveCause::Eliminated { hand: 7, stack: chips(20) }),
        transfer(|transfer| transfer.currency = cup()),
        transfer(|transfer| (transfer.kind, transfer.reference) = (TransferKind::Deposit, Some("hand 7".into()))),
    ]
}

/// Returns a record's format number. Every kind of record begins with it, as a one-byte value in field 1.
fn format(bytes: &[u8]) -> u8 {
    assert_eq!(bytes[0], 8);
    bytes[1]
}

#[test]
fn each_addition_is_written_in_its_format_and_refused_in_an_older_one() {
    let newest =
        super::cut::of_format_5().into_iter().chain(with_clocks()).chain(with_guests()).map(|record| (5, record));
    for (number, record) in of_format_4().into_iter().map(|record| (4, record)).chain(newest) {
        let mut bytes = record.encode();
        assert_eq!((format(&bytes), record.read(&bytes).as_ref()), (number, Ok(&record)));
        for older in 1..number {
            bytes[1] = older;
            assert!(record.read(&bytes).is_err(), "{record:?} is read in format {older}");
        }
    }
}

#[test]
fn a_record_without_additions_is_never_in_their_formats() {
    for record in (0..10).flat_map(super::life).chain(super::wallet()).chain(super::golden()) {
        let mut bytes = record.encode();
        assert!(format(&bytes) < 4, "{record:?}");
        for newer in [4, 5] {
            bytes[1] = newer;
            assert!(record.read(&bytes).is_err(), "{record:?} has a second encoding");
        }
    }
}

#[test]
fn an_addition_out_of_its_range_is_named() {
    fn settings(state: &mut pb::TableState) -> &mut pb::TableSettings {
        state.settings.as_mut().expect("settings")
    }
    fn levels(state: &mut pb::TableState) -> &mut Vec<pb::Level> {
        &mut settings(state).tournament.as_mut().expect("a schedule").levels
    }
    let refused = |edit: fn(&mut pb::TableState)| {
        let bytes = table(|record| record.state.settings.tournament = Some(tournament())).encode();
        let mut message = pb::TableRecord::decode(bytes.as_slice()).expect("a record");
        edit(message.state.as_mut().expect("a state"));
        TableRecord::decode(&message.encode_to_vec()).expect_err("a field is wrong").to_string()
    };
    for (said, field) in [
        (refused(|state| settings(state).currency = "Cup".into()), "settings.currency"),
        (
            refused(|state| settings(state).tournament.as_mut().expect("a schedule").paused_ms = 1),
            "settings.tournament",
        ),
        (refused(|state| levels(state).clear()), "tournament.levels"),
        (refused(|state| levels(state).truncate(2)), "tournament.levels"),
        (refused(|state| levels(state)[0].length_ms = 0), "tournament.levels"),
        (refused(|state| state.occupants[0].display_name = "a\nb".into()), "occupants.display_name"),
        // A wallet key used as a seat's player ID would move chips across currencies.
        (refused(|state| state.occupants[0].player_id = "ann cup".into()), "occupants.player_id"),
    ] {
        assert!(said.contains(&format!("{field} must be")), "said {said:?}, not {field:?}");
    }
}
