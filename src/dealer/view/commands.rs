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

    let known = state.cache.slot(table).latest();
    let may_wait = check == AccessCheck::GuestListAndDelay
        && known.as_ref().is_none_or(|known| delay::delays_unary_calls(known, viewer));
    if known.is_some_and(|known| !may_wait && !guests::is_excluded(&known, viewer)) {
        return Ok(());
    }

    // Box this rare path, so that it does not enlarge the future of every command.
    Box::pin(async {
        let table = state.snapshot(table).await?;
        if may_wait && delay::hides_response(state, &table, viewer).await? {
            return Err(DealerError::HandUnknown(hand.unwrap_or_default()));
        }
        match hand {
            Some(hand) if guests::is_excluded(&table, viewer) => {
                guests::check_hand_access(&table, state.load_hand(hand).await?.as_borrowed(), viewer)
            }
            _ => guests::check_table_access(&table, viewer),
        }
    })
    .await
}
