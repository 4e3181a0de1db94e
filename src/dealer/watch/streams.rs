//! Streams of what happens at a table or in a hand, as one viewer may see it.

use std::mem;
use std::sync::{Arc, OnceLock};

use super::change::{Change, TableUpdate};
use super::follower::Follower;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::TablePlace;
use crate::dealer::view::{HandAnswer, delay, show};
use crate::engine::Viewer;
use crate::history::{GameEvent, KnownCards};
use crate::ledger::{HandId, TableId};
use crate::record::Tip;

/// What has happened in a hand, and the hand after it.
#[derive(Clone, Debug)]
pub struct HandUpdate {
    /// The hand.
    pub hand: HandAnswer,
    /// What has happened since the update before.
    pub events: Vec<GameEvent>,
    /// The down cards that the viewer may see.
    pub known: KnownCards,
}

/// A stream of a table.
pub struct TableWatch {
    follower: Follower,
    /// The end of the last change, for heartbeats. Keeping the whole change would also keep its update in memory.
    last: Change,
    /// Whether the stream begins with a heartbeat, because its first change is still hidden.
    shows_start: bool,
    /// The last update, if the latest hand was hidden from this viewer. To make it again can take many reads.
    delayed: Option<Arc<TableUpdate>>,
}

/// A stream of a hand.
pub struct HandWatch {
    follower: Follower,
    hand: HandId,
    /// The last record that was sent.
    sent: Tip,
    last: Option<Arc<Change>>,
    is_over: bool,
}

impl Dealer {
    /// Watches a table from now on, or from the cursor of an earlier update. For spectators with a delay, it
    /// begins before the first hand that is still hidden from them.
    ///
    /// # Errors
    /// If there is no such table, or its record does not lead to this cursor.
    pub async fn watch_table(
        self: &Arc<Dealer>,
        table: TableId,
        viewer: &Viewer,
        from: Option<TablePlace>,
    ) -> Result<TableWatch, DealerError> {
        let (mut follower, now) = Follower::start(&self.state, &self.hub, table, viewer).await?;
        let hidden = match from {
            None => Box::pin(delay::first_hidden(&self.state, &now, viewer, &mut follower.backlog)).await?,
            Some(_) => None,
        };
        match from.filter(|from| *from != follower.cursor).or(hidden) {
            Some(cursor) => follower.seek(cursor, &now),
            None => follower.begin_with(Arc::clone(&now), None),
        }
        let last = Change::new(follower.cursor, follower.cursor, now, None, Vec::new());
        Ok(TableWatch { follower, last, shows_start: hidden.is_some(), delayed: None })
    }

    /// Watches a hand from now on, or from the last record of an earlier update, until it is settled or voided.
    ///
    /// # Errors
    /// If there is no such hand, or it does not have this record.
    pub async fn watch_hand(
        self: &Arc<Dealer>,
        hand: HandId,
        viewer: &Viewer,
        from: Option<Tip>,
    ) -> Result<HandWatch, DealerError> {
        let loaded = {
            let _permit = self.state.permits.read().await?;
            self.state.load_hand(hand).await?
        };
        let (table, number, tip) = (loaded.get().table, loaded.get().number(), loaded.get().log.tip);
        let sent = from.unwrap_or(tip);
        let (mut follower, now) = Follower::start(&self.state, &self.hub, table, viewer).await?;
        follower.seek(TablePlace { hands: number, hand: Some(hand), hand_tip: sent, ..follower.cursor }, &now);
        if sent == tip {
            // The table also knows the clock of its latest hand.
            let is_latest = now.latest().is_some_and(|latest| latest.log.tip == tip);
            follower.begin_with(now, (!is_latest).then_some(loaded));
        }
        Ok(HandWatch { follower, hand, sent, last: None, is_over: false })
    }
}

impl TableWatch {
    /// Waits for the next update. If nothing happens for a while, the last one comes again without events.
    ///
    /// # Errors
    /// If the stream cannot go on.
    pub async fn next(&mut self) -> Result<Arc<TableUpdate>, DealerError> {
        let next = if mem::take(&mut self.shows_start) { None } else { self.follower.next().await? };
        let Follower { state, viewer, backlog, .. } = &mut self.follower;
        if let (None, Some(delayed)) = (&next, &self.delayed) {
            let (events, message) = (Vec::new(), OnceLock::new());
            return Ok(Arc::new(TableUpdate { events, message, ..TableUpdate::clone(delayed) }));
        }
        let change = next.as_deref().unwrap_or(&self.last);
        // An empty change belongs to this watcher alone.
        let update = if change.from != change.to && change.is_public_for(viewer) {
            change.public_update(state, backlog).await?
        } else {
            Arc::new(Box::pin(change.update(state, viewer, backlog)).await?)
        };
        let is_delayed = delay::is_spectator(&change.table, viewer) && delay::hides_latest(state, &change.table);
        self.delayed = is_delayed.then(|| Arc::clone(&update));
        self.last = change.end();
        Ok(update)
    }
}

impl HandWatch {
    /// Waits for the next update. If nothing happens for a while, the last one comes again without events. `None` after
    /// the end of the hand.
    ///
    /// # Errors
    /// If the stream cannot go on.
    pub async fn next(&mut self) -> Result<Option<HandUpdate>, DealerError> {
        while !self.is_over {
            let (change, events) = match (self.follower.next().await?, &self.last) {
                (Some(change), last) if last.is_some() && change.to.hand_tip == self.sent => continue,
                (Some(change), _) => {
                    let events = change.events.iter().filter(|event| event.what.is_in_hand()).cloned().collect();
                    (change, events)
                }
                (None, Some(last)) => (Arc::clone(last), Vec::new()),
                (None, None) => continue,
            };
            let Some(shown) = change.hand().filter(|hand| hand.log.id == self.hand) else { break };
            let Follower { state, viewer, .. } = &self.follower;
            let hand = show::hand(state, shown, viewer).await?;
            let known = show::known_cards(shown, viewer);
            self.is_over = hand.ended_at.is_some();
            self.sent = hand.tip;
            self.last = Some(change);
            return Ok(Some(HandUpdate { hand, events, known }));
        }
        Ok(None)
    }
}
