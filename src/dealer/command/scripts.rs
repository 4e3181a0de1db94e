//! Sets the cards of a future hand in a sandbox. Nothing is stored before the hand is dealt.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::dealer::state::{Script, Task};
use crate::engine::{PlayStatus, Rejection};
use crate::ledger::TableId;

impl Dealer {
    /// Sets or replaces the script of a hand that has not been dealt.
    pub(crate) async fn script_hand(&self, table: TableId, hand: u64, script: Script) -> Result<(), DealerError> {
        let state = &*self.state;
        let Some(scripts) = &state.scripts else {
            return Err(DealerError::ScriptMismatch("only a sandbox can deal scripted hands".to_owned()));
        };

        let _permit = state.permits.try_acquire_command()?;
        let slot = state.cache.slot(table);
        // A concurrent deal holds the same lock, so it either uses this script or makes this call fail.
        let _guard = lock_with_timeout(&slot.writer).await?;
        let cached = state.snapshot_from_slot(table, &slot).await?;

        match cached.table.ready_to_deal(hand) {
            Err(why @ Rejection::AlreadyDealt { .. }) => {
                return Err(DealerError::Rejected { why, hand: state.store.hand_id(table, hand).await?, turn: None });
            }
            Err(why @ Rejection::TableClosed) => return Err(why.into()),
            // Any other reason not to deal is temporary, so accept the script.
            _ => scripts.set(&cached, hand, script)?,
        }

        if cached.scheduled_hand_task(PlayStatus::NeverStopped).is_some_and(|scheduled| scheduled.task == Task::Deal) {
            // Wake the timer, because an automatic deal may be waiting for a script that matches the seats.
            state.timers.set(table, state.now(), None);
        }
        Ok(())
    }
}
