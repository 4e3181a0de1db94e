//! Private tables. **To a player who is no guest and has no seat, the table and its hands do not exist.** They get the
//! error of an unknown id. Only the hands that they were dealt into stay theirs to read.
//!
//! The present list of guests counts, also for past hands.

use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, HandAt};
use crate::engine::Viewer;
use crate::store::StoreError;

pub(super) fn is_stranger(table: &CachedTable, viewer: &Viewer) -> bool {
    matches!(viewer, Viewer::Player(player) if !table.table.state().admits(player))
}

pub(crate) fn check_table(table: &CachedTable, viewer: &Viewer) -> Result<(), DealerError> {
    if is_stranger(table, viewer) { Err(DealerError::TableUnknown(table.id)) } else { Ok(()) }
}

/// Whether the viewer may know of this hand, whoever the guests of its table are.
pub(crate) fn is_exempt(hand: HandAt<'_>, viewer: &Viewer) -> bool {
    !matches!(viewer, Viewer::Player(player) if hand.seat_of(player).is_none())
}

/// The error names the hand, because the id of the table is a secret too.
pub(crate) fn check_hand(table: &CachedTable, hand: HandAt<'_>, viewer: &Viewer) -> Result<(), DealerError> {
    let is_hidden = is_stranger(table, viewer) && !is_exempt(hand, viewer);
    if is_hidden { Err(DealerError::HandUnknown(hand.log.id)) } else { Ok(()) }
}

/// Whether an error is a refusal that tells something of a table. A failure is not, and must keep its meaning.
pub(crate) const fn tells_of_table(error: &DealerError) -> bool {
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
