//! Access checks for private tables. **For a player who is neither a guest nor seated, the table and its hands do not
//! exist.** Such a player gets the same error as for an unknown ID, but can still read the hands in which they played.
//!
//! The current guest list applies, even to past hands.

use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedTable};
use crate::engine::Viewer;
use crate::store::StoreError;

pub(super) fn is_excluded(table: &CachedTable, viewer: &Viewer) -> bool {
    matches!(viewer, Viewer::Player(player) if !table.table.state().is_visible_to(player))
}

pub(crate) fn check_table_access(table: &CachedTable, viewer: &Viewer) -> Result<(), DealerError> {
    if is_excluded(table, viewer) { Err(DealerError::TableUnknown(table.id)) } else { Ok(()) }
}

/// Returns whether the viewer may see this hand regardless of the table's guest list.
pub(crate) fn is_exempt_from_guest_list(hand: BorrowedHand<'_>, viewer: &Viewer) -> bool {
    !matches!(viewer, Viewer::Player(player) if hand.seat_of(player).is_none())
}

/// Checks that the viewer has access to a hand. The error mentions only the hand, because the table's ID is also
/// secret.
pub(crate) fn check_hand_access(
    table: &CachedTable,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<(), DealerError> {
    let is_hidden = is_excluded(table, viewer) && !is_exempt_from_guest_list(hand, viewer);
    if is_hidden { Err(DealerError::HandUnknown(hand.log.id)) } else { Ok(()) }
}

/// Returns whether the error is a rejection that reveals something about a table. Internal failures do not count,
/// because they must reach the caller unchanged.
pub(crate) const fn leaks_table_details(error: &DealerError) -> bool {
    use DealerError::{BalanceTooLow, ChipLimit, HandChanged, NotInHand, Rejected, RequestIdReused, Store};
    matches!(
        error,
        Rejected { .. }
            | HandChanged { .. }
            | NotInHand
            | RequestIdReused
            | BalanceTooLow { .. }
            | ChipLimit
            | Store(StoreError::Suspended)
    )
}
