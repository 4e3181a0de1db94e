//! Polls ("follows") an open hand after this dealer has changed the hand's table.
//!
//! An action does not read the store, and never conflicts with a change to its table. So the dealer that runs a hand
//! does not notice when a player sits out or leaves through another dealer, and its timer can fire too late (R42).
//!
//! To compensate, the dealer that made the change follows the hand, and runs any task that becomes due because of the
//! change. It stops when the hand ends. It also stops when it writes one of the hand's records itself, because that
//! forces every other dealer to reload the table.

use std::time::Duration;

use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::TableCursor;
use crate::ledger::TableId;
use crate::store::SeenTable;

/// The interval between polls. Database notifications would be faster, but they can be lost, and they do not pass
/// through a connection pooler.
const INTERVAL: Duration = Duration::from_millis(100);

/// The maximum number of tables per query. A larger query would delay players' commits.
const BATCH: usize = 50;

impl Dealer {
    /// Polls the followed hands for as long as other dealers can write to the store.
    pub(super) async fn run_follow_loop(&self) {
        while self.state.store.is_shared() {
            tokio::time::sleep(INTERVAL).await;
            self.poll_followed_hands().await;
        }
    }

    /// Updates the timers of followed hands that have advanced.
    pub(super) async fn poll_followed_hands(&self) {
        let timers = &self.state.timers;
        let moved = self.tables_changed_since(&timers.followed()).await;
        let moved = moved.inspect_err(|error| tracing::debug!(%error, "cannot poll the followed hands"));
        for (table, seen) in moved.unwrap_or_default() {
            match catch_panic(self.state.snapshot(table)).await {
                Ok(current) => timers.update_followed_timer(seen, &current, self.state.interruptions()),
                Err(error) if error.is_transient() => tracing::debug!(%table, %error, "cannot load a followed hand"),
                // Leave the table to the clock job, which logs the error and backs off.
                Err(_) => {
                    timers.unfollow(table);
                    timers.schedule_table_recheck(table);
                }
            }
        }
    }

    /// Corrects the timers of tournament tables that another dealer has changed, in case that dealer died while
    /// following the hand. The takeover job's query does not cover this, because it finds players who are leaving but
    /// not players who are sitting out.
    pub(super) async fn correct_tournament_timers(&self) -> Result<(), DealerError> {
        let state = &self.state;
        if !state.store.is_shared() {
            return Ok(());
        }

        let mut timed = state.timers.cursors();
        timed.retain(|(table, _)| {
            state.cache.peek(*table).is_none_or(|cached| cached.table.state().settings.tournament.is_some())
        });

        for (table, _) in self.tables_changed_since(&timed).await? {
            // Load errors are ignored here, because the clock job logs them.
            if let Some(scheduled) = catch_panic(state.snapshot(table))
                .await
                .ok()
                .and_then(|now| now.next_task_for_follower(state.interruptions()))
            {
                state.timers.bring_forward(table, scheduled.at.max(state.now()));
            }
        }
        Ok(())
    }

    /// Returns the tables whose position in the store differs from the given cursor.
    pub(super) async fn tables_changed_since(
        &self,
        tables: &[(TableId, TableCursor)],
    ) -> Result<Vec<(TableId, TableCursor)>, DealerError> {
        let mut changed = Vec::new();
        for batch in tables.chunks(BATCH) {
            let positions: Vec<SeenTable> = batch
                .iter()
                .map(|&(table, at)| SeenTable { table, seq: at.table.seq, hand: at.hand, hand_seq: at.hand_tip.seq })
                .collect();
            let moved = self.state.store.moved(&positions).await?;
            changed.extend(batch.iter().filter(|(table, _)| moved.contains(table)));
        }
        Ok(changed)
    }
}
