//! Converts table records into game events.

use super::story::{GameEvent, GameEventKind};
use crate::engine::{LeaveCause, TableEvent, TableSettings, TableState};
use crate::record::{NEW_TERMS, TableRecord};

/// Game events, with the details that the released [`GameEvent`] has no room for.
#[derive(Default)]
pub(crate) struct Events {
    pub list: Vec<GameEvent>,
    /// The old and the new settings of each [`GameEventKind::SettingsChanged`] in `list`, in the same order.
    pub settings: Vec<[TableSettings; 2]>,
}

impl Events {
    /// Adds the event of a table record, if it has one. `before` is the table's state before the record.
    pub fn add_table_record(&mut self, before: Option<&TableState>, record: &TableRecord) {
        self.list.extend(table_record_to_event(before, record));
        if let TableEvent::SettingsChanged(new) = &record.event {
            self.settings.push([before.map_or(new, |before| &before.settings).clone(), new.clone()]);
        }
    }
}

/// Converts a table record into a game event. Returns `None` if the record is irrelevant to the people at the table, or
/// must be hidden from them. The display name of a player who leaves comes from `before`, the table's previous state.
fn table_record_to_event(before: Option<&TableState>, record: &TableRecord) -> Option<GameEvent> {
    let seat_and_player = |seat| Some((seat, record.state.seats[seat].as_ref()?.player.clone()));
    let (about, what) = match &record.event {
        TableEvent::SettingsChanged(_) => (None, GameEventKind::SettingsChanged),
        TableEvent::SeatTaken { seat, player, chips, .. } => {
            (Some((*seat, player.clone())), GameEventKind::SeatTaken(*chips))
        }
        TableEvent::ChipsAdded { seat, player, chips } => {
            (Some((*seat, player.clone())), GameEventKind::ChipsAdded(*chips))
        }
        TableEvent::SeatLeft { seat, player, chips, cause } => {
            let what = if *cause == LeaveCause::Asked {
                GameEventKind::SeatLeft(*chips)
            } else {
                GameEventKind::SeatLost(*chips, *cause)
            };
            (Some((*seat, player.clone())), what)
        }
        TableEvent::SatOut { seat, sitting_out: false } => (seat_and_player(*seat), GameEventKind::SatIn),
        TableEvent::SatOut { seat, .. } if record.origin.request_id.starts_with(NEW_TERMS) => {
            (seat_and_player(*seat), GameEventKind::SatOutForNewTerms)
        }
        TableEvent::SatOut { seat, .. } | TableEvent::FoundAbsent { seat, .. } => {
            (seat_and_player(*seat), GameEventKind::SatOut)
        }
        TableEvent::LeavesAfterHand { seat } | TableEvent::Removed { seat } => {
            (seat_and_player(*seat), GameEventKind::LeavesAfterHand)
        }
        TableEvent::LeavesAfterPlay { seat, .. } => (seat_and_player(*seat), GameEventKind::LeavesAfterPlay),
        TableEvent::RanOutOfChips { seat } => (seat_and_player(*seat), GameEventKind::RanOutOfChips),
        TableEvent::ConnectionChanged { seat, connected } => {
            (seat_and_player(*seat), GameEventKind::ConnectionChanged { connected: *connected })
        }
        TableEvent::DeckOpened { hand, quiet: false, .. } => (None, GameEventKind::DeckOpened(*hand)),
        TableEvent::ClosesAfterHand => (None, GameEventKind::ClosesAfterHand),
        TableEvent::TableClosed => (None, GameEventKind::TableClosed),
        TableEvent::TableCreated
        | TableEvent::CardKeySet { .. }
        | TableEvent::CutPledged { .. }
        | TableEvent::RakeCollected { .. }
        | TableEvent::DeckOpened { quiet: true, .. } => return None,
    };

    let name = about.as_ref().and_then(|&(seat, _)| {
        let occupant = record.state.seats[seat].as_ref().or_else(|| before?.seats[seat].as_ref())?;
        occupant.name.clone()
    });
    Some(GameEvent { at: record.origin.at, about, name, what })
}
