//! Keeps a player's commits from racing with that player's suspension, across all dealers. A commit that depends on the
//! player's suspension status takes a shared lock on the player, and a suspension takes an exclusive lock. As a result,
//! either the commit sees the suspension, or the suspension sees the player's new seat.

use sqlx::{PgConnection, query, query_as};

use crate::store::interface::Commit;
use crate::store::interface::suspension::{SuspensionCheck, SuspensionVerdict};
use crate::store::shared::staff::{ADD_PENDING, SELECT_SUSPENSION_STATE};

const LOCK_PLAYER_SHARED: &str = "SELECT pg_advisory_xact_lock_shared(hashtext('razz_player'), hashtext($1))";
pub(crate) const LOCK_PLAYER: &str = "SELECT pg_advisory_xact_lock(hashtext('razz_player'), hashtext($1))";

/// Returns whether the player's suspension status allows `commit`. The caller must then write `commit` in the same
/// transaction.
pub(super) async fn is_commit_allowed(
    conn: &mut PgConnection,
    commit: &Commit,
    prepared: bool,
) -> Result<bool, sqlx::Error> {
    let Some(check) = SuspensionCheck::for_commit(commit) else { return Ok(true) };
    let player = check.player.as_str();
    query(LOCK_PLAYER_SHARED).bind(player).persistent(prepared).execute(&mut *conn).await?;
    // Read the suspension in a separate statement. The locking statement took its snapshot before it waited for the
    // lock, so it could miss a new suspension.
    let standing = query_as(SELECT_SUSPENSION_STATE).bind(player).bind(check.wallet.as_str()).persistent(prepared);
    let verdict = check.verdict(standing.fetch_all(&mut *conn).await?.pop());
    if verdict == SuspensionVerdict::TournamentMove {
        query(ADD_PENDING).bind(player).persistent(prepared).execute(conn).await?;
    }
    Ok(verdict != SuspensionVerdict::Forbidden)
}
