//! Rejects a command if the viewer is not allowed to see its response.

use super::{delay, guests};
use crate::dealer::error::DealerError;
use crate::dealer::state::State;
use crate::engine::Viewer;
use crate::ledger::{HandId, TableId};

/// Selects the viewers whose commands are rejected.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AccessCheck {
    /// Rejects players who have no access to a private table.
    GuestList,
    /// Rejects players without access, and also players for whom `spectator_delay` would hide the response.
    GuestListAndDelay,
}

/// Checks that the viewer may send a command to a table or to one of its hands. Does not read the store if the cached
/// table already shows that the check passes.
///
/// The cache can be stale. A rejected command or a retry refreshes it, so check the guest list again after either.
pub(crate) async fn check_command_access(
    state: &State,
    table: TableId,
    hand: Option<HandId>,
    viewer: &Viewer,
    check: AccessCheck,
) -> Result<(), DealerError> {
    if *viewer == Viewer::Public {
        return Ok(());
    }

    let checks_delay = check == AccessCheck::GuestListAndDelay;
    let (may_be_delayed, may_be_excluded) = match state.cache.slot(table).latest() {
        Some(cached) => {
            (checks_delay && delay::delays_unary_calls(&cached, viewer), guests::is_excluded(&cached, viewer))
        }
        None => (checks_delay, true),
    };
    if !may_be_delayed && !may_be_excluded {
        return Ok(());
    }

    // Box this rare path, so that it does not enlarge the future of every command.
    Box::pin(async {
        let fresh = state.snapshot(table).await?;
        if may_be_delayed && delay::hides_response(state, &fresh, viewer).await? {
            return Err(DealerError::HandUnknown(hand.unwrap_or_default()));
        }
        match hand {
            // A player without access to the table still has access to a hand that they were dealt into.
            Some(hand) if guests::is_excluded(&fresh, viewer) => {
                guests::check_hand_access(&fresh, state.load_hand(hand).await?.as_borrowed(), viewer)
            }
            _ => guests::check_table_access(&fresh, viewer),
        }
    })
    .await
}
