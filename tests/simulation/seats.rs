//! Checks the levels, eliminations and table closures in the records of a run (R42 to R45).

use std::collections::BTreeSet;

use razz_dealer::internal::engine::{Chips, Event, LeaveCause, Micros, Seat, Stakes, TableEvent, Tournament};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::record::{HandRecord, TableRecord};

use crate::memory::Data;

/// A hand number, a seat, and the stack with which the seat's player began that hand.
type Elimination = (u64, Seat, Chips);

/// The rare cases that a full sample of runs must cover. Without them, the checks would pass vacuously.
pub const REQUIRED_CASES: [&str; 5] = ["closed", "eliminated", "idle", "moved", "out of chips"];

fn rare_case(event: &TableEvent) -> Option<&'static str> {
    Some(match event {
        TableEvent::SeatLeft { cause: LeaveCause::Closed, .. } => "closed",
        TableEvent::SeatLeft { cause: LeaveCause::Eliminated { .. }, .. } => "eliminated",
        TableEvent::SeatLeft { cause: LeaveCause::Idle, .. } => "idle",
        TableEvent::LeavesAfterPlay { .. } => "moved",
        TableEvent::RanOutOfChips { .. } => "out of chips",
        _ => return None,
    })
}

/// Checks all tables after a dealer has finished their pending work. Returns the [`REQUIRED_CASES`] that occurred.
pub fn check_tables(data: &Data) -> BTreeSet<&'static str> {
    let mut covered = BTreeSet::new();
    for (id, table) in &data.tables {
        let records = table.records.iter().map(|stored| TableRecord::decode(&stored.record.bytes).expect("a record"));
        let records: Vec<TableRecord> = records.collect();
        covered.extend(records.iter().filter_map(|record| rare_case(&record.event)));

        if records.iter().any(|record| record.event == TableEvent::ClosesAfterHand) {
            let is_empty = table.bank == 0 && table.players.iter().all(|(_, player)| player.is_none());
            assert!(table.is_closed && is_empty, "table {id} was to close after the hand");
        }

        if records[0].state.settings.tournament.is_none() {
            continue;
        }
        let out = table.players.iter().find(|(seat, player)| player.is_some() && table.chips.seats[*seat].is_zero());
        assert_eq!(out, None, "a player without chips sits at table {id}");

        let recorded = records.iter().filter_map(|record| match record.event {
            TableEvent::SeatLeft { seat, cause: LeaveCause::Eliminated { hand, stack }, .. } => {
                Some((hand, seat, stack))
            }
            _ => None,
        });
        let due: BTreeSet<_> = (1..=table.hands).flat_map(|hand| check_hand(data, *id, &records, hand)).collect();
        assert_eq!(recorded.collect::<BTreeSet<_>>(), due, "the eliminations at table {id}");
    }
    covered
}

/// Checks one tournament hand. Returns the eliminations that the hand must have caused.
fn check_hand(data: &Data, table: TableId, records: &[TableRecord], number: u64) -> Vec<Elimination> {
    let hand = &data.hands[&data.numbers[&(table, number)]];
    let first = HandRecord::decode(&hand.records[0].record.bytes).expect("a record");
    let Some(Event::HandOpened(opening)) = first.events.first() else { panic!("a hand opens") };
    let seq = usize::try_from(first.start.expect("a first record").table_tip.seq.0).expect("an index");
    let state = &records[seq - 1].state;

    let staying = state.seats.iter().filter(|(_, occupant)| occupant.as_ref().is_some_and(|player| !player.leaving));
    assert!(
        staying.map(|(seat, _)| seat).eq(opening.dealt_in.iter().map(|player| player.seat)),
        "R42 in hand {number}"
    );

    let stops = state.settings.stops();
    assert_eq!(stops.pause_time, None, "hand {number} was dealt in a pause");
    let on_clock = Micros(first.origin.at.0 - stops.paused_ms * 1000);
    let level = level_at(state.settings.tournament.as_ref().expect("a schedule"), on_clock);
    assert_eq!(opening.level.map(|level| (level, opening.settings.stakes)), level, "R43 in hand {number}");
    assert!(hand.results.iter().all(|result| result.rake.is_zero()), "R45 in hand {number}");

    // Chips added during the hand prevent the player's elimination. Chips added after the hand do not.
    let has_added = |seat: Seat| {
        let next = records[seq..].iter().find_map(|record| match record.event {
            TableEvent::ChipsAdded { seat: at, .. } if at == seat => Some(true),
            TableEvent::SeatLeft { seat: at, .. } if at == seat => Some(false),
            _ => None,
        });
        next == Some(true)
    };

    let has_lost =
        |seat, stack: Chips| hand.results.iter().any(|player| player.seat == seat && player.gain() == -stack.units());
    let out = opening.dealt_in.iter().filter(|player| has_lost(player.seat, player.stack) && !has_added(player.seat));
    out.map(|player| (number, player.seat, player.stack)).collect()
}

/// Returns the number and stakes of the level at the given time, or `None` before the start and during a break.
fn level_at(tournament: &Tournament, at: Micros) -> Option<(u32, Stakes)> {
    let mut begins = tournament.start().0;
    let begun = (1..).zip(tournament.levels()).take_while(|(_, level)| {
        let has_begun = begins <= at.0;
        begins += i64::from(level.length_ms) * 1000;
        has_begun
    });
    begun.last().and_then(|(number, level)| Some((number, level.stakes?)))
}
