//! Defines which record format each feature needs. Each record is written in the oldest format that can hold it, so
//! that an older dealer can read every record whose features it supports.
//!
//! `tests/rules/record/releases.rs` fails if the protos gain a field or an enum value that is missing here.

use super::{HandRecord, TableRecord, WalletRecord};
use crate::engine::{Event, LeaveCause, Occupant, TableEvent};

/// The format that a record needs, and the feature that requires it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Format {
    pub number: u32,
    /// The feature that requires this format, worded for use in an error message.
    pub feature: &'static str,
}

impl Format {
    const FIRST: Format = Format { number: 1, feature: "a record" };

    /// Returns the newest format among the features that the record uses. Each row has a format number, a feature, and
    /// whether the record uses that feature. On a tie, the first row wins.
    fn required_by_features(rows: &[(u32, &'static str, bool)]) -> Format {
        rows.iter().fold(Format::FIRST, |newest, &(number, feature, is_used)| {
            if is_used && number > newest.number { Format { number, feature } } else { newest }
        })
    }
}

/// The operations that hand, table and wallet records have in common.
pub(crate) trait Record {
    fn format(&self) -> Format;

    /// Encodes the record for storage.
    fn to_bytes(&self) -> Vec<u8>;
}

impl Record for WalletRecord {
    fn format(&self) -> Format {
        let purpose = self.transfer.kind.purpose();
        Format::required_by_features(&[
            // An older dealer would book the transfer in the default currency.
            (4, "a currency", !self.transfer.currency.is_default()),
            (4, "a reference", self.transfer.reference.is_some()),
            (6, "a payment from the house", purpose.is_some()),
            (7, "a payment to the house, or a prize pool", purpose.is_some_and(|it| !it.is_from_house_to_player())),
        ])
    }

    fn to_bytes(&self) -> Vec<u8> {
        self.encode()
    }
}

impl Record for HandRecord {
    /// Returns the format that the record needs. Features of the whole hand raise only the format of its first record.
    /// That is enough to stop an older dealer, because a hand is always read from its first record.
    fn format(&self) -> Format {
        let cut =
            (5, "a cut", self.events.iter().any(|it| matches!(it, Event::CutMade { .. } | Event::DeckCut { .. })));
        let Some(Event::HandOpened(opening)) = self.events.first() else { return Format::required_by_features(&[cut]) };
        Format::required_by_features(&[
            // An older dealer would ignore the revision, and continue the hand under its own rules.
            (2, "revision 2 of the rules", opening.rules_revision >= 2),
            (4, "a tournament table", opening.level.is_some()),
            (4, "a currency", !opening.currency.is_default()),
            (4, "a player's display_name", opening.dealt_in.iter().any(|dealt| dealt.name.is_some())),
            (5, "cut_time", opening.cut_time_ms > 0),
            cut,
        ])
    }

    fn to_bytes(&self) -> Vec<u8> {
        self.encode()
    }
}

impl Record for TableRecord {
    fn format(&self) -> Format {
        let TableRecord { event, state, .. } = self;
        let anybody = |test: fn(&Occupant) -> bool| state.seats.iter().any(|(_, seat)| seat.as_ref().is_some_and(test));
        let is_unseated = matches!(event, TableEvent::SeatLeft { cause, .. } if *cause != LeaveCause::Asked);

        Format::required_by_features(&[
            (2, "the removal of a player", anybody(|it| it.removed)),
            // An older dealer would tell the table's watchers that the deck was opened, although this event must be
            // hidden from them.
            (3, "a quiet opening", event.is_quiet_deck_opening()),
            (4, "a tournament table", state.settings.tournament.is_some()),
            (4, "a currency", !state.settings.currency.is_default()),
            (4, "sit_out_limit", state.settings.sit_out_limit_ms > 0 || anybody(|it| it.idle_since().is_some())),
            (4, "sit_out_limit", matches!(event, TableEvent::RanOutOfChips { .. })),
            (4, "a player's display_name", anybody(|it| it.name.is_some())),
            (4, "play_on", anybody(|it| it.plays_on) || matches!(event, TableEvent::LeavesAfterPlay { .. })),
            (4, "CloseTable with after_hand", state.closing || matches!(event, TableEvent::ClosesAfterHand)),
            (4, "a leave_reason", is_unseated),
            (5, "self_service", state.settings.self_service),
            (5, "a private table", state.settings.guests.is_some()),
            (5, "TakeSeat with sitting_out", matches!(event, TableEvent::SeatTaken { sitting_out: true, .. })),
            (5, "stops_in_outage", state.settings.stops_in_outage()),
            (5, "a pause of a tournament", state.settings.stops().version > 0),
            (5, "cut_time", state.settings.cut_time_ms > 0 || anybody(|it| it.cut_pledge.is_some())),
        ])
    }

    fn to_bytes(&self) -> Vec<u8> {
        self.encode()
    }
}
