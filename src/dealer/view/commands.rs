//! Refuses a command whose answer its viewer may not see.

use super::{delay, guests};
use crate::dealer::error::DealerError;
use crate::dealer::state::State;
use crate::engine::Viewer;
use crate::ledger::{HandId, TableId};

/// Who is refused.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refuse {
    /// Strangers to a private table.
    Strangers,
    /// Also players who would have to wait for the answer, because of `spectator_delay`.
    StrangersAndDelayed,
}

/// Checks a command to a table, or to one of its hands. It reads nothing if the cached table admits the viewer.
///
/// That can be stale. So check for strangers again after a refusal or a repeat: both bring the cache up to date.
pub(crate) async fn check_command(
    state: &State,
    table: TableId,
    hand: Option<HandId>,
    viewer: &Viewer,
    refuse: Refuse,
) -> Result<(), DealerError> {
    if *viewer == Viewer::Public {
        return Ok(());
    }
    let known = state.cache.slot(table).latest();
    let may_wait = refuse == Refuse::StrangersAndDelayed
        && known.as_ref().is_none_or(|known| delay::waits_in_calls(known, viewer));
    if known.is_some_and(|known| !may_wait && !guests::is_stranger(&known, viewer)) {
        return Ok(());
    }
    // Boxed because it is rare. Otherwise each command would need memory for it.
    Box::pin(async {
        let table = state.snapshot(table).await?;
        if may_wait && delay::hides_answer(state, &table, viewer).await? {
            return Err(DealerError::HandUnknown(hand.unwrap_or_default()));
        }
        match hand.filter(|_| guests::is_stranger(&table, viewer)) {
            Some(hand) => guests::check_hand(&table, state.load_hand(hand).await?.get(), viewer),
            None => guests::check_table(&table, viewer),
        }
    })
    .await
}
