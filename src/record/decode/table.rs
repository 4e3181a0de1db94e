//! Decodes table events, and the table state that is stored with them.

use super::settings::decode_table_settings;
use super::{
    Decoded, bad_field, decode_chips, decode_key, decode_name, decode_player, decode_pledge, decode_seat, require_field,
};
use crate::engine::{Departure, LeaveCause, Micros, Occupant, PerSeat, Seat, TableEvent, TableState};
use crate::pb::record as pb;
use crate::pb::record::table_event::Kind;

/// Decodes a table event. The encoded event omits some values, such as new settings and a newly seated player, so those
/// are taken from `state`, the table's state after the event.
pub(super) fn decode_event(kind: &Kind, state: &TableState) -> Decoded<TableEvent> {
    let occupant = |field: &'static str, seat: Seat| {
        state.seats[seat].as_ref().ok_or_else(|| bad_field(field, "a seat that is occupied in the state"))
    };

    Ok(match kind {
        Kind::TableCreated(pb::TableCreated {}) => TableEvent::TableCreated,
        Kind::SettingsChanged(pb::SettingsChanged {}) => TableEvent::SettingsChanged(state.settings.clone()),
        Kind::SeatTaken(taken) => {
            let seat = decode_seat("seat_taken.seat", taken.seat)?;
            let Occupant { player, name, .. } = occupant("seat_taken.seat", seat)?.clone();
            let chips = decode_chips("seat_taken.chips", taken.chips)?;
            TableEvent::SeatTaken { seat, player, name, chips, sitting_out: taken.sitting_out }
        }
        Kind::ChipsAdded(added) => {
            let seat = decode_seat("chips_added.seat", added.seat)?;
            let player = occupant("chips_added.seat", seat)?.player.clone();
            TableEvent::ChipsAdded { seat, player, chips: decode_chips("chips_added.chips", added.chips)? }
        }
        Kind::SeatLeft(left) => TableEvent::SeatLeft {
            seat: decode_seat("seat_left.seat", left.seat)?,
            player: decode_player("seat_left.player_id", &left.player_id)?,
            chips: decode_chips("seat_left.chips", left.chips)?,
            cause: decode_leave_cause(left.cause)?,
        },
        Kind::SatOut(sat) => {
            TableEvent::SatOut { seat: decode_seat("sat_out.seat", sat.seat)?, sitting_out: sat.sitting_out }
        }
        Kind::FoundAbsent(found) => {
            TableEvent::FoundAbsent { seat: decode_seat("found_absent.seat", found.seat)?, hand: found.hand_number }
        }
        Kind::LeavesAfterHand(leaves) => {
            TableEvent::LeavesAfterHand { seat: decode_seat("leaves_after_hand.seat", leaves.seat)? }
        }
        Kind::Removed(removed) => {
            let seat = decode_seat("removed.seat", removed.seat)?;
            if !occupant("removed.seat", seat)?.removed {
                return Err(bad_field("removed.seat", "a seat whose player is removed in the state"));
            }
            TableEvent::Removed { seat }
        }
        Kind::ConnectionChanged(changed) => {
            let seat = decode_seat("connection_changed.seat", changed.seat)?;
            TableEvent::ConnectionChanged { seat, connected: changed.connected }
        }
        Kind::CardKeySet(changed) => {
            let seat = decode_seat("card_key_set.seat", changed.seat)?;
            TableEvent::CardKeySet { seat, card_key: occupant("card_key_set.seat", seat)?.card_key.clone() }
        }
        Kind::RakeCollected(rake) => {
            TableEvent::RakeCollected { chips: decode_chips("rake_collected.chips", rake.chips)? }
        }
        Kind::DeckOpened(opened) => TableEvent::DeckOpened {
            hand: opened.hand_number,
            auditor: opened.auditor.as_str().into(),
            reason: opened.reason.as_str().into(),
            quiet: opened.quiet,
        },
        Kind::TableClosed(pb::TableClosed {}) => TableEvent::TableClosed,
        Kind::LeavesAfterPlay(leaves) => TableEvent::LeavesAfterPlay {
            seat: decode_seat("leaves_after_play.seat", leaves.seat)?,
            removed: leaves.removed,
        },
        Kind::RanOutOfChips(out) => TableEvent::RanOutOfChips { seat: decode_seat("ran_out_of_chips.seat", out.seat)? },
        Kind::ClosesAfterHand(pb::ClosesAfterHand {}) => TableEvent::ClosesAfterHand,
        Kind::CutPledged(pledged) => {
            let seat = decode_seat("cut_pledged.seat", pledged.seat)?;
            let next = occupant("cut_pledged.seat", seat)?.cut_pledge.clone();
            let (pledge, _) = next.ok_or_else(|| bad_field("cut_pledged.seat", "a seat with a pledge in the state"))?;
            TableEvent::CutPledged { seat, pledge }
        }
    })
}

fn decode_leave_cause(cause: Option<pb::seat_left::Cause>) -> Decoded<LeaveCause> {
    use pb::seat_left::Cause;
    Ok(match cause {
        None => LeaveCause::Asked,
        Some(Cause::Idle(pb::Idle {})) => LeaveCause::Idle,
        Some(Cause::Closing(pb::Closing {})) => LeaveCause::Closed,
        Some(Cause::Eliminated(out)) => {
            let stack = decode_chips("seat_left.eliminated.starting_stack", out.starting_stack)?;
            LeaveCause::Eliminated { hand: out.hand_number, stack }
        }
    })
}

pub(super) fn decode_state(state: &pb::TableState) -> Decoded<TableState> {
    let mut seats: PerSeat<Option<Occupant>> = PerSeat::default();
    let mut min_seat_number = 1;
    for occupant in &state.occupants {
        let seat = decode_seat("state.occupants.seat", occupant.seat)?;
        if seat.number() < min_seat_number {
            return Err(bad_field("state.occupants", "in the order of their seats"));
        }
        min_seat_number = seat.number() + 1;

        let cut_pledge = decode_pledge("state.occupants.cut_pledge", &occupant.cut_pledge)?;
        if cut_pledge.is_some() != (occupant.pledged_for_hand > 0) {
            return Err(bad_field("state.occupants.pledged_for_hand", "set if there is a cut_pledge, and only then"));
        }

        seats[seat] = Some(Occupant {
            player: decode_player("state.occupants.player_id", &occupant.player_id)?,
            sitting_out: occupant.sitting_out,
            card_key: decode_key("state.occupants.card_key", &occupant.card_key)?,
            first_hand: occupant.first_hand,
            leaving: occupant.leaving,
            removed: occupant.removed,
            disconnected: occupant.disconnected,
            reconnected_at: Micros(occupant.reconnected_at_us),
            absent_in: occupant.absent_in,
            name: decode_name("state.occupants.display_name", &occupant.display_name)?,
            plays_on: occupant.plays_on,
            sat_out_at: occupant.sat_out_at_us.map(Micros),
            ran_out_at: occupant.ran_out_at_us.map(Micros),
            cut_pledge: cut_pledge.map(|pledge| (pledge, occupant.pledged_for_hand)),
        });
    }

    let departure = |left: &pb::Departure| {
        Ok(Departure {
            player: decode_player("state.departures.player_id", &left.player_id)?,
            chips: decode_chips("state.departures.chips", left.chips)?,
            at: Micros(left.at_us),
        })
    };
    Ok(TableState {
        settings: decode_table_settings(require_field("state.settings", state.settings.as_ref())?)?,
        seats,
        departures: state.departures.iter().map(departure).collect::<Decoded<_>>()?,
        closed: state.closed,
        closing: state.closing,
        created_at: Micros(state.created_at_us),
    })
}
