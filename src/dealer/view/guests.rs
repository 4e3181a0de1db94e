//! Private tables. **To a player who is no guest and has no seat, the table and its hands do not exist.** They get the
//! error of an unknown id. Only the hands that they were dealt into stay theirs to read.
//!
//! The present list of guests counts, also for past hands.

use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, HandAt, State};
use crate::engine::Viewer;
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;

fn is_stranger(table: &CachedTable, viewer: &Viewer) -> bool {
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

/// Checks a command to a table, or to one of its hands. It reads nothing if the cached table admits the viewer.
///
/// That can be stale. So check again after a refusal or a repeat: both bring the cache up to date.
pub(crate) async fn check_command(
    state: &State,
    table: TableId,
    hand: Option<HandId>,
    viewer: &Viewer,
) -> Result<(), DealerError> {
    let is_admitted = || state.cache.slot(table).latest().is_some_and(|known| !is_stranger(&known, viewer));
    if *viewer == Viewer::Public || is_admitted() {
        return Ok(());
    }
    // Boxed because it is rare. Otherwise each command would need memory for it.
    Box::pin(async {
        let table = state.snapshot(table).await?;
        match hand.filter(|_| is_stranger(&table, viewer)) {
            Some(hand) => check_hand(&table, state.load_hand(hand).await?.get(), viewer),
            None => check_table(&table, viewer),
        }
    })
    .await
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
