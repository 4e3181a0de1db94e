//! `recover --hold` and `recover --moved`, which change only the database's stamps.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{bail, ensure};

use crate::cli::exit::CLEAN;
use crate::store::Store;
use crate::tlog::hold::{Guard, Hold, Witness};

/// The first schema whose dealers obey a hold.
const SCHEMA_OF_HOLDS: i64 = 24;

/// How long a running dealer may need to notice a hold.
const TIME_TO_FOLLOW: Duration = Duration::from_secs(2);

const CAUSE: &str = "an operator has begun a restore";

pub(super) async fn require_finished_upgrade(store: &dyn Store) -> anyhow::Result<()> {
    ensure!(
        store.oldest_dealer_schema().await? >= SCHEMA_OF_HOLDS,
        "the upgrade is not finished, and older dealers would ignore a hold. Stop them, run `razz-dealer migrate \
         --finish`, and then this command again"
    );
    Ok(())
}

/// Stores the hold, and waits until the running dealers have had time to stop.
pub(super) async fn store_hold(store: &dyn Store) -> anyhow::Result<()> {
    store.parts().stamps.mark_lost(CAUSE).await?;
    if store.is_shared() {
        tokio::time::sleep(TIME_TO_FOLLOW).await;
    }
    Ok(())
}

pub(super) async fn hold_room(store: Arc<dyn Store>) -> anyhow::Result<u8> {
    require_finished_upgrade(&*store).await?;
    store_hold(&*store).await?;

    say!("the room is held: no dealer serves this database until the restore is finished");
    say!("Next, list what was lost with `razz-dealer recover --old`, and review the list.");
    say!("Then repeat it with `razz-dealer recover --resume FILE`, which ends the hold.");
    Ok(CLEAN)
}

pub(super) async fn accept_move(store: Arc<dyn Store>, witness: Option<Witness>) -> anyhow::Result<u8> {
    let hold = Guard::new(Arc::clone(&store), witness, None).inspect().await?;
    if let Some(hold @ (Hold::Lost(_) | Hold::Behind)) = &hold {
        bail!("--moved is only for a move that has lost nothing, but {hold}");
    }

    // Replace the stamps even without a hold, because the dealers may use another address than this command.
    store.parts().stamps.replace_stamps(None).await?;

    match hold {
        Some(_) => say!("the hold has ended, and dealers may serve this database"),
        None => say!("the room was not held, and dealers may serve this database"),
    }
    say!(
        "This is safe only if the move has lost nothing. If a dealer has used the old database since the copy was \
         made, run `razz-dealer recover --hold` now."
    );
    Ok(CLEAN)
}
