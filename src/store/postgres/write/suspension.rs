//! Orders a player's commits and their suspension, over all dealers. A commit shares a lock on the player, and a
//! suspension takes it alone. So the commit either sees the suspension, or the suspension sees its seat.

use sqlx::{PgConnection, query, query_as};

use crate::store::Commit;
use crate::store::staff::ADD_PENDING;
use crate::store::suspension::{Guarded, STANDING, Verdict};

const SHARE_PLAYER: &str = "SELECT pg_advisory_xact_lock_shared(hashtext('razz_player'), hashtext($1))";
pub(crate) const LOCK_PLAYER: &str = "SELECT pg_advisory_xact_lock(hashtext('razz_player'), hashtext($1))";

/// Says whether this commit may follow in the same transaction.
pub(super) async fn admit(conn: &mut PgConnection, commit: &Commit, prepared: bool) -> Result<bool, sqlx::Error> {
    let Some(guarded) = Guarded::of(commit) else { return Ok(true) };
    let player = guarded.player.as_str();
    query(SHARE_PLAYER).bind(player).persistent(prepared).execute(&mut *conn).await?;
    // In a statement of its own: the one above has its snapshot from before it waited for the lock.
    let standing = query_as(STANDING).bind(player).bind(guarded.wallet.as_str()).persistent(prepared);
    let verdict = guarded.verdict(standing.fetch_all(&mut *conn).await?.pop());
    if verdict == Verdict::Moved {
        query(ADD_PENDING).bind(player).persistent(prepared).execute(conn).await?;
    }
    Ok(verdict != Verdict::Forbidden)
}
