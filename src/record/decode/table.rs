//! Decodes table events, the table state that is stored with them, and the settings of tables and hands.

use std::sync::Arc;

use super::{
    Decoded, InvalidRecordField, bad_field, decode_chips, decode_currency, decode_enum, decode_key, decode_name,
    decode_player, decode_pledge, decode_seat, require_field,
};
use crate::engine::{
    Chips, Clock, Cut, Departure, HouseRules, LeaveCause, Level, Micros, Occupant, PerSeat, PlayerId, Rake, Seat,
    Settings, Stakes, Stops, TableEvent, TableSettings, TableState, Tournament,
};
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

/// Decodes a hand's settings, and prefixes the field path of any error with `field`.
pub(super) fn decode_settings(field: &'static str, settings: &pb::Settings) -> Decoded<Settings> {
    decode_settings_fields(settings)
        .map_err(|inner| InvalidRecordField { field: format!("{field}.{}", inner.field), ..inner })
}

/// Decodes and validates a table's settings.
fn decode_table_settings(table: &pb::TableSettings) -> Decoded<TableSettings> {
    let seat_count = u8::try_from(table.seat_count).ok().filter(|count| (2..=Seat::LAST.number()).contains(count));
    if table.cut_time_ms > 0 && table.seat_count > Cut::MAX_SEATS.into() {
        return Err(bad_field("state.settings.seat_count", "from 2 to 7 at a table with cut_time_ms"));
    }

    Ok(TableSettings {
        display_name: table.display_name.as_str().into(),
        seat_count: seat_count.ok_or_else(|| bad_field("state.settings.seat_count", "from 2 to 8"))?,
        min_buy_in: decode_chips("state.settings.min_buy_in", table.min_buy_in)?,
        max_buy_in: table.max_buy_in.map(|most| decode_chips("state.settings.max_buy_in", most)).transpose()?,
        return_window_ms: table.return_window_ms,
        deal_after_ms: table.deal_after_ms,
        hand: decode_settings("state.settings.hand", require_field("state.settings.hand", table.hand.as_ref())?)?,
        currency: decode_currency("state.settings.currency", &table.currency)?,
        tournament: table.tournament.as_ref().map(decode_tournament).transpose()?,
        sit_out_limit_ms: table.sit_out_limit_ms,
        cut_time_ms: decode_cut_time("state.settings.cut_time_ms", table.cut_time_ms, table.hand.as_ref())?,
        self_service: table.self_service,
        guests: table.guests.as_ref().map(decode_guests).transpose()?,
    })
}

fn decode_guests(guests: &pb::Guests) -> Decoded<Arc<[PlayerId]>> {
    let field = "state.settings.guests.players";
    if guests.players.len() > TableSettings::MAX_GUESTS {
        return Err(bad_field(field, "up to 100 players"));
    }
    guests.players.iter().map(|id| decode_player(field, id)).collect()
}

pub(super) fn decode_cut_time(field: &'static str, millis: u32, settings: Option<&pb::Settings>) -> Decoded<u32> {
    let fits = millis == 0 || Cut::WAIT_MS.contains(&millis) && settings.is_some_and(|hand| hand.time_to_act_ms > 0);
    if fits { Ok(millis) } else { Err(bad_field(field, "0, or from 100 to 10000 together with time_to_act_ms")) }
}

fn decode_tournament(tournament: &pb::Tournament) -> Decoded<Arc<Tournament>> {
    let level = |level: &pb::Level| {
        Ok(Level { stakes: level.stakes.as_ref().map(decode_stakes).transpose()?, length_ms: level.length_ms })
    };
    let levels: Decoded<Vec<Level>> = tournament.levels.iter().map(level).collect();
    let valid = levels.ok().and_then(|levels| Tournament::new(Micros(tournament.start_us), levels).ok());
    let valid = valid.ok_or_else(|| bad_field("state.settings.tournament.levels", "levels that R43 allows"))?;
    let pause_time = tournament.pause_us.map(Micros);
    let stops = Stops { version: tournament.clock_version, pause_time, paused_ms: tournament.paused_ms };
    if !stops.is_valid_for_start_time(valid.start()) {
        return Err(bad_field("state.settings.tournament", "a clock with a version, and times from 1970 to 9999"));
    }
    Ok(Arc::new(valid.with_clock(tournament.stops_in_outage, stops)))
}

fn decode_settings_fields(settings: &pb::Settings) -> Decoded<Settings> {
    Ok(Settings {
        stakes: decode_stakes(require_field("stakes", settings.stakes.as_ref())?)?,
        rules: decode_house_rules(require_field("rules", settings.rules.as_ref())?)?,
        settle_after_ms: settings.settle_after_ms,
        open_decks: settings.open_decks,
        clock: Clock {
            time_to_act_ms: settings.time_to_act_ms,
            time_bank_ms: settings.time_bank_ms,
            reconnect_ms: settings.reconnect_ms,
        },
        spectator_delay_ms: settings.spectator_delay_ms,
    })
}

fn decode_stakes(stakes: &pb::Stakes) -> Decoded<Stakes> {
    let ante = decode_chips("stakes.ante", stakes.ante)?;
    let bring_in = decode_chips("stakes.bring_in", stakes.bring_in)?;
    let small_bet = decode_chips("stakes.small_bet", stakes.small_bet)?;
    Stakes::new(ante, bring_in, small_bet)
        .map_err(|_| bad_field("stakes", "valid: bring-in and ante below the small bet"))
}

fn decode_house_rules(rules: &pb::HouseRules) -> Decoded<HouseRules> {
    let max_raises = u8::try_from(rules.max_raises).ok().filter(|raises| (1..=20).contains(raises));
    Ok(HouseRules {
        preset: decode_enum("rules.preset", rules.preset)?,
        suit_order: decode_enum("rules.suit_order", rules.suit_order)?,
        bring_in_may_fold: rules.bring_in_may_fold,
        fold_without_bet: rules.fold_without_bet,
        max_raises: max_raises.ok_or_else(|| bad_field("rules.max_raises", "from 1 to 20"))?,
        heads_up_cap: decode_enum("rules.heads_up_cap", rules.heads_up_cap)?,
        first_to_show: decode_enum("rules.first_to_show", rules.first_to_show)?,
        losing_hands: decode_enum("rules.losing_hands", rules.losing_hands)?,
        open_all_in_hands: rules.open_all_in_hands,
        mucked_hands: decode_enum("rules.mucked_hands", rules.mucked_hands)?,
        odd_chip: decode_enum("rules.odd_chip", rules.odd_chip)?,
        rake: rules.rake.as_ref().map(decode_rake).transpose()?,
    })
}

fn decode_rake(rake: &pb::Rake) -> Decoded<Rake> {
    let amount = decode_chips("rules.rake.amount", rake.amount)?;
    let step = decode_chips("rules.rake.step", rake.step)?;
    let caps = decode_rake_caps(&rake.caps)?;
    Rake::new(amount, step, caps, rake.none_on_third_street)
        .map_err(|_| bad_field("rules.rake.amount", "from 1 to rake.step"))
}

/// Decodes the rake caps. They must be sorted by the number of players, so that each list has only one encoding.
fn decode_rake_caps(listed: &[pb::RakeCap]) -> Decoded<[Option<Chips>; 7]> {
    let mut caps = [None; 7];
    let mut next = 2;
    for &pb::RakeCap { players, cap } in listed {
        let place = usize::try_from(players).ok().filter(|&players| players >= next);
        let slot = place.and_then(|players| caps.get_mut(players - 2));
        *slot.ok_or_else(|| bad_field("rules.rake.caps", "sorted by the number of players, from 2 to 8"))? =
            Some(decode_chips("rules.rake.caps", cap)?);
        next = place.map_or(next, |players| players + 1);
    }
    Ok(caps)
}
