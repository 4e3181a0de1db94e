//! Checks that any field or event added in a later format raises a record to that format, so that no older dealer
//! misreads it. Without these additions, the golden records keep their bytes.

use std::sync::Arc;

use prost::Message;
use razz_dealer::internal::engine::PlayerId;
use razz_dealer::internal::engine::{
    Currency, Event, LeaveCause, Level, Micros, Occupant, Opening, PlayerName, Stakes, Stops, TableEvent, Tournament,
};
use razz_dealer::internal::ledger::{Purpose, Transfer, TransferKind};
use razz_dealer::internal::record::{TableRecord, WalletRecord};
use razz_dealer::pb::record as pb;

use super::random_play::{chips, player, seat};
use super::{Record, golden};

fn cup_currency() -> Currency {
    Currency::new("cup_7-a").expect("a currency")
}

fn player_name() -> PlayerName {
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
            edited_table(|record| record.state.settings.tournament = Some(Arc::new(schedule)))
        },
    )
}

fn with_guests() -> [Record; 4] {
    let player_id = player("alice");
    let chips = chips(9);
    [
        edited_table(|record| record.state.settings.self_service = true),
        edited_table(|record| record.state.settings.guests = Some([].into())),
        edited_table(|record| record.state.settings.guests = Some([player("bob"), player("ann")].into())),
        table_event_record(TableEvent::SeatTaken {
            seat: seat(1),
            player: player_id,
            chips,
            name: None,
            sitting_out: true,
        }),
    ]
}

fn edited_opening(edit: fn(&mut Opening)) -> Record {
    let mut record = golden::opening();
    let Event::HandOpened(opening) = &mut record.events[0] else { panic!("no opening") };
    edit(Arc::make_mut(opening));
    Record::Hand(record)
}

fn edited_table(edit: impl FnOnce(&mut TableRecord)) -> Record {
    let mut record = golden::departure();
    edit(&mut record);
    Record::Table(Box::new(record))
}

fn edited_occupant(edit: fn(&mut Occupant)) -> Record {
    edited_table(|record| edit(record.state.seats[seat(1)].as_mut().expect("a player")))
}

fn table_event_record(event: TableEvent) -> Record {
    edited_table(|record| record.event = event)
}

fn seat_left_record(cause: LeaveCause) -> Record {
    table_event_record(TableEvent::SeatLeft { seat: seat(3), player: player("bob"), chips: chips(0), cause })
}

fn edited_transfer(edit: fn(&mut Transfer)) -> Record {
    let mut record = golden::buy_in();
    edit(&mut record.transfer);
    Record::Wallet(record)
}

/// Returns variants of the golden records, each with one addition from format 4.
pub fn format_4_records() -> Vec<Record> {
    vec![
        edited_opening(|opening| opening.currency = cup_currency()),
        edited_opening(|opening| opening.level = Some(1)),
        edited_opening(|opening| opening.dealt_in[1].name = Some(player_name())),
        edited_table(|record| record.state.settings.currency = cup_currency()),
        edited_table(|record| record.state.settings.tournament = Some(tournament())),
        edited_table(|record| record.state.settings.sit_out_limit_ms = 1),
        edited_table(|record| record.state.closing = true),
        edited_table(|record| {
            record.state.seats[seat(1)].as_mut().expect("a player").name = Some(player_name());
            let player = player("alice");
            let name = Some(player_name());
            record.event = TableEvent::SeatTaken { seat: seat(1), player, chips: chips(9), name, sitting_out: false };
        }),
        edited_occupant(|occupant| occupant.name = Some(player_name())),
        edited_occupant(|occupant| (occupant.leaving, occupant.plays_on) = (true, true)),
        // A timestamp of 0 still counts as set.
        edited_occupant(|occupant| occupant.sat_out_at = Some(Micros(0))),
        edited_occupant(|occupant| occupant.ran_out_at = Some(Micros(0))),
        table_event_record(TableEvent::LeavesAfterPlay { seat: seat(1), removed: false }),
        table_event_record(TableEvent::LeavesAfterPlay { seat: seat(1), removed: true }),
        table_event_record(TableEvent::RanOutOfChips { seat: seat(1) }),
        table_event_record(TableEvent::ClosesAfterHand),
        seat_left_record(LeaveCause::Idle),
        seat_left_record(LeaveCause::Closed),
        seat_left_record(LeaveCause::Eliminated { hand: 7, stack: chips(20) }),
        edited_transfer(|transfer| transfer.currency = cup_currency()),
        edited_transfer(|transfer| {
            (transfer.kind, transfer.reference) = (TransferKind::Deposit, Some("hand 7".into()));
        }),
    ]
}

/// Returns both sides of a bonus and of a refund.
pub fn format_6_records() -> Vec<Record> {
    sides_of_payments(&Purpose::ALL[..2])
}

/// Returns both sides of each other payment between two wallets.
pub fn format_7_records() -> Vec<Record> {
    sides_of_payments(&Purpose::ALL[2..])
}

fn sides_of_payments(purposes: &[Purpose]) -> Vec<Record> {
    let sides = purposes.iter().flat_map(|&purpose| {
        let mut named = golden::buy_in();
        named.transfer.kind = TransferKind::requested_side(purpose);
        if purpose == Purpose::Guarantee {
            named.transfer.player = player("house");
        }
        let other = WalletRecord { transfer: named.transfer.other_side().expect("the other side"), ..named.clone() };
        [named, other].map(Record::Wallet)
    });
    sides.collect()
}

#[test]
fn record_has_only_the_payments_that_its_wallet_allows() {
    let owners = ["ann", "house", "prize pool"].map(|id| PlayerId::new_owner(id).expect("an owner"));
    let sides =
        Purpose::ALL.into_iter().flat_map(|purpose| [TransferKind::Paid(purpose), TransferKind::Received(purpose)]);
    let mut accepted = Vec::new();

    for kind in sides.chain([TransferKind::Deposit, TransferKind::Withdrawal]) {
        for (owner, other) in
            owners.iter().flat_map(|owner| owners.iter().map(Some).chain([None]).map(move |other| (owner, other)))
        {
            let mut record = golden::buy_in();
            (record.transfer.kind, record.transfer.player, record.transfer.other_player) =
                (kind, owner.clone(), other.cloned());
            if WalletRecord::decode(&record.encode()).as_ref() == Ok(&record) {
                accepted.push((owner.as_str(), kind));
            }
        }
    }

    // Each payment has two sides, and only a player and the house have deposits and withdrawals.
    assert_eq!(accepted.len(), 2 * Purpose::ALL.len() + 4, "{accepted:?}");
    let from_pool = accepted.iter().filter(|(owner, kind)| *owner == "prize pool" && !kind.is_gain());
    assert!(from_pool.map(|(_, kind)| *kind).eq([Purpose::Prize, Purpose::ReturnedEntry].map(TransferKind::Paid)));
}

/// Returns a record for each addition since format 1, with the format that it needs. Each record uses as few other
/// additions as it can, because they would hide that its own does not raise the format.
pub fn additions() -> impl Iterator<Item = (u8, Record)> {
    let quiet_opening = TableEvent::DeckOpened { hand: 1, auditor: "eve".into(), reason: "case 7".into(), quiet: true };
    let mut removal = golden::departure();
    let occupant = removal.state.seats[seat(1)].as_mut().expect("a player");
    (occupant.leaving, occupant.removed) = (true, true);
    removal.event = TableEvent::Removed { seat: seat(1) };

    let by_format = [
        (2, vec![Record::Table(Box::new(removal))]),
        (3, vec![table_event_record(quiet_opening)]),
        (4, format_4_records()),
        (5, super::cut::format_5_records()),
        (5, with_clocks().to_vec()),
        (5, with_guests().to_vec()),
        (6, format_6_records()),
        (7, format_7_records()),
    ];
    by_format.into_iter().flat_map(|(number, records)| records.into_iter().map(move |record| (number, record)))
}

/// The index of the format number in an encoded record.
const FORMAT_BYTE: usize = 1;

/// Returns a record's format number. Every kind of record begins with it, as a one-byte value in field 1.
pub fn format_number(bytes: &[u8]) -> u8 {
    assert_eq!(bytes[0], 8);
    bytes[FORMAT_BYTE]
}

#[test]
fn record_with_new_fields_requires_the_newer_format() {
    for (number, record) in additions() {
        let mut bytes = record.encode();
        assert_eq!((format_number(&bytes), record.decode_same_kind(&bytes).as_ref()), (number, Ok(&record)));

        for older in 1..number {
            bytes[FORMAT_BYTE] = older;
            assert!(record.decode_same_kind(&bytes).is_err(), "{record:?} is read in format {older}");
        }
    }
}

#[test]
fn record_without_new_fields_keeps_older_format() {
    // These records use nothing that formats 4 to 7 added.
    let random_records = (0..10).flat_map(super::random_table_records);
    let records = random_records.chain(super::wallet_records()).chain(super::golden_records());

    for record in records {
        let mut bytes = record.encode();
        assert!(format_number(&bytes) < 4, "{record:?}");

        for newer in 4..=7 {
            bytes[FORMAT_BYTE] = newer;
            assert!(record.decode_same_kind(&bytes).is_err(), "{record:?} has a second encoding");
        }
    }
}

#[test]
fn invalid_field_added_by_newer_format_is_named_in_error() {
    fn settings(state: &mut pb::TableState) -> &mut pb::TableSettings {
        state.settings.as_mut().expect("settings")
    }
    fn levels(state: &mut pb::TableState) -> &mut Vec<pb::Level> {
        &mut settings(state).tournament.as_mut().expect("a schedule").levels
    }

    let refused = |edit: fn(&mut pb::TableState)| {
        let bytes = edited_table(|record| record.state.settings.tournament = Some(tournament())).encode();
        let mut message = pb::TableRecord::decode(bytes.as_slice()).expect("a record");
        edit(message.state.as_mut().expect("a state"));
        TableRecord::decode(&message.encode_to_vec()).expect_err("a field is wrong").to_string()
    };

    for (error, field) in [
        (refused(|state| settings(state).currency = "Cup".into()), "settings.currency"),
        (
            refused(|state| settings(state).tournament.as_mut().expect("a schedule").paused_ms = 1),
            "settings.tournament",
        ),
        (refused(|state| levels(state).clear()), "tournament.levels"),
        // This schedule would end with a break.
        (refused(|state| levels(state).truncate(2)), "tournament.levels"),
        (refused(|state| levels(state)[0].length_ms = 0), "tournament.levels"),
        (refused(|state| state.occupants[0].display_name = "a\nb".into()), "occupants.display_name"),
        // A wallet key used as a seat's player ID would move chips across currencies.
        (refused(|state| state.occupants[0].player_id = "ann cup".into()), "occupants.player_id"),
    ] {
        assert!(error.contains(&format!("{field} must be")), "said {error:?}, not {field:?}");
    }
}
