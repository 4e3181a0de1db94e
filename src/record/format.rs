//! The format of each record: the oldest one that can hold it, so that older dealers read all that they understand.

use super::{HandRecord, TableRecord, WalletRecord};
use crate::engine::{Event, LeaveCause, Occupant, Opening, TableEvent, TableSettings};

/// A dealer of format 3 would book every transfer in the default currency.
pub(super) fn of_wallet(record: &WalletRecord) -> u32 {
    if record.transfer.currency.is_default() && record.transfer.reference.is_none() { 1 } else { 4 }
}

/// A dealer of format 1 does not look at `rules_revision`, and would play on by its own rules. It reads a hand from the
/// first record, so that one is enough to stop it.
pub(super) fn of_hand(record: &HandRecord) -> u32 {
    match record.events.first() {
        Some(Event::HandOpened(opening)) if opening_needs_4(opening) => 4,
        Some(Event::HandOpened(opening)) if opening.rules_revision >= 2 => 2,
        _ => 1,
    }
}

fn opening_needs_4(opening: &Opening) -> bool {
    let has_names = opening.dealt_in.iter().any(|dealt| dealt.name.is_some());
    has_names || opening.level.is_some() || !opening.currency.is_default()
}

/// A dealer of format 2 would tell its watchers of a quiet opening.
pub(super) fn of_table(record: &TableRecord) -> u32 {
    let TableRecord { event, state, .. } = record;
    let occupants = || state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
    let state_needs_4 = state.closing || needs_format_4(&state.settings).is_some() || occupants().any(occupant_needs_4);
    if state_needs_4 || event_needs_4(event) {
        return 4;
    }
    if event.is_quiet() {
        return 3;
    }
    if occupants().any(|occupant| occupant.removed) { 2 } else { 1 }
}

/// The setting that needs format 4, in words, if there is one.
pub(crate) fn needs_format_4(settings: &TableSettings) -> Option<&'static str> {
    let features = [
        (settings.tournament.is_some(), "a tournament table"),
        (!settings.currency.is_default(), "a currency"),
        (settings.sit_out_limit_ms > 0, "sit_out_limit"),
    ];
    features.into_iter().find_map(|(is_used, words)| is_used.then_some(words))
}

fn occupant_needs_4(occupant: &Occupant) -> bool {
    occupant.name.is_some() || occupant.plays_on || occupant.idle_since().is_some()
}

fn event_needs_4(event: &TableEvent) -> bool {
    match event {
        TableEvent::SeatLeft { cause, .. } => *cause != LeaveCause::Asked,
        TableEvent::LeavesAfterPlay { .. } | TableEvent::RanOutOfChips { .. } | TableEvent::ClosesAfterHand => true,
        _ => false,
    }
}
