//! Limits the changes that a table manager may make. A table manager must not expose cards, or influence how a player's
//! hand is played.

use crate::dealer::error::DealerError;
use crate::engine::{Occupant, Settings, TableEvent, TableState};

/// The changes that a caller may make to a table. The rights are not stored in records.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Rights {
    /// Any change that the rules allow.
    Full,
    /// The restricted rights of a table manager without the `platform` role.
    TableManager,
}

impl Rights {
    /// Checks that these rights allow `event`. `before` is the table state from which the event was decided. If that
    /// state is stale, the commit will fail.
    pub(super) fn check_event_allowed(self, before: &TableState, event: &TableEvent) -> Result<(), DealerError> {
        let refused = match event {
            _ if self == Rights::Full => None,
            TableEvent::SettingsChanged(new) => {
                let is_anybody_seated = before.seats.iter().any(|(_, occupant)| occupant.is_some());
                forbidden_change(&before.settings.hand, &new.hand, is_anybody_seated)
            }
            TableEvent::LeavesAfterPlay { seat, .. }
                if before.seats[*seat].as_ref().is_some_and(is_leaving_without_playing) =>
            {
                let what = "keep this player in play: they are already leaving after the hand";
                Some(DealerError::PlatformOnly { cause: "ALREADY_LEAVING", what })
            }
            _ => None,
        };
        refused.map_or(Ok(()), Err)
    }
}

const fn is_leaving_without_playing(occupant: &Occupant) -> bool {
    occupant.leaving && !occupant.plays_on
}

fn forbidden_change(old: &Settings, new: &Settings, is_anybody_seated: bool) -> Option<DealerError> {
    if new.open_decks && !old.open_decks {
        Some(DealerError::platform_only("turn on open_decks, which shows folded cards"))
    } else if is_anybody_seated && new.clock.is_stricter_than(&old.clock) {
        let what = "add a clock, or shorten time_to_act, time_bank or reconnect_time, while any player is seated";
        Some(DealerError::PlatformOnly { cause: "SHORTER_CLOCK", what })
    } else if is_anybody_seated && new.rules.shows_more_than(&old.rules) {
        let what = "change to rules that show losing or mucked hands to more people, while any player is seated";
        Some(DealerError::PlatformOnly { cause: "MORE_CARDS_SHOWN", what })
    } else {
        None
    }
}
