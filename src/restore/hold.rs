//! Stores a hold, or ends one after a planned move. Both change only the database's stamps.

use std::time::Duration;

use anyhow::bail;

use super::Output;
use crate::store::{Store, StoreError};
use crate::tlog::hold::{Guard, Hold};

/// How long a running dealer may need to notice a hold.
const TIME_TO_FOLLOW: Duration = Duration::from_secs(2);

const CAUSE: &str = "an operator has begun a restore";

/// Stores the hold, and waits until the running dealers have had time to stop.
pub(super) async fn store_hold(store: &dyn Store) -> Result<(), StoreError> {
    store.parts().stamps.mark_lost(CAUSE).await?;
    if store.is_shared() {
        tokio::time::sleep(TIME_TO_FOLLOW).await;
    }
    Ok(())
}

pub(crate) async fn hold_room(store: &dyn Store, out: &dyn Output) -> Result<(), StoreError> {
    store_hold(store).await?;

    out.say("the room is held: no dealer serves this database until the restore is finished");
    out.say("Next, list what was lost with `razz-dealer recover --old`, and review the list.");
    out.say("Then repeat it with `razz-dealer recover --resume FILE`, which ends the hold.");
    Ok(())
}

pub(crate) async fn accept_move(store: &dyn Store, guard: &Guard, out: &dyn Output) -> anyhow::Result<()> {
    let hold = guard.inspect().await?;
    if let Some(hold @ (Hold::Lost(_) | Hold::Behind)) = &hold {
        bail!("--moved is only for a move that has lost nothing, but {hold}");
    }

    // Replace the stamps even without a hold, because the dealers may use another address than this command.
    store.parts().stamps.replace_stamps(None).await?;

    out.say(match hold {
        Some(_) => "the hold has ended, and dealers may serve this database",
        None => "the room was not held, and dealers may serve this database",
    });
    out.say(
        "This is safe only if the move has lost nothing. If a dealer has used the old database since the copy was \
         made, run `razz-dealer recover --hold` now.",
    );
    Ok(())
}
