//! An action reads nothing, and never conflicts with a change of its table. So the dealer that plays a hand does not
//! learn that a player has sat out or left at another dealer, and its timer can be too late (R42).
//!
//! The dealer that has made the change therefore follows the hand, and does what the change makes due. That ends with
//! the hand, or with its own next record in the hand: after that, every other dealer has to load the table again.

use std::time::Duration;

use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, isolated};
use crate::dealer::state::TablePlace;
use crate::ledger::TableId;
use crate::store::SeenTable;

/// The pause between two polls. Notifications would be faster, but can get lost, and do not pass a pooler.
const INTERVAL: Duration = Duration::from_millis(100);

/// How many tables one query asks about. A longer one would delay the players' commits.
const BATCH: usize = 50;

impl Dealer {
    /// Polls for as long as other dealers can write the store.
    pub(super) async fn keep_following(&self) {
        while self.state.store.is_shared() {
            tokio::time::sleep(INTERVAL).await;
            self.follow_hands().await;
        }
    }

    /// Sets the timers of the followed hands that have moved.
    pub(super) async fn follow_hands(&self) {
        let timers = &self.state.timers;
        let moved = self.moved_since(&timers.followed()).await;
        let moved = moved.inspect_err(|error| tracing::debug!(%error, "followed hands must wait for the database"));
        for (table, seen) in moved.unwrap_or_default() {
            match isolated(self.state.snapshot(table)).await {
                Ok(current) => timers.catch_up(seen, &current),
                Err(error) if error.is_transient() => tracing::debug!(%table, %error, "a followed hand must wait"),
                // The clock reports the error, and backs off.
                Err(_) => {
                    timers.unfollow(table);
                    timers.check_soon(table);
                }
            }
        }
    }

    /// The dealer that follows a hand may be gone. The takeover finds players who leave in the store, but not those who
    /// sit out. So this corrects the timers of tournament tables that have changed elsewhere.
    pub(super) async fn check_tournament_timers(&self) -> Result<(), DealerError> {
        let state = &self.state;
        if !state.store.is_shared() {
            return Ok(());
        }
        let mut timed = state.timers.cursors();
        timed.retain(|(table, _)| {
            state.cache.peek(*table).is_none_or(|cached| cached.table.state().settings.tournament.is_some())
        });
        for (table, _) in self.moved_since(&timed).await? {
            // The clock reports a table that cannot be loaded.
            if let Some(duty) = isolated(state.snapshot(table)).await.ok().and_then(|now| now.duty_of_follower()) {
                state.timers.bring_forward(table, duty.at.max(state.now()));
            }
        }
        Ok(())
    }

    /// Those of the tables that are not at their cursor any more.
    async fn moved_since(&self, tables: &[(TableId, TablePlace)]) -> Result<Vec<(TableId, TablePlace)>, DealerError> {
        let seen = |&(table, at): &(TableId, TablePlace)| SeenTable {
            table,
            seq: at.table.seq,
            hand: at.hand,
            hand_seq: at.hand_tip.seq,
        };
        let mut all = Vec::new();
        for batch in tables.chunks(BATCH) {
            let asked: Vec<SeenTable> = batch.iter().map(seen).collect();
            let moved = self.state.store.moved(&asked).await?;
            all.extend(batch.iter().filter(|(table, _)| moved.contains(table)));
        }
        Ok(all)
    }
}
